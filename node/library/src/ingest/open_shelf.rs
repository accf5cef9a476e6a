//! The shelf of the shoot that an ingest adds to. Of a large shoot it has only the folders that the ingest is working in.

use std::sync::Arc;

use safelight_common::Failure;
use safelight_core::files::Shelf;
use safelight_core::files::sections::{Section, folder_of};
use safelight_engine::Engine;
use tokio::runtime::Handle;

use crate::listing::sections::DividedShoot;
use crate::listing::{Lists, clock_of};
use crate::shoots::ShootView;

/// Its methods block.
pub struct OpenShelf {
    pub shelf: Shelf,
    /// `None` if the shelf has the whole shoot.
    divided: Option<DividedShoot>,
    /// The folders whose files are all on the shelf.
    open: Section,
    section_files: usize,
    runtime: Handle,
}

impl OpenShelf {
    /// For an ingest that brings at most `coming` files.
    pub async fn of(
        engine: &Arc<Engine>,
        name: &str,
        coming: u64,
        section_files: usize,
    ) -> Result<Self, Failure> {
        let shoot = ShootView { name: Some(name.to_owned()), ..ShootView::default() };
        let divided = DividedShoot::of(engine, &shoot, coming, section_files).await?;
        let mut shelf = Shelf::default();
        match &divided {
            Some(divided) => shelf.drop_sections(divided.outline.highest_number()),
            None => shelf = Lists::of(engine, &shoot, Vec::new()).await?.shelf(),
        }
        Ok(Self { shelf, divided, open: Section::new(), section_files, runtime: Handle::current() })
    }

    /// Puts the files on the shelf that the one at `path` can depend on.
    pub fn open(&mut self, path: &[u8]) -> Result<(), Failure> {
        let folder = folder_of(path);
        let Some(divided) = self.divided.as_ref().filter(|_| !self.open.contains(folder)) else {
            return Ok(());
        };
        let section = divided.outline.section_from(folder, self.section_files, &self.open);
        if !divided.outline.lists_with(&section).is_empty() {
            self.shelf.add_section(&divided.read(section.clone())?.file_lists(), &clock_of);
        }
        self.open.extend(section);
        Ok(())
    }

    /// Empties a full shelf, unless it has the folder of `path`. Every list that it has taken in must be recorded, so that it can
    /// be read again.
    pub fn make_room_for(&mut self, path: &[u8]) -> Result<(), Failure> {
        let is_full = self.shelf.file_count() >= 2 * self.section_files;
        let Some(divided) = self.divided.as_mut().filter(|_| is_full && !self.open.contains(folder_of(path)))
        else {
            return Ok(());
        };
        self.runtime.block_on(divided.update_records())?;
        // The new lists are this ingest's own. If another computer's have come too, readers resolve any clash with them.
        divided.outline_new_lists();
        self.shelf.drop_sections(divided.outline.highest_number());
        self.open.clear();
        Ok(())
    }
}

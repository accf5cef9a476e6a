//! Answers the questions that decisions about jobs have for the library.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use safelight_common::{Content, Failure, blocking};
use safelight_engine::Engine;
use safelight_folders::history::Keys;
use safelight_folders::jobs::shoots::{Fingerprint, Holder, Lookup, Shoot, ShootFile, Shoots};
use safelight_folders::tree::Path;
use safelight_proto::id::Hash;
use safelight_proto::journal::FileItem;

use crate::checkout::drive::Drive;
use crate::deletions::pending::leaving;
use crate::layout::names;
use crate::listing::{Listed, Listing, shown};
use crate::lookup::locate::shoots_with;
use crate::shoots::{ShootView, shoot_called, title};
use crate::store::with_store;

/// The wait for the file lists of a shoot that another studio has just begun.
const CATALOG_TIMEOUT: Duration = Duration::from_secs(10);

pub struct StoredShoots<'a> {
    pub engine: &'a Arc<Engine>,
    /// The folder whose new files are being labelled, if any are.
    pub drive: Option<&'a Drive>,
}

pub fn shoot_of(engine: &Engine, view: &ShootView, listing: &Listing) -> Shoot {
    let shown = shown(view);
    let leaving = leaving(&engine.store);
    let file = |listed: Listed<'_>| ShootFile {
        path: listed.path.to_vec(),
        name: listed.latest_path(),
        fingerprint: (listed.entry().bytes, listed.entry().head),
        hash: listed.entry().hash,
        is_earlier: listed.is_earlier,
        is_from_card: listed.entry().details.is_from_card && listed.entry().details.moved_from.is_none(),
    };
    let files = listing.files(|roll, place| shown(roll, place) && !leaving.has(roll, place));
    Shoot { title: title(view), names: names(engine, view), files: files.map(file).collect() }
}

impl Shoots<Failure> for StoredShoots<'_> {
    fn named<'a>(&'a self, name: &'a str) -> Lookup<'a, Option<Shoot>, Failure> {
        Box::pin(async move {
            let Some(view) = shoot_called(self.engine, name).await? else { return Ok(None) };
            let listing = Listing::of(self.engine, &view, Vec::new()).await?;
            Ok(Some(shoot_of(self.engine, &view, &listing)))
        })
    }

    fn holding<'a>(&'a self, file: &'a FileItem) -> Lookup<'a, Vec<Holder>, Failure> {
        Box::pin(shoots_with(self.engine, Content::of_item(file)))
    }

    fn keys_with(&self, contents: BTreeSet<Hash>) -> Lookup<'_, Keys, Failure> {
        Box::pin(with_store(self.engine, move |store| store.keys_with(&contents)))
    }

    fn catch_up(&self) -> Lookup<'_, (), Failure> {
        Box::pin(async move {
            self.engine.core.until(CATALOG_TIMEOUT, |node| node.missing_catalogs() == 0).await?;
            crate::index::catch_up(self.engine).await?;
            Ok(())
        })
    }

    fn fingerprints(&self, paths: Vec<Path>) -> Lookup<'_, Vec<Fingerprint>, Failure> {
        let files = Vec::from_iter(paths.iter().filter_map(|path| Some(self.drive?.at(path))));
        let read =
            |file: std::path::PathBuf| Some((file.metadata().ok()?.len(), Content::read_head(&file).ok()?));
        Box::pin(async move { Ok(blocking(move || files.into_iter().filter_map(read).collect()).await) })
    }
}

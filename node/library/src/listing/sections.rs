//! Reads a large shoot one section at a time. [`safelight_core::files::sections`] says what a section is.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use safelight_common::{Failure, blocking};
use safelight_core::files::sections::{Divisibility, Outline, Section, folder_of, narrow};
use safelight_engine::Engine;
use safelight_proto::catalog::Catalog;
use safelight_proto::id::RollId;
use safelight_proto::limit::ROLL_FILES;
use safelight_proto::record::Roll;

use super::{Lists, Recorded, recorded};
use crate::catalogs::ListsError;
use crate::shoots::ShootView;

/// A section ends with the folder that brings it to this many entries. A listing takes about 4 kB for each.
pub const SECTION_FILES: usize = ROLL_FILES / 2;

/// The part of a shoot that some [`Lists`] have.
#[derive(Debug, Default)]
pub(super) struct Excerpt {
    section: Section,
    /// For each list, the places that its entries have in the whole list.
    places: BTreeMap<RollId, Vec<u32>>,
}

impl Excerpt {
    pub fn covers(&self, name: &[u8]) -> bool {
        self.section.contains(folder_of(name))
    }

    /// The place in the whole list of the entry `at` this position.
    pub fn place(&self, roll: &RollId, at: u32) -> u32 {
        self.places[roll][at as usize]
    }
}

/// A shoot whose sections can be read.
pub struct DividedShoot {
    engine: Arc<Engine>,
    shoot: ShootView,
    recorded: BTreeMap<RollId, Recorded>,
    /// The lists that are here, without their entries, in the order of the outline's numbers.
    heads: Vec<(RollId, Catalog)>,
    pub outline: Outline,
}

impl DividedShoot {
    /// Returns `None` if the shoot cannot be divided, or is too small for that even with the `coming` files.
    pub async fn of(
        engine: &Arc<Engine>,
        shoot: &ShootView,
        coming: u64,
        section_files: usize,
    ) -> Result<Option<Self>, Failure> {
        let mut divided = Self {
            engine: Arc::clone(engine),
            shoot: shoot.clone(),
            recorded: BTreeMap::new(),
            heads: Vec::new(),
            outline: Outline::default(),
        };
        divided.update_records().await?;
        let files =
            divided.recorded.values().map(|recorded| recorded.roll.files).fold(coming, u64::saturating_add);
        if files <= 4 * section_files as u64 {
            return Ok(None);
        }
        Ok(blocking(move || divided.outline_new_lists().is_divisible().then_some(divided)).await)
    }

    pub async fn update_records(&mut self) -> Result<(), Failure> {
        let engine = Arc::clone(&self.engine);
        let shoot = self.shoot.clone();
        let all = self.engine.core.ask(move |node| recorded(node, &engine.names, &shoot)).await?;
        self.recorded.extend(all.into_iter().map(|one| (one.roll.roll, one)));
        Ok(())
    }

    /// Adds the lists that are here and that the outline lacks. Blocks.
    pub fn outline_new_lists(&mut self) -> Divisibility {
        let known = BTreeSet::from_iter(self.heads.iter().map(|(roll, _)| *roll));
        let mut divisibility = Divisibility::default();
        for Recorded { roll, hidden, .. } in
            self.recorded.values().filter(|one| !known.contains(&one.roll.roll))
        {
            let Ok(catalog) = self.catalog(roll) else { continue };
            self.outline.add(self.heads.len(), &catalog);
            divisibility.add(&catalog, hidden.len());
            self.heads.push((roll.roll, Catalog { entries: Vec::new(), repeats: Vec::new(), ..catalog }));
        }
        divisibility
    }

    /// Blocks.
    pub fn read(&self, section: Section) -> Result<Lists, Failure> {
        // The empty lists stay, because the first list of an ingest decides its order among the others.
        let mut lists = self.heads.clone();
        let mut recorded = self.recorded.clone();
        let mut places = BTreeMap::new();
        for list in self.outline.lists_with(&section) {
            let (roll, catalog) = &mut lists[list];
            let Some(record) = recorded.get_mut(roll) else { continue };
            *catalog = self.catalog(&record.roll)?;
            let kept = narrow(catalog, &section);
            let hidden = (0..).zip(&kept).filter(|(_, place)| record.hidden.contains(place));
            record.hidden = hidden.map(|(at, _)| at).collect();
            places.insert(*roll, kept);
        }
        Ok(Lists { lists, recorded, until: None, excerpt: Some(Excerpt { section, places }) })
    }

    fn catalog(&self, roll: &Roll) -> Result<Catalog, Failure> {
        let incomplete = |reason: String| Failure::from(ListsError::Incomplete { reason });
        let Engine { reading_key, catalogs, library_id, .. } = &*self.engine;
        let key =
            reading_key.as_ref().ok_or_else(|| incomplete("this computer cannot read photos".into()))?;
        catalogs.catalog(*library_id, roll, key).map_err(|error| incomplete(error.to_string()))
    }
}

/// Gives the lists of a shoot section by section. A shoot that is not divided is one section.
pub struct Sections {
    /// The lists of all rolls that the shoot shows are here.
    pub is_complete: bool,
    rest: Rest,
}

enum Rest {
    Whole(Option<Lists>),
    Divided(Arc<DividedShoot>, std::vec::IntoIter<Section>),
}

impl Sections {
    pub async fn of(engine: &Arc<Engine>, shoot: &ShootView) -> Result<Self, Failure> {
        Self::with_size(engine, shoot, SECTION_FILES).await
    }

    pub(crate) async fn with_size(
        engine: &Arc<Engine>,
        shoot: &ShootView,
        files: usize,
    ) -> Result<Self, Failure> {
        let has_all = |lists: &[(RollId, Catalog)]| {
            let here = BTreeSet::from_iter(lists.iter().map(|(roll, _)| roll));
            shoot.rolls.iter().all(|roll| here.contains(&roll.roll))
        };
        let Some(divided) = DividedShoot::of(engine, shoot, 0, files).await? else {
            let whole = Lists::of(engine, shoot, Vec::new()).await?;
            return Ok(Self { is_complete: has_all(&whole.lists), rest: Rest::Whole(Some(whole)) });
        };
        let sections = divided.outline.sections(files).into_iter();
        Ok(Self { is_complete: has_all(&divided.heads), rest: Rest::Divided(divided.into(), sections) })
    }

    pub async fn next(&mut self) -> Result<Option<Lists>, Failure> {
        match &mut self.rest {
            Rest::Whole(lists) => Ok(lists.take()),
            Rest::Divided(shoot, sections) => {
                let Some(section) = sections.next() else { return Ok(None) };
                let shoot = Arc::clone(shoot);
                blocking(move || shoot.read(section)).await.map(Some)
            }
        }
    }
}

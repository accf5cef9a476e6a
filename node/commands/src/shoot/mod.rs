//! `shoot rename`, `merge` and `split`: files move to another shoot, and no photo is copied for it.
//!
//! New lists of files refer to the bytes where they lie. Once these lists are as safe as the old ones, the files are deleted in
//! the old shoot. So every version of Safelight sees the move, and until then the files are in both.
//! A rename mostly needs none of that: see `rename`.

pub(crate) mod following;
mod lists;
mod rename;

use std::collections::{BTreeSet, HashSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use safelight_common::{Failure, Outcome, Places, Reporter, blocking};
use safelight_core::event::Event;
use safelight_engine::Engine;
use safelight_engine::names::normal_name;
use safelight_engine::rights::studio_only;
use safelight_folders::tree::is_frame;
use safelight_library::Library;
use safelight_library::catalogs::{measure_deleted, wait_for_catalogs};
use safelight_library::deletions::pending::{self, MoveError, PendingMove};
use safelight_library::ingest::{Shoot, find_or_name, new_rng, shoot_name};
use safelight_library::listing::date::{Date, Period, millis};
use safelight_library::listing::groups::groups;
use safelight_library::listing::{Listed, Listing, shown};
use safelight_library::restore::filter::Filter;
use safelight_library::shoots::{ShootView, find_shoot, list_shoots, shoot_named, title};
use safelight_library::spelling::contains_loosely;
use safelight_library::watches::WatchSettings;
use safelight_proto::id::Hash;
use safelight_proto::record::{Body, RuleInfo};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::action::Action;
use crate::app::App;
use crate::trash::choose::{Chosen, pieces_of_deleted};
use crate::{landing, links};

/// What people are told of a move that is pending.
const IN_BOTH: &str = "They also appear in the old shoot until your other places have stored the change. That happens automatically.";

/// Between two looks whether a move can be finished.
const ROUND: Duration = Duration::from_millis(250);

/// Moves files of a shoot to another.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ShootMove {
    /// Where they are.
    pub shoot: String,
    /// Where they go.
    pub into: String,
    /// Which, and whether that shoot is new.
    pub how: Move,
}

/// The three ways to move files.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum Move {
    /// All, to a new shoot.
    Rename,
    /// All, to a known one.
    Merge,
    /// Some, to either. A photo takes along what belongs to it, and earlier versions.
    Split(Part),
}

/// The photos that fit all that is given.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Part {
    /// Paths or globs as `files` lists them.
    #[serde(default)]
    pub paths: Vec<String>,
    /// When they were taken.
    pub date: Option<Period>,
    /// A part of the camera's name.
    pub camera: Option<String>,
}

/// `shoot rename`, `shoot merge`, `shoot split`.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct ShootMoveDoc {
    /// Where the files were.
    pub shoot: String,
    /// Where they are.
    pub into: String,
    /// How many.
    pub files: u64,
    /// Their bytes.
    pub bytes: u64,
    /// The old shoot still shows them, until other places have the new list of files.
    #[serde(default)]
    pub pending: bool,
}

impl Action for ShootMove {
    type Document = ShootMoveDoc;

    async fn perform(self, app: &Arc<App>, reporter: &Reporter) -> Result<Outcome<ShootMoveDoc>, Failure> {
        self.move_files(app, None, reporter).await
    }
}

impl ShootMove {
    /// A split takes only the photos with these `contents`, if they are given.
    async fn move_files(
        self,
        app: &Arc<App>,
        contents: Option<BTreeSet<Hash>>,
        reporter: &Reporter,
    ) -> Result<Outcome<ShootMoveDoc>, Failure> {
        studio_only(&app.engine, "move photos between shoots")?;
        app.engine.home.take_photos()?;
        // Shoots also follow their folders unasked. A command waits for that instead of failing with `StillMoving`.
        let _alone = app.moving_files.lock().await;
        let waiting = pending::finish(&app.engine).await?;
        measure_deleted(&app.engine).await?;
        let (from, known) = self.ends(&list_shoots(&app.engine).await?)?;
        if let Some(name) = from.name.as_deref().filter(|_| self.how == Move::Rename && waiting.is_empty()) {
            let (shoot, into) = (normal_name(name), shoot_name(&self.into)?);
            if rename::by_journal(app, &shoot, &into, reporter).await? {
                let done =
                    ShootMoveDoc { shoot, into, files: from.files(), bytes: from.bytes(), pending: false };
                return follow(&app.library, &done).await.map(|()| Outcome::done(done));
            }
        }
        let catalogs = wait_for_catalogs(&app.engine, &from.rolls, reporter).await?;
        let listing = Listing::of(&app.engine, &from, catalogs).await?;
        let (how, shown) = (self.how.clone(), shown(&from));
        let chosen =
            blocking(move || how.choose(&listing.files(shown).collect::<Vec<_>>(), contents.as_ref()))
                .await?;
        let begun = begun_before(waiting, &chosen, known.as_ref())?;
        let mut into =
            find_or_name(&app.engine, &known.as_ref().map_or(self.into, title), &mut new_rng()?).await?;
        carry_rule(&app.engine, &from, known.as_ref(), &mut into).await?;
        let done = ShootMoveDoc {
            shoot: title(&from),
            into: into.name.clone(),
            files: chosen.files,
            bytes: chosen.bytes,
            pending: false,
        };
        let is_split = matches!(self.how, Move::Split(_));
        let begun = match begun {
            Some(begun) => begun,
            None => {
                let pieces = match is_split {
                    true => pieces_of_deleted(&from, &chosen).iter().map(|roll| roll.0).collect(),
                    false => {
                        from.rolls.iter().filter(|roll| roll.files == 0).map(|roll| roll.roll.0).collect()
                    }
                };
                let lists =
                    lists::write(&app.engine, &from, &chosen, &into, self.how == Move::Rename, reporter)
                        .await?;
                let new = PendingMove { lists, pieces };
                new.begin(&app.engine).await?;
                new
            }
        };
        if !is_split {
            follow(&app.library, &done).await?;
        }
        let pending = !finishes_soon(&app.engine, &begun, &done, reporter).await?;
        if pending {
            reporter.notice(IN_BOTH);
        }
        Ok(Outcome::done(ShootMoveDoc { pending, ..done }))
    }
}

/// The pending move of these very files to this very shoot. Any other move of them has to finish first.
fn begun_before(
    waiting: Vec<PendingMove>,
    chosen: &Chosen,
    into: Option<&ShootView>,
) -> Result<Option<PendingMove>, MoveError> {
    let chosen = Places(chosen.only_places());
    let overlaps = |other: &PendingMove| {
        other.new_lists().any(|list| chosen.0.contains_key(&list))
            || other.old_entries().any(|(roll, place)| chosen.has(&roll, place))
    };
    let Some(other) = waiting.into_iter().find(overlaps) else { return Ok(None) };
    let there: BTreeSet<_> = into.iter().flat_map(|into| &into.rolls).map(|roll| roll.roll).collect();
    let is_same =
        other.new_lists().any(|list| there.contains(&list)) && chosen == other.old_entries().collect();
    if is_same { Ok(Some(other)) } else { Err(MoveError::StillMoving) }
}

/// Waits for a move while its lists travel, but not for the night or for computers that are off.
async fn finishes_soon(
    engine: &Engine,
    begun: &PendingMove,
    done: &ShootMoveDoc,
    reporter: &Reporter,
) -> Result<bool, Failure> {
    let since = Instant::now();
    while pending::finish(engine).await?.contains(begun) {
        let lists: Vec<_> = begun.new_lists().collect();
        let asked = engine.core.ask(move |node| {
            let takers = node.pending(lists);
            let needs_absent = match takers.is_empty() {
                true => node.answering().volumes().len() < node.manifest().volumes().len(),
                false => !takers.keys().any(|taker| node.is_near(taker)),
            };
            (!node.is_behind() && (needs_absent || !node.settings().within_hours), takers.is_empty())
        });
        let (takes_long, is_stuck) = asked.await?;
        let is_late = since.elapsed() >= reporter.patience();
        if takes_long || is_late || reporter.is_cancelled() {
            // The last receipt may have come between the two looks.
            let is_done = !pending::finish(engine).await?.contains(begun);
            return match is_stuck && is_late && !takes_long && !is_done {
                true => Err(MoveError::InBoth { shoot: done.shoot.clone(), into: done.into.clone() }.into()),
                false => Ok(is_done),
            };
        }
        tokio::time::sleep(ROUND).await;
    }
    Ok(true)
}

impl ShootMove {
    /// The shoot that the files are in, and the one that they go to unless it is new.
    fn ends(&self, all: &[ShootView]) -> Result<(ShootView, Option<ShootView>), Failure> {
        let from = find_shoot(all, &self.shoot)?;
        let known = match self.how {
            Move::Merge => Some(find_shoot(all, &self.into)?),
            _ => shoot_named(all, &self.into).cloned(),
        };
        match &known {
            Some(known) if known.ids == from.ids => Err(MoveError::SameShoot.into()),
            Some(known) if self.how == Move::Rename => {
                Err(MoveError::NameTaken { name: title(known) }.into())
            }
            _ => Ok((from, known)),
        }
    }
}

impl Move {
    fn choose(&self, files: &[Listed<'_>], contents: Option<&BTreeSet<Hash>>) -> Result<Chosen, MoveError> {
        let paths = match (self, contents) {
            (Self::Split(_), Some(contents)) => Some(paths_with(files, contents)),
            (Self::Split(part), None) => Some(part.paths_among(files)?),
            (Self::Rename | Self::Merge, _) => None,
        };
        let mut chosen = Chosen::default();
        let is_meant =
            |file: &&Listed<'_>| paths.as_ref().is_none_or(|paths| paths.contains(&file.latest_path()));
        for file in files.iter().filter(is_meant) {
            file.places.iter().for_each(|place| chosen.add(place.roll, place.number, place.entry.bytes));
        }
        if chosen.files == 0 { Err(MoveError::NothingFits { what: "that".into() }) } else { Ok(chosen) }
    }
}

/// The photos with these `contents`. Their sidecars go along, unless another photo of theirs stays, such as the RAW of a JPEG.
fn paths_with(files: &[Listed<'_>], contents: &BTreeSet<Hash>) -> HashSet<Vec<u8>> {
    let mut paths = HashSet::new();
    for group in groups(files) {
        let members = group.iter().map(|at| &files[*at]).filter(|file| file.version_of.is_none());
        let (going, staying): (Vec<_>, Vec<_>) =
            members.partition(|file| contents.contains(&file.entry().hash));
        let takes_all = !going.is_empty() && staying.iter().all(|file| !is_frame(file.path));
        paths.extend(going.iter().chain(staying.iter().filter(|_| takes_all)).map(|file| file.path.to_vec()));
    }
    paths
}

impl Part {
    fn paths_among(&self, files: &[Listed<'_>]) -> Result<HashSet<Vec<u8>>, MoveError> {
        let mut filter = Filter::new(&self.paths, &[]);
        files.iter().for_each(|file| filter.look(&file.name));
        let is_named: Vec<bool> = files.iter().map(|file| filter.wants(&file.name)).collect();
        if let Some(path) = filter.unmatched().next() {
            return Err(MoveError::NothingFits { what: format!("'{path}'") });
        }
        let fits = |group: &Vec<usize>| {
            let photo = files[group[0]].entry();
            let is_within = |period: &Period| period.millis.contains(&millis(Date::of(photo).clock));
            group.iter().any(|at| is_named[*at])
                && self.date.as_ref().is_none_or(is_within)
                && self.camera.as_ref().is_none_or(|part| contains_loosely(&photo.details.camera, part))
        };
        Ok(groups(files).into_iter().filter(fits).flatten().map(|at| files[at].path.to_vec()).collect())
    }
}

/// No photo is protected less for being moved: of two rules the stricter holds.
async fn carry_rule(
    engine: &Engine,
    from: &ShootView,
    known: Option<&ShootView>,
    into: &mut Shoot,
) -> Result<(), Failure> {
    let rule = known.map_or(from.rule, |known| known.rule.stricter(from.rule));
    let ids = from.ids.clone();
    let has_own = engine.core.ask(move |node| ids.iter().any(|id| node.manifest().has_rule(*id))).await?;
    if has_own || rule != into.rule {
        let ids: BTreeSet<_> =
            known.into_iter().flat_map(|known| known.ids.iter().copied()).chain([into.id]).collect();
        let rules = ids.into_iter().map(|id| Body::Rule(RuleInfo { shoot: Some(id), rule }));
        engine.core.settle(Event::Say(rules.collect())).await?;
        into.rule = rule;
    }
    Ok(())
}

/// What this computer does for the old shoot goes to the new one.
async fn follow(library: &Library, moved: &ShootMoveDoc) -> Result<(), Failure> {
    follow_in_watches(library, moved).await?;
    landing::follow(library, &moved.shoot, &moved.into).await?;
    links::follow(&library.engine, &moved.shoot, &moved.into).await
}

async fn follow_in_watches(library: &Library, moved: &ShootMoveDoc) -> Result<(), Failure> {
    WatchSettings::change(
        &library.watches,
        &library.engine.store,
        |WatchSettings { folders, cards, .. }| {
            let of_cards = cards.iter_mut().flat_map(|cards| &mut cards.shoot);
            let shoots = folders.iter_mut().map(|folder| &mut folder.shoot).chain(of_cards);
            for shoot in shoots.filter(|shoot| normal_name(shoot) == moved.shoot) {
                shoot.clone_from(&moved.into);
            }
            Ok(())
        },
    )
    .await
}

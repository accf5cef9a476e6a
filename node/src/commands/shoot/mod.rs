//! `shoot rename`, `merge` and `split`: files move to another shoot, and no photo is copied for it.
//!
//! New lists of files refer to the bytes where they lie. Once these lists are as safe as the old ones, the files are deleted in
//! the old shoot. So every version of Safelight sees the move, and until then the files are in both.

mod lists;
pub mod pending;
pub mod relink;
mod together;

use std::collections::{BTreeSet, HashSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use safelight_core::event::Event;
use safelight_proto::record::{Body, RuleInfo};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use self::pending::PendingMove;
use crate::blobs::blocking;
use crate::browse::date::{Date, Period, millis};
use crate::browse::groups::groups;
use crate::browse::listing::{Listed, Listing, shown};
use crate::browse::places::Places;
use crate::browse::spelling::has;
use crate::commands::Action;
use crate::commands::failure::{Explain, Failure};
use crate::commands::files::catalogs;
use crate::commands::ingest::{Shoot, find_or_name, random};
use crate::commands::landing;
use crate::commands::links;
use crate::commands::outcome::Outcome;
use crate::commands::reporter::Reporter;
use crate::commands::restore::filter::Filter;
use crate::commands::restore::title;
use crate::commands::rights::studio_only;
use crate::commands::shoots::{ShootView, find_shoot, shoot_named, shoots_now};
use crate::commands::trash::choose::{Chosen, pieces_of_deleted};
use crate::names::normal_name;
use crate::shell::Shell;
use crate::workers::watch::Watching;

/// What people are told of a move that is pending.
const IN_BOTH: &str =
    "The old shoot shows them, too, until your other places have stored the change. That finishes by itself.";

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
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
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

    async fn perform(
        self,
        shell: &Arc<Shell>,
        reporter: &Reporter,
    ) -> Result<Outcome<ShootMoveDoc>, Failure> {
        studio_only(shell, "move photos between shoots")?;
        shell.home.take_photos()?;
        let waiting = pending::finish(shell).await?;
        let (from, known) = self.ends(&shoots_now(shell).await?)?;
        let listing = Listing::of(shell, &from, catalogs(shell, &from.rolls, reporter).await?).await?;
        let (how, shown) = (self.how.clone(), shown(&from));
        let (chosen, sets) = blocking(move || {
            let files: Vec<_> = listing.files(shown).collect();
            how.choose(&files).map(|chosen| (chosen, together::sets(&files)))
        })
        .await?;
        let begun = begun_before(waiting, &chosen, known.as_ref())?;
        let mut into = find_or_name(shell, &known.as_ref().map_or(self.into, title), &mut random()?).await?;
        carry_rule(shell, &from, known.as_ref(), &mut into).await?;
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
                let lists = lists::write(shell, &from, &chosen, &sets, &into, reporter).await?;
                let new = PendingMove { lists, pieces };
                new.begin(shell).await?;
                new
            }
        };
        if !is_split {
            follow_in_watches(shell, &done).await?;
            landing::follow(shell, &done.shoot, &done.into).await?;
            links::follow(shell, &done.shoot, &done.into).await?;
        }
        let pending = !finishes_soon(shell, &begun, &done, reporter).await?;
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
    shell: &Shell,
    begun: &PendingMove,
    done: &ShootMoveDoc,
    reporter: &Reporter,
) -> Result<bool, Failure> {
    let since = Instant::now();
    while pending::finish(shell).await?.contains(begun) {
        let lists: Vec<_> = begun.new_lists().collect();
        let asked = shell.core.ask(move |node| {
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
            let is_done = !pending::finish(shell).await?.contains(begun);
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
    fn choose(&self, files: &[Listed<'_>]) -> Result<Chosen, MoveError> {
        let paths = if let Self::Split(part) = self { Some(part.paths_among(files)?) } else { None };
        let mut chosen = Chosen::default();
        for file in
            files.iter().filter(|file| paths.as_ref().is_none_or(|paths| paths.contains(&file.latest_path())))
        {
            file.places.iter().for_each(|place| chosen.add(place.roll, place.number, place.entry.bytes));
        }
        if chosen.files == 0 { Err(MoveError::NothingFits { what: "that".into() }) } else { Ok(chosen) }
    }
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
            group.iter().any(|at| is_named[*at])
                && self
                    .date
                    .as_ref()
                    .is_none_or(|period| period.millis.contains(&millis(Date::of(photo).clock)))
                && self.camera.as_ref().is_none_or(|part| has(&photo.details.camera, part))
        };
        Ok(groups(files).into_iter().filter(fits).flatten().map(|at| files[at].path.to_vec()).collect())
    }
}

/// No photo is protected less for being moved: of two rules the stricter holds.
async fn carry_rule(
    shell: &Shell,
    from: &ShootView,
    known: Option<&ShootView>,
    into: &mut Shoot,
) -> Result<(), Failure> {
    let rule = known.map_or(from.rule, |known| known.rule.stricter(from.rule));
    let ids = from.ids.clone();
    let has_own = shell.core.ask(move |node| ids.iter().any(|id| node.manifest().has_rule(*id))).await?;
    if has_own || rule != into.rule {
        let ids: BTreeSet<_> =
            known.into_iter().flat_map(|known| known.ids.iter().copied()).chain([into.id]).collect();
        shell
            .core
            .settle(Event::Say(
                ids.into_iter().map(|id| Body::Rule(RuleInfo { shoot: Some(id), rule })).collect(),
            ))
            .await?;
        into.rule = rule;
    }
    Ok(())
}

/// What this computer watches for the old shoot goes to the new one.
async fn follow_in_watches(shell: &Shell, moved: &ShootMoveDoc) -> Result<(), Failure> {
    Watching::change(shell, |Watching { folders, cards }| {
        let shoots = folders
            .iter_mut()
            .map(|folder| &mut folder.shoot)
            .chain(cards.iter_mut().flat_map(|cards| &mut cards.shoot));
        shoots
            .filter(|shoot| normal_name(shoot) == moved.shoot)
            .for_each(|shoot| shoot.clone_from(&moved.into));
        Ok(())
    })
    .await
}

/// Why files are not moved.
#[derive(Debug, Clone, PartialEq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
pub enum MoveError {
    #[error("that is the same shoot; nothing was changed")]
    SameShoot,
    #[error("there is a shoot '{name}' already; nothing was changed")]
    NameTaken { name: String },
    #[error("no file of the shoot fits {what}; nothing was changed")]
    NothingFits { what: String },
    #[error("the new list of files cannot be stored: {reason}. The old shoot still has every photo")]
    ListNotStored { reason: String },
    #[error("'{into}' cannot be protected well enough now, so the photos stay in '{shoot}', too")]
    InBoth { shoot: String, into: String },
    #[error("an earlier move of these photos still waits for your other places; nothing was changed")]
    StillMoving,
}

impl Explain for MoveError {
    fn next(&self) -> Option<String> {
        let next = match self {
            Self::SameShoot => return None,
            Self::NameTaken { .. } => "to make one of the two: safelight shoot merge SHOOT --into SHOOT",
            Self::NothingFits { .. } => "safelight files SHOOT",
            Self::ListNotStored { .. } => "safelight status",
            Self::InBoth { .. } => "do what `safelight status` says; the move then finishes by itself",
            Self::StillMoving => "try again when `safelight status` says that both shoots are safe",
        };
        Some(next.to_owned())
    }
}

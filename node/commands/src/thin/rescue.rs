//! Takes out of the trash what release 0.4.0 thinned because of its name alone, and tells the owner.

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::sync::Arc;
use std::time::Duration;

use safelight_common::notice::public;
use safelight_common::units::counted;
use safelight_common::{Failure, Notice, Reporter, blocking, notice, wall_millis};
use safelight_core::files::{FileList, Shelf};
use safelight_library::listing::{Lists, clock_of};
use safelight_library::shoots::{ShootView, shoots_of, title};
use safelight_library::store::with_store;
use safelight_library::thinning::{self, Chosen, Keep};
use safelight_proto::id::RollId;
use safelight_store::Store;
use serde::{Deserialize, Serialize};

use super::ThinError;
use super::needed::Linked;
use crate::action::Action;
use crate::app::App;
use crate::trash::moved::moved;
use crate::trash::undelete::{Undelete, can_come_back};

const KEY: &str = "thinning-rescue";
const TOLD_FOR_MS: u64 = 14 * 86_400_000;
const MAX_NAMED_SHOOTS: usize = 5;

/// By roll, the places of the files that another shoot has now.
type Moved = BTreeMap<RollId, BTreeSet<u32>>;

#[derive(Default, Serialize, Deserialize)]
struct Rescued {
    at_ms: u64,
    /// Files that are back, by shoot.
    back: BTreeMap<String, u64>,
    /// Files whose pieces are gone, by shoot.
    erased: BTreeMap<String, u64>,
}

/// Does nothing on a studio that never thinned by names, or has done this.
pub(super) async fn rescue(app: &Arc<App>) -> Result<(), Failure> {
    let chosen = Chosen::of(&app.engine.store);
    let Some(last) = chosen.last.filter(|_| !chosen.is_proven) else { return Ok(()) };
    // Else it could undo what was deleted elsewhere meanwhile. The trash is not emptied before that either.
    if !app.engine.core.ask(|node| node.has_heard_enough()).await? {
        return Err(ThinError::HistoryIncomplete.into());
    }
    let linked = Arc::new(Linked::of(app).await?);
    let (reporter, _reports) = Reporter::new(Duration::ZERO);
    let moved = Arc::new(moved(&app.engine).await?);
    let engine = Arc::clone(&app.engine);
    // A shoot that was merged into another shows nothing, and still has its trash.
    for shoot in app.engine.core.ask(move |node| shoots_of(node, &engine.names, |_| true)).await? {
        let (paths, erased) = thinned(app, &shoot, last, Arc::clone(&linked), Arc::clone(&moved)).await?;
        let back = paths.len() as u64;
        if back + erased == 0 {
            continue;
        }
        if back > 0 {
            Undelete { shoot: title(&shoot), paths }.perform(app, &reporter).await?;
        }
        tracing::warn!(back, erased, "files that were thinned out without proof were taken out of the trash");
        let mut rescued = Rescued { at_ms: wall_millis(), ..app.engine.store.document(KEY) };
        rescued.back.extend((back > 0).then(|| (title(&shoot), back)));
        rescued.erased.extend((erased > 0).then(|| (title(&shoot), erased)));
        with_store(&app.engine, move |store| store.keep_document(KEY, &rescued)).await?;
    }
    with_store(&app.engine, move |store| {
        store.keep_document(thinning::KEY, &Chosen { is_proven: true, ..chosen })
    })
    .await
}

/// The names of a shoot's wrongly thinned files that can come back, and the number of the others.
async fn thinned(
    app: &App,
    shoot: &ShootView,
    (keep, last_ms): (Keep, u64),
    linked: Arc<Linked>,
    moved: Arc<Moved>,
) -> Result<(Vec<String>, u64), Failure> {
    let lists = Lists::of(&app.engine, shoot, Vec::new()).await?;
    let rolls: Vec<RollId> = lists.lists.iter().map(|(roll, _)| *roll).collect();
    let asked = app.engine.core.ask(move |node| {
        let manifest = node.manifest();
        let joined = manifest.joined_away();
        let trash = |id: &RollId| {
            let roll = manifest.body(id).filter(|_| !joined.contains(id))?;
            let at_ms = manifest.deletion(id)?.at.millis();
            Some((
                *id,
                InTrash { at_ms, places: manifest.deleted(roll), is_whole: can_come_back(node, roll) },
            ))
        };
        rolls.iter().filter_map(trash).collect::<BTreeMap<_, _>>()
    });
    let trash = asked.await?;
    Ok(blocking(move || {
        let of = |roll: &RollId, at: u32| trash.get(roll).filter(|trash| trash.places.contains(&at));
        let file_lists = lists.file_lists();
        let deleted_ms = |(list, at): (usize, u32)| Some(of(&lists.lists[list].0, at)?.at_ms);
        let places = shelf_with_moved(&file_lists, &moved).thinned_without_proof(
            &file_lists,
            &keep.at(last_ms),
            deleted_ms,
        );
        let places: HashSet<_> = places.into_iter().map(|(list, at)| (lists.lists[list].0, at)).collect();
        let listing = lists.listing();
        // Thinning never took the files of links.
        let files =
            listing.files(|roll, at| places.contains(&(*roll, at))).filter(|file| !linked.has(file.entry()));
        let (whole, erased): (Vec<_>, Vec<_>) = files.partition(|file| {
            file.places.iter().any(|place| of(&place.roll, place.number).is_some_and(|trash| trash.is_whole))
        });
        (whole.into_iter().map(|file| file.name).collect(), erased.len() as u64)
    })
    .await)
}

/// The shelf as if no file had been moved away.
fn shelf_with_moved(lists: &[FileList<'_>], moved: &Moved) -> Shelf {
    let none = BTreeSet::new();
    let hidden = |list: &FileList<'_>| list.hidden.unwrap_or(&none) - moved.get(&list.roll).unwrap_or(&none);
    let hidden: Vec<BTreeSet<u32>> = lists.iter().map(hidden).collect();
    let lists = lists.iter().zip(&hidden).map(|(list, hidden)| FileList { hidden: Some(hidden), ..*list });
    Shelf::of(&lists.collect::<Vec<_>>(), &clock_of)
}

/// What is deleted of one roll.
struct InTrash {
    at_ms: u64,
    places: BTreeSet<u32>,
    is_whole: bool,
}

/// For `status`, in the two weeks afterwards.
pub fn notice(store: &Store) -> Option<Notice> {
    let Rescued { at_ms, back, erased } = store.document(KEY);
    let files = |by_shoot: BTreeMap<String, u64>| {
        let names = Vec::from_iter(by_shoot.keys().take(MAX_NAMED_SHOOTS).map(String::as_str)).join(", ");
        let more = if by_shoot.len() > MAX_NAMED_SHOOTS { " and other shoots" } else { "" };
        (!by_shoot.is_empty()).then(|| {
            notice!(
                "{} of {}{}",
                public(&counted(by_shoot.values().sum(), "file", "files")),
                names,
                public(&more)
            )
        })
    };
    let back = files(back).map(|files| notice!(". It has restored {} from the trash", files));
    let erased = files(erased)
        .map(|files| notice!(". It had already erased {}. Add those again if you still have them", files));
    (at_ms > 0 && wall_millis().abs_diff(at_ms) < TOLD_FOR_MS).then(|| {
        notice!(
            "thinning-undone",
            "Before the update, Safelight wrongly treated some files as old versions because later files had the \
             same names{}{}",
            back.unwrap_or_default(),
            erased.unwrap_or_default()
        )
    })
}

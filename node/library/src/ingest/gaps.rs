//! What an ingest of cards or folders puts into the backlog, and takes out of it.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use safelight_common::blocking;
use safelight_platform::fs::times::modified_ns;
use safelight_proto::id::Hash;
use safelight_store::db::backlog::{Gap, Inlet};

use super::batch::Tally;
use super::survey::{Found, sources, totals};
use super::{Ingest, Settings};
use crate::backlog::{Gaps, file_gap, gaps_of};
use crate::context::Library;
use crate::listing::kind::Kind;

const UNFINISHED: &str =
    "this card or folder was not copied completely. If the import was stopped, import it again";

/// The cards of one ingest that are in the backlog, each with its path.
pub type OpenCards = Vec<(PathBuf, Inlet)>;

/// Puts cards, each with its number of files, into the backlog while they are read. Else a crash could leave a part of them as a
/// shoot that looks safe.
pub async fn open(library: &Library, mut cards: Vec<(PathBuf, u64)>, shoot: &str) -> OpenCards {
    cards.retain(|(_, files)| *files > 0);
    let cards: Vec<_> =
        blocking(|| cards.into_iter().map(|(path, files)| (inlet_of(&path), path, files)).collect()).await;
    // Both cards of a dual-slot camera can have the same first photo, so their gaps are merged.
    let mut news = BTreeMap::new();
    for (inlet, path, files) in &cards {
        // Keep the owner's "leave out" choices, in case the same files fail again.
        let left_out =
            || library.backlog.gaps(inlet).into_iter().filter(|(_, gap)| gap.is_left_out).collect();
        let gaps: &mut Gaps = news.entry(inlet.clone()).or_insert_with(left_out);
        let gap = Gap { files: *files, is_under_way: true, ..file_gap(UNFINISHED, Some(shoot)) };
        gaps.insert(path.display().to_string(), gap);
    }
    library.backlog.report(news.into_iter().collect()).await;
    cards.into_iter().map(|(inlet, path, _)| (path, inlet)).collect()
}

/// Marks the gaps of these cards as stopped: they will not close by themselves.
pub async fn abandon(library: &Library, cards: OpenCards) {
    let stopped = |(_, inlet): (PathBuf, Inlet)| {
        let mut gaps = library.backlog.gaps(&inlet);
        gaps.values_mut().for_each(|gap| gap.is_under_way = false);
        (inlet, gaps)
    };
    library.backlog.report(cards.into_iter().map(stopped).collect()).await;
}

/// Counts the cards of an ingest that could not begin. Whoever lists files for an ingest accounts for them.
pub(super) async fn refuse(library: &Library, request: &Ingest, settings: Settings) {
    if settings.files.is_some() || settings.listed.is_some() {
        return;
    }
    let paths = request.paths();
    let cards = blocking(move || {
        let (_, files) = totals(&paths, &settings.except, || false);
        paths.into_iter().zip(files).collect()
    });
    abandon(library, open(library, cards.await, &request.shoot).await).await;
}

/// The cards were read to their end. Their failed files remain, in place of what earlier tries left.
pub(crate) async fn conclude(library: &Library, cards: OpenCards, taken: &Tally, shoot: &str) {
    let (failed, mut news) = (gaps_of(&taken.failed, shoot), BTreeMap::<Inlet, Gaps>::new());
    for (card, inlet) in &cards {
        let card = card.display().to_string();
        let near = failed.range(card.clone()..).take_while(|(path, _)| path.starts_with(&card));
        let own = near.filter(|(path, _)| Path::new(path).starts_with(&card));
        news.entry(inlet.clone()).or_default().extend(own.map(|(path, gap)| (path.clone(), gap.clone())));
    }
    library.backlog.report(news.into_iter().collect()).await;
    let (paths, current) = cards.into_iter().unzip();
    close_earlier(library, paths, &current).await;
}

/// Drops what earlier ingests left of cards and folders that lie in `paths`. The `current` inlets account for all files there.
pub async fn close_earlier(library: &Library, paths: Vec<PathBuf>, current: &BTreeSet<Inlet>) {
    let mut earlier = library.backlog.inlets();
    earlier.retain(|inlet| !current.contains(inlet));
    let covered = blocking(move || {
        let has_cards = earlier.iter().any(|inlet| matches!(inlet, Inlet::Card(_)));
        let mut covered = BTreeSet::new();
        // An earlier try may have begun at an inner folder, or with a photo that is no longer the first.
        for (name, identity) in paths.iter().filter(|_| has_cards).flat_map(frames) {
            let tails = name.match_indices('/').map(|(at, _)| &name[at + 1..]).chain([name.as_str()]);
            let inlets = tails.map(|tail| fingerprint(tail, identity));
            covered.extend(inlets.filter(|inlet| earlier.binary_search(inlet).is_ok()));
        }
        let named: BTreeSet<PathBuf> = paths.iter().map(|path| path.display().to_string().into()).collect();
        let is_below = |path: &String| Path::new(path).ancestors().any(|above| named.contains(above));
        covered
            .extend(earlier.into_iter().filter(|inlet| matches!(inlet, Inlet::Import(at) if is_below(at))));
        covered
    })
    .await;
    library.backlog.close(|inlet| covered.contains(inlet)).await;
}

/// All cards of one camera are mounted under the same name, so a card is known by its first photo. Blocks.
fn inlet_of(card: &PathBuf) -> Inlet {
    match frames(card).next() {
        Some((name, identity)) => fingerprint(&name, identity),
        None => Inlet::Import(card.display().to_string()),
    }
}

/// The photos and films in a folder, each with its length and date; none for a single file. Blocks.
fn frames(folder: &PathBuf) -> impl Iterator<Item = (String, (u64, i64))> {
    let walk = folder.is_dir().then(|| sources(std::slice::from_ref(folder))).into_iter().flatten();
    walk.filter_map(|(_, found)| match found {
        Found::File(file) if Kind::of(file.name_bytes()).is_frame() => {
            let modified_ns = modified_ns(&file.path.metadata().ok()?);
            Some((file.name, (file.len, modified_ns)))
        }
        _ => None,
    })
}

fn fingerprint(name: &str, (bytes, modified_ns): (u64, i64)) -> Inlet {
    Inlet::Card(Hash::of(format!("{name} {bytes} {modified_ns}").as_bytes()).to_string())
}

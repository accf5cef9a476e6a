//! What an ingest of cards or folders puts into the backlog, and takes out of it.

use std::path::{Path, PathBuf};

use safelight_proto::id::Hash;

use crate::backlog::{Gap, Gaps, Inlet, gaps_of};
use crate::blobs::blocking;
use crate::browse::kind::Kind;
use crate::commands::ingest::batch::Tally;
use crate::commands::ingest::survey::{Found, sources};
use crate::disk::times::Times;
use crate::shell::Shell;

const UNFINISHED: &str =
    "this card or folder is not copied completely. If that was stopped, take it in again";

/// The cards of one ingest that are in the backlog, each with its place among the named paths.
pub type OpenCards = Vec<(usize, Inlet)>;

/// Puts the cards into the backlog while they are read. Else a crash could leave a part of them as a shoot that looks safe.
pub async fn open(shell: &Shell, cards: Vec<(PathBuf, u64)>, shoot: &str) -> OpenCards {
    let (mut open, mut news) = (Vec::new(), Vec::new());
    for (root, (path, files)) in cards.into_iter().enumerate().filter(|(_, (_, files))| *files > 0) {
        let gap = Gap { files, is_under_way: true, ..Gap::new(UNFINISHED, Some(shoot)) };
        let (shown, inlet) = (path.display().to_string(), card_inlet(path).await);
        open.push((root, inlet.clone()));
        news.push((inlet, Gaps::from([(shown, gap)])));
    }
    shell.backlog.report(news).await;
    open
}

/// The ingest of these cards broke off.
pub async fn abandon(shell: &Shell, cards: OpenCards) {
    let stopped = |(_, inlet): (usize, Inlet)| {
        let mut gaps = shell.backlog.gaps(&inlet);
        gaps.values_mut().for_each(|gap| gap.is_under_way = false);
        (inlet, gaps)
    };
    shell.backlog.report(cards.into_iter().map(stopped).collect()).await;
}

/// Of open cards the failed files remain. Paths that are in completely also close what earlier tries left.
pub async fn conclude(shell: &Shell, cards: OpenCards, paths: &[PathBuf], taken: &Tally, shoot: &str) {
    let failed = gaps_of(&taken.failed, shoot);
    let rest = |(root, inlet): (usize, Inlet)| {
        let own = failed.iter().filter(|(path, _)| Path::new(path).starts_with(&taken.sources[root].path));
        (inlet, own.map(|(path, gap)| (path.clone(), gap.clone())).collect())
    };
    shell.backlog.report(cards.into_iter().map(rest).collect()).await;
    let inlets = shell.backlog.inlets();
    let has_cards = inlets.iter().any(|inlet| matches!(inlet, Inlet::Card(_)));
    for (path, _) in
        paths.iter().zip(&taken.sources).filter(|(_, source)| source.copied && !inlets.is_empty())
    {
        let card = if has_cards { Some(card_inlet(path.clone()).await) } else { None };
        shell.backlog.close(|inlet| is_import_below(inlet, path) || Some(inlet) == card.as_ref()).await;
    }
}

pub fn is_import_below(inlet: &Inlet, path: &Path) -> bool {
    matches!(inlet, Inlet::Import(folder) if Path::new(folder).starts_with(&*path.to_string_lossy()))
}

/// All cards of one camera are mounted under the same name. A card's first photo tells it apart until it is formatted.
async fn card_inlet(card: PathBuf) -> Inlet {
    blocking(move || {
        let first = sources(std::slice::from_ref(&card)).find_map(|(_, found)| match found {
            Found::File(file) if Kind::of(file.name_bytes()).is_frame() => {
                let modified_ns = Times::of(&file.path.metadata().ok()?).modified_ns;
                Some(format!("{} {} {modified_ns}", file.name, file.len))
            }
            _ => None,
        });
        Inlet::Card(Hash::of(first.unwrap_or_else(|| card.display().to_string()).as_bytes()).to_string())
    })
    .await
}

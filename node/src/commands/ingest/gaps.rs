//! An ingest that got everything closes what earlier tries of the same card or folder left in the backlog.

use std::path::{Path, PathBuf};

use safelight_proto::id::Hash;

use crate::backlog::Inlet;
use crate::blobs::blocking;
use crate::browse::kind::Kind;
use crate::commands::ingest::survey::{Found, sources};
use crate::disk::times::Times;
use crate::shell::Shell;

/// All files below `path` are in the library.
pub async fn close(shell: &Shell, path: &Path) {
    let has_cards = shell.backlog.inlets().iter().any(|inlet| matches!(inlet, Inlet::Card(_)));
    let card = if has_cards { Some(card_inlet(path.to_owned()).await) } else { None };
    shell.backlog.close(|inlet| is_import_below(inlet, path) || Some(inlet) == card.as_ref()).await;
}

pub fn is_import_below(inlet: &Inlet, path: &Path) -> bool {
    matches!(inlet, Inlet::Import(folder) if Path::new(folder).starts_with(&*path.to_string_lossy()))
}

/// All cards of one camera are mounted under the same name. A card's first photo tells it apart until it is formatted.
pub async fn card_inlet(card: PathBuf) -> Inlet {
    blocking(move || {
        let first = sources(&[card]).find_map(|(_, found)| match found {
            Found::File(file) if Kind::of(file.name_bytes()).is_frame() => {
                let modified_ns = Times::of(&file.path.metadata().ok()?).modified_ns;
                Some(format!("{} {} {modified_ns}", file.name, file.len))
            }
            _ => None,
        });
        Inlet::Card(Hash::of(first.unwrap_or_default().as_bytes()).to_string())
    })
    .await
}

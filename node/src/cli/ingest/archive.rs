//! `ingest --shoot-per-folder`: the folders of past years, one after the other.

use std::path::PathBuf;

use safelight_commands::archive::import::{ArchiveImport, ArchiveTakenDoc};
use safelight_common::Failure;
use safelight_common::units::{bytes, counted, number};
use safelight_library::ingest::Wait;
use safelight_library::ingest::options::Options;

use crate::cli::args::GlobalArgs;
use crate::cli::home::absolute;
use crate::cli::output::Shown;
use crate::cli::restore::failed;

/// Takes in each folder below `paths` that was not taken in before.
pub fn ingest(
    paths: &[PathBuf],
    wait: Wait,
    options: Options,
    global: &GlobalArgs,
) -> Result<Shown, Failure> {
    let paths = paths.iter().map(|path| absolute(path)).collect::<Result<_, _>>()?;
    global.ask(ArchiveImport { paths, only: None, wait, options }, page)
}

pub fn page(document: &ArchiveTakenDoc) -> String {
    let shoots = &document.shoots;
    let count = counted(shoots.len() as u64, "shoot", "shoots");
    let files = counted(shoots.iter().map(|shoot| shoot.files_new).sum(), "new file", "new files");
    let size = bytes(shoots.iter().map(|shoot| shoot.bytes).sum());
    let mut text = format!("{count} imported: {files} ({size}).\n");
    if !document.taken_in_before.is_empty() {
        let before = counted(document.taken_in_before.len() as u64, "shoot was", "shoots were");
        text.push_str(&format!("{before} in the library already.\n"));
    }
    text += &format!("{}\n", document.tally);
    text += &failed(&document.files_failed, |count| {
        format!("KEEP the archive. Not imported, {} in all", number(count))
    });
    let damaged: Vec<_> = shoots.iter().flat_map(|shoot| shoot.files_damaged.clone()).collect();
    text += &failed(&damaged, super::text::damaged_heading);
    if !document.not_safe.is_empty() {
        let shoots = counted(document.not_safe.len() as u64, "shoot is", "shoots are");
        text += &format!("KEEP the archive: {shoots} stored, but not safe yet.\n");
    }
    text + "Next: safelight status\n"
}

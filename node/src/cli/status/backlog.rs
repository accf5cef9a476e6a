//! Lists the files that are not backed up.

use safelight_common::units::{counted, number, plain};
use safelight_library::backlog::BacklogDoc;

/// Files and folders that are named; the JSON has more.
pub const MAX_NAMED: usize = 10;

pub fn not_backed_up(backlog: &BacklogDoc) -> String {
    if backlog.files == 0 {
        return String::new();
    }
    let files = counted(backlog.files, "file is", "files are");
    let mut text = format!("NOT BACKED UP: {files} not in the library. Keep the originals.\n");
    let told = &backlog.named[..backlog.named.len().min(MAX_NAMED)];
    for alike in told.chunk_by(|one, next| one.reason == next.reason) {
        for gap in alike {
            let files = if gap.files > 1 { format!(" ({} files)", number(gap.files)) } else { String::new() };
            text += &format!("  {}{files}\n", plain(&gap.path));
        }
        text += &format!("    {}\n", plain(&alike[0].reason));
    }
    let more = backlog.files.saturating_sub(told.iter().map(|gap| gap.files).sum());
    if more > 0 {
        text += &format!("  and {} more: safelight status --json\n", number(more));
    }
    text + "  If they need no backup: safelight watch leave-out\n"
}

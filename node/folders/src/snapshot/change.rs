//! The one function that tells an edit from damage.

use safelight_core::files::{is_raw, split};
use safelight_proto::journal::FileItem;

use crate::settling::{Likeness, Reading};
use crate::tree::is_frame;

/// How a file's new content relates to its recorded content.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Change {
    Edit,
    /// A picture that has lost much of its length. It may be flattened or a smaller export, so it replaces no other copy.
    Shrunk,
    /// An earlier content that the library has.
    Older,
    /// Cut short, zeroed or scrambled.
    Damaged,
    /// A photo with other bytes under the same length and date. Programs do that only when they change metadata.
    Rot,
}

/// `was_sound` says that `before` was a whole file of a known format. The file may have moved, or have other permissions.
pub fn classify(path: &[u8], before: &FileItem, now: &Reading, was_sound: bool) -> Change {
    let is_photo = is_frame(path);
    let is_raw = is_raw(split(path).1);
    let is_shorter = now.file.bytes < before.bytes;
    let has_lost_a_quarter = now.file.bytes < before.bytes / 4 * 3;
    let is_stump = now.file.bytes == 0 || now.file.head == before.head || (is_raw && has_lost_a_quarter);
    // Any program that writes a file moves its time of change.
    let is_untouched = before.changed_ns.is_some() && before.changed_ns == now.file.changed_ns;
    let is_retagged = now.likeness == Some(Likeness::Image(before.hash)) && !is_untouched;
    if now.file.hash == before.hash {
        Change::Edit
    } else if is_photo && has_same_length_and_date(before, &now.file) && !now.is_known && !is_retagged {
        Change::Rot
    } else if (was_sound && now.is_flawed) || (is_photo && is_shorter && is_stump) {
        Change::Damaged
    } else if now.is_known && now.file.modified_ns < before.modified_ns {
        Change::Older
    } else if is_photo && (has_lost_a_quarter || (is_raw && is_shorter)) {
        Change::Shrunk
    } else {
        Change::Edit
    }
}

pub fn has_same_length_and_date(before: &FileItem, now: &FileItem) -> bool {
    (before.bytes, before.modified_ns) == (now.bytes, now.modified_ns)
}

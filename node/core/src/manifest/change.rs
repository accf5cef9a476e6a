//! The results of a merge.

use safelight_proto::id::RecordId;
use safelight_proto::record::Record;

use super::Entry;

/// The outcome of merging a record.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Merged {
    /// Accepted, and now in effect.
    New,
    /// In effect already.
    Known,
    /// A later record of its key stands.
    Stale,
    /// Its author may not say it by what is known so far; it is kept aside.
    Waiting,
    /// Nobody but the authority may ever say it.
    Refused(&'static str),
    /// Its author was removed, and nobody has adopted it. It is not kept.
    Void,
}

/// The changes of a merge, to be made durable before any peer is told.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Change {
    /// Records that stand now.
    pub added: Vec<Record>,
    /// Records that stand no more.
    pub superseded: Vec<RecordId>,
    /// Records that stood until now, and do so no more because their author was removed or cut off.
    pub fallen: Vec<Entry>,
    /// Whose words count has changed: any record may stand now, or stand no more.
    pub members: bool,
}

impl Change {
    /// A record is let go; what this very change brought is as if it had never come.
    pub(super) fn drop(&mut self, entry: &Entry) {
        self.added.retain(|added| added.id != entry.id);
        self.superseded.push(entry.id);
    }
}

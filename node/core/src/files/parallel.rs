//! One save that several computers have recorded.
//!
//! When a drive goes from one studio to another, the second may read the first one's saves before it has heard of them, and records
//! them as its own. Its next edit follows only its own record. That is no conflict, because both records are of the same content.

use safelight_proto::catalog::Counts;
use safelight_proto::id::Hash;

use super::shelf::{File, Version};

impl Version {
    /// Notes a further record of this content. Call it before `counts` are joined with the version's.
    pub(super) fn note_parallel(&mut self, counts: &Counts) {
        if counts.replaces(&self.counts) {
            // The content was put back, so the edits of its earlier records do not follow it.
            self.parallel.clear();
        } else if *counts != self.counts && !self.counts.replaces(counts) {
            if self.parallel.is_empty() {
                self.parallel.push(self.counts.clone());
            }
            self.parallel.retain(|earlier| !counts.replaces(earlier));
            self.parallel.push(counts.clone());
        }
    }
}

impl File {
    /// Lets an edit of one record of a version replace all its records. `changed` is the content that was just added.
    pub(super) fn follow_parallel(&mut self, changed: Hash) {
        let Some(changed) = self.versions.iter().position(|version| version.hash == changed) else { return };
        let others = Vec::from_iter((0..self.versions.len()).filter(|other| *other != changed));
        others.iter().for_each(|other| self.follow(changed, *other));
        others.iter().for_each(|other| self.follow(*other, changed));
    }

    fn follow(&mut self, later: usize, earlier: usize) {
        let Ok([later, earlier]) = self.versions.get_disjoint_mut([later, earlier]) else { return };
        if earlier.parallel.iter().any(|record| later.counts.replaces(record)) {
            later.counts.join(&earlier.counts);
        }
    }
}

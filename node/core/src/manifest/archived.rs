//! Which of the records that lie in a bucket a running library takes in.

use safelight_proto::record::{Body, Record};

use super::Manifest;

impl Manifest {
    /// Splits `found` into the records that would stand here, in an order in which none has to wait, and the rest.
    ///
    /// All are judged together, so a removed member's records are left out whichever side knows of the removal.
    pub fn sift(mut self, found: Vec<Record>) -> (Vec<Record>, Vec<Record>) {
        let is_forgotten = |record: &Record| {
            record.key().roll().is_some_and(|roll| self.body(roll).is_none() && self.is_entombed(roll))
        };
        let found: Vec<Record> = found.into_iter().filter(|record| !is_forgotten(record)).collect();
        self.load(found.iter().cloned());
        let (mut standing, rest): (Vec<Record>, Vec<Record>) =
            found.into_iter().partition(|record| self.has(record));
        standing.sort_by_key(|record| match &record.body {
            Body::Remove(_) => 4,
            _ if self.members().is_authority(&record.author) => 0,
            Body::Adopt(_) => 1,
            body if body.is_membership() => 2,
            _ => 3,
        });
        (standing, rest)
    }

    /// Whether this very record stands.
    pub fn has(&self, record: &Record) -> bool {
        self.ids.contains(&(record.hlc, record.id))
    }
}

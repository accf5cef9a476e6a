//! Reads parts of a recorded tree, at a cost that grows with those parts alone.

use std::collections::BTreeSet;

use super::names::{is_year_or_month, job_of};
use crate::scan::Recorded;
use crate::tree::{Path, Tree};

/// Gives the records right in one folder of a tree.
pub type ReadFolder<'a, E> = &'a dyn Fn(&[u8]) -> Result<Recorded, E>;

/// The records in these jobs.
pub fn in_jobs<E>(jobs: &BTreeSet<Path>, read: ReadFolder<'_, E>) -> Result<Tree, E> {
    let mut tree = Tree::new();
    let mut queue = Vec::from_iter(jobs.iter().cloned());
    while let Some(within) = queue.pop() {
        let (recorded, below) = read(&within)?;
        tree.extend(recorded);
        // Loose files make a job of their year's folder. The folders in it are other jobs.
        queue.extend(below.into_iter().filter(|path| !is_year_or_month(job_of(path))));
    }
    Ok(tree)
}

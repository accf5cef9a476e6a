//! Files that the library lacks: which of them nobody writes to any more, and which are overdue.
//!
//! It goes by what was seen here: the clock of whoever writes to a share may be wrong.

use safelight_common::timing;
use std::collections::HashMap;
use std::path::{Path, PathBuf};
use std::time::Instant;

use safelight_common::Notice;

use crate::folders::look::Seen;

/// Files that are taken in at a time: after a restart no more are read again. In a large folder this part of it, since each round
/// looks at all of it.
const AT_A_TIME: usize = 2000;
const ROUNDS: usize = 16;

#[derive(Default)]
pub struct Settling {
    files: HashMap<PathBuf, Pending>,
    /// Files that are given out at a time.
    most: usize,
    has_queue: bool,
}

fn stem(file: &Seen) -> (Option<&Path>, Option<&std::ffi::OsStr>) {
    (file.source.path.parent(), file.source.path.file_prefix())
}

struct Pending {
    mark: u64,
    first_seen: Instant,
    last_changed: Instant,
    was_given: bool,
    failure: Option<Notice>,
}

/// Why a file is not in yet.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Delay<'a> {
    Usual,
    /// It is overdue, and waits for its turn.
    Queued,
    /// It is overdue, and still being written.
    Restless,
    Failed(&'a Notice),
}

impl Settling {
    /// Those of the `changed` files that have stayed as they are for long enough, each once. The others are waited for.
    pub fn settled(&mut self, changed: Vec<&Seen>, now: Instant) -> Vec<Seen> {
        self.most =
            if self.files.is_empty() { 0 } else { self.most }.max(changed.len() / ROUNDS).max(AT_A_TIME);
        let (mut before, mut settled) = (std::mem::take(&mut self.files), Vec::<Seen>::new());
        self.has_queue = false;
        for file in changed {
            let mut pending = match before.remove(&file.source.path) {
                Some(same) if same.mark == file.mark => same,
                other => {
                    let first_seen = other.map_or(now, |other| other.first_seen);
                    Pending {
                        mark: file.mark,
                        first_seen,
                        last_changed: now,
                        was_given: false,
                        failure: None,
                    }
                }
            };
            let has_room =
                settled.len() < self.most || settled.last().is_some_and(|last| stem(last) == stem(file));
            let is_ready = !pending.was_given && now - pending.last_changed >= timing().file_settled;
            let is_due = has_room && is_ready;
            self.has_queue |= is_ready && !is_due;
            pending.was_given |= is_due;
            self.files.insert(file.source.path.clone(), pending);
            settled.extend(is_due.then(|| file.clone()));
        }
        settled
    }

    /// Notes what came of a file that was given out.
    pub fn conclude(&mut self, path: &Path, failure: Option<Notice>) {
        match self.files.get_mut(path) {
            Some(pending) if failure.is_some() => pending.failure = failure,
            _ => drop(self.files.remove(path)),
        }
    }

    pub fn delays(&self, now: Instant) -> impl Iterator<Item = (&Path, Delay<'_>)> {
        self.files.iter().map(move |(path, pending)| {
            let delay = match &pending.failure {
                Some(why) => Delay::Failed(why),
                None if now - pending.first_seen < timing().file_overdue => Delay::Usual,
                None if pending.last_changed > pending.first_seen => Delay::Restless,
                None => Delay::Queued,
            };
            (path.as_path(), delay)
        })
    }

    pub fn mark(&self, path: &Path) -> Option<u64> {
        self.files.get(path).map(|pending| pending.mark)
    }

    pub fn waits(&self) -> bool {
        self.files.values().any(|file| !file.was_given)
    }

    /// Whether files have settled and only wait for their turn.
    pub fn has_queue(&self) -> bool {
        self.has_queue
    }

    /// Whether nothing waits but files that never stand still. They do not hold up the rest of the folder.
    pub fn is_at_rest(&self, now: Instant) -> bool {
        self.files.values().all(|file| {
            file.was_given
                || (now - file.first_seen >= timing().file_overdue
                    && now - file.last_changed < timing().file_settled)
        })
    }

    pub fn has_failures(&self) -> bool {
        self.files.values().any(|file| file.was_given)
    }

    /// What has failed is given out once more.
    pub fn try_again(&mut self) {
        self.files.values_mut().for_each(|file| file.was_given = false);
    }
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::time::{Duration, SystemTime};

    use super::*;
    use crate::folders::look::{Scope, look};

    #[test]
    fn a_file_waits_while_it_grows_whatever_its_date() {
        let dir = tempfile::tempdir().unwrap();
        let put = |name: &str, text: &str, time: SystemTime| {
            fs::write(dir.path().join(name), text).unwrap();
            fs::File::open(dir.path().join(name)).unwrap().set_modified(time).unwrap();
        };
        let settled = |settling: &mut Settling, now| {
            let files =
                settling.settled(look(dir.path(), &Scope::default(), None).files.iter().collect(), now);
            files.into_iter().map(|file| file.source.name).collect::<Vec<_>>()
        };
        put("tomorrow.CR3", "photo", SystemTime::now() + Duration::from_secs(86_400));
        put("grows.CR3", "ph", SystemTime::UNIX_EPOCH);
        let (mut settling, start) = (Settling::default(), Instant::now());
        assert!(settled(&mut settling, start).is_empty());
        assert!(settling.delays(start).all(|(_, delay)| delay == Delay::Usual));
        assert!(settling.delays(start + timing().file_overdue).all(|(_, delay)| delay == Delay::Queued));
        put("grows.CR3", "photo", SystemTime::UNIX_EPOCH);
        assert_eq!(settled(&mut settling, start + timing().file_settled), ["tomorrow.CR3"]);
        settling.conclude(&dir.path().join("tomorrow.CR3"), Some("no room".into()));
        assert!(settled(&mut settling, start + timing().file_settled).is_empty() && settling.has_failures());
        let delays: Vec<_> = settling.delays(start + timing().file_overdue).map(|(_, delay)| delay).collect();
        assert!(delays.contains(&Delay::Restless) && delays.contains(&Delay::Failed(&"no room".into())));
        settling.try_again();
        assert_eq!(settled(&mut settling, start + timing().file_settled), ["tomorrow.CR3"]);
    }
}

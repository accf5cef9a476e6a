//! One look through a folder, and which of its files nobody writes to any more.

use std::collections::HashMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use crate::commands::ingest::survey::{Found, Source, sources};
use crate::disk::times::Times;

/// A file that has stayed the same for so long is finished.
pub const SETTLED: Duration = Duration::from_secs(5);

/// Files that are taken in at a time: after a restart no more are read again.
const AT_A_TIME: usize = 2000;

/// How names of files end that programs have not finished, or keep only while they run.
const UNFINISHED: [&str; 11] = [
    ".tmp",
    ".part",
    ".partial",
    ".filepart",
    ".tacitpart",
    ".crdownload",
    ".download",
    "~",
    ".lock",
    ".lrcat-shm",
    "_exiftool_tmp",
];

/// A file that may be taken in.
#[derive(Debug, Clone)]
pub struct Seen {
    pub source: Source,
    pub times: Times,
    /// Changes with every write, also where the writer sets the file's length and date beforehand.
    pub mark: u64,
}

#[derive(Default)]
pub struct Look {
    pub files: Vec<Seen>,
    /// The same as long as nothing changes.
    pub mark: u64,
    /// The first thing that cannot be looked at.
    pub problem: Option<String>,
}

/// Blocks.
pub fn look(folder: &Path) -> Look {
    let mut look = Look::default();
    for (_, found) in sources(&[folder.to_owned()]) {
        match found {
            Found::File(source) if is_worth_keeping(folder, &source.name) => {
                let Ok(meta) = source.path.metadata() else { continue };
                let times = Times::of(&meta);
                let mark = mark((&source.path, meta.len(), times));
                look.mark = look.mark.wrapping_add(mark);
                look.files.push(Seen { source, times, mark });
            }
            Found::Failed(path, why) => drop(look.problem.get_or_insert(format!("{path}: {why}"))),
            Found::Nothing(why) => look.problem = Some(why),
            _ => {}
        }
    }
    look.mark = mark((look.mark, &look.problem));
    look
}

fn mark(of: impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    of.hash(&mut hasher);
    hasher.finish()
}

/// Whether programs call a file so while they write it.
pub fn is_unfinished(name: &str) -> bool {
    let lower = name.to_ascii_lowercase();
    UNFINISHED.iter().any(|ending| lower.ends_with(ending))
}

/// Not what is hidden or unfinished, not Lightroom's previews, and not a catalog that Lightroom has open: a copy of that
/// would not open. Its backups are plain files.
fn is_worth_keeping(folder: &Path, name: &str) -> bool {
    let lower = name.to_ascii_lowercase();
    let is_open = |at: usize| folder.join(format!("{}.lrcat.lock", &name[..at])).exists();
    !lower.split('/').any(|name| name.starts_with('.') || name.ends_with(".lrdata"))
        && !is_unfinished(name)
        && !lower.find(".lrcat").is_some_and(is_open)
}

/// Files that are waited for. It goes by what was seen here: the clock of whoever writes to a share may be wrong.
#[derive(Default)]
pub struct Settling {
    files: HashMap<PathBuf, Waiting>,
    /// Some were given out before, and are still not in.
    pub has_failures: bool,
}

struct Waiting {
    mark: u64,
    since: Instant,
    was_given: bool,
}

impl Settling {
    /// Those of the `changed` files that have stayed as they are for long enough, each once. The others are waited for.
    pub fn settled(&mut self, changed: Vec<Seen>) -> Vec<Seen> {
        let (mut before, mut settled) = (std::mem::take(self).files, Vec::<Seen>::new());
        for file in changed {
            let same = before.remove(&file.source.path).filter(|known| known.mark == file.mark);
            let mut waiting =
                same.unwrap_or(Waiting { mark: file.mark, since: Instant::now(), was_given: false });
            self.has_failures |= waiting.was_given;
            let has_room = settled.len() < AT_A_TIME
                || settled
                    .last()
                    .is_some_and(|last| last.source.path.file_prefix() == file.source.path.file_prefix());
            let is_due = has_room && !waiting.was_given && waiting.since.elapsed() >= SETTLED;
            waiting.was_given |= is_due;
            self.files.insert(file.source.path.clone(), waiting);
            settled.extend(is_due.then_some(file));
        }
        settled
    }

    pub fn waits(&self) -> bool {
        self.files.values().any(|file| !file.was_given)
    }

    /// What has failed is given out once more.
    pub fn try_again(&mut self) {
        self.files.values_mut().for_each(|file| file.was_given = false);
    }
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::time::SystemTime;

    use super::*;

    fn names(files: Vec<Seen>) -> Vec<String> {
        files.into_iter().map(|file| file.source.name).collect()
    }

    #[test]
    fn a_file_waits_while_it_grows_whatever_its_date() {
        let dir = tempfile::tempdir().unwrap();
        let put = |name: &str, text: &str, time: SystemTime| {
            fs::write(dir.path().join(name), text).unwrap();
            fs::File::open(dir.path().join(name)).unwrap().set_modified(time).unwrap();
        };
        put("tomorrow.CR3", "photo", SystemTime::now() + Duration::from_secs(86_400));
        put("grows.CR3", "ph", SystemTime::UNIX_EPOCH);
        let (mut settling, first) = (Settling::default(), look(dir.path()));
        assert_eq!(look(dir.path()).mark, first.mark);
        assert!(settling.settled(first.files).is_empty());
        settling.files.values_mut().for_each(|file| file.since -= SETTLED);
        put("grows.CR3", "photo", SystemTime::UNIX_EPOCH);
        let second = look(dir.path());
        assert_eq!(names(settling.settled(second.files)), ["tomorrow.CR3"]);
        assert!(settling.waits() && second.mark != first.mark);
        // It is still not in, so it has failed.
        assert!(settling.settled(look(dir.path()).files).is_empty() && settling.has_failures);
        settling.try_again();
        assert_eq!(names(settling.settled(look(dir.path()).files)), ["tomorrow.CR3"]);
    }

    #[test]
    fn what_programs_are_working_on_is_left_alone() {
        let dir = tempfile::tempdir().unwrap();
        let kept = ["Backups/2026-11-21 1830/Open.lrcat.zip", "Closed.lrcat"];
        let left = [
            "Open.lrcat",
            "Open.lrcat.lock",
            "Open.lrcat-data/1.sst",
            "Open Previews.lrdata/a",
            "a.CR3.part",
            "._a.CR3",
        ];
        for path in kept.iter().chain(&left).map(|name| dir.path().join(name)) {
            fs::create_dir_all(path.parent().unwrap()).and_then(|()| fs::write(path, "")).unwrap();
        }
        assert_eq!(names(look(dir.path()).files), kept);
    }
}

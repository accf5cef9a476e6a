//! One look through a folder, and which of its files nobody writes to any more.

use std::collections::HashMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use crate::commands::ingest::listed::nanoseconds;
use crate::commands::ingest::survey::{Found, Source, sources};

/// A file that has stayed the same for so long is finished.
pub const SETTLED: Duration = Duration::from_secs(5);

/// How names of files end that programs have not finished, or keep only while they run.
const UNFINISHED: [&str; 9] =
    [".tmp", ".part", ".partial", ".crdownload", ".download", "~", ".lock", ".lrcat-shm", "_exiftool_tmp"];

/// A file that may be taken in.
#[derive(Debug, Clone)]
pub struct Seen {
    pub source: Source,
    pub modified_ns: i64,
    /// Changes with every write, also where the writer sets the file's length and date beforehand.
    mark: u64,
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
                let modified_ns = meta.modified().map_or(0, nanoseconds);
                let mark = mark((&source.path, meta.len(), modified_ns, meta.ctime(), meta.ctime_nsec()));
                look.mark = look.mark.wrapping_add(mark);
                look.files.push(Seen { source, modified_ns, mark });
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

/// Not what is hidden or unfinished, not Lightroom's previews, and not a catalog that Lightroom has open: a copy of that
/// would not open. Its backups are plain files.
fn is_worth_keeping(folder: &Path, name: &str) -> bool {
    let lower = name.to_ascii_lowercase();
    let is_open = |at: usize| folder.join(format!("{}.lrcat.lock", &name[..at])).exists();
    !lower.split('/').any(|name| name.starts_with('.') || name.ends_with(".lrdata"))
        && !UNFINISHED.iter().any(|ending| lower.ends_with(ending))
        && !lower.find(".lrcat").is_some_and(is_open)
}

/// Files that are waited for. It goes by what was seen here: the clock of whoever writes to a share may be wrong.
#[derive(Default)]
pub struct Settling(HashMap<PathBuf, (u64, Instant)>);

impl Settling {
    /// Those of the `changed` files that have stayed as they are for long enough. The others are waited for.
    pub fn settled(&mut self, mut changed: Vec<Seen>) -> Vec<Seen> {
        let before = std::mem::take(&mut self.0);
        changed.retain(|file| {
            let same = before.get(&file.source.path).filter(|(mark, _)| *mark == file.mark);
            let since = same.map_or_else(Instant::now, |(_, since)| *since);
            let is_settled = since.elapsed() >= SETTLED;
            if !is_settled {
                self.0.insert(file.source.path.clone(), (file.mark, since));
            }
            is_settled
        });
        changed
    }

    pub fn waits(&self) -> bool {
        !self.0.is_empty()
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
        settling.0.values_mut().for_each(|(_, since)| *since -= SETTLED);
        put("grows.CR3", "photo", SystemTime::UNIX_EPOCH);
        let second = look(dir.path());
        assert_eq!(names(settling.settled(second.files)), ["tomorrow.CR3"]);
        assert!(settling.waits() && second.mark != first.mark);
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

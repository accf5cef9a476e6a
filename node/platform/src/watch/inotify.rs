//! Linux: inotify, with a watch for each folder.

use std::collections::{BTreeSet, HashMap};
use std::ffi::OsStr;
use std::mem::MaybeUninit;
use std::os::fd::OwnedFd;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};

use rustix::fs::inotify::{CreateFlags, ReadFlags, Reader, WatchFlags, add_watch, init, remove_watch};
use rustix::io::Errno;

use super::Changed;

const USER_LIMIT: &str = "/proc/sys/fs/inotify/max_user_watches";
/// One watched folder takes at most this fraction of the user's watches, since other programs need some, too.
const SHARE_DIVISOR: usize = 4;
const MIN_FOLDERS: usize = 2048;
/// Each watch takes about a kilobyte of the kernel's memory.
const MAX_FOLDERS: usize = 65_536;

const CHANGES: WatchFlags = WatchFlags::CLOSE_WRITE
    .union(WatchFlags::CREATE)
    .union(WatchFlags::DELETE)
    .union(WatchFlags::ATTRIB)
    .union(WatchFlags::MOVE_SELF)
    .union(WatchFlags::MOVE);

/// Folders below the top, by the system's number for each.
type Watches = HashMap<i32, PathBuf>;

pub struct Listener {
    pub has_writes: AtomicBool,
    queue: Option<OwnedFd>,
    watches: Mutex<Watches>,
}

impl Default for Listener {
    fn default() -> Self {
        Self {
            queue: init(CreateFlags::NONBLOCK | CreateFlags::CLOEXEC).ok(),
            watches: Mutex::default(),
            has_writes: false.into(),
        }
    }
}

impl Listener {
    /// Of too many folders it listens to those that come last, as recent years do.
    pub fn listen<'a>(&self, top: &Path, below: impl DoubleEndedIterator<Item = &'a Path>) -> bool {
        let Some(queue) = &self.queue else { return false };
        let mut below = below.rev();
        let folders = [Path::new("")].into_iter().chain(below.by_ref().take(most_folders()));
        let (added, hears_all) = add_watches(queue, top, folders);
        let mut watches = self.watches();
        remove_watches(queue, &mut watches, |number, _| !added.contains_key(&number));
        *watches = added;
        hears_all && below.next().is_none()
    }

    pub fn update(&self, top: &Path, found: &[&Path], gone: &BTreeSet<&Path>) -> bool {
        let Some(queue) = &self.queue else { return false };
        let room = (most_folders() + 1).saturating_sub(self.watches().len());
        let (added, hears_all) = add_watches(queue, top, found.iter().copied().take(room));
        let mut watches = self.watches();
        // A folder that was renamed keeps its number, so it gets its new path before the old one is dropped.
        watches.extend(added);
        if !gone.is_empty() {
            remove_watches(queue, &mut watches, |_, folder| gone.contains(folder));
        }
        hears_all && found.len() <= room
    }

    pub fn take(&self) -> Changed {
        let mut changed = Changed::default();
        let Some(queue) = &self.queue else { return changed };
        let mut buffer = [MaybeUninit::uninit(); 4096];
        let mut events = Reader::new(queue, &mut buffer);
        let mut watches = self.watches();
        while let Ok(event) = events.next() {
            let kind = event.events();
            let name = event.file_name().map(|name| OsStr::from_bytes(name.to_bytes()));
            self.has_writes
                .fetch_or(name.is_some_and(|name| !name.as_bytes().starts_with(b".")), Ordering::Relaxed);
            changed.add(match (watches.get(&event.wd()), name) {
                _ if kind.intersects(ReadFlags::QUEUE_OVERFLOW | ReadFlags::UNMOUNT) => Changed::anywhere(),
                // The watch was removed after the event was queued.
                (None, _) => continue,
                (Some(folder), None) => Changed::below(folder),
                (Some(folder), Some(name)) if kind.contains(ReadFlags::ISDIR) => {
                    Changed::below(&folder.join(name))
                }
                (Some(folder), Some(_)) => Changed::right_in(folder),
            });
            if kind.contains(ReadFlags::IGNORED) {
                watches.remove(&event.wd());
            }
        }
        changed
    }

    fn watches(&self) -> MutexGuard<'_, Watches> {
        self.watches.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn most_folders() -> usize {
    let limit = std::fs::read_to_string(USER_LIMIT).ok().and_then(|text| text.trim().parse::<usize>().ok());
    (limit.unwrap_or(0) / SHARE_DIVISOR).clamp(MIN_FOLDERS, MAX_FOLDERS)
}

/// Returns the watches, and whether each folder has one. No lock may be held, because a share can hang here.
fn add_watches<'a>(queue: &OwnedFd, top: &Path, folders: impl Iterator<Item = &'a Path>) -> (Watches, bool) {
    let mut watches = Watches::new();
    let mut hears_all = true;
    for folder in folders {
        match add_watch(queue, top.join(folder), CHANGES) {
            Ok(number) => drop(watches.insert(number, folder.to_owned())),
            // It has moved since the scan, which its parent reports.
            Err(Errno::NOENT) if folder.parent().is_some() => {}
            Err(error) => {
                tracing::debug!(%error, "changes in a folder are found by scans alone");
                hears_all = false;
            }
        }
    }
    (watches, hears_all)
}

fn remove_watches(queue: &OwnedFd, watches: &mut Watches, is_obsolete: impl Fn(i32, &Path) -> bool) {
    for (number, _) in watches.extract_if(|number, folder| is_obsolete(*number, folder)) {
        // This fails if the system has ended the watch already.
        let _ = remove_watch(queue, number);
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn a_renamed_folder_is_heard_at_its_new_path_and_one_that_left_is_not() {
        let root = tempfile::tempdir().expect("a folder");
        let top = root.path().join("top");
        let [smith, miller, jones] = ["Smith", "Miller", "Jones"].map(Path::new);
        for job in [smith, jones] {
            fs::create_dir_all(top.join(job)).expect("made");
        }
        let listener = Listener::default();
        assert!(listener.listen(&top, [jones, smith].into_iter()));

        fs::rename(top.join(smith), top.join(miller)).expect("renamed");
        fs::rename(top.join(jones), root.path().join(jones)).expect("moved out");
        assert_eq!(listener.take().trees, [smith, miller, jones].map(Path::to_owned).into());
        assert!(listener.update(&top, &[miller], &[smith, jones].into()));

        fs::write(top.join("Miller/1.xmp"), "edited").expect("saved");
        fs::write(root.path().join("Jones/1.xmp"), "edited").expect("saved");
        assert_eq!(listener.take(), Changed::right_in(miller));
    }
}

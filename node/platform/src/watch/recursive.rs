//! Windows and macOS: one watch for a whole tree, by the `notify` crate.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use notify::event::ModifyKind;
use notify::{Event, EventKind, RecommendedWatcher, RecursiveMode, Watcher};
use parking_lot::Mutex;
use safelight_proto::vocabulary::Media;

use super::Changed;
use super::events::Folders;
use crate::device::Device;

#[derive(Default)]
pub struct Listener {
    pub has_writes: AtomicBool,
    watcher: Mutex<Option<RecommendedWatcher>>,
    heard: Arc<Mutex<Heard>>,
}

#[derive(Default)]
struct Heard {
    folders: Folders,
    changed: Changed,
    has_writes: bool,
}

impl Heard {
    fn note(&mut self, event: notify::Result<Event>) {
        let changed = &mut self.changed;
        let Some(event) = event.ok().filter(|event| !event.need_rescan()) else {
            return changed.add(Changed::anywhere());
        };
        let came_or_went = match event.kind {
            EventKind::Access(_) => return,
            EventKind::Modify(kind) => matches!(kind, ModifyKind::Name(_)),
            _ => true,
        };
        for path in &event.paths {
            let more = self.folders.changed_by(path, came_or_went);
            let name = path.strip_prefix(&self.folders.top).ok().and_then(Path::file_name);
            self.has_writes |=
                !more.is_empty() && name.is_some_and(|name| !name.as_encoded_bytes().starts_with(b"."));
            changed.add(more);
        }
    }
}

impl Listener {
    /// Watches anew each time, since a watch ends when its drive is unplugged. The one before ends after that, so nothing is missed.
    pub fn listen<'a>(&self, top: &Path, below: impl Iterator<Item = &'a Path>) -> bool {
        // Windows does not eject a drive that is being watched.
        if cfg!(windows) && Device::of(top).is_ok_and(|device| device.media == Some(Media::Usb)) {
            *self.watcher.lock() = None;
            return false;
        }
        self.heard.lock().folders =
            Folders { top: top.to_owned(), below: below.map(Path::to_owned).collect() };
        let heard = Arc::clone(&self.heard);
        let watcher = notify::recommended_watcher(move |event| heard.lock().note(event))
            .and_then(|mut watcher| watcher.watch(top, RecursiveMode::Recursive).map(|()| watcher));
        let hears_all = watcher.is_ok();
        *self.watcher.lock() = watcher
            .inspect_err(|error| tracing::debug!(%error, "changes in a folder are found by looking alone"))
            .ok();
        hears_all
    }

    pub fn update(&self, _top: &Path, found: &[&Path], gone: &BTreeSet<&Path>) -> bool {
        let mut heard = self.heard.lock();
        for folder in gone {
            heard.folders.below.remove(*folder);
        }
        heard.folders.below.extend(found.iter().map(|folder| folder.to_path_buf()));
        true
    }

    pub fn take(&self) -> Changed {
        let mut heard = self.heard.lock();
        self.has_writes.fetch_or(std::mem::take(&mut heard.has_writes), Ordering::Relaxed);
        std::mem::take(&mut heard.changed)
    }
}

//! Small files are asked of their card before their turn: else the card and the processor wait for each other at each one.

use std::collections::VecDeque;
use std::path::PathBuf;
use std::sync::mpsc::sync_channel;

use safelight_platform::fs::file::prefetch;

use super::survey::Found;

const FILES_AHEAD: usize = 64;
/// Within longer files the system reads ahead by itself.
const SMALL_BYTES: u64 = 256 << 10;

/// The same walk. All that this adds is a wish, so what fails of it is of no concern.
pub fn read_ahead(walk: impl Iterator<Item = (usize, Found)>) -> impl Iterator<Item = (usize, Found)> {
    let (wishes, wished) = sync_channel::<PathBuf>(FILES_AHEAD);
    let fetch = |path: PathBuf| drop(prefetch(&path));
    std::thread::Builder::new()
        .name("read ahead".into())
        .spawn(move || wished.into_iter().for_each(fetch))
        .ok();
    let (mut walk, mut coming) = (walk.fuse(), VecDeque::new());
    std::iter::from_fn(move || {
        // Many at once, so that the thread is woken seldom.
        for next in walk.by_ref().take(if coming.len() < FILES_AHEAD / 2 { FILES_AHEAD / 2 } else { 0 }) {
            if let Found::File(file) = &next.1
                && (1..=SMALL_BYTES).contains(&file.len)
            {
                wishes.try_send(file.path.clone()).ok();
            }
            coming.push_back(next);
        }
        coming.pop_front()
    })
}

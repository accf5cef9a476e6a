//! What the tests share: processes of the real program, clusters of them, photographs, and a look at the disks.

mod addresses;
pub mod camera;
pub mod clock;
pub mod cluster;
pub mod disk;
#[cfg(target_os = "linux")]
pub mod drive;
pub mod folders;
pub mod fs;
pub mod http;
pub mod mail;
pub mod moments;
#[cfg(target_os = "linux")]
mod mounts;
pub mod photos;
pub mod ports;
pub mod process;
#[cfg(unix)]
pub mod terminal;
#[cfg(target_os = "linux")]
pub mod traffic;
pub mod web;

pub use cluster::Cluster;
pub use photos::{Tree, assert_same, tree};
pub use process::Reply;
use serde_json::Value;
use std::time::{Duration, Instant};

/// The shortest pause between two questions to a node.
const RETRY_PAUSE: Duration = Duration::from_millis(150);

/// Whether a warning in `status` has these words.
pub fn warns(status: &Value, words: &str) -> bool {
    let warnings = status["warnings"].as_array().expect("a list");
    warnings.iter().any(|warning| warning.as_str().is_some_and(|warning| warning.contains(words)))
}

/// A small, seeded stream of numbers, the same on every machine.
#[derive(Debug, Clone)]
pub struct Seeded(u64);

impl Seeded {
    /// The stream of a seed.
    pub fn new(seed: u64) -> Self {
        Self(seed)
    }

    /// A number below `end`, which is at least one.
    pub fn below(&mut self, end: u64) -> u64 {
        // SplitMix64.
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut z = self.0;
        z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        (z ^ (z >> 31)) % end
    }
}

/// The texts that each item of a list has under a key.
pub fn column(list: &Value, key: &str) -> Vec<String> {
    list.as_array()
        .expect("a list")
        .iter()
        .map(|item| item[key].as_str().unwrap_or("null").to_owned())
        .collect()
}

/// Tries until it works; in the end the last reason fails the test.
#[track_caller]
pub fn eventually<T>(mut attempt: impl FnMut() -> Result<T, String>) -> T {
    let begun = Instant::now();
    loop {
        match attempt() {
            Ok(done) => return done,
            Err(reason) => assert!(begun.elapsed() < cluster::DEADLINE, "not in time: {reason}"),
        }
        pause(begun, RETRY_PAUSE);
    }
}

/// Pauses between two tries: the longer a wait has lasted, the less processor time it takes from those that it waits for.
pub fn pause(begun: Instant, least: Duration) {
    std::thread::sleep((begun.elapsed() / 4).clamp(least, 5 * least));
}

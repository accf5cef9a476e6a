//! What several tests need.

use std::fs;
use std::path::Path;
use std::time::{Duration, Instant};

use safelight_media::{Examined, Examiner, Want};

pub const CHILD: &str = env!("CARGO_BIN_EXE_media-test-child");

pub fn examiner() -> Examiner {
    Examiner::new(CHILD.into(), Vec::new())
}

/// A shell script as the child. `$0` is the real child, and `$1` is a file for the script's own use.
#[cfg(target_os = "linux")]
pub fn scripted(script: &str, file: &Path) -> Examiner {
    Examiner::new("/bin/sh".into(), vec!["-c".into(), script.into(), CHILD.into(), file.into()])
}

/// Asks again when time ran out, which a busy machine can cause.
pub fn examine(examiner: &mut Examiner, path: &Path) -> Examined {
    let in_time = (0..5).find_map(|_| {
        examiner.begin(path, Want::FactsAndThumbnail);
        let start = Instant::now();
        Some(examiner.finish()).filter(|_| start.elapsed() < Duration::from_secs(7))
    });
    in_time.unwrap_or_else(|| panic!("the child hangs on {}", path.display()))
}

pub fn file(bytes: &[u8]) -> tempfile::NamedTempFile {
    let file = tempfile::NamedTempFile::new().unwrap();
    fs::write(&file, bytes).unwrap();
    file
}

pub fn examine_bytes(bytes: &[u8]) -> Examined {
    examine(&mut examiner(), file(bytes).path())
}

/// Size and pixels.
pub fn decode(jpeg: &[u8]) -> ((usize, usize), Vec<[u8; 3]>) {
    let mut decoder = mozjpeg::Decompress::new_mem(jpeg).unwrap().rgb().unwrap();
    ((decoder.width(), decoder.height()), decoder.read_scanlines().unwrap())
}

/// Talks to one child directly, because an `Examiner` would hide a crash or a caught panic.
pub fn assert_child_survives(paths: &[impl AsRef<Path>]) {
    let mut requests = Vec::new();
    for path in paths.iter().map(|path| path.as_ref().as_os_str().as_encoded_bytes()) {
        requests.extend([&(path.len() as u32 + 1).to_be_bytes()[..], &[1], path].concat());
    }
    let output = std::process::Command::new(CHILD).stdin(file(&requests).reopen().unwrap()).output().unwrap();
    assert_eq!(String::from_utf8_lossy(&output.stderr), "");
    assert!(output.status.success(), "{}", output.status);
}

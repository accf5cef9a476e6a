//! The life of the child, and children that misbehave.

use std::path::Path;
use std::time::{Duration, Instant};
use std::{fs, thread};

use safelight_media::{Examined, Examiner, Want};

use crate::samples;
use crate::support::{examine, examiner, file, scripted};

/// A frame of facts with the camera "X".
const FACTS: &[u8] = b"\0\0\0\x03\x22\x01X";

/// The first child waits for a request, answers with the file and runs `ending`. Later ones are real.
fn failing_once(answer: &Path, ending: &str) -> Examiner {
    let script = format!(r#"[ -s "$1" ] || exec "$0"; head -c1 >/dev/null; cat "$1"; {ending}"#);
    scripted(&script, answer)
}

fn assert_recovers(mut examiner: Examiner, answer: &Path) {
    fs::write(answer, "").unwrap();
    assert!(examine(&mut examiner, file(&samples::preview()).path()).thumbnail.is_some());
}

#[test]
#[cfg(target_os = "linux")]
fn one_limited_child_outlives_its_calling_thread_and_is_reaped() {
    let (photo, pid) = (file(&samples::preview()), file(b""));
    let mut examiner = scripted(r#"printf $$ >"$1"; exec "$0""#, pid.path());
    thread::scope(|scope| scope.spawn(|| examine(&mut examiner, photo.path())).join().unwrap());
    let process = Path::new("/proc").join(fs::read_to_string(&pid).unwrap());
    assert!(examine(&mut examiner, photo.path()).thumbnail.is_some());
    let limits = fs::read_to_string(process.join("limits")).expect("the first child is still there");
    for name in ["Max address space", "Max file size", "Max core file size"] {
        assert!(limits.lines().any(|line| line.starts_with(name) && !line.contains("unlimited")), "{limits}");
    }
    drop(examiner);
    let start = Instant::now();
    while process.exists() {
        assert!(start.elapsed() < Duration::from_secs(60), "the child is not reaped");
        thread::sleep(Duration::from_millis(10));
    }
}

#[test]
fn facts_survive_a_crash() {
    let answer = file(FACTS);
    let mut examiner = failing_once(answer.path(), "exit 1");
    assert_eq!(examine(&mut examiner, answer.path()).camera.as_deref(), Some("X"));
    assert_recovers(examiner, answer.path());
}

#[test]
fn facts_survive_a_hang() {
    let answer = file(FACTS);
    let mut examiner = failing_once(answer.path(), "exec sleep 120");
    let start = Instant::now();
    examiner.begin(answer.path(), Want::FactsAndThumbnail);
    assert_eq!(examiner.finish().camera.as_deref(), Some("X"));
    assert!(start.elapsed() < Duration::from_secs(60));
    assert_recovers(examiner, answer.path());
}

#[test]
fn answers_out_of_bounds_are_dropped() {
    let ask = |answer: &[u8]| {
        let answer = file(answer);
        examine(&mut failing_once(answer.path(), "exec sleep 120"), answer.path())
    };
    assert_eq!(ask(&[0xff; 4]), Examined::default());
    // Orientation 9, a preview longer than the file, and a camera of 202 bytes that starts with an escape.
    let facts = [b"\x50\x09\x70\xff\x7f\x22\xca\x01\x1bX", "é".repeat(100).as_bytes()].concat();
    let found = ask(&[&(facts.len() as u32).to_be_bytes()[..], &facts, b"\0\0\0\x06<html>"].concat());
    assert_eq!(found, Examined { camera: Some(format!("X{}", "é".repeat(63))), ..Examined::default() });
}

#[test]
fn an_unfinished_request_is_discarded() {
    let (first, second) = (file(&samples::mov()), file(&samples::preview()));
    let mut examiner = examiner();
    examiner.begin(first.path(), Want::FactsAndThumbnail);
    examiner.begin(second.path(), Want::Facts);
    let found = examiner.finish();
    assert_eq!((found.pixels, found.thumbnail), (Some((48, 32)), None));
    assert_eq!(examiner.finish(), Examined::default());
}

#[test]
fn without_a_regular_file_or_a_program_nothing_is_found() {
    let folder = tempfile::tempdir().unwrap();
    let (pipe, missing) = (folder.path().join("pipe"), folder.path().join("missing"));
    assert!(std::process::Command::new("mkfifo").arg(&pipe).status().unwrap().success());
    for path in [folder.path(), &pipe, &missing] {
        assert_eq!(examine(&mut examiner(), path), Examined::default());
    }
    assert_eq!(
        examine(&mut Examiner::new(missing, Vec::new()), file(&samples::preview()).path()),
        Examined::default()
    );
}

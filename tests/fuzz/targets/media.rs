//! Dates, cameras and previews of photos and videos. The input is a file.
#![no_main]

use safelight_media::{Examined, Want, fuzzing, is_media, is_sidecar};

libfuzzer_sys::fuzz_target!(|file: &[u8]| {
    let facts = fuzzing::examine(file, Want::Facts);
    if !is_media(&file[..file.len().min(512)]) {
        let marks = facts.marks.clone().filter(|_| is_sidecar(file) || file.starts_with(b"8BPS"));
        assert_eq!(facts, Examined { marks, is_cut_short: facts.is_cut_short, ..Examined::default() });
    }
    let marks = facts.marks.clone().unwrap_or_default();
    assert!(marks.stars <= 5);
    let texts = [&facts.camera, &facts.serial, &facts.lens, &facts.artist, &marks.label];
    for text in texts.into_iter().flatten().chain(&marks.keywords) {
        assert!(text.len() <= 128 && text == text.trim() && !text.contains(char::is_control), "{text:?}");
    }
    if let Some((offset, length)) = facts.embedded {
        assert!(file[offset as usize..][..length as usize].starts_with(b"\xff\xd8"));
    }
});

//! Dates, cameras and previews of photos and videos. The input is a file.
#![no_main]

use safelight_media::{Examined, Want, fuzzing, is_media};

libfuzzer_sys::fuzz_target!(|file: &[u8]| {
    let facts = fuzzing::examine(file, Want::Facts);
    if !is_media(&file[..file.len().min(512)]) {
        assert_eq!(facts, Examined::default());
    }
    for text in [&facts.camera, &facts.serial, &facts.lens, &facts.artist].into_iter().flatten() {
        assert!(text.len() <= 128 && text == text.trim() && !text.contains(char::is_control), "{text:?}");
    }
    if let Some((offset, length)) = facts.embedded {
        assert!(file[offset as usize..][..length as usize].starts_with(b"\xff\xd8"));
    }
});

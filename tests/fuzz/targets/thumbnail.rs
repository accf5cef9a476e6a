//! Decoding and scaling of pictures. The input is a file.
#![no_main]

use std::panic;

use safelight_media::{THUMBNAIL_BYTES_MAX, Want, fuzzing};

/// The product catches a panic in a third-party decoder and makes no thumbnail, so that is no finding.
fn allow_panics_in_decoders() {
    let abort = panic::take_hook();
    panic::set_hook(Box::new(move |panic| {
        if !panic.location().is_some_and(|place| place.file().contains("/registry/src/")) {
            abort(panic);
        }
    }));
}

libfuzzer_sys::fuzz_target!(init: allow_panics_in_decoders(), |file: &[u8]| {
    if let Some(jpeg) = fuzzing::examine(file, Want::FactsAndThumbnail).thumbnail {
        assert!(jpeg.len() <= THUMBNAIL_BYTES_MAX);
        let (width, height) = fuzzing::examine(&jpeg, Want::Facts).pixels.expect("a thumbnail is a JPEG");
        assert!(width.max(height) <= 320, "{width} by {height}");
        if let Some(preview) = fuzzing::preview(file) {
            assert!(fuzzing::examine(&preview, Want::Facts).pixels.is_some(), "a preview is a JPEG");
        }
    }
});

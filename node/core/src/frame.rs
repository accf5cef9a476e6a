//! Compressed frames. Each is a raw DEFLATE stream of its own, so any part of a file can be read without the rest.

use miniz_oxide::{deflate, inflate};
use safelight_proto::limit::FRAME_BYTES;

const LEVEL: u8 = 3;
/// A frame is worth it when it takes at most this much of the room, in percent.
const PAYS_PERCENT: usize = 85;

/// Nothing where that does not pay.
pub fn compress(plain: &[u8]) -> Option<Vec<u8>> {
    Some(deflate::compress_to_vec(plain, LEVEL))
        .filter(|frame| frame.len() * 100 <= plain.len() * PAYS_PERCENT)
}

/// Nothing for bytes that are no frame, or give more than any may.
pub fn decompress(frame: &[u8]) -> Option<Vec<u8>> {
    inflate::decompress_to_vec_with_limit(frame, FRAME_BYTES as usize).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_comes_back_noise_is_left_alone_and_no_frame_gives_too_much() {
        let text = b"<crs:Exposure2012>+0.35</crs:Exposure2012>\n".repeat(200);
        assert_eq!(decompress(&compress(&text).expect("it pays")), Some(text));
        let mut noise = vec![0; 8192];
        blake3::Hasher::new().finalize_xof().fill(&mut noise);
        assert_eq!(compress(&noise), None);
        assert_eq!(decompress(&compress(&vec![0; FRAME_BYTES as usize + 1]).expect("it pays")), None);
    }
}

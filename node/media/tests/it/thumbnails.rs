//! Size, colours and orientation of thumbnails.

use rand_core::{Rng, SeedableRng};

use crate::samples::{self, DEFLATE, LZW, PACK_BITS, QUARTERS, SCAN, Scan};
use crate::support::{decode, examine_bytes, examiner};

/// The size of a file's thumbnail, and the initials of its quarters' colours in reading order.
fn look(bytes: &[u8]) -> String {
    describe(&examine_bytes(bytes).thumbnail.expect("a thumbnail"))
}

fn describe(jpeg: &[u8]) -> String {
    let ((width, height), pixels) = decode(jpeg);
    let initials = [(1, 1), (3, 1), (1, 3), (3, 3)].map(|(x, y)| {
        let pixel = pixels[y * height / 4 * width + x * width / 4];
        let is_close = |colour: &[u8; 3]| colour.iter().zip(pixel).all(|(a, b)| a.abs_diff(b) < 32);
        QUARTERS.iter().position(is_close).map_or("?", |index| ["R", "G", "B", "W"][index])
    });
    format!("{width}x{height} {}", initials.concat())
}

#[test]
fn every_orientation_comes_out_upright() {
    for (orientation, colours) in (1..).zip(["RGBW", "GRWB", "WBGR", "BWRG", "RBGW", "BRWG", "WGBR", "GWRB"])
    {
        let size = if orientation < 5 { "320x213" } else { "213x320" };
        assert_eq!(look(&samples::jpeg(750, 500, orientation)), format!("{size} {colours}"));
    }
}

#[test]
fn every_decoder_keeps_the_colours_and_enlarges_nothing() {
    assert_eq!(look(&samples::png(500, 750)), "213x320 RGBW");
    assert_eq!(look(&samples::plain_tiff()), "24x16 RGBW");
    assert_eq!(look(samples::HEIC), "64x96 RBGW");
    assert!(look(&samples::jpeg(4000, 2, 1)).starts_with("320x1 "));
}

#[test]
fn an_appended_picture_is_used_only_if_it_is_a_fitting_preview() {
    let photo = samples::jpeg(900, 600, 1);
    let with_white = |class, width, height| {
        look(&samples::with_appended(
            &photo,
            class,
            &samples::encode(width, height, &vec![255; width * height * 3], 1),
        ))
    };
    assert_eq!(with_white(1, 480, 320), "320x213 WWWW");
    assert_eq!(with_white(0, 480, 320), "320x213 RGBW", "a gain map");
    assert_eq!(with_white(1, 480, 360), "320x213 RGBW", "another shape");
    assert_eq!(with_white(1, 300, 200), "320x213 RGBW", "too small");
}

#[test]
fn of_a_large_progressive_jpeg_only_the_first_scan_is_read() {
    assert_eq!(look(&samples::progressive(750, 500)), "320x213 RGBW");
    let mut large = samples::progressive(2563, 401);
    // A second start of the image instead of its end is an error to whoever gets that far.
    *large.last_mut().unwrap() = 0xd8;
    assert_eq!(look(&large), "320x51 RGBW");
}

#[test]
fn a_jpeg_that_claims_more_pixels_than_it_can_hold_is_not_decoded() {
    let mut damaged = samples::progressive(16, 16);
    let frame = damaged.windows(2).position(|marker| marker == b"\xff\xc2").unwrap();
    // 2,056 pixels each way.
    damaged[frame + 5..frame + 9].fill(8);
    assert_eq!(examine_bytes(&damaged).thumbnail, None);
}

#[test]
fn noise_fits_too() {
    let mut random = rand_chacha::ChaCha8Rng::seed_from_u64(1);
    let noise: Vec<_> = (0..320 * 320).flat_map(|_| [(random.next_u32() % 2 * 255) as u8; 3]).collect();
    assert!(look(&samples::encode(320, 320, &noise, 1)).starts_with("320x320"));
}

#[test]
fn grey_scans_of_16_bits_have_thumbnails() {
    for (colour_model, above, below) in [(1, 0x10, 0xf0), (0, 0xef, 0x0f)] {
        let (_, pixels) =
            decode(&examine_bytes(&samples::grey_tiff(colour_model)).thumbnail.expect("a thumbnail"));
        assert!(pixels[0][0].abs_diff(above) < 8 && pixels[24 * 15][0].abs_diff(below) < 8, "{colour_model}");
    }
}

#[test]
fn a_compressed_scan_looks_like_the_uncompressed_one() {
    let mut random = rand_chacha::ChaCha8Rng::seed_from_u64(1);
    for (channels, bits) in [(1, 8), (1, 16), (3, 8), (3, 16), (4, 16)] {
        let plain = Scan { size: (200, 150), channels, bits, ..SCAN };
        // Noise fills the LZW table and the read buffer. The white below it makes runs longer than a row.
        let mut samples: Vec<_> = (0..200 * 120 * channels).map(|_| random.next_u32() as u16).collect();
        samples.resize(200 * 150 * channels, u16::MAX);
        let expected = examine_bytes(&plain.file(&samples)).thumbnail.expect("a thumbnail");
        for (compression, has_predictor) in
            [(LZW, false), (LZW, true), (DEFLATE, false), (DEFLATE, true), (PACK_BITS, false)]
        {
            for strip_rows in [1, 7, 150, u32::MAX as usize] {
                let scan = Scan { compression, has_predictor, strip_rows, ..plain };
                assert!(
                    examine_bytes(&scan.file(&samples)).thumbnail.as_ref() == Some(&expected),
                    "{scan:?}"
                );
            }
        }
    }
}

#[test]
fn a_scan_whose_strip_is_cut_off_has_facts_but_no_thumbnail() {
    for compression in [LZW, DEFLATE, PACK_BITS] {
        let strip = samples::compress(&[7; 24 * 16 * 3], compression);
        let found =
            |strip: &[u8]| examine_bytes(&Scan { compression, ..SCAN }.with_strips(&[strip.to_vec()]));
        assert!(found(&strip).thumbnail.is_some(), "{compression}");
        let cut_off = found(&strip[..strip.len() / 2]);
        assert_eq!((cut_off.pixels, cut_off.thumbnail), (Some((24, 16)), None), "{compression}");
    }
}

#[test]
fn previews_are_screen_sized_and_upright() {
    let preview = |file: &[u8], orientation| {
        examiner()
            .preview(file.len() as u64, orientation, 2048, file.chunks(100_000))
            .map(|jpeg| describe(&jpeg))
    };
    assert_eq!(preview(&samples::jpeg(3072, 300, 6), None).unwrap(), "200x2048 BRWG");
    assert_eq!(preview(&samples::jpeg(750, 500, 1), Some(3)).unwrap(), "750x500 WBGR");
    assert_eq!(preview(&samples::progressive(3072, 300), None).unwrap(), "2048x200 RGBW");
    assert_eq!(preview(&samples::png(3072, 300), None).unwrap(), "2048x200 RGBW");
    assert_eq!(preview(&samples::plain_tiff(), None).unwrap(), "24x16 RGBW");
    let white = Scan { compression: LZW, has_predictor: true, ..SCAN }.file(&[u16::MAX; 24 * 16 * 3]);
    assert_eq!(preview(&white, None).unwrap(), "24x16 WWWW");
    assert_eq!(preview(samples::HEIC, None).unwrap(), "64x96 RBGW");
    assert_eq!(preview(&[7; 500_000], None), None);
    assert_eq!(examiner().preview(9, None, 2048, [b"short"].iter()), None);
}

#[test]
fn a_preview_keeps_the_colour_profile_and_no_other_metadata() {
    let file = samples::jpeg_with_profile();
    let preview = examiner().preview(file.len() as u64, None, 2048, [&file].iter()).unwrap();
    let has = |part: &[u8]| preview.windows(part.len()).any(|window| window == part);
    assert!(has(samples::PROFILE_SEGMENT) && !has(b"Exif"));
}

//! Real pictures that tell their date and camera, made up here.

use std::path::Path;

use super::photos::{noise, write};

/// A JPEG of 640 by 480 pixels that `camera` took at a time such as `2026:11:21 14:30:05`.
pub fn jpeg(camera: &str, time: &str) -> Vec<u8> {
    let colours = noise(0, blake3::hash(format!("{camera}{time}").as_bytes()).as_bytes()[0].into(), 3 * 48);
    let pixels: Vec<u8> = colours.chunks(3).flat_map(|colour| colour.repeat(6400)).collect();
    encode(camera, time, &pixels)
}

/// The same of given pixels: red, green and blue, row by row.
pub fn encode(camera: &str, time: &str, pixels: &[u8]) -> Vec<u8> {
    let mut encoder = mozjpeg::Compress::new(mozjpeg::ColorSpace::JCS_RGB);
    encoder.set_fastest_defaults();
    encoder.set_size(640, 480);
    let mut encoder = encoder.start_compress(Vec::new()).expect("begins");
    encoder.write_marker(mozjpeg::Marker::APP(1), &[b"Exif\0\0", &tiff(camera, time, &[])[..]].concat());
    encoder.write_scanlines(pixels).expect("written");
    encoder.finish().expect("ends")
}

/// A RAW with that JPEG inside.
pub fn raw(camera: &str, time: &str) -> Vec<u8> {
    [tiff(camera, time, &jpeg(camera, time)), noise(1, 0, 200_000)].concat()
}

/// RAW, JPEG and sidecar of one press of the shutter.
pub fn shoot(card: &Path, stem: &str, camera: &str, time: &str) {
    write(card, &format!("DCIM/{stem}.NEF"), &raw(camera, time));
    write(card, &format!("DCIM/{stem}.JPG"), &jpeg(camera, time));
    write(card, &format!("DCIM/{stem}.xmp"), b"as shot");
}

/// Two directories at 8 and 74, the time at 92, the camera at 112, the preview at 144.
fn tiff(camera: &str, time: &str, preview: &[u8]) -> Vec<u8> {
    let directory = |fields: &[(u16, u16, u32, u32)]| {
        let mut bytes = (fields.len() as u16).to_le_bytes().to_vec();
        for (tag, kind, count, value) in fields {
            bytes.extend(
                [&tag.to_le_bytes()[..], &kind.to_le_bytes(), &count.to_le_bytes(), &value.to_le_bytes()]
                    .concat(),
            );
        }
        [bytes, vec![0; 4]].concat()
    };
    let first = directory(&[
        (0x106, 3, 1, 32803),
        (0x110, 2, 32, 112),
        (0x201, 4, 1, 144),
        (0x202, 4, 1, preview.len() as u32),
        (0x8769, 4, 1, 74),
    ]);
    let texts = format!("{time}\0{camera:\0<32}");
    [b"II*\0\x08\0\0\0", &first[..], &directory(&[(0x9003, 2, 20, 92)]), texts.as_bytes(), preview].concat()
}

/// A sidecar as Lightroom writes it.
pub fn xmp(stars: u8, label: &str, keywords: &[&str]) -> Vec<u8> {
    let keywords: String = keywords.iter().map(|keyword| format!("<rdf:li>{keyword}</rdf:li>\n")).collect();
    let text = format!(
        "<x:xmpmeta xmlns:x='adobe:ns:meta/'><rdf:RDF><rdf:Description xmp:Rating='{stars}' xmp:Label='{label}'>\n\
         <dc:subject><rdf:Bag>\n{keywords}</rdf:Bag></dc:subject></rdf:Description></rdf:RDF></x:xmpmeta>"
    );
    text.into_bytes()
}

//! Small files of every format. Each picture has four quarters: red and green above, blue and white below.

use Value::{Bytes, Directory, Number, Numbers, Pointer, Ratios, Text};

pub const QUARTERS: [[u8; 3]; 4] = [[255, 0, 0], [0, 255, 0], [0, 0, 255], [255; 3]];
/// 2024-07-04 21:45:43.
pub const TAKEN_SECONDS: u32 = 1_720_129_543;
/// The quarters in 96 by 64 pixels with orientation 5, encoded for this test by libheif.
pub const HEIC: &[u8] = include_bytes!("quarters.heic");
/// Values of TIFF's compression tag.
pub const LZW: usize = 5;
pub const DEFLATE: usize = 8;
pub const PACK_BITS: usize = 32773;
pub const PROFILE_SEGMENT: &[u8] = b"\xff\xe2\0\x14ICC_PROFILE\0\x01\x01wide";
pub const XMP: &str = "<?xpacket begin=''?><x:xmpmeta><xmp:RatingPercent>75</xmp:RatingPercent><xmp:Rating>4</xmp:Rating>\
    <a xmp:Label=\"Gr&#252;n\"/><dc:subject xml:lang='en'><rdf:Bag>\n<rdf:li>R&amp;B</rdf:li><rdf:li>a > b</rdf:li>\
    </rdf:Bag></dc:subject></x:xmpmeta>";

macro_rules! join {
    ($($part:expr),* $(,)?) => { [$(&$part[..]),*].concat() };
}

fn be(number: usize) -> [u8; 4] {
    (number as u32).to_be_bytes()
}

fn le(number: usize) -> [u8; 4] {
    (number as u32).to_le_bytes()
}

fn quarters(width: usize, height: usize) -> Vec<u8> {
    (0..width * height)
        .flat_map(|at| QUARTERS[at / width * 2 / height * 2 + at % width * 2 / width])
        .collect()
}

enum Value {
    Number(usize),
    Numbers(Vec<usize>),
    Text(&'static str),
    Ratios([usize; 3]),
    Bytes(Vec<u8>),
    Pointer(Vec<u8>),
    Directory(Tags),
}

type Tags = Vec<(u16, Value)>;

/// Appends a little-endian directory and its values to `file`.
fn directory(mut file: Vec<u8>, tags: Tags) -> Vec<u8> {
    file.extend((tags.len() as u16).to_le_bytes());
    let entries_at = file.len();
    file.resize(entries_at + 12 * tags.len() + 4, 0);
    for (index, (tag, value)) in tags.into_iter().enumerate() {
        let end = le(file.len());
        let (kind, count, data) = match value {
            Number(number) => (4, 1, le(number).to_vec()),
            Numbers(numbers) => (4, numbers.len(), numbers.into_iter().flat_map(le).collect()),
            Text(text) => (2, text.len() + 1, join![text.as_bytes(), [0]]),
            Ratios(wholes) => (5, 3, wholes.map(|whole| join![le(whole), le(1)]).concat()),
            Bytes(bytes) => (7, bytes.len(), bytes),
            Pointer(bytes) => (4, 1, bytes),
            Directory(tags) => (4, 1, directory(file.clone(), tags).split_off(file.len())),
        };
        let entry = join![
            tag.to_le_bytes(),
            [kind, 0],
            le(count),
            if data.len() <= 4 { &data[..] } else { &end[..] }
        ];
        file[entries_at + 12 * index..][..entry.len()].copy_from_slice(&entry);
        file.extend(data);
    }
    file
}

fn tiff(magic: &[u8; 4], orientation: usize, more: Tags) -> Vec<u8> {
    let shot = vec![(0x9003, Text("2024:07:04 21:45:43")), (0x9291, Text("69")), (0x9011, Text("-03:30"))];
    let gps = vec![(1, Text("S")), (2, Ratios([33, 30, 0])), (3, Text("E")), (4, Ratios([151, 15, 0]))];
    let mut tags =
        vec![(0x10f, Text("ACME CORPORATION")), (0x110, Text("Acme One  ")), (0x112, Number(orientation))];
    tags.extend([(0x8769, Directory(shot)), (0x8825, Directory(gps))]);
    tags.extend(more);
    directory(join![magic, le(8)], tags)
}

fn exif(orientation: usize) -> Vec<u8> {
    let xmp =
        b"<x aux:Lens='50mm'><dc:creator><rdf:Seq> <rdf:li>A &amp; B</rdf:li></rdf:Seq></dc:creator></x>";
    tiff(b"II*\0", orientation, vec![(0x2bc, Bytes(xmp.to_vec())), (0xa431, Text("0042"))])
}

pub fn encode(width: usize, height: usize, pixels: &[u8], orientation: usize) -> Vec<u8> {
    let mut encoder = mozjpeg::Compress::new(mozjpeg::ColorSpace::JCS_RGB);
    encoder.set_fastest_defaults();
    encoder.set_size(width, height);
    let mut encoder = encoder.start_compress(Vec::new()).unwrap();
    encoder.write_marker(mozjpeg::Marker::APP(1), &join![b"Exif\0\0", exif(orientation)]);
    encoder.write_scanlines(pixels).unwrap();
    encoder.finish().unwrap()
}

pub fn jpeg(width: usize, height: usize, orientation: usize) -> Vec<u8> {
    encode(width, height, &quarters(width, height), orientation)
}

pub fn progressive(width: usize, height: usize) -> Vec<u8> {
    let mut encoder = mozjpeg::Compress::new(mozjpeg::ColorSpace::JCS_RGB);
    encoder.set_fastest_defaults();
    encoder.set_progressive_mode();
    encoder.set_size(width, height);
    let mut encoder = encoder.start_compress(Vec::new()).unwrap();
    encoder.write_scanlines(&quarters(width, height)).unwrap();
    encoder.finish().unwrap()
}

pub fn jpeg_with_profile() -> Vec<u8> {
    join![b"\xff\xd8", PROFILE_SEGMENT, jpeg(16, 16, 6)[2..]]
}

pub fn preview() -> Vec<u8> {
    jpeg(48, 32, 1)
}

/// Appends a picture of some class in the Multi-Picture Format.
pub fn with_appended(photo: &[u8], class: usize, appended: &[u8]) -> Vec<u8> {
    let index = |offset| {
        let list = join![le(class << 16 | 1), le(appended.len()), le(offset), le(0)];
        directory(join![b"II*\0", le(8)], vec![(0xb002, Bytes(list))])
    };
    let index = index(index(0).len() + photo.len() - 2);
    join![b"\xff\xd8\xff\xe2", be(index.len() + 6)[2..], b"MPF\0", index, photo[2..], appended]
}

pub fn png(width: usize, height: usize) -> Vec<u8> {
    let mut file = Vec::new();
    let mut encoder = png::Encoder::new(&mut file, width as u32, height as u32);
    encoder.set_color(png::ColorType::Rgb);
    let mut writer = encoder.write_header().unwrap();
    writer.write_image_data(&quarters(width, height)).unwrap();
    writer.write_chunk(png::chunk::eXIf, &exif(1)).unwrap();
    writer.finish().unwrap();
    file
}

pub fn plain_tiff() -> Vec<u8> {
    let numbers = [(0x100, 24), (0x101, 16), (0x102, 8), (0x106, 2), (0x115, 3)]
        .map(|(tag, value)| (tag, Number(value)));
    tiff(b"II*\0", 1, numbers.into_iter().chain([(0x111, Pointer(quarters(24, 16)))]).collect())
}

/// Dark above and light below, in 16 bits, if zero is black.
pub fn grey_tiff(colour_model: usize) -> Vec<u8> {
    let numbers = [(0x100, 24), (0x101, 16), (0x102, 16), (0x106, colour_model)]
        .map(|(tag, value)| (tag, Number(value)));
    let pixels = join![[0xff, 0x10].repeat(24 * 8), [0x00, 0xf0].repeat(24 * 8)];
    tiff(b"II*\0", 1, numbers.into_iter().chain([(0x111, Pointer(pixels))]).collect())
}

/// How a TIFF stores its pixels.
#[derive(Clone, Copy, Debug)]
pub struct Scan {
    pub size: (usize, usize),
    pub channels: usize,
    pub bits: usize,
    pub compression: usize,
    pub has_predictor: bool,
    pub strip_rows: usize,
}

pub const SCAN: Scan =
    Scan { size: (24, 16), channels: 3, bits: 8, compression: 1, has_predictor: false, strip_rows: 16 };

impl Scan {
    /// Takes samples of 16 bits, and keeps the upper `bits` of each.
    pub fn file(self, samples: &[u16]) -> Vec<u8> {
        let row_samples = self.size.0 * self.channels;
        let stored = |at: usize| {
            let sample = |at: usize| samples[at] >> (16 - self.bits);
            let is_difference = self.has_predictor && at % row_samples >= self.channels;
            let value = sample(at).wrapping_sub(if is_difference { sample(at - self.channels) } else { 0 });
            value.to_le_bytes().into_iter().take(self.bits / 8)
        };
        let bytes: Vec<_> = (0..samples.len()).flat_map(stored).collect();
        let strips = bytes.chunks(self.strip_rows * row_samples * self.bits / 8);
        self.with_strips(&strips.map(|strip| compress(strip, self.compression)).collect::<Vec<_>>())
    }

    pub fn with_strips(self, strips: &[Vec<u8>]) -> Vec<u8> {
        let (mut body, mut offsets) = (Vec::new(), Vec::new());
        for strip in strips {
            offsets.push(8 + body.len());
            body.extend(strip);
        }
        let tags = vec![
            (0x100, Number(self.size.0)),
            (0x101, Number(self.size.1)),
            (0x102, Number(self.bits)),
            (0x103, Number(self.compression)),
            (0x106, Number(if self.channels < 3 { 1 } else { 2 })),
            (0x111, Numbers(offsets)),
            (0x115, Number(self.channels)),
            (0x116, Number(self.strip_rows)),
            (0x117, Numbers(strips.iter().map(Vec::len).collect())),
            (0x13d, Number(1 + usize::from(self.has_predictor))),
        ];
        directory(join![b"II*\0", le(8 + body.len()), body], tags)
    }
}

pub fn compress(bytes: &[u8], compression: usize) -> Vec<u8> {
    let pack = |run: &[u8]| match run {
        [first, _, ..] if run.iter().all(|byte| byte == first) => vec![(257 - run.len()) as u8, *first],
        // 128 is padding.
        _ => join![[128, run.len() as u8 - 1], run],
    };
    match compression {
        LZW => weezl::encode::Encoder::with_tiff_size_switch(weezl::BitOrder::Msb, 8).encode(bytes).unwrap(),
        DEFLATE => miniz_oxide::deflate::compress_to_vec_zlib(bytes, 1),
        PACK_BITS => bytes.chunks(128).flat_map(pack).collect(),
        _ => bytes.to_vec(),
    }
}

/// A film without the user data of [`mp4`].
pub fn gopro(firmware: &[u8], zone_minutes: Option<i16>) -> Vec<u8> {
    let zone = zone_minutes.map(|minutes| join![b"TZONs\x02\0\x01", minutes.to_be_bytes(), [0; 2]]);
    let fields = join![b"DVIDL\x04\0\x01", be(1), zone.unwrap_or_default()];
    let settings = &join![b"DEVC\0\x01", be(fields.len())[2..], fields];
    let header = boxed(&[b"mvhd"], &join![be(0), (TAKEN_SECONDS + 2_082_844_800).to_be_bytes()]);
    let own = boxed(&[b"udta"], &join![boxed(&[b"FIRM"], firmware), boxed(&[b"GPMF"], settings)]);
    join![boxed(&[b"ftyp"], b"mp41"), boxed(&[b"moov"], &join![header, own])]
}

pub fn dng(preview: &[u8]) -> Vec<u8> {
    let sensor = vec![(0x100, Number(6000)), (0x101, Number(4000)), (0x106, Number(32803))];
    let tags = vec![
        (0x14a, Directory(sensor)),
        (0x103, Number(7)),
        (0x117, Number(preview.len())),
        (0x111, Pointer(preview.to_vec())),
    ];
    tiff(b"II*\0", 1, tags)
}

fn orf(note_header: &[u8]) -> Vec<u8> {
    let settings = vec![(0x101, Pointer(preview())), (0x102, Number(preview().len()))];
    tiff(
        b"IIRO",
        1,
        vec![(0x927c, Bytes(directory(note_header.to_vec(), vec![(0x2020, Directory(settings))])))],
    )
}

fn raf() -> Vec<u8> {
    let records = join![be(1), [1, 0x11, 0, 4, 0, 32, 0, 48]];
    join![
        b"FUJIFILMCCD-RAW ",
        [0; 68],
        be(96 + records.len()),
        be(preview().len()),
        be(96),
        records,
        preview()
    ]
}

fn crw() -> Vec<u8> {
    let heap = |records: &[(u16, &[u8])]| {
        let (mut values, mut table) = (Vec::new(), vec![records.len() as u8, 0]);
        for (tag, value) in records {
            table.extend(join![tag.to_le_bytes(), le(value.len()), le(values.len())]);
            values.extend_from_slice(value);
        }
        join![values, table, le(values.len())]
    };
    let inner = heap(&[(0x080a, b"Acme\0Acme One\0"), (0x180e, &TAKEN_SECONDS.to_le_bytes())]);
    join![b"II", le(14), b"HEAPCCDR", heap(&[(0x2007, &preview()), (0x300a, &inner)])]
}

fn boxed(path: &[&[u8; 4]], body: &[u8]) -> Vec<u8> {
    path.iter().rfold(body.to_vec(), |body, name| join![be(body.len() + 8), name, body])
}

fn cr3() -> Vec<u8> {
    let metadata =
        join![0x85c0b687_820f_11e0_8111_f4ce462b6a48_u128.to_be_bytes(), boxed(&[b"CMT1"], &exif(1))];
    let tables = join![
        boxed(&[b"stsz"], &join![be(0), be(preview().len())]),
        boxed(&[b"co64"], &[0, 1, 0, 20].map(be).concat())
    ];
    let movie = join![boxed(&[b"uuid"], &metadata), boxed(&[b"trak", b"mdia", b"minf", b"stbl"], &tables)];
    join![boxed(&[b"ftyp"], b"crx "), boxed(&[b"mdat"], &preview()), boxed(&[b"moov"], &movie)]
}

/// Filmed upright.
pub fn mp4(more: &[u8]) -> Vec<u8> {
    let header = boxed(&[b"mvhd"], &join![be(0), (TAKEN_SECONDS + 2_082_844_800).to_be_bytes()]);
    let track =
        boxed(&[b"trak", b"tkhd"], &join![[0; 44], be(1 << 16), [0; 28], be(1920 << 16), be(1080 << 16)]);
    let place = boxed(&[b"udta", b"\xa9xyz"], b"\0\x0d\0\0-33.5+151.25/");
    join![boxed(&[b"ftyp"], b"isom"), boxed(&[b"moov"], &join![header, track, place, more])]
}

fn mp4_with_item(key: &[u8], value: &[u8]) -> Vec<u8> {
    let keys = join![be(0), be(1), boxed(&[b"mdta"], key)];
    let items = boxed(&[b"ilst", &be(1), b"data"], &join![be(1), be(0), value]);
    mp4(&boxed(&[b"meta"], &join![boxed(&[b"keys"], &keys), items]))
}

pub fn mov() -> Vec<u8> {
    mp4_with_item(b"com.apple.quicktime.creationdate", b"2024-07-04T21:45:43-0330")
}

pub fn samsung_mp4(zone: &[u8]) -> Vec<u8> {
    mp4_with_item(b"com.samsung.android.utc_offset", zone)
}

pub fn marked_mp4() -> Vec<u8> {
    let uuid = 0xbe7acfcb_97a9_42e8_9c71_999491e3afac_u128.to_be_bytes();
    join![mp4(&[]), boxed(&[b"uuid"], &join![uuid, XMP.as_bytes()])]
}

pub fn sony_mp4() -> Vec<u8> {
    let xml = boxed(&[b"xml "], b"\0\0\0\0<CreationDate value=\"2024-07-04T21:45:43-03:30\"/>");
    join![mp4(&[]), boxed(&[b"meta"], &join![be(0), xml])]
}

/// Its records straddle two packets.
pub fn mts() -> Vec<u8> {
    let parameters = b"\0\0\x01\x67\x42\0\x28\xda\x01\xe0\x08\x9f\x95";
    let records = b"\0\0\x01\x06MDPM\x03\x18\x27\x20\x24\x07\x19\x04\x21\x45\x43\xe0\x01\x03\x01\x01";
    let video = join![b"\0\0\x01\xe0", parameters, [0xff; 155], records, [0xff; 368]];
    video.chunks_exact(184).flat_map(|payload| join![be(0), [0x47, 0x50, 0x11, 0x10], payload]).collect()
}

pub fn raws() -> Vec<(&'static str, Vec<u8>)> {
    vec![
        ("DNG", dng(&preview())),
        ("Olympus ORF", orf(b"OLYMPUS\0II\x03\0")),
        ("OM System ORF", orf(b"OM SYSTEM\0\0\0II\x04\0")),
        ("RW2", tiff(b"IIU\0", 1, vec![(0x2e, Bytes(preview()))])),
        ("RAF", raf()),
        ("CRW", crw()),
        ("CR3", cr3()),
    ]
}

/// One of each format, all taken at `TAKEN_SECONDS`.
pub fn dated() -> Vec<(&'static str, Vec<u8>)> {
    let others = [
        ("JPEG", with_appended(&preview(), 1, &preview())),
        ("PNG", png(24, 16)),
        ("TIFF", plain_tiff()),
        ("WebP", join![b"RIFF\0\0\0\0WEBPVP8X", le(10), [0; 10], b"EXIF", le(exif(1).len()), exif(1)]),
        ("AVI", join![b"RIFF\0\0\0\0AVI LIST", le(36), b"hdrlIDIT", le(24), b"THU JUL  4 21:45:43 2024"]),
        ("MP4", sony_mp4()),
        ("MOV", mov()),
        ("MTS", mts()),
    ];
    join![raws(), others]
}

/// What the mutation test and the fuzzer start from.
pub fn all() -> Vec<(&'static str, Vec<u8>)> {
    let samples: Vec<_> = quarters(24, 16).into_iter().map(|value| u16::from(value) * 257).collect();
    let scan = |compression, bits| {
        Scan { compression, bits, has_predictor: compression != PACK_BITS, strip_rows: 9, ..SCAN }
            .file(&samples)
    };
    let others = [
        ("HEIC", HEIC.to_vec()),
        ("progressive JPEG", progressive(2560, 8)),
        ("JPEG with a profile", jpeg_with_profile()),
        ("grey TIFF", grey_tiff(0)),
        ("LZW TIFF", scan(LZW, 8)),
        ("Deflate TIFF", scan(DEFLATE, 16)),
        ("PackBits TIFF", scan(PACK_BITS, 8)),
        ("sidecar", XMP.into()),
        ("MP4 with XMP", marked_mp4()),
        ("GoPro MP4", gopro(b"H23.01.02.32.00", Some(600))),
        ("Samsung MP4", samsung_mp4(b"+0200")),
    ];
    join![dated(), others]
}

/// The beginnings of a JPEG and of a PSD, with keywords in IPTC.
pub fn with_resources() -> [Vec<u8>; 2] {
    let all = b"8BIM\x04\x04\0\0\0\0\0\x11\x1c\x02\x19\0\x03Zo\xeb\x1c\x02\x19\0\x04s\x9cur\x008BIM\x04\x24\0\0\0\0\0\x1b<x:xmpmeta xmp:Rating='3'/>\0";
    let length = all.len() as u8;
    [
        [&b"\xff\xd8\xff\xed\0"[..], &[length + 16], b"Photoshop 3.0\0", all].concat(),
        [&b"8BPS\0\x01"[..], &[0; 27], &[length], all].concat(),
    ]
}

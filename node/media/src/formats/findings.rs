//! What the readers of the formats collect, and how that becomes facts.

use crate::formats::jpeg;
use crate::formats::tiff::Directory;
use crate::span::Span;
use crate::{Examined, Marks, Taken};

const TEXT_BYTES_MAX: usize = 128;
pub const PREVIEW_BYTES_MAX: u64 = 64 << 20;

/// A file often says a thing in several places. The most reliable one is read first, and wins: see [`fill`].
#[derive(Default)]
pub struct Findings<'a> {
    pub taken: Option<Taken>,
    /// When the file was made, which for a scan or an export is later than `taken`.
    pub created: Option<Taken>,
    pub modified: Option<Taken>,
    pub make: Option<String>,
    pub model: Option<String>,
    pub serial: Option<String>,
    pub lens: Option<String>,
    pub artist: Option<String>,
    pub pixels: Option<(u32, u32)>,
    pub orientation: Option<u8>,
    pub position: Option<(f64, f64)>,
    pub is_raw: bool,
    pub is_cut_short: bool,
    pub is_whole_without_end: bool,
    pub payload: Option<Span<'a>>,
    pub xmp: Option<Span<'a>>,
    pub iptc: Option<Span<'a>>,
    pub marks: Option<Marks>,
    pub pictures: Vec<Picture<'a>>,
}

/// Something that a thumbnail can be made of.
pub struct Picture<'a> {
    pub pixels: (u32, u32),
    pub data: PictureData<'a>,
}

pub enum PictureData<'a> {
    Jpeg(Span<'a>),
    Png(Span<'a>),
    Strips(Directory<'a>),
    Heif { file: Span<'a>, meta: Span<'a>, item: u32 },
}

impl Picture<'_> {
    pub fn longer_side(&self) -> u32 {
        self.pixels.0.max(self.pixels.1)
    }
}

impl<'a> Findings<'a> {
    /// Notes `span` if it holds a whole JPEG that a browser can show.
    pub fn add_preview(&mut self, span: Option<Span<'a>>) {
        self.pictures.extend(span.and_then(jpeg::preview));
    }

    pub fn facts(&self) -> Examined {
        let camera =
            camera(self.make.as_deref().unwrap_or_default(), self.model.as_deref().unwrap_or_default());
        let previews = self.pictures.iter().filter_map(|picture| match picture.data {
            PictureData::Jpeg(span) if self.is_raw => {
                Some((picture.longer_side(), (span.offset, span.length)))
            }
            _ => None,
        });
        Examined {
            // Some phones write only the time of the last change. Without a camera it is an editor's.
            taken: self.taken.or(self.created).or(self.modified.filter(|_| camera.is_some())),
            camera,
            serial: self.serial.clone(),
            lens: self.lens.clone(),
            artist: self.artist.clone(),
            pixels: self.pixels,
            orientation: self.orientation,
            position: self.position,
            is_cut_short: self.is_cut_short,
            is_whole_without_end: self.is_whole_without_end,
            payload: self.payload.filter(|span| span.length > 0).map(|span| (span.offset, span.length)),
            embedded: previews.max().map(|(_, range)| range),
            thumbnail: None,
            marks: self.marks.clone(),
        }
    }
}

/// Sets what is not known yet.
pub fn fill<T>(slot: &mut Option<T>, value: Option<T>) {
    if slot.is_none() {
        *slot = value;
    }
}

/// A size, if both sides are known and possible.
pub fn size(width: Option<u64>, height: Option<u64>) -> Option<(u32, u32)> {
    let side = |side: u64| u32::try_from(side).ok().filter(|side| *side > 0);
    Some((side(width?)?, side(height?)?))
}

/// Text up to its first zero byte, in UTF-8 or else Windows-1252, which includes Latin-1.
pub fn text(span: Span) -> Option<String> {
    // More than is kept, because of leading blanks.
    let bytes = span.head(8 * TEXT_BYTES_MAX as u64).bytes()?;
    let bytes = bytes.split(|byte| *byte == 0).next()?;
    match bytes.utf8_chunks().next()? {
        utf8 if utf8.invalid().is_empty() || utf8.valid().len() >= TEXT_BYTES_MAX => tidy(utf8.valid()),
        _ => tidy(&encoding_rs::WINDOWS_1252.decode_without_bom_handling(bytes).0),
    }
}

/// Text that is fit to store and to print on a terminal.
pub fn tidy(text: &str) -> Option<String> {
    let text = text.replace(char::is_control, " ");
    let text = text.trim_start();
    let text = text[..text.floor_char_boundary(TEXT_BYTES_MAX)].trim_end();
    (!text.is_empty()).then(|| text.to_owned())
}

fn camera(make: &str, model: &str) -> Option<String> {
    const COMPANY_WORDS: [&str; 8] =
        ["CORPORATION", "CORP", "CO", "COMPANY", "IMAGING", "OPTICAL", "CAMERA", "COMPUTER"];
    let first_word = |text: &str| text.split([' ', '.', ',', '_']).next().unwrap_or_default().to_uppercase();
    let brand: Vec<_> = make
        .split_whitespace()
        .take_while(|word| !COMPANY_WORDS.contains(&first_word(word).as_str()))
        .collect();
    // Pentax cameras name their owner, Ricoh, as the make.
    let model_has_brand = brand.iter().chain(&["PENTAX"]).any(|word| first_word(word) == first_word(model));
    if model_has_brand { tidy(model) } else { tidy(&format!("{} {model}", brand.join(" "))) }
}

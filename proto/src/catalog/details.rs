//! What was found out about a file while it was read. No file depends on it, so what cannot be is left out rather than refused.

use prost::Message as _;

use super::{Extent, Identity};
use crate::id::RollId;
use crate::limit::{DETAIL_BYTES, PART_BYTES_MAX, THUMBNAIL_BYTES};
use crate::schema::{CatalogDetails, CatalogMarks};

/// Files of one press of the shutter are dated this far apart at most: the film of a Live Photo begins earlier.
const SAME_MOMENT_MS: i64 = 5_000;
/// Time zones differ by multiples of this, and from UTC by no more than the second.
const ZONE_STEP_MS: i64 = 15 * 60_000;
const FARTHEST_ZONE_MS: i64 = 14 * 3_600_000;
/// No date and no correction of one is further from 1970: some 3,000 years.
const FARTHEST_SECONDS: u64 = 100_000_000_000;

/// Texts are empty where nothing is known, and have [`DETAIL_BYTES`] at most.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Details {
    pub sums: Option<Sums>,
    /// Nothing where the file itself tells no date.
    pub taken: Option<Taken>,
    pub camera: String,
    pub serial: String,
    pub lens: String,
    /// Width and height, as stored.
    pub pixels: Option<(u32, u32)>,
    /// As in EXIF, 1 to 8.
    pub orientation: Option<u8>,
    pub position: Option<Position>,
    /// Offset and length of the largest JPEG inside a RAW.
    pub embedded: Option<(u64, u64)>,
    /// A small upright JPEG. It lies in a roll that holds bytes of the file, so it is kept as long and as well.
    pub thumbnail: Option<Extent>,
    pub client: String,
    pub photographer: String,
    /// Name of the card or folder that it came from.
    pub card: String,
    /// The entry that this one stands in for, since the file was moved to another shoot.
    pub moved_from: Option<(RollId, u32)>,
    /// Its path is a name that the shoot gave, not a card: it belongs to the files of that very name.
    pub is_edit: bool,
    /// The same for versions that were saved over each other. Nothing where nobody saw how the file came to be.
    pub line: Option<u64>,
    /// Its shoot showed this very version already, as when the pieces of that were out of reach. Not set for a file from a card.
    pub is_double: bool,
    pub flaws: Flaws,
    /// A photo or film that is empty, cut short or zeroed. Unlike the flaws, sound files do not have this.
    pub is_damaged: bool,
    /// The file was imported from a card, or from a folder that was named like one.
    pub is_from_card: bool,
    /// Stands for the card or folder that it came from. Nothing where a version before 0.3.0 wrote the entry.
    pub source: Option<u64>,
    /// Nothing where such a version or a vault wrote it.
    pub identity: Option<Identity>,
    /// When it was taken in, where its roll was joined from others.
    pub ingested_ms: Option<u64>,
    /// Present for every XMP sidecar, and for a photo or film whose own XMP has any. Boxed, since most files have none.
    pub marks: Option<Box<Marks>>,
}

/// Rating, colour label and keywords, from XMP.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Marks {
    /// 0 to 5.
    pub stars: u8,
    pub label: String,
    pub keywords: Vec<String>,
}

impl Marks {
    /// Encoded size of all keywords. Those beyond it are dropped.
    const KEYWORDS_BYTES: usize = 1024;
    /// Tag and length of a text.
    const TEXT_FRAME_BYTES: usize = 3;
    /// Tag and length of the message and of its label, and the stars.
    const FRAME_BYTES: usize = 9;
    const MOST_BYTES: usize = Self::FRAME_BYTES + DETAIL_BYTES + Self::KEYWORDS_BYTES;

    /// The label, which may be empty, and then the keywords.
    pub fn texts(&self) -> impl Iterator<Item = &str> {
        [&self.label].into_iter().chain(&self.keywords).map(String::as_str)
    }

    fn catalog_bytes(&self) -> usize {
        let texts: usize = self.texts().map(|text| text.len() + Self::TEXT_FRAME_BYTES).sum();
        (Self::FRAME_BYTES + texts).min(Self::MOST_BYTES)
    }

    fn bounded(stars: u32, label: &str, keywords: &[String]) -> Self {
        let mut total = 0;
        let keywords = keywords.iter().map(|keyword| bounded(keyword)).take_while(|keyword| {
            total += keyword.len() + Self::TEXT_FRAME_BYTES;
            total <= Self::KEYWORDS_BYTES
        });
        Self { stars: stars.min(5) as u8, label: bounded(label), keywords: keywords.collect() }
    }

    fn to_message(&self) -> CatalogMarks {
        let Self { stars, label, keywords } = Self::bounded(self.stars.into(), &self.label, &self.keywords);
        CatalogMarks { stars: stars.into(), label, keywords }
    }
}

/// Checksums that other programs ask for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Sums {
    /// For ZIP.
    pub crc32: u32,
    /// For media hash lists.
    pub xxh64: u64,
}

/// Signs of damage. Sound files have them too, so they mean something only beside those of the version before.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Flaws {
    /// Bytes in runs of [`Self::ZERO_RUN_BYTES`] zeros or more.
    pub zeroed_bytes: u64,
    /// It is neither text nor of a known format.
    pub is_malformed: bool,
    /// It lacks the end marker of its format; for text, a last line break.
    pub lacks_end: bool,
    /// It is shorter than its own structure says.
    pub is_cut_short: bool,
}

impl Flaws {
    /// A sector: the least that a crash or a failing disk zeroes.
    pub const ZERO_RUN_BYTES: u64 = 512;

    /// These flaws, and cut short also where another reader of the file found that.
    pub fn or_cut_short(self, other: Self) -> Self {
        Self { is_cut_short: self.is_cut_short || other.is_cut_short, ..self }
    }
}

/// When a photo was taken, as its file tells.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Taken {
    /// What the camera's clock showed, since 1970 as if that were UTC.
    pub clock_ms: i64,
    /// How far that clock was ahead of UTC.
    pub offset_minutes: Option<i16>,
    /// The file tells UTC alone, as many films do.
    pub is_utc: bool,
    /// To be added, for a clock that was set wrongly.
    pub shift_seconds: i64,
}

impl Taken {
    /// Whether both can come from one press of the shutter.
    pub fn agrees_with(&self, other: &Self) -> bool {
        let apart = (self.clock_ms - other.clock_ms).abs();
        let zone = (apart + ZONE_STEP_MS / 2) / ZONE_STEP_MS * ZONE_STEP_MS;
        let zone = if self.is_utc == other.is_utc { 0 } else { zone.min(FARTHEST_ZONE_MS) };
        (apart - zone).abs() <= SAME_MOMENT_MS
    }
}

/// A place on earth, in ten millionths of a degree.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Position {
    pub latitude: i32,
    pub longitude: i32,
}

impl Position {
    /// Nothing where there is no such place.
    pub fn from_degrees(latitude: f64, longitude: f64) -> Option<Self> {
        let fine = |degrees: f64| (degrees * 1e7).round() as i32;
        (latitude.abs() <= 90.0 && longitude.abs() <= 180.0)
            .then(|| Self { latitude: fine(latitude), longitude: fine(longitude) })
    }

    /// Latitude and longitude.
    pub fn degrees(self) -> [f64; 2] {
        [self.latitude, self.longitude].map(|fine| f64::from(fine) / 1e7)
    }
}

impl Details {
    /// Bytes that they take in a catalog at most, beside their texts.
    const NUMBERS_BYTES: usize = 294;
    /// Bytes that any take in a catalog at most, beside their identity.
    pub const MOST_BYTES: usize = Self::NUMBERS_BYTES + 6 * DETAIL_BYTES + Marks::MOST_BYTES;

    /// Bytes that these take in a catalog at most, whatever thumbnail they get.
    pub fn catalog_bytes(&self) -> usize {
        let texts = [&self.camera, &self.serial, &self.lens, &self.client, &self.photographer, &self.card];
        Self::NUMBERS_BYTES
            + self.identity.as_ref().map_or(0, Identity::catalog_bytes)
            + self.marks.as_deref().map_or(0, Marks::catalog_bytes)
            + texts.iter().map(|text| text.len().min(DETAIL_BYTES)).sum::<usize>()
    }

    pub(super) fn encode(&self) -> Vec<u8> {
        let taken = self.taken.unwrap_or_default();
        let (width, height) = self.pixels.unwrap_or_default();
        let (embedded_offset, embedded_len) = self.embedded.unwrap_or_default();
        let message = CatalogDetails {
            crc32: self.sums.map(|sums| sums.crc32),
            xxh64: self.sums.map(|sums| sums.xxh64),
            taken_ms: self.taken.map(|taken| taken.clock_ms),
            offset_minutes: taken.offset_minutes.map(i32::from),
            taken_is_utc: taken.is_utc,
            shift_seconds: taken.shift_seconds,
            camera: bounded(&self.camera),
            serial: bounded(&self.serial),
            lens: bounded(&self.lens),
            width,
            height,
            orientation: self.orientation.map_or(0, u32::from),
            latitude: self.position.map(|at| at.latitude),
            longitude: self.position.map(|at| at.longitude),
            embedded_offset,
            embedded_len,
            thumbnail: self.thumbnail.map(Extent::to_message),
            client: bounded(&self.client),
            photographer: bounded(&self.photographer),
            card: bounded(&self.card),
            moved_from_roll: self.moved_from.map_or_else(Vec::new, |(roll, _)| roll.0.to_vec()),
            is_edit: self.is_edit,
            line: self.line,
            is_double: self.is_double,
            is_damaged: self.is_damaged,
            is_from_card: self.is_from_card,
            zeroed_bytes: self.flaws.zeroed_bytes,
            is_malformed: self.flaws.is_malformed,
            lacks_end: self.flaws.lacks_end,
            is_cut_short: self.flaws.is_cut_short,
            source: self.source,
            ingested_ms: self.ingested_ms,
            marks: self.marks.as_deref().map(Marks::to_message),
            identity: self.identity.as_ref().map(Identity::to_message),
            moved_from_place: self.moved_from.map_or(0, |(_, place)| place),
        };
        message.encode_to_vec()
    }

    pub(super) fn decode(bytes: &[u8], file_bytes: u64) -> Self {
        let told = CatalogDetails::decode(bytes).unwrap_or_default();
        let is_near = |seconds: i64| seconds.unsigned_abs() <= FARTHEST_SECONDS;
        let taken = told.taken_ms.filter(|ms| is_near(ms / 1000) && is_near(told.shift_seconds));
        let is_inside = |(offset, len): &(u64, u64)| *len > 0 && offset.saturating_add(*len) <= file_bytes;
        let is_small = |at: &Extent| {
            (1..=THUMBNAIL_BYTES).contains(&at.len) && at.offset < PART_BYTES_MAX && at.inflated.is_none()
        };
        Self {
            sums: told.crc32.zip(told.xxh64).map(|(crc32, xxh64)| Sums { crc32, xxh64 }),
            taken: taken.map(|clock_ms| Taken {
                clock_ms,
                offset_minutes: told.offset_minutes.and_then(|minutes| minutes.try_into().ok()),
                is_utc: told.taken_is_utc,
                shift_seconds: told.shift_seconds,
            }),
            camera: bounded(&told.camera),
            serial: bounded(&told.serial),
            lens: bounded(&told.lens),
            pixels: (told.width > 0 && told.height > 0).then_some((told.width, told.height)),
            orientation: (1..=8).contains(&told.orientation).then_some(told.orientation as u8),
            position: told
                .latitude
                .zip(told.longitude)
                .map(|(latitude, longitude)| Position { latitude, longitude }),
            embedded: Some((told.embedded_offset, told.embedded_len)).filter(is_inside),
            thumbnail: told.thumbnail.and_then(|at| Extent::from_message(at).ok()).filter(is_small),
            client: bounded(&told.client),
            photographer: bounded(&told.photographer),
            card: bounded(&told.card),
            is_edit: told.is_edit,
            line: told.line,
            is_double: told.is_double,
            is_damaged: told.is_damaged,
            is_from_card: told.is_from_card,
            flaws: Flaws {
                zeroed_bytes: told.zeroed_bytes,
                is_malformed: told.is_malformed,
                lacks_end: told.lacks_end,
                is_cut_short: told.is_cut_short,
            },
            source: told.source,
            ingested_ms: told.ingested_ms,
            marks: told
                .marks
                .map(|marks| Box::new(Marks::bounded(marks.stars, &marks.label, &marks.keywords))),
            identity: told.identity.and_then(Identity::from_message),
            moved_from: RollId::from_slice(&told.moved_from_roll)
                .ok()
                .map(|roll| (roll, told.moved_from_place)),
        }
    }
}

fn bounded(text: &str) -> String {
    text[..text.floor_char_boundary(DETAIL_BYTES)].to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::catalog::Counts;
    use crate::id::FileId;

    fn longest() -> Details {
        let text = "é".repeat(DETAIL_BYTES / 2);
        let far = -(FARTHEST_SECONDS as i64);
        Details {
            sums: Some(Sums { crc32: 0, xxh64: 0 }),
            taken: Some(Taken {
                clock_ms: far * 1000,
                offset_minutes: Some(-720),
                is_utc: true,
                shift_seconds: far,
            }),
            camera: text.clone(),
            serial: text.clone(),
            lens: text.clone(),
            pixels: Some((u32::MAX, u32::MAX)),
            orientation: Some(8),
            position: Position::from_degrees(-90.0, -180.0),
            embedded: Some((1 << 60, 1 << 60)),
            ingested_ms: Some(u64::MAX),
            thumbnail: Some(Extent {
                roll: Some(RollId([1; 32])),
                offset: PART_BYTES_MAX - 1,
                inflated: None,
                len: THUMBNAIL_BYTES,
            }),
            client: text.clone(),
            photographer: text.clone(),
            marks: Some(Box::new(Marks { stars: 5, label: text.clone(), keywords: vec![text.clone(); 7] })),
            card: text,
            is_edit: true,
            line: Some(u64::MAX),
            is_double: true,
            is_damaged: true,
            is_from_card: true,
            flaws: Flaws { zeroed_bytes: u64::MAX, is_malformed: true, lacks_end: true, is_cut_short: true },
            source: Some(u64::MAX),
            identity: Some(Identity {
                file: FileId([3; 16]),
                photo: FileId([4; 16]),
                name: vec![b'n'; 200],
                number: u32::MAX,
                counts: Counts::default().with(0, 1).with(u64::MAX, u32::MAX),
                displaces: true,
            }),
            moved_from: Some((RollId([2; 32]), 65_535)),
        }
    }

    #[test]
    fn the_longest_come_back_and_take_no_more_than_they_say() {
        let bytes = longest().encode();
        assert_eq!(Details::decode(&bytes, u64::MAX), longest());
        assert!(bytes.len() + 3 <= longest().catalog_bytes(), "{}", bytes.len());
        assert!(
            Details::default().encode().is_empty(),
            "an entry without any is as earlier versions wrote it"
        );
    }

    #[test]
    fn what_cannot_be_is_left_out() {
        assert_eq!(Details::decode(&[0xff; 9], 0), Details::default());
        let taken = Some(Taken { clock_ms: i64::MIN, ..Taken::default() });
        let thumbnail = Some(Extent::plain(None, u64::MAX, 9));
        let read = Details::decode(&Details { taken, thumbnail, ..longest() }.encode(), 5);
        assert_eq!(read, Details { taken: None, thumbnail: None, embedded: None, ..longest() });
    }

    #[test]
    fn a_film_in_utc_agrees_with_its_photo_in_any_zone() {
        let at = |seconds: i64, is_utc| Taken { clock_ms: seconds * 1000, is_utc, ..Taken::default() };
        for (seconds, is_utc, agrees) in [
            (2, false, true),
            (60, false, false),
            (3600, false, false),
            (-19_798, true, true),
            (3660, true, false),
            (86_400, true, false),
        ] {
            assert_eq!(at(0, false).agrees_with(&at(seconds, is_utc)), agrees, "{seconds}");
        }
    }
}

//! Infers from a file's name its kind and the files that it belongs with.

/// Longest name of a file, in bytes.
pub(super) const NAME_MAX: usize = 255;
/// Longest ending, its dot included; what is longer belongs to the name.
const ENDING_MAX: usize = 16;

/// Photos as cameras write them and as no program changes them. DNG is missing: editors write into it.
const RAWS: &[&str] = &[
    "3fr", "arw", "ari", "cr2", "cr3", "crw", "dcr", "erf", "fff", "gpr", "iiq", "kdc", "mef", "mos", "mrw",
    "nef", "nrw", "orf", "ori", "pef", "ptx", "raf", "raw", "rw2", "rwl", "sr2", "srf", "srw", "x3f", "braw",
];
/// Pictures that cameras write, and editors too.
const PICTURES: &[&str] = &["jpg", "jpeg", "jpe", "heic", "heif", "hif", "avif", "jxl", "dng", "insp"];
const FILMS: &[&str] =
    &["mp4", "mov", "m4v", "avi", "mts", "m2ts", "mpg", "mxf", "insv", "3gp", "r3d", "crm"];

/// A path in two: what it shares with the files that belong to it, folders included, and its ending.
pub fn split(path: &[u8]) -> (&[u8], &[u8]) {
    let start = path.iter().rposition(|byte| *byte == b'/').map_or(0, |at| at + 1);
    let name = &path[start..];
    let last = ending(name);
    let before = ending(&name[..last]);
    // What describes a photo may be called after all of its name: IMG_1.CR3.xmp.
    let cut = if last < name.len() && is_photo(&name[before..last]) { before } else { last };
    path.split_at(start + cut)
}

/// Pictures that editors and scanners write.
const EDITED: &[&str] = &["png", "tif", "tiff", "webp", "gif", "psd", "psb"];
const SIDECARS: &[&str] =
    &["xmp", "aae", "thm", "wav", "lrv", "dop", "pp3", "cos", "acr", "on1", "rmd", "sidecar"];

/// What a file is, the most original first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Rank {
    Raw,
    Photo,
    Video,
    Sidecar,
    Other,
}

impl Rank {
    pub fn of(path: &[u8]) -> Self {
        match &path[path.iter().rposition(|byte| *byte == b'.').unwrap_or(path.len())..] {
            _ if is_litter(path) => Self::Other,
            ending if is_raw(ending) || is_among(&["dng"], ending) => Self::Raw,
            ending if is_film(ending) => Self::Video,
            ending if is_photo(ending) || is_among(EDITED, ending) => Self::Photo,
            ending if is_among(SIDECARS, ending) => Self::Sidecar,
            _ => Self::Other,
        }
    }
}

/// Whether a Mac left this on a card: notes on another file, or what is in its bin. It is stored, and is no photo.
pub fn is_litter(path: &[u8]) -> bool {
    path.split(|byte| *byte == b'/').any(|name| name.starts_with(b"._") || name == b".Trashes")
}

/// The path of the SQLite database whose log this would be.
pub fn database_of(path: &[u8]) -> Option<&[u8]> {
    ["-wal", "-journal", "-shm"].into_iter().find_map(|end| path.strip_suffix(end.as_bytes()))
}

/// Whether a sidecar of this ending is a sound, picture or film of its own. Cameras write these once.
pub(super) fn is_recording(ending: &[u8]) -> bool {
    is_among(&["wav", "thm", "lrv"], ending)
}

/// Whether a file is known to be no picture and no recording. An unknown ending may be either.
pub(super) fn is_document(path: &[u8]) -> bool {
    let documents = [
        "txt", "md", "rtf", "csv", "json", "xml", "html", "plist", "ini", "log", "doc", "docx", "odt",
        "pages", "xls", "xlsx", "ods", "numbers",
    ];
    is_litter(path) || is_among(&documents, split(path).1)
}

pub(super) fn is_catalog(path: &[u8]) -> bool {
    is_among(&["lrcat", "cocatalogdb", "cosessiondb", "db", "sqlite"], split(path).1)
}

/// Whether a file of this ending is a photo or a film.
pub fn is_photo(ending: &[u8]) -> bool {
    is_raw(ending) || is_among(PICTURES, ending) || is_film(ending)
}

pub fn is_film(ending: &[u8]) -> bool {
    is_among(FILMS, ending)
}

/// Whether a file of this ending is a photo that nobody but a camera writes.
pub fn is_raw(ending: &[u8]) -> bool {
    is_among(RAWS, ending)
}

/// Whether an ending, with its dot, is one of these in any case.
pub fn is_among(endings: &[&str], ending: &[u8]) -> bool {
    let ending = ending.strip_prefix(b".").unwrap_or_default();
    endings.iter().any(|known| known.as_bytes().eq_ignore_ascii_case(ending))
}

/// Where the last ending of a name begins. A leading dot begins none, and neither does the number of `scan.0001`.
fn ending(name: &[u8]) -> usize {
    let dot =
        name.iter().rposition(|byte| *byte == b'.').filter(|at| *at > 0 && name.len() - at <= ENDING_MAX);
    dot.filter(|at| name[*at..].iter().any(u8::is_ascii_alphabetic)).unwrap_or(name.len())
}

/// A stem with a mark behind it, shortened so that any ending still fits, never inside a UTF-8 character.
pub fn with_mark(stem: &[u8], mark: &str) -> Vec<u8> {
    let start = stem.iter().rposition(|byte| *byte == b'/').map_or(0, |at| at + 1);
    let room = start + NAME_MAX - 2 * ENDING_MAX - mark.len();
    let inside = |at: usize| stem.get(at).is_some_and(|byte| byte & 0xc0 == 0x80);
    let end = (room.saturating_sub(3)..=room).rev().find(|at| !inside(*at)).unwrap_or(room);
    [&stem[..end.min(stem.len())], mark.as_bytes()].concat()
}

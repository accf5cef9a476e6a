//! The entry point for `tests/fuzz`.

use safelight_proto::id::{Hash, LibraryId};

use crate::access::{Address, Keys};
use crate::marker::Marker;
use crate::names::Name;
use crate::s3::xml;
use crate::tree::{BLOCK_BYTES, Tree};

/// Gives `bytes` to each parser of what people paste and what a bucket holds. Panics if one reads back other than it was written.
pub fn parse(bytes: &[u8]) {
    let text = String::from_utf8_lossy(bytes);
    let _ = xml::parse(&text).map(|root| root.millis("LastModified"));
    let _ = text.parse::<Keys>();
    Name::parse(&text);
    Tree::new(Hash::of(bytes), (bytes.len() / Hash::LEN) as u64 * BLOCK_BYTES, bytes);
    crate::records::split(LibraryId([7; 32]), bytes);
    if let Ok(address) = text.parse::<Address>() {
        assert_eq!(address.to_string().parse(), Ok(address));
    }
    if let Some(marker) = Marker::parse(bytes) {
        assert_eq!(Marker::parse(marker.text().as_bytes()), Some(marker));
    }
}

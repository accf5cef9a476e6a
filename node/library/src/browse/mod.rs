//! Looking through a library without reading its photos: what a studio derives from the catalogs, and keeps at hand.

pub mod album;
pub mod index;
pub(crate) mod old_sidecars;
pub mod preview;
pub mod search;
pub mod stream;
pub mod thumbnails;

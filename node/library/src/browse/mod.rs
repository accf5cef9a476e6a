//! Looking through a library without reading its photos: what a studio derives from the catalogs, and keeps at hand.

pub mod album;
pub mod index;
pub mod stream;
pub mod thumbnails;

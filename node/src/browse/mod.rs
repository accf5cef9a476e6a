//! Looking through a library without reading its photos: what a studio derives from the catalogs, and keeps at hand.

pub mod cache;
pub mod date;
pub mod groups;
pub mod index;
pub mod kind;
pub mod listing;
pub mod locate;
pub mod spelling;
pub mod thumbnails;

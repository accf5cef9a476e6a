//! Looking through a library without reading its photos: what a studio derives from the catalogs, and keeps at hand.

pub mod album;
pub mod cache;
pub mod custody;
pub mod date;
pub mod groups;
pub mod index;
pub mod kind;
pub mod listing;
pub mod locate;
pub mod places;
pub mod recent;
pub mod spelling;
pub mod stream;
pub mod thumbnails;
pub mod twins;
mod windows;

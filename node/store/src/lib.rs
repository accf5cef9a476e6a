pub mod catalogs;
pub mod db;
pub mod home;
pub mod keys;

pub use crate::db::identity::{Identity, KEYRING};
pub use crate::db::{Store, StoreError};

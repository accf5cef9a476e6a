//! The law of pictures, on drawn weeks in which names are used again, versions are thinned out and a bucket changes hands.
//!
//! All that was called safe comes back, also with `--latest`, and no file on disk gets another file's bytes. Only a later save
//! of the same file may stand in: of a picture one that shares most of its bytes, of a sidecar or catalog any. `--latest` may also
//! leave out an export that she has saved the same capture over.
//! Each story ends with a fire in the middle of an upload.

mod play;
mod story;
mod truth;

/// The seeds of every test run, one for each heir.
const KEPT_SEEDS: &str = "1,2";

#[test]
fn no_picture_is_lost_to_a_shared_name_or_a_fire_during_an_upload() {
    super::play_all(KEPT_SEEDS, play::play);
}

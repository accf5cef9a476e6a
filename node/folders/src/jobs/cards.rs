//! Tells the jobs on a card apart.

use super::shoots::Holder;

/// Photos that are this far apart may be of two jobs.
const GAP_MS: i64 = 4 * 3600 * 1000;

/// Divides photos, sorted by their times in milliseconds, at pauses of hours.
pub fn sessions<T>(photos: &[(i64, T)]) -> impl Iterator<Item = &[(i64, T)]> {
    photos.chunk_by(|earlier, later| later.0.saturating_sub(earlier.0) < GAP_MS)
}

/// Whether a file of a card stays out of `shoot`, given the shoots that hold it. A photo that `shoot` has is taken in again, which
/// verifies it. Many sidecars are equal, so they follow their photos wherever else they are.
pub fn is_of_another_shoot(holders: &[Holder], shoot: &str, is_photo: bool) -> bool {
    let is_own_photo = is_photo && holders.iter().any(|holder| holder.shoot == shoot);
    !is_own_photo && holders.iter().any(|holder| holder.is_readable)
}

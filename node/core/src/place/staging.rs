//! Where on a node the shards that it makes are written, until their own volumes have them.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use safelight_proto::id::VolumeId;

/// A studio keeps no more than this free for cards to pass through, in bytes.
const MAX_KEPT_FREE: u64 = 500_000_000_000;

/// The room that a studio with this capacity keeps free for the next cards, where the rule can be met without it.
pub fn kept_free(capacity: u64) -> u64 {
    MAX_KEPT_FREE.min(capacity / 3)
}

/// The volume that each shard is written to: the one that it is `wanted` on if that is among `room`, else the one with the fewest.
/// A shard that gets none is only hashed, and a node with room makes it later.
///
/// Beyond the first `needed`, shards for other nodes leave `spared` bytes untouched.
pub fn stage(
    wanted: &[VolumeId],
    shard_bytes: u64,
    room: impl IntoIterator<Item = (VolumeId, u64)>,
    needed: usize,
    spared: u64,
) -> Vec<Option<VolumeId>> {
    type Room = BTreeMap<VolumeId, (usize, u64)>;
    let mut room: Room = room.into_iter().map(|(id, left)| (id, (0, left))).collect();
    let put = |id: VolumeId, room: &mut Room| {
        let (shards, left) = room.get_mut(&id).filter(|(_, left)| *left >= shard_bytes)?;
        (*shards, *left) = (*shards + 1, *left - shard_bytes);
        Some(id)
    };
    let mut staged: Vec<_> = wanted.iter().map(|id| put(*id, &mut room)).collect();
    let mut made = staged.iter().flatten().count();
    for slot in staged.iter_mut().filter(|slot| slot.is_none()) {
        let left = room.values().fold(0u64, |sum, (_, left)| sum.saturating_add(*left));
        if made >= needed && left < spared.saturating_add(shard_bytes) {
            break;
        }
        let roomy = room.iter().filter(|(_, (_, left))| *left >= shard_bytes);
        let best = roomy.min_by_key(|(_, (shards, left))| (*shards, Reverse(*left))).map(|(id, _)| *id);
        *slot = best.and_then(|id| put(id, &mut room));
        made += usize::from(slot.is_some());
    }
    staged
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn its_own_shards_come_first_then_one_whole_copy_and_the_rest_from_room_to_spare() {
        let [own, a, b, c] = [1, 2, 3, 4].map(|number| VolumeId([number; 16]));
        let made = |room, spared| {
            stage(&[a, b, own, c], 10, [(own, room)], 2, spared)
                .iter()
                .map(Option::is_some)
                .collect::<Vec<_>>()
        };
        assert_eq!(made(40, 0), [true; 4]);
        assert_eq!(made(40, 10), [true, true, true, false]);
        assert_eq!(made(40, 99), [true, false, true, false]);
        assert_eq!(made(15, 0), [false, false, true, false]);
    }
}

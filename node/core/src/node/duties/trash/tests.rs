use safelight_proto::record::{self, Body};

use super::*;
use crate::node::state::testing::{Fixture, ROLL, STUDIO, shard, volume};
use crate::settings::Settings;

const QUARANTINE: u64 = 10_000;

/// A studio that holds a shard of the library's only roll, which was just deleted.
fn after_deletion(brake_percent: u8) -> Fixture {
    let mut node = Fixture::new(Settings { quarantine: QUARANTINE, brake_percent, ..Settings::default() });
    node.add_roll(STUDIO);
    node.change(|state| state.keep(vec![(volume(STUDIO), shard(0))]));
    node.receive(STUDIO, Body::Trash(record::Trash::new(ROLL, true, BTreeSet::new())));
    node
}

fn tick_after(millis: u64, node: &mut Fixture, trash: &mut Trash) -> Vec<Effect> {
    node.pass(millis);
    node.run(|cx| trash.tick(cx, &mut |_, _| Vec::new()))
}

#[test]
fn a_deleted_roll_is_freed_when_its_quarantine_ends() {
    let (mut node, mut trash) = (after_deletion(0), Trash::default());
    assert_eq!(tick_after(QUARANTINE - 1, &mut node, &mut trash), []);
    assert_eq!(tick_after(1, &mut node, &mut trash), [Effect::Unlink(volume(STUDIO), shard(0).hash)]);
    assert!(!node.state.manifest().is_held(&ROLL), "the holding is withdrawn in the same step");
    assert_eq!(tick_after(1, &mut node, &mut trash), []);
}

#[test]
fn nothing_is_freed_until_the_brake_is_released() {
    let (mut node, mut trash) = (after_deletion(5), Trash::default());
    assert_eq!(tick_after(2 * QUARANTINE, &mut node, &mut trash), []);
    node.change(|state| state.release_brake());
    assert_eq!(tick_after(1, &mut node, &mut trash), [Effect::Unlink(volume(STUDIO), shard(0).hash)]);
}

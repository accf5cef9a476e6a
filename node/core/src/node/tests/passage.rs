//! Shards that found no room on the studio are made where there is some.

use super::repair::is_safe;
use super::*;

#[test]
fn a_roll_of_which_only_one_copy_was_written_becomes_safe() {
    let mut world = three_sites();
    let Event::Stored { bodies, mut shards, catalog } = stored(50, 1) else { unreachable!("stored") };
    shards.truncate(2);
    world.tell(1, Event::Stored { bodies, shards, catalog });
    world.pass(60_000);
    assert!(is_safe(&world, 1, &RollId([50; 32])));
}

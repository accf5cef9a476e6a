//! Two studios, 1 and 4, delete and undelete files of one roll while they are out of touch.

use proptest::prelude::*;

use super::pack::{OLD, delete_more, library, second_studio, take_back};
use super::removal::remove;
use super::trash::hide;
use super::*;

const SECOND: u64 = 1_000;
const QUARANTINE: u64 = 60 * SECOND;

/// Both know that these files are deleted. Studio 4 is on the road.
fn apart(deleted: impl IntoIterator<Item = u32>) -> World {
    let mut world = library(QUARANTINE, 0);
    second_studio(&mut world);
    delete_more(&mut world, 1, OLD, deleted);
    world.part_from_all(4);
    world.pass(SECOND);
    world
}

fn meet(world: &mut World) {
    world.meet_all(4);
    world.pass(5 * SECOND);
}

#[track_caller]
fn assert_deleted(world: &World, nodes: &[u8], expected: impl IntoIterator<Item = u32>) {
    let expected = BTreeSet::from_iter(expected);
    for n in nodes {
        let manifest = world.node(*n).manifest();
        assert_eq!(manifest.deleted(manifest.body(&OLD).expect("known")), expected, "on node {n}");
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(32))]

    /// Studio 1 works on the even files, and studio 4 on the odd ones.
    #[test]
    fn every_file_ends_as_its_studio_left_it(
        mut deleted in prop::collection::btree_set(0u32..10, 0..10),
        trips in prop::collection::vec(prop::collection::vec(0u32..10, 1..8), 1..4),
    ) {
        let mut world = apart(deleted.clone());
        for files in trips {
            for file in files {
                let studio = if file % 2 == 0 { 1 } else { 4 };
                if deleted.remove(&file) {
                    take_back(&mut world, studio, OLD, [file]);
                } else {
                    deleted.insert(file);
                    delete_more(&mut world, studio, OLD, [file]);
                }
                world.pass(SECOND);
            }
            meet(&mut world);
            assert_deleted(&world, &[1, 2, 3, 4], deleted.clone());
            world.part_from_all(4);
        }
    }
}

#[test]
fn an_undelete_outlives_the_deletion_of_all_the_rest_unless_that_is_erased() {
    for (away, first_deleted) in [(SECOND, 1), (3 * QUARANTINE, 0)] {
        let mut world = apart([0]);
        take_back(&mut world, 4, OLD, [0]);
        world.pass(SECOND);
        delete_more(&mut world, 1, OLD, 1..10);
        world.pass(away);
        meet(&mut world);
        assert_deleted(&world, &[1, 2, 3, 4], first_deleted..10);
    }
}

#[test]
fn an_undelete_by_an_earlier_version_is_not_merged_away() {
    let mut world = apart([0, 1]);
    hide(&mut world, 4, OLD, [1]);
    meet(&mut world);
    assert_deleted(&world, &[1, 4], [1]);
    delete_more(&mut world, 4, OLD, [2]);
    world.pass(5 * SECOND);
    assert_deleted(&world, &[1, 4], [1, 2]);
}

#[test]
fn removing_a_studio_undoes_its_deletions_after_they_were_merged() {
    for order in [[1, 4], [4, 1]] {
        let mut world = apart([0]);
        for studio in order {
            delete_more(&mut world, studio, OLD, if studio == 1 { 1..2 } else { 2..10 });
            world.pass(SECOND);
        }
        meet(&mut world);
        assert_deleted(&world, &[1, 2, 3], 0..10);
        world.tell(1, remove(4, true));
        world.pass(5 * SECOND);
        assert_deleted(&world, &[1, 2, 3], [0, 1]);
    }
}

#[test]
fn removing_a_studio_undoes_its_deletions_after_the_owner_deleted_more() {
    let mut world = apart([0]);
    delete_more(&mut world, 4, OLD, 3..8);
    meet(&mut world);
    delete_more(&mut world, 1, OLD, [1]);
    delete_more(&mut world, 1, OLD, [2]);
    world.tell(1, remove(4, true));
    world.pass(5 * SECOND);
    assert_deleted(&world, &[1, 2, 3], 0..3);
}

#[test]
fn removing_a_studio_undoes_its_deletion_of_what_it_had_taken_back() {
    let mut world = apart(0..10);
    take_back(&mut world, 4, OLD, 1..10);
    delete_more(&mut world, 4, OLD, 1..10);
    meet(&mut world);
    world.tell(1, remove(4, true));
    world.pass(5 * SECOND);
    assert_deleted(&world, &[1, 2, 3], [0]);
}

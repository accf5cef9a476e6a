//! Literal copies: of a shoot that was there, of a further card, and of what another shoot refers to.

use rand_chacha::ChaCha20Rng;
use rand_core::SeedableRng;

use super::repair::newcomer;
use super::*;
use crate::place::evaluate;
use crate::seal::{ReadingKey, seal_text};

/// An ingest at node `n`, coded 2 of 4, as a roll of `shoot` that refers to `others`.
fn taken_in(world: &mut World, n: u8, seed: u8, staged: u8, shoot: u8, others: &[RollId]) -> RollId {
    let mut event = stored(seed, staged);
    if let Event::Stored { bodies, .. } = &mut event {
        let Body::Roll(roll) = &mut bodies[0] else { unreachable!("a roll comes first") };
        (roll.shoot, roll.references) = (ShootId([shoot; 16]), others.iter().copied().collect());
    }
    world.tell(n, event);
    RollId([seed; 32])
}

fn ask_for_copies(world: &mut World, shoot: Option<u8>) {
    let rule = "3-2-1 full".parse().expect("a rule");
    let shoot = shoot.map(|shoot| ShootId([shoot; 16]));
    world.tell(1, Event::Say(vec![Body::Rule(RuleInfo { shoot, rule })]));
}

fn has_copies(world: &World, n: u8, shoot: u8) -> bool {
    let (node, shoot) = (world.node(n), ShootId([shoot; 16]));
    let rule = node.manifest().rule(Some(shoot));
    assert!(rule.full);
    evaluate(&node.topology(), &rule, &node.rolls_with_references(&[shoot].into())).met()
}

#[test]
fn a_shoot_that_was_there_and_further_cards_get_their_copies() {
    let mut world = three_sites();
    newcomer(&mut world, 4, 5, Media::Nas, "office");
    for seed in 160..163 {
        taken_in(&mut world, 1, seed, 1, 1, &[]);
    }
    world.pass(20_000);
    ask_for_copies(&mut world, None);
    assert!(!has_copies(&world, 1, 1));
    world.pass(60_000);
    assert!((1..=4).all(|n| has_copies(&world, n, 1)), "as all see it");
    // Another card is taken in by a vault that knows nothing of copies.
    taken_in(&mut world, 2, 163, 3, 1, &[]);
    world.pass(60_000);
    assert!((1..=4).all(|n| has_copies(&world, n, 1)));
    let made = world.observer.made.len();
    world.pass(700_000);
    assert_eq!(
        (world.observer.made.len(), world.node(1).repairs_waiting().count()),
        (made, 0),
        "it comes to rest"
    );
}

#[test]
fn what_a_shoot_refers_to_joins_its_copies() {
    let mut world = three_sites();
    newcomer(&mut world, 4, 5, Media::Nas, "office");
    let old = taken_in(&mut world, 1, 170, 1, 1, &[]);
    taken_in(&mut world, 1, 171, 1, 1, &[]);
    world.pass(20_000);
    taken_in(&mut world, 1, 172, 1, 2, &[old]);
    ask_for_copies(&mut world, Some(2));
    world.pass(60_000);
    assert!(has_copies(&world, 1, 2) && has_copies(&world, 3, 2));
    let (_, other) = world.node(1).manifest().laid_out(&RollId([171; 32])).expect("laid out");
    assert_eq!(other.coding, CodingId([171; 16]), "the rest of the old shoot is left as it was");
}

#[test]
fn two_ids_of_one_name_are_one_shoot_to_a_studio() {
    let mut world = three_sites();
    newcomer(&mut world, 4, 5, Media::Nas, "office");
    let key = ReadingKey::from_secret(&[5; 32]);
    world.node_mut(1).state.set_reading_key([5; 32]);
    let mut random = ChaCha20Rng::from_seed([9; 32]);
    let mut named = |world: &mut World, n: u8, seed: u8, staged: u8, shoot: u8| {
        let mut event = stored(seed, staged);
        if let Event::Stored { bodies, .. } = &mut event {
            let Body::Roll(roll) = &mut bodies[0] else { unreachable!("a roll comes first") };
            let name = seal_text(&key.public(), library(), "shoot name", "Wedding", &mut random);
            (roll.shoot, roll.shoot_name) = (ShootId([shoot; 16]), name.expect("it is short"));
        }
        world.tell(n, event);
    };
    named(&mut world, 1, 180, 1, 1);
    ask_for_copies(&mut world, Some(1));
    world.pass(30_000);
    // A vault cannot read that there is such a shoot, and gives the name another id.
    named(&mut world, 2, 181, 3, 2);
    world.pass(60_000);
    assert!(has_copies(&world, 3, 2), "its rule holds for that, too, and vaults know");
    let both: BTreeSet<ShootId> = [ShootId([1; 16]), ShootId([2; 16])].into();
    let node = world.node(1);
    let rule = node.manifest().rule(Some(ShootId([1; 16])));
    assert!(
        evaluate(&node.topology(), &rule, &node.rolls_with_references(&both)).met(),
        "on the same drives"
    );
}

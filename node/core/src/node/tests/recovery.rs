//! With the phrase and one vault everything comes back, whatever a thief at the only studio has said meanwhile.

use safelight_proto::record::{Adopt, Remove, Trash};

use super::trash::configure;
use super::*;

const SECOND: u64 = 1_000;

fn by_authority(body: Body) -> Record {
    Record::sign(library(), Hlc(3), body, &key(AUTHORITY))
}

fn admit(n: u8, role: Role, place: &str) -> Record {
    by_authority(Body::Admit(Admit { node: id(n), role, site: site(place) }))
}

/// Node 5 comes to the door of node `at` with the authority's admission, and `more` to tell.
fn come(world: &mut World, at: u8, more: &[Record]) -> Vec<Record> {
    let admission = admit(5, Role::Studio, "new studio");
    let request = JoinRequest {
        library: library(),
        proof: Proof::Admit(admission.bytes.to_vec()),
        site: site("new studio"),
        name: "studio-2".into(),
        comparison: Comparison::Open,
        records: more.iter().map(|record| record.bytes.to_vec()).collect(),
    };
    world.tell(at, Event::Join { from: id(5), request, token: Token(1) });
    match world.seen(at).replies.last() {
        Some(JoinReply::Welcome { records, .. }) => {
            records.iter().map(|bytes| Record::parse(library(), bytes).expect("records")).collect()
        }
        other => panic!("{other:?}"),
    }
}

/// A thief at the studio removes both vaults, and they know it.
fn shut_out(world: &mut World) {
    for vault in [2, 3] {
        world.tell(1, Event::Say(vec![Body::Remove(Remove { node: id(vault) })]));
        world.pass(SECOND);
        let known = world.record_bytes(1);
        world.tell(vault, Event::Told(known));
        assert!(world.node(vault).is_removed());
    }
}

/// A new studio, 5, with the phrase, by way of vault 2; then it shuts out the thief.
fn recover(world: &mut World) {
    let told = come(world, 2, &[]);
    assert!(
        told.iter().any(|r| matches!(&r.body, Body::Remove(remove) if remove.node == id(2))),
        "it is shown why"
    );
    let delegate = by_authority(Body::Delegate(Delegate { node: id(5) }));
    let own = [founding(5), vec![admit(5, Role::Studio, "new studio"), delegate]].concat();
    let back = admit(2, Role::Vault, "friend");
    let told = come(world, 2, &[own.clone(), vec![back.clone()]].concat());
    assert!(world.node(2).belongs());
    world.add(5, [own, told, vec![back]].concat());
    world.meet(5, 2);
    world.pass(5 * SECOND);
    let thief = Event::Remove {
        node: id(1),
        authority: Some(Box::new(key(AUTHORITY))),
        confirmed: Confirmed::default(),
    };
    world.tell(5, thief);
    world.pass(5 * SECOND);
    // Vault 3 takes itself for removed until somebody comes to its door.
    let request = world.node(5).knock(&id(3)).expect("it belongs");
    world.tell(3, Event::Join { from: id(5), request, token: Token(2) });
    assert!(world.node(3).belongs(), "who had removed it was removed");
    world.meet(5, 3);
    world.meet(2, 3);
    world.pass(60 * SECOND);
}

#[test]
fn vaults_that_a_thief_removed_are_let_in_again() {
    let mut world = three_sites();
    let roll = ingested(&mut world, 1, 90, 1);
    world.pass(10 * SECOND);
    shut_out(&mut world);
    recover(&mut world);
    for node in [2, 3, 5] {
        let members = world.node(node).manifest().members();
        assert!([2, 3, 5].iter().all(|n| members.get(&id(*n)).is_some()), "at {node}");
        assert!(members.get(&id(1)).is_none(), "at {node}");
    }
    let manifest = world.node(5).manifest();
    let held = manifest.holdings(&roll);
    let volumes: BTreeSet<VolumeId> = held.values().flat_map(|held| held.keys().copied()).collect();
    assert!(volumes.is_superset(&[volume(3), volume(4)].into()), "what they hold is known again: {held:?}");
    assert_eq!(manifest.members().get(&id(2)).map(|member| member.role), Some(Role::Vault));
}

#[test]
fn what_the_phrase_says_no_studio_outdoes() {
    let mut world = three_sites();
    let friend = admit(2, Role::Vault, "friend");
    world.tell(1, Event::Gossip { bytes: friend.bytes.to_vec(), token: Token(0) });
    world.tell(1, Event::Say(vec![Body::Remove(Remove { node: id(2) })]));
    world.pass(5 * SECOND);
    assert!(world.node(3).manifest().members().get(&id(2)).is_some(), "a delegate's word does not");
    let authority = Some(Box::new(key(AUTHORITY)));
    world.tell(1, Event::Remove { node: id(2), authority, confirmed: Confirmed::default() });
    world.pass(30 * SECOND);
    assert!(world.node(3).manifest().members().get(&id(2)).is_none(), "its own does");
}

#[test]
fn a_roll_whose_record_a_thief_changed_is_what_it_was() {
    changed_and_put_right(|bodies| bodies);
}

#[test]
fn nor_does_he_get_round_the_witnesses_by_an_adoption() {
    changed_and_put_right(|bodies| {
        let records = bodies.into_iter().map(|body| Record::sign(library(), Hlc(1 << 60), body, &key(1)));
        Adopt::of(records).into_iter().map(Body::Adopt).collect()
    });
}

/// The thief says both records of a roll anew, in whatever form.
fn changed_and_put_right(form: impl Fn(Vec<Body>) -> Vec<Body>) {
    let mut world = three_sites();
    configure(&mut world, 20 * SECOND, 5);
    let roll = ingested(&mut world, 1, 90, 1);
    world.pass(10 * SECOND);
    let manifest = world.node(3).manifest();
    let (before, _) = manifest.roll(&roll).expect("known");
    let (before, codings) =
        (before.clone(), manifest.codings(&roll).into_values().cloned().collect::<Vec<_>>());
    let garbled = Roll { wrapped_key: [9; 80], sealed_hash: Hash([9; 32]), ..before.clone() };
    let shards = (0..4u8).map(|n| Hash([n; 32])).collect();
    let coding = Coding { shards, ..codings[0].clone() };
    world.tell(1, Event::Say(form(vec![Body::from(garbled.clone()), Body::Coding(coding)])));
    world.pass(5 * SECOND);
    assert_eq!(
        world.node(2).manifest().roll(&roll).map(|(body, _)| body),
        Some(&garbled),
        "a studio's word stands"
    );
    shut_out(&mut world);
    recover(&mut world);
    for node in [2, 3, 5] {
        let manifest = world.node(node).manifest();
        assert_eq!(manifest.roll(&roll).map(|(body, _)| body), Some(&before), "at {node}");
        let now: Vec<Coding> = manifest.codings(&roll).into_values().cloned().collect();
        assert_eq!(now, codings, "at {node}");
        // Vaults have said it, and it is still a studio's: it is in nobody's inbox.
        assert_eq!((manifest.taken_in_by(&roll), manifest.unaccepted_from(&roll)), (Some(id(5)), None));
    }
    // Nor can a vault change it now, though the author is gone.
    world.tell(3, Event::Say(vec![Body::from(garbled)]));
    world.pass(5 * SECOND);
    for node in [2, 3, 5] {
        assert_eq!(world.node(node).manifest().roll(&roll).map(|(body, _)| body), Some(&before), "at {node}");
    }
}

#[test]
fn what_a_thief_deleted_is_back_and_what_he_let_in_is_shown() {
    let mut world = three_sites();
    let roll = ingested(&mut world, 1, 90, 1);
    world.pass(10 * SECOND);
    let strange = Body::Admit(Admit { node: id(7), role: Role::Vault, site: site("nowhere") });
    let trash = Body::Trash(Trash::new(roll, true, BTreeSet::new()));
    world.tell(1, Event::Say(vec![trash, strange]));
    world.pass(2 * SECOND);
    shut_out(&mut world);
    recover(&mut world);
    assert!(!world.node(5).is_dead(&roll) && !world.node(2).is_dead(&roll));
    assert!(
        world.node(5).manifest().members().get(&id(7)).is_some(),
        "who was let in stays unless people say no"
    );
    let confirmed = Confirmed { strangers: [id(7)].into(), deletions: false };
    world.tell(5, Event::Remove { node: id(7), authority: None, confirmed });
    world.pass(5 * SECOND);
    assert!(world.node(2).manifest().members().get(&id(7)).is_none());
}

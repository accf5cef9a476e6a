//! Vaults that only a removed studio had admitted.

use safelight_proto::limit;
use safelight_proto::record::Key;

use super::removal::{forge, remove, studios, with_second_studio};
use super::*;

fn admit(n: u8) -> Body {
    Body::Admit(Admit { node: id(n), role: Role::Vault, site: site("attic") })
}

fn announce(name: &str) -> Event {
    Event::Say(vec![Body::from(NodeInfo { name: name.into(), ..NodeInfo::default() })])
}

/// Three studios and vault 4, which studio 3 admits while studio 1 is out of touch.
fn with_unheard_vault() -> World {
    let mut world = studios();
    world.part(1, 2);
    world.part(1, 3);
    world.tell(3, Event::Say(vec![admit(4)]));
    let known = world.records(3);
    world.add(4, known);
    world.tell(2, announce("desk"));
    world.tell(4, announce("attic"));
    world.tell(4, Event::Say(vec![volume_info(4, Media::Nas)]));
    world
}

/// Node `n` calls vault 2 with the admission of `admitted` by `inviter`, and is refused.
fn call(world: &mut World, n: u8, admitted: u8, inviter: u8) {
    let admission = Record::sign(library(), Hlc(2), admit(admitted), &key(inviter));
    let usual = world.node(3).knock(&id(2)).expect("it is a member");
    let request =
        JoinRequest { proof: Proof::Admit(admission.bytes.to_vec()), name: "attic".into(), ..usual };
    world.tell(2, Event::Join { from: id(n), request, token: Token(1) });
    assert!(matches!(world.seen(2).replies.last(), Some(JoinReply::Refused(_))));
    world.pass(2_000);
}

/// Three sites, whose second studio 5 was removed.
fn after_a_theft() -> World {
    let mut world = with_second_studio();
    world.tell(2, announce("friend"));
    world.tell(1, remove(5, true));
    world.pass(30_000);
    world
}

#[test]
fn a_cut_off_vault_that_calls_any_member_is_named_until_it_is_removed() {
    let mut world = after_a_theft();
    call(&mut world, 6, 6, 7);
    call(&mut world, 6, 4, 5);
    assert!(world.node(1).manifest().cut_off().is_empty(), "neither admission was ever worth anything");

    call(&mut world, 4, 4, 5);
    world.restart(2);
    world.tell(2, announce("friend"));
    world.meet(1, 2);
    world.pass(2_000);
    assert_eq!(world.node(1).manifest().cut_off(), [(id(4), "attic")].into());
    world.tell(1, remove(4, false));
    world.pass(30_000);
    assert!([1, 2].iter().all(|n| world.node(*n).manifest().cut_off().is_empty()));
}

#[test]
fn a_thiefs_vaults_neither_crowd_out_an_earlier_one_nor_cause_endless_records() {
    let mut world = after_a_theft();
    call(&mut world, 4, 4, 5);
    (20..).take(limit::CUT_OFF_VAULTS).for_each(|n| call(&mut world, n, n, 5));
    let report = |world: &World| world.node(1).manifest().get(&Key::Node(id(2))).map(|entry| entry.id);
    let before = report(&world);
    [4, 60, 61].into_iter().for_each(|n| call(&mut world, n, n, 5));
    assert_eq!(report(&world), before);
    let named = world.node(1).manifest().cut_off();
    assert!(named.len() == limit::CUT_OFF_VAULTS && named.contains_key(&id(4)));
}

#[test]
fn a_vault_that_only_a_studio_apart_knew_is_cut_off_until_it_is_let_in_again() {
    let mut world = with_unheard_vault();
    world.meet(3, 4);
    world.meet(2, 4);
    world.pass(2_000);
    assert!(world.node(2).manifest().cut_off().is_empty());
    assert_eq!(world.node(2).manifest().host_of(&volume(4)), Some(id(4)));
    world.tell(1, remove(3, true));
    world.meet(1, 2);
    world.pass(30_000);
    assert_eq!(world.node(2).condition(&id(4)), None, "a thief may have let it in");
    assert_eq!(world.node(2).manifest().cut_off(), [(id(4), "attic")].into());
    assert_eq!(world.node(1).manifest().cut_off(), [(id(4), "attic")].into(), "the other studio reports it");
    let published = world.observer.published;
    world.meet(3, 4);
    let known = world.record_bytes(2);
    world.tell(4, Event::Told(known));
    assert!(!world.node(4).belongs() && !world.node(4).is_removed());
    for _ in 0..10 {
        world.tell(4, Event::Say(vec![volume_info(5, Media::Usb)]));
    }
    assert_eq!(world.observer.published, published, "a stranger says nothing, or it would say it for ever");
    world.restart(2);
    assert_eq!(world.node(2).manifest().cut_off().len(), 1);
    world.meet(1, 2);
    world.tell(1, Event::Say(vec![admit(4)]));
    world.pass(30_000);
    assert!(world.node(2).manifest().cut_off().is_empty());
    assert_eq!(world.node(2).manifest().host_of(&volume(4)), Some(id(4)), "what it said stands again");
}

#[test]
fn what_a_vault_took_in_stays_when_it_is_cut_off() {
    let mut world = with_unheard_vault();
    world.tell(4, Event::VolumeOpened { volume: volume(4), shards: vec![] });
    let roll = ingested(&mut world, 4, 50, 4);
    world.pass(2_000);
    world.meet(2, 4);
    world.pass(10_000);
    assert!(world.node(2).manifest().roll(&roll).is_some());

    world.tell(1, remove(3, true));
    world.meet(1, 2);
    world.pass(30_000);
    let backdated = forge(&mut world, 4, 51, Hlc(3), 2, 1);
    for n in [1, 2] {
        world.restart(n);
        let manifest = world.node(n).manifest();
        assert!(manifest.members().get(&id(4)).is_none() && manifest.roll(&backdated).is_none());
        assert_eq!(manifest.roll(&roll).map(|(_, author)| author), Some(id(4)), "at {n}");
        assert!(!manifest.codings(&roll).is_empty());
        assert_eq!(manifest.unaccepted_from(&roll), Some(id(4)), "it is still a vault's");
    }
}

#[test]
fn a_vault_gets_in_by_a_studio_that_nobody_else_heard_of_unless_that_was_removed() {
    for was_removed in [false, true] {
        let mut world = three_sites();
        let say = |by, body| Record::sign(library(), Hlc(2), body, &key(by));
        let mut records = founding(1);
        records.extend([
            say(AUTHORITY, Body::Admit(Admit { node: id(5), role: Role::Studio, site: site("home") })),
            say(AUTHORITY, Body::Delegate(Delegate { node: id(5) })),
            say(5, admit(4)),
        ]);
        world.add(4, records);
        let request = world.node(4).knock(&id(1)).expect("it takes itself for a member");
        if was_removed {
            world.tell(1, remove(5, true));
        }
        world.tell(1, Event::Join { from: id(4), request, token: Token(1) });
        let is_welcome = matches!(world.seen(1).replies.last(), Some(JoinReply::Welcome { .. }));
        assert_eq!(is_welcome, !was_removed);
        assert_eq!(world.node(1).manifest().members().get(&id(4)).is_some(), !was_removed);
    }
}

#[test]
fn a_vault_that_never_calls_is_named_if_any_member_saw_its_admission() {
    let admission = Record::sign(library(), Hlc(2), admit(4), &key(5));
    for is_seen_before_the_removal in [true, false] {
        let mut world = with_second_studio();
        world.tell(2, announce("friend"));
        world.part_from_all(5);
        world.part_from_all(2);
        if is_seen_before_the_removal {
            world.tell(2, Event::Told(vec![admission.bytes.to_vec()]));
        }
        world.tell(1, remove(5, true));
        world.meet(1, 2);
        world.pass(30_000);
        if !is_seen_before_the_removal {
            world.tell(2, Event::Told(vec![admission.bytes.to_vec()]));
            world.pass(2_000);
        }
        world.restart(1);
        world.restart(2);
        assert_eq!(world.node(1).manifest().cut_off(), [(id(4), "attic")].into());
        world.tell(1, remove(4, false));
        assert!(world.node(1).manifest().cut_off().is_empty());
    }
}

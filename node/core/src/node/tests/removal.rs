//! Removal: what a stolen machine said before stays as far as it is worth keeping, and what it says later is nothing.

use safelight_proto::record::{Adopt, Remove, Trash};

use super::*;
use crate::manifest::GIVEN_UP;
use crate::node::Condition;

pub(super) fn remove(n: u8, with_phrase: bool) -> Event {
    let authority = with_phrase.then(|| Box::new(key(AUTHORITY)));
    Event::Remove { node: id(n), authority, confirmed: Confirmed::default() }
}

/// Studios 1 to 3, each with a volume of its own number, all connected.
pub(super) fn studios() -> World {
    let mut world = World::default();
    let say = |body| Record::sign(library(), Hlc(2), body, &key(AUTHORITY));
    let mut records = founding(1);
    for n in [2, 3] {
        records.push(say(Body::Admit(Admit { node: id(n), role: Role::Studio, site: site("home") })));
        records.push(say(Body::Delegate(Delegate { node: id(n) })));
    }
    for n in 1..=3 {
        world.add(n, records.clone());
        world.tell(n, Event::Say(vec![volume_info(n, Media::Ssd)]));
        world.tell(n, Event::VolumeOpened { volume: volume(n), shards: vec![] });
        world.tell(n, Event::Tick);
    }
    for (a, b) in [(1, 2), (1, 3), (2, 3)] {
        world.meet(a, b);
    }
    world.pass(2_000);
    world
}

/// A roll that node `n` says at `at`, sent by whom ever to node `to`, in every way there is.
pub(super) fn forge(world: &mut World, n: u8, seed: u8, at: Hlc, to: u8, by: u8) -> RollId {
    let roll = RollId([seed; 32]);
    let record = Record::sign(library(), at, ingested_body(roll, seed), &key(n));
    world.tell(to, Event::Gossip { bytes: record.bytes.to_vec(), token: Token(0) });
    let request = Request::Push(vec![record.bytes.to_vec()]);
    world.tell(to, Event::Asked { from: id(by), request, token: Token(0) });
    roll
}

fn alike(world: &World, a: u8, b: u8) -> bool {
    world.node(a).manifest().ids() == world.node(b).manifest().ids()
}

#[test]
fn a_removed_vault_counts_nowhere_and_says_nothing_any_more() {
    let mut world = three_sites();
    let roll = ingested(&mut world, 1, 50, 1);
    let theirs = ingested(&mut world, 2, 51, 3);
    world.pass(10_000);
    assert!(world.node(3).manifest().believed(&roll, &volume(3)));
    world.tell(1, remove(2, false));
    world.pass(3_000);
    for n in [1, 3] {
        let node = world.node(n);
        assert_eq!(node.condition(&id(2)), None);
        assert!(!node.connected().contains(&id(2)), "at {n}");
        assert_eq!(node.manifest().host_of(&volume(3)), None);
        let held = node.manifest().holdings(&roll);
        assert!(held.values().all(|held| !held.contains_key(&volume(3))));
        assert_eq!(node.manifest().roll(&theirs).map(|(_, author)| author), Some(id(2)), "its roll stays");
        assert!(node.manifest().codings(&theirs).len() == 1 && node.manifest().layout(&theirs).is_some());
    }
    let before = world.node(1).manifest().ids().clone();
    world.tell(2, Event::Say(vec![volume_info(9, Media::Ssd)]));
    ingested(&mut world, 2, 52, 3);
    world.pass(30_000);
    assert!(world.node(1).manifest().roll(&RollId([52; 32])).is_none());
    assert!(world.node(3).manifest().volume(&volume(9)).is_none());
    assert!(before.iter().all(|id| world.node(3).manifest().ids().contains(id)));
    for n in [1, 3] {
        world.restart(n);
        assert_eq!(world.node(n).condition(&id(2)), None);
        assert!(world.node(n).manifest().roll(&theirs).is_some());
    }
    world.tell(1, join(2, [2; 16]));
    let reply = world.seen(1).replies.last();
    assert!(matches!(reply, Some(JoinReply::Refused(why)) if why.contains("new data folder")), "{reply:?}");
}

#[test]
fn a_studio_adopts_by_itself_what_it_had_when_the_removal_came_and_nothing_later() {
    let mut world = studios();
    world.part(1, 2);
    world.part(1, 3);
    let theirs = ingested(&mut world, 3, 60, 3);
    world.pass(2_000);
    assert!(
        world.node(2).manifest().roll(&theirs).is_some() && world.node(1).manifest().roll(&theirs).is_none()
    );
    world.tell(1, remove(3, true));
    assert_eq!(world.node(1).condition(&id(3)), None);
    world.meet(1, 2);
    world.pass(30_000);
    for n in [1, 2] {
        let manifest = world.node(n).manifest();
        assert_eq!(manifest.roll(&theirs).map(|(_, author)| author), Some(id(3)), "at {n}");
        assert_eq!(manifest.codings(&theirs).len(), 1);
        assert_eq!(world.node(n).condition(&id(3)), None);
        assert_eq!(manifest.host_of(&volume(3)), None, "what it holds counts nowhere");
    }
    assert!(alike(&world, 1, 2));

    for (to, by) in [(1, 2), (2, 1), (2, 3)] {
        let late = forge(&mut world, 3, 61, Hlc(7), to, by);
        assert!(world.node(to).manifest().roll(&late).is_none(), "dated back, and sent by {by}");
    }
    world.restart(2);
    world.meet(1, 2);
    world.pass(30_000);
    assert!(world.node(2).manifest().roll(&RollId([61; 32])).is_none());
    assert!(world.node(2).manifest().roll(&theirs).is_some());
    assert!(alike(&world, 1, 2));
}

#[test]
fn what_a_removed_studio_had_taken_back_from_the_trash_stays() {
    let mut world = studios();
    let roll = ingested(&mut world, 1, 60, 1);
    let trash = |all, hidden| Event::Say(vec![Body::Trash(Trash::new(roll, all, hidden))]);
    world.pass(2_000);
    world.tell(1, trash(true, BTreeSet::new()));
    world.pass(2_000);
    world.tell(3, trash(false, BTreeSet::new()));
    world.pass(2_000);
    assert!(!world.node(1).is_dead(&roll));
    world.tell(1, remove(3, true));
    world.pass(30_000);
    assert!([1, 2].iter().all(|n| !world.node(*n).is_dead(&roll)), "it would go after the quarantine");
}

#[test]
fn what_only_the_removed_machine_still_has_stays_deleted() {
    let mut world = studios();
    let roll = ingested(&mut world, 3, 60, 3);
    // The others' quarantine is long over before its own is.
    let settings = Settings { quarantine: 1_000, brake_percent: 0, ..Settings::default() };
    [1, 2].into_iter().for_each(|n| world.tell(n, Event::Configure(settings)));
    world.tell(3, Event::Say(vec![Body::Trash(Trash::new(roll, true, BTreeSet::new()))]));
    world.pass(120_000);
    let held = world.node(1).manifest().holdings(&roll);
    assert!(held.values().all(|held| held.keys().eq([&volume(3)])), "{held:?}");
    world.tell(1, remove(3, true));
    world.pass(2_000);
    assert!(world.node(1).is_dead(&roll), "else it would be back as lost");
}

#[test]
fn a_thiefs_deletion_is_undone_although_the_drives_that_have_the_roll_are_unplugged() {
    for (absent, stays_deleted) in [(5_000, false), (GIVEN_UP, true)] {
        let mut world = studios();
        let roll = ingested(&mut world, 3, 60, 3);
        world.pass(30_000);
        world.tell(3, Event::Say(vec![Body::Trash(Trash::new(roll, true, BTreeSet::new()))]));
        for n in [1, 2] {
            let info = world.node(n).manifest().volume(&volume(n)).expect("known").1.clone();
            world.tell(n, Event::Say(vec![Body::from(VolumeInfo { absent, ..info })]));
        }
        world.pass(2_000);
        world.tell(1, remove(3, true));
        world.pass(2_000);
        assert_eq!(world.node(1).is_dead(&roll), stays_deleted, "absent since {absent}");
    }
}

#[test]
fn a_thiefs_deletion_is_undone_although_the_shards_of_the_roll_are_unreadable() {
    let mut world = studios();
    let roll = ingested(&mut world, 3, 60, 3);
    world.pass(30_000);
    world.tell(3, Event::Say(vec![Body::Trash(Trash::new(roll, true, BTreeSet::new()))]));
    world.pass(2_000);
    world.part_from_all(3);
    for n in [1, 2] {
        let hashes = world.node(n).ledger()[&volume(n)].keys().copied().collect();
        world.tell(n, Event::ShardsUnreadable { volume: volume(n), hashes });
        let info = world.node(n).manifest().volume(&volume(n)).expect("known").1.clone();
        let fault = Some(record::VolumeFault::ReadDenied);
        world.tell(n, Event::Say(vec![Body::from(VolumeInfo { fault, ..info })]));
    }
    world.tell(1, remove(3, true));
    world.pass(2_000);
    assert!(!world.node(1).is_dead(&roll));
}

/// Lets in studio 5, which has no volume, beside the three sites. It meets studio 1 and vault 2.
pub(super) fn with_second_studio() -> World {
    let mut world = three_sites();
    let say = |body| Record::sign(library(), Hlc(2), body, &key(AUTHORITY));
    let records = [
        founding(1),
        vec![
            say(Body::Admit(Admit { node: id(5), role: Role::Studio, site: site("home") })),
            say(Body::Delegate(Delegate { node: id(5) })),
        ],
    ];
    let records = records.concat();
    let bytes = records.iter().map(|record| record.bytes.to_vec()).collect();
    world.tell(1, Event::Asked { from: id(2), request: Request::Push(bytes), token: Token(0) });
    world.pass(2_000);
    world.add(5, records);
    world.meet(1, 5);
    world.meet(2, 5);
    world
}

#[test]
fn a_deletion_is_undone_by_what_the_vaults_hold_that_the_thief_shut_out() {
    for strangers in [BTreeSet::new(), BTreeSet::from([id(2), id(3)])] {
        let mut world = with_second_studio();
        let roll = ingested(&mut world, 1, 50, 1);
        world.pass(30_000);
        world.tell(1, Event::Say(vec![Body::Trash(Trash::new(roll, true, BTreeSet::new()))]));
        [2, 3].into_iter().for_each(|vault| world.tell(1, remove(vault, false)));
        world.pass(30_000);
        assert!(world.node(5).is_dead(&roll) && world.node(5).condition(&id(3)).is_none());
        let stays_deleted = !strangers.is_empty();
        let confirmed = Confirmed { strangers, ..Confirmed::default() };
        world.tell(5, Event::Remove { node: id(1), authority: Some(Box::new(key(AUTHORITY))), confirmed });
        world.pass(2_000);
        assert_eq!(world.node(5).is_dead(&roll), stays_deleted);
    }
}

#[test]
fn members_that_the_stolen_studio_had_let_in_go_on_undisturbed() {
    // Vault 3 does not meet the other studio: it hears of everything from vault 2.
    let mut world = with_second_studio();
    let roll = ingested(&mut world, 1, 50, 1);
    world.pass(30_000);
    assert!(world.node(5).manifest().roll(&roll).is_some());
    world.tell(5, remove(1, true));
    world.pass(2_000);
    for n in [2, 3, 5] {
        let node = world.node(n);
        assert_eq!(node.condition(&id(1)), None, "at {n}");
        assert!(node.condition(&id(2)).is_some() && node.condition(&id(3)).is_some(), "at {n}");
        assert!(node.manifest().claim(&roll, &volume(3)).is_some(), "what they hold is known");
    }
    assert!(world.node(3).connected().contains(&id(2)) && world.node(2).connected().contains(&id(3)));
    world.pass(30_000);
    assert!(world.node(3).manifest().believed(&roll, &volume(3)), "it is proven anew");
    assert!(alike(&world, 2, 3) && alike(&world, 2, 5));
    assert_eq!(world.node(5).condition(&id(2)), Some(Condition::Online));
}

#[test]
fn a_node_that_hears_of_its_own_removal_falls_silent() {
    let mut world = three_sites();
    let removal = Record::sign(library(), Hlc(9), Body::Remove(Remove { node: id(2) }), &key(1));
    let event = Event::Gossip { bytes: removal.bytes.to_vec(), token: Token(0) };
    let now = world.clocks(2);
    let step = world.node_mut(2).handle(event, now);
    let effects = step.release(Committed::after_fsync());
    assert!(effects.iter().any(|effect| matches!(effect, Effect::Gate(members) if members.is_empty())));
    assert!(world.node(2).is_removed() && world.node(2).connected().is_empty());
    let records = world.node(2).manifest().count();
    world.tell(2, Event::Say(vec![volume_info(9, Media::Ssd)]));
    world.pass(60_000);
    assert_eq!(world.node(2).manifest().count(), records);
}

#[test]
fn who_was_away_when_it_was_removed_is_told_at_the_door() {
    for (mut world, thief, with_phrase) in [(three_sites(), 2, false), (studios(), 3, true)] {
        world.part_from_all(thief);
        world.tell(1, remove(thief, with_phrase));
        let request = world.node(thief).knock(&id(1)).expect("it has an admission");
        world.tell(1, Event::Join { from: id(thief), request, token: Token(1) });
        let reply = world.seen(1).replies.last().cloned();
        let Some(JoinReply::Welcome { records, reading_key: None }) = reply else {
            panic!("it is shown the removal, and no key")
        };
        assert!(world.node(1).connected().iter().all(|peer| *peer != id(thief)), "and not let in");
        world.tell(thief, Event::Told(records));
        assert!(world.node(thief).is_removed());
        assert!(world.node(thief).knock(&id(1)).is_none());
    }
}

#[test]
fn a_drive_that_was_carried_over_to_it_is_not_taken_to_be_back() {
    let mut world = studios();
    world.tell(1, Event::Say(vec![volume_info(9, Media::Usb)]));
    world.pass(500);
    world.tell(3, Event::Say(vec![volume_info(9, Media::Usb)]));
    world.pass(2_000);
    assert_eq!(world.node(2).manifest().host_of(&volume(9)), Some(id(3)));
    world.tell(2, remove(3, true));
    world.pass(2_000);
    for n in [1, 2] {
        assert_eq!(world.node(n).manifest().host_of(&volume(9)), Some(id(1)));
        assert!(world.node(n).is_leaving(&volume(9)), "nothing rests on it");
        assert!(!world.node(n).is_leaving(&volume(1)));
    }
}

#[test]
fn who_is_there_is_not_lost_whatever_a_thief_says() {
    let mut world = studios();
    let roll = ingested(&mut world, 1, 60, 1);
    world.pass(2_000);
    let lost = |n: u8| Body::Lost(Lost { node: id(n), lost: true });
    let day = 86_400_000;
    for at in [world.clocks(1).wall, world.clocks(1).wall + day] {
        let said = Record::sign(library(), Hlc::at(at + 1), lost(2), &key(3));
        for n in 1..=3 {
            world.tell(n, Event::Gossip { bytes: said.bytes.to_vec(), token: Token(0) });
        }
        world.pass(2_000);
        assert!([1, 3].iter().all(|n| !world.node(*n).manifest().is_lost(&id(2))), "it answers");
    }
    // What nobody can take back is not answered over and over again; it goes with its author.
    let layout = Layout { roll, coding: CodingId([60; 16]), volumes: vec![volume(3); 4], levels: false };
    for body in [lost(2), Body::Layout(layout)] {
        let said = Record::sign(library(), Hlc(u64::MAX), body, &key(3));
        world.tell(1, Event::Gossip { bytes: said.bytes.to_vec(), token: Token(0) });
    }
    world.pass(5_000);
    let before = world.node(1).manifest().ids().clone();
    world.pass(60_000);
    assert_eq!(*world.node(1).manifest().ids(), before);
    world.tell(1, remove(3, true));
    world.pass(2_000);
    assert_eq!(world.node(1).condition(&id(2)), Some(Condition::Online));
}

#[test]
fn a_layout_for_a_coding_that_a_thief_made_up_is_passed_over() {
    let mut world = three_sites();
    let say = |body| Record::sign(library(), Hlc(2), body, &key(AUTHORITY));
    let admit = Admit { node: id(5), role: Role::Studio, site: site("home") };
    let records = [founding(1), vec![say(Body::Admit(admit))]].concat();
    let bytes = records.iter().map(|record| record.bytes.to_vec()).collect();
    world.tell(1, Event::Asked { from: id(2), request: Request::Push(bytes), token: Token(0) });
    world.add(5, records);
    world.meet(1, 5);
    let roll = ingested(&mut world, 1, 50, 1);
    world.pass(10_000);
    let made_up = CodingId([66; 16]);
    world.observer.made_up.insert(made_up);
    let shards = (0..4u8).map(|n| Hash([n; 32])).collect();
    let coding = Coding { roll, coding: made_up, k: 2, unit: 4096, shard_bytes: 600_000, shards };
    let layout = Layout { roll, coding: made_up, volumes: (1..=4).map(volume).collect(), levels: false };
    world.tell(5, Event::Say(vec![Body::Coding(coding), Body::Layout(layout)]));
    world.pass(1_000);
    world.tell(1, remove(5, true));
    world.pass(1_000);
    let laid_out = |world: &World| world.node(1).manifest().layout(&roll).map(|layout| layout.coding);
    assert_eq!(laid_out(&world), Some(made_up), "it is adopted");
    world.pass(120_000);
    assert_eq!(laid_out(&world), Some(CodingId([50; 16])));
    assert_eq!(world.node(1).repairs_waiting().count(), 0);
    assert!(world.node(1).work().is_empty() && repair::is_safe(&world, 1, &roll));
    assert!((1..=4).all(|v| world.disks().iter().any(|(on, _)| *on == volume(v))));
}

#[test]
fn a_vault_keeps_a_roll_that_no_studio_knew_when_its_author_was_removed() {
    let mut world = three_sites();
    world.part(1, 2);
    world.part(1, 3);
    let roll = ingested(&mut world, 2, 51, 3);
    world.pass(10_000);
    assert!(world.node(3).shards().of_roll(&roll).next().is_some());
    assert!(world.node(1).manifest().roll(&roll).is_none());

    world.tell(1, remove(2, false));
    world.meet(1, 3);
    world.pass(30_000);
    let manifest = world.node(1).manifest();
    assert_eq!(manifest.roll(&roll).map(|(_, author)| author), Some(id(3)));
    assert!(!manifest.codings(&roll).is_empty());
    assert!(alike(&world, 1, 3));
    let backdated = forge(&mut world, 2, 52, Hlc(3), 3, 1);
    assert!(world.node(3).manifest().roll(&backdated).is_none());
}

#[test]
fn what_is_to_be_done_never_leads_to_a_removed_node() {
    let mut world = studios();
    ingested(&mut world, 1, 60, 1);
    assert!(world.node(1).work().keys().any(|route| route.to == id(3) || route.from == id(3)));
    world.tell(1, remove(3, true));
    // Right after it, before anybody has looked for other volumes.
    let work = world.node(1).work();
    let known = |node: &NodeId| world.node(1).condition(node).is_some();
    assert!(work.keys().all(|route| known(&route.from) && known(&route.to)), "{work:?}");
}

#[test]
fn what_a_removed_node_holds_is_never_adopted() {
    let mut world = studios();
    let roll = ingested(&mut world, 3, 60, 3);
    world.pass(5_000);
    let legacy = world.node(1).legacy(&id(3));
    assert_eq!(legacy.len(), 3, "roll, coding and layout");
    assert!(world.node(1).manifest().claim(&roll, &volume(3)).is_some());
    world.tell(1, remove(3, true));
    world.pass(2_000);
    assert!(world.node(2).manifest().claim(&roll, &volume(3)).is_none());
    let adopted = |n: u8| {
        let entries = world.node(n).manifest().entries();
        entries.filter(|(_, entry)| matches!(entry.body, Body::Adopt(_))).count()
    };
    assert_eq!((adopted(1), adopted(2)), (1, 1), "one studio's adoption is enough");
    assert!(Adopt::of(legacy).len() == 1);
}

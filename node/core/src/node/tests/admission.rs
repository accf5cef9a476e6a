//! Who is let in as a studio: nobody without the owner's word.

use safelight_proto::invite::ShortCode;

use super::*;
use crate::event::Ending;

/// Studio 1 with an invite for another studio: for the node that is `expected`, or for whoever its owner says yes to.
fn studio_invited(expected: Option<u8>) -> World {
    let mut world = World::default();
    world.add(1, founding(1));
    world.node_mut(1).state.set_reading_key([5; 32]);
    invite_studio(&mut world, SECRET, expected);
    world
}

fn invite_studio(world: &mut World, secret: [u8; 16], expected: Option<u8>) {
    let state = InviteState::studio(2_000_000, key(AUTHORITY), expected.map(id));
    let state = InviteState { watched: expected.is_none(), ..state };
    world.tell(1, Event::Invite(Hash::of(&secret), state));
}

/// What node 1 answers to node `n`, which comes with the studio's secret.
fn answer(world: &mut World, n: u8, comparison: Comparison) -> JoinReply {
    world.tell(1, join_as(n, SECRET, "mac", comparison));
    world.seen(1).replies.last().cloned().expect("an answer")
}

fn role(world: &World, n: u8) -> Option<Role> {
    world.node(1).manifest().members().get(&id(n)).map(|member| member.role)
}

fn confirmed(newcomer: u8) -> Event {
    Event::Confirmed { invite: Hash::of(&SECRET), newcomer: id(newcomer) }
}

#[test]
fn a_studio_comes_in_when_both_sides_saw_the_same_code() {
    let mut world = studio_invited(None);
    let wait = JoinReply::Confirm { attended: true, site: site("studio") };
    assert_eq!(answer(&mut world, 2, Comparison::Equal), wait, "one side is not enough");
    let invite = world.node(1).invited(&Hash::of(&SECRET)).expect("known").clone();
    let newcomer = invite.newcomer.expect("it waits");
    assert_eq!((newcomer.node, newcomer.name.as_str(), newcomer.site), (id(2), "mac", site("friend")));
    assert_eq!(newcomer.code, ShortCode::of(&library(), &SECRET, &id(1), &id(2)));
    assert!(world.seen(1).told[0].contains(&newcomer.code.to_string()), "its owner is told");
    world.tell(1, confirmed(3));
    assert_eq!(answer(&mut world, 2, Comparison::Equal), wait, "it was another that was confirmed");
    world.tell(1, confirmed(2));
    assert_eq!(answer(&mut world, 2, Comparison::Open), wait, "its own people still look");
    assert_eq!(role(&world, 2), None);
    let JoinReply::Welcome { reading_key, .. } = answer(&mut world, 2, Comparison::Equal) else {
        panic!("both sides agree")
    };
    assert_eq!((reading_key, role(&world, 2)), (Some([5; 32]), Some(Role::Studio)));

    // The same node may come again after a crash, and is asked again; nobody else, and nobody takes it back.
    assert!(matches!(answer(&mut world, 2, Comparison::Open), JoinReply::Confirm { attended: false, .. }));
    world.tell(1, Event::EndInvite(Hash::of(&SECRET), Ending::Withdrawn));
    assert!(matches!(answer(&mut world, 2, Comparison::Equal), JoinReply::Welcome { .. }));
    assert!(matches!(answer(&mut world, 3, Comparison::Equal), JoinReply::Refused(_)));
}

#[test]
fn a_studio_that_is_not_confirmed_ends_its_invite() {
    for (ending, words) in [(Ending::Refused, "refused there"), (Ending::Withdrawn, "no longer active")] {
        let mut world = studio_invited(None);
        answer(&mut world, 2, Comparison::Equal);
        world.tell(1, Event::EndInvite(Hash::of(&SECRET), ending));
        world.tell(1, confirmed(2));
        for n in [2, 3] {
            let reply = answer(&mut world, n, Comparison::Equal);
            assert!(matches!(&reply, JoinReply::Refused(why) if why.contains(words)), "{reply:?}");
        }
        assert_eq!(role(&world, 2), None);
    }
    // The newcomer's people may say no as well; then the owner's yes comes too late.
    let mut world = studio_invited(None);
    answer(&mut world, 2, Comparison::Open);
    world.tell(1, confirmed(2));
    for comparison in [Comparison::Different, Comparison::Equal] {
        let reply = answer(&mut world, 2, comparison);
        assert!(matches!(&reply, JoinReply::Refused(why) if why.contains("not confirmed")), "{reply:?}");
    }
    let invite = world.node(1).invited(&Hash::of(&SECRET)).expect("known");
    assert_eq!((invite.ended, role(&world, 2)), (Some(Ending::Declined), None));
    assert!(invite.authority.is_none(), "the authority is forgotten with the invite");
}

#[test]
fn a_second_bearer_of_a_studios_code_is_refused_and_the_owner_told() {
    let mut world = studio_invited(None);
    answer(&mut world, 2, Comparison::Open);
    for n in [3, 4, 3] {
        let reply = answer(&mut world, n, Comparison::Equal);
        assert!(matches!(&reply, JoinReply::Refused(why) if why.contains("another computer")), "{reply:?}");
    }
    let invite = world.node(1).invited(&Hash::of(&SECRET)).expect("known");
    assert_eq!(invite.rival, Some(("mac".into(), site("cloud"))));
    assert_eq!(world.seen(1).told.len(), 2, "of the newcomer, and once of those that came after it");
    // What people were asked about is what comes in.
    world.tell(1, join_as(2, SECRET, "other name", Comparison::Equal));
    let reply = world.seen(1).replies.last().expect("an answer");
    assert!(matches!(reply, JoinReply::Refused(why) if why.contains("mac at friend")), "{reply:?}");
    world.tell(1, confirmed(2));
    assert!(matches!(answer(&mut world, 2, Comparison::Equal), JoinReply::Welcome { .. }));
}

/// What a newcomer's screen shows that came with the studio's secret.
fn code(n: u8) -> ShortCode {
    ShortCode::of(&library(), &SECRET, &id(1), &id(n))
}

#[test]
fn the_newcomers_people_look_at_the_inviting_screen_only_where_somebody_waits_there() {
    for watched in [true, false] {
        let mut world = studio_invited(None);
        let state = InviteState { watched, ..InviteState::studio(2_000_000, key(AUTHORITY), None) };
        world.tell(1, Event::Invite(Hash::of(&SECRET), state));
        let reply = answer(&mut world, 2, Comparison::Equal);
        assert_eq!(reply, JoinReply::Confirm { attended: watched, site: site("studio") });
        assert_eq!(world.node(1).newcomers(0).count(), 1, "its owner is asked in any case");
    }
}

#[test]
fn nobody_becomes_a_studio_without_the_owners_word() {
    let mut world = studio_invited(None);
    for comparison in [Comparison::Open, Comparison::Equal, Comparison::Equal] {
        let reply = answer(&mut world, 2, comparison);
        assert_eq!(reply, JoinReply::Confirm { attended: true, site: site("studio") });
    }
    let waiting: Vec<_> = world.node(1).newcomers(0).map(|(_, newcomer)| newcomer.node).collect();
    assert_eq!((waiting, role(&world, 2)), (vec![id(2)], None));
    world.tell(1, Event::ReadOut(code(2)));
    assert_eq!(world.node(1).newcomers(0).count(), 0, "it has its answer");
    assert!(matches!(
        answer(&mut world, 2, Comparison::Equal),
        JoinReply::Welcome { reading_key: Some(_), .. }
    ));
    assert_eq!(role(&world, 2), Some(Role::Studio));

    // The authority is in memory only: what a restart leaves of an invite lets nobody in.
    let mut world = World::default();
    world.add(1, founding(1));
    world.tell(1, Event::Invite(Hash::of(&SECRET), InviteState::new(Role::Studio, 2_000_000)));
    let reply = answer(&mut world, 2, Comparison::Equal);
    assert!(matches!(reply, JoinReply::Refused(why) if why.contains("restarted")));
}

#[test]
fn a_wrong_short_code_ends_the_invites_of_all_who_wait() {
    let mut world = studio_invited(None);
    answer(&mut world, 2, Comparison::Equal);
    // One that nobody came with yet stays.
    invite_studio(&mut world, [8; 16], None);
    world.tell(1, Event::ReadOut(code(3)));
    for right in [Event::ReadOut(code(2)), confirmed(2)] {
        world.tell(1, right);
        let reply = answer(&mut world, 2, Comparison::Equal);
        assert!(matches!(&reply, JoinReply::Refused(why) if why.contains("refused there")), "{reply:?}");
    }
    assert_eq!(role(&world, 2), None);
    world.tell(1, join_as(3, [8; 16], "mac", Comparison::Equal));
    world.tell(1, Event::ReadOut(ShortCode::of(&library(), &[8; 16], &id(1), &id(3))));
    world.tell(1, join_as(3, [8; 16], "mac", Comparison::Equal));
    assert_eq!(role(&world, 3), Some(Role::Studio));
}

#[test]
fn a_yes_comes_too_late_when_the_invite_has_expired() {
    let mut world = studio_invited(None);
    answer(&mut world, 2, Comparison::Equal);
    assert_eq!(world.node(1).newcomers(0).count(), 1);
    assert_eq!(world.node(1).newcomers(2_000_000).count(), 0, "nobody is asked any more");
    world.now = 1_000_000;
    for late in [Event::ReadOut(code(2)), confirmed(2)] {
        world.tell(1, late);
        let reply = answer(&mut world, 2, Comparison::Equal);
        assert!(matches!(&reply, JoinReply::Refused(why) if why.contains("expired")), "{reply:?}");
    }
    assert_eq!(role(&world, 2), None);
}

#[test]
fn an_invite_that_names_a_node_lets_in_that_one_alone() {
    let mut world = studio_invited(Some(2));
    for n in [3, 4, 3] {
        let reply = answer(&mut world, n, Comparison::Equal);
        assert!(
            matches!(&reply, JoinReply::Refused(why) if why.contains("for another computer")),
            "{reply:?}"
        );
        // No yes of anybody makes it the right one.
        world.tell(1, Event::ReadOut(code(n)));
        world.tell(1, confirmed(n));
        assert_eq!(role(&world, n), None);
    }
    assert_eq!(world.seen(1).told.len(), 1, "the owner hears of the first");
    let reply = answer(&mut world, 2, Comparison::Open);
    assert_eq!(reply, JoinReply::Confirm { attended: false, site: site("studio") }, "nobody is asked");
    assert_eq!(world.node(1).newcomers(0).count(), 0);
    assert!(matches!(
        answer(&mut world, 2, Comparison::Equal),
        JoinReply::Welcome { reading_key: Some(_), .. }
    ));
    assert_eq!(role(&world, 2), Some(Role::Studio));
    assert!(matches!(answer(&mut world, 3, Comparison::Equal), JoinReply::Refused(_)), "it is used up");

    // A newcomer whose people see another code may still say no.
    let mut world = studio_invited(Some(2));
    for comparison in [Comparison::Different, Comparison::Equal] {
        assert!(
            matches!(answer(&mut world, 2, comparison), JoinReply::Refused(why) if why.contains("not confirmed"))
        );
    }
    assert_eq!(role(&world, 2), None);
}

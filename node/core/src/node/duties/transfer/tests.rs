use safelight_proto::record::{Body, Holding, Layout};

use super::*;
use crate::event::Pull;
use crate::node::state::testing::{CODING, Fixture, ROLL, STUDIO, VAULT, id, shard, volume};
use crate::settings::Settings;

#[test]
fn a_wanted_shard_is_pulled_from_its_holder_until_it_arrives() {
    let (mut node, mut transfer) = (Fixture::new(Settings::default()), Transfer::default());
    let want = Want { volume: volume(STUDIO), roll: ROLL, coding: CODING, index: 0 };
    node.add_roll(STUDIO);
    node.vault_claims(0);
    node.run(|cx| transfer.review(cx, ROLL));
    assert_eq!(node.run(|cx| transfer.start_due(cx)), []);
    assert_eq!(transfer.stuck(&node.state), (1, [id(VAULT)].into()), "the only holder is away");

    node.change(|state| state.connect(id(VAULT)));
    node.run(|cx| transfer.review(cx, ROLL));
    let Shard { hash, bytes, .. } = shard(0);
    let pull = [Effect::Pull(Pull {
        want,
        hash,
        bytes,
        from: id(VAULT),
        urgent: false,
        urgency: Urgency::New,
        feeders: vec![],
    })];
    assert_eq!(node.run(|cx| transfer.start_due(cx)), pull);

    node.run(|cx| transfer.pulled(cx, want, Err(PullError::Source)));
    assert_eq!(node.run(|cx| transfer.start_due(cx)), [], "it backs off");
    node.pass(3 * RETRY_MS);
    assert_eq!(node.run(|cx| transfer.start_due(cx)), pull);

    node.run(|cx| transfer.pulled(cx, want, Ok(())));
    assert_eq!(transfer.wants().count(), 0);
    assert_eq!(node.state.stands(&ROLL, &CODING, 0), Some(true), "the holding is published");
}

/// Both shards are wanted here and either rebuilds the roll. Returns the node, with the first of them being pulled.
fn pull_first_of_two() -> (Fixture, Transfer, Want) {
    let (mut node, mut transfer) = (Fixture::new(Settings::default()), Transfer::default());
    node.add_roll(STUDIO);
    let volumes = vec![volume(STUDIO); 2];
    node.receive(STUDIO, Body::Layout(Layout { roll: ROLL, coding: CODING, volumes, levels: false }));
    let held = [(CODING, [0, 1].into())].into();
    node.receive(VAULT, Body::Holding(Holding { roll: ROLL, volume: volume(VAULT), held }));
    node.change(|state| state.connect(id(VAULT)));
    node.run(|cx| transfer.review(cx, ROLL));
    let effects = node.run(|cx| transfer.start_due(cx));
    let [Effect::Pull(pull)] = &effects[..] else { panic!("one download is enough: {effects:?}") };
    (node, transfer, pull.want)
}

#[test]
fn a_shard_that_can_be_made_from_running_downloads_is_not_downloaded() {
    let (mut node, mut transfer, first) = pull_first_of_two();
    node.run(|cx| transfer.pulled(cx, first, Ok(())));
    node.run(|cx| transfer.review(cx, ROLL));
    let effects = node.run(|cx| transfer.start_due(cx));
    assert!(matches!(effects[..], [Effect::Remake(_)]), "{effects:?}");
}

#[test]
fn the_next_shard_is_downloaded_when_the_running_download_fails() {
    let (mut node, mut transfer, first) = pull_first_of_two();
    node.run(|cx| transfer.pulled(cx, first, Err(PullError::Source)));
    node.pass(RETRY_MS);
    let effects = node.run(|cx| transfer.start_due(cx));
    assert!(matches!(&effects[..], [Effect::Pull(pull)] if pull.want != first), "{effects:?}");
}

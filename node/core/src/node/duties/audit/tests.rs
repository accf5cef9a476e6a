use super::*;
use crate::node::state::testing::{Fixture, ROLL, STUDIO, VAULT, id, shard, volume};
use crate::settings::Settings;

/// Audits a new claim of the vault, which answers with `outcome`.
fn audit_once(outcome: Result<bool, String>) -> (Fixture, Audits) {
    let (mut node, mut audits) = (Fixture::new(Settings::default()), Audits::default());
    node.add_roll(STUDIO);
    node.vault_claims(1);
    node.change(|state| state.connect(id(VAULT)));
    audits.review(&node.state, ROLL, &node.state.manifest().holdings(&ROLL));
    let asked = node.run(|cx| audits.ask_due(cx));
    let [Effect::Audit { of, claim, hash, .. }] = asked[..] else { panic!("not one audit: {asked:?}") };
    assert_eq!((of, hash), (id(VAULT), shard(1).hash));
    node.run(|cx| audits.audited(cx, (ROLL, volume(VAULT)), claim, hash, outcome));
    (node, audits)
}

fn verdict(node: &Fixture) -> Option<bool> {
    node.state.manifest().audited(&ROLL, &volume(VAULT)).map(|audit| audit.passed)
}

#[test]
fn the_result_of_a_first_audit_is_published() {
    for passed in [true, false] {
        assert_eq!(verdict(&audit_once(Ok(passed)).0), Some(passed));
    }
}

#[test]
fn a_vault_that_does_not_answer_is_asked_again_and_not_judged() {
    let (mut node, mut audits) = audit_once(Err("timeout".into()));
    assert_eq!(verdict(&node), None);
    assert_eq!(node.run(|cx| audits.ask_due(cx)), []);
    node.pass(FIRST_AUDIT_RETRY_MS);
    assert!(matches!(node.run(|cx| audits.ask_due(cx))[..], [Effect::Audit { .. }]));
}

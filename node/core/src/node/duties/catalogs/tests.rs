use super::*;
use crate::node::state::testing::{CATALOG, Fixture, ROLL, VAULT, id};
use crate::settings::Settings;

#[test]
fn a_missing_catalog_is_fetched_once_and_retried_after_a_pause() {
    let (mut node, mut catalogs) = (Fixture::new(Settings::default()), Catalogs::default());
    node.add_roll(VAULT);
    catalogs.review(&node.state, ROLL);
    assert_eq!(node.run(|cx| catalogs.tick(cx)), [], "nobody is connected");

    node.change(|state| state.connect(id(VAULT)));
    let fetch = [Effect::FetchCatalog { hash: CATALOG, from: id(VAULT) }];
    assert_eq!(node.run(|cx| catalogs.tick(cx)), fetch);
    assert_eq!(node.run(|cx| catalogs.tick(cx)), [], "the fetch is under way");

    catalogs.fetched(CATALOG, false, node.state.now());
    node.pass(RETRY_MS - 1);
    assert_eq!(node.run(|cx| catalogs.tick(cx)), []);
    node.pass(1);
    assert_eq!(node.run(|cx| catalogs.tick(cx)), fetch);

    catalogs.fetched(CATALOG, true, node.state.now());
    catalogs.review(&node.state, ROLL);
    assert_eq!(catalogs.missing(), 0);
}

//! Nodes that cannot be dialled, and are reached through another member.

use super::limits::{LINGER, Patience, TIMEOUTS};
use super::*;

/// A relay, a member behind it, and the way to that member.
async fn hidden_member(patience: Patience) -> (TestNode, TestNode, Address) {
    // The relay has a public address, if only by its own word.
    let public = NetConfig { called: Some("198.51.100.7:4000".parse().expect("an address")), ..config(1, 0) };
    let relay = TestNode::new(task::start(public, patience).await.expect("a relay"));
    let hidden = TestNode::start(2).await;
    relay.admit(&[&hidden]);
    hidden.admit(&[&relay]);
    hidden.net.keep(relay.id(), relay.net.addresses());
    until(|| async { hidden.net.addresses().iter().any(Address::is_relayed) }).await;
    let told = hidden.net.addresses().into_iter().find(Address::is_relayed).expect("a way").to_string();
    // Nobody is at the announced address here: guests take the real one.
    let (_, through) = told.split_once("/p2p/").expect("a relay");
    let way = format!("/ip4/127.0.0.1/tcp/{}/p2p/{through}", port(&relay));
    (relay, hidden, way.parse().expect("an address"))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn nodes_behind_a_wall_are_reached_through_a_member() {
    let (relay, hidden, way) = hidden_member(TIMEOUTS).await;
    let guest = TestNode::start(3).await;

    // A stranger to both may ask to join.
    assert_eq!(guest.net.dial(vec![way.clone()]).await, Ok(hidden.id()));
    assert!(guest.net.connected()[&hidden.id()].relayed);
    assert!(guest.ask(&hidden, Channel::Join, "please").await.is_ok());
    guest.net.disconnect(hidden.id(), "as a member now");
    until(|| async { !hidden.net.connected().contains_key(&guest.id()) }).await;

    // Members are kept, so a dial that meets the end of the stranger's connection is repeated.
    for node in [&relay, &hidden, &guest] {
        node.admit(&[&relay, &hidden, &guest]);
    }
    guest.net.keep(hidden.id(), vec![way]);
    guest.meet(&hidden).await;
    send(&guest.net, hidden.id(), 1, 1 << 20).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_circuit_that_is_made_just_after_an_admission_is_not_cut() {
    let (relay, hidden, way) = hidden_member(TIMEOUTS).await;
    let guest = TestNode::start(3).await;
    assert_eq!(guest.net.dial(relay.net.addresses()).await, Ok(relay.id()));
    assert!(guest.ask(&relay, Channel::Join, "please").await.is_ok());
    relay.admit(&[&hidden, &guest]);
    guest.admit(&[&relay]);
    guest.meet(&relay).await;

    until(|| async { guest.net.dial(vec![way.clone()]).await.is_ok() }).await;
    tokio::time::sleep(LINGER * 2).await;
    assert_eq!(guest.ask(&hidden, Channel::Join, "still there").await, Ok("still there".into()));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_relay_that_hears_late_of_a_member_ends_up_talking_to_it() {
    let (relay, hidden, way) = hidden_member(Patience { stranger: DEADLINE / 6, ..TIMEOUTS }).await;
    let guest = TestNode::start(3).await;
    guest.admit(&[&relay]);
    guest.net.keep(relay.id(), relay.net.addresses());
    assert_eq!(guest.net.dial(vec![way]).await, Ok(hidden.id()));
    relay.admit(&[&hidden, &guest]);
    guest.meet(&relay).await;
}

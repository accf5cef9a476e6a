use safelight_proto::id::CodingId;
use safelight_proto::record::{Admit, Adopt, Founding, Remove};
use safelight_proto::vocabulary::Site;

use super::*;
use crate::node::state::testing::{AUTHORITY, CODING, Fixture, ROLL, STUDIO, id, key, library};
use crate::node::state::{Identity, State};
use crate::settings::Settings;

const AUTHOR: u8 = 3;
const WITNESS: u8 = 4;
const ME: u8 = 5;

fn signed(author: u8, at: u64, body: Body) -> Record {
    Record::sign(library(), Hlc(at), body, &key(author))
}

/// The roll record and the coding record of [`ROLL`], by `author`.
fn roll_and_coding(author: u8, at: u64) -> [Record; 2] {
    let mut fixture = Fixture::new(Settings::default());
    fixture.add_roll(STUDIO);
    let words = fixture.state.manifest().said_of(&ROLL, &id(STUDIO));
    [0, 1].map(|index| signed(author, at, words[index].1.clone()))
}

/// A node that has merged `records` in this order, in a library in which it and the roll's author have these roles.
fn after(own_role: Role, author_role: Role, records: impl IntoIterator<Item = Record>) -> State {
    let identity = Identity { key: key(ME), library: library(), reading_key: None };
    let mut fixture = Fixture { state: State::new(identity, [], [0; 32]) };
    fixture.pass(0);
    fixture.receive(AUTHORITY, Body::Founding(Founding { reading_public: [1; 32] }));
    for (member, role) in
        [(STUDIO, Role::Studio), (AUTHOR, author_role), (WITNESS, Role::Vault), (ME, own_role)]
    {
        let admit = Admit { node: id(member), role, site: Site::new("site").expect("a valid name") };
        fixture.change(|state| _ = state.take(signed(AUTHORITY, 1, Body::Admit(admit))));
    }
    fixture.change(|state| state.take_each(Vec::from_iter(records)));
    fixture.state
}

fn removal() -> Record {
    signed(AUTHORITY, 100, Body::Remove(Remove { node: id(AUTHOR) }))
}

/// Every order of every subset of `records`.
fn arrivals(records: &[Record]) -> Vec<Vec<Record>> {
    let mut all = vec![Vec::new()];
    for first in 0..records.len() {
        let mut rest = records.to_vec();
        let first = rest.remove(first);
        all.extend(arrivals(&rest).into_iter().map(|rest| [vec![first.clone()], rest].concat()));
    }
    all
}

#[test]
fn a_removed_authors_coding_survives_whatever_else_arrives_around_the_removal() {
    let [roll, coding] = roll_and_coding(AUTHOR, 10);
    let adoption = signed(STUDIO, 99, Body::Adopt(Adopt { records: vec![roll.clone()] }));
    let [witnessed_roll, witnessed_coding] = roll_and_coding(WITNESS, 11);
    let orders = arrivals(&[adoption, witnessed_roll, witnessed_coding, removal()]);
    for (number, order) in orders.iter().enumerate() {
        for own_role in [Role::Vault, Role::Studio] {
            for author_role in [Role::Vault, Role::Studio] {
                let known = [roll.clone(), coding.clone()];
                let state = after(own_role, author_role, known.into_iter().chain(order.clone()));
                assert!(
                    state.manifest().roll(&ROLL).is_some(),
                    "order {number}, {own_role:?}, {author_role:?}"
                );
                let coding = state.manifest().coding(&ROLL, &CODING);
                assert!(coding.is_some(), "order {number}, {own_role:?}, {author_role:?}");
            }
        }
    }
}

/// Earlier versions published such records.
#[test]
fn a_witness_supplies_the_coding_that_the_winning_witness_left_out() {
    let [winning_roll, _] = roll_and_coding(ME, 10);
    let state =
        after(Role::Vault, Role::Vault, roll_and_coding(WITNESS, 11).into_iter().chain([winning_roll]));
    assert_eq!(state.manifest().roll(&ROLL).map(|(_, author)| author), Some(id(ME)));
    assert!(state.manifest().coding(&ROLL, &CODING).is_some());
}

#[test]
fn a_witness_cannot_add_a_coding_to_a_studios_roll() {
    let [witnessed_roll, Record { body: Body::Coding(coding), .. }] = roll_and_coding(WITNESS, 9) else {
        unreachable!()
    };
    let invented = signed(WITNESS, 9, Body::Coding(Coding { coding: CodingId([9; 16]), ..coding }));
    let records = roll_and_coding(AUTHOR, 10).into_iter().chain([witnessed_roll, invented]);
    let state = after(Role::Vault, Role::Studio, records);
    assert_eq!(Vec::from_iter(state.manifest().codings(&ROLL).into_keys()), [CODING]);
}

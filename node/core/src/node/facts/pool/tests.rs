use safelight_proto::vocabulary::{Media, Role};

use super::*;
use crate::testing::id;

fn condition(sealed_len: u64) -> RollCondition {
    RollCondition {
        roll: RollId([1; 32]),
        sealed_len,
        codings: vec![],
        laid_out: None,
        void: false,
        may_recode: true,
    }
}

#[test]
fn a_fruitless_search_is_repeated_only_for_another_size_or_other_room() {
    let volume = VolumeId([1; 16]);
    let pool_with = |free| {
        let all = Topology::new([VolumeView {
            id: volume,
            name: String::new(),
            node: id(1),
            role: Role::Studio,
            site: Site::new("studio").expect("a name"),
            media: Media::Hdd,
            free,
            used: 0,
            also_at: Default::default(),
            same_drive_as: Default::default(),
            maybe_same_drive_as: Default::default(),
            domain: None,
            host: None,
            trust_declared: true,
        }]);
        Pool::new(all.clone(), all, BTreeSet::new(), BTreeMap::new())
    };
    let case = Case {
        rule: Rule::default(),
        among: Among::All,
        from: None,
        condition: condition(0),
        leaves_room_for_cards: false,
    };
    let searches = |pool: &Pool, bytes| {
        let mut searched = false;
        pool.search_once(&case, bytes, || {
            searched = true;
            Repair::Stays
        });
        searched
    };
    let inputs =
        Inputs { volumes_version: 0, volumes: vec![], reserved: BTreeMap::new(), visited: BTreeMap::new() };
    let mut pool = pool_with(600);
    assert_eq!([100, 100, 99].map(|bytes| searches(&pool, bytes)), [true, false, true]);
    pool.refresh(pool_with(600), inputs.clone());
    assert!(!searches(&pool, 100));
    assert_eq!(pool.refresh(pool_with(601), inputs.clone()), Changed::Room);
    assert!(searches(&pool, 100) && pool.follows_from(&inputs));
    pool.take_room(&[volume], 1);
    assert!(searches(&pool, 100) && !pool.follows_from(&inputs));
}

#[test]
fn what_finds_no_room_says_nothing_of_smaller_rolls() {
    let case = Case {
        rule: Rule::default(),
        among: Among::All,
        from: None,
        condition: condition(0),
        leaves_room_for_cards: false,
    };
    let planned = |size| Planned {
        condition: condition(size),
        repair: Repair::Stays,
        case: Some(case.clone()),
        no_help_from: None,
        anew: true,
    };
    let mut pool = Pool::default();
    pool.remember(&planned(100));
    pool.remember(&planned(200));
    let known = [99, 100, 300].map(|size| pool.known(&case, &condition(size)));
    assert_eq!(known, [None, Some(Repair::Stays), Some(Repair::Stays)]);
}

use safelight_proto::id::LibraryId;

use super::*;
use crate::alerts::event::Marker;

const HOUR: u64 = 3_600_000;
const DAY: u64 = 24 * HOUR;
const PACE: Pace = Pace { at_risk: DAY, silent: 2 * DAY, repeat: DAY };
/// When the tests begin.
const START: u64 = 1_000 * DAY;
const ANNA: u32 = 1;

fn id(kind: Kind, about: &str) -> EventId {
    EventId::new(&Marker::new(&LibraryId([1; 32]), None), kind, about)
}

/// A node that runs, and what stands there.
struct Rig {
    book: Book,
    now: u64,
    standing: Vec<EventId>,
}

impl Rig {
    fn new(standing: &[EventId]) -> Self {
        Self { book: Book::default(), now: START, standing: standing.to_vec() }
    }

    /// Looks every five minutes for so long. Gives all that Anna is told, with the hour of it.
    fn run(&mut self, span: u64, leave_to_others: u64) -> Vec<(u64, Phase, usize)> {
        let (end, mut told) = (self.now + span, Vec::new());
        while self.now < end {
            self.look();
            let due = self.book.due(ANNA, leave_to_others, self.now, &PACE);
            if let Some(first) = due.first() {
                told.push(((self.now - START) / HOUR, first.phase, due.len()));
                self.book.note(ANNA, &due, self.now);
            }
            self.now += HOUR / 12;
        }
        told
    }

    fn look(&mut self) {
        self.book.stay_awake(self.now, &PACE);
        let standing = self.standing.iter().cloned().map(|id| Standing { id, since: None });
        self.book.observe(self.now, standing.collect(), &PACE);
    }
}

#[test]
fn what_lasts_is_told_ever_more_rarely_and_its_end_once() {
    let mut rig = Rig::new(&[id(Kind::ShootAtRisk, "Smith")]);
    let told = rig.run(70 * DAY, 0);
    // After a day, then after 1, 3, 7, 14 and 30 more.
    let hours: Vec<u64> = told.iter().map(|(hour, ..)| *hour).collect();
    assert_eq!(hours, [24, 48, 120, 288, 624, 1344], "{told:?}");
    assert!(told[1..].iter().all(|(_, phase, _)| *phase == Phase::Lasts) && told[0].1 == Phase::Begins);
    rig.standing.clear();
    let over = rig.run(40 * DAY, 0);
    assert_eq!(over, [(70 * 24 + 1, Phase::Over, 1)], "an hour later, and then never again");
}

#[test]
fn what_comes_together_shares_a_message() {
    let mut rig = Rig::new(&[id(Kind::DriveFull, "a"), id(Kind::DriveOld, "b"), id(Kind::DriveFailing, "c")]);
    assert_eq!(rig.run(2 * HOUR, 0), [(0, Phase::Begins, 3)]);
}

#[test]
fn a_short_trouble_is_not_told_at_all_and_a_short_peace_ends_none() {
    let smith = id(Kind::ShootAtRisk, "Smith");
    let mut rig = Rig::new(std::slice::from_ref(&smith));
    assert_eq!(rig.run(20 * HOUR, 0), []);
    rig.standing.clear();
    assert_eq!(rig.run(3 * HOUR, 0), []);
    rig.standing.push(smith.clone());
    assert_eq!(rig.run(25 * HOUR, 0), [(47, Phase::Begins, 1)], "counted anew");
    rig.standing.clear();
    assert_eq!(rig.run(HOUR / 2, 0), []);
    rig.standing.push(smith);
    assert_eq!(rig.run(10 * HOUR, 0), [], "it was never over");
}

#[test]
fn what_was_told_survives_a_restart_and_a_restart_is_no_alarm() {
    let friend = id(Kind::PlaceSilent, "friend");
    let mut rig = Rig::new(std::slice::from_ref(&friend));
    assert_eq!(rig.run(49 * HOUR, 0), [(48, Phase::Begins, 1)]);
    let kept = serde_json::to_vec(&rig.book).expect("plain JSON");
    rig.book = serde_json::from_slice(&kept).expect("readable");
    assert_eq!(rig.run(20 * HOUR, 0), []);

    // A laptop wakes up after a week: for it everybody was silent for a week.
    let mut rig = Rig::new(&[]);
    rig.run(HOUR, 0);
    rig.now += 7 * DAY;
    rig.book.stay_awake(rig.now, &PACE);
    let standing = Standing { id: friend, since: Some(rig.now - 7 * DAY) };
    rig.book.observe(rig.now, vec![standing], &PACE);
    assert_eq!(rig.book.due(ANNA, 0, rig.now + HOUR, &PACE), []);
}

#[test]
fn another_computer_that_spoke_is_not_repeated_and_a_silent_one_is_replaced() {
    let friend = id(Kind::DriveFull, "friend");
    let (mut first, mut second) =
        (Rig::new(std::slice::from_ref(&friend)), Rig::new(std::slice::from_ref(&friend)));
    assert_eq!(first.run(HOUR / 6, 0), [(0, Phase::Begins, 1)]);
    second.look();
    second.book.hear(ANNA, &first.book.told(ANNA), false, second.now);
    assert_eq!(second.run(12 * HOUR, PACE.turn()), []);
    // The first is heard no more: the second repeats in its place, a little later.
    assert_eq!(second.run(13 * HOUR, PACE.turn()), [(24, Phase::Lasts, 1)]);
    // And tells of the end, unless the other did.
    second.standing.clear();
    second.run(HOUR / 2, 0);
    first.book.note(ANNA, &[Due { id: friend, phase: Phase::Over, since: START }], second.now);
    second.book.hear(ANNA, &first.book.told(ANNA), false, second.now);
    assert_eq!(second.run(DAY, PACE.turn()), []);
}

#[test]
fn a_card_is_told_once_and_to_nobody_else() {
    let mut rig = Rig::new(&[id(Kind::CardSafe, "1")]);
    assert_eq!(rig.run(5 * DAY, PACE.turn()), [(0, Phase::Begins, 1)]);
    assert_eq!(rig.book.told(ANNA), [], "no other computer knows of it");
    rig.standing.clear();
    assert_eq!(rig.run(5 * DAY, 0), []);
    assert_eq!(rig.book.told(ANNA), []);
}

#[test]
fn a_library_full_of_trouble_leaves_room_for_drives_and_places() {
    let shoots = (0..5_000).map(|number| id(Kind::ShootAtRisk, &number.to_string()));
    let mut rig = Rig::new(&shoots.collect::<Vec<_>>());
    rig.look();
    assert_eq!((rig.book.shoots(), rig.book.events.len()), (MAX_SHOOTS, MAX_SHOOTS));
    rig.standing.extend((0..100).map(|number| id(Kind::DriveFull, &number.to_string())));
    rig.look();
    assert_eq!((rig.book.shoots(), rig.book.events.len()), (MAX_SHOOTS, MAX_EVENTS));
    let told = rig.run(25 * HOUR, 0);
    assert_eq!(
        told.iter().map(|(.., events)| events).sum::<usize>(),
        MAX_EVENTS + (MAX_EVENTS - MAX_SHOOTS),
        "{told:?}"
    );
    assert!(rig.book.told(ANNA).len() <= limit::TOLD);
}

#[test]
fn a_clock_that_is_ahead_silences_nobody_for_long() {
    let mut rig = Rig::new(&[id(Kind::DriveFull, "a")]);
    rig.look();
    let mark = rig.standing[0].mark;
    rig.book.hear(ANNA, &[Told { event: mark, at: u64::MAX, times: 1 }], false, rig.now);
    assert_eq!(rig.run(25 * HOUR, 0), [(24, Phase::Lasts, 1)]);
}

#[test]
fn a_vault_cannot_silence_a_studio_about_its_shoots() {
    let mut rig = Rig::new(&[id(Kind::ShootAtRisk, "Smith")]);
    rig.look();
    let claimed = [Told { event: rig.standing[0].mark, at: rig.now, times: 9 }];
    rig.book.hear(ANNA, &claimed, false, rig.now);
    assert_eq!(rig.run(25 * HOUR, 0), [(24, Phase::Begins, 1)]);
}

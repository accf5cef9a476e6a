//! Draws the daily life of a story, from a random stream of its own.

use safelight_core::world::dice::Dice;
use safelight_core::world::{DAY, HOUR, SECOND};
use safelight_proto::vocabulary::{Role, Rule, Site};

use super::Life;
use crate::story::script::Deed;
use crate::story::{Act, Story, What};

/// A place where no other computer of the library stands.
const HOTEL: &str = "hotel";

/// The acts of a daily life end this long before the story does.
const MARGIN_MS: u64 = 5 * HOUR;

/// Three stories in four have a daily life, and each of those has some of its parts.
pub fn add_daily_life(story: &mut Story) {
    let mut dice = Dice::new(story.seed, "daily life");
    if dice.below(4) == 0 {
        return;
    }
    let span = story.end.saturating_sub(MARGIN_MS);
    let mut acts = vec![(0, Life::Begin { is_forgetful: dice.chance(0.5) })];
    acts.extend(wrong_label(story, &mut dice));
    acts.extend(trips(story, span, &mut dice));
    for (life, most) in [
        (Life::AnswerQuestions, 4),
        (Life::DenyReads, 4),
        (Life::LeaveUnstored, 2),
        (Life::LoseOriginals, 2),
        (Life::HostGuest, 2),
        (Life::RetireSharedDrive, 2),
        (Life::RetireComputer, 1),
        (Life::DoWhatIsCleared, 8),
    ] {
        for _ in 0..dice.between(0, most) {
            acts.push((dice.between(HOUR, span), life.clone()));
        }
    }
    let mut acts = Vec::from_iter(acts.into_iter().map(|(at, life)| (at, What::Life(life))));
    if dice.below(3) == 0 {
        let rule = Rule::default().with_originals().expect("3-2-1 allows originals");
        acts.push((5 * SECOND, What::Deed(Deed::Rule(rule))));
    }
    story.acts.extend(acts.into_iter().map(|(at, what)| Act { at, what, salt: dice.below(u64::MAX / 2) }));
}

/// In one life of three, a computer stands at another computer's site from the start.
fn wrong_label(story: &Story, dice: &mut Dice) -> Option<(u64, Life)> {
    let computers = computers(story);
    let machine = *dice.pick(computers.get(1..)?)?;
    let place = site_of(story, *dice.pick(&computers)?);
    (dice.below(3) == 0).then_some((0, Life::Travel { machine, place }))
}

/// In two lives of three, one or two studios are laptops that go between their own site, other sites and a hotel.
fn trips(story: &Story, span: u64, dice: &mut Dice) -> Vec<(u64, Life)> {
    let computers = computers(story);
    let mut laptops = computers.clone();
    laptops.retain(|machine| story.places[*machine].role == Role::Studio);
    dice.shuffle(&mut laptops);
    laptops.truncate(dice.below(3) as usize);
    let mut places = Vec::from_iter(computers.iter().map(|machine| site_of(story, *machine)));
    places.push(Site::new(HOTEL).expect("a valid name"));

    let mut trips = Vec::new();
    for machine in laptops {
        for _ in 0..dice.between(1, 4) {
            let leaves = dice.between(HOUR, span);
            let returns = leaves + dice.spread(2 * HOUR, 40 * DAY);
            trips.extend(
                dice.pick(&places).map(|place| (leaves, Life::Travel { machine, place: place.clone() })),
            );
            if returns < span {
                trips.push((returns, Life::Travel { machine, place: site_of(story, machine) }));
            }
        }
    }
    trips
}

fn computers(story: &Story) -> Vec<usize> {
    (0..story.places.len()).filter(|machine| story.places[*machine].bucket.is_none()).collect()
}

fn site_of(story: &Story, machine: usize) -> Site {
    Site::new(&story.places[machine].site).expect("stories have valid site names")
}

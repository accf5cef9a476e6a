//! Draws a story from a seed: every seed has a cluster, workload and mix of faults of its own.

use safelight_core::settings::Settings;
use safelight_core::world::dice::Dice;
use safelight_core::world::{DAY, HOUR, MAX_TICK_GAP_MS, SECOND};
use safelight_proto::vocabulary::{Media, Role};

use super::life::add_daily_life;
use super::recovery::add_recoveries;
use super::{Act, FAULTS, Fault, Load, Place, Story, Tended, What};
use crate::checkers::expect::Expect;

/// Fewest faults that strike in a story.
const FAULTS_LEAST: u64 = 26;
/// Fewest kinds of them.
const KINDS_LEAST: u64 = 7;
const GIB: u64 = 1 << 30;

/// A part of a story that has a random stream of its own, so that a scenario can tell the same story without it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, serde::Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Addition {
    Bucket,
    Sleep,
    DailyLife,
    Recoveries,
}

impl Addition {
    /// Draws this part. The acts are to be sorted afterwards.
    pub fn add_to(self, story: &mut Story) {
        match self {
            Self::Bucket => add_bucket(story),
            Self::Sleep => add_sleep(story),
            Self::DailyLife => add_daily_life(story),
            Self::Recoveries => add_recoveries(story),
        }
    }
}

/// The story of a seed, with all additions.
pub fn draw(seed: u64) -> Story {
    let mut story = draw_with(seed, None, None);
    for addition in [Addition::Bucket, Addition::Sleep, Addition::DailyLife, Addition::Recoveries] {
        addition.add_to(&mut story);
    }
    story.acts.sort_by_key(|act| (act.at, act.salt));
    story
}

/// One library in three has a bucket, which one of its studios tends.
fn add_bucket(story: &mut Story) {
    let mut dice = Dice::new(story.seed, "bucket");
    let studios = (0..story.places.len()).filter(|at| story.places[*at].role == Role::Studio);
    let tender = dice.pick(&Vec::from_iter(studios)).copied();
    let Some(tender) = tender.filter(|_| dice.below(3) == 0) else { return };
    let joined = story.acts.iter().find(|act| act.what == What::Join(tender)).map_or(0, |act| act.at);
    let at = joined + dice.spread(60 * SECOND, story.end / 3);
    story.acts.push(act(&mut dice, at, What::Join(story.places.len())));
    story.places.push(Place {
        site: "bucket".into(),
        role: Role::Vault,
        drives: vec![(Media::Cloud, dice.spread(200, 4_000) * GIB)],
        uplink: story.places[tender].uplink,
        public: false,
        bucket: Some(Tended { tender, lock: dice.chance(0.5), whole: dice.chance(0.5) }),
    });
}

/// Laptops sleep in every other story, often just after something has happened.
fn add_sleep(story: &mut Story) {
    let mut dice = Dice::new(story.seed, "sleep");
    let many = if dice.chance(0.5) { dice.between(2, 8) } else { 0 };
    for _ in 0..many {
        let after = dice.pick(&story.acts).map_or(0, |act| act.at);
        let at = after + dice.spread(SECOND, HOUR);
        story.acts.push(act(&mut dice, at, What::Fault(Fault::Sleep)));
    }
}

/// The story of a seed without additions, and with these places or over this time if they are given.
pub fn draw_with(seed: u64, places: Option<Vec<Place>>, span: Option<u64>) -> Story {
    let mut dice = Dice::new(seed, "story");
    let settings = settings(&mut dice);
    let drawn = draw_places(&mut dice);
    let places = places.unwrap_or(drawn);
    let drawn = dice.between(20, 120) * DAY;
    let span = span.unwrap_or(drawn);
    let mut acts = deeds(&mut dice, places.len(), span);
    acts.extend(blows(&mut dice, span));
    acts.extend(silent_drives(seed, span));
    acts.sort_by_key(|act| (act.at, act.salt));
    let end = span + 4 * HOUR;
    let (loss, doubling, delay) = (dice.unit() * 0.3, dice.unit() * 0.5, dice.spread(2, 2_000));
    Story {
        seed,
        places,
        settings,
        loss,
        doubling,
        delay,
        established: false,
        ends_agreed: false,
        sparse: false,
        load: Load::default(),
        expect: Expect::default(),
        acts,
        end,
    }
}

fn act(dice: &mut Dice, at: u64, what: What) -> Act {
    Act { at, what, salt: dice.below(u64::MAX / 2) }
}

/// What people do: machines join, photos come in, some are deleted.
fn deeds(dice: &mut Dice, machines: usize, span: u64) -> Vec<Act> {
    let mut acts = vec![act(dice, 10 * SECOND, What::Ingest(2))];
    for number in 1..machines {
        let within = if dice.chance(0.8) { HOUR } else { span / 3 };
        let at = number as u64 * 10 * SECOND + dice.below(within);
        acts.push(act(dice, at, What::Join(number)));
    }
    for _ in 0..dice.between(3, 12) {
        let (at, rolls) = (dice.between(HOUR, span), dice.between(1, 4) as u32);
        acts.push(act(dice, at, What::Ingest(rolls)));
    }
    for _ in 0..dice.between(0, 6) {
        let at = dice.between(HOUR, span);
        let deeds =
            [What::Delete, What::Delete, What::Undelete, What::RetireDrive, What::Backup, What::Backup];
        let deed = dice.pick(&deeds).cloned().unwrap_or(What::Look);
        acts.push(act(dice, at, deed));
    }
    for look in 1..60 {
        acts.push(act(dice, look * span / 60, What::Look));
    }
    acts
}

/// What befalls them: some kinds of faults, and of each some. What comes together hurts more: some come in storms.
fn blows(dice: &mut Dice, span: u64) -> Vec<Act> {
    let mut kinds = FAULTS.to_vec();
    kinds.retain(|kind| !matches!(kind, Fault::SilentDrive | Fault::Sleep));
    let all = kinds.len();
    dice.shuffle(&mut kinds);
    kinds.truncate(dice.between(KINDS_LEAST, all as u64) as usize);
    let mut faults: Vec<Fault> = kinds.clone();
    let many = dice.between(FAULTS_LEAST, 2 * FAULTS_LEAST) as usize;
    while faults.len() < many {
        faults.extend(dice.pick(&kinds).copied());
    }
    let storms: Vec<u64> = (0..dice.between(1, 4)).map(|_| dice.between(HOUR, span)).collect();
    let mut acts = Vec::new();
    for fault in faults {
        let at = match dice.pick(&storms) {
            Some(storm) if dice.chance(0.5) => storm + dice.below(2 * HOUR),
            _ => dice.between(HOUR, span),
        };
        acts.push(act(dice, at, What::Fault(fault)));
    }
    acts
}

/// Drives that die and say nothing, in every other story. They have dice of their own, so that the seeds that were kept before
/// there were any still tell the same stories.
fn silent_drives(seed: u64, span: u64) -> Vec<Act> {
    let mut dice = Dice::new(seed, "silent drives");
    let many = if dice.chance(0.5) { dice.between(1, 4) } else { 0 };
    let moments: Vec<u64> = (0..many).map(|_| dice.between(HOUR, span)).collect();
    moments.into_iter().map(|at| act(&mut dice, at, What::Fault(Fault::SilentDrive))).collect()
}

fn settings(dice: &mut Dice) -> Settings {
    Settings {
        grace_node: dice.spread(HOUR, DAY),
        grace_site: dice.spread(6 * HOUR, 14 * DAY),
        quarantine: dice.spread(DAY, 30 * DAY),
        scrub_period: dice.spread(2 * DAY, 30 * DAY),
        audit_period: dice.spread(DAY, 14 * DAY),
        drill_period: 0,
        longest_gap: MAX_TICK_GAP_MS,
        ..Settings::default()
    }
}

/// A studio with two drives or more, and up to five other machines, mostly at other sites.
fn draw_places(dice: &mut Dice) -> Vec<Place> {
    let others = [
        ("home", Role::Studio, &[Media::Usb, Media::Hdd][..]),
        ("friend", Role::Vault, &[Media::Nas, Media::Hdd][..]),
        ("cloud", Role::Vault, &[Media::Cloud, Media::Ssd][..]),
        ("parents", Role::Vault, &[Media::Nas, Media::Usb][..]),
        ("office", Role::Studio, &[Media::Ssd, Media::Hdd][..]),
        ("studio", Role::Studio, &[Media::Ssd, Media::Hdd][..]),
    ];
    let mut chosen: Vec<usize> = (0..others.len()).collect();
    dice.shuffle(&mut chosen);
    chosen.truncate(dice.between(2, 5) as usize);
    let first = Place {
        site: "studio".into(),
        role: Role::Studio,
        drives: drives(dice, &[Media::Ssd, Media::Hdd], 2),
        uplink: uplink(dice),
        // Someone must be reachable, or nobody ever meets.
        public: true,
        bucket: None,
    };
    let more = chosen.into_iter().map(|at| {
        let (site, role, media) = others[at];
        let role = if dice.chance(0.8) { role } else { Role::Vault };
        Place {
            site: site.into(),
            role,
            drives: drives(dice, media, 1),
            uplink: uplink(dice),
            public: site == "cloud" || dice.chance(0.4),
            bucket: None,
        }
    });
    let mut places = vec![first];
    places.extend(more.collect::<Vec<_>>());
    places
}

fn drives(dice: &mut Dice, media: &[Media], least: u64) -> Vec<(Media, u64)> {
    let many = dice.between(least, 3);
    (0..many).map(|at| (media[at as usize % media.len()], dice.spread(200, 4_000) * GIB)).collect()
}

fn uplink(dice: &mut Dice) -> u64 {
    dice.spread(1_000_000, 60_000_000)
}

//! A roll on some drives at some sites, and how these fail.

use safelight_core::place::{
    CodingView, Holding, LossRates, Planner, RollView, Topology, VolumeView, evaluate_roll,
};
use safelight_proto::id::{NodeId, RollId, VolumeId};
use safelight_proto::vocabulary::{Media, Role, Rule, Site};

/// Hours of a year.
pub const YEAR: f64 = 8766.0;

/// Bytes of the roll that stands for all of them: what matters is where its shards lie.
const LENGTH: u64 = 4_000_000_000;
const ROOM: u64 = 1 << 50;

/// Chances per year, and how losses are made up for. The defaults are those of `DURABILITY.md`.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Assumptions {
    /// A drive dies.
    pub drive: f64,
    /// A site burns, floods or is robbed.
    pub site: f64,
    /// A site that may vanish does.
    pub departure: f64,
    /// A drive has a sector that cannot be read any more.
    pub unreadable: f64,
    /// Terabytes of photos.
    pub data_tb: f64,
    /// Megabit per second, four fifths of which a repair uses.
    pub uplink_mbit: f64,
    /// Days until a dead drive is noticed.
    pub notice_drive_days: f64,
    /// Days until a lost site is given up.
    pub notice_site_days: f64,
    /// Days between two readings of everything.
    pub scrub_days: f64,
    /// Days until a drive is replaced and full again, whatever lies on it.
    pub drive_repair_days: Option<f64>,
    /// The same for a site.
    pub site_repair_days: Option<f64>,
}

impl Default for Assumptions {
    fn default() -> Self {
        let rates = LossRates::default();
        Self {
            drive: rates.drive,
            site: rates.site,
            departure: rates.departure,
            unreadable: rates.unreadable,
            data_tb: 10.0,
            uplink_mbit: 20.0,
            notice_drive_days: 1.0,
            notice_site_days: 14.0,
            scrub_days: rates.scrub_days,
            drive_repair_days: None,
            site_repair_days: None,
        }
    }
}

/// A drive, and how many shards of the roll are on it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Drive {
    /// Its medium.
    pub media: Media,
    /// Distinct shards; a full original counts as k of them.
    pub shards: u8,
}

/// A site.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Place {
    pub name: String,
    /// It has no studio and may vanish unannounced.
    pub vanishes: bool,
    pub drives: Vec<Drive>,
}

/// A roll on its drives.
#[derive(Debug, Clone, PartialEq)]
pub struct Case {
    /// What to call it.
    pub name: String,
    /// Where its shards lie.
    pub places: Vec<Place>,
    /// So many of them rebuild it.
    pub k: u8,
    /// How all of it fails.
    pub assumptions: Assumptions,
}

impl Case {
    /// A roll of which each drive of each place holds so many shards; all places alike, none of which vanishes.
    pub fn alike(name: &str, k: u8, places: usize, shards: &[u8], assumptions: Assumptions) -> Self {
        let drives: Vec<Drive> =
            shards.iter().map(|shards| Drive { media: Media::Hdd, shards: *shards }).collect();
        let place = |at: usize| Place { name: format!("site {at}"), vanishes: false, drives: drives.clone() };
        Self { name: name.into(), places: (1..=places).map(place).collect(), k, assumptions }
    }

    /// The same drives with the layout that the planner chooses under `rule`; in words why there is none.
    pub fn planned(self, rule: Rule) -> Result<Self, String> {
        let topology = self.topology();
        let origin =
            self.places.iter().find(|place| !place.vanishes).and_then(|place| Site::new(&place.name));
        let mut planner = Planner::new(&topology, rule, &LossRates::default(), origin.as_ref());
        let plan = planner.plan(LENGTH).map_err(|e| e.to_string())?;
        if let Some(shortfall) = plan.shortfall(&rule) {
            return Err(shortfall);
        }
        let mut laid_out = Self { k: plan.k, ..self };
        for (at, drive) in laid_out.drives_mut().enumerate() {
            drive.shards = plan.assignment.iter().filter(|id| **id == volume(at)).count() as u8;
        }
        Ok(laid_out)
    }

    /// All shards.
    pub fn n(&self) -> u32 {
        self.drives().map(|(_, drive)| u32::from(drive.shards)).sum()
    }

    /// Bytes stored for each byte of photos.
    pub fn stretch(&self) -> f64 {
        f64::from(self.n()) / f64::from(self.k)
    }

    /// Every drive with the number of its place.
    pub fn drives(&self) -> impl Iterator<Item = (usize, Drive)> {
        let places = self.places.iter().enumerate();
        places.flat_map(|(at, place)| place.drives.iter().map(move |drive| (at, *drive)))
    }

    fn drives_mut(&mut self) -> impl Iterator<Item = &mut Drive> {
        self.places.iter_mut().flat_map(|place| &mut place.drives)
    }

    /// The drives as the core knows them: volume `i` is the i-th drive.
    pub fn topology(&self) -> Topology {
        let view = |(at, (place, drive)): (usize, (usize, Drive))| VolumeView {
            id: volume(at),
            name: format!("drive {at}"),
            node: NodeId([place as u8 + 1; NodeId::LEN]),
            role: if self.places[place].vanishes { Role::Vault } else { Role::Studio },
            site: Site::new(&self.places[place].name).expect("checked where it came in"),
            media: drive.media,
            free: ROOM,
            used: 0,
            also_at: Default::default(),
            same_drive_as: Default::default(),
            maybe_same_drive_as: Default::default(),
            domain: None,
            host: None,
            trust_declared: true,
        };
        Topology::new(self.drives().enumerate().map(view))
    }

    /// The drive of each shard, by index.
    pub fn assignment(&self) -> Vec<usize> {
        self.drives().enumerate().flat_map(|(at, (_, drive))| vec![at; drive.shards.into()]).collect()
    }

    /// Failures per hour of a drive.
    pub fn drive_rate(&self) -> f64 {
        hourly(self.assumptions.drive)
    }

    /// Losses per hour of a place.
    pub fn place_rate(&self, place: &Place) -> f64 {
        hourly(self.assumptions.site) + if place.vanishes { hourly(self.assumptions.departure) } else { 0.0 }
    }

    /// Hours until a drive is replaced and holds its shards again.
    pub fn drive_repair(&self, drive: &Drive) -> f64 {
        let of = &self.assumptions;
        24.0 * of
            .drive_repair_days
            .unwrap_or_else(|| of.notice_drive_days + self.copy_days(drive.shards.into()))
    }

    /// The same for a place.
    pub fn place_repair(&self, place: &Place) -> f64 {
        let (of, shards) =
            (&self.assumptions, place.drives.iter().map(|drive| u32::from(drive.shards)).sum());
        24.0 * of.site_repair_days.unwrap_or_else(|| of.notice_site_days + self.copy_days(shards))
    }

    fn copy_days(&self, shards: u32) -> f64 {
        let of = &self.assumptions;
        let terabytes = of.data_tb * f64::from(shards) / f64::from(self.k);
        8e12 * terabytes / (of.uplink_mbit * 1e6 * 0.8) / 86_400.0
    }

    /// The chance that not all of k shards, none of which can be spared, can be read.
    pub fn unread(&self) -> f64 {
        let hidden = (hourly(self.assumptions.unreadable) * self.assumptions.scrub_days * 24.0).min(1.0);
        1.0 - (1.0 - hidden).powi(i32::from(self.k))
    }

    /// Losses per hour by bad sectors alone: only where there is nothing to spare.
    pub fn sector_rate(&self) -> f64 {
        let bare = self.n() == u32::from(self.k);
        if bare { f64::from(self.k) * hourly(self.assumptions.unreadable) } else { 0.0 }
    }

    /// What the layout survives, as a rule (as far as rules go): what it is to be brought back to.
    pub fn reached(&self) -> Rule {
        let (topology, roll) = (self.topology(), roll(self.k, self.assignment().into_iter()));
        let asking =
            |offsite| Rule { copies: 1, media: 1, offsite, full: false, spend: None, originals: false };
        let standing = evaluate_roll(&topology, &asking(0), &roll);
        let offsite =
            (1..=Rule::MAX).take_while(|sites| evaluate_roll(&topology, &asking(*sites), &roll).offsite);
        let copies = (standing.copies.survives_volumes + 1).min(Rule::MAX.into()) as u8;
        Rule { copies, ..asking(offsite.last().unwrap_or(0)) }
    }
}

/// Volume of the drive at a position. None is all zeros: that is nobody's.
pub fn volume(drive: usize) -> VolumeId {
    let mut id = [0x5a; VolumeId::LEN];
    id[0] = drive as u8;
    VolumeId(id)
}

/// The roll with a shard on each of these drives, by index.
pub fn roll(k: u8, on: impl Iterator<Item = usize>) -> RollView {
    let held = (0u16..).zip(on).map(|(index, drive)| Holding { index, volume: volume(drive) });
    let holdings: Vec<Holding> = held.collect();
    let known_anywhere = holdings.len() as u16;
    RollView {
        roll: RollId([1; RollId::LEN]),
        sealed_len: LENGTH,
        files: 1,
        needs: Vec::new(),
        codings: vec![CodingView { k, holdings, known_anywhere }],
    }
}

/// The hazard per hour that gives a chance of `p` within a year.
pub fn hourly(p: f64) -> f64 {
    -(1.0 - p).ln() / YEAR
}

/// The chance within a year of what happens so often an hour.
pub fn yearly(rate: f64) -> f64 {
    -(-rate * YEAR).exp_m1()
}

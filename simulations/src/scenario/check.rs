//! Whether a scenario makes sense: what cannot be is said with its line.

use std::ops::Range;

use safelight_core::world::{DAY, HOUR};
use safelight_proto::vocabulary::{Media, Role, Site};
use toml::Spanned;

use super::schema::{self, ExpectPart, File, PlacePart};
use super::units::{Bytes, Extent, SiteName, Span};
use super::{Often, Planned, Scenario, Workload, acts};
use crate::checkers::expect::{Check, Expect};
use crate::story::script::Deed;
use crate::story::{Fault, Load, Place, Tended, What};
use crate::textfile::{BadFile, TextFile};

/// A scenario lasts so many days at the most.
const DAYS_MOST: f64 = 36_525.0;
/// And at the least: a quarter of an hour.
const DAYS_LEAST: f64 = 0.001;
/// It has so many machines at the most.
const PLACES_MOST: u64 = 5_000;
/// A number of things that happen is no larger than this.
const TIMES_MOST: u64 = 1_000_000;
/// Looks at verdicts, at the most.
const LOOKS_MOST: u64 = 59;
/// Faults of a kind in a year, at the most.
const RATE_MOST: f64 = 10_000.0;

/// What is known while acts are read.
pub(super) struct Context<'a> {
    pub file: &'a TextFile,
    pub places: &'a [Planned],
    pub span: Option<u64>,
    pub load: Load,
}

impl Scenario {
    pub(super) fn check(file: &TextFile) -> Result<Self, BadFile> {
        let File {
            about,
            adds,
            days,
            looks,
            established,
            ends,
            settings,
            network,
            place,
            workload,
            faults,
            act,
            check,
            expect,
        } = file.parse()?;
        let span = days.map(|days| lasts(file, &days)).transpose()?;
        let looks = looks.map(|looks| within(file, &looks, 0, LOOKS_MOST)).transpose()?;
        if let Some(delay) = &network.delay
            && delay.get_ref().0 == 0
        {
            return Err(file.bad(delay.span(), "nothing arrives without any delay; say 1ms or more"));
        }
        let places = places(file, place, span, established)?;
        let known = places.as_deref().unwrap_or_default();
        let mut context = Context { file, places: known, span, load: Load::default() };
        let workload = workload.map(|work| context.workload(work)).transpose()?;
        context.load = workload.as_ref().map_or(context.load, |work| work.load);
        let faults = faults.map(|faults| {
            let often = |(kind, often): (super::units::Kind, Spanned<schema::Often>)| {
                Ok((kind.0, rate(file, kind.0, &often)?))
            };
            faults.into_iter().map(often).collect::<Result<Vec<_>, BadFile>>()
        });
        let faults = faults.transpose()?;
        let mut planned = Vec::new();
        for act in act {
            planned.extend(
                context.repeated(act.get_ref().every, acts::act(&context, act.span(), act.into_inner())?),
            );
        }
        let last = planned.iter().map(|(at, _)| *at).max().unwrap_or(0);
        for check in check {
            planned.extend(context.repeated(check.get_ref().every, context.moment(check.into_inner())?));
        }
        let (expect, within) = context.expect(expect, last)?;
        planned.extend(within);
        let acts = planned;
        Ok(Self {
            about,
            adds,
            places,
            span,
            looks,
            established,
            ends,
            settings,
            network,
            workload,
            faults,
            acts,
            expect,
        })
    }
}

/// How long it lasts.
fn lasts(file: &TextFile, days: &Spanned<f64>) -> Result<u64, BadFile> {
    let value = *days.get_ref();
    match (DAYS_LEAST..=DAYS_MOST).contains(&value) {
        true => Ok((value * DAY as f64) as u64),
        false => {
            let what = format!("{value} is out of range; say {DAYS_LEAST} to {DAYS_MOST} days");
            Err(file.bad(days.span(), what))
        }
    }
}

/// A number that is neither too small nor too large.
fn within(file: &TextFile, number: &Spanned<u64>, least: u64, most: u64) -> Result<u64, BadFile> {
    let value = *number.get_ref();
    match (least..=most).contains(&value) {
        true => Ok(value),
        false => Err(file.bad(number.span(), format!("{value} is out of range; say {least} to {most}"))),
    }
}

fn rate(file: &TextFile, fault: Fault, often: &Spanned<schema::Often>) -> Result<Often, BadFile> {
    let bad = |what: &str| Err(file.bad(often.span(), what));
    let fits = |rate: f64| rate > 0.0 && rate <= RATE_MOST;
    match *often.get_ref() {
        schema::Often { count: Some(count), per_year: None, per_drive_year: None } if count <= TIMES_MOST => {
            Ok(Often::Count(count))
        }
        schema::Often { count: Some(_), per_year: None, per_drive_year: None } => bad("that is too often"),
        schema::Often { count: None, per_year: Some(rate), per_drive_year: None } if fits(rate) => {
            Ok(Often::PerYear(rate))
        }
        schema::Often { count: None, per_year: None, per_drive_year: Some(rate) } if fits(rate) => {
            match fault {
                Fault::DriveLoss | Fault::SilentDrive => Ok(Often::PerDriveYear(rate)),
                _ => bad("per_drive_year is for drive-loss and silent-drive alone"),
            }
        }
        schema::Often { count: None, per_year: None, per_drive_year: None } => {
            bad("how often is not said; say count, per_year or per_drive_year")
        }
        schema::Often { per_year: Some(_), per_drive_year: None, count: None }
        | schema::Often { per_year: None, per_drive_year: Some(_), count: None } => {
            bad("a rate must be above 0 and at most 10000 a year")
        }
        _ => bad("say one of count, per_year and per_drive_year"),
    }
}

fn places(
    file: &TextFile,
    parts: Vec<Spanned<PlacePart>>,
    span: Option<u64>,
    established: bool,
) -> Result<Option<Vec<Planned>>, BadFile> {
    let Some(first) = parts.first().map(Spanned::span) else {
        return match established {
            true => Err(file.bad_at_all("an established library needs places: say [[place]]")),
            false => Ok(None),
        };
    };
    let mut planned: Vec<Planned> = Vec::new();
    for part in parts {
        let at = part.span();
        add_place(file, at, part.into_inner(), span, &mut planned)?;
    }
    let roles: Vec<Role> = planned.iter().map(|planned| planned.place.role).collect();
    if !roles.contains(&Role::Studio) {
        return Err(file.bad(first, "no studio: nobody could found the library or read it"));
    }
    if roles[0] != Role::Studio {
        return Err(file.bad(first, "the first place founds the library, so it must be a studio"));
    }
    if planned.len() > 1 && !planned.iter().any(|planned| planned.place.public) {
        return Err(file.bad(first, "no place is public: nobody could ever meet anybody"));
    }
    if planned[0].joins.is_some() || planned[0].seeding_at.is_some() {
        return Err(file.bad(first, "the first place founds the library; it neither joins nor is seeded"));
    }
    Ok(Some(planned))
}

fn add_place(
    file: &TextFile,
    at: Range<usize>,
    part: PlacePart,
    span: Option<u64>,
    planned: &mut Vec<Planned>,
) -> Result<(), BadFile> {
    let count = part.count.as_ref().map_or(Ok(1), |count| within(file, count, 1, PLACES_MOST))?;
    let sites = part.sites.as_ref().map(|sites| within(file, sites, 1, count)).transpose()?;
    if part.drives.is_empty() {
        return Err(file.bad(at, "a place without a drive can hold nothing; say drives = [\"hdd 4TB\"]"));
    }
    if planned.len() as u64 + count > PLACES_MOST {
        return Err(file.bad(at, format!("more than {PLACES_MOST} places")));
    }
    let joins = part.joins.as_ref().map(|joins| moment(file, joins, span)).transpose()?;
    let bucket = bucket(file, &part, planned)?;
    for number in 0..count {
        let site = match sites {
            Some(sites) => format!("{}-{}", part.site.0.name(), number % sites),
            None => part.site.0.name().to_owned(),
        };
        if Site::new(&site).is_none() {
            return Err(file.bad(at, format!("'{site}' is no name of a site")));
        }
        let name = match (&part.name, count) {
            (Some(name), 1) => name.clone(),
            (Some(name), _) => format!("{name}{number}"),
            (None, _) => format!("{site}{}", planned.len()),
        };
        if planned.iter().any(|other| other.name == name) {
            return Err(file.bad(at, format!("two places are called '{name}'")));
        }
        let uplink = part.uplink.map(|rate| rate.0);
        let place = Place {
            site,
            role: part.role.0,
            drives: part.drives.iter().map(|drive| (drive.0, drive.1)).collect(),
            uplink: uplink.unwrap_or(0),
            public: part.public,
            bucket,
        };
        let seeding_at = part.seeding_at.as_ref().map(|site| site.get_ref().0.clone());
        planned.push(Planned { name, place, uplink_drawn: uplink.is_none(), joins, seeding_at });
    }
    if let Some(site) = &part.seeding_at
        && !planned.iter().any(|planned| Site::new(&planned.place.site).as_ref() == Some(&site.get_ref().0))
    {
        return Err(file.bad(site.span(), format!("no place before this one is at '{}'", site.get_ref().0)));
    }
    Ok(())
}

/// How a place is tended, if it is a bucket.
fn bucket(file: &TextFile, part: &PlacePart, before: &[Planned]) -> Result<Option<Tended>, BadFile> {
    let Some(schema::BucketPart { tender: name, lock, whole }) = &part.bucket else { return Ok(None) };
    if part.role.0 != Role::Vault || !part.drives.iter().map(|drive| drive.0).eq([Media::Cloud]) {
        return Err(file.bad(name.span(), "a bucket is a vault with one cloud drive"));
    }
    match before.iter().position(|other| other.name == *name.get_ref() && other.place.bucket.is_none()) {
        Some(tender) => Ok(Some(Tended { tender, lock: *lock, whole: *whole })),
        None => Err(file.bad(name.span(), format!("no computer before this is called '{}'", name.get_ref()))),
    }
}

/// A moment that lies within the scenario.
pub(super) fn moment(file: &TextFile, at: &Spanned<Span>, span: Option<u64>) -> Result<u64, BadFile> {
    let moment = at.get_ref().0;
    match span {
        None => Err(file.bad(at.span(), "a time is said, so 'days' must be said too")),
        Some(span) if moment > span => {
            let what = format!("{} is past the end, which comes after {}", at.get_ref(), Span(span));
            Err(file.bad(at.span(), what))
        }
        Some(_) => Ok(moment),
    }
}

/// Both ends of what is drawn.
pub(super) fn extent<T: Copy + Into<u64>>(
    said: Option<&Spanned<Extent<T>>>,
    drawn: (u64, u64),
) -> (u64, u64) {
    said.map_or(drawn, |said| (said.get_ref().0.into(), said.get_ref().1.into()))
}

impl Context<'_> {
    /// The machine of this name.
    pub fn machine(&self, name: &Spanned<String>) -> Result<usize, BadFile> {
        let found = self.places.iter().position(|planned| planned.name == *name.get_ref());
        found.ok_or_else(|| {
            let known: Vec<&str> = self.places.iter().take(10).map(|planned| planned.name.as_str()).collect();
            let known = if known.is_empty() { "no [[place]] is said".to_owned() } else { known.join(", ") };
            self.file.bad(name.span(), format!("no machine is called '{}': {known}", name.get_ref()))
        })
    }

    /// The site of this name, if somebody stands there.
    pub fn site(&self, name: &Spanned<SiteName>) -> Result<Site, BadFile> {
        let site = name.get_ref().0.clone();
        let known = self.places.iter().any(|planned| Site::new(&planned.place.site).as_ref() == Some(&site));
        if known { Ok(site) } else { Err(self.file.bad(name.span(), format!("nothing stands at '{site}'"))) }
    }

    /// How much comes in with a roll.
    pub fn load(
        &self,
        files: Option<&Spanned<Extent<u64>>>,
        file_bytes: Option<&Spanned<Extent<Bytes>>>,
    ) -> Result<Load, BadFile> {
        let load = Load {
            is_archive: false,
            files: extent(files, self.load.files),
            file_bytes: extent(file_bytes, self.load.file_bytes),
        };
        let span = file_bytes.map(Spanned::span).or(files.map(Spanned::span)).unwrap_or_default();
        match load.files.1.checked_mul(load.file_bytes.1) {
            Some(bytes) if bytes <= 1 << 50 => Ok(load),
            _ => Err(self.file.bad(span, "a roll of more than a petabyte is none")),
        }
    }

    fn workload(&self, work: schema::Workload) -> Result<Workload, BadFile> {
        let machine = work.machine.as_ref().map(|name| self.machine(name)).transpose()?;
        let load = self.load(work.files.as_ref(), work.file_bytes.as_ref())?;
        let rolls = extent(work.rolls.as_ref(), (1, 4));
        let all = work.ingests.saturating_mul(rolls.1).max(work.deletes).max(work.undeletes);
        if all > TIMES_MOST {
            let span = work.rolls.as_ref().map(Spanned::span).unwrap_or_default();
            return Err(self.file.bad(span, format!("more than {TIMES_MOST} rolls or deletions")));
        }
        let (ingests, deletes, undeletes) = (work.ingests, work.deletes, work.undeletes);
        Ok(Workload { ingests, rolls, load, machine, deletes, undeletes })
    }

    fn repeated(&self, every: Option<Span>, (first, what): (u64, What)) -> impl Iterator<Item = (u64, What)> {
        let next =
            move |at: &u64| at.checked_add(every?.0).filter(|next| next > at && Some(*next) < self.span);
        std::iter::successors(Some(first), next).take(TIMES_MOST as usize).map(move |at| (at, what.clone()))
    }

    fn moment(&self, check: schema::CheckPart) -> Result<(u64, What), BadFile> {
        let at = moment(self.file, &check.at, self.span)?;
        let share = |share: schema::Share| share == schema::Share::All;
        let check = Check {
            safe: check.safe.map(share),
            said: check.said.map(share),
            format: check.format.map(share),
            uploaded: check.uploaded.map(|bytes| bytes.0),
            cards: check.cards.map(share),
            sent: check.sent.map(|bytes| bytes.0),
        };
        Ok((at, What::Deed(Deed::Check(check))))
    }

    fn expect(&self, part: ExpectPart, last: u64) -> Result<(Expect, Option<(u64, What)>), BadFile> {
        let within = match part.safe_within {
            Some(_) if self.span.is_none() => {
                let span = part.safe_within.as_ref().map(Spanned::span).unwrap_or_default();
                return Err(self.file.bad(span, "a time is said, so 'days' must be said too"));
            }
            Some(within) => {
                let check = Check { safe: Some(true), ..Check::default() };
                Some(((last + within.get_ref().0).max(HOUR), What::Deed(Deed::Check(check))))
            }
            None => None,
        };
        let faults = part.faults.into_iter().map(|(kind, least)| (kind.0.word(), least)).collect();
        Ok((Expect { rolls: part.rolls, safe: part.safe, rounds: part.rounds, faults }, within))
    }
}

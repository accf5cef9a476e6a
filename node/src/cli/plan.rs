//! `plan`: what would happen, for a photographer who thinks about buying, selling or losing a drive.

use std::time::Duration;

use clap::{Args, Subcommand};
use safelight_commands::overview::links::LinkDoc;
use safelight_commands::plan::document::{LowestDoc, PlanDoc, PlanShootDoc, UnhealableDoc};
use safelight_commands::plan::{Plan, Supposed, Target};
use safelight_common::units::{about, bytes, counted, plain};
use safelight_common::{Failure, Verdict};
use safelight_proto::vocabulary::Site;

use super::args::GlobalArgs;
use super::home::{absolute_volume, volume_name};
use super::output::Shown;
use super::shoots::{name_or_sealed, verdict_words};
use super::status::risk;
use super::table::Align::{Left, Right};
use super::table::{table, untold};
use super::values;

/// `plan`
#[derive(Debug, Subcommand)]
pub enum PlanVerb {
    /// Show what would happen if you added these drives
    #[command(after_help = "Example: safelight plan add /media/new,media=hdd,capacity=8TB --site friend")]
    Add {
        /// Folders on this computer; with media and capacity, also drives that you do not have yet
        #[arg(required = true, value_name = "PATH[,media=ssd][,capacity=4TB]")]
        volumes: Vec<String>,
        /// Where they would be [default: where this computer is]
        #[arg(long, visible_alias = "place", value_parser = values::site)]
        site: Option<Site>,
    },
    /// Show what would happen if a computer, a drive or a whole place were lost
    Lose(PlanLoseArgs),
    /// Show what would happen if you retired a computer or a drive
    Retire {
        /// A computer by name or id, or a drive by folder or id
        #[arg(value_name = "COMPUTER|DRIVE")]
        what: String,
    },
}

/// `plan lose`
#[derive(Debug, Args)]
#[group(multiple = false)]
pub struct PlanLoseArgs {
    /// A computer by name or id, or a drive by folder or id
    #[arg(value_name = "COMPUTER|DRIVE")]
    what: Option<String>,
    /// A whole place, with all its computers and drives
    #[arg(long, visible_alias = "place", value_parser = values::site)]
    site: Option<Site>,
}

pub fn plan(verb: PlanVerb, global: &GlobalArgs) -> Result<Shown, Failure> {
    let event = match verb {
        PlanVerb::Add { volumes, site } => {
            let volumes = volumes.iter().map(|text| absolute_volume(text)).collect::<Result<_, _>>()?;
            Supposed::Add { volumes, site: site.map(|site| site.name().to_owned()) }
        }
        PlanVerb::Retire { what } => Supposed::Retire(Target::One(volume_name(what)?)),
        PlanVerb::Lose(args) => Supposed::Lose(match (args.what, args.site) {
            (_, Some(site)) => Target::Site(site.name().to_owned()),
            (Some(what), None) => Target::One(volume_name(what)?),
            (None, None) => {
                return Err(Failure::usage("name the computer, drive or place to test")
                    .next("safelight nodes; safelight volumes"));
            }
        }),
    };
    global.ask(Plan { event }, page)
}

/// Shoots in trouble that are told in full.
const MAX_TOLD: usize = 20;

/// The verdict first, then what it takes, then what is weaker meanwhile and afterwards.
pub(super) fn page(document: &PlanDoc) -> String {
    let mut text = format!("{}\nNothing was changed.\n", sentence(document));
    let short: Vec<&PlanShootDoc> = document.shoots.iter().filter(|shoot| !shoot.after.is_safe()).collect();
    for shoot in short.iter().take(MAX_TOLD) {
        let name = name_or_sealed(shoot.name.as_deref());
        text += &format!("  {name}: {}\n", change(shoot.before, shoot.after));
        text.extend(shoot.reason.iter().map(|reason| format!("      {}\n", plain(reason))));
    }
    text.extend(untold(short.len(), MAX_TOLD));
    let mut remedies: Vec<&str> = short.iter().filter_map(|shoot| shoot.remedy.as_deref()).collect();
    remedies.dedup();
    text.extend(remedies.iter().map(|remedy| format!("  Next: {}\n", plain(remedy))));
    match document.links.is_empty() {
        true => text.push_str("\nNothing would have to be copied.\n"),
        false => text.push_str(&format!("\n{}{}", effort(document), links(&document.links))),
    }
    text.push('\n');
    text.extend(document.lowest.as_ref().map(|lowest| format!("{}\n", on_the_way(lowest))));
    if !document.shoots.is_empty() {
        text.push_str(&healing(document.after, &document.unhealable));
    }
    text.push_str(&risk::change(&document.risk));
    text.extend(document.to_do.iter().map(|advice| format!("\n{}\n", plain(advice))));
    text
}

fn sentence(document: &PlanDoc) -> String {
    let drives = document.volumes.iter().map(|volume| {
        let whose = volume.node.as_deref().map(|node| format!("{}'s ", plain(node))).unwrap_or_default();
        let size = bytes(volume.capacity_bytes);
        format!("{whose}{} drive of {size} ({})", plain(&volume.media), plain(&volume.site))
    });
    let what: Vec<String> = drives.collect();
    let what = if what.is_empty() { "nothing that holds photos".to_owned() } else { what.join(", ") };
    let event = match document.event.as_str() {
        event @ ("add" | "lose") => event,
        _ => "retire",
    };
    let shoots = document.shoots.len() as u64;
    let safe = document.shoots.iter().filter(|shoot| shoot.after.is_safe()).count() as u64;
    let outcome = match (shoots, shoots - safe) {
        (0, _) => "no photos are affected".to_owned(),
        (1, 0) => "your shoot ends up safe".to_owned(),
        (_, 0) => format!("all {} end up safe", counted(shoots, "shoot", "shoots")),
        _ => format!("{safe} of {} end up safe", counted(shoots, "shoot", "shoots")),
    };
    format!("If you {event} {what}, {outcome}.")
}

fn change(before: Verdict, after: Verdict) -> String {
    match before == after {
        true => format!("{} as it is now", verdict_words(after)),
        false => format!("{} now, then {}", verdict_words(before), verdict_words(after)),
    }
}

fn effort(document: &PlanDoc) -> String {
    let time = match document.days {
        Some(days) => format!(", {} at the speed measured", span(days)),
        None if document.links.iter().any(|link| link.from != link.to) => {
            ", for an unknown time: some speeds are not measured yet".to_owned()
        }
        None => String::new(),
    };
    format!("To be copied: {}{time}.\n", bytes(document.bytes))
}

fn span(days: f64) -> String {
    about(Duration::from_secs_f64((days * 86_400.0).clamp(0.0, 1e12)))
}

/// What goes where and why, as `status` shows it too.
pub(super) fn links(links: &[LinkDoc]) -> String {
    let row = |link: &LinkDoc| {
        let to = match link.from == link.to {
            true if link.why == "packed" => "(the same drives)".to_owned(),
            true => "(another drive there)".to_owned(),
            false => format!("{} at {}", link.to.name, link.to.site),
        };
        let time = match (link.from == link.to, link.days) {
            (true, _) => String::new(),
            (false, Some(days)) => span(days),
            (false, None) => "not measured yet".into(),
        };
        let why = match link.why.as_str() {
            "new" => "new photos",
            "re-made" => "rebuilt to replace lost copies",
            "moved" => "off what leaves",
            "better" => "better protection",
            "re-coded" => "stored in a new layout",
            "levelling" => "off a full drive",
            "packed" => link.note.as_deref().unwrap_or("freeing space"),
            other => other,
        };
        let from = format!("{} at {}", link.from.name, link.from.site);
        vec![from, to, bytes(link.bytes), why.to_owned(), time]
    };
    let head = [("from", Left), ("to", Left), ("size", Right), ("why", Left), ("time", Left)];
    table(&head, links.iter().map(row))
}

fn on_the_way(lowest: &LowestDoc) -> String {
    if lowest.files_lost > 0 {
        return format!("LOST FOR GOOD: {}.", counted(lowest.files_lost, "file", "files"));
    }
    if !lowest.readable {
        return "Meanwhile some photos cannot be read, because too many drives are offline.".into();
    }
    let drives = match lowest.survives_volumes {
        0 => "no further drive may fail".to_owned(),
        1 => "any one drive may fail".to_owned(),
        more => format!("any {more} drives may fail"),
    };
    let sites: Vec<String> = lowest.fatal_sites.iter().map(|site| plain(site)).collect();
    let sites = match sites.as_slice() {
        [] => "any one place may be lost".to_owned(),
        sites => format!("losing {} would lose photos", sites.join(" or of ")),
    };
    format!("At the weakest point during the change, nothing is lost, {drives}, and {sites}.")
}

fn healing(after: Verdict, unhealable: &[UnhealableDoc]) -> String {
    match (unhealable.is_empty(), after) {
        (true, Verdict::Safe { .. }) => {
            return "Afterwards there is enough space to rebuild after losing any one place or drive.\n"
                .into();
        }
        (true, _) => return "The shoots that are not safe then could not survive another loss.\n".into(),
        (false, _) => {}
    }
    let mut text =
        String::from("Afterwards your remaining drives could not rebuild the backup after losing:\n");
    for loss in unhealable {
        let why = match loss.last_studio {
            true => " (no studio would be left, so set one up first with `safelight recover`)",
            false => "",
        };
        let what = if loss.volume.is_some() { "the drive" } else { "all of" };
        text.push_str(&format!("  {what} {}{why}\n", plain(&loss.name)));
    }
    text
}

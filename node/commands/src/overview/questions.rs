//! Questions to the owner: where a computer really is, and whether a new drive replaces a silent one.

use std::collections::BTreeSet;

use safelight_common::notice::{public, terminal};
use safelight_common::{Notice, Step, Verdict, notice};
use safelight_core::node::{Meeting, Node, Replacement};
use safelight_core::place::{UnexplainedLaptop, list};
use safelight_engine::resolve::nodes_named;
use safelight_library::remedy::laptop_answers;
use safelight_proto::id::{NodeId, VolumeId};
use safelight_proto::vocabulary::{Role, Site};

/// A computer, as a question names it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Computer {
    pub id: NodeId,
    pub name: String,
}

/// Why were two computers of different places on one network?
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PlaceQuestion {
    pub text: String,
    pub visitor: Computer,
    /// The other computer, if it may just as well be the one that travels.
    pub or_visitor: Option<Computer>,
    /// The one that may still be waiting to be taken to its place.
    pub newer: Computer,
}

/// Is a laptop ever taken to the other places?
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LaptopQuestion {
    pub text: String,
    pub laptop: Computer,
    /// The places of the other studios, if the laptop may go to those but not to the rest.
    pub studios: Option<String>,
}

/// Does a new drive replace a silent one?
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ReplacementQuestion {
    pub text: String,
    pub silent: VolumeId,
    /// Set if the whole computer is silent.
    pub computer: Option<NodeId>,
}

/// The open questions that can be answered on this computer.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Questions {
    pub places: Vec<PlaceQuestion>,
    pub laptops: Vec<LaptopQuestion>,
    pub replacements: Vec<ReplacementQuestion>,
}

impl Questions {
    /// `verdict` is the library's. While it is safe, no silent drive is needed, which saves a pass over all rolls.
    pub fn of(node: &Node, verdict: Verdict) -> Self {
        let mut questions = Self::default();
        for meeting in node.meetings().iter().filter(|meeting| node.can_read() && !meeting.is_confirmed) {
            if questions.places.iter().all(|asked| asked.visitor.id != meeting.visitor) {
                questions.places.push(place_question(node, meeting));
            }
        }
        if node.can_read() && verdict >= Verdict::AtRisk {
            let laptops = node.unexplained_laptops().into_iter();
            questions.laptops = laptops.map(|(id, laptop)| laptop_question(node, id, &laptop)).collect();
        }
        let open = if verdict < Verdict::CatchingUp { Vec::new() } else { node.open_replacements() };
        for question in open.iter().filter_map(|(silent, new)| replacement_question(node, *silent, new)) {
            let is_repeat =
                |asked: &ReplacementQuestion| asked.computer.is_some() && asked.computer == question.computer;
            if !questions.replacements.iter().any(is_repeat) {
                questions.replacements.push(question);
            }
        }
        questions
    }
}

fn computer(node: &Node, id: NodeId) -> Computer {
    Computer { id, name: node.name_of(&id) }
}

fn place_question(node: &Node, meeting: &Meeting) -> PlaceQuestion {
    let visitor = computer(node, meeting.visitor);
    let host = computer(node, meeting.host);
    let text = format!(
        "{} (at {}) and {} (at {}) were on the same network, so one fire could take both. They now count as being in one \
         place. Is {} used at both places?",
        visitor.name, meeting.visitor_site, host.name, meeting.host_site, visitor.name
    );
    let newer = computer(node, node.newer_member(meeting.visitor, meeting.host));
    PlaceQuestion { text, visitor, or_visitor: meeting.is_mutual.then_some(host), newer }
}

fn laptop_question(node: &Node, id: NodeId, laptop: &UnexplainedLaptop) -> LaptopQuestion {
    let sites = Vec::from_iter(laptop.sites.iter().map(Site::name)).join(" or ");
    let text = format!(
        "Do you ever take {} to {sites}? One fire there could destroy both copies, so Safelight assumes that you do until \
         you answer.",
        laptop.name
    );
    let studios = (!laptop.studios.is_empty()).then(|| list(laptop.studios.iter().map(Site::name)));
    LaptopQuestion { text, laptop: computer(node, id), studios }
}

fn replacement_question(
    node: &Node,
    silent: VolumeId,
    replacement: &Replacement,
) -> Option<ReplacementQuestion> {
    let host = node.manifest().host_of(&silent).filter(|host| node.can_read() || *host == node.id())?;
    let computer = (!node.is_near(&host)).then_some(host);
    let old = computer.map_or_else(|| node.drive_name(&silent), |host| node.name_of(&host));
    let meanwhile = if replacement.repairs {
        format!("The photos on {old} are being copied to your other drives.")
    } else {
        format!("Until you answer, {old} does not count as a backup.")
    };
    let new = node.drive_name(&replacement.added);
    let text = format!("You added {new} while {old} was offline. {meanwhile} Does the new one replace it?");
    Some(ReplacementQuestion { text, silent, computer })
}

/// The questions as `status` asks them, and the answered meetings that may be why the library is at risk.
pub(crate) fn warnings(node: &Node, verdict: Verdict) -> Vec<Notice> {
    let questions = Questions::of(node, verdict);
    let places = questions.places.iter().map(|question| ask_about_place(node, question));
    let replacements = questions.replacements.iter().map(ask_about_replacement);
    let mut warnings: Vec<Notice> = replacements.chain(places).collect();
    for meeting in node.meetings().iter().filter(|meeting| meeting.is_confirmed && verdict >= Verdict::AtRisk)
    {
        let reminder = notice!(
            "also-at-place",
            "{} is also used at {}, so one fire there could take it. If it no longer goes there: {}",
            public(&node.name_of(&meeting.visitor)),
            public(&meeting.host_site),
            Step::Moved { node: argument(node, &meeting.visitor) }
        );
        if !warnings.contains(&reminder) {
            warnings.push(reminder);
        }
    }
    if verdict >= Verdict::AtRisk {
        warnings.extend(expected_laptops(node));
        warnings.extend(namesakes(node).into_iter().map(|vault| ask_about_namesake(node, vault)));
    }
    warnings.extend(sighted_drives(node, verdict));
    warnings
}

/// The vaults that keep the library at one place, and may only have given their own place the same name. None of them has been
/// seen on another member's network.
pub(crate) fn namesakes(node: &Node) -> Vec<NodeId> {
    let manifest = node.manifest();
    let has_met =
        |id: &NodeId| {
            let mut records =
                manifest.members().iter().filter_map(|(other, _)| Some((other, manifest.node(other)?)));
            records.any(|(other, info)| {
                if other == id { !info.neighbours.is_empty() } else { info.neighbours.contains_key(id) }
            })
        };
    let vaults =
        manifest.members().iter().filter(|(_, member)| member.role == Role::Vault).map(|(id, _)| *id);
    let is_in_question =
        |id: &NodeId| node.counts(id) && !has_met(id) && !manifest.members().is_the_authoritys(id);
    if node.can_read() && node.sites().len() == 1 {
        vaults.filter(is_in_question).collect()
    } else {
        Vec::new()
    }
}

fn ask_about_namesake(node: &Node, vault: NodeId) -> Notice {
    let site = node.manifest().stands_at(&vault).map(|site| site.to_string()).unwrap_or_default();
    notice!(
        "same-place-name",
        "{} uses the same place name as you, {}, so it does not count as an off-site backup. If it is in another \
         building, confirm that: {}",
        public(&node.name_of(&vault)),
        public(&site),
        Step::Moved { node: argument(node, &vault) }
    )
}

/// Explains why a laptop counts at a place where it has not been seen.
fn expected_laptops(node: &Node) -> Vec<Notice> {
    let meetings = node.meetings();
    let mut expected = node.expected_visits();
    expected.retain(|laptop, _| meetings.iter().all(|meeting| meeting.visitor != *laptop));
    let unexplained = node.unexplained_laptops();
    let explain = |(laptop, sites): (NodeId, BTreeSet<Site>)| {
        if let Some(unexplained) = unexplained.get(&laptop) {
            return notice!(
                "also-at-place",
                "{} is a laptop, so it also counts as being at your other places. To change that, {}",
                public(&unexplained.name),
                laptop_answers(unexplained, &argument(node, &laptop))
            );
        }
        let sites = Vec::from_iter(sites.iter().map(Site::to_string)).join(" or ");
        let stays = Step::Moved { node: argument(node, &laptop) };
        notice!(
            "also-at-place",
            "{} can be taken to {}, so it does not count as an off-site backup for that place. If it never goes there: {}",
            public(&node.name_of(&laptop)),
            public(&sites),
            stays
        )
    };
    expected.into_iter().map(explain).collect()
}

/// Warns of drives that were seen on another computer. Drives often move between studios, so a studio's drive is reported only
/// while something is at risk.
fn sighted_drives(node: &Node, verdict: Verdict) -> impl Iterator<Item = Notice> {
    let is_vault =
        |host: &NodeId| node.manifest().members().get(host).is_some_and(|member| member.role == Role::Vault);
    let volumes = node.manifest().each_volume();
    let mentioned = volumes.filter(move |(host, _)| verdict >= Verdict::AtRisk || is_vault(host));
    mentioned.filter_map(|(host, info)| {
        let studio = *node.sighted_on(host, info).first().filter(|_| node.volume_counts(&info.volume))?;
        Some(notice!(
            "drive-seen-elsewhere",
            "{} was plugged into {}, so one fire there could take it. Plug it into {} again, or add it where it is now: {}",
            public(&node.drive_name(&info.volume)),
            public(&node.name_of(&studio)),
            public(&node.name_of(&host)),
            Step::AddVolume
        ))
    })
}

/// The name of a computer, or its id where the name is ambiguous.
fn argument(node: &Node, id: &NodeId) -> String {
    let name = node.name_of(id);
    if nodes_named(node, &name).len() == 1 { name } else { id.short() }
}

fn ask_about_place(node: &Node, question: &PlaceQuestion) -> Notice {
    let visitor = || argument(node, &question.visitor.id);
    let travels = Step::Travels { node: visitor() };
    let answers = format!(
        " If so: {travels}. If it has left for good: {}. If {} has yet to be taken to its place: {}. If the network is a VPN: {}",
        Step::Moved { node: visitor() },
        question.newer.name,
        Step::NotMovedYet { node: argument(node, &question.newer.id) },
        Step::OnVpn { node: visitor() },
    );
    notice!(
        "same-network",
        "Safelight needs to know where {} is used. {}{}",
        public(&question.visitor.name),
        public(&question.text),
        terminal(&answers, "")
    )
    .offering(travels)
}

fn ask_about_replacement(question: &ReplacementQuestion) -> Notice {
    let id = || question.silent.short();
    let give_up =
        question.computer.map_or(Step::LostVolume { id: id() }, |node| Step::LostNode { node: node.short() });
    let keep = Step::KeepVolume { id: id() };
    let answers = format!(" If so: {give_up}. If the old one will be back: {keep}");
    notice!(
        "maybe-replaced",
        "Safelight needs to know whether your new drive replaces an old one. {}{}",
        public(&question.text),
        terminal(&answers, "")
    )
    .offering(keep)
}

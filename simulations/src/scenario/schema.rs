//! What may stand in a scenario file. All of it may be left out; what is drawn from the seed takes its place.

use std::collections::BTreeMap;

use serde::Deserialize;
use toml::Spanned;

use super::units::{
    Bytes, Chance, DriveSpec, Extent, Kind, Rate, RoleWord, RuleWord, SiteName, Span, SpanOrNever,
};
use crate::story::Addition;

/// A scenario file.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct File {
    #[serde(default)]
    pub about: String,
    /// The parts of a drawn story that it has, too.
    #[serde(default)]
    pub adds: Vec<Addition>,
    /// How many days it lasts, before all is mended.
    pub days: Option<Spanned<f64>>,
    /// How often what nodes say is held against what is so.
    pub looks: Option<Spanned<u64>>,
    /// All places are members from the first moment, rather than joining one by one.
    #[serde(default)]
    pub established: bool,
    /// When it ends, after its days: when all is mended and there was time to make everything whole, or as soon as all
    /// agree.
    #[serde(default)]
    pub ends: Ends,
    #[serde(default)]
    pub settings: SettingsPart,
    #[serde(default)]
    pub network: NetworkPart,
    #[serde(default)]
    pub place: Vec<Spanned<PlacePart>>,
    /// What people do, instead of what is drawn.
    pub workload: Option<Workload>,
    /// What befalls the cluster, instead of what is drawn. With no entry: nothing does.
    pub faults: Option<BTreeMap<Kind, Spanned<Often>>>,
    #[serde(default)]
    pub act: Vec<Spanned<ActPart>>,
    #[serde(default)]
    pub check: Vec<Spanned<CheckPart>>,
    #[serde(default)]
    pub expect: ExpectPart,
}

/// When a story ends.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Ends {
    /// When there was time to make everything whole.
    #[default]
    Whole,
    /// When all agree.
    Agreed,
}

/// What owners have set.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SettingsPart {
    pub grace_node: Option<Span>,
    pub grace_site: Option<Span>,
    pub quarantine: Option<Span>,
    pub scrub_period: Option<Span>,
    pub audit_period: Option<Span>,
    pub drill_period: Option<Span>,
}

/// The lines between machines.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct NetworkPart {
    /// Machines keep lines to about 2 log n others, not to all; their shards go over those alone.
    #[serde(default)]
    pub sparse: bool,
    /// The chance that a gossip message is lost.
    pub loss: Option<Chance>,
    /// The chance that it comes twice.
    pub doubling: Option<Chance>,
    /// Longest delay of a message.
    pub delay: Option<Spanned<Span>>,
}

/// A machine; or several of a kind.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PlacePart {
    /// What acts call it; else its site and number, as in the timeline.
    pub name: Option<String>,
    pub site: SiteName,
    pub role: RoleWord,
    pub drives: Vec<DriveSpec>,
    pub uplink: Option<Rate>,
    /// Others can dial it.
    #[serde(default)]
    pub public: bool,
    /// When it joins.
    pub joins: Option<Spanned<Span>>,
    /// It is filled at that site before it is moved to its own.
    pub seeding_at: Option<Spanned<SiteName>>,
    pub count: Option<Spanned<u64>>,
    /// Spread over so many sites, whose names get a number.
    pub sites: Option<Spanned<u64>>,
    /// It is a storage bucket.
    pub bucket: Option<BucketPart>,
}

/// How a bucket is run.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct BucketPart {
    /// The computer that runs its node.
    pub tender: Spanned<String>,
    /// It has Object Lock.
    #[serde(default)]
    pub lock: bool,
    /// It keeps a whole copy.
    #[serde(default)]
    pub whole: bool,
}

/// What people do.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Workload {
    /// How often photos come in, spread over the time.
    #[serde(default)]
    pub ingests: u64,
    /// Rolls each time.
    pub rolls: Option<Spanned<Extent<u64>>>,
    /// Files in a roll.
    pub files: Option<Spanned<Extent<u64>>>,
    /// Bytes of a file.
    pub file_bytes: Option<Spanned<Extent<Bytes>>>,
    /// On this machine; else on any that runs.
    pub machine: Option<Spanned<String>>,
    /// How often a roll is deleted.
    #[serde(default)]
    pub deletes: u64,
    /// How often one is taken back.
    #[serde(default)]
    pub undeletes: u64,
}

/// How often a fault strikes.
#[derive(Debug, Clone, Copy, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Often {
    pub count: Option<u64>,
    pub per_year: Option<f64>,
    /// So often a year for each drive; for drives that die.
    pub per_drive_year: Option<f64>,
}

/// Something that happens at a time.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ActPart {
    pub at: Spanned<Span>,
    /// It is repeated at this interval until the end.
    pub every: Option<Span>,
    pub what: Spanned<String>,
    pub machine: Option<Spanned<String>>,
    pub site: Option<Spanned<SiteName>>,
    pub drive: Option<Spanned<u64>>,
    pub rolls: Option<Spanned<u64>>,
    pub files: Option<Spanned<Extent<u64>>>,
    pub file_bytes: Option<Spanned<Extent<Bytes>>>,
    /// What is asked for from then on, of every shoot.
    pub rule: Option<Spanned<RuleWord>>,
    /// The shoot that they belong to; else each roll is a shoot of its own.
    pub shoot: Option<Spanned<String>>,
    /// Nobody hears of it before something is read.
    pub silently: Option<Spanned<bool>>,
    #[serde(rename = "for")]
    pub span: Option<Spanned<Span>>,
    /// How long after it somebody declares a machine lost; drawn if not said.
    pub declared: Option<Spanned<SpanOrNever>>,
    /// How long after it what is gone is replaced; drawn if not said.
    pub replaced: Option<Spanned<SpanOrNever>>,
    /// Only the records that were written into the bucket before this moment are used.
    pub as_of: Option<Spanned<Span>>,
}

/// Something that must be so at a time.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct CheckPart {
    pub at: Spanned<Span>,
    /// It is repeated at this interval until the end.
    pub every: Option<Span>,
    /// Which rolls really meet the rule.
    pub safe: Option<Share>,
    /// Which rolls the studios call safe.
    pub said: Option<Share>,
    /// Whose cards may be formatted, as the studios say.
    pub format: Option<Share>,
    /// At most so much was sent over lines since the check before.
    pub sent: Option<Bytes>,
    /// At most so much went up the first machine's line since the start.
    pub uploaded: Option<Bytes>,
    /// Which of the rolls that were not imported really meet the rule.
    pub cards: Option<Share>,
}

/// How many rolls.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Share {
    All,
    None,
}

/// What must be so at the end, beside what the checkers ask for always.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ExpectPart {
    /// At least so many rolls were stored.
    #[serde(default)]
    pub rolls: u64,
    /// Every roll meets the rule.
    #[serde(default)]
    pub safe: bool,
    /// Every roll meets it at the latest so long after the last act.
    pub safe_within: Option<Spanned<Span>>,
    /// At most so many rounds until all agreed.
    pub rounds: Option<u64>,
    /// At least so many faults of these kinds struck.
    #[serde(default)]
    pub faults: BTreeMap<Kind, u64>,
}

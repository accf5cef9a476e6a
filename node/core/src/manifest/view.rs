//! Questions to the manifest, in the words of the vocabulary.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use safelight_proto::id::{CodingId, NodeId, RecordId, RollId, ShootId, VolumeId};
use safelight_proto::record::{
    Body, Coding, Grace, Head, Hlc, Holding, Key, Layout, Leaver, NodeInfo, Roll, Scrubbed, VolumeInfo,
};
use safelight_proto::vocabulary::{Role, Rule};

use super::{Entry, Manifest};

pub(super) const LOW_NODE: NodeId = NodeId([0; 32]);
pub(super) const HIGH_NODE: NodeId = NodeId([0xff; 32]);
pub(super) const LOW_ROLL: RollId = RollId([0; 32]);
pub(super) const HIGH_ROLL: RollId = RollId([0xff; 32]);
pub(super) const LOW_VOLUME: VolumeId = VolumeId([0; 16]);
pub(super) const HIGH_VOLUME: VolumeId = VolumeId([0xff; 16]);

/// Where shards of one coding are held, by volume.
pub type Held = BTreeMap<VolumeId, BTreeSet<u8>>;

/// The shards held of one roll, by coding.
pub type Holdings = BTreeMap<CodingId, Held>;

/// Whether `volume` holds shard `index`, by what is `held` of a coding.
pub(crate) fn holds(held: Option<&Held>, volume: &VolumeId, index: u8) -> bool {
    held.and_then(|held| held.get(volume)).is_some_and(|indexes| indexes.contains(&index))
}

/// The audit result for one claim.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Audited {
    /// Whether the proof held.
    pub passed: bool,
    /// Whether a studio asked for it.
    pub by_studio: bool,
    /// When, by the asker's clock.
    pub at: Hlc,
}

impl Manifest {
    /// The node record of `node`.
    pub fn node(&self, node: &NodeId) -> Option<&NodeInfo> {
        match &self.get(&Key::Node(*node))?.body {
            Body::Node(info) => Some(info),
            _ => None,
        }
    }

    /// All volumes with the node each hangs on. A volume that several nodes claim belongs to the one that had it last.
    pub fn volumes(&self) -> BTreeMap<VolumeId, (NodeId, &VolumeInfo)> {
        self.each_volume().map(|(host, info)| (info.volume, (host, info))).collect()
    }

    /// Iterates over [`Self::volumes`], in the order of their ids.
    pub fn each_volume(&self) -> impl Iterator<Item = (NodeId, &VolumeInfo)> {
        self.claimed_volumes().filter(|(author, info)| self.host_of(&info.volume) == Some(*author))
    }

    /// The node that `volume` hangs on.
    pub fn host_of(&self, volume: &VolumeId) -> Option<NodeId> {
        self.index.hosts.get(volume).copied()
    }

    /// One volume, with the node it hangs on.
    pub fn volume(&self, volume: &VolumeId) -> Option<(NodeId, &VolumeInfo)> {
        let latest = self.get(&Key::Volume(*volume, self.host_of(volume)?))?;
        match &latest.body {
            Body::Volume(info) => Some((latest.author, info)),
            _ => None,
        }
    }

    /// Whether a node or volume is to be emptied, by a studio's word or its own node's, the latest.
    pub fn is_retired(&self, what: &Leaver) -> bool {
        self.retired_at(what).is_some()
    }

    /// When that was said.
    pub fn retired_at(&self, what: &Leaver) -> Option<Hlc> {
        self.retirement(what).map(|entry| entry.hlc)
    }

    /// When `node` itself said that it leaves, if that is the last word.
    pub fn gave_notice_at(&self, node: &NodeId) -> Option<Hlc> {
        self.retirement(&Leaver::Node(*node)).filter(|entry| entry.author == *node).map(|entry| entry.hlc)
    }

    /// When `volume` was declared to stay, if that is the last word.
    pub fn kept_at(&self, volume: &VolumeId) -> Option<Hlc> {
        let entry = self.retirement_entry(&Leaver::Volume(*volume))?;
        matches!(&entry.body, Body::Retired(retired) if !retired.retired).then_some(entry.hlc)
    }

    fn retirement(&self, what: &Leaver) -> Option<&Entry> {
        self.retirement_entry(what)
            .filter(|entry| matches!(&entry.body, Body::Retired(retired) if retired.retired))
    }

    fn retirement_entry(&self, what: &Leaver) -> Option<&Entry> {
        if !self.index.leavers.contains(what) {
            return None;
        }
        let own = match what {
            Leaver::Node(node) => Some(*node),
            Leaver::Volume(volume) => self.host_of(volume),
        };
        self.latest_entry(by_anybody(|by| Key::Retired(*what, by)), own?)
    }

    /// The last scrub of `volume` by the node it hangs on, with its time.
    pub fn scrubbed(&self, volume: &VolumeId) -> Option<(Hlc, &Scrubbed)> {
        let entry = self.get(&Key::Scrubbed(*volume, self.host_of(volume)?))?;
        match &entry.body {
            Body::Scrubbed(scrubbed) => Some((entry.hlc, scrubbed)),
            _ => None,
        }
    }

    /// The latest word among `keys` of `own` or of any studio.
    pub(super) fn latest_entry(&self, keys: RangeInclusive<Key>, own: NodeId) -> Option<&Entry> {
        if !self.index.is_declared(&keys) {
            return None;
        }
        let studio = |author: &NodeId| self.members().ever(author).is_some_and(|m| m.role == Role::Studio);
        self.range(keys)
            .map(|(_, entry)| entry)
            .filter(|entry| entry.author == own || studio(&entry.author))
            .max_by_key(|entry| entry.rank())
    }

    /// All rolls, by id.
    pub fn rolls(&self) -> impl Iterator<Item = (&Roll, NodeId)> {
        self.entries.rolls().filter_map(|entry| self.standing_roll(entry))
    }

    /// The roll `id` and its author.
    pub fn roll(&self, id: &RollId) -> Option<(&Roll, NodeId)> {
        self.of_roll(id, |key| matches!(key, Key::Roll(..))).find_map(|entry| self.standing_roll(entry))
    }

    /// The roll `id` without its author.
    pub fn body(&self, id: &RollId) -> Option<&Roll> {
        self.roll(id).map(|(roll, _)| roll)
    }

    /// The authors of all roll records for `id`; usually one.
    pub fn roll_authors(&self, id: &RollId) -> Vec<NodeId> {
        self.of_roll(id, |key| matches!(key, Key::Roll(..))).map(|entry| entry.author).collect()
    }

    /// When the record of roll `id` was said.
    pub fn roll_timestamp(&self, id: &RollId) -> Option<Hlc> {
        let (_, author) = self.roll(id)?;
        self.get(&Key::Roll(*id, author)).map(|entry| entry.hlc)
    }

    /// Two authors with one roll id is a forgery by one of them, for ids are random, or a witness to one. A studio's word goes
    /// before a vault's, also that of one that was removed since, as far as somebody adopted it.
    fn standing_roll<'a>(&self, entry: &'a Entry) -> Option<(&'a Roll, NodeId)> {
        let Body::Roll(roll) = &entry.body else { return None };
        if !self.index.contested.contains(&roll.roll) {
            return Some((roll, entry.author));
        }
        let rivals = self.of_roll(&roll.roll, |key| matches!(key, Key::Roll(..)));
        let standing = rivals.min_by_key(|rival| {
            let vault = self.members().ever(&rival.author).is_none_or(|m| m.role == Role::Vault);
            (vault, self.members().get(&rival.author).is_none(), rival.rank())
        })?;
        (standing.id == entry.id).then_some((roll, entry.author))
    }

    /// When another than its host last found that `volume` holds what it says, of any roll.
    pub fn last_proven(&self, volume: &VolumeId) -> Option<Hlc> {
        let host = self.host_of(volume)?;
        let said = self.index.proven.range((*volume, LOW_NODE)..=(*volume, HIGH_NODE));
        said.filter(|((_, by), _)| *by != host).map(|(_, at)| *at).max()
    }

    /// Where the shards of `roll` are wanted: the latest word of any member, who may all be its caretaker. It is a wish:
    /// nobody gives up a shard for it unless what is left meets the rule.
    pub fn layout(&self, roll: &RollId) -> Option<&Layout> {
        match &self.layout_entry(roll)?.body {
            Body::Layout(layout) => Some(layout),
            _ => None,
        }
    }

    /// The author of the current layout of `roll`.
    pub fn layout_author(&self, roll: &RollId) -> Option<NodeId> {
        self.layout_entry(roll).map(|entry| entry.author)
    }

    pub fn layout_timestamp(&self, roll: &RollId) -> Option<Hlc> {
        self.layout_entry(roll).map(|entry| entry.hlc)
    }

    pub(super) fn layout_entry(&self, roll: &RollId) -> Option<&Entry> {
        self.of_roll(roll, |key| matches!(key, Key::Layout(..))).max_by_key(|entry| entry.rank())
    }

    /// The layout of `roll` and the coding that it is for.
    pub fn laid_out(&self, roll: &RollId) -> Option<(&Layout, &Coding)> {
        let layout = self.layout(roll)?;
        Some((layout, self.coding(roll, &layout.coding)?))
    }

    /// The shards of `roll` on each volume, as claimed by its host.
    pub fn holdings(&self, roll: &RollId) -> Holdings {
        self.held_by_word_of(roll, |author, holding| self.host_of(&holding.volume) == Some(*author))
    }

    /// Whether anybody has anything of `roll`.
    pub fn is_held(&self, roll: &RollId) -> bool {
        self.claims_to(roll).any(|claim| !claim.held.is_empty())
    }

    /// What the host of each volume says that it holds of `roll`, be it nothing any more.
    pub fn claims_to(&self, roll: &RollId) -> impl Iterator<Item = &Holding> {
        self.of_roll(roll, |key| matches!(key, Key::Holding(..))).filter_map(|entry| match &entry.body {
            Body::Holding(claim) if self.host_of(&claim.volume) == Some(entry.author) => Some(claim),
            _ => None,
        })
    }

    /// The record by which the host of `volume` says what it holds of `roll`.
    pub fn claim(&self, roll: &RollId, volume: &VolumeId) -> Option<RecordId> {
        self.claimed(roll, volume).map(|(id, _)| id)
    }

    /// Like [`Self::claim`], with the record's content.
    pub fn claimed(&self, roll: &RollId, volume: &VolumeId) -> Option<(RecordId, &Holding)> {
        let entry = self.get(&Key::Holding(*roll, *volume, self.host_of(volume)?))?;
        match &entry.body {
            Body::Holding(holding) => Some((entry.id, holding)),
            _ => None,
        }
    }

    /// The result of auditing the current claim of `volume` to `roll`, by nodes other than its host; `None` if there
    /// was none. The latest stands; but a studio's is not outdone by a vault's, for two vaults could vouch for each other.
    pub fn audited(&self, roll: &RollId, volume: &VolumeId) -> Option<Audited> {
        let host = self.host_of(volume)?;
        let claim = self.claim(roll, volume)?;
        // Who was given up and came back proves everything anew.
        let found_again = self.lost_entry(&host).map(|entry| entry.hlc).unwrap_or_default();
        self.of_roll(roll, |key| matches!(key, Key::Audit(_, of, _) if of == volume))
            .filter(|entry| entry.author != host && entry.hlc > found_again)
            .filter_map(|entry| match &entry.body {
                Body::Audit(audit) if audit.holding == claim => {
                    let by_studio = self.members().get(&entry.author).is_some_and(|m| m.role == Role::Studio);
                    let audited = Audited { passed: audit.passed, by_studio, at: entry.hlc };
                    Some(((by_studio, entry.rank()), audited))
                }
                _ => None,
            })
            .max_by_key(|(rank, _)| *rank)
            .map(|(_, audited)| audited)
    }

    /// Whether what `volume` says it holds of `roll` is believed: a studio's word is, a vault's after a passed audit.
    pub fn believed(&self, roll: &RollId, volume: &VolumeId) -> bool {
        let role = self.host_of(volume).and_then(|host| self.members().get(&host)).map(|member| member.role);
        match role {
            Some(Role::Studio) => true,
            Some(Role::Vault) => self.audited(roll, volume).is_some_and(|audit| audit.passed),
            None => false,
        }
    }

    /// Whether the latest audit of what `volume` says it holds of `roll` has failed.
    pub fn is_disproved(&self, roll: &RollId, volume: &VolumeId) -> bool {
        // Hardly any audit fails, and it takes longer to find the one that stands.
        let mut audits = self.of_roll(roll, |key| matches!(key, Key::Audit(_, of, _) if of == volume));
        audits.any(|entry| matches!(&entry.body, Body::Audit(audit) if !audit.passed))
            && self.audited(roll, volume).is_some_and(|audit| !audit.passed)
    }

    /// The rule that holds for a shoot: its own, else the library's, else the default.
    pub fn rule(&self, shoot: Option<ShootId>) -> Rule {
        let last = |shoot| self.last(by_anybody(|by| Key::Rule(shoot, by)));
        let of = |shoot| match &last(shoot)?.body {
            Body::Rule(info) => Some(info.rule),
            _ => None,
        };
        shoot.and_then(|shoot| of(Some(shoot))).or_else(|| of(None)).unwrap_or_default()
    }

    /// Whether a shoot has a rule of its own.
    pub fn has_rule(&self, shoot: ShootId) -> bool {
        self.last(by_anybody(|by| Key::Rule(Some(shoot), by))).is_some()
    }

    /// How long silent nodes are expected back, where a studio has said it.
    pub fn grace(&self) -> Option<Grace> {
        match self.last(by_anybody(|by| Key::Rule(Some(Grace::SHOOT), by)))?.body {
            Body::Grace(grace) => Some(grace),
            _ => None,
        }
    }

    /// Whether `node` was declared lost.
    pub fn is_lost(&self, node: &NodeId) -> bool {
        self.lost_entry(node).is_some_and(|said| matches!(&said.body, Body::Lost(lost) if lost.lost))
    }

    /// When `node` was declared lost, if it is.
    pub fn lost_at(&self, node: &NodeId) -> Option<Hlc> {
        self.lost_entry(node).filter(|_| self.is_lost(node)).map(|entry| entry.hlc)
    }

    pub(super) fn lost_entry(&self, node: &NodeId) -> Option<&Entry> {
        self.last(by_anybody(|by| Key::Lost(*node, by)))
    }

    /// Of several authors' words on one matter, the last.
    pub(super) fn last(&self, keys: RangeInclusive<Key>) -> Option<&Entry> {
        if !self.index.is_declared(&keys) {
            return None;
        }
        self.range(keys).map(|(_, entry)| entry).max_by_key(|entry| entry.rank())
    }

    /// Each member's last head, with its time.
    pub fn heads(&self) -> impl Iterator<Item = (NodeId, Hlc, &Head)> {
        self.range(by_anybody(Key::Head)).filter_map(|(_, entry)| match &entry.body {
            Body::Head(head) => Some((entry.author, entry.hlc, head)),
            _ => None,
        })
    }

    /// The ids of the records, for those who must say how much they know.
    pub fn count(&self) -> u64 {
        self.ids().len() as u64
    }

    /// An order-free fingerprint of the set: the sum of all ids, as 32-byte little-endian numbers.
    pub fn fingerprint(&self) -> [u8; 32] {
        self.ids().sum()
    }
}

/// The keys of one subject, over all authors.
pub(super) fn by_anybody(key: impl Fn(NodeId) -> Key) -> RangeInclusive<Key> {
    key(LOW_NODE)..=key(HIGH_NODE)
}

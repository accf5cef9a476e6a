//! The records of a removed node that are worth keeping.

use std::collections::BTreeSet;
use std::sync::Arc;

use safelight_proto::id::{Hash, NodeId, RollId, ShootId, VolumeId};
use safelight_proto::record::{
    Body, Coding, Grace, Holding, Key, Leaver, Record, RuleInfo, Trash, VolumeFault, VolumeInfo,
};
use safelight_proto::vocabulary::Rule;

use super::view::{HIGH_NODE, LOW_NODE};
use super::{Entry, GIVEN_UP, Manifest};
use crate::time::Now;

impl Manifest {
    /// What the standing adoptions carry and does not stand.
    pub(super) fn adopted(&self) -> Vec<Record> {
        let (low, high) = (Key::Adopt(Hash([0; 32]), LOW_NODE), Key::Adopt(Hash([0xff; 32]), HIGH_NODE));
        let carried = self.range(low..=high).flat_map(|(_, entry)| match &entry.body {
            Body::Adopt(adopt) => adopt.records.as_slice(),
            _ => &[],
        });
        let missing = |record: &&Record| !self.ids.contains(&(record.hlc, record.id));
        carried.filter(missing).cloned().collect()
    }

    /// The records that would have to be adopted so that nothing of value goes with `node`: what it said of rolls and of
    /// other members as far as it is the last word, and what nobody but it has adopted.
    pub fn legacy(&self, node: &NodeId, now: Now) -> Vec<Record> {
        let left = self.entries().map(|(_, entry)| entry).filter(|entry| {
            let kept_by_it = self.members().adopters(&entry.id).eq([node]);
            (entry.author == *node || kept_by_it) && self.is_worth_keeping(entry, node, now)
        });
        left.filter_map(Entry::adoptable).collect()
    }

    /// The rules in force that were set on `node`. Those outside its [legacy](Self::legacy) end with it.
    pub fn rules_set_by(&self, node: &NodeId) -> impl Iterator<Item = &RuleInfo> {
        self.entries().filter_map(move |(_, entry)| {
            let Body::Rule(said) = &entry.body else { return None };
            let last = self.last(Key::Rule(said.shoot, LOW_NODE)..=Key::Rule(said.shoot, HIGH_NODE))?;
            (entry.author == *node && last.id == entry.id).then_some(said)
        })
    }

    /// By which record `node` was let in before whoever had let it in was removed.
    pub fn former_admission(&self, node: &NodeId) -> Option<Arc<[u8]>> {
        let admits = |entry: &&Entry| matches!(&entry.body, Body::Admit(admit) if admit.node == *node);
        let admissions = self.resting.iter().map(|(_, entry)| entry).filter(admits);
        admissions.max_by_key(|entry| entry.rank()).and_then(|entry| entry.bytes.clone())
    }

    /// Whether enough of `roll` is held elsewhere than at `gone` for any of its codings, whoever said that: a thief may have said
    /// the roll anew, and then the true codings do not count. A drive with unreadable shards has withdrawn them, but may hold enough.
    pub fn may_be_rebuilt(&self, roll: &RollId, gone: &NodeId, strangers: &BTreeSet<NodeId>) -> bool {
        let mut held = Vec::new();
        for (holding, volume) in self.holdings_without(roll, gone, strangers) {
            if matches!(volume.fault, Some(VolumeFault::ReadDenied | VolumeFault::ReadFailed)) {
                return true;
            }
            held.extend(&holding.held);
        }
        let enough = |coding: &Coding| {
            let of_it = held.iter().filter(|(id, _)| *id == coding.coding);
            let indexes: BTreeSet<&u8> = of_it.flat_map(|(_, indexes)| indexes).collect();
            indexes.len() >= usize::from(coding.k)
        };
        let said = self.of_roll(roll, |key| matches!(key, Key::Coding(..)));
        said.into_iter().any(|entry| matches!(&entry.body, Body::Coding(coding) if enough(coding)))
    }

    /// What others hold of `roll` once `gone` is removed, by their own word: a thief may have said that their drives were his.
    /// Vaults that he shut out come back with what they hold, unless they are `strangers`. An unplugged drive counts, because
    /// a deletion that is kept erases its shards when it comes back.
    fn holdings_without(
        &self,
        roll: &RollId,
        gone: &NodeId,
        strangers: &BTreeSet<NodeId>,
    ) -> impl Iterator<Item = (&Holding, &VolumeInfo)> {
        let said = self.entries.of_roll(roll).iter().chain(self.resting.of_roll(roll));
        said.filter_map(move |(_, entry)| {
            let (Body::Holding(holding), host) = (&entry.body, &entry.author) else { return None };
            let belongs = match self.members().removed_by(host) {
                Some(by) => by == *gone && !strangers.contains(host),
                None => host != gone && self.members().get(host).is_some(),
            };
            let key = Key::Volume(holding.volume, *host);
            let Body::Volume(volume) = &self.get(&key).or_else(|| self.resting.get(&key))?.body else {
                return None;
            };
            (belongs && volume.absent != GIVEN_UP).then_some((holding, &**volume))
        })
    }

    /// The deletion that remains for a roll when its latest trash record goes with `gone`, and only what others had deleted, too, is to stay
    /// so. Nothing where that is what they said.
    pub fn deleted_by_both(&self, said: &Trash, gone: &NodeId) -> Option<Trash> {
        let words = self.range(Key::Trash(said.roll, LOW_NODE)..=Key::Trash(said.roll, HIGH_NODE));
        let others = words.map(|(_, entry)| entry).filter(|entry| entry.author != *gone);
        let Body::Trash(theirs) = &others.max_by_key(|entry| entry.rank())?.body else { return None };
        let hidden = match (said.all, theirs.all) {
            (true, true) => BTreeSet::new(),
            (true, false) => theirs.hidden.clone(),
            (false, true) => said.hidden.clone(),
            (false, false) => said.hidden.intersection(&theirs.hidden).copied().collect(),
        };
        let both = Trash::new(said.roll, said.all && theirs.all, hidden);
        (both.all != theirs.all || both.hidden != theirs.hidden).then_some(both)
    }

    /// Volumes that hang on `node` and hung on another member before: with `node` gone they would seem to be back there.
    pub fn taken_along(&self, node: &NodeId) -> Vec<VolumeId> {
        let hung_elsewhere = |volume: &VolumeId| {
            let claims = self.range(Key::Volume(*volume, LOW_NODE)..=Key::Volume(*volume, HIGH_NODE));
            claims.map(|(_, entry)| entry.author).any(|author| author != *node)
        };
        let volumes = self.volumes().into_iter().filter(|(_, (host, _))| host == node);
        volumes.map(|(volume, _)| volume).filter(hung_elsewhere).collect()
    }

    /// The last rule that others than `gone` have said for the library or one of its shoots.
    fn rule_without(&self, shoot: Option<ShootId>, gone: &NodeId) -> Option<Rule> {
        let said =
            self.range(Key::Rule(shoot, LOW_NODE)..=Key::Rule(shoot, HIGH_NODE)).map(|(_, entry)| entry);
        match &said.filter(|entry| entry.author != *gone).max_by_key(|entry| entry.rank())?.body {
            Body::Rule(rule) => Some(rule.rule),
            _ => None,
        }
    }

    /// Whether what a node said still says something when that node is gone.
    fn is_worth_keeping(&self, entry: &Entry, gone: &NodeId, now: Now) -> bool {
        // What nobody can outdo could never be taken back.
        let stands = |last: Option<&Entry>| {
            last.is_some_and(|last| last.id == entry.id && now.can_be_outdone(last.hlc))
        };
        match &entry.body {
            Body::Roll(_) | Body::Coding(_) => true,
            Body::Admit(admit) => admit.node != *gone,
            Body::Remove(remove) => remove.node != *gone,
            Body::Layout(layout) => stands(self.layout_entry(&layout.roll)),
            Body::Trash(trash) => stands(self.trash_entry(&trash.roll)),
            Body::Tombstone(_) => now.can_be_outdone(entry.hlc),
            Body::Packed(packed) => stands(self.packed_entry(&packed.roll)),
            // A thief may have weakened it: only what asks for no less than the others' words is kept.
            Body::Rule(said) => {
                let keys = Key::Rule(said.shoot, LOW_NODE)..=Key::Rule(said.shoot, HIGH_NODE);
                let others = |shoot| self.rule_without(shoot, gone);
                let rest = others(said.shoot).or_else(|| others(None)).unwrap_or_default();
                let asked = |rule: Rule| Rule { spend: None, ..rule };
                stands(self.last(keys)) && asked(said.rule.stricter(rest)) == asked(said.rule)
            }
            Body::Grace(_) => {
                let said = Key::Rule(Some(Grace::SHOOT), LOW_NODE)..=Key::Rule(Some(Grace::SHOOT), HIGH_NODE);
                stands(self.last(said))
            }
            Body::Lost(lost) => lost.node != *gone && stands(self.lost_entry(&lost.node)),
            Body::Retired(retired) => {
                let what = retired.what;
                let own = match what {
                    Leaver::Node(node) => Some(node),
                    Leaver::Volume(volume) => self.host_of(&volume),
                };
                let said = Key::Retired(what, LOW_NODE)..=Key::Retired(what, HIGH_NODE);
                own.is_some_and(|own| own != *gone && stands(self.latest_entry(said, own)))
            }
            Body::Founding(_)
            | Body::Delegate(_)
            | Body::Node(_)
            | Body::Volume(_)
            | Body::Holding(_)
            | Body::Audit(_)
            | Body::Head(_)
            | Body::Scrubbed(_)
            | Body::Seeding(_)
            | Body::Drill(_)
            | Body::Adopt(_) => false,
        }
    }
}

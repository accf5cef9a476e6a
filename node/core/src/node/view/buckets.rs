//! Storage buckets. Each is the one volume of a vault that another member, its tender, runs.

use std::collections::BTreeSet;

use safelight_proto::id::{NodeId, RollId, VolumeId};
use safelight_proto::record::{BucketInfo, VolumeInfo};
use safelight_proto::vocabulary::Role;

use crate::node::state::State;

impl State {
    /// What is said of `volume` if it is a bucket.
    pub fn bucket(&self, volume: &VolumeId) -> Option<&BucketInfo> {
        self.manifest().volume(volume)?.1.bucket.as_ref()
    }

    /// Every vault that runs a bucket or did so, with its own record of it.
    fn bucket_nodes(&self) -> impl Iterator<Item = (NodeId, &VolumeInfo, &BucketInfo)> {
        let claims = self.manifest().claimed_volumes();
        let claims = claims.filter_map(|(node, info)| Some((node, info, info.bucket.as_ref()?)));
        claims.filter(|(node, ..)| self.role_of(node) == Some(Role::Vault))
    }

    /// The nodes that ran a bucket which another has taken over. Nobody waits for them, and no list shows them.
    pub fn replaced_bucket_nodes(&self) -> BTreeSet<NodeId> {
        let replaced = self
            .bucket_nodes()
            .filter(|(node, info, _)| self.manifest().host_of(&info.volume) != Some(*node));
        replaced.map(|(node, ..)| node).collect()
    }

    /// The nodes of buckets whose keys are on the computer `tender`.
    pub fn tended_by(&self, tender: &NodeId) -> BTreeSet<NodeId> {
        let tended =
            self.bucket_nodes().filter(|(node, _, bucket)| bucket.tender == *tender && node != tender);
        tended.map(|(node, ..)| node).collect()
    }

    /// The node itself, or the tender of a bucket's node.
    pub fn computer_of(&self, node: NodeId) -> NodeId {
        self.bucket_nodes().find(|(id, ..)| *id == node).map_or(node, |(.., bucket)| bucket.tender)
    }

    /// Those of `peers` on other computers, or all if there are none. A tender and its buckets were off together, so they cannot
    /// tell each other what happened meanwhile.
    pub(super) fn informants(&self, peers: BTreeSet<NodeId>) -> BTreeSet<NodeId> {
        let computer = self.computer_of(self.id());
        let mut elsewhere = &peers - &self.tended_by(&computer);
        elsewhere.remove(&computer);
        if elsewhere.is_empty() { peers } else { elsewhere }
    }

    /// Whether a node within reach, other than `gone`, says that it has the bucket `volume` open.
    pub(crate) fn is_run_by_another(&self, volume: &VolumeId, gone: &NodeId) -> bool {
        let mut open = self.bucket_nodes().filter(|(_, info, _)| info.volume == *volume && info.absent == 0);
        open.any(|(node, ..)| node != *gone && self.is_near(&node))
    }

    /// The buckets that may hold work which this node will never hear of, because no computer is expected to read them again.
    /// A tender that is merely off for a while does not count, and neither does a bucket that the owner has given up.
    pub fn unread_buckets(&self) -> impl Iterator<Item = VolumeId> {
        let manifest = self.manifest();
        manifest.each_volume().filter_map(move |(host, info)| {
            let tender = info.bucket.as_ref()?.tender;
            if self.is_near(&host) || manifest.is_lost(&host) || self.drive_has_left(&info.volume) {
                return None;
            }
            // After a recovery, neither has ever answered this node.
            let is_unheard = !self.has_answered(&host) && !self.has_answered(&tender);
            let is_tender_gone = manifest.members().get(&tender).is_none() || manifest.is_lost(&tender);
            (is_unheard || is_tender_gone || !self.is_within(self.grace(), &host)).then_some(info.volume)
        })
    }

    /// The rolls that cannot be rebuilt from what `volume` has proven to hold.
    pub fn rolls_lacking_on(&self, volume: &VolumeId) -> impl Iterator<Item = RollId> {
        let manifest = self.manifest();
        let is_there = move |roll: &RollId| {
            manifest.believed(roll, volume) && manifest.has_enough_on(roll, |on| on == volume)
        };
        manifest.rolls().map(|(roll, _)| roll.roll).filter(move |roll| !self.is_dead(roll) && !is_there(roll))
    }
}

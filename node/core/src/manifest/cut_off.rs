//! Cut-off vaults: a removed studio had admitted them, and whoever removed it had not heard of them. They may be a thief's, or
//! hold the only copy of a shoot, so they are neither let in nor forgotten until the owner decides.

use std::collections::BTreeMap;

use safelight_proto::id::NodeId;
use safelight_proto::limit;
use safelight_proto::record::{Body, Key};

use super::Manifest;
use super::view::{HIGH_NODE, LOW_NODE};

impl Manifest {
    /// The cut-off vaults that any member knows of, with their names.
    pub fn cut_off(&self) -> BTreeMap<NodeId, &str> {
        let reported = self.members().iter().flat_map(|(member, _)| self.reported_by(member));
        let all = self.void_admissions().chain(reported).chain(self.former_members());
        all.filter(|(node, _)| self.is_undecided(node)).collect()
    }

    /// The cut-off vaults for the node record of `me`. Earlier ones keep their places, so that a thief cannot crowd them out.
    pub(crate) fn cut_off_report(
        &self,
        me: &NodeId,
        callers: &BTreeMap<NodeId, String>,
    ) -> BTreeMap<NodeId, String> {
        let callers = callers.iter().map(|(node, name)| (*node, name.as_str()));
        let mut report = BTreeMap::new();
        let known = self.reported_by(me).chain(self.former_members());
        for (node, name) in known.chain(callers).chain(self.void_admissions()) {
            if self.is_undecided(&node) && report.len() < limit::CUT_OFF_VAULTS {
                report.entry(node).or_insert_with(|| name.to_owned());
            }
        }
        report
    }

    /// Nodes that were members here, with their names. Their records rest, and stand again if they are readmitted.
    pub fn former_members(&self) -> impl Iterator<Item = (NodeId, &str)> {
        let resting = self.resting.range(Key::Node(LOW_NODE)..=Key::Node(HIGH_NODE));
        resting.filter_map(|(_, entry)| match &entry.body {
            Body::Node(info) => Some((entry.author, info.name.as_str())),
            _ => None,
        })
    }

    /// Notes a record that is void because its author was removed. An admission may be the only trace of a vault that never
    /// calls. The record is not kept, so this node's own record has to carry the vault over a restart.
    pub(super) fn note_void(&mut self, body: &Body) {
        let Body::Admit(admit) = body else { return };
        let mut noted = std::mem::take(&mut self.void_admissions);
        noted.retain(|node, _| self.is_undecided(node));
        if noted.len() < limit::CUT_OFF_VAULTS {
            noted.insert(admit.node, admit.site.name().to_owned());
        }
        self.void_admissions = noted;
    }

    /// Such a vault's name is not known, so it goes by its site.
    fn void_admissions(&self) -> impl Iterator<Item = (NodeId, &str)> {
        self.void_admissions.iter().map(|(node, site)| (*node, site.as_str()))
    }

    fn reported_by(&self, member: &NodeId) -> impl Iterator<Item = (NodeId, &str)> {
        let reported = self.node(member).into_iter().flat_map(|info| &info.cut_off);
        reported.map(|(node, name)| (*node, name.as_str()))
    }

    fn is_undecided(&self, node: &NodeId) -> bool {
        self.members().get(node).is_none() && !self.members().is_removed(node)
    }
}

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
        reported.chain(self.former_members()).filter(|(node, _)| self.is_undecided(node)).collect()
    }

    /// The cut-off vaults for the node record of `me`. Earlier ones keep their places, so that a thief cannot crowd them out.
    pub(crate) fn cut_off_report(
        &self,
        me: &NodeId,
        callers: &BTreeMap<NodeId, String>,
    ) -> BTreeMap<NodeId, String> {
        let callers = callers.iter().map(|(node, name)| (*node, name.as_str()));
        let mut report = BTreeMap::new();
        for (node, name) in self.reported_by(me).chain(self.former_members()).chain(callers) {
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

    fn reported_by(&self, member: &NodeId) -> impl Iterator<Item = (NodeId, &str)> {
        let reported = self.node(member).into_iter().flat_map(|info| &info.cut_off);
        reported.map(|(node, name)| (*node, name.as_str()))
    }

    fn is_undecided(&self, node: &NodeId) -> bool {
        self.members().get(node).is_none() && !self.members().is_removed(node)
    }
}

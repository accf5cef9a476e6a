//! Queries on membership, reachability and grace periods.

use safelight_proto::id::NodeId;
use safelight_proto::limit::FORMAT;
use safelight_proto::message::{Comparison, JoinRequest, Proof};
use safelight_proto::record::{Grace, Leaver, Record};
use safelight_proto::vocabulary::Role;

use crate::node::facts::memory::DAY_MS;
use crate::node::state::State;

/// How a member is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Condition {
    /// This node, or within its reach.
    Online,
    /// Out of reach, and expected back.
    Away,
    /// Declared lost, or out of reach for longer than its grace.
    Lost,
    /// It was to leave, and nothing needs it any more.
    Retired,
}

/// People are told of a second process for so long after it was last certain to run, milliseconds.
const TWIN_REMEMBERED_MS: u64 = 14 * 86_400_000;

impl State {
    /// Whether this node belongs to the library. One that only a removed node had let in is a stranger, until somebody who
    /// counts lets it in.
    pub fn belongs(&self) -> bool {
        self.manifest().members().get(&self.id()).is_some()
    }

    /// Whether this node itself was removed from the library.
    pub fn is_removed(&self) -> bool {
        self.manifest().members().is_removed(&self.id())
    }

    pub(crate) fn role_of(&self, node: &NodeId) -> Option<Role> {
        self.manifest().members().get(node).map(|member| member.role)
    }

    pub(crate) fn am_studio(&self) -> bool {
        self.is_studio(&self.id())
    }

    pub(crate) fn is_studio(&self, node: &NodeId) -> bool {
        self.role_of(node) == Some(Role::Studio)
    }

    /// The display name of a node.
    pub fn name_of(&self, id: &NodeId) -> String {
        self.manifest().node(id).map_or_else(|| id.short(), |info| info.name.clone())
    }

    /// How `who` is; nothing for one that does not belong here.
    pub fn condition(&self, who: &NodeId) -> Option<Condition> {
        self.manifest().members().get(who)?;
        Some(if self.manifest().is_lost(who) {
            Condition::Lost
        } else if self.manifest().is_retired(&Leaver::Node(*who)) && self.can_go(who) {
            Condition::Retired
        } else if self.is_near(who) {
            Condition::Online
        } else if self.is_within(self.care_grace(), who) {
            Condition::Away
        } else {
            Condition::Lost
        })
    }

    /// Whether `who` is this node or within its reach.
    pub fn is_near(&self, who: &NodeId) -> bool {
        *who == self.id() || self.connected().contains(who)
    }

    /// Whether `who` has been silent for less than `grace`. A node is waited for less long while others of its site answer:
    /// then it is the node, not the line.
    pub(crate) fn is_within(&self, grace: Grace, who: &NodeId) -> bool {
        let away = self.presence().away_for(who, self.now());
        away < grace.node.min(grace.site) || away < self.grace_of(grace, who)
    }

    fn grace_of(&self, grace: Grace, who: &NodeId) -> u64 {
        let site = |node| self.manifest().members().get(node).map(|member| &member.site);
        if self.near().any(|near| site(near) == site(who)) { grace.node } else { grace.site }
    }

    /// The time at which the silent node `who` stops counting if this one keeps running, milliseconds since 1970.
    pub(crate) fn expected_until(&self, grace: Grace, who: &NodeId) -> u64 {
        let left = self.grace_of(grace, who).saturating_sub(self.presence().away_for(who, self.now()));
        let overdue_at = self.last_answer(who).map(|wall| wall.saturating_add(grace.node.max(grace.site)));
        self.now().wall.saturating_add(left).min(overdue_at.unwrap_or(u64::MAX))
    }

    /// Whether `who` has been silent for longer than any `grace` by the calendar. Repairs wait in running time, but a node that
    /// lay in a drawer for weeks must not rely on a site that may have burned meanwhile. A clock set far back leaves the same doubt.
    pub(crate) fn is_overdue(&self, grace: Grace, who: &NodeId) -> bool {
        self.last_answer(who).is_some_and(|wall| self.now().wall.abs_diff(wall) > grace.node.max(grace.site))
    }

    /// How long silent nodes are expected back, for every verdict.
    pub fn grace(&self) -> Grace {
        self.manifest().grace().unwrap_or_else(|| self.own_grace())
    }

    /// The grace periods before this node repairs: a vault's owner may wait for a longer or shorter time.
    pub fn care_grace(&self) -> Grace {
        if self.settings().own_grace && !self.am_studio() { self.own_grace() } else { self.grace() }
    }

    fn own_grace(&self) -> Grace {
        Grace { node: self.settings().grace_node, site: self.settings().grace_site }
    }

    /// Whether what `who` holds counts: it belongs here, is not lost, and may come back. Who was to leave and is gone for
    /// longer than its grace has left, with all that was still there.
    pub fn counts(&self, who: &NodeId) -> bool {
        self.counts_within(self.care_grace(), who)
    }

    pub(crate) fn counts_within(&self, grace: Grace, who: &NodeId) -> bool {
        self.manifest().members().get(who).is_some()
            && !self.manifest().is_lost(who)
            && (self.is_near(who) || self.is_within(grace, who))
    }

    /// Whether `who` has ever answered this node.
    pub fn has_answered(&self, who: &NodeId) -> bool {
        *who == self.id() || self.connected().contains(who) || self.memory().heard.contains_key(who)
    }

    /// When `who` last answered, milliseconds since 1970 by this node's clock; nothing where that is not known, or it does now.
    pub fn last_answer(&self, who: &NodeId) -> Option<u64> {
        let wall = self.memory().heard.get(who)?.wall;
        (!self.is_near(who) && wall > 0).then_some(wall)
    }

    /// Members that belong here, are expected to answer, and do not.
    pub fn silent(&self) -> impl Iterator<Item = NodeId> {
        let expected =
            |id: &NodeId| !self.manifest().is_lost(id) && !self.manifest().is_retired(&Leaver::Node(*id));
        let members = self.manifest().members().iter().map(|(id, _)| *id);
        let replaced = self.replaced_bucket_nodes();
        members.filter(move |id| !self.is_near(id) && expected(id) && !replaced.contains(id))
    }

    /// The members in these roles that have not said that they understand this version's format, and are not given up.
    pub fn behind(&self, role: impl Fn(Role) -> bool) -> Vec<NodeId> {
        let manifest = self.manifest();
        let is_up_to_date = |id: NodeId| {
            id == self.id() || manifest.heads().any(|(of, _, head)| of == id && head.format >= FORMAT)
        };
        let members =
            manifest.members().iter().filter(|(id, member)| role(member.role) && !manifest.is_lost(id));
        let has_left = |id: &NodeId| manifest.is_retired(&Leaver::Node(*id)) && !self.is_near(id);
        members.map(|(id, _)| *id).filter(|id| !has_left(id) && !is_up_to_date(*id)).collect()
    }

    /// Whether others belong to the library and none of them answers.
    pub fn is_alone(&self) -> bool {
        self.connected().is_empty() && self.silent().next().is_some()
    }

    /// Whether everything that `peer` knew at some moment since the start has been taken in here.
    pub fn has_synced_with(&self, peer: &NodeId) -> bool {
        self.presence().synced().contains(peer)
    }

    /// Whether all that some member knew at a moment since the start has been taken in here.
    pub(crate) fn has_heard_anybody(&self) -> bool {
        let synced = self.presence().synced();
        // The usual case, and asked at every tick: whoever the informants are, they were heard.
        if self.connected().is_subset(synced) {
            return !synced.is_empty();
        }
        !self.informants(synced | self.connected()).is_disjoint(synced)
    }

    /// Whether an undelete that was said while this node was off would be known by now: some member that counts has
    /// told all it knows, or there is nobody to tell anything, or nobody came for as long as a deletion takes.
    pub fn has_heard_enough(&self) -> bool {
        if self.persisted().uptime() >= self.settings().quarantine.min(DAY_MS) {
            return true;
        }
        let others = self.manifest().members().iter().map(|(id, _)| id).filter(|id| **id != self.id());
        let asked = others.filter(|id| self.counts(id) || self.has_synced_with(id));
        let asked = self.informants(asked.copied().collect());
        asked.is_empty() || !asked.is_disjoint(self.presence().synced())
    }

    /// Whether this node is in touch again and has not heard yet what happened meanwhile.
    pub fn is_behind(&self) -> bool {
        !self.connected().is_empty()
            && self.informants(self.connected().clone()).is_subset(self.presence().awaited())
    }

    /// Whether every connected member has told what it knew when it connected.
    pub fn has_synced_with_all(&self) -> bool {
        self.presence().awaited().is_empty()
    }

    pub(crate) fn is_blind(&self) -> bool {
        !self.connected().is_empty() && !self.has_heard_anybody()
    }

    /// Whether this node may invite a newcomer with `role`: any delegate a vault, the authority alone a studio.
    pub fn may_invite(&self, role: Role) -> bool {
        role == Role::Studio || self.manifest().members().is_delegate(&self.id())
    }

    /// When a second process with the key of `node` was last certain to run, milliseconds since 1970; nothing when that is
    /// long ago.
    pub fn twin_seen(&self, node: &NodeId) -> Option<u64> {
        let seen = self.manifest().node(node)?.process?.twin_seen;
        (seen > 0 && self.now().wall.saturating_sub(seen) < TWIN_REMEMBERED_MS).then_some(seen)
    }

    /// Builds the join request for a member `at` that takes it for a stranger: it shows its admission, and is told why. Should the
    /// other take itself for removed, by the word of a studio that was removed since, it sees that both belong.
    pub fn knock(&self, at: &NodeId) -> Option<JoinRequest> {
        let members = self.manifest().members();
        let member = members.get(&self.id())?;
        Some(JoinRequest {
            library: self.library(),
            proof: Proof::Admit(members.admission(&self.id())?.bytes.to_vec()),
            site: member.site.clone(),
            name: self.name_of(&self.id()),
            comparison: Comparison::Open,
            records: members.standing([&self.id(), at]),
        })
    }

    /// The records of `node` to adopt when it is removed.
    pub fn legacy(&self, node: &NodeId) -> Vec<Record> {
        self.manifest().legacy(node, self.now())
    }
}

//! Peers as they connect and leave, and the gate that admits members only.

use safelight_proto::id::NodeId;
use safelight_proto::record::{Body, Lost, Record};

use crate::event::{Effect, Write};
use crate::node::facts::dirty::Topic;
use crate::node::state::Writer;

/// Presence and running time are saved this often, so that a crash forgets little.
const SAVE_INTERVAL_MS: u64 = 600_000;
/// The same on a vault that writes nothing else, whose disks are to sleep. Forgotten time only makes it wait longer.
const IDLE_VAULT_SAVE_INTERVAL_MS: u64 = 2 * 3_600_000;

impl Writer<'_> {
    pub(crate) fn connect(&mut self, peer: NodeId) {
        let first = self.state.presence.connect(peer, self.state.now);
        if first || self.memory().heard.get(&peer).is_none_or(|heard| !heard.near) {
            self.save_heard(peer);
        }
        self.revoke_loss(peer);
        self.state.replacements.invalidate();
        self.state.dirty.mark_unsettled();
    }

    pub(crate) fn disconnect(&mut self, peer: NodeId, silent_ms: u64) {
        let now = self.state.now;
        self.state.presence.disconnect(peer, now);
        let wall = self.state.presence.last_answer(&peer, now).min(now.wall.saturating_sub(silent_ms));
        self.state.persisted.set_heard(peer, false, wall, self.step);
        self.state.replacements.invalidate();
        self.state.dirty.mark_unsettled();
    }

    pub(crate) fn save_presence_when_due(&mut self) {
        let interval = if self.am_studio() { SAVE_INTERVAL_MS } else { IDLE_VAULT_SAVE_INTERVAL_MS };
        match self.state.presence.unsaved_for(self.state.now) {
            Some(unsaved) if unsaved >= interval => self.save_presence(),
            Some(_) => {}
            None => {
                // Entries inferred from the home of an earlier version are written once.
                let inferred = self.state.memory().heard.iter().filter(|(_, heard)| heard.wall == 0);
                self.step.writes.extend(inferred.map(|(node, heard)| Write::Heard(*node, *heard)));
                self.state.presence.note_saved(self.state.now);
            }
        }
    }

    /// Uses a step that wakes the disk anyway.
    pub(crate) fn save_presence_along(&mut self) {
        if self.written() > 0 && self.state.presence.unsaved_for(self.state.now) >= Some(SAVE_INTERVAL_MS) {
            self.save_presence();
        }
    }

    /// Saves who is connected, and the running time.
    pub(crate) fn save_presence(&mut self) {
        self.state.presence.note_saved(self.state.now);
        self.connected().clone().into_iter().for_each(|peer| self.save_heard(peer));
        self.state.persisted.save_time(self.step);
    }

    fn save_heard(&mut self, peer: NodeId) {
        let wall = self.state.presence.last_answer(&peer, self.state.now);
        self.state.persisted.set_heard(peer, true, wall, self.step);
    }

    /// On a studio, declares a peer not lost that has just connected or answered. An open connection is no such proof: it
    /// outlives a power cut by up to a minute. The peer's shards count again once they are audited anew.
    pub(crate) fn revoke_loss(&mut self, peer: NodeId) {
        if self.am_studio() && self.manifest.is_lost(&peer) {
            self.say(vec![Body::Lost(Lost { node: peer, lost: false })]);
        }
    }

    pub(crate) fn update_replacements(&mut self) {
        let version = self.manifest.volumes_version();
        if self.state.replacements.is_current(version, self.state.now) {
            return;
        }
        let found = self.find_replacements();
        if found != *self.replacements() {
            self.state.mark_all();
        }
        self.state.replacements.set(found, version, self.state.now);
    }

    /// Sends the member list to the gate, if it has changed.
    pub(crate) fn update_gate(&mut self) {
        if !self.state.dirty.take(Topic::Members) {
            return;
        }
        let members = self.manifest.members().iter().filter(|(node, _)| self.is_other(node));
        let addresses =
            |node| self.manifest.node(node).map(|info| info.addresses.clone()).unwrap_or_default();
        let gate = Effect::Gate(members.map(|(node, _)| (*node, addresses(node))).collect());
        self.step.effects.retain(|effect| !matches!(effect, Effect::KeepInTouch(..)));
        // Before anybody is answered: a newcomer comes back as a member.
        self.step.effects.insert(0, gate);
    }

    /// Passes on the addresses in a member's node record. One with this node's own key may come from a twin.
    pub(super) fn keep_in_touch(&mut self, record: &Record) {
        let Body::Node(info) = &record.body else { return };
        if record.author == self.id() {
            self.state.process.hear(info, record.hlc, self.state.presence.synced().is_empty());
        } else if self.is_other(&record.author) && self.manifest.members().get(&record.author).is_some() {
            self.step.effects.push(Effect::KeepInTouch(record.author, info.addresses.clone()));
        }
    }

    /// Whether `node` is another to have to do with. A node that was removed leaves the others alone, as they do it.
    fn is_other(&self, node: &NodeId) -> bool {
        *node != self.id() && !self.is_removed()
    }
}

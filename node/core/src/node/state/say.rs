//! Publishes records: signs each with a timestamp after all known records on the same subject.

use ed25519_dalek::SigningKey;
use safelight_proto::id::NodeId;
use safelight_proto::record::{Body, Hlc, Key, Record};

use crate::event::Effect;
use crate::node::facts::dirty::Topic;
use crate::node::state::{State, Writer};

impl Writer<'_> {
    /// Signs and takes in what this node says. Tells everyone once it is durable. One that does not belong has no say.
    pub(crate) fn say(&mut self, bodies: Vec<Body>) {
        if !self.belongs() {
            return;
        }
        let key = self.local.identity.key.clone();
        let bodies = bodies.into_iter().map(|body| self.introduce(body)).collect();
        self.say_as(&key, bodies);
    }

    pub(crate) fn say_as(&mut self, key: &SigningKey, bodies: Vec<Body>) {
        if !bodies.is_empty() {
            self.state.dirty.mark(Topic::Published);
        }
        let orders_files = |body: &Body| matches!(body, Body::Roll(_) | Body::Trash(_));
        let files = if bodies.iter().any(orders_files) { self.after_all_files() } else { Hlc::default() };
        for body in bodies {
            if self.is_said_in_vain(&body, NodeId(key.verifying_key().to_bytes())) {
                continue;
            }
            // A refusal is told from a deletion by this record being no older than the trash record.
            let refuses = matches!(&body, Body::Packed(packed) if !packed.stands);
            let files = if orders_files(&body) || refuses { files } else { Hlc::default() };
            let hlc = self.state.local.clock.tick(self.state.now).max(self.just_after(&body, key)).max(files);
            let record = Record::sign(self.library(), hlc, body, key);
            self.step.effects.push(Effect::Publish(record.bytes.to_vec()));
            self.take(record);
        }
    }

    /// Says as of `at` what was known then, so that it outdoes nothing that came since.
    pub(super) fn say_as_of(&mut self, at: Hlc, body: Body) {
        if self.belongs() {
            let record = Record::sign(self.library(), at, body, &self.local.identity.key);
            self.step.effects.push(Effect::Publish(record.bytes.to_vec()));
            self.take(record);
        }
    }

    /// The moment after all that was said about the same: who says something now has the last word, whatever broken clock
    /// spoke before. The own clock does not follow, and nobody follows a thief to where nothing can be said any more.
    fn just_after(&self, body: &Body, key: &SigningKey) -> Hlc {
        let by = NodeId(key.verifying_key().to_bytes());
        let last_own = self.manifest.get(&body.key(by)).map(|entry| entry.hlc);
        let said = self.said_about(body, by).into_iter().filter(|said| self.now.can_be_outdone(*said));
        said.chain(last_own).max().map_or(Hlc::default(), Hlc::following)
    }

    /// The moment after all that is known to have been taken in or deleted. Of several files with one name the last one has it,
    /// and what was deleted before has left its name to others: no clock is to decide that.
    fn after_all_files(&self) -> Hlc {
        let rolls = self.manifest.rolls().map(|(roll, _)| &roll.roll);
        let deleted = |roll| self.manifest.deletion(roll).map(|deletion| deletion.at);
        let said = rolls.flat_map(|roll| [self.manifest.roll_timestamp(roll), deleted(roll)]);
        let latest = said.flatten().filter(|said| self.now.can_be_outdone(*said)).max();
        latest.map_or(Hlc::default(), Hlc::following)
    }

    /// Adds what depends on the author: this process, cut-off vaults and neighbours to a node record, and to a trash record whose deletions they are.
    fn introduce(&mut self, mut body: Body) -> Body {
        if let Body::Trash(trash) = &mut body {
            self.manifest.mark_borrowed(trash, self.id());
        }
        let Body::Node(mut info) = body else { return body };
        info.cut_off = self.manifest.cut_off_report(&self.id(), &info.cut_off);
        info.neighbours = self.current_neighbours();
        let known = self.manifest.get(&Key::Node(self.id())).map_or(Hlc::default(), |entry| entry.hlc);
        let began = known.following().max(self.last_timestamp()).max(Hlc::at(self.now.wall));
        // A twin stays known over a restart.
        let twin_seen = self.twin_seen(&self.id()).unwrap_or_default();
        Body::from(self.state.process.announce(*info, began, twin_seen))
    }

    /// Goes on from what this node said before it was started, unless its clock was far ahead then.
    pub(super) fn resume_clock(&mut self) {
        let State { manifest, local, now, .. } = &mut *self.state;
        let own = manifest.entries().filter(|(_, entry)| entry.author == local.id);
        own.for_each(|(_, entry)| local.clock.observe(entry.hlc, *now));
    }
}

#[cfg(test)]
mod tests {
    use std::collections::{BTreeMap, BTreeSet};

    use safelight_proto::id::{Hash, LibraryId, RollId, ShootId};
    use safelight_proto::record::{Admit, Founding, Roll, Trash};
    use safelight_proto::vocabulary::{Role, Site};

    use super::*;
    use crate::event::Event;
    use crate::node::{Identity, Node};
    use crate::time::Now;

    fn roll(number: u8) -> Roll {
        Roll {
            roll: RollId([number; 32]),
            shoot: ShootId([1; 16]),
            shoot_name: vec![],
            references: BTreeSet::new(),
            data_bytes: 4096,
            catalog_bytes: 4096,
            sealed_hash: Hash([number; 32]),
            wrapped_key: [0; 80],
            catalog_hash: Hash([number; 32]),
            files: 1,
            bytes: 1,
            replaces: None,
            joins: Vec::new(),
            archive_rank: 0,
        }
    }

    #[test]
    fn what_is_taken_in_later_stands_later_whatever_the_clock_says() {
        let (authority, own) = (SigningKey::from_bytes(&[1; 32]), SigningKey::from_bytes(&[2; 32]));
        let library = LibraryId(*blake3::hash(authority.verifying_key().as_bytes()).as_bytes());
        let site = Site::new("studio").expect("a name");
        let admit = Admit { node: NodeId(own.verifying_key().to_bytes()), role: Role::Studio, site };
        let founding = [Body::Founding(Founding { reading_public: [1; 32] }), Body::Admit(admit)];
        let records = founding.map(|body| Record::sign(library, Hlc(1), body, &authority));
        let identity = Identity { key: own, library, reading_key: None };
        let (mut node, _) = Node::new(identity, records, BTreeMap::new(), BTreeSet::new(), [0; 32]);

        const HOUR: u64 = 3_600_000;
        let mut say = |body: Body, wall: u64| {
            let _ = node.handle(Event::Say(vec![body]), Now { wall, steady: wall });
            let manifest = node.manifest();
            let said = |number| manifest.roll_timestamp(&RollId([number; 32]));
            (said(1), said(2), manifest.deletion(&RollId([1; 32])).map(|deletion| deletion.at), said(3))
        };
        say(Body::from(roll(1)), 12 * HOUR);
        say(Body::from(roll(2)), 10 * HOUR);
        say(Body::Trash(Trash::new(RollId([1; 32]), true, BTreeSet::new())), 10 * HOUR + 1);
        let (first, second, deleted, third) = say(Body::from(roll(3)), 10 * HOUR + 2);
        assert!(first.is_some() && first < second && second < deleted && deleted < third);
    }
}

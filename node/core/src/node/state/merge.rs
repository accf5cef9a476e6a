//! Merges records: persists them, marks the affected rolls dirty, and publishes any reaction.

use std::collections::BTreeSet;

use safelight_proto::id::RollId;
use safelight_proto::record::{Adopt, Body, Key, Record};

use crate::event::Write;
use crate::manifest::{Change, Entry, Merged};
use crate::node::facts::dirty::Topic;
use crate::node::state::{State, Writer};

impl Writer<'_> {
    /// Merges one record and notes what follows: writes, dirty rolls, a wider gate.
    pub(super) fn take(&mut self, record: Record) -> Merged {
        let mut change = Change::default();
        let drive = match &record.body {
            Body::Volume(info) => Some((info.volume, self.stand_of(&info.volume))),
            _ => None,
        };
        if let Body::Node(info) = &record.body
            && info.first != self.manifest.node(&record.author).map_or(&[][..], |old| &old.first)
        {
            self.state.dirty.mark_unsettled();
        }
        let belonged = self.belongs();
        let (rules, rolls) = (self.rules_before(&record), self.before_it_changes(&record));
        let merged = self.state.manifest.merge(record, &mut change);
        let mut claims = Vec::new();
        for record in &change.added {
            // What it said before its home was restored from a backup comes back from others, and may not be so any more.
            if let Body::Holding(held) = &record.body
                && record.author == self.id()
                && self.ledger.is_open(&held.volume)
            {
                claims.push((held.volume, held.roll));
            }
            self.keep_in_touch(record);
            let only_room = drive.as_ref().is_some_and(|(volume, stood)| {
                matches!(record.key(), Key::Volume(of, _) if of == *volume) && *stood == self.stand_of(volume)
            });
            if !only_room {
                self.mark_affected(record);
            }
        }
        if change.members {
            self.state.mark_all();
            self.state.dirty.mark(Topic::Members);
        }
        self.step.writes.extend(change.superseded.into_iter().map(Write::DropRecord));
        self.step.writes.extend(change.added.into_iter().map(|r| Write::PutRecord(r.id, r.bytes)));
        self.adopt(change.fallen);
        if merged == Merged::New {
            self.remember_rules(rules);
            self.bear_witness(rolls);
        }
        if !belonged && self.belongs() {
            self.declare_all();
        }
        for (volume, roll) in claims {
            self.unconfirm_withdrawn(volume, roll);
            self.declare(volume, [roll]);
        }
        merged
    }

    pub(super) fn take_each(&mut self, records: Vec<Record>) {
        records.into_iter().for_each(|record| _ = self.take(record));
    }

    /// Takes in records that a member sent, but for removals, which it gives back: they come after what is adopted. One
    /// that nobody may say is the sender's fault.
    pub(super) fn take_all(&mut self, records: &[Vec<u8>]) -> Result<Vec<Record>, String> {
        let mut removals = Vec::new();
        for bytes in records {
            let record = Record::parse(self.library(), bytes).map_err(|error| error.to_string())?;
            self.state.local.clock.observe(record.hlc, self.state.now);
            if matches!(record.body, Body::Remove(_)) {
                removals.push(record);
                continue;
            }
            let is_own_roll = self.is_own_live_roll(&record);
            match self.take(record) {
                Merged::Refused(reason) => return Err(reason.to_owned()),
                // A record is durable before it is sent, so no crash makes a node forget its own.
                Merged::New if is_own_roll => self.step.writes.push(Write::Restored),
                _ => {}
            }
        }
        Ok(removals)
    }

    /// Rolls with deletions are excluded, because their records are dropped on purpose.
    fn is_own_live_roll(&self, record: &Record) -> bool {
        let is_whole = |roll| {
            self.manifest.deletion(roll).is_none_or(|said| !said.trash.all && said.trash.hidden.is_empty())
        };
        record.author == self.id() && matches!(&record.body, Body::Roll(roll) if is_whole(&roll.roll))
    }

    fn mark_affected(&mut self, record: &Record) {
        let State { manifest, dirty, .. } = &mut *self.state;
        if let Body::Tombstone(tombstone) = &record.body {
            let known = tombstone.rolls().iter().filter(|roll| manifest.roll(roll).is_some());
            dirty.mark_rolls(known.flat_map(|roll| manifest.family_of(roll)));
        }
        match record.key() {
            Key::Coding(roll, ..) | Key::Layout(roll, _) | Key::Holding(roll, ..) | Key::Audit(roll, ..) => {
                dirty.mark_rolls([roll])
            }
            Key::Roll(roll, _) | Key::Trash(roll, _) | Key::Packed(roll, _) => {
                // The rolls that it refers to must meet its rule, too.
                let references = manifest.body(&roll).into_iter().flat_map(|body| &body.references).copied();
                dirty.mark_rolls(references.filter(|other| manifest.roll(other).is_some()).chain([roll]));
                // Which files a roll shows depends on the others of its lineage.
                dirty.mark_rolls(manifest.family_of(&roll).into_iter().filter(|other| *other != roll));
                // A new roll bears on deletions only if it was deleted before it came, is part of a packing, or refers to others.
                let unrelated = manifest.deletion(&roll).is_none() && manifest.relative(&roll).is_none();
                if !matches!(&record.body, Body::Roll(new) if unrelated && new.references.is_empty()) {
                    dirty.mark(Topic::Deletions);
                }
            }
            // Who hosts a volume, whether it is believed or leaves, and the rules bear on every roll.
            Key::Volume(..) | Key::Lost(..) | Key::Retired(..) | Key::Rule(..) => self.state.mark_all(),
            _ => {}
        }
    }

    /// Lets go of records of `roll`, here and in the store.
    pub(super) fn forget(&mut self, roll: RollId, keys: Vec<Key>) {
        let mut change = Change::default();
        self.state.manifest.forget(&roll, keys, &mut change);
        self.step.writes.extend(change.superseded.into_iter().map(Write::DropRecord));
        self.state.dirty.mark_rolls([roll]);
        self.state.dirty.mark(Topic::Deletions);
    }

    /// Adopts rolls and codings that stood here until their author was removed or cut off. The remover kept those that
    /// were known there. What comes later is never taken: a removed node could say anything of the past.
    fn adopt(&mut self, fallen: Vec<Entry>) {
        if fallen.is_empty() {
            return;
        }
        // What others say, too, is not to stand by a thief's word.
        let kept = |entry: &&Entry| match &entry.body {
            Body::Roll(roll) => {
                self.manifest.roll(&roll.roll).is_none()
                    && !self.can_be_undone(&entry.body, &entry.author, &BTreeSet::new())
            }
            Body::Coding(said) => self.is_needed(said),
            _ => false,
        };
        let records: Vec<Record> = fallen.iter().filter(kept).filter_map(Entry::adoptable).collect();
        if self.am_studio() {
            self.say(Adopt::of(records).into_iter().map(Body::Adopt).collect());
        } else {
            self.republish(records);
        }
    }
}

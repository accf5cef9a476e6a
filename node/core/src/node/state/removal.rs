//! Ending a node's membership: what it said is adopted as far as it is worth keeping, and it is left alone from then on.

use std::collections::{BTreeMap, BTreeSet};

use ed25519_dalek::SigningKey;
use safelight_proto::id::{NodeId, RollId};
use safelight_proto::record::{Admit, Adopt, Body, Leaver, Record, Remove, Retired};
use safelight_proto::vocabulary::Role;

use crate::event::Confirmed;
use crate::node::state::Writer;

impl Writer<'_> {
    /// Takes in what a member answered to that.
    pub(crate) fn told(&mut self, records: &[Vec<u8>]) {
        // What is no record is the other's affair: nothing rests on its answer.
        let removals = self.take_all(records).unwrap_or_default();
        self.take_each(removals);
    }

    /// Removes `node` and the nodes of the buckets that it tends: whoever has the computer has their keys, too.
    pub(crate) fn remove_computer(
        &mut self,
        node: NodeId,
        authority: Option<&SigningKey>,
        confirmed: &Confirmed,
    ) {
        let mut buckets = self.tended_by(&node);
        self.remove(node, authority, confirmed);
        // Those that it had shut out are back now.
        buckets.extend(self.tended_by(&node));
        for bucket in buckets {
            self.remove(bucket, authority, &Confirmed::default());
        }
    }

    /// Removes `node` by the authority's word, or by this node's own as a delegate. What is to stay of its words is
    /// adopted before, in the same step; of its words on who belongs to the library, people have decided.
    pub(crate) fn remove(&mut self, node: NodeId, authority: Option<&SigningKey>, confirmed: &Confirmed) {
        let (of_members, rest): (Vec<Record>, Vec<Record>) =
            self.legacy(&node).into_iter().partition(|record| record.body.is_membership());
        let is_undone =
            |body: &Body| !confirmed.deletions && self.can_be_undone(body, &node, &confirmed.strangers);
        let (undone, rest): (Vec<Record>, Vec<Record>) =
            rest.into_iter().partition(|record| is_undone(&record.body));
        let still_deleted = undone.iter().filter_map(|record| match &record.body {
            Body::Trash(trash) => self.manifest.deleted_by_both(trash, &node).map(Body::Trash),
            _ => None,
        });
        let unmerged = self.manifest.unmerging_trash(&node).into_iter().map(Body::Trash).filter(is_undone);
        let still_deleted: Vec<Body> = still_deleted.chain(unmerged).collect();
        let rest = self.restore_witnessed(&node, &confirmed.strangers, rest);
        self.say(Adopt::of(rest).into_iter().map(Body::Adopt).chain(still_deleted).collect());
        let said = self.reissued_memberships(&node, &of_members, confirmed);
        let (removals, admissions): (Vec<Body>, Vec<Body>) =
            said.into_iter().partition(|body| matches!(body, Body::Remove(_)));
        // What a studio says of vaults it can take back without the phrase, but for whom the authority let in.
        let delegate = self.manifest.members().is_delegate(&self.id());
        for (bodies, key) in [(admissions, authority.filter(|_| !delegate)), (removals, authority)] {
            match key {
                Some(authority) => self.say_as(authority, bodies),
                None => self.say(bodies),
            }
        }
        // A drive that was carried over to it is gone with it, and must not be waited for where it hung before.
        // One that is open here is here, whatever the other said; so is a bucket that a node within reach runs.
        let gone = self.manifest.taken_along(&node).into_iter().filter(|v| !self.ledger.is_open(v));
        let gone = gone.filter(|volume| !self.is_run_by_another(volume, &node));
        let gone = gone.map(|volume| Body::Retired(Retired { what: Leaver::Volume(volume), retired: true }));
        self.say(gone.collect());
        let removal = vec![Body::Remove(Remove { node })];
        match authority {
            Some(authority) => self.say_as(authority, removal),
            None => self.say(removal),
        }
    }

    /// Says in this node's name what witnesses say of rolls that `gone` has changed. What is left is right as it stands.
    fn restore_witnessed(
        &mut self,
        gone: &NodeId,
        strangers: &BTreeSet<NodeId>,
        said: Vec<Record>,
    ) -> Vec<Record> {
        // Whoever has its key has theirs, too, and must not outvote a friend with them.
        let mut suspects = self.tended_by(gone);
        suspects.extend(strangers.iter().chain([gone]));
        let roll_of = |record: &Record| match &record.body {
            Body::Roll(roll) => Some(roll.roll),
            Body::Coding(coding) => Some(coding.roll),
            _ => None,
        };
        let rolls: BTreeSet<RollId> = said.iter().filter_map(roll_of).collect();
        let wrong = rolls.into_iter().filter_map(|roll| Some((roll, self.outvoted(&roll, &suspects)?)));
        let wrong: BTreeMap<RollId, _> = wrong.collect();
        let right =
            said.into_iter().filter(|record| roll_of(record).is_none_or(|roll| !wrong.contains_key(&roll)));
        let right = right.collect();
        for (at, body) in wrong.into_values().flatten() {
            self.say_as_of(at, body);
        }
        right
    }

    /// This node's own records for the vaults that `gone` had let in or removed: those that belong are let in, those that do
    /// not are removed. A thief may have done either.
    fn reissued_memberships(&self, gone: &NodeId, of_members: &[Record], confirmed: &Confirmed) -> Vec<Body> {
        let members = self.manifest.members();
        let mut said: BTreeMap<NodeId, Body> = BTreeMap::new();
        for record in of_members {
            let node = match &record.body {
                Body::Admit(admit) => admit.node,
                Body::Remove(remove) => remove.node,
                _ => continue,
            };
            if confirmed.strangers.contains(&node) {
                said.insert(node, Body::Remove(Remove { node }));
            } else if let Body::Admit(admit) = &record.body
                && !members.is_let_in_by_others(&node, gone)
            {
                said.insert(node, Body::Admit(Admit { role: Role::Vault, ..admit.clone() }));
            }
        }
        said.into_values().collect()
    }
}

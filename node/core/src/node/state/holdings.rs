//! Changes the ledger, and publishes the matching holding records.

use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::id::{Hash, RollId, VolumeId};
use safelight_proto::record::{Body, Holding, Key};

use crate::event::{Effect, Shard, Write};
use crate::node::state::{State, Writer};

impl State {
    /// The shards on `volume` that count only after they have been read again.
    pub fn unconfirmed_shards(&self, volume: VolumeId) -> impl Iterator<Item = &Shard> {
        self.ledger.unconfirmed(volume)
    }
}

impl Writer<'_> {
    /// Opens a volume. After a crash between ledger and records, or with a restored record store, the ledger is the truth.
    pub(crate) fn open_volume(&mut self, volume: VolumeId, shards: Vec<Shard>) {
        self.state.mark_all();
        let rolls: BTreeSet<RollId> = shards.iter().map(|shard| shard.roll).collect();
        self.state.ledger.open(volume, shards);
        rolls.into_iter().for_each(|roll| self.unconfirm_withdrawn(volume, roll));
        self.declare_volume(volume);
    }

    /// Has the shards of `roll` read again that the ledger lists, and this node's last holding record does not. The ledger may come
    /// from a backup of the home that is older than a failed read. Buckets are checked against their listing instead.
    pub(super) fn unconfirm_withdrawn(&mut self, volume: VolumeId, roll: RollId) {
        let said = self.manifest.get(&Key::Holding(roll, volume, self.id())).map(|entry| &entry.body);
        let Some(Body::Holding(said)) = said else { return };
        let mut withdrawn = self.claimable(volume, &roll);
        withdrawn.retain(|shard| {
            !said
                .held
                .iter()
                .any(|(coding, indexes)| *coding == shard.coding && indexes.contains(&shard.index))
        });
        if withdrawn.is_empty()
            || self.manifest.volume(&volume).is_some_and(|(_, info)| info.bucket.is_some())
        {
            return;
        }
        if self.unconfirmed_shards(volume).next().is_none() {
            self.step.effects.push(Effect::Reread(volume));
        }
        withdrawn.into_iter().for_each(|shard| self.state.ledger.unconfirm(volume, shard.hash));
    }

    pub(crate) fn confirm_shard(&mut self, volume: VolumeId, hash: Hash) {
        self.state.ledger.confirm(volume, hash);
        let roll = self.ledger.get(&volume, &hash).map(|shard| shard.roll);
        self.declare(volume, roll);
    }

    pub(crate) fn close_volume(&mut self, volume: &VolumeId) {
        self.state.ledger.close(volume);
    }

    /// Shards were made here, with records that tell of them. Those that are wanted elsewhere are only staged.
    pub(crate) fn keep_new(&mut self, shards: Vec<(VolumeId, Shard)>, bodies: Vec<Body>) {
        self.say(bodies);
        let staged = |(volume, shard): (VolumeId, Shard)| {
            let wanted = self.manifest.laid_out(&shard.roll).is_some_and(|(layout, _)| {
                layout.coding == shard.coding && layout.volumes.get(usize::from(shard.index)) == Some(&volume)
            });
            (volume, Shard { staged: !wanted, ..shard })
        };
        let shards = shards.into_iter().map(staged).collect();
        self.keep(shards);
    }

    /// Shards became durable here: said in the same write.
    pub(crate) fn keep(&mut self, shards: Vec<(VolumeId, Shard)>) {
        let mut touched: BTreeMap<VolumeId, BTreeSet<RollId>> = BTreeMap::new();
        for (volume, shard) in shards {
            // What lies here to stay is not there for others only because it was made or brought once more.
            let stays = self.ledger.get(&volume, &shard.hash).is_some_and(|known| !known.staged);
            let shard = Shard { staged: shard.staged && !stays, ..shard };
            self.step.writes.push(Write::PutShard(volume, shard));
            // Of a volume that went in this moment nothing is said now: its rows tell of it when it is opened again.
            if self.ledger.is_open(&volume) {
                self.state.ledger.put(volume, shard);
                touched.entry(volume).or_default().insert(shard.roll);
            }
        }
        for (volume, rolls) in touched {
            self.declare(volume, rolls);
        }
    }

    /// Signs anew what `volume` holds of `rolls`, where that differs from what was last said.
    pub(super) fn declare(&mut self, volume: VolumeId, rolls: impl IntoIterator<Item = RollId>) {
        let mut bodies = Vec::new();
        for roll in rolls {
            let mut held: BTreeMap<_, BTreeSet<u8>> = BTreeMap::new();
            for shard in self.claimable(volume, &roll) {
                held.entry(shard.coding).or_default().insert(shard.index);
            }
            let body = Body::Holding(Holding { roll, volume, held: held.into_iter().collect() });
            let said = self.manifest.get(&body.key(self.id())).map(|entry| &entry.body);
            if said != Some(&body) {
                bodies.push(body);
            }
        }
        self.say(bodies);
    }

    /// The shards of `roll` that `volume` claims. A vault's claim is audited as a whole, so one shard whose hash went with a
    /// removed studio would keep the others from ever counting. Beside others, such a shard is kept but not claimed.
    fn claimable(&self, volume: VolumeId, roll: &RollId) -> Vec<Shard> {
        let mut shards: Vec<Shard> =
            self.ledger.of_roll(roll).filter(|(on, _)| *on == volume).map(|(_, shard)| *shard).collect();
        let is_listed = |shard: &Shard| self.manifest.lists_shard(roll, &shard.coding, shard.index);
        if !self.am_studio() && shards.iter().any(is_listed) {
            shards.retain(is_listed);
        }
        shards.retain(|shard| self.ledger.is_confirmed(volume, shard.hash));
        shards
    }

    /// Declares `roll` again where [`Self::claimable`] depends on its codings, which come and go with their authors.
    pub(crate) fn review_claims(&mut self, roll: RollId) {
        if self.am_studio() {
            return;
        }
        let mut seen = BTreeSet::new();
        let volumes = self.ledger.of_roll(&roll).map(|(volume, _)| volume);
        let with_several: BTreeSet<VolumeId> = volumes.filter(|volume| !seen.insert(*volume)).collect();
        with_several.into_iter().for_each(|volume| self.declare(volume, [roll]));
    }

    /// Publishes the holdings of all open volumes again: changes made while this node was no member reached nobody.
    pub(super) fn declare_all(&mut self) {
        for volume in Vec::from_iter(self.ledger().keys().copied()) {
            self.declare_volume(volume);
        }
    }

    /// Declares all that `volume` holds, and withdraws claims that the ledger lacks. Those come back from others after the
    /// home was restored from a backup, and no scrub would ever check them.
    fn declare_volume(&mut self, volume: VolumeId) {
        let claimed = self.manifest.entries().filter_map(|(_, entry)| match &entry.body {
            Body::Holding(claim) if entry.author == self.id() && claim.volume == volume => Some(claim.roll),
            _ => None,
        });
        let held = self.ledger().get(&volume).into_iter().flatten().map(|(_, shard)| shard.roll);
        let rolls: BTreeSet<RollId> = held.chain(claimed).collect();
        self.declare(volume, rolls);
    }

    pub(crate) fn drop_shard(&mut self, volume: VolumeId, hash: Hash) {
        if let Some(shard) = self.state.ledger.remove(&volume, &hash) {
            self.step.writes.push(Write::DropShard(volume, hash));
            self.state.dirty.mark_rolls([shard.roll]);
            self.declare(volume, [shard.roll]);
        }
    }

    /// Withdraws shards that cannot be read. Unlike those that are given up, their files must stay.
    pub(crate) fn withdraw_unreadable(&mut self, volume: VolumeId, hashes: &[Hash]) {
        let rows = hashes.iter().filter_map(|hash| self.ledger.get(&volume, hash));
        let shards: Vec<(VolumeId, Shard)> = rows.map(|shard| (volume, *shard)).collect();
        for (_, shard) in &shards {
            // A surplus row without a ledger row means "given up", and the file would be unlinked after a restart.
            if self.memory().surplus.contains_key(&(volume, shard.hash)) {
                self.state.persisted.set_surplus((volume, shard.hash), false, self.step);
            }
        }
        self.state.dirty.mark_rolls(shards.iter().map(|(_, shard)| shard.roll));
        self.give_up(shards);
    }

    /// The ledger gives shards up, and says so. Their files may go once that is durable.
    pub(super) fn give_up(&mut self, shards: Vec<(VolumeId, Shard)>) {
        let mut touched: BTreeMap<VolumeId, BTreeSet<RollId>> = BTreeMap::new();
        for (volume, shard) in shards {
            self.state.ledger.remove(&volume, &shard.hash);
            self.step.writes.push(Write::DropShard(volume, shard.hash));
            touched.entry(volume).or_default().insert(shard.roll);
        }
        for (volume, rolls) in touched {
            self.declare(volume, rolls);
        }
    }

    /// Nothing that a volume held counts any more: of what it held the store knows `shards`.
    pub(crate) fn bury(&mut self, volume: VolumeId, shards: Vec<Shard>) {
        let known = self.ledger.on(&volume).copied();
        let all: BTreeMap<Hash, Shard> = known.chain(shards).map(|shard| (shard.hash, shard)).collect();
        self.state.dirty.mark_rolls(all.values().map(|shard| shard.roll));
        self.give_up(all.into_values().map(|shard| (volume, shard)).collect());
    }
}

//! Keeps the derived facts up to date, roll by roll, and publishes the records that follow from them.

use std::collections::BTreeMap;

use safelight_proto::id::{NodeId, RollId, VolumeId};
use safelight_proto::record::{Body, Key, Packed, RuleInfo};

use crate::manifest::{Entry, Holdings};
use crate::node::facts::inbox::{Share, UnacceptedRoll};
use crate::node::facts::room::Flow;
use crate::node::state::Writer;
use crate::seal::{ReadingKey, SHOOT_NAME, open_text};

/// So long after a studio accepted the first of an ingest it accepts the rest, milliseconds.
const ACCEPT_REST_MS: u64 = 24 * 3_600_000;

impl Writer<'_> {
    pub(crate) fn next_dirty_roll(&mut self) -> Option<RollId> {
        self.state.dirty.next_roll()
    }

    pub(crate) fn set_settled(&mut self, roll: RollId, settled: bool) {
        self.state.dirty.set_settled(roll, settled);
    }

    /// Drops the cached results on whole shoots, which hold only while nothing is written.
    pub(crate) fn forget_copies(&mut self) {
        self.state.pool.forget_copies();
    }

    /// Whether the layout of `roll` needs no repair. Caches the result.
    pub(crate) fn check_fine(&mut self, roll: &RollId) -> bool {
        let Some(rule) = self.manifest.roll(roll).map(|(body, _)| self.rule_of(body)) else { return false };
        self.state.with_pool(|state, pool| state.is_fine(roll, rule, pool))
    }

    /// Updates the shoot name and the inbox for `roll`. Rolls that start or stop waiting because of it become dirty.
    pub(crate) fn review_intake(&mut self, roll: RollId) {
        self.meet_shoot(&roll);
        self.keep_accepted(roll);
        self.merge_trash(roll);
        let parcel = self.parcel(&roll);
        let changed = self.state.derived.inbox.put(roll, parcel);
        self.state.dirty.mark_rolls(changed.into_iter().filter(|other| *other != roll));
        self.accept_the_rest(roll);
    }

    /// Updates the room reserved for `roll`, and the volumes that fail its audits.
    pub(crate) fn review_holdings(&mut self, roll: RollId, holdings: &Holdings) {
        let flow = self.flow_of(roll, holdings);
        self.state.derived.reservations.put(roll, flow);
        let volumes = holdings.values().flat_map(|held| held.keys());
        let failing = volumes.filter(|volume| self.manifest.is_disproved(&roll, volume)).copied().collect();
        self.state.trouble.set_failing(roll, failing, self.state.now.steady);
    }

    /// Decrypts the shoot names of the rolls that wait for their review. People ask for them before reviews begin.
    pub(crate) fn open_names(&mut self) {
        Vec::from_iter(self.state.dirty.rolls().copied()).into_iter().for_each(|roll| self.open_name(roll));
    }

    fn open_name(&mut self, roll: RollId) {
        let (Some(body), Some(key)) = (self.manifest.body(&roll), self.reading_key()) else {
            return self.state.derived.shoot_names.forget(roll);
        };
        if !self.shoot_names().said.contains_key(&roll) {
            let name = open_text(&ReadingKey::from_secret(key), self.library(), SHOOT_NAME, &body.shoot_name);
            self.state.derived.shoot_names.hear(roll, name.ok().map(Into::into));
        }
    }

    /// Notes the name of the shoot of `roll`. A new id of a known shoot inherits its rule, unless it has its own.
    fn meet_shoot(&mut self, roll: &RollId) {
        self.open_name(*roll);
        let (Some(body), Some(_)) = (self.manifest.body(roll), self.reading_key()) else { return };
        let shoot = body.shoot;
        if self.shoot_names().knows(&shoot) {
            return;
        }
        let name = self.shoot_name(roll).map(|name| name.trim().to_owned());
        self.state.derived.shoot_names.insert(shoot, name);
        let rule = self.rule_of_shoot(&self.shoot_names().aliases(shoot));
        let said = Body::Rule(RuleInfo { shoot: Some(shoot), rule });
        let has_own = self.manifest.range(said.key(self.id()).rivals()).next().is_some();
        if !has_own && self.manifest.rule(Some(shoot)) != rule {
            self.say(vec![said]);
        }
    }

    /// Accepts `roll` where this studio accepted something of the same ingest within the last day, which is not deleted since.
    fn accept_the_rest(&mut self, roll: RollId) {
        let own_word = |roll: &RollId| self.manifest.get(&Key::Packed(*roll, self.id()));
        let by = self.inbox().get(&roll).filter(|_| own_word(&roll).is_none()).map(|parcel| parcel.by);
        let (Some(by), Some((body, _))) = (by, self.manifest.roll(&roll)) else { return };
        let ingest = self.manifest.rolls_of(body.shoot).map(|other| &other.roll);
        let ingest =
            ingest.filter(|other| self.manifest.taken_in_by(other) == Some(by) && !self.is_dead(other));
        let accepts = |entry: &&Entry| matches!(entry.body, Body::Packed(Packed { stands: true, .. }));
        let accepted = ingest.filter_map(own_word).filter(accepts).map(|entry| entry.hlc.millis()).min();
        if accepted.is_some_and(|at| self.now.wall < at.saturating_add(ACCEPT_REST_MS)) {
            self.say(vec![Body::Packed(Packed { roll, stands: true })]);
        }
    }

    /// Takes `roll` back from the trash if one studio refused it while another, out of touch, accepted it.
    fn keep_accepted(&mut self, roll: RollId) {
        if let Some(trash) = self.manifest.undoing_refusal(&roll).filter(|_| self.am_studio()) {
            self.say(vec![Body::Packed(Packed { roll, stands: true }), Body::Trash(trash)]);
        }
    }

    fn merge_trash(&mut self, roll: RollId) {
        if self.am_studio()
            && let Some(trash) = self.manifest.merging_trash(&roll)
        {
            self.say(vec![Body::Trash(trash)]);
        }
    }

    fn parcel(&self, roll: &RollId) -> Option<UnacceptedRoll> {
        let by = self.manifest.unaccepted_from(roll).filter(|_| !self.is_dead(roll) && self.has_inbox())?;
        let holdings = self.manifest.holdings(roll);
        let mut on: BTreeMap<VolumeId, Share> = BTreeMap::new();
        for (volume, bytes) in self.missing(roll, &holdings) {
            on.entry(volume).or_default().coming = bytes;
        }
        for (coding, held) in &holdings {
            let bytes = self.manifest.coding(roll, coding).map_or(0, |coding| coding.shard_bytes);
            for (volume, indexes) in held {
                let share = on.entry(*volume).or_default();
                share.held = share.held.saturating_add(bytes.saturating_mul(indexes.len() as u64));
            }
        }
        on.retain(|volume, share| {
            let other = self.manifest.volume(volume).filter(|(host, _)| *host != by);
            share.limit = other.map_or(0, |(_, info)| info.inbox);
            share.limit > 0
        });
        let urgent = self.is_needed_at_once(roll, &holdings, by);
        if urgent {
            on.values_mut().for_each(|share| share.coming = 0);
        }
        Some(UnacceptedRoll { by, said: self.manifest.roll_timestamp(roll)?, urgent, on })
    }

    /// Whether `roll`, which `by` took in, waits for nobody's word: the next dead drive would take it, and another has some of
    /// it for certain, so that it was within the limit once.
    fn is_needed_at_once(&self, roll: &RollId, holdings: &Holdings, by: NodeId) -> bool {
        let mut volumes = holdings.values().flat_map(BTreeMap::keys);
        let has_some =
            |volume| self.manifest.host_of(volume) != Some(by) && self.manifest.believed(roll, volume);
        volumes.any(has_some) && self.is_endangered(roll)
    }

    /// Bytes of `roll` still to come to volumes and to go from them. For one that may go no room is set aside, nor for what
    /// waits until a studio accepts it.
    fn flow_of(&self, roll: RollId, holdings: &Holdings) -> Flow {
        let mut flow = Flow::default();
        let dead = self.is_dead(&roll);
        let laid_out = self.manifest.laid_out(&roll).filter(|_| !dead);
        if !dead {
            flow.coming = self.missing(&roll, holdings);
            flow.coming.retain(|volume, _| !self.inbox_stops(&roll, volume));
        }
        // Without a layout nobody knows yet what is to stay. What others take only after a studio's word stays until then.
        if dead || laid_out.is_some() && !self.waits_in_inbox(&roll) {
            for (id, held) in holdings {
                let of_layout = laid_out.filter(|(layout, _)| layout.coding == *id);
                let coding = of_layout.map(|(_, coding)| coding).or_else(|| self.manifest.coding(&roll, id));
                let Some(bytes) = coding.map(|coding| coding.shard_bytes) else { continue };
                let layout = of_layout.map(|(layout, _)| layout);
                for (volume, indexes) in held {
                    let stays = |index: &&u8| {
                        layout.and_then(|it| it.volumes.get(usize::from(**index))) == Some(volume)
                    };
                    let goes = indexes.iter().filter(|index| !stays(index)).count() as u64;
                    if goes > 0 {
                        let sum = flow.going.entry(*volume).or_default();
                        *sum = sum.saturating_add(goes.saturating_mul(bytes));
                    }
                }
            }
        }
        flow
    }
}

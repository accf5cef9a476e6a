//! Replacements: owners add a new drive or computer, and never say that the old one is gone. So a volume that was silent
//! when another was added counts for no verdict until it answers, or the owner says that it stays.

use std::collections::BTreeMap;

use safelight_proto::id::{NodeId, VolumeId};
use safelight_proto::record::{Body, Key, Leaver, Retired, VolumeInfo};

use super::volumes::SILENT_AFTER_MS;
use crate::node::facts::replacements::Replacement;
use crate::node::state::State;

impl State {
    /// The replacements to ask the owner about: some roll on the silent volume does not meet its rule without it.
    /// Goes through all rolls if there is a candidate.
    pub fn open_replacements(&self) -> Vec<(VolumeId, Replacement)> {
        if self.replacements().is_empty() {
            return Vec::new();
        }
        let judged = self.judged();
        let is_needed = |volume: &VolumeId| {
            self.rolls_on(volume).any(|roll| !self.is_dead(&roll.roll) && !self.meets(&roll.roll, &judged))
        };
        let needed = self.replacements().iter().filter(|(volume, _)| is_needed(volume));
        needed.map(|(volume, replacement)| (*volume, *replacement)).collect()
    }

    /// Builds the owner's answer that `volume` has not been replaced. For a silent computer it covers all its drives. Empty if
    /// `volume` is not in question.
    pub fn keep_records(&self, volume: &VolumeId) -> Vec<Body> {
        let host = self.manifest().host_of(volume).filter(|_| self.replacements().contains_key(volume));
        let Some(host) = host else { return Vec::new() };
        let is_meant = |other: &&VolumeId| {
            *other == volume || !self.is_near(&host) && self.manifest().host_of(other) == Some(host)
        };
        let kept = self.replacements().keys().filter(is_meant);
        kept.map(|volume| Body::Retired(Retired { what: Leaver::Volume(*volume), retired: false })).collect()
    }

    pub(super) fn is_being_replaced(&self, volume: &VolumeId) -> bool {
        self.replacements().get(volume).is_some_and(|replacement| replacement.repairs)
    }

    /// Whether another volume was made since `volume` was last reported present. A new report proves that it outlived that.
    pub(super) fn was_reported_before_an_addition(&self, volume: &VolumeId) -> bool {
        self.reported_present_at(volume).is_some_and(|reported| {
            // No report can be later than a time in the future, so it would be repeated without end.
            let is_later = |new: &VolumeInfo| new.since > reported && new.since <= self.now().wall;
            self.manifest().each_volume().any(|(_, new)| is_later(new))
        })
    }

    /// Computes [`Self::replacements`].
    pub(crate) fn find_replacements(&self) -> BTreeMap<VolumeId, Replacement> {
        let manifest = self.manifest();
        let mut found = BTreeMap::new();
        for (host, info) in manifest.each_volume() {
            let Some(silent_since) = self.trusted_silence(&host, info) else { continue };
            let added = manifest.each_volume().filter(|(_, new)| {
                new.since > silent_since && new.volume != info.volume && self.can_replace(new)
            });
            // A new volume that has left again is no sign that the silent one will be back, so the question stays open.
            let ranked = added.map(|(new_host, new)| {
                let stays = !self.is_leaving(&new.volume) && !manifest.is_lost(&new_host);
                let is_successor = stays && self.resembles((&host, info), (&new_host, new));
                (is_successor, stays, new.since, new.volume)
            });
            if let Some((is_successor, _, _, added)) = ranked.max() {
                let repairs = is_successor && self.may_repair_without(&host);
                found.insert(info.volume, Replacement { added, repairs });
            }
        }
        found
    }

    /// When the volume was last known to be alive, or the owner confirmed that it stays, in milliseconds since 1970.
    /// `None` unless the volume is silent and still trusted. A drive that was taken to a site of its own is not silent.
    fn trusted_silence(&self, host: &NodeId, info: &VolumeInfo) -> Option<u64> {
        let manifest = self.manifest();
        let credible = |at: &u64| self.now().is_credible(*at);
        let since = if info.absent != 0 && info.last_seen != 0 {
            // `absent` is only when the host noticed. It may have been off for long, or restored from a backup.
            info.absent.min(info.last_seen)
        } else if info.absent != 0 {
            info.absent
        } else {
            // The head covers the time in which this node was off itself: members publish one when they learn of a new volume.
            let head = manifest.get(&Key::Head(*host)).map(|entry| entry.hlc.millis());
            head.filter(credible).unwrap_or(0).max(self.last_answer(host)?)
        };
        let is_trusted = self.counts_within(self.grace(), host)
            && self.is_there_or_trusted(self.grace(), host, info)
            && !self.travels(host, info)
            && !self.is_leaving(&info.volume);
        let kept = manifest.kept_at(&info.volume).map_or(0, |at| at.millis());
        is_trusted.then_some(since.max(kept))
    }

    fn can_replace(&self, info: &VolumeInfo) -> bool {
        self.now().is_credible(info.since) && info.carried_to.is_none()
    }

    /// Whether the new volume is probably meant as the replacement: it is at the same site, or is a vault of the same kind.
    /// Repairing for any other would upload the library again because a friend's NAS was off for a night.
    fn resembles(
        &self,
        (host, info): (&NodeId, &VolumeInfo),
        (new_host, new): (&NodeId, &VolumeInfo),
    ) -> bool {
        let are_vaults = !self.is_studio(host) && !self.is_studio(new_host);
        self.manifest().site_of(info, host) == self.manifest().site_of(new, new_host)
            || are_vaults && info.media == new.media
    }

    /// Only the owner's computers act on the guess, and not before the host has had time to connect.
    fn may_repair_without(&self, host: &NodeId) -> bool {
        let waited = self.presence().away_for(host, self.now()).min(self.presence().awake_for(self.now()));
        self.am_studio() && !self.is_alone() && (self.is_near(host) || waited >= SILENT_AFTER_MS)
    }
}

//! Volumes that have left for good: emptied ones that were unplugged, and those that were given up.

use safelight_proto::id::{NodeId, RollId, VolumeId};
use safelight_proto::record::{Body, Holding, Key, Leaver, Retired, Roll, VolumeInfo};

use crate::manifest::GIVEN_UP;
use crate::node::state::State;

impl State {
    /// Whether `volume` was given up, and has not come back.
    pub fn is_given_up(&self, volume: &VolumeId) -> bool {
        self.manifest().volume(volume).is_some_and(|(_, info)| info.absent == GIVEN_UP)
    }

    /// Whether `volume` is away and nobody waits for it: it was given up, or it was to leave and all that it holds is safe
    /// without it.
    pub fn drive_has_left(&self, volume: &VolumeId) -> bool {
        let Some((host, info)) = self.manifest().volume(volume) else { return false };
        if info.absent == 0 && self.counts(&host) || !self.is_leaving(volume) {
            return false;
        }
        let topology = self.topology();
        let is_all_known = !self.may_hold_unknown_work(volume);
        let is_safe = |roll: &Roll| self.is_dead(&roll.roll) || self.meets(&roll.roll, &topology);
        info.absent == GIVEN_UP || is_all_known && self.rolls_on(volume).all(is_safe)
    }

    /// Whether the library needs nothing of `node` any more: none of its files or drives, and no bucket that it tends.
    pub(super) fn can_go(&self, node: &NodeId) -> bool {
        !self.may_have_backlog(node)
            && self.volumes_that_depend_on(node).all(|volume| {
                self.is_given_up(&volume) || self.is_leaving(&volume) && !self.is_missed(&volume)
            })
    }

    /// The drives of `node`, and the buckets that it hosts.
    pub(crate) fn volumes_that_depend_on(&self, node: &NodeId) -> impl Iterator<Item = VolumeId> {
        let own = self.manifest().each_volume().filter(move |(host, info)| {
            let is_tended = info.bucket.as_ref().is_some_and(|bucket| bucket.tender == *node);
            host == node || is_tended && !self.manifest().is_lost(host)
        });
        own.map(|(_, info)| info.volume)
    }

    /// Whether `node` has yet to confirm that the library has all of its files.
    pub fn may_have_backlog(&self, node: &NodeId) -> bool {
        self.manifest().node(node).is_some_and(|info| info.may_have_backlog)
    }

    /// Whether `volume` has work that the library lacks, or is a bucket that cannot be looked into: another tender may have
    /// written there. One that was still open when it was retired may be deleted afterwards.
    pub fn may_hold_unknown_work(&self, volume: &VolumeId) -> bool {
        let Some((host, info)) = self.manifest().volume(volume) else { return false };
        let Some(bucket) = &info.bucket else { return info.has_strays };
        let retired = [Leaver::Volume(*volume), Leaver::Node(host)]
            .iter()
            .find_map(|what| self.manifest().retired_at(what));
        let is_closed =
            ![0, GIVEN_UP].contains(&info.absent) && retired.is_none_or(|at| info.absent < at.millis());
        info.has_strays || bucket.unknown_bytes > 0 || !self.is_near(&host) || is_closed
    }

    /// Whether a studio was retired in its absence, and has not answered since. It may have taken in cards that nobody knows of.
    pub(super) fn is_retired_unheard(&self, node: &NodeId) -> bool {
        let Some(retired) = self.manifest().retired_at(&Leaver::Node(*node)) else { return false };
        let said = self.manifest().heads().find(|(member, ..)| member == node).map(|(_, at, _)| at.millis());
        self.is_studio(node)
            && !self.is_near(node)
            && said.max(self.last_answer(node)) < Some(retired.millis())
    }

    /// Whether this node's copy of `volume` can yield to the original on `host`, and every roll on it stays readable.
    pub fn can_yield(&self, volume: &VolumeId, host: NodeId) -> bool {
        let is_on_original = |roll: &RollId| {
            let said = self.manifest().get(&Key::Holding(*roll, *volume, host)).map(|entry| &entry.body);
            matches!(said, Some(Body::Holding(holding)) if !holding.held.is_empty())
        };
        self.shards().on(volume).all(|shard| {
            self.is_dead(&shard.roll)
                || is_on_original(&shard.roll)
                || self.manifest().has_enough_on(&shard.roll, |on| on != volume && self.answers(on))
        })
    }

    /// Builds the record that declares a local volume dead: nobody waits for it, or puts anything on it. It stays in
    /// the lists until its owner gives it up.
    pub fn dead_volume_record(&self, volume: &VolumeId) -> Option<Body> {
        let (host, info) = self.manifest().volume(volume)?;
        let dead =
            VolumeInfo { absent: GIVEN_UP, free: 0, site: None, fault: None, last_seen: 0, ..info.clone() };
        (host == self.id() && *info != dead).then_some(Body::from(dead))
    }

    /// The time of the standing record of `volume`, milliseconds since 1970, if that says that it is plugged in.
    pub fn reported_present_at(&self, volume: &VolumeId) -> Option<u64> {
        let (host, info) = self.manifest().volume(volume)?;
        let entry = self.manifest().get(&Key::Volume(*volume, host))?;
        (info.absent == 0).then(|| entry.hlc.millis())
    }

    /// Since when `volume` is missed, milliseconds since 1970, where that is known.
    pub fn missed_since(&self, volume: &VolumeId) -> Option<u64> {
        self.manifest().volume(volume).map(|(_, info)| info.absent).filter(|since| *since > GIVEN_UP)
    }

    /// Builds the records after which nothing on `volume` counts any more, for anybody. Who gives up another's volume
    /// takes it over: what its node said of it then counts no longer. Should it come back, its node says all of it anew.
    pub fn give_up_records(&self, volume: &VolumeId) -> Vec<Body> {
        let Some((_, info)) = self.manifest().volume(volume) else { return Vec::new() };
        let gone = VolumeInfo {
            absent: GIVEN_UP,
            free: 0,
            site: None,
            bucket: None,
            fault: None,
            last_seen: 0,
            same_drive_as: Default::default(),
            ..info.clone()
        };
        let retired = Retired { what: Leaver::Volume(*volume), retired: true };
        let holds = |roll: &RollId| {
            let said = self.manifest().get(&Key::Holding(*roll, *volume, self.id())).map(|entry| &entry.body);
            matches!(said, Some(Body::Holding(holding)) if !holding.held.is_empty())
        };
        let rolls = self.manifest().rolls().map(|(roll, _)| roll.roll).filter(holds);
        let nothing = |roll| Body::Holding(Holding { roll, volume: *volume, held: Default::default() });
        [Body::from(gone), Body::Retired(retired)].into_iter().chain(rolls.map(nothing)).collect()
    }
}

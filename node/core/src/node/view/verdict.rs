//! The status of a shoot as shown to people: its verdict, whether it is readable now, and the next step.
//!
//! Verdicts rest on the drives that are expected back ([`State::judged`]), but no grace time makes a shoot safe that cannot
//! be rebuilt from what answers now, nor any while nobody answers at all.

use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::id::{NodeId, VolumeId};
use safelight_proto::vocabulary::Rule;

use crate::node::state::State;
use crate::place::VolumeView;
use crate::place::{
    Holding, Journey, Judgement, LossRates, Remedy, RollView, Topology, UnexplainedLaptop, Verdict, evaluate,
    judge,
};

/// Rolls that are asked whether they can be bettered: they mostly stand alike, and each question takes a plan.
const LOOKED_AT: usize = 16;

/// The drives as this node sees them at one moment.
#[derive(Debug)]
pub struct VisibleDrives {
    /// The drives that verdicts rest on.
    pub judged: Topology,
    /// The drives that are reachable now.
    pub answering: Topology,
    /// The drives by which a card may be formatted.
    pub lately: Topology,
    /// Where nobody answers: the drives that were there when somebody last did.
    last: Option<Topology>,
}

impl VisibleDrives {
    /// Whether both see the same drives in the same way, whatever room they have. Then what is safe by one is so by the other.
    pub fn is_like(&self, other: &Self) -> bool {
        let bare = |topology: &Topology| -> Vec<VolumeView> {
            topology.volumes().iter().map(|view| VolumeView { free: 0, used: 0, ..view.clone() }).collect()
        };
        let all = |of: &Self| {
            [Some(&of.judged), Some(&of.answering), Some(&of.lately), of.last.as_ref()]
                .map(|one| one.map(bare))
        };
        all(self) == all(other)
    }
}

/// One shoot, as a person is told of it.
#[derive(Debug, Clone)]
pub struct Finding {
    /// The verdict, with reason and remedy.
    pub judgement: Judgement,
    /// Can be rebuilt from the drives that are reachable now.
    pub readable_now: bool,
    /// Safe even if the silent nodes never come back.
    pub safe_without_silent: bool,
    /// The rule is met by drives that stay and answered lately: a card with these photos may be formatted.
    pub may_format: bool,
    /// Nobody answers now, and it was safe when somebody last did.
    pub was_safe: bool,
}

impl Finding {
    /// Whether it is at risk for want of drives or room, so that [`State::remedy_for`] knows what helps.
    pub fn lacks_room(&self) -> bool {
        self.judgement.verdict == Verdict::AtRisk && self.judgement.remedy.is_none()
    }
}

/// Something that has to be switched on or plugged in.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Missing {
    Drive(VolumeId),
    Node(NodeId),
}

impl State {
    /// Snapshots the drives, to assess any number of shoots.
    pub fn visible_drives(&self) -> VisibleDrives {
        VisibleDrives {
            judged: self.judged(),
            answering: self.answering(),
            lately: self.without_leaving(&self.answered_lately()),
            last: self.is_alone().then(|| self.answered_last()),
        }
    }

    /// The same for a card, whose verdict rests on no drive that is leaving.
    pub fn staying_drives(&self) -> VisibleDrives {
        let all = self.visible_drives();
        VisibleDrives { judged: self.without_leaving(&all.judged), ..all }
    }

    /// `sight`, in which no card may be formatted by the drives at `hosts`. Drives that were taken elsewhere still count.
    pub fn doubting(&self, sight: VisibleDrives, hosts: &BTreeSet<NodeId>) -> VisibleDrives {
        let counts = |view: &&VolumeView| {
            self.manifest()
                .volume(&view.id)
                .is_some_and(|(host, info)| info.absent != 0 || !hosts.contains(&host))
        };
        VisibleDrives {
            lately: Topology::new(sight.lately.volumes().iter().filter(counts).cloned()),
            ..sight
        }
    }

    /// Assesses the shoot `name` (none where names cannot be read), by its rolls and all they refer to.
    pub fn find(
        &self,
        sight: &VisibleDrives,
        rule: &Rule,
        name: Option<&str>,
        rolls: &[RollView],
    ) -> Finding {
        let now = evaluate(&sight.answering, rule, rolls);
        let mut judgement = self.judge(&sight.judged, rule, name, rolls);
        if judgement.verdict != Verdict::Lost && !now.readable {
            let shoot = name.unwrap_or("this shoot");
            judgement.verdict = Verdict::AtRisk;
            judgement.reason =
                format!("{shoot} cannot be read now, because too many of its drives are offline.");
            judgement.remedy = Some(Remedy::TurnOn(self.to_bring_back(rolls)));
        } else if judgement.verdict == Verdict::Safe && sight.last.is_some() {
            judgement.verdict = Verdict::CatchingUp;
            judgement.reason =
                "It was safe when another computer was last online. Safelight cannot confirm that until one \
                 connects again."
                    .into();
        }
        if matches!(judgement.verdict, Verdict::AtRisk | Verdict::Lost) {
            judgement.remedy = self.fault_to_fix(rolls).or(judgement.remedy);
        }
        let met = |topology: &Topology| {
            let standing = evaluate(topology, rule, rolls);
            standing.readable && standing.met()
        };
        Finding {
            may_format: judgement.verdict == Verdict::Safe && met(&sight.lately),
            was_safe: sight.last.as_ref().is_some_and(met),
            safe_without_silent: now.readable && now.met(),
            readable_now: now.readable,
            judgement,
        }
    }

    /// The verdict by the drives of `topology`, with what only a node knows: what moves, and where drives belong.
    fn judge(&self, topology: &Topology, rule: &Rule, name: Option<&str>, rolls: &[RollView]) -> Judgement {
        let judged = |topology: &Topology| judge(topology, rule, &LossRates::default(), name, rolls);
        let mut judgement = judged(topology);
        if judgement.verdict == Verdict::AtRisk {
            let is_enough =
                |drives: &Topology| matches!(judged(drives).verdict, Verdict::Safe | Verdict::CatchingUp);
            let journeys = self.at_their_places(topology).filter(|(there, _)| is_enough(there));
            let carry = journeys.map(|(_, journeys)| Remedy::Carry(journeys));
            let explain = || {
                let laptops = self.with_laptops_at_home(topology).filter(|(at_home, _)| is_enough(at_home));
                laptops.map(|(_, laptops)| Remedy::Explain(laptops))
            };
            judgement.remedy = carry.or_else(explain).or(judgement.remedy);
        }
        if judgement.verdict == Verdict::CatchingUp && self.is_stuck(rolls) {
            judgement.verdict = Verdict::AtRisk;
            judgement.remedy = Some(self.way_out(rolls));
        }
        judgement
    }

    /// Catching up means that something is under way, or about to be: shards that travel, or a roll that its caretaker can
    /// still better. Where neither is so, saying that it is at risk is the honest verdict.
    fn is_stuck(&self, rolls: &[RollView]) -> bool {
        let under_way = || self.pending(rolls.iter().map(|roll| roll.roll)).values().any(|bytes| *bytes > 0);
        let short = || rolls.iter().filter(|roll| self.falls_short(&roll.roll)).take(LOOKED_AT);
        let betterable = || short().any(|roll| self.can_be_improved(&roll.roll));
        !under_way() && !betterable()
    }

    /// What to do for a shoot that is stuck.
    fn way_out(&self, rolls: &[RollView]) -> Remedy {
        if let Some(roll) = rolls.iter().find(|roll| self.waits_for_acceptance(&roll.roll)) {
            let vault =
                self.manifest().taken_in_by(&roll.roll).map_or_else(String::new, |id| self.name_of(&id));
            return Remedy::Accept { vault };
        }
        let mut short = rolls.iter().filter(|roll| self.falls_short(&roll.roll)).take(LOOKED_AT);
        if short.any(|roll| self.waits_for_a_studio(&roll.roll)) {
            return Remedy::StartStudio;
        }
        if let Some((_, journeys)) = self.after_seeding(self.pool().all())
            && rolls.iter().any(|roll| self.waits_for_seeding(&roll.roll, self.pool()))
        {
            return Remedy::Carry(journeys);
        }
        let absent = self
            .awaited_volumes()
            .filter(|(host, _)| self.is_near(host))
            .map(|(_, info)| self.drive_name(&info.volume));
        Remedy::Await(self.silent().map(|id| self.name_of(&id)).chain(absent).collect())
    }

    /// The fewest computers and drives, as far as can be told, that make all of `rolls` readable when they are there again.
    fn to_bring_back(&self, rolls: &[RollView]) -> BTreeSet<String> {
        type Codings = BTreeSet<(u8, Vec<Holding>)>;
        let codings = |roll: &RollView| roll.codings.iter().map(|c| (c.k, c.holdings.clone())).collect();
        let alike: BTreeSet<Codings> = rolls.iter().map(codings).collect();
        let mut missing: BTreeMap<Missing, BTreeSet<VolumeId>> = BTreeMap::new();
        let held = alike.iter().flatten().flat_map(|(_, held)| held).map(|holding| holding.volume);
        for volume in held.collect::<BTreeSet<_>>() {
            match self.manifest().host_of(&volume) {
                Some(_) if self.answers(&volume) => {}
                Some(host) if self.is_near(&host) => {
                    drop(missing.insert(Missing::Drive(volume), [volume].into()))
                }
                Some(host) => drop(missing.entry(Missing::Node(host)).or_default().insert(volume)),
                None => {}
            }
        }
        let readable_without = |left_out: &BTreeSet<Missing>| {
            let away: BTreeSet<VolumeId> =
                left_out.iter().flat_map(|missing_one| &missing[missing_one]).copied().collect();
            let enough = |(k, held): &(u8, Vec<Holding>)| {
                let there = held.iter().filter(|holding| !away.contains(&holding.volume));
                there.map(|holding| holding.index).collect::<BTreeSet<_>>().len() >= usize::from(*k)
            };
            alike.iter().all(|codings| codings.iter().any(enough))
        };
        let mut left_out = BTreeSet::new();
        // Who was given up or has never answered is the last to hope for. After a recovery nobody has, and what was lost is a studio.
        let mut order: Vec<Missing> = missing.keys().copied().collect();
        order.sort_by_key(|one| match one {
            Missing::Node(id) if self.counts(id) => (true, self.has_answered(id), !self.is_studio(id)),
            Missing::Drive(id) => (!self.is_given_up(id), false, true),
            Missing::Node(_) => (false, false, false),
        });
        for one in order {
            left_out.insert(one);
            if !readable_without(&left_out) {
                left_out.remove(&one);
            }
        }
        let is_given_up = |one: &Missing| matches!(one, Missing::Node(id) if self.manifest().is_lost(id));
        let needed = missing.keys().filter(|one| !left_out.contains(one) && !is_given_up(one));
        needed.map(|one| self.name_of_missing(one)).collect()
    }

    fn name_of_missing(&self, missing: &Missing) -> String {
        match missing {
            Missing::Node(id) => self.name_of(id),
            Missing::Drive(id) => self.drive_name(id),
        }
    }

    /// The topology as it is once the owner has said that her laptops stay at their own sites. `None` if no laptop is in question.
    fn with_laptops_at_home(&self, topology: &Topology) -> Option<(Topology, Vec<UnexplainedLaptop>)> {
        let mut laptops = self.unexplained_laptops();
        laptops.retain(|id, _| topology.volumes().iter().any(|view| view.node == *id));
        if laptops.is_empty() {
            return None;
        }
        let volumes = topology.volumes().iter().cloned().map(|mut view| {
            if let Some(laptop) = laptops.get(&view.node) {
                view.also_at.retain(|site| !laptop.sites.contains(site));
            }
            view
        });
        Some((Topology::new(volumes), laptops.into_values().collect()))
    }

    /// The topology as it is once every machine that is filled elsewhere, and every drive that belongs elsewhere while it is
    /// unplugged, has been taken to its place, with what to do for that; nothing where all of them are there.
    pub(crate) fn at_their_places(&self, topology: &Topology) -> Option<(Topology, BTreeSet<Journey>)> {
        let mut journeys = BTreeSet::new();
        let volumes = topology.volumes().iter().map(|view| {
            let mut view = view.clone();
            if let Some(site) = self.manifest().volume(&view.id).and_then(|(_, volume)| volume.site.clone()) {
                if site != view.site {
                    journeys.insert(Journey::Drive { name: view.name.clone(), to: site.clone() });
                    // There it shares its host's fate no longer, and nothing more comes to it.
                    (view.site, view.host, view.free) = (site, None, 0);
                    view.also_at.clear();
                }
            } else if self.manifest().seeding_at(&view.node).is_some()
                && let Some(member) = self.manifest().members().get(&view.node)
            {
                journeys
                    .insert(Journey::Computer { name: self.name_of(&view.node), to: member.site.clone() });
                view.site = member.site.clone();
                view.also_at.clear();
            }
            view
        });
        let there = Topology::new(volumes.collect::<Vec<_>>());
        (!journeys.is_empty()).then_some((there, journeys))
    }
}

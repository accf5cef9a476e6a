//! The planner: from a topology and a rule to a code and a volume for every shard.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use safelight_proto::id::VolumeId;
use safelight_proto::vocabulary::{Rule, Site};

use super::bind::{Budget, Drives, Ground, Spot, bind, by_room, told_apart};
use super::copies::{OnUnits, Search, Sets, Whole};
use super::loss::{LossRates, yearly_loss};
use super::shape::{Clauses, Code, Kind, Pattern, Shape, patterns, shapes};
use super::{MAX_K, MAX_N, Plan, PlanError, Reached, Topology, shard_room};

/// Equally ranked shapes that are bound and compared for balance; the best ranked come first anyhow.
const MAX_TIES: usize = 16;

/// Plans rolls over one topology under one rule. Built once, then asked for every roll: what depends on the topology
/// alone is searched once. [`Planner::take`] uses up the room of a plan.
pub struct Planner {
    topology: Topology,
    rule: Rule,
    rates: LossRates,
    patterns: Arc<[Pattern]>,
    kinds: Vec<Kind>,
    /// The place's kind, by place.
    kind_of: Vec<usize>,
    /// Free bytes of the roomiest volume, by unit; and that volume.
    free: Vec<u64>,
    volume: Vec<VolumeId>,
    /// Units as shards are handed out: the origin's first, then own sites, then the others.
    order: Vec<usize>,
    shapes: BTreeMap<(Clauses, Ask, usize), Vec<Shape>>,
    /// What was found for the last pattern of room, by unit and k.
    last: Option<(Vec<u8>, Option<Found>)>,
    /// Nothing less than the rule is looked for.
    strict: bool,
    /// Of a `full` rule: the sets of drives that hold a copy of the shoot each, and its rolls so far.
    sets: Sets,
    shoot: Vec<OnUnits>,
}

/// Which codes are looked at.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Ask {
    /// Every code, by storage class.
    Cheapest,
    /// Whatever the budget allows, at once.
    Budget,
    /// No rule to be met: as far as C times the data, by storage class.
    AtMost,
}

/// The first shape of the best rank that fits.
#[derive(Debug, Clone, Copy)]
struct Found {
    clauses: Clauses,
    ask: Ask,
    group: usize,
    start: usize,
}

impl Planner {
    /// A planner for rolls whose bytes are now at `origin`.
    pub fn new(topology: &Topology, rule: Rule, rates: &LossRates, origin: Option<&Site>) -> Self {
        let origin = origin.and_then(|site| topology.place_of_site(site));
        let units = topology.units();
        let mut kinds: Vec<Kind> = Vec::new();
        let mut kind_of = Vec::new();
        let mut roomy = vec![0; topology.places().len()];
        for (at, unit) in units.iter().enumerate() {
            roomy[unit.place] += usize::from(topology.roomiest(at).free > 0);
        }
        for (place, view) in topology.places().iter().enumerate() {
            let (own, here) = (view.own, origin == Some(place));
            let kind = kinds.iter().position(|k| k.own == own && k.origin == here).unwrap_or(kinds.len());
            if kind == kinds.len() {
                kinds.push(Kind { own, origin: here, drives: Vec::new() });
            }
            kinds[kind].drives.push(roomy[place]);
            kind_of.push(kind);
        }
        kinds.iter_mut().for_each(|kind| kind.drives.sort_unstable_by(|a, b| b.cmp(a)));
        let roomiest: Vec<_> = (0..units.len()).map(|unit| topology.roomiest(unit)).collect();
        let mut order: Vec<usize> = (0..units.len()).collect();
        order.sort_by_key(|unit| {
            let kind = &kinds[kind_of[units[*unit].place]];
            (!kind.origin, !kind.own)
        });
        Self {
            rule,
            rates: *rates,
            patterns: patterns(rates),
            kinds,
            kind_of,
            free: roomiest.iter().map(|volume| volume.free).collect(),
            volume: roomiest.iter().map(|volume| volume.id).collect(),
            order,
            shapes: BTreeMap::new(),
            last: None,
            strict: false,
            sets: Sets::new(),
            shoot: Vec::new(),
            topology: topology.clone(),
        }
    }

    /// Plans for a shoot that has these rolls: the literal copies of a `full` rule go where theirs are.
    pub fn beside(mut self, rolls: &[Whole]) -> Self {
        self.shoot = rolls.iter().map(|roll| OnUnits::new(&self.topology, roll)).collect();
        self
    }

    /// Makes planning fail where the rule cannot be met, instead of returning a weaker plan.
    pub fn strictly(mut self) -> Self {
        self.strict = true;
        self
    }

    /// The best layout for a roll of `sealed_len` bytes. Uses no room: see [`Planner::take`].
    ///
    /// Where there is no room for the literal copies of a `full` rule, the roll is at least to survive what that rule names.
    pub fn plan(&mut self, sealed_len: u64) -> Result<Plan, PlanError> {
        if self.rule.full {
            match self.plan_copies(sealed_len) {
                Some(plan) => return Ok(plan),
                None if self.strict => return Err(self.no_room(sealed_len)),
                None => {}
            }
        }
        let room = self.room_pattern(sealed_len);
        let known = self.last.take().filter(|(known, _)| *known == room).map(|(_, found)| found);
        let mut found = known.unwrap_or_else(|| self.search(sealed_len));
        let mut plan = found.and_then(|found| self.most_balanced(found, sealed_len));
        if plan.is_none() && known.is_some() {
            // The order of the drives may have changed since, and a search that just fitted its budget not fit now.
            found = self.search(sealed_len);
            plan = found.and_then(|found| self.most_balanced(found, sealed_len));
        }
        self.last = Some((room, found));
        let plan = plan.ok_or_else(|| self.no_room(sealed_len))?;
        Ok(Plan { meets: plan.meets && !self.rule.full, ..plan })
    }

    /// Uses the room that `plan` takes. Volumes on one drive are taken to share it.
    pub fn take(&mut self, plan: &Plan) {
        let units: Vec<usize> = plan.assignment.iter().filter_map(|id| self.topology.unit_of(*id)).collect();
        for unit in &units {
            self.free[*unit] = self.free[*unit].saturating_sub(plan.shard_bytes);
        }
        if self.rule.full && plan.meets {
            let on = units.into_iter().map(|unit| (unit, self.volume[unit])).collect();
            self.shoot.push(OnUnits { shard: plan.shard_bytes, on });
        }
    }

    /// How many shards of each k fit on each unit, as far as it matters: plans depend on room only through this.
    fn room_pattern(&self, sealed_len: u64) -> Vec<u8> {
        let mut fits = Vec::with_capacity(self.free.len() * usize::from(MAX_K));
        for k in 1..=MAX_K {
            let shard = shard_room(sealed_len, k);
            fits.extend(self.free.iter().map(|free| (free / shard).min(u64::from(MAX_N)) as u8));
        }
        fits
    }

    /// The rule within the budget, the rule at any price, then ever less of it: off-site is given up last, media
    /// first.
    fn search(&mut self, sealed_len: u64) -> Option<Found> {
        let rule = self.rule;
        let whole = Clauses { copies: rule.copies, media: rule.media, offsite: rule.offsite };
        if rule.spend.is_some()
            && let Some(found) = self.first_fit(whole, Ask::Budget, sealed_len)
        {
            return Some(found);
        }
        if let Some(found) = self.first_fit(whole, Ask::Cheapest, sealed_len) {
            return Some(found);
        }
        if self.strict {
            return None;
        }
        for offsite in (0..=rule.offsite).rev() {
            for copies in (1..=rule.copies).rev() {
                for media in (1..=rule.media).rev() {
                    let less = Clauses { copies, media, offsite };
                    if let Some(found) = self.first_fit(less, Ask::AtMost, sealed_len) {
                        return Some(found);
                    }
                }
            }
        }
        None
    }

    /// The best ranked shape for which there are drives.
    fn first_fit(&mut self, clauses: Clauses, ask: Ask, sealed_len: u64) -> Option<Found> {
        let mut budget = Budget::new();
        let all = self.drives();
        let drives: Vec<Drives> = (1..=MAX_K).map(|k| all.told_apart(shard_room(sealed_len, k))).collect();
        let endless = told_apart(&self.ground(|_| Some(u64::MAX)), 1);
        for (group, codes) in self.groups(ask).into_iter().enumerate() {
            let key = (clauses, ask, group);
            let possible: BTreeSet<Code> =
                codes.iter().copied().filter(|code| self.is_possible(*code, clauses, sealed_len)).collect();
            if possible.is_empty() {
                continue;
            }
            if !self.shapes.contains_key(&key) {
                let shapes = self.shapes_of(&codes, clauses, ask);
                self.shapes.insert(key, shapes);
            }
            let (patterns, media) = (&self.patterns, clauses.media);
            let shapes = self.shapes.get_mut(&key)?;
            // Shapes that no room in the world would fit are met once.
            let (mut fit, mut never) = (None, BTreeSet::new());
            for (at, shape) in shapes.iter().enumerate() {
                if !possible.contains(&shape.code) {
                    continue;
                }
                let shard = shard_room(sealed_len, shape.code.k);
                let drives = &drives[usize::from(shape.code.k) - 1];
                if drives.bind(&self.topology, shape, patterns, clauses, shard, &mut budget).is_some() {
                    fit = Some(at);
                    break;
                }
                if bind(shape, patterns, &endless, media, 1, &mut budget).is_none() {
                    never.insert(at);
                }
            }
            let mut at = 0..;
            shapes.retain(|_| !at.next().is_some_and(|at| never.contains(&at)));
            if let Some(fit) = fit {
                return Some(Found { clauses, ask, group, start: fit - never.len() });
            }
        }
        None
    }

    /// Quick: whether there are drives, media and places enough for `code` however the shards lie, and room for all
    /// of them.
    fn is_possible(&self, code: Code, clauses: Clauses, sealed_len: u64) -> bool {
        let (shard, units) = (shard_room(sealed_len, code.k), self.topology.units());
        let roomy = || (0..units.len()).filter(|unit| self.free[*unit] >= shard);
        let media = || roomy().map(|unit| units[unit].media.first()).collect::<BTreeSet<_>>().len();
        let places = || roomy().map(|unit| units[unit].place).collect::<BTreeSet<_>>().len();
        let most = if clauses.copies > 1 { code.spare() } else { code.n };
        let fit: u64 = roomy().map(|unit| (self.free[unit] / shard).min(u64::from(most))).sum();
        fit >= u64::from(code.n)
            && code.can_lose(clauses.copies.saturating_sub(1), roomy().count())
            && code.can_lose(clauses.media.saturating_sub(1), media())
            && code.can_lose(clauses.offsite, places())
    }

    /// The codes to look at, group after group.
    fn groups(&self, ask: Ask) -> Vec<Vec<Code>> {
        let copies = u32::from(self.rule.copies);
        let budget = match ask {
            Ask::Cheapest => u32::MAX,
            Ask::Budget => self.rule.spend.unwrap_or(0),
            Ask::AtMost => copies * 100,
        };
        let mut groups: BTreeMap<u16, Vec<Code>> = BTreeMap::new();
        for code in Code::all().filter(|code| code.within(budget)) {
            // One more shard breaks no clause and adds no loss, so a budget is best spent whole: the largest n of
            // every k at first, then one less, as room may demand.
            let below_most =
                || (code.n..MAX_N).take_while(|n| Code { n: n + 1, ..code }.within(budget)).count();
            let group = if ask == Ask::Budget { below_most() as u16 } else { code.class() };
            groups.entry(group).or_default().push(code);
        }
        groups.into_values().collect()
    }

    fn shapes_of(&self, codes: &[Code], clauses: Clauses, ask: Ask) -> Vec<Shape> {
        let mut found = Vec::new();
        for code in codes {
            shapes(*code, clauses, &self.kinds, &self.patterns, ask == Ask::Budget, &mut found);
        }
        found.sort_by_key(|shape| (shape.rank, shape.code));
        found
    }

    fn drives(&self) -> Drives {
        Drives::new(&self.topology, |chosen| self.ground(|unit| chosen(unit).then_some(self.free[unit])))
    }

    /// The places by kind, with the units for which `free` gives the room.
    fn ground(&self, free: impl Fn(usize) -> Option<u64>) -> Ground {
        let mut members: Vec<Vec<_>> = vec![Vec::new(); self.kind_of.len()];
        for (unit, view) in self.topology.units().iter().enumerate() {
            if let Some(free) = free(unit).filter(|_| self.free[unit] > 0) {
                members[view.place].push((unit, view.media, free));
            }
        }
        let mut ground: Ground = vec![Vec::new(); self.kinds.len()];
        for (place, units) in members.into_iter().enumerate() {
            ground[self.kind_of[place]].push(Spot::new(units));
        }
        ground.into_iter().map(by_room).collect()
    }

    /// Of the equally ranked shapes the one whose fullest drive keeps most room; then the lowest volumes.
    fn most_balanced(&self, found: Found, sealed_len: u64) -> Option<Plan> {
        let shapes = &self.shapes[&(found.clauses, found.ask, found.group)][found.start..];
        let drives = self.drives();
        let first = shapes.first()?;
        let ties = shapes.iter().take_while(|shape| shape.rank == first.rank).take(MAX_TIES);
        let bound = ties.enumerate().filter_map(|(at, shape)| {
            let shard = shard_room(sealed_len, shape.code.k);
            let drives = drives.told_apart(shard);
            let mut budget = if at == 0 { Budget::new() } else { Budget::small() };
            let mut counts =
                drives.bind(&self.topology, shape, &self.patterns, found.clauses, shard, &mut budget)?;
            counts.sort_unstable();
            let left = counts.iter().map(|(unit, count)| self.free[*unit] - shard * u64::from(*count)).min();
            Some((std::cmp::Reverse(left), shape.code, counts, shape.loss))
        });
        let (_, code, counts, loss) = bound.min_by(|a, b| (&a.0, a.1, &a.2).cmp(&(&b.0, b.1, &b.2)))?;
        let Clauses { copies, media, offsite } = found.clauses;
        let assignment = self.hand_out(&counts);
        Some(Plan {
            k: code.k,
            n: code.n,
            assignment,
            meets: found.ask != Ask::AtMost,
            reached: Reached { copies, media, offsite },
            yearly_loss: loss,
            shard_bytes: shard_room(sealed_len, code.k),
        })
    }

    fn hand_out(&self, counts: &[(usize, u8)]) -> Vec<VolumeId> {
        let counts: BTreeMap<usize, u8> = counts.iter().copied().collect();
        let on = |unit: &usize| usize::from(counts.get(unit).copied().unwrap_or(0));
        self.order.iter().flat_map(|unit| vec![self.volume[*unit]; on(unit)]).collect()
    }

    /// One literal copy in each set of the shoot; in other sets than before where these have no room for one more, and all of
    /// the shoot goes there.
    fn plan_copies(&mut self, sealed_len: u64) -> Option<Plan> {
        let (search, roll) =
            (Search { topology: &self.topology, rule: &self.rule }, OnUnits::nowhere(sealed_len));
        let next = if self.sets.is_empty() { None } else { search.next(&mut self.sets, &self.free, &roll) };
        let chosen = match next {
            Some(chosen) => chosen,
            None => {
                let (mut rolls, mut free) = (self.shoot.clone(), self.free.clone());
                if self.strict {
                    // Nothing of a question is written yet: all of the shoot may go elsewhere.
                    for roll in &mut rolls {
                        let on = std::mem::take(&mut roll.on);
                        on.into_keys().for_each(|unit| free[unit] = free[unit].saturating_add(roll.shard));
                    }
                }
                rolls.push(roll);
                let (sets, mut all) = search.choose(&free, &rolls)?;
                let chosen = all.pop()?;
                if self.strict {
                    rolls.pop();
                    for (roll, units) in rolls.iter_mut().zip(all) {
                        units.iter().for_each(|unit| free[*unit] = free[*unit].saturating_sub(roll.shard));
                        roll.on = units.into_iter().map(|unit| (unit, self.volume[unit])).collect();
                    }
                    (self.shoot, self.free) = (rolls, free);
                }
                self.sets = sets;
                chosen
            }
        };
        let counts: Vec<_> = chosen.iter().map(|unit| (*unit, 1)).collect();
        let assignment = self.hand_out(&counts);
        Some(Plan {
            k: 1,
            n: chosen.len() as u8,
            yearly_loss: yearly_loss(&self.topology, &self.rates, 1, &assignment),
            assignment,
            meets: true,
            reached: Reached { copies: self.rule.copies, media: self.rule.media, offsite: self.rule.offsite },
            shard_bytes: shard_room(sealed_len, 1),
        })
    }

    fn no_room(&self, sealed_len: u64) -> PlanError {
        let needed = shard_room(sealed_len, 1);
        match self.free.iter().max() {
            Some(roomiest) if *roomiest > 0 => PlanError::NoRoom { needed, roomiest: *roomiest },
            _ => PlanError::NoVolumes { needed },
        }
    }
}

//! The verdicts of all shoots, kept up to date: a shoot is judged again when a record bears on one of its rolls, while anything of it
//! is under way, and when a drive comes or goes. None is kept by the clock.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

use safelight_common::Notice;
use safelight_core::manifest::Standing;
use safelight_core::node::{Finding, Node, VisibleDrives};
use safelight_core::place::{Exposure, Risks, Topology, Verdict};
use safelight_engine::Engine;
use safelight_engine::names::{Names, normal_name};
use safelight_library::browse::index;
use safelight_library::originals::verdict::{Judge, names_of};
use safelight_library::pending::is_arriving;
use safelight_library::remedy::cheapest;
use safelight_library::risk::{self, RiskDoc};
use safelight_library::shoots::{ShootDoc, ShootView, all_shoots, shoots_among};
use safelight_proto::id::{RollId, ShootId, VolumeId};
use safelight_proto::vocabulary::Rule;

/// A shoot's normal name, or its id where that cannot be read. Shoots are listed in this order.
type Key = (Option<String>, Option<ShootId>);

#[derive(Default)]
pub struct Board {
    basis: Option<Basis>,
    rows: BTreeMap<Key, Row>,
    loads: HashMap<RollId, Load>,
    /// What helps the shoots that lack room, by their rule, as far as it was asked for since anything changed.
    remedies: BTreeMap<Rule, Option<Notice>>,
}

/// What the rows were judged by.
struct Basis {
    serial: u64,
    renames: u64,
    sight: VisibleDrives,
    counting: Vec<VolumeId>,
}

/// One shoot.
pub struct Row {
    /// Without its risk, and without a remedy where it lacks room.
    pub document: Arc<ShootDoc>,
    /// What its index is called in the cache.
    pub index: Arc<str>,
    pub standing: Standing,
    /// By its shards alone.
    was_safe: bool,
    ids: Vec<ShootId>,
    rule: Rule,
    /// Its own, and those that they refer to.
    rolls: Vec<RollId>,
    exposure: Exposure,
    holds: Holds,
}

/// How long a row holds while its rolls and the drives stay as they are.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Holds {
    Always,
    /// The shoot lacks room.
    UntilRoomChanges,
    /// Something of it is under way, or waits for somebody.
    Never {
        lacks_room: bool,
    },
}

/// The room that one roll takes.
struct Load {
    held: Box<[(VolumeId, u64)]>,
    /// Nothing for one that is to go.
    exposure: Option<Exposure>,
}

pub fn key_of(shoot: &ShootView) -> Key {
    (shoot.name.as_deref().map(normal_name), shoot.ids.first().copied().filter(|_| shoot.name.is_none()))
}

impl Board {
    /// Catches up with the core, and gives the drives that all rows now go by.
    pub fn update(&mut self, node: &Node, names: &Names) -> VisibleDrives {
        let counting = node.topology().volumes().iter().map(|view| view.id).collect();
        let now =
            Basis { serial: node.serial(), renames: names.version(), sight: node.visible_drives(), counting };
        let before = self.basis.take().filter(|before| {
            (before.renames, &before.counting) == (now.renames, &now.counting)
                && before.sight.is_like(&now.sight)
        });
        let shoots = match before.and_then(|before| Some((node.changed_since(before.serial)?, before))) {
            Some((changed, before)) => {
                changed.iter().for_each(|roll| self.weigh(node, &now.sight, *roll));
                self.take_outdated(
                    node,
                    names,
                    &changed,
                    before.sight.judged.volumes() != now.sight.judged.volumes(),
                )
            }
            None => {
                *self = Self::default();
                node.manifest().rolls().for_each(|(roll, _)| self.weigh(node, &now.sight, roll.roll));
                all_shoots(node, names)
            }
        };
        if !shoots.is_empty() {
            let unread = names.unread(node.manifest());
            // Sizes come from catalogs, which no record tells of.
            let is_measured = |shoot: &ShootView| {
                !node.can_read()
                    || shoot.rolls.iter().all(|roll| {
                        node.manifest().body(&roll.roll).is_some_and(|said| names.is_exact(said))
                            && !unread.contains_key(&roll.roll)
                    })
            };
            self.rows.extend(
                shoots
                    .iter()
                    .map(|shoot| (key_of(shoot), Row::of(node, &now.sight, shoot, is_measured(shoot)))),
            );
            self.remedies.clear();
        }
        self.basis = Some(now);
        node.visible_drives()
    }

    fn weigh(&mut self, node: &Node, sight: &VisibleDrives, roll: RollId) {
        let Some(body) = node.manifest().body(&roll) else { return drop(self.loads.remove(&roll)) };
        let exposure =
            (!node.is_dead(&roll)).then(|| Exposure::load_of(&sight.judged, &[node.roll_view(body)]));
        self.loads.insert(roll, Load { held: node.held_bytes(&roll).into(), exposure });
    }

    /// Removes the rows that may not hold any more, and gives their shoots as they are now, and the new ones.
    fn take_outdated(
        &mut self,
        node: &Node,
        names: &Names,
        changed: &BTreeSet<RollId>,
        has_other_room: bool,
    ) -> Vec<ShootView> {
        let manifest = node.manifest();
        let shown =
            changed.iter().filter_map(|roll| manifest.body(roll)).filter(|roll| manifest.is_shown(roll));
        let touched = shoots_among(node, names, shown);
        let (keys, mut ids): (BTreeSet<Key>, BTreeSet<ShootId>) =
            (touched.iter().map(key_of).collect(), touched.into_iter().flat_map(|shoot| shoot.ids).collect());
        let is_outdated = |key: &Key, row: &mut Row| {
            let holds =
                row.holds == Holds::Always || (row.holds == Holds::UntilRoomChanges && !has_other_room);
            !holds || keys.contains(key) || row.rolls.iter().any(|roll| changed.contains(roll))
        };
        let outdated: Vec<ShootId> =
            self.rows.extract_if(.., is_outdated).flat_map(|(_, row)| row.ids).collect();
        if !outdated.is_empty() {
            self.remedies.clear();
        }
        ids.extend(outdated);
        let mut rolls: Vec<_> =
            ids.iter().flat_map(|id| manifest.rolls_of(*id)).filter(|roll| manifest.is_shown(roll)).collect();
        rolls.sort_by_key(|roll| roll.roll);
        shoots_among(node, names, rolls.into_iter())
    }

    pub fn rows(&self) -> impl Iterator<Item = &Row> {
        self.rows.values()
    }

    pub fn row(&self, shoot: &ShootView) -> Option<&Row> {
        self.rows.get(&key_of(shoot))
    }

    /// Bytes of shards on each volume, by the holdings.
    pub fn used(&self) -> BTreeMap<VolumeId, u64> {
        let mut used = BTreeMap::<_, u64>::new();
        for (volume, bytes) in self.loads.values().flat_map(|load| &load.held) {
            let sum = used.entry(*volume).or_default();
            *sum = sum.saturating_add(*bytes);
        }
        used
    }

    /// The volumes with shards of a shoot, once for each roll.
    pub fn holders(&self, row: &Row) -> impl Iterator<Item = VolumeId> {
        row.rolls
            .iter()
            .filter_map(|roll| self.loads.get(roll))
            .flat_map(|load| &load.held)
            .map(|(volume, _)| *volume)
    }

    /// See [`Manifest::standing`](safelight_core::manifest::Manifest::standing).
    pub fn standing(&self) -> Standing {
        let all = || self.rows().map(|row| row.standing);
        Standing {
            rolls: all().map(|one| one.rolls).sum(),
            files: all().map(|one| one.files).sum(),
            oldest: all().map(|one| one.oldest).min().unwrap_or_default(),
            newest: all().map(|one| one.newest).max().unwrap_or_default(),
        }
    }

    /// Finds what helps the shoots that lack room: one drive for all of them, rather than one for each.
    pub fn find_remedies(&mut self, node: &Node, engine: &Engine, sight: &VisibleDrives) {
        let lacking = || self.rows.values().filter(|row| row.lacks_room());
        for rule in lacking().map(|row| row.rule).collect::<BTreeSet<_>>() {
            let alike = lacking().filter(|row| row.rule == rule);
            self.remedies.entry(rule).or_insert_with(|| remedy(node, engine, sight, rule, alike));
        }
    }

    /// The documents of some rows, without risks. They are shared, since a page asks for thousands. One row alone is told what
    /// helps it alone.
    pub fn documents(
        &self,
        node: &Node,
        engine: &Engine,
        sight: &VisibleDrives,
        rows: &[&Row],
    ) -> Vec<Arc<ShootDoc>> {
        let document = |row: &&Row| {
            let remedy = match row.lacks_room() {
                true if rows.len() < self.rows.len() => {
                    remedy(node, engine, sight, row.rule, [*row].into_iter())
                }
                true => self.remedies.get(&row.rule).cloned().flatten(),
                false => return Arc::clone(&row.document),
            };
            Arc::new(ShootDoc { remedy, ..(*row.document).clone() })
        };
        rows.iter().map(document).collect()
    }

    /// Adds its risk to the document of each row, and gives the risk of all of them together.
    pub fn add_risks(
        &self,
        node: &Node,
        sight: &VisibleDrives,
        rows: &[&Row],
        documents: &mut [Arc<ShootDoc>],
    ) -> Option<RiskDoc> {
        if rows.is_empty() {
            return None;
        }
        let load = Exposure::sum(self.loads.values().filter_map(|load| load.exposure.as_ref()));
        let mut risks = Risks::with_load(&sight.judged, node.care(), load);
        for (row, document) in rows.iter().zip(documents) {
            Arc::make_mut(document).risk = risks.of_exposure(&row.exposure).map(risk::of_shoot);
        }
        let together = risks.of_exposure(&Exposure::sum(rows.iter().map(|row| &row.exposure)));
        together.map(|risk| risk::of_library(risk, &risks))
    }
}

fn remedy<'a>(
    node: &Node,
    engine: &Engine,
    sight: &VisibleDrives,
    rule: Rule,
    rows: impl Iterator<Item = &'a Row>,
) -> Option<Notice> {
    let rolls = rows.flat_map(|row| node.rolls_with_references(&row.ids.iter().copied().collect()));
    cheapest(node, engine, sight, &rule, rolls)
}

impl Row {
    fn of(node: &Node, sight: &VisibleDrives, shoot: &ShootView, is_measured: bool) -> Self {
        let rolls = node.rolls_with_references(&shoot.ids);
        let found: Finding = node.find(sight, &shoot.rule, shoot.name.as_deref(), &rolls);
        let (document, lacks_room) = (shoot.document(node, &found, &rolls), found.lacks_room());
        let is_safe = found.judgement.verdict == Verdict::Safe
            || (found.was_safe
                && found.judgement.verdict == Verdict::CatchingUp
                && found.judgement.standing.met());
        let holds = match is_measured && document.pending_bytes == 0 {
            true if is_safe => Holds::Always,
            true if lacks_room => Holds::UntilRoomChanges,
            _ => Holds::Never { lacks_room },
        };
        Self {
            document: Arc::new(document),
            index: index::name(shoot).into(),
            standing: node.manifest().standing_of(shoot.rolls.iter()),
            was_safe: found.was_safe,
            ids: shoot.ids.iter().copied().collect(),
            rule: shoot.rule,
            rolls: rolls.iter().map(|roll| roll.roll).collect(),
            exposure: Exposure::of(&sight.judged, &rolls),
            holds,
        }
    }

    fn lacks_room(&self) -> bool {
        matches!(self.holds, Holds::UntilRoomChanges | Holds::Never { lacks_room: true })
    }

    /// Folders change without a record, so their part of the verdict is not kept. Returns whether nobody answers, and the
    /// shoot was safe when somebody last did.
    pub fn add_originals(
        &self,
        node: &Node,
        names: &Names,
        sight: &VisibleDrives,
        [originals, without_silent]: &[Judge<'_>; 2],
        document: &mut Arc<ShootDoc>,
    ) -> bool {
        let is_whole = document.rule.copies.survives_volumes >= self.rule.copies.into();
        let all_answer = sight.judged.volumes().iter().all(|view| sight.answering.volume(view.id).is_some());
        if !self.rule.originals
            || (is_whole && all_answer)
            || !node.can_read()
            || (document.verdict != Verdict::Safe.into() && !self.was_safe)
        {
            return self.was_safe;
        }
        let shoot = Arc::make_mut(document);
        let names = names_of(names, self.ids.iter().copied(), shoot.name.as_deref());
        let rolls = || node.rolls_with_references(&self.ids.iter().copied().collect());
        shoot.safe_without_silent &= all_answer
            || without_silent.count(&names, &self.rule, rolls).is_ok()
            || node.completes_originals(&sight.answering, &self.rule.whole(), &rolls());
        if is_whole {
            return self.was_safe;
        }
        let counted = originals.count(&names, &self.rule, rolls);
        let was_safe = self.was_safe && counted.is_ok();
        match counted {
            // What its shards lack comes first.
            _ if shoot.verdict >= Verdict::AtRisk.into() => {}
            Ok(files) => shoot.files_without_original = Some(shoot.files.saturating_sub(files)),
            Err(lack) => {
                shoot.remedy = (!is_arriving(node, self.rolls.iter().copied())).then_some(lack.remedy);
                shoot.verdict =
                    if shoot.remedy.is_some() { Verdict::AtRisk } else { Verdict::CatchingUp }.into();
                (shoot.reason, shoot.rule.copies.met, shoot.safe_without_silent) =
                    (Some(lack.reason), false, false);
            }
        }
        was_safe
    }

    /// Whether its originals are no copy beside these drives, and the shards there do not make up for that.
    pub fn lacks_originals(
        &self,
        node: &Node,
        names: &Names,
        (drives, originals): &(&Topology, Judge<'_>),
    ) -> bool {
        let names = names_of(names, self.ids.iter().copied(), self.document.name.as_deref());
        let rolls = || node.rolls_with_references(&self.ids.iter().copied().collect());
        self.rule.originals
            && originals.count(&names, &self.rule, rolls).is_err()
            && !node.completes_originals(drives, &self.rule.whole(), &rolls())
    }

    /// Its own rolls, if anything of them is on its way.
    pub fn moving_rolls(&self, node: &Node) -> Vec<RollId> {
        let rolls = self
            .ids
            .iter()
            .filter(|_| self.document.pending_bytes > 0)
            .flat_map(|id| node.manifest().rolls_of(*id));
        rolls.filter(|roll| node.manifest().is_shown(roll)).map(|roll| roll.roll).collect()
    }
}

/// Builds for tests hold every answer against one from scratch, which shows any change that the core did not mark.
#[cfg(debug_assertions)]
impl Board {
    pub fn assert_current(&self, node: &Node, names: &Names) {
        let mut fresh = Self::default();
        fresh.update(node, names);
        // Sizes may be measured between the two.
        let told = |board: &Self| {
            Vec::from_iter(board.rows().map(|row| {
                (ShootDoc { bytes: 0, name: None, reason: None, ..(*row.document).clone() }, row.standing)
            }))
        };
        let is_renamed = self.basis.as_ref().is_some_and(|basis| basis.renames != names.version());
        assert!(
            is_renamed || told(self) == told(&fresh),
            "kept: {:?}\nfresh: {:?}",
            told(self),
            told(&fresh)
        );
        assert_eq!(self.used(), fresh.used());
    }
}

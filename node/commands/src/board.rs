//! A cache of the state of each shoot's shards. A shoot is evaluated again when a record bears on one of its rolls, while anything of it
//! is under way, and when a drive comes or goes. None is kept by the clock.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

use safelight_common::Notice;
use safelight_core::manifest::Standing;
use safelight_core::node::{Node, VisibleDrives};
use safelight_core::place::{Exposure, Risks, Verdict};
use safelight_core::safety::{Cause, Computer, Evidence, Shards, Shoot, ShootAssessment};
use safelight_engine::Engine;
use safelight_engine::names::{Names, normal_name};
use safelight_library::browse::index;
use safelight_library::originals::evidence::Folders;
use safelight_library::remedy::cheapest;
use safelight_library::risk::{self, RiskDoc};
use safelight_library::shoots::{ShootDoc, ShootFigures, ShootView, all_shoots, shoots_among};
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
    pub figures: ShootFigures,
    pub shards: Shards,
    /// The last document, with the assessment that it shows. It has no risk, and no remedy where the shoot lacks room.
    rendered: Option<(ShootAssessment, Arc<ShootDoc>)>,
    /// What its index is called in the cache.
    pub index: Arc<str>,
    pub standing: Standing,
    pub ids: BTreeSet<ShootId>,
    pub rule: Rule,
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

    /// The row of `shoot`, and its position among [`Self::rows`].
    pub fn row(&self, shoot: &ShootView) -> Option<(usize, &Row)> {
        let key = key_of(shoot);
        Some((self.rows.range(..&key).count(), self.rows.get(&key)?))
    }

    /// Completes the evidence with all shoots, in the order of [`Self::rows`].
    pub fn evidence<'a>(
        &'a self,
        names: &Names,
        drives: &'a VisibleDrives,
        computer: &'a Computer,
        folders: &Folders,
    ) -> Evidence<'a> {
        let shoots = self.rows().map(|row| {
            let originals = if row.rule.originals {
                folders.originals_of(names, &row.ids, row.figures.name.as_deref())
            } else {
                Vec::new()
            };
            Shoot { ids: &row.ids, rule: row.rule, shards: &row.shards, originals }
        });
        Evidence { computer, drives, shoots: shoots.collect() }
    }

    /// Renders the rows whose assessment has changed. `assessed` is in the order of [`Self::rows`].
    pub fn render(
        &mut self,
        assessed: &[ShootAssessment],
        document: impl Fn(&Row, &ShootAssessment) -> ShootDoc,
    ) {
        for (row, now) in self.rows.values_mut().zip(assessed) {
            // The words for a fault in the originals name a file, which can change while the fault stays the same.
            let names_a_file =
                now.concern().is_some_and(|concern| matches!(concern.cause, Cause::Originals(_)));
            if names_a_file || row.rendered.as_ref().is_none_or(|(before, _)| before != now) {
                row.rendered = Some((*now, Arc::new(document(row, now))));
            }
        }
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
            let (_, rendered) = row.rendered.as_ref().expect("rows are rendered before they are listed");
            let remedy = match row.lacks_room() {
                true if rows.len() < self.rows.len() => {
                    remedy(node, engine, sight, row.rule, [*row].into_iter())
                }
                true => self.remedies.get(&row.rule).cloned().flatten(),
                false => return Arc::clone(rendered),
            };
            Arc::new(ShootDoc { remedy, ..(**rendered).clone() })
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
    let rolls = rows.flat_map(|row| node.rolls_with_references(&row.ids));
    cheapest(node, engine, sight, &rule, rolls)
}

impl Row {
    fn of(node: &Node, sight: &VisibleDrives, shoot: &ShootView, is_measured: bool) -> Self {
        let rolls = node.rolls_with_references(&shoot.ids);
        let shards = Shards::evaluate(node, sight, &shoot.rule, shoot.name.as_deref(), &rolls);
        let figures = shoot.figures(node, &rolls);
        let found = shards.finding();
        let lacks_room = found.lacks_room();
        let is_safe = found.judgement.verdict == Verdict::Safe
            || (found.was_safe
                && found.judgement.verdict == Verdict::CatchingUp
                && found.judgement.standing.met());
        let holds = match is_measured && figures.pending_bytes == 0 {
            true if is_safe => Holds::Always,
            true if lacks_room => Holds::UntilRoomChanges,
            _ => Holds::Never { lacks_room },
        };
        Self {
            figures,
            shards,
            rendered: None,
            index: index::name(shoot).into(),
            standing: node.manifest().standing_of(shoot.rolls.iter()),
            ids: shoot.ids.clone(),
            rule: shoot.rule,
            rolls: rolls.iter().map(|roll| roll.roll).collect(),
            exposure: Exposure::of(&sight.judged, &rolls),
            holds,
        }
    }

    fn lacks_room(&self) -> bool {
        matches!(self.holds, Holds::UntilRoomChanges | Holds::Never { lacks_room: true })
    }

    /// Its own rolls, if anything of them is on its way.
    pub fn moving_rolls(&self, node: &Node) -> Vec<RollId> {
        let rolls = self
            .ids
            .iter()
            .filter(|_| self.figures.pending_bytes > 0)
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
                let found = row.shards.finding();
                let judgement = &found.judgement;
                let standing = &judgement.standing;
                (
                    ShootFigures { bytes: 0, name: None, ..row.figures.clone() },
                    (
                        judgement.verdict,
                        judgement.remedy.clone(),
                        found.readable_now,
                        found.safe_without_silent,
                    ),
                    (standing.copies, standing.media, standing.offsite, standing.sites.clone()),
                    row.standing,
                )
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

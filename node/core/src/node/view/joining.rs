//! Which small rolls are to be joined.

use std::collections::BTreeSet;

use safelight_proto::id::{NodeId, RollId};
use safelight_proto::journal::is_journal;
use safelight_proto::limit::{JOINED_ROLLS, ROLL_FILES};
use safelight_proto::record::Roll;
use safelight_proto::vocabulary::Role;

use crate::node::facts::memory::DAY_MS;
use crate::node::state::State;

/// A roll is small up to this, and a joined one has at most so many times as much. A page of the journal has 8 MiB at most.
const SMALL_BYTES: u64 = 16 << 20;
const SMALL_PAGE_BYTES: u64 = 512 << 10;
const JOINED_FACTOR: u64 = 16;
/// So many rolls are joined once none has come for a while. After a month two are.
const ENOUGH_ROLLS: usize = 4;
const SETTLED_MS: u64 = 30 * DAY_MS;
/// That while is this part of the quarantine, so four hours by default.
const QUIET_DIVISOR: u64 = 180;
const MIN_QUIET_MS: u64 = 10_000;

impl State {
    /// The rolls that join others and wait for their turn, with their authors.
    pub fn waiting_joins(&self) -> impl Iterator<Item = (&Roll, NodeId)> {
        let manifest = self.manifest();
        let waiting =
            manifest.joins().filter(|roll| manifest.awaits_turn(roll) && !manifest.is_trashed(roll));
        waiting.filter_map(|roll| manifest.roll(&roll.roll))
    }

    /// Whether `roll` shows every file that it lists, and nothing is about to replace it.
    pub fn shows_all(&self, roll: &RollId) -> bool {
        let manifest = self.manifest();
        let is_whole = |roll: &Roll| manifest.is_shown(roll) && manifest.files_left(roll) == roll.files;
        manifest.body(roll).is_some_and(is_whole)
            && manifest.replacements(roll).all(|(new, _)| self.is_dead(new))
    }

    /// The small rolls that this studio may join: pages of its own journal, and photos once every studio reads the result. What a
    /// removed node wrote is left as it is, so that it can always be told from the rest.
    pub fn joinable(&self) -> Vec<&Roll> {
        let manifest = self.manifest();
        if !self.am_studio() || self.is_blind() || self.is_behind() || !self.settings().within_hours {
            return Vec::new();
        }
        let taken =
            self.waiting_joins().filter(|(_, author)| self.counts(author)).flat_map(|(new, _)| &new.joins);
        let (taken, all_read_it) =
            (BTreeSet::from_iter(taken), self.behind(|role| role == Role::Studio).is_empty());
        let fits = |(roll, author): &(&Roll, NodeId)| {
            let may = || match is_journal(roll.shoot) {
                true => *author == self.id(),
                false => all_read_it && roll.files > 0 && self.is_trusted(&roll.roll),
            };
            size(roll) <= small_bytes(roll)
                && !taken.contains(&roll.roll)
                && self.shows_all(&roll.roll)
                && may()
        };
        manifest.rolls().filter(fits).map(|(roll, _)| roll).collect()
    }

    /// Whether a member took `roll` in, and no studio has still to accept it.
    pub fn is_trusted(&self, roll: &RollId) -> bool {
        let manifest = self.manifest();
        manifest.unaccepted_from(roll).is_none()
            && manifest.taken_in_by(roll).is_some_and(|by| !manifest.members().is_removed(&by))
    }

    /// Of the [joinable](Self::joinable) rolls of one shoot, those to join now; none or several.
    ///
    /// A roll is left out while it is more than twice as large as the others together. So each byte is written again only a few times.
    pub fn to_join(&self, mut rolls: Vec<&Roll>) -> Vec<RollId> {
        let manifest = self.manifest();
        let said = |roll: &Roll| manifest.roll_timestamp(&roll.roll).unwrap_or_default().millis();
        let quiet =
            self.now().wall.saturating_sub(rolls.iter().map(|roll| said(roll)).max().unwrap_or(u64::MAX));
        let enough = match quiet {
            SETTLED_MS.. => 2,
            _ if quiet >= MIN_QUIET_MS.max(self.settings().quarantine / QUIET_DIVISOR) => ENOUGH_ROLLS,
            _ => JOINED_ROLLS,
        };
        if rolls.len() < enough {
            return Vec::new();
        }
        rolls.sort_by_key(|roll| (size(roll), roll.roll));
        let mut rest: u64 = rolls.iter().map(|roll| size(roll)).sum();
        while let Some(largest) =
            rolls.pop_if(|largest| quiet < SETTLED_MS && size(largest) > 2 * (rest - size(largest)))
        {
            rest -= size(largest);
        }
        if rolls.len() < enough.min(JOINED_ROLLS / 2) {
            return Vec::new();
        }
        // The newest first: only later rolls refer to earlier ones.
        rolls.sort_by_key(|roll| std::cmp::Reverse((said(roll), roll.roll)));
        let (rule, mut bytes, mut files) = (self.rule_of(rolls[0]), 0, 0);
        let alike = rolls.into_iter().filter(|roll| self.rule_of(roll) == rule).take(JOINED_ROLLS);
        let fitting = alike.take_while(|roll| {
            (bytes, files) = (bytes + size(roll), files + roll.files);
            bytes <= JOINED_FACTOR * small_bytes(roll) && files <= ROLL_FILES as u64
        });
        self.dispensable(fitting.map(|roll| roll.roll).collect())
    }

    /// As many of `rolls` as can go now, from the first on; none or several. One that others still refer to would stay anyhow.
    pub fn dispensable(&self, mut rolls: Vec<RollId>) -> Vec<RollId> {
        let manifest = self.manifest();
        while rolls.len() > 1 {
            let (chosen, before) = (BTreeSet::from_iter(rolls.clone()), rolls.len());
            rolls.retain(|roll| {
                manifest
                    .referring_to(roll)
                    .all(|other| chosen.contains(&other.roll) || manifest.is_trashed(other))
            });
            if rolls.len() == before {
                if self.is_gentle(&rolls) {
                    return rolls;
                }
                rolls.truncate(before / 2);
            }
        }
        Vec::new()
    }
}

fn size(roll: &Roll) -> u64 {
    roll.data_bytes + roll.catalog_bytes
}

fn small_bytes(roll: &Roll) -> u64 {
    if is_journal(roll.shoot) { SMALL_PAGE_BYTES } else { SMALL_BYTES }
}

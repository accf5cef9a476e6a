//! Rolls that were packed anew from one another, and which of them shows which file.
//!
//! A roll that replaces another carries on the files that were not left out, in their order. So every file of such a
//! *lineage* has one number: its place in the first roll of it, the *root*. Of the rolls that carry a file one *owns* it:
//! the root, until a roll made from it gets its turn by a studio's word ([`Packed`]); of several that have it the one
//! whose word is the latest. A file is deleted when any roll that carries it says so: whoever deletes or takes back a file need not know
//! which roll has its turn. What each roll is to show follows from the set of records alone, as all else does.
//!
//! It is worked out when a record that bears on it comes or goes, since it is asked for with every look at a roll.

use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::id::{Hash, NodeId, RollId};
use safelight_proto::record::{Body, Hlc, Key, Packed, Replaced};
use safelight_proto::vocabulary::Role;

use super::places::Places;
use super::view::{HIGH_NODE, LOW_NODE};
use super::{Entry, Manifest};

/// Rolls between the root of a lineage and its last; who claims more stands alone.
const MAX_LINEAGE_ROLLS: usize = 64;

/// The stage of a roll in its life cycle.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Stage {
    /// Has files to show, or carries pieces of such.
    Shown,
    /// Shows nothing for now and is kept whole: others show what it carries, until that is safe either way.
    Waiting,
    /// Shows nothing and may go: its files are deleted, or carried on by others.
    Gone,
}

/// One roll of a lineage.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Relative {
    pub root: RollId,
    /// The rolls that it was packed from, the nearest first.
    pub ancestors: Vec<RollId>,
    pub stage: Stage,
    /// Owners of the files that it carries and that are not deleted.
    pub owners: BTreeSet<RollId>,
    /// Places whose file it owns, and that file is deleted.
    pub deleted: Places,
    /// Places whose file another owns.
    pub elsewhere: Places,
    /// Some file that it carries and that is not deleted has no owner yet.
    in_need: bool,
    /// Changes with what it shows.
    pub mark: Hash,
    /// The number of the file at each place, growing.
    pub(super) files: Vec<u32>,
    /// When it got its turn; the root has it from the start.
    turn: Option<Hlc>,
    given_up: bool,
}

#[derive(Debug, Clone, Default)]
pub(super) struct Lineages {
    /// Rolls that say that they replace another, by that other.
    children: BTreeMap<RollId, BTreeSet<RollId>>,
    relatives: BTreeMap<RollId, Relative>,
    families: BTreeMap<RollId, BTreeSet<RollId>>,
    /// Rolls of which something came or went.
    stale: BTreeSet<RollId>,
}

impl Lineages {
    /// Notes that a record came or went.
    pub(super) fn note(&mut self, key: &Key, body: &Body) {
        let (Key::Roll(roll, _) | Key::Trash(roll, _) | Key::Packed(roll, _)) = key else { return };
        if let Body::Roll(said) = body
            && let Some(replaced) = &said.replaces
        {
            self.children.entry(replaced.roll).or_default().insert(*roll);
            self.stale.insert(*roll);
        }
        self.touch(roll);
    }

    /// Notes that several authors speak of `roll`. A change of one's record can hand it to another's, which may replace a roll.
    pub(super) fn note_contested(&mut self, roll: RollId) {
        self.stale.insert(roll);
    }

    /// Notes that something bears on `roll`.
    pub(super) fn touch(&mut self, roll: &RollId) {
        if self.relatives.contains_key(roll) || self.children.contains_key(roll) {
            self.stale.insert(*roll);
        }
    }

    /// Notes that a roll which replaced `parent` is forgotten.
    pub(super) fn disown(&mut self, parent: &RollId, roll: &RollId) {
        if self.children.get_mut(parent).is_some_and(|children| children.remove(roll) && children.is_empty())
        {
            self.children.remove(parent);
        }
    }

    /// Whose words count has changed.
    pub(super) fn note_all(&mut self) {
        self.stale
            .extend(self.children.iter().flat_map(|(parent, children)| children.iter().chain([parent])));
    }
}

impl Manifest {
    /// The lineage of `roll`, if it has one.
    pub fn relative(&self, roll: &RollId) -> Option<&Relative> {
        self.lineages.relatives.get(roll)
    }

    /// The rolls of a lineage that wait, by its root.
    pub fn waiting(&self) -> BTreeMap<RollId, Vec<RollId>> {
        let waits = |(roll, relative): (&RollId, &Relative)| {
            (relative.stage == Stage::Waiting).then_some((relative.root, *roll))
        };
        let mut waiting: BTreeMap<RollId, Vec<RollId>> = BTreeMap::new();
        for (root, roll) in self.lineages.relatives.iter().filter_map(waits) {
            waiting.entry(root).or_default().push(roll);
        }
        waiting
    }

    /// The rolls that say that they replace `roll` itself, and belong to its lineage.
    pub fn replacements(&self, roll: &RollId) -> impl Iterator<Item = (&RollId, &Relative)> {
        let children = self.lineages.children.get(roll).into_iter().flatten();
        let known = children.filter_map(|child| Some((child, self.relative(child)?)));
        let (roll, me) = (*roll, self.me_of(roll));
        known.filter(move |(_, relative)| {
            relative.ancestors.first() == Some(&roll) && Some(relative.root) == me
        })
    }

    /// The rolls that were packed from `roll`, directly or not.
    pub fn descendants(&self, roll: &RollId) -> impl Iterator<Item = &RollId> {
        let family =
            self.me_of(roll).and_then(|root| self.lineages.families.get(&root)).into_iter().flatten();
        family.filter(move |other| self.relative(other).is_some_and(|other| other.ancestors.contains(roll)))
    }

    /// All rolls of the lineage of `roll`; itself alone where it has none.
    pub(crate) fn family_of(&self, roll: &RollId) -> BTreeSet<RollId> {
        self.me_of(roll)
            .and_then(|root| self.lineages.families.get(&root))
            .cloned()
            .unwrap_or_else(|| [*roll].into())
    }

    fn me_of(&self, roll: &RollId) -> Option<RollId> {
        self.relative(roll).map(|relative| relative.root)
    }

    /// Whether all that `roll` owns and shows is carried by `other`, too.
    pub fn is_covered(&self, roll: &RollId, other: &RollId) -> bool {
        let (Some(roll), Some(other)) = (self.relative(roll), self.relative(other)) else { return false };
        let shown = (0u32..)
            .zip(&roll.files)
            .filter(|(place, _)| !roll.deleted.contains(place) && !roll.elsewhere.contains(place));
        roll.root == other.root && shown.into_iter().all(|(_, file)| other.files.binary_search(file).is_ok())
    }

    /// All places that hold the file at `place` of `roll`.
    pub fn carriers(&self, roll: &RollId, place: u32) -> Vec<(RollId, u32)> {
        let file = |relative: &Relative| relative.files.get(place as usize).copied();
        let Some((relative, file)) = self.relative(roll).and_then(|r| Some((r, file(r)?))) else {
            return vec![(*roll, place)];
        };
        let family = self.lineages.families.get(&relative.root).into_iter().flatten();
        let at = |id: &RollId| {
            let place = self.relative(id)?.files.binary_search(&file).ok()?;
            Some((*id, u32::try_from(place).ok()?))
        };
        family.filter_map(at).collect()
    }

    /// The node that took in the files of `roll`, whoever packed them anew since.
    pub fn taken_in_by(&self, roll: &RollId) -> Option<NodeId> {
        self.first_to_say(&self.me_of(roll).unwrap_or(*roll))
    }

    /// Who said first what `roll` itself is. After a theft vaults say anew what a studio took in: a studio's word goes before
    /// theirs, though it may be removed by now.
    fn first_to_say(&self, roll: &RollId) -> Option<NodeId> {
        let said = self.of_roll(roll, |key| matches!(key, Key::Roll(..)));
        let first = said.min_by_key(|entry| (!self.was(&entry.author, Role::Studio), entry.rank()));
        first.map(|entry| entry.author)
    }

    /// Whether `node` belongs here, or did, in that role. Only a vault can have lost its admission.
    pub(super) fn was(&self, node: &NodeId, role: Role) -> bool {
        self.members().ever(node).map_or(Role::Vault, |member| member.role) == role
    }

    /// The vault that took `roll` in, as long as no studio has accepted it: by saying that it has its turn, by packing it
    /// anew, or because what the studio itself took in refers to it.
    pub fn unaccepted_from(&self, roll: &RollId) -> Option<NodeId> {
        let author = self.first_to_say(roll)?;
        if !self.was(&author, Role::Vault) || self.relative(roll).is_some() {
            return None;
        }
        let mut words = self.range(Key::Packed(*roll, LOW_NODE)..=Key::Packed(*roll, HIGH_NODE));
        let accepted = words.any(|(_, word)| stands(word));
        let needed = || self.ever_referring_to(roll).any(|(_, by)| self.was(&by, Role::Studio));
        (!accepted && !needed()).then_some(author)
    }

    /// The last word on whether `roll` has its turn.
    pub(super) fn packed_entry(&self, roll: &RollId) -> Option<&Entry> {
        self.last(Key::Packed(*roll, LOW_NODE)..=Key::Packed(*roll, HIGH_NODE))
    }

    /// Every roll of a lineage.
    pub(super) fn relatives(&self) -> impl Iterator<Item = (&RollId, &Relative)> {
        self.lineages.relatives.iter()
    }

    /// Works out anew what is stale.
    pub(super) fn trace(&mut self) {
        let stale = std::mem::take(&mut self.lineages.stale);
        if stale.is_empty() {
            return;
        }
        let mut roots: BTreeSet<RollId> = stale.iter().filter_map(|roll| self.root_of(*roll)).collect();
        roots.extend(stale.iter().filter_map(|roll| self.me_of(roll)));
        // One that was not known may have been a root, and be none now that it is.
        roots.extend(stale);
        for root in &roots {
            for old in self.lineages.families.remove(root).unwrap_or_default() {
                self.lineages.relatives.remove(&old);
            }
        }
        for root in roots {
            if self.root_of(root) == Some(root) {
                let family = self.family(root);
                if !family.is_empty() {
                    self.lineages.families.insert(root, family.keys().copied().collect());
                }
                self.lineages.relatives.extend(family);
            }
        }
    }

    /// What `roll` says that it replaces: a studio's word.
    pub(super) fn replaced(&self, roll: &RollId) -> Option<&Replaced> {
        let (said, author) = self.roll(roll)?;
        said.replaces.as_ref().filter(|_| self.was(&author, Role::Studio))
    }

    /// The first roll of the lineage of `roll`; nothing where there is no first, or it is too far.
    fn root_of(&self, mut roll: RollId) -> Option<RollId> {
        for _ in 0..=MAX_LINEAGE_ROLLS {
            match self.replaced(&roll) {
                Some(replaced) => roll = replaced.roll,
                None => return Some(roll),
            }
        }
        None
    }

    /// All rolls that descend from `root`, and itself, with what follows for each. Empty where none does.
    fn family(&self, root: RollId) -> BTreeMap<RollId, Relative> {
        let own = self.roll(&root).map(|(roll, _)| numbers(roll.files));
        let (mut family, mut next) = (BTreeMap::new(), vec![(root, Vec::new(), own)]);
        while let Some((roll, ancestors, files)) = next.pop() {
            for child in self.lineages.children.get(&roll).into_iter().flatten() {
                let replaced = self.replaced(child).filter(|replaced| replaced.roll == roll);
                let (Some(replaced), Some((said, _))) = (replaced, self.roll(child)) else { continue };
                // What cannot be is no relative: it stands alone.
                let carried = carried(files.as_deref(), replaced, said.files);
                let Some(carried) = carried.filter(|_| ancestors.len() < MAX_LINEAGE_ROLLS) else { continue };
                let above = [roll].into_iter().chain(ancestors.iter().copied()).collect();
                next.push((*child, above, Some(carried)));
            }
            if let Some(files) = files {
                family.insert(roll, self.newcomer(&roll, root, ancestors, files));
            }
        }
        if family.keys().any(|roll| *roll != root) {
            self.assign(&mut family);
            return family;
        }
        BTreeMap::new()
    }

    fn newcomer(&self, roll: &RollId, root: RollId, ancestors: Vec<RollId>, files: Vec<u32>) -> Relative {
        let said = self.packed_entry(roll).filter(|_| *roll != root);
        let turn =
            if *roll == root { Some(Hlc(0)) } else { said.filter(|e| stands(e)).map(|entry| entry.hlc) };
        Relative {
            root,
            ancestors,
            stage: Stage::Gone,
            owners: BTreeSet::new(),
            deleted: Places::default(),
            elsewhere: Places::default(),
            in_need: false,
            mark: Hash([0; 32]),
            files,
            turn,
            given_up: said.is_some() && turn.is_none(),
        }
    }

    /// Finds the owner of each file, and what that makes of each roll.
    fn assign(&self, family: &mut BTreeMap<RollId, Relative>) {
        // By file number: the owner's position in `turns`, and whether the file is deleted.
        let last = family.values().filter_map(|relative| relative.files.last()).max();
        let mut fates = vec![(None, false); last.map_or(0, |last| *last as usize + 1)];
        let mut turns =
            Vec::from_iter(family.iter().filter_map(|(id, relative)| Some((relative.turn?, *id))));
        turns.sort_unstable();
        for (position, (_, id)) in (0u32..).zip(&turns) {
            family[id].files.iter().for_each(|file| fates[*file as usize].0 = Some(position));
        }
        for (id, relative) in family.iter() {
            let Some(trash) = self.deletion(id).map(|deletion| deletion.trash) else { continue };
            let delete = |file: &u32| fates[*file as usize].1 = true;
            match trash.all {
                true => relative.files.iter().for_each(delete),
                false => {
                    trash.hidden.iter().filter_map(|at| relative.files.get(*at as usize)).for_each(delete)
                }
            }
        }
        let above: BTreeMap<RollId, Vec<RollId>> =
            family.iter().map(|(id, relative)| (*id, relative.ancestors.clone())).collect();
        for (id, relative) in family {
            let mut shows = false;
            let mut places = 0..0;
            for alike in relative.files.chunk_by(|a, b| fates[*a as usize] == fates[*b as usize]) {
                places = places.end..places.end + alike.len() as u32;
                let (owner, gone) = fates[alike[0] as usize];
                let owner = owner.map(|position| turns[position as usize].1);
                match owner == Some(*id) {
                    false => relative.elsewhere.push(places.clone()),
                    true if gone => relative.deleted.push(places.clone()),
                    true => shows = true,
                }
                relative.owners.extend(owner.filter(|_| !gone));
                relative.in_need |= !gone && owner.is_none();
            }
            let made_from_it = |owner: &RollId| above.get(owner).is_some_and(|above| above.contains(id));
            let handed_on = relative.turn.is_some() && relative.owners.iter().all(made_from_it);
            // However often words cross: what nothing but an older roll has the turn for is not let go.
            let spare = relative.given_up && !relative.owners.iter().any(|o| relative.ancestors.contains(o));
            relative.stage = match () {
                () if shows => Stage::Shown,
                () if relative.in_need => Stage::Waiting,
                () if handed_on || spare || relative.owners.is_empty() => Stage::Gone,
                () => Stage::Waiting,
            };
            relative.mark = relative.fingerprint();
        }
    }
}

impl Relative {
    fn fingerprint(&self) -> Hash {
        let mut hasher = blake3::Hasher::new();
        for places in [&self.deleted, &self.elsewhere] {
            hasher.update(&(places.len() as u64).to_le_bytes());
            let mut bytes = Vec::with_capacity(places.len());
            places.iter().for_each(|place| bytes.push(place.to_le_bytes()));
            hasher.update(bytes.as_flattened());
        }
        hasher.finalize().into()
    }
}

/// Whether a word on a roll's turn gives it.
fn stands(said: &Entry) -> bool {
    matches!(&said.body, Body::Packed(Packed { stands: true, .. }))
}

fn numbers(files: u64) -> Vec<u32> {
    (0..u32::try_from(files).unwrap_or(u32::MAX)).collect()
}

/// The numbers of the files that a roll carries on which has so many; nothing where that cannot be. Of a roll that is
/// not known its places are the numbers.
fn carried(of: Option<&[u32]>, replaced: &Replaced, files: u64) -> Option<Vec<u32>> {
    let kept = |place: &u32| !replaced.left_out.contains(place);
    let files = usize::try_from(files).ok().filter(|files| *files > 0)?;
    let carried: Vec<u32> = match of {
        None => (0..).filter(kept).take(files).collect(),
        Some(of) if replaced.left_out.is_empty() => of.to_vec(),
        Some(of) => (0..).zip(of).filter(|(place, _)| kept(place)).map(|(_, file)| *file).collect(),
    };
    (carried.len() == files).then_some(carried)
}

//! Finds the studio that a computer replaces. Where the evidence is missing or disagrees, the owner is asked.

use safelight_proto::id::NodeId;
use safelight_proto::vocabulary::Site;

/// Another computer of the library.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Computer {
    pub id: NodeId,
    pub name: String,
    pub site: Site,
    pub is_studio: bool,
    pub answers: bool,
    pub is_lost: bool,
    /// True if it was retired or removed.
    pub has_left: bool,
    /// When it last stored photos, edits or settings, milliseconds since 1970.
    pub last_used_ms: Option<u64>,
    pub has_folders: bool,
    /// True if one of its folders is on a drive that is plugged in here.
    pub has_folder_here: bool,
    /// The studios that it has taken over, each with the time of that.
    pub replaced: Vec<(NodeId, u64)>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Predecessor {
    /// No studio is missing.
    None,
    Known(NodeId),
    /// The owner has to choose among these. The one that was used last comes first.
    Unclear(Vec<NodeId>),
}

impl Predecessor {
    pub fn id(&self) -> Option<NodeId> {
        match self {
            Self::Known(id) => Some(*id),
            Self::None | Self::Unclear(_) => None,
        }
    }
}

impl Computer {
    /// True if it is silent, and the library still expects it back.
    pub fn is_awaited(&self) -> bool {
        !self.answers && !self.is_lost && !self.has_left
    }

    fn took_over_at(&self, other: &Self) -> Option<u64> {
        self.replaced.iter().find(|(id, _)| *id == other.id).map(|(_, at_ms)| *at_ms)
    }

    /// True if it took `other` over, and `other` was not used after that.
    pub(super) fn has_superseded_for_good(&self, other: &Self) -> bool {
        self.took_over_at(other).is_some_and(|at_ms| other.has_left || other.last_used_ms <= Some(at_ms))
    }

    /// True if the owner's work went on here after it had ended on `other`.
    fn has_superseded(&self, other: &Self) -> bool {
        let was_used_later = self.took_over_at(other).is_some() && self.last_used_ms >= other.last_used_ms;
        self.has_superseded_for_good(other) || (was_used_later && !self.answers)
    }

    /// True if it only tried the recovery kit: the studio that it took over stayed in use.
    fn was_trial_for(&self, other: &Self) -> bool {
        self.took_over_at(other).is_some() && !self.has_superseded(other) && !self.has_folders
    }

    fn is_called(&self, name: &str) -> bool {
        self.name.to_lowercase() == name.to_lowercase()
    }
}

/// The silent studio that a computer with this `name` at `site` replaces.
pub fn find_predecessor(name: &str, site: &Site, computers: &[Computer]) -> Predecessor {
    let mut candidates = candidates(computers);
    let clues: [&dyn Fn(&Computer) -> bool; 4] = [
        &|computer| computer.is_called(name),
        &|computer| computer.site == *site,
        &|computer| computer.has_folder_here,
        &|computer| computer.last_used_ms.is_some(),
    ];
    // A clue that fits no candidate says nothing. All others have to agree.
    let telling = Vec::from_iter(clues.iter().filter(|clue| candidates.iter().any(|one| clue(one))));
    let agreed = Vec::from_iter(candidates.iter().filter(|one| telling.iter().all(|clue| clue(one))));

    // If the studio at this place still works, a silent one elsewhere is probably a closed laptop.
    let is_like_this_one = |computer: &Computer| computer.is_called(name) || computer.site == *site;
    let has_working_twin = computers.iter().any(|one| one.is_studio && one.answers && is_like_this_one(one));
    match agreed[..] {
        [one] if is_like_this_one(one) || !has_working_twin => Predecessor::Known(one.id),
        _ if candidates.is_empty() => Predecessor::None,
        _ => {
            candidates.sort_by_key(|one| std::cmp::Reverse(one.last_used_ms));
            Predecessor::Unclear(candidates.iter().map(|one| one.id).collect())
        }
    }
}

/// The silent studios whose work no other computer has continued.
fn candidates(computers: &[Computer]) -> Vec<&Computer> {
    let is_superseded = |computer: &Computer| computers.iter().any(|other| other.has_superseded(computer));
    let silent = computers.iter().filter(|one| one.is_studio && !one.answers && !is_superseded(one));
    let silent = Vec::from_iter(silent);
    let is_trial = |computer: &Computer| silent.iter().any(|other| computer.was_trial_for(other));
    // A removed studio stays a candidate if nobody worked after it: it may have been stolen.
    let is_outlived = |computer: &Computer| {
        computer.has_left
            && silent.iter().any(|other| !other.has_left && other.last_used_ms > computer.last_used_ms)
    };
    silent.iter().copied().filter(|one| !is_trial(one) && !is_outlived(one)).collect()
}

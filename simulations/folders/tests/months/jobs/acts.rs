//! A photographer's actions in a random month. `tests/it/model/jobs.rs` plays these on the real program.

use super::Dice;

/// The studios of `lives.md` that move jobs around. Each has two photo drives, which are plugged in only when they are needed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Life {
    OneLaptop,
    DeskAndRoad,
}

/// A number picks one of the jobs at hand, and one of its photos.
#[derive(Debug, Clone, Copy)]
pub enum Act {
    /// Takes in a card with one or two new clients.
    Ingest {
        clients: usize,
        formats_card: bool,
    },
    /// Copies a card by hand. The photos of the last job come along if it was not formatted, and she deletes them.
    CopyCard {
        folder: usize,
        is_untitled: bool,
        is_smith: bool,
    },
    Rate(usize),
    Export(usize),
    Cull(usize),
    RenamePhoto(usize),
    SortIntoSubfolder(usize),
    RenameJob(usize),
    /// Drags two photos into a new job.
    SplitOff(usize),
    Move {
        job: usize,
        folder: usize,
        pace: Pace,
        renames: bool,
        is_source_scanned_first: bool,
    },
    /// Deletes a job's folder, and says that she meant it.
    PutAway(usize),
    /// Fetches a job from the other computer, and works on it here from now on.
    Fetch(usize),
    /// Goes to the other computer.
    Travel,
    Unplug,
    Rest,
    /// The computer burns. The photo drives were elsewhere.
    Fire,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Pace {
    AtOnce,
    CopyThenDelete,
    FileByFile,
}

/// The acts of a month, one of which is a fire.
pub fn draw(seed: u64, count: usize) -> Vec<Act> {
    let mut dice = Dice::new(seed);
    let mut acts = vec![Act::Ingest { clients: 1, formats_card: false }];
    acts.extend((0..count).map(|_| draw_act(&mut dice)));
    acts.insert(1 + dice.below(count), Act::Fire);
    acts
}

fn draw_act(dice: &mut Dice) -> Act {
    let number = dice.below(1000);
    match dice.below(100) {
        0..5 => Act::Ingest { clients: 1 + dice.below(2), formats_card: dice.one_in(2) },
        5..11 => Act::CopyCard { folder: number, is_untitled: dice.one_in(2), is_smith: dice.one_in(2) },
        11..19 => Act::Rate(number),
        19..25 => Act::Export(number),
        25..33 => Act::Cull(number),
        33..37 => Act::RenamePhoto(number),
        37..41 => Act::SortIntoSubfolder(number),
        41..46 => Act::RenameJob(number),
        46..50 => Act::SplitOff(number),
        50..65 => Act::Move {
            job: number,
            folder: dice.below(3),
            pace: [Pace::AtOnce, Pace::CopyThenDelete, Pace::FileByFile][dice.below(3)],
            renames: dice.one_in(3),
            is_source_scanned_first: dice.one_in(2),
        },
        65..67 => Act::PutAway(number),
        67..76 => Act::Fetch(number),
        76..87 => Act::Travel,
        87..90 => Act::Unplug,
        _ => Act::Rest,
    }
}

//! A drawn month. Its person uses few names, so that they collide. `tests/it/model/months.rs` plays these on the real program.

pub const FOLDERS: [&str; 5] = ["Smith", "Smith/Web", "smith", "Jones", "Jones/a.jpg"];
const NAMES: [&str; 8] = ["a.nef", "a.xmp", "a.jpg", "A.jpg", "b.nef", "b.xmp", "c.tif", "notes.txt"];
const ACTS: usize = 60;
const TRIP_CHANGES: usize = 12;

/// What a person does in a folder. A number picks one of the files that lie there.
#[derive(Debug, Clone)]
pub enum Change {
    Save(String),
    Edit(usize),
    /// Its date stays.
    EditInPlace(usize),
    Move(usize, String),
    Copy(usize, String),
    Swap(usize, usize),
    Remove(usize),
    Tag(usize),
    Link(String),
    MakeFolder(&'static str),
    MoveFolder(&'static str, &'static str),
    RemoveFolder(&'static str),
    /// Lightroom rewrites a part of its package, and is open afterwards or not.
    Catalog(usize, bool),
}

/// What befalls a command after so many of its steps.
#[derive(Debug, Clone)]
pub enum Mishap {
    None,
    Crash(usize),
    FullDisk(usize),
    Change(usize, Change),
}

#[derive(Debug, Clone)]
pub enum Act {
    Change(Change),
    /// One scan, and what follows from it.
    Round(Mishap),
    /// Rounds until all is recorded, while one file is saved without a pause or not.
    Rest(bool),
    Card(Mishap),
    /// The job as the other studio has it; asked for or not.
    Fetch(bool, Mishap),
    /// Merges all that the other studio has.
    TakeOver(Mishap),
    Free(&'static str, Mishap),
    Restore(Mishap),
    /// To one of the moments, all or one folder.
    GoBack(usize, &'static str, Mishap),
    Accept,
    InUse(usize),
    Close(&'static str),
    /// The library cannot give one file's content.
    Unreadable(usize),
    /// Those three end.
    Relief,
    Clock(i64),
    Unplug,
    SwapDrive,
    /// Under other names or not.
    Ransomware(bool),
    /// A file's bytes change under the same dates, and the monthly check finds that.
    Rot(usize),
    TakeImage,
    /// The drive, with the data folder or without.
    PutImageBack(bool),
    Fire,
}

#[derive(Debug, Clone)]
pub struct Story {
    /// For each studio: its drive folds case; it has coarse dates and no time of change.
    pub drives: [(bool, bool); 2],
    /// Each with its studio.
    pub acts: Vec<(usize, Act)>,
}

pub fn draw(seed: u64) -> Story {
    let mut dice = Dice::new(seed);
    Story {
        drives: [(); 2].map(|()| (dice.one_in(2), dice.one_in(3))),
        acts: (0..ACTS).map(|_| (dice.one_in(3).into(), dice.act())).collect(),
    }
}

/// What she does to a job that she has taken along.
#[derive(Debug, Clone)]
pub struct Trip {
    pub changes: Vec<Change>,
    pub is_takeover: bool,
    /// Of the restore at home.
    pub mishap: Mishap,
}

pub fn draw_trip(seed: u64) -> Trip {
    let mut dice = Dice::new(seed);
    Trip {
        changes: (0..1 + dice.below(TRIP_CHANGES)).map(|_| dice.change()).collect(),
        is_takeover: dice.one_in(2),
        mishap: if dice.one_in(3) { Mishap::Crash(dice.below(12)) } else { Mishap::None },
    }
}

pub struct Dice(blake3::OutputReader);

impl Dice {
    pub fn new(seed: u64) -> Self {
        Self(blake3::Hasher::new().update(&seed.to_le_bytes()).finalize_xof())
    }

    pub fn below(&mut self, bound: usize) -> usize {
        let mut bytes = [0; 2];
        self.0.fill(&mut bytes);
        usize::from(u16::from_le_bytes(bytes)) % bound
    }

    pub fn one_in(&mut self, count: usize) -> bool {
        self.below(count) == 0
    }

    fn folder(&mut self) -> &'static str {
        FOLDERS[self.below(FOLDERS.len())]
    }

    fn change(&mut self) -> Change {
        let (file, path) = (self.below(64), format!("{}/{}", self.folder(), NAMES[self.below(NAMES.len())]));
        match self.below(24) {
            0..5 => Change::Save(path),
            5..10 => Change::Edit(file),
            10 => Change::EditInPlace(file),
            11..13 => Change::Move(file, path),
            13 => Change::Copy(file, path),
            14 => Change::Swap(file, self.below(64)),
            15 => Change::Remove(file),
            16 => Change::Tag(file),
            17 => Change::Link(path),
            18 => Change::MakeFolder(self.folder()),
            19 => Change::MoveFolder(self.folder(), self.folder()),
            20 => Change::RemoveFolder(self.folder()),
            _ => Change::Catalog(file, self.one_in(4)),
        }
    }

    fn act(&mut self) -> Act {
        let (steps, number) = (self.below(8), self.below(64));
        let mishap = match self.below(8) {
            0 => Mishap::Crash(steps),
            1 => Mishap::FullDisk(steps),
            2..4 => Mishap::Change(steps, self.change()),
            _ => Mishap::None,
        };
        match self.below(100) {
            0..38 => Act::Change(self.change()),
            38..54 => Act::Round(mishap),
            54..62 => Act::Rest(self.one_in(3)),
            62..66 => Act::Card(mishap),
            66..72 => Act::Fetch(self.one_in(2), mishap),
            72..74 => Act::TakeOver(mishap),
            74..76 => Act::Free(self.folder(), mishap),
            76..80 => Act::Restore(mishap),
            80..84 => Act::GoBack(number, if self.one_in(3) { self.folder() } else { "" }, mishap),
            84 => Act::Accept,
            85 => Act::InUse(number),
            86 => Act::Close(self.folder()),
            87 => Act::Unreadable(number),
            88..90 => Act::Relief,
            90 => Act::Rot(number),
            91 => Act::Clock(self.below(3) as i64 - 1),
            92 => Act::Unplug,
            93 => Act::SwapDrive,
            94 => Act::Ransomware(self.one_in(2)),
            95..97 => Act::TakeImage,
            97..99 => Act::PutImageBack(self.one_in(2)),
            _ => Act::Fire,
        }
    }
}

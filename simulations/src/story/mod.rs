//! What a seed draws: a cluster, what its people do with it, and what befalls it. A story is a list of acts, each with a
//! time and with randomness of its own, so that one that is left out changes little about the others.

mod buckets;
mod draw;
mod drives;
mod faults;
mod housekeeping;
mod ingest;
mod life;
mod mending;
mod people;
mod play;
mod recovery;
mod rescue;
pub mod script;
mod survival;
mod thief;

use std::fmt;

use safelight_core::settings::Settings;
use safelight_core::world::trace::clock;
use safelight_proto::id::VolumeId;
use safelight_proto::vocabulary::{Media, Role};

pub use draw::{Addition, draw, draw_with};
pub use life::Life;
pub use play::{Outcome, follow, play};
pub use recovery::Recovery;

use crate::checkers::expect::Expect;
use script::Deed;

#[derive(Debug, Clone)]
pub struct Story {
    /// The seed that it was drawn from.
    pub seed: u64,
    /// The machines of the library; the first founds it.
    pub places: Vec<Place>,
    /// What their owners have set.
    pub settings: Settings,
    /// The chance that a gossip message is lost.
    pub loss: f64,
    /// The chance that it comes twice.
    pub doubling: f64,
    /// Longest delay of a message, milliseconds.
    pub delay: u64,
    /// All places are members from the first moment.
    pub established: bool,
    /// It ends when all agree, rather than when there was time to make everything whole.
    pub ends_agreed: bool,
    /// Machines keep lines to a few others, not to all.
    pub sparse: bool,
    /// How much comes in at a time.
    pub load: Load,
    /// What must be so at the end, beside what must be always.
    pub expect: Expect,
    /// What happens, by time.
    pub acts: Vec<Act>,
    /// When it ends, and everything is mended: virtual time, milliseconds.
    pub end: u64,
}

/// A machine as it is set up.
#[derive(Debug, Clone)]
pub struct Place {
    /// Where it stands.
    pub site: String,
    /// What its node is.
    pub role: Role,
    /// Its drives: medium, and bytes that fit.
    pub drives: Vec<(Media, u64)>,
    /// Bytes a second that it can send.
    pub uplink: u64,
    /// Others can dial it.
    pub public: bool,
    /// Set if it is a storage bucket.
    pub bucket: Option<Tended>,
}

/// How a bucket is run.
#[derive(Debug, Clone, Copy)]
pub struct Tended {
    /// The machine in whose process its node runs.
    pub tender: usize,
    /// It has Object Lock.
    pub lock: bool,
    /// It keeps a whole copy.
    pub whole: bool,
}

/// How much comes in with a roll: each from the least to the most.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Load {
    pub files: (u64, u64),
    /// Bytes of a file.
    pub file_bytes: (u64, u64),
    /// It is earlier work, and no card.
    pub is_archive: bool,
}

impl Default for Load {
    fn default() -> Self {
        Self { files: (1, 400), file_bytes: (1 << 20, 20 << 20), is_archive: false }
    }
}

/// Something that happens.
#[derive(Debug, Clone)]
pub struct Act {
    /// When.
    pub at: u64,
    pub what: What,
    /// Its randomness.
    pub salt: u64,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum What {
    /// Machine `number` of the story's places joins.
    Join(usize),
    /// Photos come in somewhere: how many rolls.
    Ingest(u32),
    /// A shoot is deleted.
    Delete,
    /// What was deleted is taken back.
    Undelete,
    /// A drive is to be emptied.
    RetireDrive,
    /// A node that will not come back is declared lost.
    DeclareLost(usize),
    /// A machine takes the place of one that is gone.
    Replace(usize),
    /// A studio takes over the buckets whose tender is gone.
    AdoptBuckets,
    /// A node is removed.
    Remove(usize),
    /// Everything that a thief deleted is taken back.
    UndeleteAll,
    /// A machine's home is copied, for a later [`Fault::RollBack`].
    Backup,
    /// A drive is plugged in again.
    PlugIn(VolumeId),
    /// What nodes say is held against what is so.
    Look,
    /// Something bad.
    Fault(Fault),
    /// Part of the daily life in a studio.
    Life(Life),
    /// A fire at a studio, or a step of the recovery from it.
    Recovery(Recovery),
    /// What a scenario lays down.
    Deed(Deed),
}

impl fmt::Display for Act {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.what {
            What::Fault(fault) => write!(f, "{} fault {}", clock(self.at), fault.word()),
            What::Deed(deed) => write!(f, "{} {deed:?}", clock(self.at)),
            what => write!(f, "{} {what:?}", clock(self.at)),
        }
    }
}

/// What can befall a cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Fault {
    /// A process is killed and starts again.
    Crash,
    /// The power goes at a durable step.
    PowerCut,
    /// A machine stands still for a while.
    Pause,
    /// A clock is set wrong by up to ten years.
    ClockJump,
    /// Two groups of machines cannot talk.
    Partition,
    /// Nothing goes one way between two machines.
    OneWay,
    /// Machines are cut off one after the other and come back in another order.
    Swizzle,
    /// A site burns down.
    SiteLoss,
    /// A drive dies.
    DriveLoss,
    /// A drive dies, and nobody hears of it before something is read.
    SilentDrive,
    /// Someone vanishes with machine and drives.
    Departure,
    /// A machine is off for up to fourteen months.
    LongAbsence,
    /// A machine is stolen, and removed.
    Theft,
    /// Two that do not see each other change who belongs to the library.
    MembershipRace,
    /// Something else fills a drive.
    DiskFull,
    /// A drive fails for a while.
    IoErrors,
    /// A vault throws away what it says it has.
    Liar,
    /// A home is put back to an old copy.
    RollBack,
    /// A member deletes everything.
    Ransomware,
    /// Bits of a few shards rot.
    BitRot,
    /// A write lands in another file.
    Misdirect,
    /// A drive is unplugged for a while.
    Unplug,
    /// A studio is a laptop, and sleeps for minutes or weeks.
    Sleep,
}

pub const FAULTS: [Fault; 23] = [
    Fault::Crash,
    Fault::PowerCut,
    Fault::Pause,
    Fault::ClockJump,
    Fault::Partition,
    Fault::OneWay,
    Fault::Swizzle,
    Fault::SiteLoss,
    Fault::DriveLoss,
    Fault::Departure,
    Fault::LongAbsence,
    Fault::Theft,
    Fault::MembershipRace,
    Fault::DiskFull,
    Fault::IoErrors,
    Fault::Liar,
    Fault::RollBack,
    Fault::Ransomware,
    Fault::BitRot,
    Fault::Misdirect,
    Fault::Unplug,
    Fault::SilentDrive,
    Fault::Sleep,
];

impl Fault {
    /// Its name in reports and scenarios.
    pub fn word(self) -> &'static str {
        match self {
            Self::Crash => "crash",
            Self::PowerCut => "power-cut",
            Self::Pause => "pause",
            Self::ClockJump => "clock-jump",
            Self::Partition => "partition",
            Self::OneWay => "one-way",
            Self::Swizzle => "swizzle",
            Self::SiteLoss => "site-loss",
            Self::DriveLoss => "drive-loss",
            Self::SilentDrive => "silent-drive",
            Self::Departure => "departure",
            Self::LongAbsence => "long-absence",
            Self::Theft => "theft",
            Self::MembershipRace => "membership-race",
            Self::DiskFull => "disk-full",
            Self::IoErrors => "io-errors",
            Self::Liar => "liar",
            Self::RollBack => "roll-back",
            Self::Ransomware => "ransomware",
            Self::BitRot => "bit-rot",
            Self::Misdirect => "misdirect",
            Self::Unplug => "unplug",
            Self::Sleep => "sleep",
        }
    }
}

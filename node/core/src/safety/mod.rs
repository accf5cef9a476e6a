//! Decides what is safe, and whether a destructive action may go ahead.
//!
//! [`assess`] turns [`Evidence`] into an [`Assessment`], which every output renders. [`clear`] gives the [`Clearance`] that an
//! [`Action`] needs. Both first collect [`Concern`]s, and a verdict is derived from those alone. No other module can construct
//! [`Verdict::Safe`] or a `Clearance`.
//!
//! To add a reason why photos may not be safe, add a [`Cause`]. The compiler then asks which actions it blocks.

mod action;
mod card;
mod concern;
mod evidence;
mod history;
mod inventory;
mod library;
mod originals;
mod reliance;
mod shoot;

pub use self::action::{Action, Clearance, Refusal, Release, clear};
pub use self::card::{Card, Intake, card_rolls, drives_beside_originals};
pub use self::concern::{Assessed, Cause, Concern, Severity, Verdict};
pub use self::evidence::{
    Computer, DriveCheck, Evidence, Folder, FolderState, Guest, Health, History, Location, Originals, Shards,
    SharedDrive, Shoot, Unstored,
};
pub use self::history::find_pages;
pub use self::inventory::{Succession, shoots_losing_a_copy};
pub use self::library::{Assessment, assess, has_left};
pub use self::originals::{Fault, OriginalsFault, OriginalsJudge};
pub use self::reliance::{Reliance, Silent};
pub use self::shoot::{ShootAssessment, ShootAssessor, forecast};

//! `volume`: drives that come and go.

use clap::{Subcommand, ValueHint};

use safelight_commands::verify::Verify;
use safelight_commands::volume::add::VolumeAdd;
use safelight_commands::volume::{VolumeEject, VolumeGoneDoc, VolumeKeep, VolumeLost, VolumeRetire};
use safelight_common::units::plain;
use safelight_common::{Failure, Verdict};

use super::args::GlobalArgs;
use super::home::{absolute_volume, volume_name};
use super::output::Shown;
use super::{verify, volumes};

/// `volume`
#[derive(Debug, Subcommand)]
pub enum VolumeVerb {
    /// Add a drive to this computer; an earlier backup of this library on it is used again
    #[command(after_help = "Example: safelight volume add /media/new-drive/safelight")]
    Add {
        /// A folder on the drive
        #[arg(value_name = "PATH[,media=ssd][,capacity=4TB][,site=S][,drive=NAME]", value_hint = ValueHint::DirPath)]
        volume: String,
    },
    /// Prepare a drive for unplugging; its backup still counts while it is away
    #[command(after_help = "Example: safelight volume eject /mnt/stick && umount /mnt/stick")]
    Eject {
        /// Its folder or id
        volume: String,
    },
    /// Report a drive as lost, so that its backup is rebuilt elsewhere
    #[command(after_help = "Example: safelight volume lost 0a1b2c3d    (`safelight volumes` lists the ids)")]
    Lost {
        /// Its folder or id
        volume: String,
    },
    /// Confirm that an unplugged drive will be back, and that a new one does not replace it
    Keep {
        /// Its folder or id
        volume: String,
    },
    /// Check a drive that has been away
    Checkin {
        /// Its folder or id
        volume: String,
    },
    /// Retire a drive: its backup is moved elsewhere first, and `volumes` shows when you can remove it
    Retire {
        /// Its folder or id
        volume: String,
    },
}

pub fn volume(verb: VolumeVerb, global: &GlobalArgs) -> Result<Shown, Failure> {
    match verb {
        VolumeVerb::Add { volume } => {
            global.ask(VolumeAdd { volume: absolute_volume(&volume)? }, volumes::page)
        }
        VolumeVerb::Eject { volume } => global.ask(VolumeEject { volume: volume_name(volume)? }, ejected),
        VolumeVerb::Lost { volume } => global.ask(VolumeLost { volume: volume_name(volume)? }, lost),
        VolumeVerb::Keep { volume } => global.ask(VolumeKeep { volume: volume_name(volume)? }, volumes::page),
        VolumeVerb::Checkin { volume } => {
            global.ask(Verify { volume: Some(volume_name(volume)?) }, verify::page)
        }
        VolumeVerb::Retire { volume } => {
            global.ask(VolumeRetire { volume: volume_name(volume)? }, volumes::page)
        }
    }
}

fn ejected(document: &VolumeGoneDoc) -> String {
    let verdict = match document.verdict {
        Verdict::Safe { .. } => "Everything is safe while it is away.",
        Verdict::CatchingUp => "Some shoots are still being copied.\nNext: safelight status",
        Verdict::AtRisk => "Some shoots are AT RISK while it is away.\nNext: safelight status",
        Verdict::Lost => {
            "Some photos are not on any other drive. Keep this one safe, and plug it in again soon."
        }
    };
    let name = plain(&document.volume.title());
    format!("You can unmount and unplug {name} now.\n{verdict}\nPlug it in again whenever you like.\n")
}

fn lost(document: &VolumeGoneDoc) -> String {
    let verdict = match document.verdict {
        Verdict::Safe { .. } => "Everything is safe without it.",
        Verdict::CatchingUp => "Its backup is being rebuilt on your other drives.\nNext: safelight status",
        Verdict::AtRisk => "Some photos do not have enough backups now.\nNext: safelight status",
        Verdict::Lost => "Some photos are not on any other known drive.\nNext: safelight status",
    };
    let name = plain(&document.volume.title());
    format!(
        "{name} no longer counts as a backup.\n{verdict}\nIf you find it, plug it in and it counts again.\n"
    )
}

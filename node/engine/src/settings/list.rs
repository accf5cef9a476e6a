//! The settings there are.

use safelight_platform::keyring;
use safelight_store::KEYRING;

use super::{inbox, web};

pub struct Setting {
    pub key: &'static str,
    pub kind: Kind,
    pub default: &'static str,
    pub about: &'static str,
}

/// The type of a setting's value.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    /// Bytes a second, or [`NONE`].
    Rate,
    /// A span of time.
    Span,
    /// Hours of the day, or [`NONE`].
    Hours,
    /// A share of a whole, or [`RELEASE`], which changes no setting.
    Percent,
    /// What a volume keeps of one vault's, see [`inbox`].
    Inbox,
    /// Addresses of this computer, or [`NONE`].
    Endpoints,
    /// [`ON`] or [`OFF`].
    Switch,
    /// A folder on this computer, or [`NONE`].
    Folder,
    /// A file on this computer, or [`NONE`].
    File,
    /// An IP address and a port to listen on, or [`NONE`].
    Socket,
    /// One address of this computer, or [`NONE`].
    Endpoint,
    /// [`ON`], [`OFF`], or where certificates are ordered.
    Acme,
    /// Another computer of the library, or [`NONE`]. Its id is kept: any member can give itself any name.
    Member,
    /// A size, or [`OFF`].
    Room,
    /// A [`web::Proxy`], or [`NONE`].
    Proxy,
    /// A [`safelight_common::Pause`].
    Pause,
    /// The name of a shoot, or [`NONE`].
    Shoot,
}

/// The value for "no limit".
pub const NONE: &str = "none";
/// The two ways of a switch.
pub const ON: &str = "on";
pub(super) const OFF: &str = "off";
/// The value that releases the deletion brake.
pub const RELEASE: &str = "release";
/// The settings of how long silent nodes and sites are waited for.
pub const GRACE_NODE: &str = "grace.node";
pub const GRACE_SITE: &str = "grace.site";
/// The setting of what else this computer is called, from outside.
pub(super) const ANNOUNCE: &str = "announce";
/// The setting of how long the trash keeps photos.
pub const QUARANTINE: &str = "quarantine";
/// The setting of the brake.
pub const BRAKE: &str = "brake";
/// The setting of the hours for transfers.
pub(super) const HOURS: &str = "limit.hours";
/// The setting of whether uploads leave room for others.
pub(super) const YIELD: &str = "limit.yield";
/// The setting of the age at which drives are to be replaced.
pub(super) const VOLUME_AGE: &str = "volume.age";
/// Four years: drives fail more and more often from then on.
pub(super) const VOLUME_AGE_DEFAULT: &str = "1460d";
/// The setting of how often people are asked for the recovery phrase.
pub(super) const PHRASE_PERIOD: &str = "phrase.period";
/// Twice a year.
pub(super) const PHRASE_PERIOD_DEFAULT: &str = "182d";

pub const PAUSE: &str = "pause";
/// The setting of the shoot that goes first, and the document with its ids.
pub const SEND_FIRST: &str = "send.first";
pub const SEND_FIRST_IDS: &str = "first-shoot";
/// The setting of how long edits are gathered.
pub const GATHER: &str = "edits.gather";
pub(super) const GATHER_DEFAULT: &str = "10m";
/// The settings of the working folder.
pub const WORKING_FOLDER: &str = "working.folder";
pub const KEEP_LOCAL: &str = "keep.local";

/// All settings, in the order in which `config` lists them.
pub const SETTINGS: &[Setting] = &[
    Setting {
        key: ANNOUNCE,
        kind: Kind::Endpoints,
        default: NONE,
        about: "this computer's public name or forwarded port, such as studio.example.org:3210; separate several \
         with commas",
    },
    Setting {
        key: "audit.period",
        kind: Kind::Span,
        default: "7d",
        about: "how often vaults must prove that they still have your backup",
    },
    Setting {
        key: BRAKE,
        kind: Kind::Percent,
        default: "5%",
        about: "if more than this is deleted within a day, this computer erases nothing until you set `release`; \
         0% never asks",
    },
    Setting {
        key: "drill.period",
        kind: Kind::Span,
        default: "30d",
        about: "how often a studio tests a restore without each place, on a sample of files; 0s turns it off",
    },
    Setting {
        key: GATHER,
        kind: Kind::Span,
        default: GATHER_DEFAULT,
        about: "how long small edits are collected before they are sent to other places; 0s sends each at once",
    },
    Setting {
        key: web::GATEWAY_ADDRESS,
        kind: Kind::Endpoint,
        default: NONE,
        about: "the address that clients use for this gateway, if it is not its public address and listening port",
    },
    Setting {
        key: web::GATEWAY_LISTEN,
        kind: Kind::Socket,
        default: NONE,
        about: "the address on which this gateway accepts clients for a studio, such as 0.0.0.0:443",
    },
    Setting {
        key: web::GATEWAY_ROOM,
        kind: Kind::Room,
        default: OFF,
        about: "how much studios may store on this gateway, so that links work while the studio is off, such as 20GB",
    },
    Setting {
        key: GRACE_NODE,
        kind: Kind::Span,
        default: "24h",
        about: "how long to wait for an offline computer before its backup is rebuilt elsewhere",
    },
    Setting {
        key: GRACE_SITE,
        kind: Kind::Span,
        default: "14d",
        about: "how long to wait for a place whose computers are all offline",
    },
    Setting {
        key: KEEP_LOCAL,
        kind: Kind::Span,
        default: "0s",
        about: "shoots taken within this time, such as 90d, are fetched into the working folder; 0s fetches none",
    },
    Setting {
        key: KEYRING,
        kind: Kind::Switch,
        default: if keyring::IS_USUAL { ON } else { OFF },
        about: "on: your desktop's keyring encrypts this computer's key, so Safelight starts only while you are logged in",
    },
    Setting {
        key: "limit.down",
        kind: Kind::Rate,
        default: NONE,
        about: "download speed limit in bytes a second, such as 5MB; restores are not limited",
    },
    Setting {
        key: HOURS,
        kind: Kind::Hours,
        default: NONE,
        about: "hours of the day for copying between computers, such as 22:00-07:00; restores and photos in \
                danger do not wait",
    },
    Setting {
        key: inbox::KEY,
        kind: Kind::Inbox,
        default: inbox::QUARTER,
        about: "space on each drive for photos imported on a vault and not accepted yet: a size such as 300GB, \
         quarter (of the drive), or none for no limit",
    },
    Setting {
        key: "limit.up",
        kind: Kind::Rate,
        default: NONE,
        about: "upload speed limit in bytes a second, such as 2MB",
    },
    Setting {
        key: YIELD,
        kind: Kind::Switch,
        default: ON,
        about: "on: uploads slow down while something else uses the connection, such as a call; off: they use \
         all of it",
    },
    Setting {
        key: "notify.at-risk",
        kind: Kind::Span,
        default: "24h",
        about: "how long a shoot may be at risk before you get an alert",
    },
    Setting {
        key: "notify.repeat",
        kind: Kind::Span,
        default: "24h",
        about: "when an alert is first repeated; later reminders come after 3, 7, 14 and 30 times as long",
    },
    Setting {
        key: "notify.silent",
        kind: Kind::Span,
        default: "48h",
        about: "how long a place or drive may be offline before you get an alert",
    },
    Setting {
        key: PAUSE,
        kind: Kind::Pause,
        default: OFF,
        about: "pauses copying between computers for a time, such as 1h or 1d; on: until you set off. Restores \
         and photos in danger do not wait",
    },
    Setting {
        key: PHRASE_PERIOD,
        kind: Kind::Span,
        default: PHRASE_PERIOD_DEFAULT,
        about: "how often a studio asks for three of your 24 words, to check that you still have them; 0s turns it off",
    },
    Setting {
        key: "scrub.period",
        kind: Kind::Span,
        default: "30d",
        about: "how often this computer's drives are read and checked in full",
    },
    Setting {
        key: SEND_FIRST,
        kind: Kind::Shoot,
        default: NONE,
        about: "the shoot that is uploaded before all others",
    },
    Setting {
        key: QUARANTINE,
        kind: Kind::Span,
        default: "30d",
        about: "how long deleted photos stay in the trash; only time in which Safelight runs counts",
    },
    Setting {
        key: VOLUME_AGE,
        kind: Kind::Span,
        default: VOLUME_AGE_DEFAULT,
        about: "the age at which Safelight suggests replacing a drive",
    },
    Setting {
        key: web::ACME,
        kind: Kind::Acme,
        default: OFF,
        about: "on accepts the terms of Let's Encrypt and gets certificates there, for this computer's name or a gateway's IP \
                address; or another ACME directory",
    },
    Setting {
        key: web::ACME_TRUST,
        kind: Kind::File,
        default: NONE,
        about: "the certificate of your own ACME server, as a PEM file",
    },
    Setting {
        key: web::CERTIFICATE,
        kind: Kind::File,
        default: NONE,
        about: "a certificate for this computer's name with its chain, as a PEM file",
    },
    Setting {
        key: web::GATEWAY,
        kind: Kind::Member,
        default: NONE,
        about: "the computer through which clients anywhere open this studio's links",
    },
    Setting {
        key: web::KEY,
        kind: Kind::File,
        default: NONE,
        about: "the key of that certificate, if it is in a file of its own",
    },
    Setting {
        key: web::LISTEN,
        kind: Kind::Socket,
        default: NONE,
        about: "where phones and other computers reach the dashboard, such as 0.0.0.0:3212",
    },
    Setting {
        key: web::NAME,
        kind: Kind::Endpoint,
        default: NONE,
        about: "the name that browsers use for this computer, such as photos.example.org",
    },
    Setting {
        key: web::PROXY,
        kind: Kind::Proxy,
        default: NONE,
        about: "the HTTPS name of a reverse proxy on this computer, such as photos.example.org; for one elsewhere add \
                its address: photos.example.org,from=192.168.1.5",
    },
    Setting {
        key: WORKING_FOLDER,
        kind: Kind::Folder,
        default: NONE,
        about: "the folder that imports also copy plain files to, for Lightroom; files that you add or edit there are backed up automatically",
    },
];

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
        about: "where else others reach this computer: a name or a forwarded port, such as \
                studio.example.org:3210; several with commas",
    },
    Setting {
        key: "audit.period",
        kind: Kind::Span,
        default: "7d",
        about: "how often vaults have to prove again that they have what they say",
    },
    Setting {
        key: BRAKE,
        kind: Kind::Percent,
        default: "5%",
        about: "when more than this is deleted within a day, this computer erases nothing until you say \
                `release`; 0% never asks",
    },
    Setting {
        key: "drill.period",
        kind: Kind::Span,
        default: "30d",
        about: "how often a studio rehearses the loss of each place with some of the files; 0s never does",
    },
    Setting {
        key: GATHER,
        kind: Kind::Span,
        default: GATHER_DEFAULT,
        about: "how long small edits wait on this computer at most, to go to other places together; 0s sends each at once",
    },
    Setting {
        key: web::GATEWAY_ADDRESS,
        kind: Kind::Endpoint,
        default: NONE,
        about: "where clients find this gateway, if not at its public address and the port it listens on",
    },
    Setting {
        key: web::GATEWAY_LISTEN,
        kind: Kind::Socket,
        default: NONE,
        about: "where this computer takes clients' connections to pass them to a studio, such as 0.0.0.0:443",
    },
    Setting {
        key: web::GATEWAY_ROOM,
        kind: Kind::Room,
        default: OFF,
        about: "how much studios may leave at this gateway, so that clients get it while the studio is off, such as 20GB",
    },
    Setting {
        key: GRACE_NODE,
        kind: Kind::Span,
        default: "24h",
        about: "how long a silent computer is waited for before its photos are copied again elsewhere",
    },
    Setting {
        key: GRACE_SITE,
        kind: Kind::Span,
        default: "14d",
        about: "the same, for a place where no computer answers",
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
        about: "on: your desktop's keyring seals this computer's key, so Safelight starts only while you are logged in",
    },
    Setting {
        key: "limit.down",
        kind: Kind::Rate,
        default: NONE,
        about: "most bytes a second that come in, such as 5MB; a restore goes as fast as it can",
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
        about: "how much each drive here keeps of what one vault took in and no studio has accepted yet, such as \
                300GB; quarter of the drive, or none for no limit",
    },
    Setting {
        key: "limit.up",
        kind: Kind::Rate,
        default: NONE,
        about: "most bytes a second that go out, such as 2MB",
    },
    Setting {
        key: YIELD,
        kind: Kind::Switch,
        default: ON,
        about: "on: photos sent to other places leave room for whatever else uses the connection, such as calls; off: \
                they take all of it",
    },
    Setting {
        key: "notify.at-risk",
        kind: Kind::Span,
        default: "24h",
        about: "how long a shoot may be at risk before people are told",
    },
    Setting {
        key: "notify.repeat",
        kind: Kind::Span,
        default: "24h",
        about: "what lasts is told again after this, then after 3, 7, 14 and 30 times as long",
    },
    Setting {
        key: "notify.silent",
        kind: Kind::Span,
        default: "48h",
        about: "how long a place or drive may be silent before people are told",
    },
    Setting {
        key: PAUSE,
        kind: Kind::Pause,
        default: OFF,
        about: "stops copying between computers for a time, such as 1h or 1d; on: until you say off. Restores and photos in \
                danger do not wait",
    },
    Setting {
        key: PHRASE_PERIOD,
        kind: Kind::Span,
        default: PHRASE_PERIOD_DEFAULT,
        about: "how often a studio asks for three of your 24 words, to see that you still have them; 0s never does",
    },
    Setting {
        key: "scrub.period",
        kind: Kind::Span,
        default: "30d",
        about: "how often all that is on this computer's drives is read and checked",
    },
    Setting {
        key: SEND_FIRST,
        kind: Kind::Shoot,
        default: NONE,
        about: "the shoot that goes to your other places before all others",
    },
    Setting {
        key: QUARANTINE,
        kind: Kind::Span,
        default: "30d",
        about: "how long deleted photos can be taken back; only time in which Safelight runs counts",
    },
    Setting {
        key: VOLUME_AGE,
        kind: Kind::Span,
        default: VOLUME_AGE_DEFAULT,
        about: "when `volumes` and `status` tell you to replace a drive",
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
        about: "the certificate of an ACME server of your own, as a PEM file",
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
        about: "what browsers call this computer, such as photos.example.org",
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
        about: "where an ingest also puts plain files for Lightroom; what you add or edit there is taken in by itself",
    },
];

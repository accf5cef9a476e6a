//! Next steps as data. A [`Step`] displays as its command line; the dashboard shows it as a button.

use std::fmt;
use std::fmt::Display;

use safelight_core::shown::{last_word, option, quoted};
use schemars::JsonSchema;
use serde::{Deserialize, Deserializer, Serialize};

/// Defines [`Step`] from a table of variants and their command lines.
macro_rules! steps {
    ($($name:ident $({ $($field:ident),+ })? => $line:expr,)+) => {
        /// A command that a person can give next. Words in capitals are theirs to fill in.
        /// Paths need not be text, so `path` and `home` come from [`crate::units::quoted`]; `shoots` is quoted too.
        #[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
        #[serde(tag = "step", rename_all = "kebab-case")]
        pub enum Step {
            $($name $({ $($field: String),+ })?,)+
            /// A step on another computer, which no page of this one can do.
            Remote { there: Box<Step> },
        }

        impl Display for Step {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                match self {
                    $(Self::$name $({ $($field),+ })? => write!(f, "safelight {}", $line),)+
                    Self::Remote { there } => Display::fmt(there, f),
                }
            }
        }

        impl Step {
            /// The same step with `text` for each argument.
            pub(crate) fn with_arguments(&self, text: &str) -> Self {
                match self {
                    $(Self::$name { .. } => Self::$name $({ $($field: text.to_owned()),+ })?,)+
                    Self::Remote { there } => there.with_arguments(text).there(),
                }
            }

            /// Lists every step, with `text` in each field, for the tests of whoever shows them.
            pub fn examples(text: &str) -> Vec<Self> {
                vec![$(Self::$name $({ $($field: text.to_owned()),+ })?),+]
            }
        }
    };
}

steps! {
    Status => "status",
    Shoots => "shoots",
    Files => "files",
    FilesOfShoot => "files SHOOT",
    MergeShoots => "shoot merge SHOOT --into SHOOT",
    SplitShoot => "shoot split SHOOT --into NAME --date DAY",
    Ingest => "ingest",
    IngestCard => "ingest CARD --shoot NAME",
    IngestFolder => "ingest FOLDER --shoot NAME",
    Inbox => "inbox",
    AcceptInbox => "inbox accept",
    Trash => "trash",
    Undelete => "undelete SHOOT",
    ReleaseBrake => "config brake release",
    Restore => "restore",
    RestoreAll => "restore --all --to DIR",
    Recover => "recover",
    RecoverFromPeer => "recover --phrase-file FILE --peer HOST",
    Salvage => "salvage",
    SalvageDrives => "salvage DRIVE... --phrase-file FILE --to DIR",
    SalvageFolders => "salvage DRIVE... --phrase-file FILE --folders --to DIR",
    Verify => "verify",
    Nodes => "nodes",
    NodeAddress => "nodes address NODE HOST:PORT",
    CallNode => "nodes call HOST",
    Doctor => "doctor",
    Lost => "lost",
    Remove => "remove",
    RemoveStudio => "remove STUDIO --phrase-file FILE",
    Retire => "retire",
    Rekey => "rekey",
    RekeyWithPhrase => "rekey --phrase-file FILE",
    Invite => "invite",
    InviteStudio => "invite --role studio --phrase-file FILE",
    AnswerInvite => "invite-answer SHORT-CODE",
    RefuseInvite => "invite-answer --no",
    Join => "join",
    JoinSeeding => "join --seeding",
    Volumes => "volumes",
    AddVolume => "volume add",
    AddCarrier { drive } => format!("volume add {drive}"),
    EjectCarrier { id } => format!("volume eject {id}"),
    RetireCarrier { id } => format!("volume retire {id}"),
    NameVolume => "volume add PATH,drive=NAME",
    LocateShare { site } => format!("volume add {}", last_word(&format!("PATH,site={site}"))),
    EjectVolume => "volume eject",
    RetireVolume => "volume retire",
    Buckets => "bucket list",
    AddBucket => "bucket add ADDRESS --keys-file FILE",
    TakeBucket { address } => format!("bucket add --keys-file FILE {}", last_word(address)),
    CheckBucket => "bucket check",
    GrowBucket { bucket } => format!("bucket set --capacity SIZE {}", last_word(bucket)),
    PlanAdd => "plan add",
    Links => "links",
    EndLink => "links end ID",
    Landing => "landing",
    AddLanding => "landing add",
    RemoveLanding => "landing remove FOLDER",
    Watches => "watch list",
    Exclude => "watch exclude PATTERN",
    NamingHelp => "naming --help",
    WorkingFolder => "config working.folder FOLDER",
    RestoreWorking => "working restore",
    FetchFolders => "working restore",
    RestoreShoot => "working restore SHOOT",
    ForgetWorking => "working forget",
    History => "history",
    AcceptChanges => "watch accept",
    Takeover => "takeover STUDIO",
    Replace { node } => format!("takeover {}", last_word(node)),
    Lockout => "lockout",
    HandOver { node } => format!("retire {}", last_word(node)),
    Guests => "guests",
    HostGuest { guest } => format!("join CODE --volume {}", last_word(&format!("PATH/{guest},capacity=SIZE"))),
    SetLimit { drive } => format!("volume add {}", last_word(drive)),
    AcceptFewerCopies { path, shoot } => format!("working free --fewer-copies --folder {path} {}", last_word(shoot)),
    WatchFolder { shoot } => format!("watch add FOLDER {}", option("--shoot", shoot)),
    WatchJobs { folder } => format!("watch add --shoot-per-folder {}", last_word(folder)),
    AcceptDamaged { path } => format!("watch leave-out {path}"),
    AcceptInFolder { path } => format!("watch accept {path}"),
    RefillFolder { path } => format!("working restore --folder {path}"),
    RefillFile { path, file } => format!("working restore --folder {path} {}", option("--only", file)),
    ForgetInFolder { path } => format!("working forget --folder {path}"),
    RestoreFolder { path, time } => format!("restore --folder {path} --as-of {time} --to DIR"),
    Versions { shoot, file } => format!("versions -- {} {}", quoted(shoot), quoted(file)),
    Config => "config",
    Announce => "config announce HOST",
    AnnouncePort => "config announce HOST:PORT",
    People => "people",
    CheckPhrase => "phrase check",
    Alerts => "notify list",
    AddAlert => "notify add --help",
    RemoveAlert => "notify remove NAME",
    TestAlerts => "notify test",
    SupportBundle => "support-bundle",
    Open => "open",
    Run => "run",
    Setting { key } => format!("config {key}"),
    AddressOf { node } => format!("nodes address {} HOST", quoted(node)),
    LostNode { node } => format!("lost {}", last_word(node)),
    LostSite { site } => format!("lost {}", option("--site", site)),
    Moved { node } => format!("moved {}", last_word(node)),
    Travels { node } => format!("moved --travels {}", last_word(node)),
    NotMovedYet { node } => format!("moved --not-yet {}", last_word(node)),
    OnVpn { node } => format!("moved --vpn {}", last_word(node)),
    KeepVolume { id } => format!("volume keep {id}"),
    RemoveNode { node } => format!("remove {}", last_word(node)),
    RemoveWithPhrase { node } => format!("remove --phrase-file FILE {}", last_word(node)),
    RemoveStolen { id } => format!("remove {id} --phrase-file FILE"),
    ConfirmInvite { code } => format!("invite-answer {code}"),
    Drill { without } => format!("drill {}", option("--without", without)),
    AddFolder { path } => format!("volume add {path}"),
    PlanRetire { drive } => format!("plan retire {drive}"),
    PlanDrive { path } => format!("plan add {path},media=hdd,capacity=4TB"),
    LostVolume { id } => format!("volume lost {id}"),
    ReplaceVolume { id } => format!("volume retire {id}"),
    DecideInbox { verb, vault, shoots } => format!("inbox {verb} {} {shoots}", option("--from", vault)),
    InHome { home, verb } => format!("--home {home} {verb}"),
}

impl Step {
    /// Marks the step as one for another computer.
    pub fn there(self) -> Self {
        Self::Remote { there: Box::new(self) }
    }
}

/// Deserializes steps, without those that only another version knows.
pub fn known_steps<'de, D: Deserializer<'de>>(from: D) -> Result<Vec<Step>, D::Error> {
    let all = Vec::<serde_json::Value>::deserialize(from)?;
    Ok(all.iter().filter_map(|step| Step::deserialize(step).ok()).collect())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn steps_of_other_versions_are_skipped() {
        let steps = json!([{"step": "fly"}, {"step": "lost-node"}, {"step": "trash"}, Step::Verify.there()]);
        assert_eq!(known_steps(steps).unwrap(), [Step::Trash, Step::Verify.there()]);
    }
}

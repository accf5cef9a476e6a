//! What each step is on a page: a button, or plain words where no page can do it.

use safelight_common::Step;

use crate::labels::label;

/// Returns the label of a step's button and the page that it opens.
pub fn page_of(step: &Step) -> Option<(&'static str, &'static str)> {
    use Step::*;
    Some(match step {
        Status => ("See the overview", "/"),
        Shoots | Files | FilesOfShoot | MergeShoots | SplitShoot | RestoreShoot => {
            ("See your shoots", "/shoots")
        }
        Ingest | IngestCard | IngestFolder => ("Add photos", "/add"),
        Inbox | AcceptInbox | DecideInbox { .. } => ("Review the photos", "/add"),
        Nodes
        | NodeAddress
        | AddressOf { .. }
        | Lost
        | LostNode { .. }
        | LostSite { .. }
        | Moved { .. }
        | Remove
        | RemoveNode { .. }
        | RemoveStudio
        | RemoveWithPhrase { .. }
        | RemoveStolen { .. }
        | Retire => ("See your places", "/places"),
        Travels { .. } | NotMovedYet { .. } | OnVpn { .. } | KeepVolume { .. } => {
            ("Answer the question", "/places")
        }
        Volumes
        | RetireVolume
        | EjectVolume
        | EjectCarrier { .. }
        | RetireCarrier { .. }
        | LostVolume { .. }
        | ReplaceVolume { .. }
        | SetLimit { .. }
        | Verify => ("See your drives", "/places"),
        AddVolume | AddCarrier { .. } | AddFolder { .. } | PlanAdd | PlanDrive { .. } | PlanRetire { .. } => {
            ("Add a drive", "/places#drive")
        }
        Buckets | CheckBucket | GrowBucket { .. } => ("See your buckets", "/places"),
        AddBucket | TakeBucket { .. } => ("Add the bucket", "/places/bucket"),
        Replace { .. } => ("See the recovery plan", "/recover"),
        Guests | HostGuest { .. } => ("Room for others", "/places/guests"),
        AcceptFewerCopies { .. } => ("Make room", "/settings/room"),
        Doctor => ("Check the connections", "/places#connections"),
        Invite | InviteStudio | CallNode => ("Add a place", "/places/add"),
        AnswerInvite | ConfirmInvite { .. } => ("Answer it", "/places/add"),
        RefuseInvite => ("Refuse it", "/places/add"),
        Trash => ("See the trash", "/trash"),
        ReleaseBrake => ("Confirm it", "/trash"),
        Undelete => ("Take photos back", "/trash"),
        Restore | RestoreAll | FetchFolders | RefillFile { .. } => ("Bring photos back", "/recover"),
        Drill { .. } => ("Rehearse a loss", "/recover"),
        SupportBundle => ("Get a report", "/settings"),
        Links | EndLink => ("See your links", "/links"),
        History | RestoreFolder { .. } | RefillFolder { .. } | RestoreWorking => {
            ("Bring files back", "/recover/history")
        }
        ForgetWorking | ForgetInFolder { .. } => ("I did that myself", "/recover/history"),
        AcceptChanges | AcceptInFolder { .. } => ("Accept the changes", "/recover/history"),
        Versions { .. } => ("See your shoots", "/shoots"),
        Setting { key } if key.starts_with("web.") || key.starts_with("gateway.") => {
            ("Change the setting", "/settings/access")
        }
        Config | Setting { .. } | Announce | AnnouncePort => ("Change the setting", "/settings/all"),
        People => ("See who has access", "/settings/access"),
        Lockout => ("End all links and sign-ins", "/settings/lockout"),
        CheckPhrase => ("Check the words", "/settings/phrase"),
        Alerts | AddAlert | RemoveAlert | TestAlerts => ("See your alerts", "/settings/alerts"),
        NamingHelp
        | Landing
        | AddLanding
        | RemoveLanding
        | Watches
        | WorkingFolder
        | WatchFolder { .. }
        | WatchJobs { .. } => ("See the folders", "/settings/folders"),
        _ => return None,
    })
}

/// What a sentence on a page says in place of a step's command.
pub fn words_of(step: &Step) -> String {
    use Step::*;
    let setting = |key| label(key).map(|label| format!("the setting “{label}”"));
    let words = match step {
        Setting { key } => setting(key.as_str()),
        Announce | AnnouncePort => setting("announce"),
        WorkingFolder => setting("working.folder"),
        Remote { there } => Some(words_of(there)),
        _ => None,
    };
    words.or_else(|| page_of(step).map(|(label, _)| format!("“{label}”"))).unwrap_or_else(|| {
        String::from(match step {
            Run => "Safelight",
            AcceptDamaged { .. } => {
                "“Accept the damaged files” on the card’s page, or the command under Details"
            }
            HandOver { .. } => "“Hand over”",
            Takeover => "“This replaces …” under Places",
            Open => "opening Safelight from the menu",
            Join | JoinSeeding => "joining with an invite",
            Recover | RecoverFromPeer => "a recovery on a new computer",
            Salvage | SalvageDrives => "“Rescue photos from drives” on a new computer",
            Rekey | RekeyWithPhrase => "a change of keys (see Details)",
            _ => "the command under Details",
        })
    })
}

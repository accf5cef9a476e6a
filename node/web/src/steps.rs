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
        Replace { .. } | Takeover | FetchFolders => ("See the recovery plan", "/recover/photos"),
        Guests | HostGuest { .. } => ("Room for others", "/places/guests"),
        AcceptFewerCopies { .. } => ("Make room", "/settings/room"),
        Doctor => ("Check the connections", "/places#connections"),
        Invite | InviteStudio | CallNode => ("Add an off-site copy", "/places/add"),
        AnswerInvite | ConfirmInvite { .. } => ("Answer it", "/places/add"),
        RefuseInvite => ("Refuse it", "/places/add"),
        Trash => ("See the trash", "/trash"),
        ReleaseBrake => ("Review it", "/trash"),
        Undelete => ("Restore from the trash", "/trash"),
        Restore | RestoreAll | RefillFile { .. } => ("Restore photos", "/recover"),
        Drill { .. } => ("Test a restore", "/recover#drill"),
        SupportBundle => ("Get a report", "/settings"),
        Links | EndLink => ("See your links", "/links"),
        History | RestoreFolder { .. } | RefillFolder { .. } | RestoreWorking => {
            ("Restore the files", "/recover/history")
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

/// How a sentence on a page refers to a step, in place of its command.
pub enum Reference {
    /// The page on which the step is taken, such as "the Places page".
    Page(&'static str),
    /// Anything else that the step is taken with, such as "the command under Details".
    Means(String),
}

pub fn reference(step: &Step) -> Reference {
    use Step::*;
    let setting = |key| label(key).map(|label| format!("the setting “{label}”"));
    let means = match step {
        Setting { key } => setting(key.as_str()),
        Announce | AnnouncePort => setting("announce"),
        Remote { there } => return reference(there),
        WorkingFolder => setting("working.folder"),
        AcceptDamaged { .. } => Some("the button for damaged files".into()),
        HandOver { .. } => return Reference::Page("the overview"),
        Run => Some("Safelight".into()),
        Open => Some("Safelight’s entry in the menu".into()),
        Join | JoinSeeding => Some("an invite".into()),
        Recover | RecoverFromPeer => Some("a recovery on a new computer".into()),
        _ => None,
    };
    match (means, page_of(step)) {
        (Some(means), _) => Reference::Means(means),
        (None, Some((_, path))) => Reference::Page(page_name(path)),
        (None, None) => Reference::Means("the command under Details".into()),
    }
}

fn page_name(path: &str) -> &'static str {
    match path.split(['/', '#']).nth(1).unwrap_or_default() {
        "shoots" => "the Shoots page",
        "add" => "the Add photos page",
        "places" => "the Places page",
        "recover" => "the Recover page",
        "settings" => "the Settings page",
        "trash" => "the Trash page",
        "links" => "the Client links page",
        _ => "the overview",
    }
}

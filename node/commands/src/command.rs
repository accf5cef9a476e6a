//! The list of all requests that a running node takes. The HTTP API follows from it.

use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use safelight_common::{DEFAULT_TIMEOUT, Document, Failure, Outcome, Reporter};
use safelight_engine::rights;
use safelight_engine::workers::drives;
use safelight_library::folders::{everything, export};
use safelight_library::ingest::{self, preview};
use safelight_library::{drill, restore};
use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::{Deserialize, Serialize};

use crate::action::Action;
use crate::app::App;
use crate::thin;
use crate::{
    archive, bucket, cards, config, doctor, eject, files, find, guests, history, inbox, invite, kit, landing,
    links, lockout, lost, moved, naming, nodes, notify, open, people, phrase_check, plan, previews,
    recovery_plan, remove, retire, rule, shoot, shoots, status, support_bundle, takeover, trash, verify,
    volume, volumes, watch, working,
};

/// The one list of commands.
macro_rules! commands {
    ($($name:ident($request:ty),)*) => {
        /// One operation, as the command line and the dashboard ask for it: `{"command":"shoots"}`.
        ///
        /// Names of shoots, nodes and sites are as a person typed them; the node looks them up.
        #[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
        #[serde(tag = "command", rename_all = "kebab-case")]
        pub enum Command {
            $($name($request),)*
        }

        impl Command {
            /// What each command answers with.
            pub fn documents(schemas: &mut SchemaGenerator) -> Vec<(String, Schema)> {
                vec![$((kebab(stringify!($name)), schemas.subschema_for::<<$request as Action>::Document>()),)*]
            }

            /// Boxed, since an `async fn` is compiled in each crate that awaits it, and this one contains all commands.
            pub fn perform<'a>(
                self,
                app: &'a Arc<App>,
                reporter: &'a Reporter,
            ) -> BoxFuture<'a, Result<Outcome<Document>, Failure>> {
                Box::pin(drives::asked_at(safelight_common::wall_millis(), self.dispatch(app, reporter)))
            }

            async fn dispatch(self, app: &Arc<App>, reporter: &Reporter) -> Result<Outcome<Document>, Failure> {
                drives::refresh(&app.engine).await;
                match self {
                    $(Self::$name(request) => {
                        if <$request as Action>::MEMBERS_ONLY {
                            rights::members_only(&app.engine).await?;
                        }
                        Ok(Box::pin(request.perform(app, reporter)).await?.map(Document::new))
                    })*
                }
            }
        }

        $(impl From<$request> for Command {
            fn from(request: $request) -> Self {
                Self::$name(request)
            }
        })*
    };
}

commands! {
    Ingest(ingest::Ingest),
    IngestPreview(preview::IngestPreview),
    Cards(cards::Cards),
    CardEject(eject::CardEject),
    Archive(archive::Archive),
    ArchiveImport(archive::import::ArchiveImport),
    Status(status::Status),
    Shoots(shoots::Shoots),
    Files(files::Files),
    FolderFiles(history::FolderFiles),
    FolderHistory(history::FolderHistory),
    Find(find::Find),
    Previews(previews::Previews),
    LinkAdd(links::LinkAdd),
    LinkList(links::LinkList),
    LinkEnd(links::LinkEnd),
    LinkUpdate(links::LinkUpdate),
    ShootMove(shoot::ShootMove),
    Working(working::Working),
    NamingShow(naming::NamingShow),
    NamingSet(naming::NamingSet),
    Nodes(nodes::Nodes),
    NodeAddress(nodes::address::NodeAddress),
    NodeCall(nodes::call::NodeCall),
    Volumes(volumes::Volumes),
    Invite(invite::MakeInvite),
    Newcomers(invite::Newcomers),
    InviteWait(invite::InviteWait),
    InviteAnswer(invite::InviteAnswer),
    Restore(restore::Restore),
    RestoreFolders(export::RestoreFolders),
    RestoreEverything(everything::RestoreEverything),
    Takeover(takeover::Takeover),
    RecoveryPlan(recovery_plan::RecoveryPlan),
    Lockout(lockout::Lockout),
    Verify(verify::Verify),
    Drill(drill::Drill),
    Delete(trash::delete::Delete),
    Trash(trash::ListTrash),
    Thin(thin::Thin),
    Inbox(inbox::Inbox),
    Undelete(trash::undelete::Undelete),
    Lost(lost::DeclareLost),
    VolumeAdd(volume::add::VolumeAdd),
    VolumeEject(volume::VolumeEject),
    VolumeLost(volume::VolumeLost),
    VolumeKeep(volume::VolumeKeep),
    VolumeRetire(volume::VolumeRetire),
    BucketAdd(bucket::add::BucketAdd),
    BucketSet(bucket::BucketSet),
    BucketCheck(bucket::BucketCheck),
    BucketList(volumes::BucketList),
    Retire(retire::Retire),
    Remove(remove::Remove),
    Moved(moved::Moved),
    Plan(plan::Plan),
    RuleShow(rule::RuleShow),
    RuleSet(rule::RuleSet),
    ConfigGet(config::ConfigGet),
    ConfigSet(config::ConfigSet),
    Open(open::Open),
    PeopleAdd(people::PeopleAdd),
    PeopleList(people::PeopleList),
    PeopleRemove(people::PeopleRemove),
    Doctor(doctor::Doctor),
    NotifyAdd(notify::NotifyAdd),
    NotifyList(notify::NotifyList),
    NotifyRemove(notify::NotifyRemove),
    NotifyTest(notify::NotifyTest),
    SupportBundle(support_bundle::SupportBundle),
    WatchAccept(watch::WatchAccept),
    WatchAdd(watch::WatchAdd),
    WatchCards(watch::WatchCards),
    WatchExclude(crate::exclude::WatchExclude),
    WatchLeaveOut(watch::WatchLeaveOut),
    WatchList(watch::WatchList),
    WatchRemove(watch::WatchRemove),
    LandingAdd(landing::LandingAdd),
    LandingList(landing::LandingList),
    LandingRemove(landing::LandingRemove),
    PhraseQuestion(phrase_check::PhraseQuestion),
    PhraseCheck(phrase_check::PhraseCheck),
    KitMade(kit::KitMade),
    GuestAdd(guests::GuestAdd),
    Guests(guests::Guests),
    FoldersBack(working::all_back::FoldersBack),
}

/// `VolumeAdd` as requests name it: `volume-add`.
fn kebab(name: &str) -> String {
    let mut kebab = String::new();
    for letter in name.chars() {
        if letter.is_uppercase() && !kebab.is_empty() {
            kebab.push('-');
        }
        kebab.extend(letter.to_lowercase());
    }
    kebab
}

/// A command, and how long the caller waits for peers that do not answer.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Request {
    /// What to do.
    #[serde(flatten)]
    pub command: Command,
    /// The caller's patience; the default of the command line when left out.
    #[serde(default = "default_timeout_seconds")]
    pub timeout_seconds: u64,
}

impl Request {
    pub fn patience(&self) -> Duration {
        Duration::from_secs(self.timeout_seconds).min(MAX_PATIENCE)
    }
}

/// Longest patience a caller may ask for.
const MAX_PATIENCE: Duration = Duration::from_secs(7 * 24 * 3600);

fn default_timeout_seconds() -> u64 {
    DEFAULT_TIMEOUT.as_secs()
}

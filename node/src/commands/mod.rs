//! Everything that can be asked of Safelight. Each command has a module of its own here: its request, what is done, the document that
//! comes of it. The command line (`cli/`) has its words and its text, `api/` carries it to a node that runs.
//!
//! What a running node performs is an [`Action`] and stands in the one list below; the HTTP API follows from that.

pub mod archive;
pub mod cards;
pub mod config;
pub mod demo;
pub mod doctor;
pub mod drill;
pub mod eject;
pub mod failure;
pub mod files;
pub mod find;
pub mod inbox;
pub mod ingest;
pub mod init;
pub mod invite;
pub mod join;
pub mod kit;
pub mod landing;
pub mod links;
pub mod local;
pub mod lost;
pub mod moved;
pub mod naming;
pub mod new_node;
pub mod nodes;
pub mod notify;
pub mod open;
pub mod outcome;
pub mod people;
pub mod phrase;
pub mod phrase_check;
pub mod plan;
pub mod previews;
pub mod progress;
pub mod recover;
pub mod rekey;
pub mod remove;
pub mod reporter;
pub mod restore;
pub mod retire;
pub mod rights;
pub mod risk;
pub mod rule;
pub mod run;
pub mod salvage;
pub mod service;
pub mod setup;
pub mod shoot;
pub mod shoots;
pub mod status;
pub mod support_bundle;
pub mod trash;
pub mod typed;
pub mod verdict;
pub mod verify;
pub mod volume;
pub mod volumes;
pub mod watch;
pub mod who;
pub mod working;

#[cfg(test)]
mod tests;

use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::api::Operator;
use crate::commands::failure::Failure;
use crate::commands::outcome::Outcome;
use crate::commands::reporter::Reporter;
use crate::shell::Shell;

/// What a running node can be asked, and what it does then.
pub trait Action: Serialize + DeserializeOwned + JsonSchema + Send {
    /// What it answers with.
    type Document: Serialize + JsonSchema;

    /// It changes what others rely on, so it is refused on a node that does not belong to the library.
    const MEMBERS_ONLY: bool = true;

    /// Does it. Polled to its end even when the caller went away: `reporter` then says so, and a long command ends at its next
    /// safe point.
    fn perform(
        self,
        shell: &Arc<Shell>,
        reporter: &Reporter,
    ) -> impl Future<Output = Result<Outcome<Self::Document>, Failure>> + Send;
}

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

            pub async fn perform(self, shell: &Arc<Shell>, reporter: &Reporter) -> Result<Outcome, Failure> {
                match self {
                    $(Self::$name(request) => {
                        if <$request as Action>::MEMBERS_ONLY {
                            rights::members_only(shell).await?;
                        }
                        Ok(Box::pin(request.perform(shell, reporter)).await?.encode())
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
    IngestPreview(ingest::preview::IngestPreview),
    Cards(cards::Cards),
    CardEject(eject::CardEject),
    Archive(archive::Archive),
    ArchiveImport(archive::import::ArchiveImport),
    Status(status::Status),
    Shoots(shoots::Shoots),
    Files(files::Files),
    Find(find::Find),
    Previews(previews::Previews),
    LinkAdd(links::LinkAdd),
    LinkList(links::LinkList),
    LinkEnd(links::LinkEnd),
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
    Verify(verify::Verify),
    Drill(drill::Drill),
    Delete(trash::delete::Delete),
    Trash(trash::ListTrash),
    Inbox(inbox::Inbox),
    Undelete(trash::undelete::Undelete),
    Lost(lost::DeclareLost),
    VolumeAdd(volume::add::VolumeAdd),
    VolumeEject(volume::VolumeEject),
    VolumeLost(volume::VolumeLost),
    VolumeRetire(volume::VolumeRetire),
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
    WatchAdd(watch::WatchAdd),
    WatchCards(watch::WatchCards),
    WatchLeaveOut(watch::WatchLeaveOut),
    WatchList(watch::WatchList),
    WatchRemove(watch::WatchRemove),
    LandingAdd(landing::LandingAdd),
    LandingList(landing::LandingList),
    LandingRemove(landing::LandingRemove),
    PhraseQuestion(phrase_check::PhraseQuestion),
    PhraseCheck(phrase_check::PhraseCheck),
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

/// Performs the commands that people give a running node.
struct NodeOperator(pub Arc<Shell>);

impl Operator for NodeOperator {
    fn perform(&self, command: Command, reporter: Reporter) -> BoxFuture<'_, Result<Outcome, Failure>> {
        Box::pin(async move { command.perform(&self.0, &reporter).await })
    }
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

/// How long commands wait for peers unless told otherwise.
pub const DEFAULT_TIMEOUT: Duration = Duration::from_secs(60);

fn default_timeout_seconds() -> u64 {
    DEFAULT_TIMEOUT.as_secs()
}

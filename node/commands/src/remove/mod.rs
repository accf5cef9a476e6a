//! `remove`: ends a node's membership for good, and says plainly what whoever has the machine can do and cannot.

mod describe;
pub mod document;
pub mod error;

use std::sync::Arc;

use safelight_common::{Failure, Outcome, PhraseText, Reporter, Step, Verdict, notice};
use safelight_core::event::{Confirmed, Event};
use safelight_core::node::Node;
use safelight_engine::Engine;
use safelight_engine::names::normal_name;
use safelight_engine::resolve::{NameError, nodes_named, unknown_node};
use safelight_engine::rights::studio_only;
use safelight_engine::settings::web::WebSettings;
use safelight_library::shoots::all_shoots;
use safelight_proto::id::{NodeId, Prefix};
use safelight_proto::record::Leaver;
use safelight_proto::vocabulary::Role;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use self::describe::{describe, strangers_of};
use self::document::{FallenShootDoc, RemovalDoc};
use self::error::RemoveError;
use crate::action::Action;
use crate::app::App;
use crate::bucket;
use crate::links::{self, recall};
use crate::overview::local::local_state;
use crate::overview::nodes::NodeState;
use crate::overview::orphans;
use crate::phrase::phrase_of;
use crate::status::Shoots;
use crate::status::snapshot;
use crate::takeover::others::give_up;

/// Ends a node's membership for good.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Remove {
    /// By name or id.
    pub node: String,
    /// The recovery phrase, which only a studio's removal needs.
    #[serde(default)]
    pub phrase: Option<PhraseText>,
    /// Only says what it would mean.
    #[serde(default)]
    pub preview: bool,
    /// Nodes that it had let in or removed, and that do not belong to the library, by name or id. All others do.
    #[serde(default)]
    pub strangers: Vec<String>,
    /// What it had deleted stays deleted, also where it can still be taken back.
    #[serde(default)]
    pub keep_deleted: bool,
}

impl Action for Remove {
    type Document = RemovalDoc;

    async fn perform(self, app: &Arc<App>, reporter: &Reporter) -> Result<Outcome<RemovalDoc>, Failure> {
        let Self { node: text, phrase, preview, strangers, keep_deleted } = self;
        studio_only(&app.engine, "remove another computer")?;
        let id = node_to_remove(&app.engine, &text).await?;
        let Right { role, needs_phrase, delegate } =
            app.engine.core.ask(move |node| right(node, &id)).await?;
        let with_phrase = Step::RemoveWithPhrase { node: text.clone() }.into();
        let authority = match &phrase {
            Some(text) => Some(Box::new(phrase_of(text, &app.engine)?.authority())),
            None if preview => None,
            None if needs_phrase => {
                return Err(RemoveError::NeedsPhrase { node: text.clone(), command: with_phrase }.into());
            }
            None if !delegate => return Err(RemoveError::MayNot { command: with_phrase }.into()),
            None => None,
        };
        bucket::refresh(&app.engine, Leaver::Node(id), reporter).await?;
        let here = local_state(&app.engine);
        let reader = Arc::clone(app);
        let described = app.engine.core.ask(move |node| {
            let strangers = strangers_of(node, &id, &strangers)?;
            let confirmed = Confirmed { strangers, deletions: keep_deleted };
            let shoots = all_shoots(node, &reader.engine.names);
            describe(node, &id, role, &confirmed, &shoots, &here).map(|document| (document, confirmed))
        });
        let (mut document, confirmed) = described.await??;
        document.preview = preview;
        document.needs_phrase = needs_phrase || !delegate;
        if has_deliveries(&app.engine, id).await {
            document.can.push("serve the deliveries that you stored there to anybody with their links, even links that you end".into());
        }
        if !preview {
            // A full disk must not keep a thief in the library.
            if let Err(failure) = orphans::note_removal(&app.engine, id).await {
                reporter.notice(notice!("You will not be reminded of its buckets: {}", failure.message));
            }
            app.engine.core.settle(Event::Remove { node: id, authority, confirmed }).await?;
            document.removed.state = NodeState::Removed;
            document.removed.addresses.clear();
            if role == Role::Studio {
                end_its_links(app, id, reporter).await;
            }
        }
        let after = snapshot(app, Shoots::All).await?;
        // A removed computer is no longer part of the library's assessment, so its unknown work is reported here.
        let verdict =
            if document.may_hold_unknown_work { after.verdict.max(Verdict::AtRisk) } else { after.verdict };
        let fallen = after.shoots.into_iter().filter(|shoot| !shoot.verdict.is_safe());
        let fallen = fallen.map(|shoot| FallenShootDoc { name: shoot.name.clone(), verdict: shoot.verdict });
        Ok(Outcome::done(RemovalDoc { verdict, shoots: fallen.collect(), ..document }))
    }
}

async fn has_deliveries(engine: &Engine, gateway: NodeId) -> bool {
    recall::Recall::all(&engine.store).iter().any(|recall| recall.gateway == gateway.0)
        || (WebSettings::of(&engine.store).gateway == Some(gateway)
            && links::working(engine).await.is_ok_and(|links| links.iter().any(|link| link.leave)))
}

/// The studio is removed whatever comes of this, so a failure is only told.
async fn end_its_links(app: &App, studio: NodeId, reporter: &Reporter) {
    let ended = give_up(&app.engine, studio).await;
    if let Err(failure) = recall::follow_change(app, reporter).await.and(ended) {
        reporter.notice(notice!("Its deliveries may be still open at the gateway: {}", failure.message));
    }
}

async fn node_to_remove(engine: &Arc<Engine>, text: &str) -> Result<NodeId, Failure> {
    let text = text.to_owned();
    let id = engine.core.ask(move |node| resolve(node, text)).await??;
    if id == engine.me {
        return Err(RemoveError::ItIsThisOne.into());
    }
    Ok(id)
}

/// The member that `text` names, or else the cut-off vault.
fn resolve(node: &Node, text: String) -> Result<NodeId, Failure> {
    let prefix = Prefix::parse(&text);
    let has_prefix = |id: &NodeId| prefix.as_ref().is_some_and(|prefix| prefix.matches(id));
    let mut found = nodes_named(node, &text);
    if found.is_empty() {
        let is_meant =
            |(id, name): &(NodeId, &str)| has_prefix(id) || normal_name(name) == normal_name(&text);
        found.extend(node.manifest().cut_off().into_iter().filter(is_meant).map(|(id, _)| id));
    }
    match found[..] {
        [id] => Ok(id),
        [] if node.manifest().members().removed().any(has_prefix) => Err(RemoveError::RemovedBefore.into()),
        [] => Err(unknown_node(node, &text)),
        _ => Err(NameError::SeveralNodes { node: text }.into()),
    }
}

/// What it takes to remove a node.
struct Right {
    role: Role,
    /// Whom the authority let in it alone removes.
    needs_phrase: bool,
    /// This node may remove others without it.
    delegate: bool,
}

fn right(node: &Node, id: &NodeId) -> Right {
    let members = node.manifest().members();
    let role = members.get(id).map_or(Role::Vault, |member| member.role);
    let needs_phrase = role == Role::Studio || members.is_the_authoritys(id);
    Right { role, needs_phrase, delegate: members.is_delegate(&node.id()) }
}

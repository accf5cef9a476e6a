//! `inbox`: what vaults took in and no studio has accepted; people look at it, and accept or refuse it.

use std::collections::BTreeSet;
use std::sync::Arc;

use safelight_common::units::short;
use safelight_common::{Exit, Explain, Failure, Notice, Outcome, Reporter, Step, notice};
use safelight_core::event::Event;
use safelight_core::manifest::trash_whole_roll;
use safelight_core::node::Node;
use safelight_core::shown::last_word;
use safelight_engine::Engine;
use safelight_engine::resolve::named_among;
use safelight_engine::rights::studio_only;
use safelight_library::deletions::CHANGE_LOCK;
use safelight_library::restore::Selection;
use safelight_library::shoots::{ShootView, find_shoot};
use safelight_proto::id::{NodeId, RollId};
use safelight_proto::record::{Body, Packed, Roll};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::action::Action;
use crate::app::App;
use crate::overview::parcels::{InboxDoc, ParcelDoc, inbox, lines};
use crate::trash::delete;
use crate::trash::document::DeletionDoc;

/// Lists what vaults took in and no studio has accepted; accepts or refuses it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Inbox {
    /// What becomes of it.
    #[serde(default)]
    pub decision: Option<Decision>,
}

impl Action for Inbox {
    type Document = Decided;

    async fn perform(self, app: &Arc<App>, _reporter: &Reporter) -> Result<Outcome<Decided>, Failure> {
        let engine = &app.engine;
        Ok(match self.decision {
            None => list(engine, Vec::new()).await?.map(Decided::Listed),
            Some(Decision::Accept { what, from }) => accept(engine, what, from).await?.map(Decided::Listed),
            Some(Decision::Refuse { shoot, from }) => {
                refuse(engine, shoot, from).await?.map(Decided::Refused)
            }
        })
    }
}

/// What comes of it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(untagged)]
pub enum Decided {
    /// What is there now, and what was accepted.
    Listed(InboxDoc),
    /// What went to the trash.
    Refused(DeletionDoc),
}

/// A studio's word on what vaults took in.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum Decision {
    /// It is kept like what a studio took in.
    Accept {
        /// Which shoots.
        what: Selection,
        /// Only what this vault took in, by name or id.
        #[serde(default)]
        from: Option<String>,
    },
    /// It goes to the trash.
    Refuse {
        /// The shoot.
        shoot: String,
        /// The vault that took it in, by name or id.
        #[serde(default)]
        from: Option<String>,
    },
}

async fn list(engine: &Arc<Engine>, accepted: Vec<ParcelDoc>) -> Result<Outcome<InboxDoc>, Failure> {
    let inbox = ask(engine, |node, all| lines(node, &all)).await?;
    Ok(Outcome::done(InboxDoc { inbox, accepted, may_decide: engine.has_reading_key() }))
}

/// Asks something about all that is in the inbox.
async fn ask<T: Send + 'static>(
    engine: &Arc<Engine>,
    question: impl FnOnce(&Node, Vec<ShootView>) -> T + Send + 'static,
) -> Result<T, Failure> {
    let reader = Arc::clone(engine);
    let asked = engine.core.ask(move |node| question(node, inbox(node, &reader.names)));
    Ok(asked.await?)
}

async fn accept(
    engine: &Arc<Engine>,
    what: Selection,
    from: Option<String>,
) -> Result<Outcome<InboxDoc>, Failure> {
    studio_only(engine, "accept photos")?;
    let chosen = ask(engine, move |node, all| {
        let chosen = choose(node, all, "accept", &what, from.as_deref())?;
        // What else it rests on goes with it, as far as the same vault took that in.
        let rests_on = |roll: &Roll| {
            let all = roll.references.iter().copied().chain([roll.roll]);
            all.filter(|other| taker(node, other) == taker(node, &roll.roll)).collect::<Vec<RollId>>()
        };
        let rolls: BTreeSet<RollId> =
            chosen.iter().flat_map(|shoot| &shoot.rolls).flat_map(rests_on).collect();
        Ok::<_, Failure>((lines(node, &chosen), node.acceptance_records(rolls)))
    });
    let (accepted, words) = chosen.await??;
    engine.core.settle(Event::Say(words)).await?;
    list(engine, accepted).await
}

async fn refuse(
    engine: &Arc<Engine>,
    shoot: String,
    from: Option<String>,
) -> Result<Outcome<DeletionDoc>, Failure> {
    studio_only(engine, "refuse photos")?;
    let _one = CHANGE_LOCK.lock().await;
    let chosen = ask(engine, move |node, all| {
        let chosen = choose(node, all, "refuse", &Selection::Shoot(shoot.clone()), from.as_deref())?;
        let line = lines(node, &chosen).into_iter().next();
        line.zip(chosen.into_iter().next()).ok_or_else(|| nothing_of(&shoot))
    });
    let (line, found) = chosen.await??;
    // The second record marks this as a refusal, which gives way to another studio's acceptance.
    let refusal =
        |roll: &Roll| [trash_whole_roll(roll.roll), Body::Packed(Packed { roll: roll.roll, stands: false })];
    let records = found.rolls.iter().flat_map(refusal).collect();
    let clearance = delete::clear_deletion(engine).await?;
    let document = delete::discard(engine, clearance, found, records, (line.files, line.bytes)).await?;
    // Where its name cannot be read, its id brings it back.
    let shoot = document.shoot.or_else(|| Some(short(&line.id)));
    Ok(Outcome::done(DeletionDoc { shoot, taken_in_by: Some(line.taken_in_by), ..document }))
}

/// The vault in whose inbox `roll` is.
fn taker(node: &Node, roll: &RollId) -> Option<NodeId> {
    node.manifest().unaccepted_from(roll)
}

/// Of `all` that is in the inbox what is meant. Unless that is everything, it is what one vault took in: nobody is to lose a
/// wedding because somebody else's stray file is refused.
fn choose(
    node: &Node,
    mut all: Vec<ShootView>,
    verb: &str,
    what: &Selection,
    from: Option<&str>,
) -> Result<Vec<ShootView>, Failure> {
    if let Selection::Shoot(shoot) = what {
        all = vec![find_shoot(&all, shoot).map_err(|_| nothing_of(shoot))?];
    }
    let rolls = all.iter().flat_map(|shoot| &shoot.rolls);
    let mut vaults: BTreeSet<NodeId> = rolls.filter_map(|roll| taker(node, &roll.roll)).collect();
    if let Some(from) = from {
        vaults = named_among(node, from, &vaults).into_iter().collect();
        if vaults.is_empty() {
            return Err(InboxError::NothingFrom { vault: from.to_owned() }.into());
        }
    }
    if vaults.len() > 1 && (from.is_some() || *what != Selection::All) {
        return Err(whose(node, &vaults, verb, what));
    }
    for shoot in &mut all {
        shoot.rolls.retain(|roll| taker(node, &roll.roll).is_some_and(|by| vaults.contains(&by)));
    }
    all.retain(|shoot| !shoot.rolls.is_empty());
    Ok(all)
}

fn nothing_of(shoot: &str) -> Failure {
    Failure::from(InboxError::NothingOf { shoot: shoot.to_owned() })
}

/// Asks which of several vaults is meant, with what to type for each.
fn whose(node: &Node, vaults: &BTreeSet<NodeId>, verb: &str, what: &Selection) -> Failure {
    let word = |vault: &NodeId| {
        let name = node.name_of(vault);
        if named_among(node, &name, vaults).len() == 1 { name } else { vault.short() }
    };
    let words: Vec<String> = vaults.iter().map(word).collect();
    let target = match what {
        Selection::All => "--all".to_owned(),
        Selection::Shoot(shoot) => last_word(shoot),
    };
    let step = |vault| Step::DecideInbox { verb: verb.into(), vault, shoots: target.clone() };
    let each = words.iter().cloned().map(step).map(Notice::from);
    let commands = each.reduce(|all, one| notice!("{} or {}", all, one)).unwrap_or_default();
    InboxError::SeveralVaults { vaults: words.join(", "), commands }.into()
}

/// Why nothing in the inbox is accepted or refused.
#[derive(Debug, Clone, PartialEq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
pub enum InboxError {
    #[error("the inbox has no photos of '{shoot}', or that name matches several shoots")]
    NothingOf { shoot: String },
    #[error("the inbox has no photos that '{vault}' imported into that shoot")]
    NothingFrom { vault: String },
    #[error("several computers imported photos into that shoot. Choose one of: {vaults}")]
    SeveralVaults { vaults: String, commands: Notice },
}

impl Explain for InboxError {
    fn next(&self) -> Option<Notice> {
        Some(match self {
            Self::NothingOf { .. } | Self::NothingFrom { .. } => Step::Inbox.into(),
            Self::SeveralVaults { commands, .. } => commands.clone(),
        })
    }

    fn exit(&self) -> Exit {
        match self {
            Self::SeveralVaults { .. } => Exit::Usage,
            _ => Exit::Failed,
        }
    }
}

//! Invites, as their owner meets them: made, waited for, answered.
//!
//! A studio comes in only by the owner's word: a yes to its short code, or the name of the very node in the invite.

pub mod document;
pub mod error;

use std::str::FromStr;
use std::sync::Arc;
use std::time::Duration;

use safelight_common::typed::as_text;
use safelight_common::{Failure, NodeError, Outcome, PhraseText, Progress, Reporter, wall_millis};
use safelight_core::event::{Ending, Event, InviteState, Newcomer};
use safelight_engine::Engine;
use safelight_proto::id::{Hash, NodeId};
use safelight_proto::invite::{Invite, InviteError, ShortCode, ShortInvite};
use safelight_proto::limit;
use safelight_proto::vocabulary::Role;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use self::document::{InviteDoc, NewcomersDoc};
use self::error::InvitingError;
use crate::action::Action;
use crate::app::App;
use crate::overview::newcomers::{NewcomerDoc, document};
use crate::phrase::phrase_of;

/// Makes a code that lets one more node in.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct MakeInvite {
    /// What the newcomer may do.
    #[serde(with = "as_text")]
    #[schemars(with = "String")]
    pub role: Role,
    /// How long the code holds.
    pub expires_seconds: u64,
    /// The recovery phrase, which only a `studio` invite needs.
    pub phrase: Option<PhraseText>,
    /// The inviting side is asked before a `studio` is let in. Always so; nodes of before asked only when this was set.
    #[serde(default)]
    pub attended: bool,
    /// The caller goes on to wait for the studio, and is there to be asked.
    #[serde(default)]
    pub watched: bool,
    /// The id of the one node that a `studio` invite lets in, without a question.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expect: Option<String>,
}

impl Action for MakeInvite {
    type Document = InviteDoc;

    /// Its studio is let in after [`answer`] or [`answer_code`], or when it is the node that is expected.
    async fn perform(self, app: &Arc<App>, _reporter: &Reporter) -> Result<Outcome<InviteDoc>, Failure> {
        let engine = &app.engine;
        let Self { role, expires_seconds, phrase, watched, .. } = self;
        let expected = self.expect.as_deref().map(parse_id::<NodeId>).transpose()?;
        let authority = match (role, phrase) {
            (Role::Vault, _) if expected.is_some() => {
                return Err(InvitingError::OnlyStudiosAreExpected.into());
            }
            (Role::Vault, _) => None,
            (Role::Studio, None) => return Err(InvitingError::NeedsPhrase.into()),
            (Role::Studio, Some(text)) => Some(phrase_of(&text, engine)?.authority()),
        };
        if role == Role::Studio && !engine.has_reading_key() {
            return Err(InvitingError::VaultHasNoKey.into());
        }
        if !engine.core.ask(move |node| node.may_invite(role)).await? {
            return Err(InvitingError::MayNotInvite.into());
        }
        let mut seed = [0; 10];
        getrandom::fill(&mut seed)
            .map_err(|error| Failure::caused(error, |reason| NodeError::System { reason }))?;
        let secret = ShortInvite::secret(&seed);
        let life = (expires_seconds.saturating_mul(1000)).min(limit::INVITE_MILLIS);
        let expires = wall_millis() + life;
        let state = match authority {
            Some(authority) => InviteState { watched, ..InviteState::studio(expires, authority, expected) },
            None => InviteState::new(role, expires),
        };
        engine.core.settle(Event::Invite(Hash::of(&secret), state)).await?;
        let addresses = engine.net.addresses().iter().map(ToString::to_string).collect();
        let code =
            Invite { library: engine.library_id, inviter: engine.me, addresses, secret, role, expires };
        let short = ShortInvite::new(&engine.me, engine.net.doors(), seed, role, expires);
        let expires = std::time::UNIX_EPOCH + Duration::from_millis(expires);
        Ok(Outcome::done(InviteDoc {
            code: code.to_string(),
            // In small letters: scripts look for the long one by its capitals.
            short_code: short.map(|short| short.to_string().to_lowercase()),
            role: role.to_string(),
            expires: humantime::format_rfc3339_seconds(expires).to_string(),
            expects: expected.map(|node| node.to_string()),
            only_near: !engine.net.is_found_from_outside(),
        }))
    }
}

/// Lists the studios that came with an invite and wait for an answer.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Newcomers {}

impl Action for Newcomers {
    type Document = NewcomersDoc;

    async fn perform(self, app: &Arc<App>, _reporter: &Reporter) -> Result<Outcome<NewcomersDoc>, Failure> {
        let waiting = app.engine.core.ask(|node| {
            let waiting = node.newcomers(wall_millis());
            waiting.filter_map(|(hash, found)| Some(document(hash, node.invited(hash)?, found))).collect()
        });
        Ok(Outcome::done(NewcomersDoc { newcomers: waiting.await? }))
    }
}

/// Waits until a newcomer shows the code of a `studio` invite, and for what becomes of it. A caller who leaves ends the invite.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct InviteWait {
    /// BLAKE3 of the code's secret, in hex.
    pub invite: String,
    /// Who has come already: waits until it is let in.
    pub newcomer: Option<String>,
}

impl Action for InviteWait {
    type Document = NewcomerDoc;

    /// Says on the way if another comes with the same code. When the caller leaves, nobody is there to be asked any more.
    async fn perform(self, app: &Arc<App>, reporter: &Reporter) -> Result<Outcome<NewcomerDoc>, Failure> {
        let hash: Hash = parse_id(&self.invite)?;
        reporter.progress(Progress { phase: "waiting for the new studio".into(), ..Progress::default() });
        let mut told = false;
        loop {
            let state = state_of(&app.engine, hash).await?;
            if let Some(found) = &state.newcomer
                && (state.used_by.is_some() || self.newcomer.is_none())
            {
                return Ok(Outcome::done(document(&hash, &state, found)));
            }
            if let Some((name, site)) = state.rival.as_ref().filter(|_| !told) {
                told = true;
                reporter.notice(format!(
                    "Warning: {name} at {site} tried to use the same code and was refused. Somebody else has the \
                     code, so approve only if the short codes match."
                ));
            }
            if let Some(ending) = state.ending(wall_millis()) {
                return Err(ended(ending, state.newcomer.as_ref()));
            }
            tokio::select! {
                () = tokio::time::sleep(LOOK) => {}
                () = reporter.cancelled() => {
                    app.engine.core.settle(Event::EndInvite(hash, Ending::Withdrawn)).await?;
                    return Err(ended(Ending::Withdrawn, None));
                }
            }
        }
    }
}

/// Says whether the screen of a newcomer shows the same short code. If not, the invite ends.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct InviteAnswer {
    /// BLAKE3 of the code's secret, in hex.
    #[serde(default)]
    pub invite: String,
    /// Who was asked about.
    #[serde(default)]
    pub newcomer: String,
    /// It does.
    pub same: bool,
    /// What its people read out, in place of the two above. If nobody who waits shows it, all of them are refused.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub short_code: Option<String>,
}

impl Action for InviteAnswer {
    type Document = NewcomerDoc;

    async fn perform(self, app: &Arc<App>, _reporter: &Reporter) -> Result<Outcome<NewcomerDoc>, Failure> {
        match self.short_code {
            Some(code) if self.same => answer_code(&app.engine, &code).await,
            _ => answer(&app.engine, &self.invite, &self.newcomer, self.same).await,
        }
    }
}

/// Between two looks at whether somebody came with an invite.
const LOOK: Duration = Duration::from_millis(250);

/// Lets in the newcomer whose screen shows the same short code, or ends the invite.
async fn answer(
    engine: &Arc<Engine>,
    invite: &str,
    newcomer: &str,
    same: bool,
) -> Result<Outcome<NewcomerDoc>, Failure> {
    let hash: Hash = parse_id(invite)?;
    let node: NodeId = parse_id(newcomer)?;
    let of_this = |state: &InviteState| state.newcomer.clone().filter(|found| found.node == node);
    let unknown = || Failure::from(InvitingError::NobodyCame);
    of_this(&state_of(engine, hash).await?).ok_or_else(unknown)?;
    let event = match same {
        true => Event::Confirmed { invite: hash, newcomer: node },
        false => Event::EndInvite(hash, Ending::Refused),
    };
    engine.core.settle(event).await?;
    let state = state_of(engine, hash).await?;
    let found = of_this(&state).ok_or_else(unknown)?;
    match state.ending(wall_millis()) {
        Some(ending) if same || ending != Ending::Refused => Err(ended(ending, Some(&found))),
        None if !same => {
            Err(InvitingError::WasLetInBefore { who: format!("{} at {}", found.name, found.site) }.into())
        }
        _ => Ok(Outcome::done(document(&hash, &state, &found))),
    }
}

/// Lets in the newcomer whose people read out this short code. After a wrong one nobody who waits is let in any more.
async fn answer_code(engine: &Arc<Engine>, text: &str) -> Result<Outcome<NewcomerDoc>, Failure> {
    let wrong = |error: InviteError| Failure::caused(error, |reason| InvitingError::WrongForm { reason });
    let code: ShortCode = text.parse().map_err(wrong)?;
    let owned = |(invite, found): (&Hash, &Newcomer)| (*invite, found.clone());
    let waiting: Vec<_> =
        engine.core.ask(move |node| node.newcomers(wall_millis()).map(owned).collect()).await?;
    if waiting.is_empty() {
        return Err(InvitingError::NobodyWaits.into());
    }
    engine.core.settle(Event::ReadOut(code)).await?;
    for (invite, _) in &waiting {
        let state = state_of(engine, *invite).await?;
        if let Some(found) = state.newcomer.as_ref().filter(|found| found.confirmed) {
            return Ok(Outcome::done(document(invite, &state, found)));
        }
    }
    let names: Vec<_> =
        waiting.iter().map(|(_, found)| format!("{} at {}", found.name, found.site)).collect();
    Err(InvitingError::WrongCode { short_code: code.to_string(), names: names.join(" or ") }.into())
}

fn parse_id<T: FromStr>(text: &str) -> Result<T, InvitingError> {
    text.parse().map_err(|_| InvitingError::NotAnId { text: text.to_owned() })
}

async fn state_of(engine: &Arc<Engine>, hash: Hash) -> Result<InviteState, Failure> {
    let state = engine.core.ask(move |node| node.invited(&hash).cloned()).await?;
    let state = state.filter(|state| state.role == Role::Studio && state.expected.is_none());
    Ok(state.ok_or(InvitingError::NothingToAnswer)?)
}

fn ended(ending: Ending, newcomer: Option<&Newcomer>) -> Failure {
    let who = newcomer.map_or("the newcomer".to_owned(), |found| format!("{} at {}", found.name, found.site));
    match ending {
        Ending::Expired => InvitingError::Expired,
        Ending::Refused => InvitingError::Refused { who },
        Ending::Withdrawn => InvitingError::Withdrawn,
        Ending::Restarted => InvitingError::Restarted,
        Ending::Declined => InvitingError::Declined { who },
    }
    .into()
}

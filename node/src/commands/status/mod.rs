//! `status`: whether every shoot is safe, and what to do if not.

mod collisions;
mod consent;
pub mod document;
pub mod home;
pub mod library;
mod members;
mod silence;
pub mod transfers;
mod versions;
pub mod warnings;

use std::sync::Arc;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::backlog::BacklogDoc;
use crate::commands::failure::Failure;
use crate::commands::local::local;
use crate::commands::outcome::Outcome;
use crate::commands::phrase_check::PhraseDoc;
use crate::commands::reporter::Reporter;
use crate::commands::shoots::{ShootView, guess_shoot};
use crate::commands::status::document::StatusDoc;
use crate::commands::verdict::Verdict;
use crate::commands::{Action, files, phrase_check};
use crate::shell::Shell;

/// Says whether every shoot is safe, or one.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Status {
    /// One shoot only.
    pub shoot: Option<String>,
}

impl Action for Status {
    type Document = StatusDoc;
    const MEMBERS_ONLY: bool = false;

    async fn perform(self, shell: &Arc<Shell>, reporter: &Reporter) -> Result<Outcome<StatusDoc>, Failure> {
        let reporter = reporter.clone();
        let document = match self.shoot {
            None => look(shell, |shoots| Ok(shoots.to_vec())).await?,
            Some(text) => {
                let stored = look_at_stored(shell, move |shoots| {
                    Ok(vec![
                        guess_shoot(shoots, &text)
                            .inspect(|shoot| files::tell_guess(shoot, &text, &reporter))?,
                    ])
                });
                let stored = stored.await?;
                let name = stored.shoots.first().and_then(|shoot| shoot.name.clone()).unwrap_or_default();
                with_backlog(stored, shell.backlog.document(Some(&name)))
            }
        };
        Ok(Outcome::judged(document.verdict == Verdict::Safe, document))
    }
}

pub fn none(_: &[ShootView]) -> Result<Vec<ShootView>, Failure> {
    Ok(Vec::new())
}

/// The library as it stands, with the shoots that `choose` picks.
pub async fn look(
    shell: &Arc<Shell>,
    choose: impl Fn(&[ShootView]) -> Result<Vec<ShootView>, Failure> + Send + 'static,
) -> Result<StatusDoc, Failure> {
    // First, so that a file which is stored meanwhile counts on one side at least.
    let backlog = shell.backlog.document(None);
    Ok(with_backlog(look_at_stored(shell, choose).await?, backlog))
}

fn with_backlog(stored: StatusDoc, not_backed_up: BacklogDoc) -> StatusDoc {
    StatusDoc { verdict: stored.verdict.max(not_backed_up.verdict()), not_backed_up, ..stored }
}

async fn look_at_stored(
    shell: &Arc<Shell>,
    choose: impl Fn(&[ShootView]) -> Result<Vec<ShootView>, Failure> + Send + 'static,
) -> Result<StatusDoc, Failure> {
    // First, so that a received file which is stored meanwhile is warned of or judged.
    let landing = shell.landing.warnings();
    files::measure_deleted(shell).await?;
    let worker = Arc::clone(shell);
    let local = local(shell);
    let asked = shell.core.ask(move |node| {
        let home = worker.home.look(worker.core.is_held_up());
        library::status(node, &worker.names, worker.reading_key.as_ref(), &local, choose)
            .map(|document| home::tell(document, home))
    });
    let mut document = asked.await??;
    document.warnings.extend(warnings::failed(shell).into_iter().chain(warnings::coming(shell)));
    document.warnings.extend(shell.notice.clone());
    document.warnings.extend(shell.desk.warnings().into_iter().chain(shell.watches.warnings()));
    document.warnings.extend(landing);
    document.phrase = phrase_check::state(shell).await?;
    document.warnings.extend(document.phrase.as_ref().and_then(PhraseDoc::warning));
    Ok(document)
}

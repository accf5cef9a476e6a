//! `lockout`: ends all that somebody could use who has a copy of this studio's data.

use std::sync::Arc;

use safelight_common::{Advice, Failure, Outcome, Reporter, Step, advice};
use safelight_engine::rights::studio_only;
use safelight_library::store::with_store;
use safelight_store::sealed::{AUTHORITY, AUTHORITY_FOUNDER, Sealed};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::action::Action;
use crate::app::App;
use crate::links;

/// Ends this computer's client links, signs every browser out, and makes a new certificate authority.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Lockout {}

/// `lockout`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct LockoutDoc {
    /// Client links that were ended.
    pub links: u64,
    /// Browsers that were signed out.
    pub sessions: u64,
    /// What only people can do.
    pub to_do: Vec<Advice>,
}

impl Action for Lockout {
    type Document = LockoutDoc;
    const MEMBERS_ONLY: bool = false;

    async fn perform(self, app: &Arc<App>, _reporter: &Reporter) -> Result<Outcome<LockoutDoc>, Failure> {
        studio_only(app, "end links and sessions")?;
        let (links, mut sessions, store) =
            (links::working(app).await?.len() as u64, 0, Arc::clone(&app.store));
        let had_authority = with_store(app, move |_| {
            store.remove_links(|_| true)?;
            let had_authority = Sealed::open(&store)?.get(AUTHORITY, "").is_some();
            store.set(AUTHORITY, "").and_then(|()| store.set(AUTHORITY_FOUNDER, "")).map(|()| had_authority)
        })
        .await?;
        app.people
            .change(|roster| {
                sessions = roster.sign_all_out() as u64;
                Ok(())
            })
            .await?;
        Arc::clone(&app.web).reload().await;
        let to_do = [
            (
                had_authority,
                "remove the old Safelight certificate from every phone, and install the new one".into(),
            ),
            (
                !app.people.now().await.people.is_empty(),
                advice!(
                    "a short password can be worked out from the copy. Give new ones to everybody in `{}`",
                    Step::People
                ),
            ),
            (
                app.notifier.has_ways(),
                advice!(
                    "change the mail passwords, topics and addresses of the alerts in `{}`",
                    Step::Alerts
                ),
            ),
        ];
        Ok(Outcome::done(LockoutDoc {
            links,
            sessions,
            to_do: to_do.into_iter().filter(|(is_due, _)| *is_due).map(|(_, advice)| advice).collect(),
        }))
    }
}

//! `lockout`: ends all that somebody could use who has a copy of a studio's data, which has the set-up of every studio.

use std::sync::Arc;

use safelight_common::notice::public;
use safelight_common::units::plain;
use safelight_common::{Failure, Notice, Outcome, Reporter, Signal, Step, notice};
use safelight_engine::rights::studio_only;
use safelight_engine::tasks::{Job, Next, Worker};
use safelight_library::store::with_store;
use safelight_proto::journal::Subject;
use safelight_proto::vocabulary::Role;
use safelight_store::sealed::{AUTHORITY, AUTHORITY_FOUNDER, Sealed};
use safelight_store::{Store, StoreError};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::action::Action;
use crate::app::App;
use crate::links::{self, recall};
use crate::takeover::copy::WAYS;
use crate::takeover::others::{Other, share_recalls, withdrawn_anywhere};
use crate::takeover::unsent;
use crate::withdrawn::{self, Mark, Withdrawn};

/// Ends client links, signs browsers out, and makes a new certificate authority: here, and on each studio that hears of it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Lockout {
    /// Browsers that were let in on this computer itself stay signed in. Their sessions work nowhere else.
    #[serde(default)]
    pub keep_local_sessions: bool,
}

/// `lockout`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct LockoutDoc {
    /// Client links of this computer that were ended.
    pub links: u64,
    /// Browsers that were signed out.
    pub sessions: u64,
    /// What only people can do.
    pub to_do: Vec<Notice>,
}

impl Action for Lockout {
    type Document = LockoutDoc;
    const MEMBERS_ONLY: bool = false;

    async fn perform(self, app: &Arc<App>, _reporter: &Reporter) -> Result<Outcome<LockoutDoc>, Failure> {
        studio_only(&app.engine, "end links and sessions")?;
        let store = Arc::clone(&app.engine.store);
        let links = links::working(&app.engine).await?.len() as u64;
        let had_authority = with_store(&app.engine, move |_| {
            links::end(&store, &store.links()?)?;
            end_authority(&store, |_| true)
        })
        .await?;
        let mut sessions = 0;
        app.people
            .change(|roster| {
                sessions = roster.sign_all_out(self.keep_local_sessions) as u64;
                Ok(())
            })
            .await?;
        Arc::clone(&app.web).reload().await;
        let others = Other::all(&app.engine).await?;
        let marks: Vec<Mark> = others.iter().flat_map(|other| other.parts.token_marks()).collect();
        let recalls: Vec<_> = others.iter().flat_map(Other::recalls).collect();
        with_store(&app.engine, move |store| {
            recall::record(store, recalls).and_then(|()| withdrawn::record(store, marks))
        })
        .await?;
        recall::tell_gateways(app).await?;
        let mut to_do = recall::still_open(&app.engine).await?;
        to_do.extend(unsent::warning(app).await?);
        to_do.extend(on_other_studios(app).await?);
        let by_hand = [
            (
                had_authority || others.iter().any(|other| other.parts.authority().is_some()),
                "remove the old Safelight certificate from every phone, and install the new one".into(),
            ),
            (
                !app.people.now().await.people.is_empty()
                    || others.iter().any(|other| !other.parts.roster().people.is_empty()),
                notice!(
                    "a thief can guess short passwords from the stolen data. Give everybody a new password: {}",
                    Step::People
                ),
            ),
            (
                app.notifier.has_ways() || others.iter().any(|other| other.parts.0.contains_key(WAYS)),
                notice!("change the mail passwords, topics and addresses of your alerts: {}", Step::Alerts),
            ),
        ];
        to_do.extend(by_hand.into_iter().filter(|(is_due, _)| *is_due).map(|(_, advice)| advice));
        Ok(Outcome::done(LockoutDoc { links, sessions, to_do }))
    }
}

async fn on_other_studios(app: &App) -> Result<Option<Notice>, Failure> {
    let stolen = Withdrawn::here(&app.engine.store).stolen;
    let names = app.engine.core.ask(move |node| {
        let members = node.manifest().members().iter();
        let studios = members.filter(|(id, member)| {
            member.role == Role::Studio && **id != node.id() && !stolen.contains_key(&id.to_string())
        });
        studios.map(|(id, _)| node.name_of(id)).collect::<Vec<_>>()
    });
    let names = names.await?;
    Ok((!names.is_empty()).then(|| {
        notice!(
            "links and sign-ins on {} keep working until it receives this change. Keep both computers online, \
             update Safelight there if it is older than 0.5.0, and check there that no link is left",
            public(&plain(&names.join(", ")))
        )
    }))
}

/// Gives up this computer's certificate authority if it `is_meant`; whether it did. Blocks.
fn end_authority(store: &Arc<Store>, is_meant: impl Fn(&Mark) -> bool) -> Result<bool, StoreError> {
    let own = Sealed::open(store)?.get(AUTHORITY, "").map(|pem| Mark::of(&pem));
    let Some(mark) = own.filter(is_meant) else { return Ok(false) };
    withdrawn::record(store, [mark])?;
    store.set(AUTHORITY, "")?;
    store.set(AUTHORITY_FOUNDER, "").map(|()| true)
}

/// Ends here what any studio has withdrawn. That also finishes what a crash has cut short.
pub(crate) struct Withdrawals {
    app: Arc<App>,
    /// The number of each set-up's last moment when that was done.
    done: Option<Vec<Option<u64>>>,
}

impl Withdrawals {
    pub fn new(app: &Arc<App>) -> Self {
        Self { app: Arc::clone(app), done: None }
    }
}

impl Worker for Withdrawals {
    const JOB: Job = Job { name: "withdrawals", activity: "ending links that other studios have withdrawn" };

    fn signals(&self) -> Vec<&Signal> {
        vec![self.app.engine.store.journal_changed()]
    }

    async fn work(&mut self) -> Result<Next, Failure> {
        let setups = with_store(&self.app.engine, |store| {
            store.histories(|history| history.subject == Subject::Setup, 1)
        })
        .await?;
        let now = Some(setups.iter().map(|setup| setup.moments.last().map(|last| last.id)).collect());
        if now != self.done {
            enforce(&self.app).await?;
            self.done = now;
        }
        Ok(Next::OnChange)
    }
}

async fn enforce(app: &App) -> Result<(), Failure> {
    let store = Arc::clone(&app.engine.store);
    let me = app.engine.me;
    let marks = with_store(&app.engine, move |_| {
        let marks = withdrawn_anywhere(&store)?;
        share_recalls(&store, me, &marks)?;
        let mut ended = store.links()?;
        ended.retain(|link| marks.contains(&Mark::of(&link.id)));
        if !ended.is_empty() {
            links::end(&store, &ended)?;
        }
        if !marks.is_empty() {
            end_authority(&store, |mark| marks.contains(mark))?;
        }
        Ok(marks)
    })
    .await?;
    if app.people.now().await.marks().is_disjoint(&marks) {
        return Ok(());
    }
    app.people
        .change(|roster| {
            roster.withdraw(&marks);
            Ok(())
        })
        .await
}

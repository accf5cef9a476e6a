//! What every page has at hand: who looks, the way to ask the node, and the navigation around it.

use std::sync::Arc;

use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use maud::{Markup, html};
use safelight_commands::accounts::Role;
use safelight_commands::{Action, App, Command};
use safelight_common::{DEFAULT_TIMEOUT, Exit, Failure, Reporter};
use safelight_engine::rights::RightsError;

use super::glance::Glance;
use super::jobs::Begun;
use super::retry::Sent;
use super::{Dashboard, rights};
use crate::access::Visitor;
use crate::error::WebError;
use crate::fields::{DONE, Fields};
use crate::forms::{Form, form};
use crate::frame::{Refusal, document};
use crate::mistake::{Mistake, fold};
use crate::notice::{details, sentence};

/// Address, name, who sees it, and whether a vault has it.
type Link = (&'static str, &'static str, Role, bool);

const ABOVE: [Link; 6] = [
    ("/", "Overview", Role::Viewer, true),
    ("/shoots", "Shoots", Role::Viewer, false),
    ("/add", "Add photos", Role::Assistant, false),
    ("/recover", "Recover", Role::Owner, false),
    ("/places", "Places", Role::Viewer, true),
    ("/settings", "Settings", Role::Owner, true),
];
const BELOW: [Link; 3] = [
    ("/activity", "Activity", Role::Viewer, false),
    ("/links", "Client links", Role::Owner, false),
    ("/trash", "Trash", Role::Owner, false),
];

pub type Shown = Result<Markup, Refusal>;

pub struct Page {
    pub dashboard: Arc<Dashboard>,
    pub visitor: Visitor,
    pub query: Fields,
    /// The form that led here, if a browser sent one.
    pub sent: Option<Arc<Sent>>,
    /// The failed form that this page shows again.
    mistake: Option<Mistake>,
    path: String,
}

impl FromRequestParts<Arc<Dashboard>> for Page {
    type Rejection = Refusal;

    async fn from_request_parts(parts: &mut Parts, dashboard: &Arc<Dashboard>) -> Result<Self, Refusal> {
        let mut page = Self {
            mistake: None,
            dashboard: Arc::clone(dashboard),
            visitor: parts.extensions.get().cloned().ok_or(WebError::NotSignedIn)?,
            query: Fields::of_query(&parts.uri),
            sent: parts.extensions.get().cloned(),
            path: parts.uri.path().to_owned(),
        };
        // What is not in somebody's navigation is closed to them, with all that is below it.
        if let Some((.., role, on_vaults)) = ABOVE.iter().chain(&BELOW).find(|link| page.is_below(link.0)) {
            page.visitor.must_be(*role)?;
            if page.is_vault() && !on_vaults {
                return Err(Failure::from(RightsError::VaultCannotRead).into());
            }
        }
        let retry = dashboard.retries.find(&page.visitor, &page.query);
        page.mistake = retry.map(|retry| {
            Mistake::new(&retry.sent.action, &retry.sent.fields, &retry.failure, page.may_decide())
        });
        Ok(page)
    }
}

impl Page {
    pub fn app(&self) -> &Arc<App> {
        &self.dashboard.app
    }

    pub fn is_vault(&self) -> bool {
        !self.app().engine().has_reading_key()
    }

    pub fn is_owner(&self) -> bool {
        self.visitor.role == Role::Owner
    }

    /// The visitor may decide for the library, not only for this computer.
    pub fn may_decide(&self) -> bool {
        self.is_owner() && !self.is_vault()
    }

    pub fn csrf(&self) -> &str {
        self.visitor.csrf.as_deref().unwrap_or_default()
    }

    /// Gives a command that changes nothing.
    pub async fn ask<A: Action + Clone + Into<Command>>(&self, request: A) -> Result<A::Document, Refusal> {
        let command = request.clone().into();
        rights::check(&self.visitor, &command).await?;
        let (reporter, _reports) = Reporter::new(DEFAULT_TIMEOUT);
        Ok(Box::pin(request.perform(self.app(), &reporter)).await?.document)
    }

    pub async fn glance(&self) -> Result<Arc<Glance>, Failure> {
        self.dashboard.glances.now(self.app()).await
    }

    pub fn job(&self, id: &str) -> Result<Arc<Begun>, Refusal> {
        self.dashboard.jobs.find(&self.visitor, id)
    }

    pub fn jobs(&self) -> Vec<Arc<Begun>> {
        self.dashboard.jobs.seen_by(&self.visitor)
    }

    pub fn form(&self, action: &str, fields: &dyn Fn(&Form) -> Markup) -> Markup {
        form(self.csrf(), action, self.mistake.as_ref(), fields)
    }

    /// A fold with forms in it.
    pub fn fold(&self, id: &str, title: &str, body: &dyn Fn() -> Markup) -> Markup {
        fold(self.mistake.as_ref(), id, title, body)
    }

    /// A form that is one button.
    pub fn button(&self, label: &str, action: &str, fields: &[(&str, &str)]) -> Markup {
        self.form(
            action,
            &|form| html! { @for (name, value) in fields { (form.hidden(name, value)) } button.button { (label) } },
        )
    }

    pub fn show(&self, title: &str, body: Markup) -> Shown {
        self.show_with(title, html! {}, body)
    }

    /// The same, with more in its head.
    pub fn show_with(&self, title: &str, head: Markup, body: Markup) -> Shown {
        let head = html! { meta name="csrf" content=(self.csrf()); (head) };
        let bar = html! {
            a.skip href="#main" { "Skip to the content" }
            a.name href="/" { "Safelight" }
            nav aria-label="Main" { (self.links(&ABOVE)) }
        };
        let done = self.job(self.query.exact(DONE)).ok().filter(|begun| begun.job.exit() == Some(Exit::Done));

        let main = html! {
            @if let Some(begun) = done {
                div.card.safe role="status" {
                    (begun.title) ": done." @for notice in begun.job.now().notices { " " (sentence(&notice)) (details(&notice, false)) }
                }
            }
            @if let Some(mistake) = &self.mistake { (mistake.error(false)) }
            (body)
        };
        let foot = html! {
            footer { nav aria-label="More" { (self.links(&BELOW)) div.end { (self.button("Sign out", "/sign-out", &[])) } } }
        };
        Ok(document(title, head, bar, main, foot))
    }

    fn links(&self, links: &[Link]) -> Markup {
        html! {
            @for (path, name, role, on_vaults) in links {
                @if self.visitor.role >= *role && (*on_vaults || !self.is_vault()) {
                    a href=(path) aria-current=[self.is_below(path).then_some("page")] { (name) }
                }
            }
        }
    }

    fn is_below(&self, section: &str) -> bool {
        self.path.strip_prefix(section).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
    }
}

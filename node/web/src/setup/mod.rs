//! The first pages of a computer that has no library: create one, join one, recover one, or rescue photos from drives.
//!
//! One browser gets in, with a one-time code. When the home stands, this server makes way for the node, on the same port, and
//! that browser is signed in there.

pub mod choices;
mod drives;
mod mistake;
mod pages;
mod protect;
mod salvage;
mod steps;

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use axum::extract::{Request, State};
use axum::http::HeaderMap;
use axum::middleware::{Next, from_fn, from_fn_with_state};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::get;
use axum::{Extension, Router};
use data_encoding::HEXLOWER;
use maud::Markup;
use parking_lot::{Mutex, MutexGuard};
use safelight_commands::accounts::new_secret;
use safelight_commands::serving::setup::{Handover, has_home};
use safelight_common::screen::tell;
use safelight_common::{Failure, Notice, Token, notice, random};
use tokio::net::TcpListener;
use tokio::sync::Notify;
use tokio_util::sync::CancellationToken;

use self::steps::{Draft, Wishes};
use crate::access::attempts::Attempts;
use crate::access::{cookie, shield, sign_in};
use crate::caller::Caller;
use crate::error::WebError;
use crate::fields::Fields;
use crate::forms::{Form, form};
use crate::frame::Refusal;
use crate::http::connections::{self, Limits};
use crate::job::Job;
use crate::mistake::Mistake;
use crate::{assets, network, picker};

/// Between two looks whether the home stands.
const LOOK: Duration = Duration::from_millis(250);
/// A browser without a script loads the page again this often.
const RELOAD_SECONDS: u32 = 8;
/// The pages that show the work. On the node that follows they lead on.
const WORKING: &str = "/setup/working";
const RECOVERING: &str = "/setup/recovering";
const REPLACE: &str = "/setup/replace";

/// The field that says where the off-site copy goes.
const OFF_SITE: &str = "off_site";

struct OffSiteChoice {
    value: &'static str,
    label: &'static str,
    /// The node's page that continues the set-up.
    page: &'static str,
}

/// The first is the default.
const OFF_SITE_CHOICES: [OffSiteChoice; 3] = [
    OffSiteChoice { value: "bucket", label: "Cloud storage, such as Backblaze B2", page: "/places/bucket" },
    OffSiteChoice { value: "friend", label: "A friend's computer or NAS", page: "/places/add" },
    OffSiteChoice { value: "later", label: "Decide later", page: "/" },
];

fn off_site_choice(fields: &Fields) -> Option<&'static OffSiteChoice> {
    OFF_SITE_CHOICES.iter().find(|choice| fields.contains(OFF_SITE, choice.value))
}

pub struct Setup {
    dir: PathBuf,
    /// Safelight could start by itself here.
    can_start: bool,
    pub code: String,
    cookie: Token,
    attempts: Attempts,
    stop: CancellationToken,
    course: Mutex<Course>,
    /// The browser has just loaded the page that shows the work.
    looked: Notify,
}

#[derive(Default)]
struct Course {
    is_code_used: bool,
    /// What the browser that has the code calls this computer.
    host: Option<String>,
    /// The last form, so that one wrong word does not cost all 24.
    typed: Fields,
    /// What the next form that is rendered has to show.
    mistake: Option<Mistake>,
    draft: Option<Draft>,
    job: Option<Job>,
    /// The form that began the job.
    form: &'static str,
    salvaging: Option<salvage::Salvaging>,
    wishes: Wishes,
}

/// For the node: where a browser goes that has set it up.
pub fn afterwards() -> Router {
    Router::new()
        .route(
            WORKING,
            get(async |query: Fields| {
                Redirect::to(off_site_choice(&query).map_or("/", |choice| choice.page))
            }),
        )
        .route(RECOVERING, get(Redirect::to("/recover/photos")))
}

impl Setup {
    pub fn new(dir: &Path, can_start: bool) -> Result<Arc<Self>, Failure> {
        let (code, cookie, (attempts, stop, course, looked)) =
            (HEXLOWER.encode(&random::<8>()?), new_secret()?, Default::default());
        Ok(Arc::new(Self { dir: dir.to_owned(), can_start, code, cookie, attempts, stop, course, looked }))
    }

    /// Serves a browser on this computer until there is a home. Gives whether Safelight is to start by itself.
    pub async fn here(self: Arc<Self>, listener: TcpListener) -> Result<bool, Failure> {
        let routes = self.routes().layer(Extension(Caller::LOOPBACK));
        self.until_made(connections::answer(listener, routes, Limits::default(), self.stop.clone()), None)
            .await?;
        Ok(self.course().wishes.starts_by_itself)
    }

    /// Whether the home was made on these pages, and not by hand meanwhile.
    pub fn has_made_home(&self) -> bool {
        self.course().wishes.has_made_home
    }

    /// The same for a browser on another computer, which has the code from the log.
    pub async fn remotely(self: Arc<Self>, address: &str) -> Result<(), Failure> {
        let unusable = |error| Failure::new(format!("the setup page cannot listen on {address}: {error}"));
        let listener = TcpListener::bind(address).await.map_err(unusable)?;
        let address = listener.local_addr().map_err(unusable)?;
        let (fingerprint, serving) = network::serve_setup(listener, self.routes(), self.stop.clone())?;
        tell(&format!(
            "Or set it up in a browser: https://THIS-MACHINE:{}\nThe browser will warn you. Continue if the \
             certificate has this SHA-256 fingerprint: {fingerprint}\nOne-time code: {} (it changes when \
             Safelight restarts)",
            address.port(),
            self.code
        ));
        self.until_made(serving, Some(address)).await
    }

    async fn until_made(
        &self,
        serving: impl Future<Output = ()>,
        listen: Option<SocketAddr>,
    ) -> Result<(), Failure> {
        let _stop = self.stop.drop_guard_ref();
        let made = async {
            while !has_home(&self.dir) || self.course().is_busy() {
                tokio::time::sleep(LOOK).await;
            }
            // For a moment nobody listens. Right after a look, the browser does not run into that.
            if self.has_made_home() {
                let _ = tokio::time::timeout(Duration::from_secs(2) * RELOAD_SECONDS, self.looked.notified())
                    .await;
                tokio::time::sleep(LOOK).await;
            }
        };
        tokio::select! {
            () = made => {}
            () = serving => {}
        }
        // A home that somebody made by hand meanwhile is not this browser's.
        if self.has_made_home() { self.hand_over(listen).await } else { Ok(()) }
    }

    async fn hand_over(&self, listen: Option<SocketAddr>) -> Result<(), Failure> {
        let handover = {
            let mut course = self.course();
            Handover {
                owner: course.wishes.owner.take(),
                notes: course.notes(),
                protection: course.wishes.protection.clone(),
                host: course.host.clone(),
                listen,
            }
        };
        handover.keep(&self.dir, &self.cookie).await
    }

    fn routes(self: &Arc<Self>) -> Router {
        Router::new()
            .route("/", get(pages::first))
            .route("/setup/create", get(pages::create).post(steps::draft))
            .route("/setup/words", get(pages::words))
            .route("/setup/check", get(pages::check).post(steps::create))
            .route("/setup/join", get(pages::join).post(steps::join))
            .route("/setup/recover", get(pages::recover).post(steps::recover))
            .route(WORKING, get(pages::working).post(steps::give_up))
            .route(RECOVERING, get(pages::working))
            .route(REPLACE, get(pages::replace).post(steps::recover))
            .route(salvage::FORM, get(salvage::page).post(salvage::begin))
            .route(salvage::PROGRESS, get(salvage::progress).post(salvage::stop))
            .route(picker::FOLDERS, get(picker::list))
            .layer(from_fn_with_state(Arc::clone(self), mistake::show_again))
            .layer(from_fn_with_state(Arc::clone(self), admit))
            .route("/enter", get(sign_in::code_page).post(enter))
            .with_state(Arc::clone(self))
            .merge(assets::routes())
            .merge(picker::assets())
            .layer(from_fn(shield::shield))
    }

    fn course(&self) -> MutexGuard<'_, Course> {
        self.course.lock()
    }

    fn has_let_in(&self, browser: &HeaderMap) -> bool {
        cookie::read(browser).is_some_and(|given| self.cookie.accepts(&given))
    }

    fn note_mistake(&self, action: &str, failure: &Failure) {
        let mut course = self.course();
        course.mistake = Some(Mistake::new(action, &course.typed, failure, false));
    }

    fn form(&self, action: &str, fields: &dyn Fn(&Form) -> Markup) -> Markup {
        let mistake = self.course().mistake.take();
        form(&self.csrf(), action, mistake.as_ref(), fields)
    }

    fn csrf(&self) -> String {
        cookie::csrf_token(self.cookie.as_str())
    }
}

impl Course {
    /// What a recovery said.
    fn notes(&self) -> Vec<Notice> {
        let job = self.job.as_ref().filter(|_| self.wishes.is_recovery).map(Job::now).unwrap_or_default();
        let broke_off = job.failure().map(|failure| {
            notice!(
                "The recovery was interrupted, so some shoots and computers may be missing here: {}",
                failure.message
            )
        });
        job.notices.into_iter().chain(broke_off).collect()
    }

    fn is_busy(&self) -> bool {
        self.is_working() || self.is_salvaging()
    }

    fn is_salvaging(&self) -> bool {
        self.salvaging.as_ref().is_some_and(|one| one.job.exit().is_none())
    }

    fn is_working(&self) -> bool {
        self.job.as_ref().is_some_and(|job| job.exit().is_none())
    }
}

async fn admit(
    State(setup): State<Arc<Setup>>,
    mut request: Request,
    next: Next,
) -> Result<Response, Refusal> {
    if !setup.has_let_in(request.headers()) {
        return Ok(Redirect::to("/enter").into_response());
    }
    cookie::check_csrf(&mut request, &setup.csrf()).await?;
    setup.course().host = network::asked(&request).map(|origin| origin.host);
    Ok(next.run(request).await)
}

async fn enter(
    State(setup): State<Arc<Setup>>,
    Extension(caller): Extension<Caller>,
    headers: HeaderMap,
    fields: Fields,
) -> Result<Response, Refusal> {
    // The tray icon and the Start menu open the same link each time.
    if setup.has_let_in(&headers) {
        return Ok(Redirect::to("/").into_response());
    }
    setup.attempts.begin(caller.ip)?;
    let is_right = blake3::hash(fields.exact("code").trim().to_lowercase().as_bytes())
        == blake3::hash(setup.code.as_bytes());
    if !is_right || std::mem::replace(&mut setup.course().is_code_used, true) {
        return Err(WebError::WrongEntryCode.into());
    }
    Ok((cookie::set(&headers, caller.via, setup.cookie.as_str()), Redirect::to("/")).into_response())
}

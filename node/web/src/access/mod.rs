//! Who asks: a browser by its cookie, a program by a person's password, the command line by the node's token.

pub(crate) mod attempts;
pub(crate) mod cookie;
pub(crate) mod shield;
pub(crate) mod sign_in;

use std::collections::VecDeque;
use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::header::{CONTENT_LENGTH, WWW_AUTHENTICATE};
use axum::http::{HeaderMap, StatusCode};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::{IntoResponse, Redirect, Response};
use axum::{Extension, Router};
use headers::authorization::Basic;
use headers::{Authorization, HeaderMapExt};
use parking_lot::Mutex;
use safelight_commands::App;
use safelight_commands::accounts::{Person, Role, passwords};
use safelight_common::{Failure, PhraseText, Token};

use self::attempts::Attempts;
use crate::caller::{Caller, Via};
use crate::error::WebError;
use crate::frame::{Refusal, failure_page};
use crate::http::guard::check_token;
use crate::text::in_url;

/// Right passwords that are remembered: WebDAV programs send theirs with every request.
const MAX_REMEMBERED: usize = 100;

/// Somebody who is signed in.
#[derive(Debug, Clone)]
pub struct Visitor {
    /// Empty for whoever sits at this computer.
    pub name: String,
    pub role: Role,
    /// What a browser's forms have to carry.
    pub csrf: Option<String>,
}

impl Visitor {
    const AT_THIS_COMPUTER: Self = Self { name: String::new(), role: Role::Owner, csrf: None };

    fn of(person: &Person) -> Self {
        Self { name: person.name.clone(), role: person.role, csrf: None }
    }

    pub fn must_be(&self, role: Role) -> Result<(), Refusal> {
        if self.role >= role { Ok(()) } else { Err(WebError::NotAllowed { role: role.word() }.into()) }
    }
}

struct Access {
    app: Arc<App>,
    token: Token,
    attempts: Attempts,
    remembered: Mutex<VecDeque<blake3::Hash>>,
}

/// `routes`, for visitors alone, and the pages on which they sign in.
pub fn behind_sign_in(routes: Router, app: &Arc<App>, token: Token) -> Router {
    let (attempts, remembered) = Default::default();
    let access = Arc::new(Access { app: Arc::clone(app), token, attempts, remembered });
    routes
        .merge(sign_in::way_out().with_state(Arc::clone(&access)))
        .layer(from_fn_with_state(Arc::clone(&access), admit))
        .merge(sign_in::ways_in().with_state(access))
        .fallback(|| async { Refusal::from(WebError::NoSuchPage) })
}

async fn admit(
    State(access): State<Arc<Access>>,
    Extension(caller): Extension<Caller>,
    mut request: Request,
    next: Next,
) -> Result<Response, Refusal> {
    let is_dav = request.uri().path().starts_with("/dav");
    let is_program = is_dav || request.uri().path().starts_with("/api/");
    let visitor = match access.visitor(request.headers(), caller, is_program).await {
        Ok(visitor) => visitor,
        Err(refusal) if is_dav && refusal.0 == StatusCode::UNAUTHORIZED => {
            return Ok(([(WWW_AUTHENTICATE, "Basic realm=\"Safelight\", charset=\"UTF-8\"")], refusal)
                .into_response());
        }
        Err(_) if !is_program && request.method().is_safe() => {
            return Ok(Redirect::to(&format!("/sign-in?then={}", in_url(&request.uri().to_string())))
                .into_response());
        }
        Err(refusal) => return Err(refusal),
    };
    if let Some(token) = &visitor.csrf {
        cookie::check_csrf(&mut request, token).await?;
    }
    let sees_buttons = !is_program && visitor.role == Role::Owner && access.app.engine().has_reading_key();
    request.extensions_mut().insert(visitor);
    let mut response = next.run(request).await;
    // A refusal does not know who asked, so its page has no buttons yet.
    if sees_buttons && let Some(failure) = response.extensions_mut().remove::<Failure>() {
        *response.body_mut() = failure_page(&failure, true).into_string().into();
        response.headers_mut().remove(CONTENT_LENGTH);
    }
    Ok(response)
}

impl Access {
    async fn visitor(
        &self,
        headers: &HeaderMap,
        caller: Caller,
        is_program: bool,
    ) -> Result<Visitor, Refusal> {
        let is_here = caller.via == Via::Loopback;
        if is_here && check_token(headers, &self.token).is_ok() {
            return Ok(Visitor::AT_THIS_COMPUTER);
        }
        // Not on pages: a browser would send it for other sites' forms too.
        if is_program && let Some(basic) = headers.typed_get::<Authorization<Basic>>() {
            return self.by_password(basic.username(), &PhraseText::new(basic.password()), caller).await;
        }
        let cookie = cookie::read(headers).unwrap_or_default();
        let roster = self.app.people().now().await;
        let visitor = roster.session(&cookie).and_then(|session| match &session.person {
            Some(name) => roster.person(name).map(Visitor::of),
            None => is_here.then_some(Visitor::AT_THIS_COMPUTER),
        });
        Ok(Visitor { csrf: Some(cookie::csrf_token(&cookie)), ..visitor.ok_or(WebError::NotSignedIn)? })
    }

    async fn by_password(
        &self,
        name: &str,
        password: &PhraseText,
        caller: Caller,
    ) -> Result<Visitor, Refusal> {
        let _turn = self.attempts.begin_in_turn(caller.ip).await?;
        let roster = self.app.people().now().await;
        let Some(person) = roster.person(name) else {
            // An unknown name takes as long as a known one.
            passwords::verify_dummy(password.as_str().into()).await;
            return Err(WebError::WrongSignIn.into());
        };
        let proof = blake3::keyed_hash(
            blake3::hash(person.password_hash.as_bytes()).as_bytes(),
            password.as_str().as_bytes(),
        );
        let remembered = || self.remembered.lock();
        if !remembered().contains(&proof) {
            let is_right = passwords::matches(person.password_hash.clone(), password.as_str().into()).await;
            // It may have been changed while this try waited for its turn.
            let now = self.app.people().now().await;
            if !is_right || now.person(name).is_none_or(|now| now.password_hash != person.password_hash) {
                return Err(WebError::WrongSignIn.into());
            }
            remembered().push_front(proof);
            remembered().truncate(MAX_REMEMBERED);
        }
        self.attempts.succeeded(caller.ip);
        Ok(Visitor::of(person))
    }
}

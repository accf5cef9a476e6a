//! A form that failed: what was typed, what went wrong, and which field that is about.

use std::sync::atomic::{AtomicBool, Ordering};

use maud::{Markup, html};
use safelight_common::Failure;
use safelight_common::notice::Kind;

use crate::fields::Fields;
use crate::frame::explained;
use crate::notice::{is_bare, paragraph};
use crate::widgets::fold_with;

pub const ERROR_ID: &str = "form-error";

/// It lives while one page is rendered.
pub struct Mistake {
    /// Where the form was sent.
    pub action: String,
    pub typed: Fields,
    failure: Failure,
    may_decide: bool,
    is_shown: AtomicBool,
}

impl Mistake {
    pub fn new(action: &str, typed: &Fields, failure: &Failure, may_decide: bool) -> Self {
        Self {
            action: action.to_owned(),
            typed: typed.without_secrets(),
            failure: failure.clone(),
            may_decide,
            is_shown: false.into(),
        }
    }

    pub fn is_shown(&self) -> bool {
        self.is_shown.load(Ordering::Relaxed)
    }

    /// The field that the failure names, that its code or its message's is about, whose value is among its arguments, or the only one.
    pub fn culprit<'a>(&self, fields: &'a [String]) -> Option<&'a String> {
        let Failure { message, code, details, .. } = &self.failure;
        let called = |name: &str| fields.iter().find(|field| *field == name);
        let names =
            message.parts().iter().filter(|(kind, _)| *kind == Kind::Private).map(|(_, name)| name.as_str());
        let values = details.as_object().into_iter().flatten().filter_map(|(_, value)| value.as_str());
        let arguments: Vec<&str> = names.chain(values).collect();
        let is_argument = |field: &&String| {
            let path = self.typed.path(field).ok().map(|path| path.as_path().display().to_string());
            path.or_else(|| self.typed.text(field)).is_some_and(|value| arguments.contains(&value.as_str()))
        };
        details["field"]
            .as_str()
            .and_then(|field| called(&field.replace(' ', "_")))
            .or_else(|| fields_of(message.code()).iter().chain(fields_of(code)).find_map(|name| called(name)))
            .or_else(|| fields.iter().find(is_argument))
            .or_else(|| fields.first().filter(|_| fields.len() == 1))
    }

    /// The error, beside its field or at the top of a form or page; nothing once it was shown.
    pub fn error(&self, is_at_field: bool) -> Markup {
        if self.is_shown.swap(true, Ordering::Relaxed) {
            return html! {};
        }
        let mut failure = self.failure.clone();
        // The next step is to correct the field; a bare button would only lead away from it.
        failure.next.take_if(|next| is_at_field && is_bare(next));
        let body = match failure.details["reason"].as_str() {
            Some(reason) if is_at_field && failure.code == "wrong-field" => paragraph(reason),
            _ => explained(&failure, self.may_decide),
        };
        html! { div.error.stack id=(ERROR_ID) role="alert" tabindex=[(!is_at_field).then_some("-1")] autofocus[!is_at_field] { (body) } }
    }
}

/// The fields that a failure is about, where it carries no value to know them by.
fn fields_of(code: &str) -> &'static [&'static str] {
    match code {
        "wrong-phrase" | "wrong-words" | "needs-phrase" => &["phrase"],
        "other-library" => &["phrase", "bucket"],
        "short-password" => &["password"],
        "not-a-person" => &["owner", "name"],
        "bad-code" | "code-expired" | "needs-invite" => &["code", "invite"],
        "bad-address" | "no-peer" => &["address"],
        "not-a-bucket-address" | "no-such-bucket" | "not-s3" | "no-library" => &["bucket"],
        "bad-certificate" => &["certificate"],
        "bad-secret" => &["secret"],
        "bad-interval" => &["minutes"],
        "wrong-keys" => &["key_id"],
        "wrong-region" => &["region"],
        "bad-naming" => &["naming_rule"],
        "folder-unwritable" => &["working"],
        "folder" | "drive" | "not-a-drive" | "cannot-be-added" | "target" | "no-photos" => {
            &["folder", "target"]
        }
        _ => &[],
    }
}

/// A fold that is open if the error is in it.
pub fn fold(mistake: Option<&Mistake>, id: &str, title: &str, body: &dyn Fn() -> Markup) -> Markup {
    let waiting = mistake.filter(|mistake| !mistake.is_shown());
    let body = body();
    fold_with(id, title, waiting.is_some_and(Mistake::is_shown), body)
}

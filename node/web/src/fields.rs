//! What was typed into a form. Passwords and the recovery phrase are among it, so it is wiped after use.

use std::any::Any;
use std::fmt::Display;
use std::num::{IntErrorKind, ParseIntError};
use std::str::FromStr;
use std::time::Duration;

use axum::body::Body;
use axum::extract::{FromRequest, Request};
use axum::http::Uri;
use safelight_bucket::access::{Access, Keys};
use safelight_common::{Failure, PhraseText, RawPath};
use safelight_drive::arg::{escape_path, parse_capacity};
use safelight_platform::path::as_typed;
use serde::de::DeserializeOwned;
use zeroize::Zeroizing;

use crate::error::WebError;
use crate::frame::Refusal;
use crate::http::body;

/// Largest form of somebody who is not signed in, in bytes.
const MAX_OPEN_FORM: usize = 16 << 10;
/// More than a sheet of photos has boxes to tick.
const MAX_FIELDS: usize = 20_000;
pub const FORM_TIME: Duration = Duration::from_secs(60);

/// Query fields that name a failed form and a finished job. They hold for one view, so links leave them out.
pub const RETRY: &str = "retry";
pub const DONE: &str = "done";

/// Whether a field of this name is never kept or filled in again.
pub fn is_secret(name: &str) -> bool {
    ["word", "phrase", "secret", "token", "key_id", "csrf"].iter().any(|mark| name.contains(mark))
        && !name.starts_with("keyword")
}

/// Browsers change or drop line breaks in a form's values, so names carry them as these Unicode noncharacters.
const LINE_BREAKS: [(char, &str); 2] = [('\r', "\u{fdd0}"), ('\n', "\u{fdd1}")];

/// Prepares a name for a field's `value`. [`Fields::parse`] undoes this.
pub fn escape_line_breaks(name: &str) -> String {
    LINE_BREAKS.iter().fold(name.to_owned(), |name, (line_break, escape)| name.replace(*line_break, escape))
}

fn unescape_line_breaks(mut value: String) -> String {
    for (line_break, escape) in LINE_BREAKS {
        if value.contains(escape) {
            value = value.replace(escape, &line_break.to_string());
        }
    }
    value
}

/// The query of a GET, or the body of a POST.
#[derive(Clone, Default)]
pub struct Fields(Vec<(String, Zeroizing<String>)>);

impl Fields {
    pub fn parse(encoded: &[u8]) -> Self {
        let pairs = form_urlencoded::parse(encoded).into_owned();
        Self(pairs.map(|(name, value)| (name, Zeroizing::new(unescape_line_breaks(value)))).collect())
    }

    pub fn of_query(uri: &Uri) -> Self {
        Self::parse(uri.query().unwrap_or_default().as_bytes())
    }

    pub fn without_secrets(&self) -> Self {
        Self(self.0.iter().filter(|(name, _)| !is_secret(name)).cloned().collect())
    }

    pub fn remove(&mut self, name: &str) {
        self.0.retain(|(key, _)| key != name);
    }

    pub fn bytes(&self) -> usize {
        self.0.iter().map(|(name, value)| name.len() + value.len()).sum()
    }

    pub fn contains(&self, name: &str, value: &str) -> bool {
        self.0.iter().any(|(key, given)| key == name && given.as_str() == value)
    }

    pub async fn read(body: Body, most_bytes: usize) -> Result<Self, Refusal> {
        let bytes = body::read_within(body, most_bytes, FORM_TIME).await?;
        match bytes.split(|byte| *byte == b'&').count() > MAX_FIELDS {
            true => Err(wrong("form", format!("it has more than {MAX_FIELDS} fields"))),
            false => Ok(Self::parse(&bytes)),
        }
    }

    /// Every value of a field, exactly as it came.
    pub fn all(&self, name: &str) -> Vec<String> {
        let filled = self.0.iter().filter(|(key, value)| key == name && !value.is_empty());
        filled.map(|(_, value)| value.to_string()).collect()
    }

    /// Empty where there is none.
    pub fn exact(&self, name: &str) -> &str {
        self.0.iter().find(|(key, _)| key == name).map_or("", |(_, value)| value)
    }

    pub fn has(&self, name: &str) -> bool {
        !self.exact(name).trim().is_empty()
    }

    pub fn text(&self, name: &str) -> Option<String> {
        self.has(name).then(|| self.exact(name).trim().to_owned())
    }

    /// The name of an existing file or folder. Unlike [`Self::text`], it keeps the spaces at its ends.
    pub fn name(&self, field: &str) -> Option<String> {
        Some(self.exact(field).to_owned()).filter(|name| !name.is_empty())
    }

    pub fn required_name(&self, field: &str) -> Result<String, Refusal> {
        self.name(field).ok_or_else(|| wrong(field, "it is empty"))
    }

    pub fn secret(&self, name: &str) -> PhraseText {
        PhraseText::new(self.exact(name))
    }

    pub fn optional<T: FromStr<Err: Display + 'static>>(&self, name: &str) -> Result<Option<T>, Refusal> {
        self.text(name).map(|text| text.parse().map_err(|error| wrong(name, unreadable(&error)))).transpose()
    }

    pub fn required<T: FromStr<Err: Display + 'static>>(&self, name: &str) -> Result<T, Refusal> {
        self.optional(name)?.ok_or_else(|| wrong(name, "it is empty"))
    }

    /// A folder on this computer; `~` is that of the user who runs Safelight.
    pub fn path(&self, name: &str) -> Result<RawPath, Refusal> {
        // A space at the end stays if a folder of that very name exists.
        let typed = Some(self.exact(name).trim_start()).filter(|typed| !typed.is_empty());
        let path = as_typed(typed.ok_or_else(|| wrong(name, "it is empty"))?.into());
        if path.is_absolute() {
            Ok(path.into())
        } else {
            Err(wrong(
                name,
                if cfg!(windows) {
                    r"it has to begin with a drive, such as E:\"
                } else {
                    "it must begin with / or ~/"
                },
            ))
        }
    }

    /// A folder with the options of [`super::forms::drive_options`], as commands take a drive.
    pub fn drive(&self, name: &str) -> Result<String, Refusal> {
        Ok(escape_path(&self.path(name)?.as_path().display().to_string()) + &self.drive_options()?)
    }

    pub fn drive_options(&self) -> Result<String, Refusal> {
        self.size("capacity")?;
        let options =
            ["media", "capacity"].into_iter().filter_map(|key| Some(format!(",{key}={}", self.text(key)?)));
        Ok(options.collect())
    }

    /// A size such as `2TB`, in bytes.
    pub fn size(&self, name: &str) -> Result<Option<u64>, Refusal> {
        self.text(name).map(|text| parse_capacity(&text).map_err(|error| wrong(name, error))).transpose()
    }

    pub fn bucket_keys(&self) -> Result<Keys, Refusal> {
        Keys::new(self.exact("key_id"), self.exact("secret_key")).map_err(|error| wrong("key_id", error))
    }

    pub fn bucket_access(&self) -> Result<Access, Refusal> {
        let address = self.exact("bucket").parse().map_err(Failure::from)?;
        Ok(Access { address, keys: self.bucket_keys()?, region: self.text("region"), certificate: None })
    }

    /// A link to the same page with one field changed.
    pub fn with(&self, name: &str, value: &str) -> String {
        let others = self
            .0
            .iter()
            .filter(|(key, _)| ![name, RETRY, DONE].contains(&key.as_str()))
            .map(|(key, value)| (key, value.as_str()));
        let mut query = form_urlencoded::Serializer::new(String::new());
        format!("?{}", query.extend_pairs(others).append_pair(name, value).finish())
    }

    /// A word, read as the API reads it.
    pub fn value<T: DeserializeOwned>(&self, name: &str) -> Result<T, Refusal> {
        serde_json::from_value(self.required::<String>(name)?.into()).map_err(|error| wrong(name, error))
    }
}

/// Why a value cannot be parsed. The standard library words that for programmers.
fn unreadable(error: &(impl Display + Any)) -> String {
    match (error as &dyn Any).downcast_ref().map(ParseIntError::kind) {
        Some(IntErrorKind::PosOverflow) => "this number is too large".to_owned(),
        Some(IntErrorKind::Zero) => "write a number above 0".to_owned(),
        Some(_) => "write a whole number, using digits only".to_owned(),
        None => error.to_string(),
    }
}

pub fn wrong(field: &str, reason: impl Display) -> Refusal {
    WebError::WrongField { field: field.replace('_', " "), reason: reason.to_string() }.into()
}

impl<S: Sync> FromRequest<S> for Fields {
    type Rejection = Refusal;

    async fn from_request(mut request: Request, _: &S) -> Result<Self, Refusal> {
        if request.method().is_safe() {
            return Ok(Self::of_query(request.uri()));
        }
        // The check of its CSRF token has read it already.
        match request.extensions_mut().remove() {
            Some(fields) => Ok(fields),
            None => Self::read(request.into_body(), MAX_OPEN_FORM).await,
        }
    }
}

//! What people are told, as a value: a code, our words, typed arguments and steps.
//!
//! A notice displays and serializes as its text for a terminal, which alerts use too. Pages render its [`Notice::parts`], and
//! the support bundle takes [`Notice::redacted`].

use std::borrow::Cow;
use std::error::Error;
use std::fmt::{self, Display};
use std::io;
use std::ops::Deref;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::step::Step;

/// Stands for a private part in a redacted notice.
pub const REDACTED: &str = "[private]";

/// What a part of a notice is.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Kind {
    /// Our own words, from a template.
    Words,
    /// A finished sentence, as from another node or an error. It may name anything, so it is private.
    Text,
    /// A user's name or path. Every string argument is one, unless it is marked as [`public`].
    Private,
    /// A figure, a time, or the name of a computer, place or drive.
    Public,
    /// A multiaddress.
    Address,
    /// The number behind a system error.
    ErrorNumber,
    /// Why dialling failed, in the network stack's words.
    Trace,
    /// Words that only suit a terminal, such as an option, and what a page says instead.
    Terminal(String),
    /// A command line. Without text, a step that the sentence offers and does not name.
    Step(Step),
}

/// A sentence for people. Notices are equal if their texts are, since older nodes send and store nothing else.
#[derive(Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(from = "String", into = "String")]
#[schemars(inline)]
pub struct Notice(Arc<Content>);

#[derive(Clone, Default)]
struct Content {
    code: Cow<'static, str>,
    parts: Vec<(Kind, String)>,
    /// The parts, joined.
    text: String,
}

/// Makes a [`Notice`] from an optional code, a template, and an [`Argument`] for each `{}`.
#[macro_export]
macro_rules! notice {
    ($code:literal, $template:literal $(, $argument:expr)* $(,)?) => {
        $crate::notice!($template $(, $argument)*).coded($code)
    };
    ($template:literal $(, $argument:expr)* $(,)?) => {{
        // The compiler counts the holes, and `concat!` makes it refuse captured variables, which would lose their type.
        let _ = format_args!(concat!($template) $(, stringify!($argument))*);
        let notice = $crate::Notice::filled($template, &[$(&$argument),*]);
        notice
    }};
}

/// An argument that a support bundle may show.
pub fn public(value: &dyn Display) -> Notice {
    Notice::part(Kind::Public, &value.to_string())
}

/// An argument that a terminal and a page word differently.
pub fn terminal(words: &str, on_page: &str) -> Notice {
    Notice::part(Kind::Terminal(on_page.to_owned()), words)
}

impl Notice {
    /// A notice of one part.
    pub fn part(kind: Kind, text: &str) -> Self {
        Self::default().and(kind, text)
    }

    /// What [`notice!`](crate::notice!) calls.
    pub fn filled(template: &'static str, arguments: &[&dyn Argument]) -> Self {
        let mut words = template.split("{}");
        let first = Self::part(Kind::Words, words.next().unwrap_or_default());
        words
            .zip(arguments)
            .fold(first, |all, (words, argument)| all.then(&argument.notice()).and(Kind::Words, words))
    }

    /// An error's sentence. System errors and notices among its sources keep their types.
    pub fn of_error(error: &(dyn Error + 'static)) -> Self {
        if let Some(notice) = error.downcast_ref::<Self>() {
            return notice.clone();
        }
        let text = error.to_string();
        if let Some(number) = error.downcast_ref().and_then(io::Error::raw_os_error) {
            // The standard library gives the system's words only together with the number.
            let words = text.strip_suffix(&format!(" (os error {number})")).unwrap_or(&text);
            return Self::part(Kind::Public, words).and(Kind::ErrorNumber, &text[words.len()..]);
        }
        Self::quoting(&text, &error.source().map(Self::of_error).unwrap_or_default())
    }

    /// A sentence that was formatted from `quote`, as by an error's `Display`. The quote keeps its types.
    pub fn quoting(text: &str, quote: &Self) -> Self {
        match text.rsplit_once(quote.as_str()) {
            Some((before, after)) => Self::from(before).then(quote).and(Kind::Text, after),
            None => text.into(),
        }
    }

    fn and(mut self, kind: Kind, text: &str) -> Self {
        if !text.is_empty() || matches!(kind, Kind::Step(_)) {
            let content = Arc::make_mut(&mut self.0);
            content.text += text;
            content.parts.push((kind, text.to_owned()));
        }
        self
    }

    /// Appends `more`, and keeps this notice's code.
    pub fn then(self, more: &Self) -> Self {
        more.parts().iter().fold(self, |all, (kind, text)| all.and(kind.clone(), text))
    }

    /// Adds a step that the sentence does not name.
    pub fn offering(self, step: Step) -> Self {
        self.and(Kind::Step(step), "")
    }

    pub fn coded(mut self, code: &'static str) -> Self {
        Arc::make_mut(&mut self.0).code = code.into();
        self
    }

    /// Vouches that its finished sentences name no photos, as with the error of a drive or a server.
    pub fn disclosed(&self) -> Self {
        let mut notice = self.clone();
        for (kind, _) in Arc::make_mut(&mut notice.0).parts.iter_mut().filter(|(kind, _)| *kind == Kind::Text)
        {
            *kind = Kind::Public;
        }
        notice
    }

    /// What programs know it by. Empty for a fragment, and for text from elsewhere.
    pub fn code(&self) -> &str {
        &self.0.code
    }

    pub fn as_str(&self) -> &str {
        &self.0.text
    }

    pub fn parts(&self) -> &[(Kind, String)] {
        &self.0.parts
    }

    pub fn steps(&self) -> impl Iterator<Item = &Step> {
        self.parts()
            .iter()
            .filter_map(|(kind, _)| if let Kind::Step(step) = kind { Some(step) } else { None })
    }

    /// The text without anything that may name a shoot, a folder or a file.
    pub fn redacted(&self) -> String {
        let shown = |(kind, text): &(Kind, String)| match kind {
            Kind::Text | Kind::Private => REDACTED.to_owned(),
            Kind::Step(step) if !text.is_empty() => step.with_arguments(REDACTED).to_string(),
            _ => text.clone(),
        };
        self.parts().iter().map(shown).collect()
    }

    /// Its code and parts, to be stored beside the text that older versions read.
    pub fn to_stored(&self) -> Value {
        json!([self.code(), self.parts()])
    }

    /// Takes back what [`Self::to_stored`] gave. It stays text if another version has stored nothing, or something else.
    pub fn restore(&mut self, stored: &Value) {
        if let Ok((code, parts)) = <(_, Vec<(Kind, String)>)>::deserialize(stored)
            && parts.iter().map(|(_, text)| text.as_str()).collect::<String>() == self.0.text
        {
            self.0 = Arc::new(Content { code, parts, text: self.0.text.clone() });
        }
    }
}

/// What fills a hole of a template.
pub trait Argument {
    fn notice(&self) -> Notice;
}

macro_rules! arguments {
    ($($type:ty: |$value:ident| $notice:expr,)+) => {
        $(impl Argument for $type {
            fn notice(&self) -> Notice {
                let $value = self;
                $notice
            }
        })+
    };
}

arguments! {
    Notice: |notice| notice.clone(),
    Step: |step| step.clone().into(),
    str: |name| Notice::part(Kind::Private, name),
    String: |name| name.as_str().notice(),
    Path: |path| path.to_string_lossy().notice(),
    PathBuf: |path| path.as_path().notice(),
    io::Error: |error| Notice::of_error(error),
}

impl<T: Argument + ?Sized> Argument for &T {
    fn notice(&self) -> Notice {
        T::notice(self)
    }
}

macro_rules! conversions {
    ($($from:ty => $to:ty: |$value:ident| $result:expr,)+) => {
        $(impl From<$from> for $to {
            fn from($value: $from) -> Self {
                $result
            }
        })+
    };
}

conversions! {
    &str => Notice: |text| Self::part(Kind::Text, text),
    String => Notice: |text| text.as_str().into(),
    &String => Notice: |text| text.as_str().into(),
    &Notice => Notice: |notice| notice.clone(),
    Step => Notice: |step| Self::part(Kind::Step(step.clone()), &step.to_string()),
    Notice => String: |notice| notice.0.text.clone(),
}

impl Deref for Notice {
    type Target = str;
    fn deref(&self) -> &str {
        self.as_str()
    }
}

impl Display for Notice {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self)
    }
}

impl fmt::Debug for Notice {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}", self.as_str())
    }
}

impl PartialEq for Notice {
    fn eq(&self, other: &Self) -> bool {
        self.as_str() == other.as_str()
    }
}

impl Eq for Notice {}

impl Error for Notice {}

#[cfg(test)]
mod tests {
    use super::*;

    fn conflict() -> Notice {
        let step = Step::Versions { shoot: "Smith".into(), file: "Anna.xmp".into() };
        let why = notice!("{} on {}", Path::new("Anna{}.xmp"), public(&"laptop"));
        notice!("conflict", "{}; {}: {}", why, Notice::from("Smith is open"), step.there())
    }

    #[test]
    fn json_has_the_text_alone() {
        let text = "Anna{}.xmp on laptop; Smith is open: safelight versions -- Smith Anna.xmp";
        assert_eq!(json!(conflict()), json!(text));
        assert_eq!(Notice::deserialize(json!(text)).unwrap().parts(), [(Kind::Text, text.into())]);
    }

    #[test]
    fn only_what_is_marked_as_public_survives_redaction() {
        let text = "[private] on laptop; [private]: safelight versions -- '[private]' '[private]'";
        assert_eq!(conflict().redacted(), text);
        assert!(Step::examples("Smith").into_iter().all(|step| !step.notice().redacted().contains("Smith")));
    }

    #[test]
    fn a_stored_notice_gets_its_types_back_unless_another_version_wrote_it() {
        let text = Notice::from(conflict().as_str());
        for (stored, expected) in [
            (conflict().to_stored(), &conflict()),
            (Value::Null, &text),
            (json!(["conflict", [["hologram", text]]]), &text),
            (notice!("other", "words").to_stored(), &text),
        ] {
            let mut read = text.clone();
            read.restore(&stored);
            assert_eq!((read.code(), read.parts()), (expected.code(), expected.parts()));
        }
    }
}

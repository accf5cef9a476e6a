//! Templates such as `{date:%Y}/{shoot}/{stem}{ext}`. Whatever a camera or a card calls itself, it stays within one name.

use std::ffi::OsStr;
use std::fmt;
use std::fmt::Write;
use std::str::FromStr;

use chrono::{NaiveDateTime, Timelike};
use safelight_core::files::{split, with_mark};
use safelight_proto::catalog::Entry;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::destination::names::tame_name;
use crate::listing::date::Date;

/// A folder for each year, and in it one for each day and shoot.
pub(crate) const DEFAULT: &str = "{date:%Y}/{date:%Y-%m-%d} {shoot}/{stem}{ext}";
/// All that may stand in braces.
pub const TOKENS: &str = "date, sub, seq, shoot, client, photographer, camera, serial, stem, ext, card";
const MAX_TEMPLATE_BYTES: usize = 512;

/// How files are named: text, and `{token}` or `{token:format}`. It ends with `{ext}`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(into = "String", try_from = "String")]
#[schemars(with = "String")]
pub struct Template {
    text: String,
    parts: Vec<Part>,
    ending: Case,
}

#[derive(Debug, Clone, PartialEq, Eq)]
enum Part {
    Literal(String),
    /// In a format of strftime.
    Date(String),
    /// Parts of a second, in so many digits.
    Sub(usize),
    /// The number of the photo in its shoot, in at least so many digits.
    Seq(usize),
    Word(Word, Case),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Word {
    Shoot,
    Client,
    Photographer,
    Camera,
    Serial,
    Stem,
    Card,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Case {
    AsItIs,
    Lower,
    Upper,
}

impl Template {
    /// Folders and the beginning of the name for photo `number` of a shoot, which is at `path` there.
    pub fn stem(&self, shoot: &str, number: u64, path: &[u8], photo: &Entry) -> Vec<u8> {
        let (date, details) = (Date::of(photo).clock, &photo.details);
        let stem = String::from_utf8_lossy(split(path).0);
        let stem = stem.rsplit('/').next().unwrap_or_default();
        let mut name = String::new();
        for part in &self.parts {
            let text = match part {
                Part::Literal(text) => text.clone(),
                Part::Date(format) => formatted(date, format).unwrap_or_default(),
                Part::Sub(digits) => format!("{:09}", date.nanosecond())[..*digits].to_owned(),
                Part::Seq(digits) => format!("{number:0digits$}"),
                Part::Word(word, case) => case.apply(match word {
                    Word::Shoot => without_day(shoot, &name, date),
                    Word::Client => &details.client,
                    Word::Photographer => &details.photographer,
                    Word::Camera => &details.camera,
                    Word::Serial => &details.serial,
                    Word::Stem => stem,
                    Word::Card => &details.card,
                }),
            };
            name.push_str(&text);
        }
        let tame = |name: &str| tame(if name.trim().is_empty() { "unknown" } else { name.trim() });
        let mut names: Vec<Vec<u8>> = name.split('/').map(tame).collect();
        // A leading dot would hide a shoot like ".NET Conf". A file that was hidden on its card may stay so.
        let visible = names.len() - usize::from(stem.starts_with('.'));
        names[..visible].iter_mut().filter(|name| name.starts_with(b".")).for_each(|name| name[0] = b'_');
        with_mark(&names.join(&b'/'), "")
    }

    /// An ending as this template writes it.
    pub fn ending(&self, ending: &[u8]) -> Vec<u8> {
        tame(&self.ending.apply(&String::from_utf8_lossy(ending)))
    }
}

/// A name that Macs and Windows computers can open, too.
fn tame(name: &str) -> Vec<u8> {
    tame_name(OsStr::new(name)).into_encoded_bytes()
}

/// Shoots are often called "2026-11-21 Smith". Behind that very date it is not written twice.
fn without_day<'a>(shoot: &'a str, before: &str, date: NaiveDateTime) -> &'a str {
    let (day, gaps) = (date.date().to_string(), [' ', '_', '-']);
    let rest = shoot.strip_prefix(&day).filter(|_| before.trim_end_matches(gaps).ends_with(&day));
    rest.map_or(shoot, |rest| rest.trim_start_matches(gaps))
}

fn formatted(date: NaiveDateTime, format: &str) -> Option<String> {
    let mut text = String::new();
    write!(text, "{}", date.format(format)).ok().map(|()| text)
}

impl Case {
    fn parse(format: Option<&str>) -> Result<Self, String> {
        match format {
            None => Ok(Self::AsItIs),
            Some("lower") => Ok(Self::Lower),
            Some("upper") => Ok(Self::Upper),
            Some(other) => Err(format!("'{other}' is not a text format. Write lower or upper")),
        }
    }

    fn apply(self, text: &str) -> String {
        let text = text.replace('/', "_");
        match self {
            Self::AsItIs => text,
            Self::Lower => text.to_lowercase(),
            Self::Upper => text.to_uppercase(),
        }
    }
}

impl Part {
    fn parse(token: &str, format: Option<&str>) -> Result<Self, String> {
        let digits = |usual| match format.map_or(Ok(usual), str::parse) {
            Ok(digits @ 1..=9) => Ok(digits),
            _ => Err(format!("{{{token}}} takes a number of digits from 1 to 9, as in {{{token}:3}}")),
        };
        let word = |word| Ok(Self::Word(word, Case::parse(format)?));
        match token {
            "date" => {
                let format = format.unwrap_or("%Y-%m-%d");
                let tried =
                    formatted(NaiveDateTime::default(), format).map(|_| Self::Date(format.to_owned()));
                tried.ok_or_else(|| {
                    format!("'{format}' is not a date format. Write one such as %Y-%m-%d_%H%M%S")
                })
            }
            "sub" => digits(2).map(Self::Sub),
            "seq" => digits(4).map(Self::Seq),
            "shoot" => word(Word::Shoot),
            "client" => word(Word::Client),
            "photographer" => word(Word::Photographer),
            "camera" => word(Word::Camera),
            "serial" => word(Word::Serial),
            "stem" => word(Word::Stem),
            "card" => word(Word::Card),
            "ext" => Err("{ext} must come last, so that a photo and its edits keep the same name".into()),
            _ => Err(format!("{{{token}}} is not a placeholder. The placeholders are: {TOKENS}")),
        }
    }
}

impl FromStr for Template {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        if text.len() > MAX_TEMPLATE_BYTES {
            return Err(format!("a template has at most {MAX_TEMPLATE_BYTES} characters"));
        }
        if text.starts_with('/') || text.split('/').any(|name| name == "..") {
            return Err(
                "a template cannot begin with / or contain .., because files must stay inside the folder"
                    .into(),
            );
        }
        let (mut parts, mut rest) = (Vec::new(), text);
        while let Some((before, opened)) = rest.split_once('{') {
            let (inside, after) = opened.split_once('}').ok_or("a { is not closed")?;
            let (token, format) =
                inside.split_once(':').map_or((inside, None), |(token, format)| (token, Some(format)));
            if token == "ext" && after.is_empty() {
                // The ending brings its own dot.
                parts.push(Part::Literal(before.trim_end_matches('.').to_owned()));
                return Ok(Self { text: text.to_owned(), parts, ending: Case::parse(format)? });
            }
            parts.extend([Part::Literal(before.to_owned()), Part::parse(token, format)?]);
            rest = after;
        }
        Err(format!("a template must end with {{ext}}, as in {DEFAULT}"))
    }
}

impl Default for Template {
    fn default() -> Self {
        DEFAULT.parse().expect("our own template")
    }
}

impl fmt::Display for Template {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

impl From<Template> for String {
    fn from(template: Template) -> Self {
        template.text
    }
}

impl TryFrom<String> for Template {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        text.parse()
    }
}

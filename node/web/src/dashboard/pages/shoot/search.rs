//! The search within a shoot.

use std::ops::Range;

use maud::{Markup, html};
use safelight_library::browse::search::{WrittenDate, unquoted};
use safelight_library::listing::date::Date;
use safelight_library::spelling::contains_loosely;
use safelight_proto::catalog::Marks;

use super::Group;
use crate::fields::Fields;
use crate::forms::Form;
use crate::text::in_url;

pub struct Search {
    pub words: Vec<String>,
    /// At least so many.
    pub stars: u8,
    /// The photos that were culled, instead of the others.
    pub culled: bool,
    date: Option<(WrittenDate, Range<usize>)>,
}

impl Search {
    pub fn of(fields: &Fields) -> Self {
        let words = fields.exact("q").split_whitespace().map(unquoted).map(str::to_owned).collect();
        Self { culled: fields.has("culled"), ..Self::new(words, fields.exact("stars").parse().unwrap_or(0)) }
    }

    pub fn new(words: Vec<String>, stars: u8) -> Self {
        Self { date: WrittenDate::among(&words), words, stars, culled: false }
    }

    pub fn is_empty(&self) -> bool {
        self.words.is_empty() && self.stars == 0 && !self.culled
    }

    /// The query of an address that repeats this search, followed by `more` where that is not empty.
    pub fn query(&self, more: &str) -> String {
        let words = (!self.words.is_empty()).then(|| format!("q={}", in_url(&self.words.join(" "))));
        let stars = (self.stars > 0).then(|| format!("stars={}", self.stars));
        let more = (!more.is_empty()).then(|| more.to_owned());
        [words, stars, self.culled.then(|| "culled=yes".into()), more]
            .into_iter()
            .flatten()
            .collect::<Vec<_>>()
            .join("&")
    }

    pub(super) fn fits(&self, group: &Group<'_>) -> bool {
        let (marks, clock) = (group.marks(), Date::of(&group.photo.entry).clock);
        let has = |word: &str| {
            let names = group
                .files
                .iter()
                .flat_map(|file| file.today.as_deref().into_iter().chain([file.name.as_str()]));
            let mut texts = names.chain(marks.into_iter().flat_map(Marks::texts));
            texts.any(|text| contains_loosely(text, word))
                || contains_loosely(&group.photo.entry.details.camera, word)
        };
        // "15" in "15 June" is the day, and must not match a quarter past.
        let fits = |(at, word): (usize, &String)| match &self.date {
            Some((date, taken)) if taken.contains(&at) => {
                date.has(clock) || self.words[taken.clone()].iter().all(|word| has(word))
            }
            _ => has(word) || clock.to_string().contains(word),
        };
        group.is_culled() == self.culled
            && marks.map_or(0, |marks| marks.stars) >= self.stars
            && self.words.iter().enumerate().all(fits)
    }

    pub(super) fn fields(&self, form: &Form) -> Markup {
        html! {
            (form.input("Name, keyword, date or camera", "q").kind("search").value(self.words.join(" ")).optional())
            (self.stars_field(form))
            @if self.culled { (form.hidden("culled", "yes")) }
            button.button { "Search" }
        }
    }

    pub fn stars_field(&self, form: &Form) -> Markup {
        let options = [
            ("", "Any"),
            ("1", "1 star or more"),
            ("2", "2 stars or more"),
            ("3", "3 stars or more"),
            ("4", "4 stars or more"),
            ("5", "5 stars"),
        ];
        form.select("Stars", "stars", &options, &self.stars.to_string())
    }
}

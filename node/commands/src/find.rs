//! `find`: files anywhere in the library, by name, keyword, stars, date, camera, kind, shoot and place on earth.

use std::sync::Arc;

use memchr::memmem::Finder;
use safelight_common::{Failure, Outcome, Reporter, blocking};
use safelight_engine::rights::RightsError;
use safelight_library::browse::index::{self, Index, Row};
use safelight_library::browse::search::{WrittenDate, unquoted};
use safelight_library::listing::date::{Period, clock, format_clock};
use safelight_library::listing::kind::Kind;
use safelight_library::shoots::{list_shoots, title};
use safelight_library::spelling::{contains_loosely, spellings};
use safelight_proto::catalog::Position;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::action::Action;
use crate::app::App;

/// Files that are listed unless more are asked for, and at most.
pub const DEFAULT_LIMIT: u32 = 100;
pub const MAX_LIMIT: u32 = 100_000;
const EARTH_RADIUS_METRES: f64 = 6_371_000.0;

/// Finds the files that fit all that is given.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Find {
    /// Each stands in the file's path, label or keywords or in the name of its shoot, in any spelling. Some may instead be
    /// the date that it was taken on, such as "15 June 2024".
    pub words: Vec<String>,
    /// When it was taken.
    pub date: Option<Period>,
    /// A part of the camera's name.
    pub camera: Option<String>,
    /// One of these, if there are any.
    pub kinds: Vec<Kind>,
    /// A part of the shoot's name.
    pub shoot: Option<String>,
    /// Where it was taken.
    pub near: Option<Circle>,
    /// At least so many stars.
    pub stars: u8,
    /// Of the files of one photo, only the first that fits counts.
    pub per_photo: bool,
    /// So many are listed, and all are counted.
    pub limit: Option<u32>,
}

/// A part of the earth.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Circle {
    /// Of its middle, in ten millionths of a degree.
    pub latitude_e7: i32,
    /// The same.
    pub longitude_e7: i32,
    /// Its radius.
    pub metres: u32,
}

/// `find`.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct FindDoc {
    /// The first that fit, shoot by shoot.
    pub files: Vec<FoundDoc>,
    /// How many fit in all.
    pub total: u64,
    /// Shoots whose lists of files have not come to this computer yet.
    pub not_searched: Vec<String>,
}

/// One file that fits. A sidecar has the date, camera, position, stars, label and keywords of its photo.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct FoundDoc {
    /// Its shoot.
    pub shoot: String,
    /// Its path there.
    pub path: String,
    /// Its path in the folder of its job now, if it was renamed or sorted there.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub today: Option<String>,
    /// It was removed from that folder.
    #[serde(default)]
    pub culled: bool,
    /// Its size.
    pub bytes: u64,
    /// What it is.
    pub kind: Kind,
    /// What the camera's clock showed.
    pub taken: String,
    /// It tells no date, so that is when it was last changed.
    pub guessed: bool,
    /// Make and model.
    pub camera: Option<String>,
    /// Latitude and longitude, in degrees.
    pub position: Option<[f64; 2]>,
    /// Its rating, 0 to 5.
    #[serde(default)]
    pub stars: u8,
    /// Its colour label.
    #[serde(default)]
    pub label: Option<String>,
    /// Its keywords.
    #[serde(default)]
    pub keywords: Vec<String>,
    /// Its photo has a thumbnail.
    #[serde(default)]
    pub thumbnail: bool,
}

impl Action for Find {
    type Document = FindDoc;
    const MEMBERS_ONLY: bool = false;

    async fn perform(mut self, app: &Arc<App>, _reporter: &Reporter) -> Result<Outcome<FindDoc>, Failure> {
        if !app.engine.has_reading_key() {
            return Err(RightsError::VaultCannotRead.into());
        }
        self.words =
            self.words.iter().flat_map(|word| split_date(unquoted(word))).map(str::to_owned).collect();
        let (mut shoots, app) = (list_shoots(&app.engine).await?, Arc::clone(app));
        blocking(move || {
            shoots
                .retain(|shoot| self.shoot.as_ref().is_none_or(|part| contains_loosely(&title(shoot), part)));
            let finders =
                |word: &String| spellings(word).iter().map(|word| Finder::new(word).into_owned()).collect();
            let (words, mut found): (Vec<Word>, _) =
                (self.words.iter().map(finders).map(Word).collect(), FindDoc::default());
            index::for_each_index(&app.library, &shoots, |shoot, index| match index {
                Some(index) => self.search(&words, &title(shoot), &index, &mut found),
                None => found.not_searched.push(title(shoot)),
            })?;
            Ok(Outcome::judged(found.not_searched.is_empty(), found))
        })
        .await
    }
}

/// A date in quotes becomes its words. Any other phrase stays whole.
fn split_date(phrase: &str) -> Vec<&str> {
    let words: Vec<&str> = phrase.split_whitespace().collect();
    let is_date = WrittenDate::among(&words).is_some_and(|(_, taken)| taken.len() == words.len());
    if is_date { words } else { vec![phrase] }
}

/// A word in each of its spellings.
struct Word(Vec<Finder<'static>>);

impl Word {
    fn is_in(&self, lower_case: &[u8]) -> bool {
        self.0.iter().any(|finder| finder.find(lower_case).is_some())
    }
}

impl Find {
    fn search(&self, words: &[Word], shoot: &str, index: &Index<'_>, found: &mut FindDoc) {
        let spelled = spellings(shoot).join("\0");
        let (date, of_date) = WrittenDate::among(&self.words).unzip();
        let open = words.iter().enumerate().filter(|(_, word)| !word.is_in(spelled.as_bytes()));
        let (dated, words): (Vec<_>, Vec<_>) =
            open.partition(|(at, _)| of_date.as_ref().is_some_and(|taken| taken.contains(at)));
        let all_in = |words: &[(usize, &Word)], text: &[u8]| words.iter().all(|(_, word)| word.is_in(text));
        let names =
            if words.is_empty() && dated.is_empty() { Vec::new() } else { index.names.to_ascii_lowercase() };
        if !all_in(&words, &names) {
            return;
        }
        let cameras = &index.summary.cameras;
        let fitting = |part: &String| cameras.iter().map(|camera| contains_loosely(camera, part)).collect();
        let meant: Option<Vec<bool>> = self.camera.as_ref().map(fitting);
        let fits = |row: &Row| {
            let own = names.get(row.names.clone()).unwrap_or_default();
            self.date.as_ref().is_none_or(|period| period.millis.contains(&row.taken_ms))
                && meant.as_ref().is_none_or(|meant| meant.get(usize::from(row.camera)) == Some(&true))
                && (self.kinds.is_empty() || self.kinds.contains(&row.kind))
                && self.near.as_ref().is_none_or(|circle| row.position.is_some_and(|at| circle.has(at)))
                && row.stars >= self.stars
                && all_in(&words, own)
                && (all_in(&dated, own) || date.as_ref().is_some_and(|date| date.has(clock(row.taken_ms))))
        };
        let mut is_photo_found = false;
        for row in index.rows() {
            is_photo_found &= !row.is_first;
            if (self.per_photo && is_photo_found) || !fits(&row) {
                continue;
            }
            is_photo_found = true;
            found.total += 1;
            if found.total <= self.limit.unwrap_or(DEFAULT_LIMIT).min(MAX_LIMIT).into() {
                let marks = index.marks(&row);
                found.files.push(FoundDoc {
                    shoot: shoot.to_owned(),
                    path: index.path(&row),
                    culled: row.is_culled,
                    today: index.today(&row),
                    bytes: row.bytes,
                    kind: row.kind,
                    taken: format_clock(clock(row.taken_ms)),
                    guessed: row.is_guessed,
                    camera: cameras.get(usize::from(row.camera)).filter(|name| !name.is_empty()).cloned(),
                    position: row.position.map(Position::degrees),
                    stars: marks.stars,
                    label: Some(marks.label).filter(|label| !label.is_empty()),
                    keywords: marks.keywords,
                    thumbnail: row.has_thumbnail,
                });
            }
        }
    }
}

impl Circle {
    /// By the haversine formula.
    fn has(&self, place: Position) -> bool {
        let middle = Position { latitude: self.latitude_e7, longitude: self.longitude_e7 };
        let [[north, east], [its_north, its_east]] =
            [middle, place].map(|at| at.degrees().map(f64::to_radians));
        let radius = (f64::from(self.metres) / EARTH_RADIUS_METRES).min(std::f64::consts::PI);
        let haversine = |angle: f64| (angle / 2.0).sin().powi(2);
        (north - its_north).abs() <= radius
            && haversine(north - its_north) + north.cos() * its_north.cos() * haversine(east - its_east)
                <= haversine(radius)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_circle_reaches_across_the_date_line() {
        // At 60 degrees north a degree to the east is 55.6 km.
        let around = |metres| Circle { latitude_e7: 600_000_000, longitude_e7: 1_795_000_000, metres };
        let beyond = Position::from_degrees(60.0, -179.5).unwrap();
        assert!(around(56_000).has(beyond) && !around(55_000).has(beyond));
    }
}

//! What a template makes of a sample photo, so that a mistake shows before any file is named by it.

use safelight_common::units::understood::Interpretation;
use safelight_proto::catalog::{Details, Entry, Taken};
use safelight_proto::id::Hash;

use super::template::Template;

/// 21 November 2026, 14:30:05.
const TAKEN_MS: i64 = 1_795_271_405_000;

impl Template {
    /// The path that the sample photo gets.
    pub fn example(&self) -> String {
        self.sample(1, TAKEN_MS)
    }

    /// The example in a sentence, with a warning where the template is probably a mistake.
    pub fn explained(&self) -> String {
        Interpretation {
            meaning: format!("\"{}\"", self.example()),
            warning: self.warning().map(String::from),
        }
        .after("For example, IMG_0001.CR3 of 21 November 2026 is named")
    }

    fn warning(&self) -> Option<&'static str> {
        let (text, example) = (self.to_string(), self.example());
        let mut formats = text.split("{date:").skip(1).filter_map(|rest| rest.split('}').next());
        let is_placeholder = |word: &str| ["yyyy", "yy", "mm", "dd", "yyyymmdd", "yymmdd"].contains(&word);
        if formats.any(|format| !format.contains('%'))
            || example.to_lowercase().split(|c: char| !c.is_alphanumeric()).any(is_placeholder)
            || example.contains("%Y")
        {
            Some("the date is not filled in. Write it as {date:%Y-%m-%d}.")
        } else if text.contains("%M") && !["%H", "%I", "%-H", "%-I"].iter().any(|hour| text.contains(hour)) {
            Some("%M is the minute. For the month, write %m.")
        } else if example == self.sample(2, TAKEN_MS + 1000) {
            Some("many photos would get this same name, with (2), (3) and so on. Add {stem} or {seq}.")
        } else {
            None
        }
    }

    fn sample(&self, number: u64, clock_ms: i64) -> String {
        let details = Details {
            taken: Some(Taken { clock_ms, offset_minutes: None, is_utc: false, shift_seconds: 0 }),
            camera: "Canon EOS R6".into(),
            serial: "012345".into(),
            client: "Smith".into(),
            photographer: "Anna".into(),
            card: "EOS_DIGITAL".into(),
            ..Details::default()
        };
        let photo = Entry { details, ..Entry::new(format!("IMG_{number:04}.CR3"), 0, Hash([0; 32])) };
        let stem = self.stem("Smith wedding", number, photo.path_bytes(), &photo);
        String::from_utf8_lossy(&[stem, self.ending(b".CR3")].concat()).into_owned()
    }
}

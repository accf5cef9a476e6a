//! What the files of an ingest would be called in the working folder. Reads the beginning of each, and stores nothing.

use safelight_common::{Progress, Reporter};
use safelight_media::Want;
use safelight_proto::catalog::{Catalog, Entry, Flaws, Sums};
use safelight_proto::id::{Hash, RollId, ShootId};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::Ingest;
use super::damage::Signs;
use super::describe::Describer;
use super::reading::{Digest, Reading};
use super::survey::{Found, Source, sources};
use crate::listing::Listing;
use crate::listing::date::Date;
use crate::naming::Rules;

/// Enough of a file to tell whether it is a photo.
const FIRST_BYTES: usize = 4096;

/// Says what an ingest into a new shoot would call its files in the working folder.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct IngestPreview {
    /// That ingest.
    #[serde(flatten)]
    pub ingest: Ingest,
}

/// `ingest --dry-run`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct IngestPreviewDoc {
    /// The working folder; null where there is none.
    pub folder: Option<String>,
    /// The files that can be read.
    pub files: Vec<NewNameDoc>,
}

/// What one file would be called.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct NewNameDoc {
    /// Its path on the card.
    pub path: String,
    /// Its path in the working folder.
    pub name: String,
    /// It tells no date itself.
    pub guessed: bool,
}

pub fn preview_names(ingest: &Ingest, rules: &Rules, reporter: &Reporter) -> Vec<NewNameDoc> {
    let paths = ingest.paths();
    let (mut describer, mut entries) = (Describer::new(&ingest.options, &paths), Vec::new());
    for (_, found) in sources(&paths).take_while(|_| !reporter.is_cancelled()) {
        let Found::File(source) = found else { continue };
        entries.extend(glance(&source, &mut describer, reporter));
        reporter.progress(Progress {
            phase: "looking".into(),
            files_done: entries.len() as u64,
            ..Progress::default()
        });
    }
    describer.unused_clocks().for_each(|sentence| reporter.notice(sentence));
    let catalog = Catalog {
        shoot: ShootId([0; 16]),
        shoot_name: String::new(),
        ingested_ms: 0,
        entries,
        repeats: Vec::new(),
        journal: Vec::new(),
    };
    let listing = Listing::bare(vec![(RollId([0; 32]), catalog)]);
    let files: Vec<_> = listing.files(|_, _| true).collect();
    let named = files.iter().zip(rules.paths(&ingest.shoot, &files)).map(|(file, name)| NewNameDoc {
        path: file.entry().path.clone(),
        name: String::from_utf8_lossy(&name).into_owned(),
        guessed: Date::of(file.entry()).is_guessed,
    });
    named.collect()
}

/// The entry of a file, with the hash of its beginning for its own.
pub(super) fn glance(source: &Source, describer: &mut Describer, reporter: &Reporter) -> Option<Entry> {
    let (mut reading, mut first) =
        (Reading::open(&source.path, || reporter.is_cancelled()).ok()?, [0; FIRST_BYTES]);
    let read = reading.read(&mut first).ok()?;
    describer.begin(&source.path, &first[..read], Want::Facts);
    let sums = Sums { crc32: 0, xxh64: 0 };
    let digest = Digest { hash: Hash::of(&first), sums, flaws: Flaws::default(), signs: Signs::default() };
    Some(reading.entry(source, [0; 16], &digest, describer.finish(source).details))
}

//! What people may add to an ingest.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use safelight_common::Reporter;
use safelight_common::units::understood::span_in_words;
use safelight_proto::id::Hash;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::card_jobs::EarlierJob;
use crate::naming::template::Template;

/// What people may add to an ingest.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Options {
    /// Every new file is read twice, and has to come the same each time.
    pub verify_source: bool,
    /// Seconds to add to the dates of a camera, by a part of its name or by its serial number.
    pub clocks: BTreeMap<String, i64>,
    /// For whom the photos were taken.
    pub client: Option<String>,
    /// Who took them, if not who the camera says.
    pub photographer: Option<String>,
    /// Names the working copy, in place of this computer's rules.
    pub name_template: Option<Template>,
    /// Nothing is put into the working folder.
    pub no_working_copy: bool,
    /// The answer lists every file with its checksums.
    pub list_files: bool,
    /// Photos that other shoots have are not added to this one.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub only_new: bool,
    /// The parts of the card that go to other shoots. The rest is then taken as with `only_new`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub earlier_jobs: Vec<EarlierJob>,
    /// The files come from the working folder, under the names that they have in the shoot.
    #[serde(skip)]
    pub are_edits: bool,
    /// Every file of the named paths is read, so the result decides whether a card may be formatted. The ingest sets this.
    #[serde(skip)]
    pub is_card: bool,
    /// The files are earlier work, whatever their dates.
    #[serde(skip)]
    pub is_archive: bool,
    /// What each of those had in it before, by its name.
    #[serde(skip)]
    pub parents: BTreeMap<Vec<u8>, Hash>,
    /// What lay at the very path of each until it was saved, by its name and its new content.
    #[serde(skip)]
    pub saved_over: BTreeMap<(Vec<u8>, Hash), Hash>,
    /// The names in a watched folder that no file had at the last look.
    #[serde(skip)]
    pub new_names: BTreeSet<Vec<u8>>,
    /// The names of the photos whose image data is that of the content which they were saved over.
    #[serde(skip)]
    pub retagged: BTreeSet<Vec<u8>>,
    /// The source mark of edits from a folder on an external drive. It is the same on every computer.
    #[serde(skip)]
    pub drive_mark: Option<u64>,
}

impl Options {
    /// Whether a file of a watched or working folder was saved over nothing.
    pub(super) fn is_saved_over_nothing(&self, name: &[u8], content: Hash) -> bool {
        self.new_names.contains(name)
            || (self.are_edits && !self.saved_over.contains_key(&(name.to_vec(), content)))
    }

    /// Says how template and clocks were understood.
    pub fn explain(&self, reporter: &Reporter) {
        self.name_template.iter().for_each(|template| reporter.notice(template.explained()));
        for (camera, seconds) in &self.clocks {
            let span = span_in_words(Duration::from_secs(seconds.unsigned_abs()));
            let way = if *seconds < 0 { "earlier" } else { "later" };
            reporter.notice(format!("Photos of {camera} are dated {span} {way}."));
        }
    }
}

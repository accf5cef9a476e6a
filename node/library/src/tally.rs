//! What became of every file of a source: a card, an archive, or a watched, working or landing folder.

use std::collections::BTreeMap;
use std::fmt;

use safelight_common::units::{counted, number};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Files by what became of them. The parts add up to `found`; a folder that cannot be read counts as one file.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct FileTally {
    /// All files.
    pub found: u64,
    /// Stored now.
    pub stored: u64,
    /// The library had them already.
    pub known: u64,
    /// Left out by a rule.
    pub left_out: u64,
    /// Not in the library, though they should be.
    pub failed: u64,
    /// About to be taken in. Zero once an ingest has ended.
    pub waiting: u64,
    /// How many files each rule left out.
    pub rules: BTreeMap<String, u64>,
}

/// The result for one file.
#[derive(Debug, Clone, Copy)]
pub enum Fate<'a> {
    Stored,
    Known,
    /// With the rule, in words that follow a number: "hidden".
    LeftOut(&'a str),
    Failed,
    Waiting,
}

impl FileTally {
    pub fn count(&mut self, fate: Fate<'_>, files: u64) {
        if files == 0 {
            return;
        }
        self.found += files;
        match fate {
            Fate::Stored => self.stored += files,
            Fate::Known => self.known += files,
            Fate::Failed => self.failed += files,
            Fate::Waiting => self.waiting += files,
            Fate::LeftOut(rule) => {
                self.left_out += files;
                *self.rules.entry(rule.to_owned()).or_default() += files;
            }
        }
    }

    pub fn add(&mut self, other: &Self) {
        self.count(Fate::Stored, other.stored);
        self.count(Fate::Known, other.known);
        self.count(Fate::Failed, other.failed);
        self.count(Fate::Waiting, other.waiting);
        other.rules.iter().for_each(|(rule, files)| self.count(Fate::LeftOut(rule), *files));
    }
}

/// `9 files found: 5 stored, 1 in the library already, 2 left out (2 hidden), 1 failed.`
impl fmt::Display for FileTally {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let rules: Vec<_> =
            self.rules.iter().map(|(rule, files)| format!("{} {rule}", number(*files))).collect();
        let parts = [
            (self.stored, "stored"),
            (self.known, "in the library already"),
            (self.left_out, &format!("left out ({})", rules.join("; "))),
            (self.failed, "failed"),
            (self.waiting, "waiting"),
        ];
        write!(f, "{} found", counted(self.found, "file", "files"))?;
        for (at, (files, fate)) in parts.iter().filter(|(files, _)| *files > 0).enumerate() {
            write!(f, "{} {} {fate}", if at == 0 { ':' } else { ',' }, number(*files))?;
        }
        write!(f, ".")
    }
}

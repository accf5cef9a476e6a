//! Which parts of another studio's set-up have been taken over.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::TakeoverDoc;

/// A part's kind and name.
type Part<'a> = (&'a str, &'a str);

/// Each part is taken over once: if it is gone since, the owner removed it.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Taken(BTreeSet<(String, String)>);

impl Taken {
    /// Whether a part is to work here, which is also told.
    pub fn admit(&mut self, part: Part, is_here: bool, told: String, done: &mut TakeoverDoc) -> bool {
        let is_admitted = self.note(part) || is_here;
        match is_admitted {
            true => done.taken.push(told),
            false => done.to_do.push(format!("{told}, which you have removed here").into()),
        }
        is_admitted
    }

    pub fn has(&self, (kind, name): Part) -> bool {
        self.0.contains(&(kind.to_owned(), name.to_owned()))
    }

    /// Returns whether the part is new.
    pub fn note(&mut self, (kind, name): Part) -> bool {
        self.0.insert((kind.to_owned(), name.to_owned()))
    }

    /// Returns whether the part had been taken over.
    pub fn forget(&mut self, (kind, name): Part) -> bool {
        self.0.remove(&(kind.to_owned(), name.to_owned()))
    }
}

//! Which files people mean: a name as it is listed comes first, and only then is it a pattern.

use std::borrow::Cow;
use std::collections::{BTreeSet, HashMap};
use std::sync::OnceLock;

use globset::{GlobBuilder, GlobMatcher};
use unicode_normalization::UnicodeNormalization;

/// A name or a pattern, as it was typed.
#[derive(Debug, Clone)]
pub struct Pattern {
    text: String,
    case_matters: bool,
    /// Made when it is first needed. Nothing where the text is no pattern, as `1 [final.JPG`.
    glob: OnceLock<Option<GlobMatcher>>,
    /// It has met a file.
    matched: bool,
}

impl Pattern {
    /// What was typed. `*` goes across folders.
    pub fn new(text: &str, case_matters: bool) -> Self {
        Self { text: text.to_owned(), case_matters, glob: OnceLock::new(), matched: false }
    }

    /// Whether a file is meant.
    pub fn means(&mut self, name: &str) -> bool {
        // A Mac writes é as two characters, and people type one.
        let name = composed(name);
        let glob = || {
            Some(
                GlobBuilder::new(&composed(&self.text))
                    .case_insensitive(!self.case_matters)
                    .build()
                    .ok()?
                    .compile_matcher(),
            )
        };
        let means = name == composed(&self.text)
            || self.glob.get_or_init(glob).as_ref().is_some_and(|glob| glob.is_match(&*name));
        self.matched |= means;
        means
    }
}

/// Many names and patterns. A file costs one lookup for all the names.
#[derive(Debug, Default)]
pub struct Patterns {
    all: Vec<Pattern>,
    by_text: HashMap<String, usize>,
    /// Those that no file is called.
    globs: BTreeSet<usize>,
}

impl Patterns {
    pub fn new(texts: &[String], case_matters: bool) -> Self {
        let mut patterns = Self::default();
        for text in texts {
            patterns.by_text.entry(text.clone()).or_insert_with(|| {
                patterns.all.push(Pattern::new(text, case_matters));
                patterns.all.len() - 1
            });
        }
        Self { globs: (0..patterns.all.len()).collect(), ..patterns }
    }

    /// Takes note of a name that there is. All names come before the first question.
    pub fn look(&mut self, name: &str) {
        if let Some(at) = self.by_text.get(name) {
            self.globs.remove(at);
        }
    }

    /// Whether a file is meant. Every pattern is asked, so that each knows whether it has met a file.
    pub fn mean(&mut self, name: &str) -> bool {
        self.by_text
            .get(name)
            .into_iter()
            .chain(&self.globs)
            .fold(false, |any, at| self.all[*at].means(name) | any)
    }

    /// What was typed and met no file.
    pub fn unmatched(&self) -> impl Iterator<Item = &str> {
        self.all.iter().filter(|pattern| !pattern.matched).map(|pattern| pattern.text.as_str())
    }
}

fn composed(text: &str) -> Cow<'_, str> {
    if text.is_ascii() { text.into() } else { text.nfc().collect::<String>().into() }
}

/// The patterns of `--include` and `--exclude`. Case does not matter in patterns, as cameras and people disagree about it.
#[derive(Debug, Default)]
pub struct Filter {
    include: Patterns,
    exclude: Patterns,
}

impl Filter {
    /// The files that one of `include` means, if there is any, and none of `exclude`.
    pub fn new(include: &[String], exclude: &[String]) -> Self {
        Self { include: Patterns::new(include, false), exclude: Patterns::new(exclude, false) }
    }

    /// Whether it lets everything through.
    pub fn is_empty(&self) -> bool {
        self.include.all.is_empty() && self.exclude.all.is_empty()
    }

    /// Takes note of a name that there is. All names come before the first question.
    pub fn look(&mut self, name: &str) {
        self.include.look(name);
        self.exclude.look(name);
    }

    /// Whether a file is wanted.
    pub fn wants(&mut self, name: &str) -> bool {
        let (included, excluded) = (self.include.mean(name), self.exclude.mean(name));
        (included || self.include.all.is_empty()) && !excluded
    }

    /// Whether files were asked for, and there is none of them.
    pub fn found_nothing(&self) -> bool {
        !self.include.all.is_empty() && self.include.all.iter().all(|pattern| !pattern.matched)
    }

    /// What was typed and met no file. To leave out `*.tmp` where there is none is no mistake; to leave out a single file
    /// that is not there is one.
    pub fn unmatched(&self) -> impl Iterator<Item = &str> {
        self.include.unmatched().chain(self.exclude.unmatched().filter(|text| !text.contains(['*', '?'])))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The names that are wanted, and what met none.
    fn filtered(names: &[&str], include: &[&str], exclude: &[&str]) -> (Vec<String>, Vec<String>) {
        let owned = |texts: &[&str]| texts.iter().map(|text| (*text).to_owned()).collect::<Vec<_>>();
        let mut filter = Filter::new(&owned(include), &owned(exclude));
        names.iter().for_each(|name| filter.look(name));
        let wanted = names.iter().filter(|name| filter.wants(name)).map(|name| (*name).to_owned()).collect();
        (wanted, filter.unmatched().map(str::to_owned).collect())
    }

    #[test]
    fn a_name_is_a_name_before_it_is_a_pattern() {
        let names = ["1 [final].JPG", "1 f.JPG", "1 [.JPG", "a*.JPG", "ab.JPG"];
        let wanted = |include: &str| filtered(&names, &[include], &[]).0;
        assert_eq!(wanted("1 [final].JPG"), ["1 [final].JPG"]);
        assert_eq!(wanted("1 [.JPG"), ["1 [.JPG"], "no pattern at all");
        assert_eq!(wanted("a*.JPG"), ["a*.JPG"]);
        assert_eq!(wanted("1 [f].jpg"), ["1 f.JPG"], "a pattern where no file is called so");
        assert_eq!(filtered(&names, &[], &["1 [final].JPG"]).0, names[1..]);
    }

    #[test]
    fn patterns_go_across_folders_case_and_unicode_forms() {
        let names = ["DCIM/100/A.CR3", "DCIM/100/A.JPG", "b.cr3", "e\u{301}tude.jpg"];
        assert_eq!(filtered(&names, &["*.cr3"], &[]).0, ["DCIM/100/A.CR3", "b.cr3"]);
        assert_eq!(filtered(&names, &["*.cr3", "*.jpg"], &["dcim/**"]).0, ["b.cr3", "e\u{301}tude.jpg"]);
        assert_eq!(filtered(&names, &["\u{e9}tude.jpg"], &[]).0, ["e\u{301}tude.jpg"]);
    }

    #[test]
    fn what_met_nothing_is_known() {
        let none = |include: &[&str], exclude: &[&str]| filtered(&["a.CR3"], include, exclude).1;
        assert_eq!(none(&["a.*", "b.CR3", "*.JPG"], &["c.CR3", "*.tmp"]), ["b.CR3", "*.JPG", "c.CR3"]);
        assert_eq!(none(&["a.CR3", "A.cr3"], &["*"]), [""; 0]);
    }
}

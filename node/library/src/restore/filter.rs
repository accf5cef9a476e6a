//! Which files people mean: a name as it is listed comes first, and only then is it a pattern.

use std::borrow::Cow;

use globset::{GlobBuilder, GlobMatcher};
use unicode_normalization::UnicodeNormalization;

/// A name or a pattern, as it was typed.
#[derive(Debug, Clone)]
pub struct Pattern {
    text: String,
    /// Nothing where the text is no pattern, as `1 [final.JPG`.
    glob: Option<GlobMatcher>,
    /// A file is called so: then it alone is meant.
    is_name: bool,
    /// It has met a file.
    matched: bool,
}

impl Pattern {
    /// What was typed. `*` goes across folders.
    pub fn new(text: &str, case_matters: bool) -> Self {
        let glob = GlobBuilder::new(&composed(text)).case_insensitive(!case_matters).build();
        let glob = glob.ok().map(|glob| glob.compile_matcher());
        Self { text: text.to_owned(), glob, is_name: false, matched: false }
    }

    /// What was typed.
    pub fn text(&self) -> &str {
        &self.text
    }

    /// Whether it has met no file.
    pub fn is_unmatched(&self) -> bool {
        !self.matched
    }

    /// Takes note of a name that there is. All names come before the first question.
    pub fn look(&mut self, name: &str) {
        self.is_name |= name == self.text;
    }

    /// Whether a file is meant.
    pub fn means(&mut self, name: &str) -> bool {
        let means = match self.is_name {
            true => name == self.text,
            // A Mac writes é as two characters, and people type one.
            false => {
                let name = composed(name);
                name == composed(&self.text) || self.glob.as_ref().is_some_and(|glob| glob.is_match(&*name))
            }
        };
        self.matched |= means;
        means
    }
}

fn composed(text: &str) -> Cow<'_, str> {
    if text.is_ascii() { text.into() } else { text.nfc().collect::<String>().into() }
}

/// The patterns of `--include` and `--exclude`. Case does not matter in patterns, as cameras and people disagree about it.
#[derive(Debug, Default)]
pub struct Filter {
    include: Vec<Pattern>,
    exclude: Vec<Pattern>,
}

impl Filter {
    /// The files that one of `include` means, if there is any, and none of `exclude`.
    pub fn new(include: &[String], exclude: &[String]) -> Self {
        let patterns = |texts: &[String]| texts.iter().map(|text| Pattern::new(text, false)).collect();
        Self { include: patterns(include), exclude: patterns(exclude) }
    }

    /// Whether it lets everything through.
    pub fn is_empty(&self) -> bool {
        self.include.is_empty() && self.exclude.is_empty()
    }

    /// Takes note of a name that there is. All names come before the first question.
    pub fn look(&mut self, name: &str) {
        self.include.iter_mut().chain(&mut self.exclude).for_each(|pattern| pattern.look(name));
    }

    /// Whether a file is wanted.
    pub fn wants(&mut self, name: &str) -> bool {
        // Every pattern is asked, so that each knows whether it has met a file.
        let any = |patterns: &mut Vec<Pattern>| patterns.iter_mut().fold(false, |any, p| p.means(name) | any);
        let (included, excluded) = (any(&mut self.include), any(&mut self.exclude));
        (included || self.include.is_empty()) && !excluded
    }

    /// Whether files were asked for, and there is none of them.
    pub fn found_nothing(&self) -> bool {
        !self.include.is_empty() && self.include.iter().all(Pattern::is_unmatched)
    }

    /// What was typed and met no file. To leave out `*.tmp` where there is none is no mistake; to leave out a single file
    /// that is not there is one.
    pub fn unmatched(&self) -> impl Iterator<Item = &str> {
        let one_file = |pattern: &&Pattern| !pattern.text.contains(['*', '?']);
        let patterns = self.include.iter().chain(self.exclude.iter().filter(one_file));
        patterns.filter(|pattern| pattern.is_unmatched()).map(Pattern::text)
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

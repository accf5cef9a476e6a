//! What each of the named paths gave: of two cards that were named, one may not be mounted.

use std::path::{Path, PathBuf};

use safelight_common::notice::public;
use safelight_common::units::counted;
use safelight_common::{Failure, Notice, notice};
use safelight_proto::id::Hash;

use super::batch::Tally;
use super::document::IngestSourceDoc;
use super::error::IngestError;
use super::survey::Found;
use crate::walk::Skip;

/// Paths that a failure tells one by one.
const MAX_TOLD: usize = 5;

/// One path that a person named.
#[derive(Debug)]
pub struct Named {
    path: PathBuf,
    /// There was something to take in, even if it failed.
    gave: bool,
    /// What the walk could not look at, or does not follow.
    failed: u64,
    /// Why it could not be looked through, or not to its end.
    trouble: Option<Notice>,
    /// Safelight's own data lies there.
    has_own: bool,
}

impl Named {
    /// Nothing is known of `path` yet.
    pub fn new(path: &Path) -> Self {
        Self { path: path.to_owned(), gave: false, failed: 0, trouble: None, has_own: false }
    }

    /// Takes notice of what was found there.
    pub fn note(&mut self, found: &Found) {
        match found {
            Found::File(_) => self.gave = true,
            Found::Failed(..) => (self.gave, self.failed) = (true, self.failed + 1),
            Found::Nothing(why) => self.trouble = Some(why.clone()),
            Found::LeftOut(_, Skip::Volume | Skip::Home) => self.has_own = true,
            Found::LeftOut(..) => {}
        }
    }

    /// Why it counts as failed, all in all.
    fn missing(&self) -> Option<Notice> {
        let empty = || match self.has_own {
            true => notice!("it contains only Safelight's own data"),
            false => notice!("it contains no files"),
        };
        self.trouble.clone().or_else(|| (!self.gave).then(empty))
    }
}

/// Adds to `tally` what each path came to. Those that gave nothing count as failed; when none gave anything, so does the
/// ingest.
pub fn conclude(named: &[Named], mut tally: Tally) -> Result<Tally, Failure> {
    if named.iter().all(|path| !path.gave) {
        return Err(nothing(named));
    }
    for (root, path) in named.iter().enumerate() {
        let shown = path.path.display().to_string();
        let missing = path.missing();
        if let Some(why) = &missing {
            tally.fail(shown.clone(), why.clone());
        }
        let (taken, failed) = tally.of_root(root);
        let failed = failed + path.failed;
        let lacks = (failed > 0)
            .then(|| notice!("{} not imported", public(&counted(failed, "file was", "files were"))));
        let own = path.has_own.then(|| notice!("it contains Safelight's own data"));
        let (copied, problem) = (missing.is_none() && lacks.is_none(), missing.or(lacks).or(own));
        tally.sources.push(IngestSourceDoc {
            path: shown,
            files: taken,
            problem,
            copied,
            ..Default::default()
        });
    }
    for file in &mut tally.files {
        tally.sources[file.root].taken.extend(file.line.take().map(|line| *line));
    }
    if named.len() > 1 {
        compare_slots(&mut tally);
    }
    Ok(tally)
}

/// A camera with two slots writes each frame to both cards. Of cards that have frames in common, counts those that only one has.
fn compare_slots(tally: &mut Tally) {
    let frames = tally.files.iter().filter(|file| file.is_frame && file.hash != Hash::of(&[]));
    let mut frames: Vec<(Hash, usize)> = frames.map(|file| (file.hash, file.root)).collect();
    frames.sort_unstable();
    frames.dedup();
    let (alone, shared): (Vec<_>, Vec<_>) =
        frames.chunk_by(|a, b| a.0 == b.0).partition(|cards| cards.len() == 1);
    shared.into_iter().flatten().for_each(|(_, root)| tally.sources[*root].only_here = Some(0));
    for (_, root) in alone.into_iter().flatten() {
        tally.sources[*root].only_here.iter_mut().for_each(|frames| *frames += 1);
    }
}

fn nothing(named: &[Named]) -> Failure {
    let each = |path: &Named| format!("{}: {}", path.path.display(), path.missing().unwrap_or_default());
    let mut told: Vec<String> = named.iter().take(MAX_TOLD).map(each).collect();
    if named.len() > MAX_TOLD {
        told.push(format!("and {} more", named.len() - MAX_TOLD));
    }
    Failure::from(IngestError::NoPhotos { paths: told.join("; ") })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ingest::survey::Source;

    fn named(path: &str, found: &[Found]) -> Named {
        let mut named = Named::new(Path::new(path));
        found.iter().for_each(|found| named.note(found));
        named
    }

    #[test]
    fn each_path_is_told_by_itself() {
        let mut tally = Tally::default();
        tally.took(0);
        tally.took(0);
        tally.fail_in(1, "/b/1.NEF", "bad");
        let file = || {
            let (path, name) = ("/x/1.NEF".into(), "1.NEF".into());
            Found::File(Source { root: 0, path, name, raw_name: None, len: 1 })
        };
        let all = [
            named("/a", &[file(), file()]),
            named("/b", &[file(), Found::Failed("/b/link".into(), "a link".into())]),
            named("/c", &[]),
            named("/d", &[Found::Nothing("gone".into())]),
            named("/e", &[file(), Found::LeftOut("home".into(), Skip::Home)]),
            // The drive broke off in the middle.
            named("/f", &[file(), Found::Nothing("gone".into())]),
        ];
        let tally = conclude(&all, tally).expect("something was found");
        let problems: Vec<_> = tally.sources.iter().map(|source| source.problem.as_deref()).collect();
        assert_eq!(tally.sources[0].files, 2);
        assert_eq!(problems[0], None);
        assert_eq!(problems[1], Some("2 files were not imported"));
        assert!(problems[2].is_some_and(|why| why.contains("no files")), "{problems:?}");
        assert_eq!((problems[3], problems[5]), (Some("gone"), Some("gone")));
        assert!(problems[4].is_some_and(|why| why.contains("own data")), "{problems:?}");
        let failed: Vec<_> = tally.failed.iter().map(|file| file.path.as_str()).collect();
        assert_eq!(failed, ["/b/1.NEF", "/c", "/d", "/f"]);
    }

    #[test]
    fn nothing_at_all_is_a_failure_that_names_the_first_few() {
        let none: Vec<Named> = (0..9).map(|number| named(&format!("/card{number}"), &[])).collect();
        let failure = conclude(&none, Tally::default()).expect_err("nothing was found");
        for part in ["nothing was stored", "/card0", "/card4", "4 more"] {
            assert!(failure.message.contains(part), "{part}: {failure}");
        }
        assert!(!failure.message.contains("/card5"), "{failure}");
    }
}

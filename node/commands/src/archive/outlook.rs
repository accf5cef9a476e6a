//! What people are told before an import begins.

use std::time::Duration;

use safelight_common::notice::public;
use safelight_common::units::{about, bytes, counted};
use safelight_common::{Notice, Step, notice};

use super::{ArchiveDoc, FolderDoc, NeedDoc};

/// A line that takes longer than this is slower than carrying a computer to its place.
const QUICKER_BY_HAND_DAYS: f64 = 14.0;

pub fn told(folder: &FolderDoc) -> String {
    format!("{} ({}, {})", folder.shoot, counted(folder.files, "file", "files"), bytes(folder.bytes))
}

/// Estimates an import before it begins.
pub fn outlook(found: &ArchiveDoc) -> Vec<Notice> {
    let (before, new): (Vec<_>, Vec<_>) = found.shoots().partition(|folder| folder.taken_in);
    let (files, size) = (new.iter().map(|f| f.files).sum(), new.iter().map(|f| f.bytes).sum());
    let mut lines = vec![notice!(
        "{} to import, the newest first: {}, {}.",
        public(&counted(new.len() as u64, "shoot", "shoots")),
        public(&counted(files, "file", "files")),
        public(&bytes(size))
    )];
    if !before.is_empty() {
        let shoots = counted(before.len() as u64, "shoot was", "shoots were");
        lines.push(notice!(
            "{} imported before, judging by the names, sizes and dates of the files.",
            public(&shoots)
        ));
    }
    if !new.is_empty() {
        lines.extend(room(found));
    }
    lines
}

fn room(found: &ArchiveDoc) -> Option<Notice> {
    if let Some(remedy) = &found.remedy {
        return Some(notice!("Your drives are not enough to back up all of it. To fix that, {}.", remedy));
    }
    let place = |need: &NeedDoc| {
        let time =
            need.days.map(|days| format!(" ({} on this connection)", about(span(days)))).unwrap_or_default();
        format!("{} on {}{time}", bytes(need.bytes), need.node)
    };
    let places: Vec<String> = found.needs.iter().map(place).collect();
    let slow = found.needs.iter().any(|need| need.days.is_some_and(|days| days > QUICKER_BY_HAND_DAYS));
    let by_hand = match slow {
        true => {
            notice!(
                " It is quicker to fill a computer here and then take it to its place: {}",
                Step::JoinSeeding
            )
        }
        false => Notice::default(),
    };
    (!places.is_empty()).then(|| notice!("It takes {}.{}", public(&places.join(", ")), by_hand))
}

fn span(days: f64) -> Duration {
    Duration::from_secs_f64((days * 86_400.0).clamp(0.0, 1e12))
}

#[cfg(test)]
mod tests {
    use std::path::PathBuf;

    use super::*;

    fn folder(shoot: &str, taken_in: bool) -> FolderDoc {
        let path = PathBuf::from("/archive").join(shoot).into();
        FolderDoc { path, shoot: shoot.into(), files: 1000, bytes: 2_000_000_000_000, taken_in }
    }

    #[test]
    fn people_hear_what_it_takes_before_it_begins() {
        let need = |node: &str, days| NeedDoc { node: node.into(), bytes: 1_000_000_000_000, days };
        let mut found = ArchiveDoc {
            folders: vec![folder("Smith", false), folder("Jones", true)],
            beside: 0,
            loose: vec![],
            files_failed: vec![],
            needs: vec![need("studio", None), need("nas", Some(46.3))],
            remedy: None,
        };
        let told =
            |found: &ArchiveDoc| Vec::from_iter(outlook(found).into_iter().map(String::from)).join("\n");
        assert_eq!(
            told(&found),
            "1 shoot to import, the newest first: 1,000 files, 2.0 TB.\n\
             1 shoot was imported before, judging by the names, sizes and dates of the files.\n\
             It takes 1.0 TB on studio, 1.0 TB on nas (about 46 days on this connection). It is quicker to fill a computer here and \
             then take it to its place: safelight join --seeding"
        );
        found.remedy = Some("add an off-site copy".into());
        assert!(told(&found).ends_with("To fix that, add an off-site copy."));
    }
}

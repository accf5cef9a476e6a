//! `ingest --shoot-per-folder`: the folders of past years, one after the other.

use std::path::PathBuf;
use std::time::Duration;

use super::super::args::GlobalArgs;
use super::super::client::read;
use super::super::home::absolute;
use super::super::output::Shown;
use super::super::progress::Display;
use crate::commands::archive::{Archive, ArchiveDoc, ArchiveTakenDoc, FolderDoc, NeedDoc};
use crate::commands::failure::Failure;
use crate::commands::ingest::document::IngestDoc;
use crate::commands::ingest::{Ingest, Options, Wait};
use crate::commands::outcome::{Exit, Outcome};
use crate::commands::reporter::Report;
use crate::units::{about, bytes, counted, plain};

/// A line that takes longer than this is slower than carrying a computer to its place.
const QUICKER_BY_HAND_DAYS: f64 = 14.0;
/// Shoots of which something is missing that are told one by one; all of them are in the JSON.
const MAX_TOLD: usize = 20;

/// Takes in each folder below `paths` that was not taken in before.
pub fn ingest(
    paths: &[PathBuf],
    wait: Wait,
    options: &Options,
    global: &GlobalArgs,
) -> Result<Shown, Failure> {
    let paths = paths.iter().map(|path| absolute(path)).collect::<Result<_, _>>()?;
    let client = global.client()?;
    let mut display = Display::new();
    let found = client.perform(Archive { paths }.into(), |report| display.show(report))?;
    let found: ArchiveDoc = read(found)?;
    if found.folders.is_empty() {
        return Err(Failure::usage("there is no folder with photos in it; nothing was stored")
            .next("safelight ingest FOLDER --shoot NAME"));
    }
    let (before, new): (Vec<_>, Vec<_>) = found.folders.iter().partition(|folder| folder.taken_in);
    outlook(&found, &new, before.len()).into_iter().for_each(|line| display.show(Report::Notice(line)));
    let mut taken: Outcome<Vec<IngestDoc>> = Outcome::done(Vec::new());
    for (at, folder) in new.iter().enumerate() {
        let which = format!("{} of {}: {}", at + 1, new.len(), told(folder));
        display.show(Report::Notice(which));
        let (paths, shoot) = (vec![folder.path.clone()], folder.shoot.clone());
        let request = Ingest { paths, shoot, wait, by_listing: true, options: options.clone() };
        let outcome = client
            .perform(request.into(), |report| display.show(report))
            .map_err(|failure| broke_off(failure, taken.document.len()))?;
        taken.exit = taken.exit.max(outcome.exit);
        taken.document.push(read(outcome)?);
    }
    let taken_in_before = before.into_iter().map(|folder| folder.shoot.clone()).collect();
    let taken = taken.map(|shoots| ArchiveTakenDoc { shoots, taken_in_before });
    Ok(Shown::new(taken.encode(), page))
}

fn broke_off(failure: Failure, stored: usize) -> Failure {
    match (stored as u64, failure.exit) {
        (0, _) | (_, Exit::Usage) => failure,
        (stored, _) => {
            let shoots = counted(stored, "shoot is", "shoots are");
            Failure { message: format!("{}. {shoots} stored", failure.message), ..failure }
                .next("say the same again: it goes on where it stopped")
        }
    }
}

fn told(folder: &FolderDoc) -> String {
    format!("{} ({}, {})", folder.shoot, counted(folder.files, "file", "files"), bytes(folder.bytes))
}

/// What people want to know before it begins.
fn outlook(found: &ArchiveDoc, new: &[&FolderDoc], before: usize) -> Vec<String> {
    let (files, size) = (new.iter().map(|f| f.files).sum(), new.iter().map(|f| f.bytes).sum());
    let mut lines = vec![format!(
        "{} to take in, the newest first: {}, {}.",
        counted(new.len() as u64, "shoot", "shoots"),
        counted(files, "file", "files"),
        bytes(size)
    )];
    if before > 0 {
        let shoots = counted(before as u64, "shoot was", "shoots were");
        lines.push(format!("{shoots} taken in before, by the names, sizes and dates of the files."));
    }
    if found.beside > 0 {
        let files = counted(found.beside, "file lies", "files lie");
        lines.push(format!("{files} beside the folders and will not be taken in."));
    }
    if !new.is_empty() {
        lines.extend(room(found));
    }
    lines
}

fn room(found: &ArchiveDoc) -> Option<String> {
    if let Some(remedy) = &found.remedy {
        return Some(format!("Your drives cannot protect all of it. What would help: {remedy}."));
    }
    let place = |need: &NeedDoc| {
        let time = need.days.map(|days| format!(" ({} on this line)", about(span(days)))).unwrap_or_default();
        format!("{} on {}{time}", bytes(need.bytes), need.node)
    };
    let places: Vec<String> = found.needs.iter().map(place).collect();
    let slow = found.needs.iter().any(|need| need.days.is_some_and(|days| days > QUICKER_BY_HAND_DAYS));
    let by_hand = match slow {
        true => {
            " It is quicker to fill a computer here and then take it to its place: safelight join --seeding"
        }
        false => "",
    };
    (!places.is_empty()).then(|| format!("It takes {}.{by_hand}", places.join(", ")))
}

fn span(days: f64) -> Duration {
    Duration::from_secs_f64((days * 86_400.0).clamp(0.0, 1e12))
}

pub fn page(document: &ArchiveTakenDoc) -> String {
    let shoots = &document.shoots;
    let (files, size) =
        (shoots.iter().map(|shoot| shoot.files_new).sum(), shoots.iter().map(|shoot| shoot.bytes).sum());
    let mut text = format!(
        "{} taken in: {} ({}).\n",
        counted(shoots.len() as u64, "shoot", "shoots"),
        counted(files, "new file", "new files"),
        bytes(size)
    );
    if !document.taken_in_before.is_empty() {
        let before = counted(document.taken_in_before.len() as u64, "shoot was", "shoots were");
        text.push_str(&format!("{before} in the library already.\n"));
    }
    let missing: Vec<&IngestDoc> = shoots.iter().filter(|shoot| !shoot.files_failed.is_empty()).collect();
    for shoot in missing.iter().take(MAX_TOLD) {
        let failed = &shoot.files_failed;
        let count = counted(failed.len() as u64, "file was", "files were");
        let why = failed.first().map(|first| format!("{}: {}", first.path, first.error)).unwrap_or_default();
        text.push_str(&format!(
            "  KEEP {}: {count} not taken in, such as {}\n",
            plain(&shoot.shoot),
            plain(&why)
        ));
    }
    if missing.len() > MAX_TOLD {
        text.push_str(&format!("  and {} more; --json lists them all\n", missing.len() - MAX_TOLD));
    }
    text + "Next: safelight status\n"
}

#[cfg(test)]
mod tests {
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
            beside: 2,
            needs: vec![need("studio", None), need("nas", Some(46.3))],
            remedy: None,
        };
        let told = |found: &ArchiveDoc| outlook(found, &[&found.folders[0]], 1).join("\n");
        assert_eq!(
            told(&found),
            "1 shoot to take in, the newest first: 1,000 files, 2.0 TB.\n\
             1 shoot was taken in before, by the names, sizes and dates of the files.\n\
             2 files lie beside the folders and will not be taken in.\n\
             It takes 1.0 TB on studio, 1.0 TB on nas (about 46 days on this line). It is quicker to fill a computer here and \
             then take it to its place: safelight join --seeding"
        );
        found.remedy = Some("add a drive with 4,000 GB of room at another place".into());
        assert!(
            told(&found).ends_with("What would help: add a drive with 4,000 GB of room at another place.")
        );
    }
}

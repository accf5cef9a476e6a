//! `archive`: what there is in the folders of past years, before each of them is taken in as a shoot of its own.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use safelight_core::node::Node;
use safelight_core::place::{LossRates, room_for};
use safelight_proto::id::NodeId;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::commands::Action;
use crate::commands::failure::{Failure, NodeError};
use crate::commands::ingest::document::IngestDoc;
use crate::commands::ingest::listed::{Listed, Looks};
use crate::commands::local::local;
use crate::commands::outcome::Outcome;
use crate::commands::plan::links::Speeds;
use crate::commands::reporter::{Progress, Reporter};
use crate::commands::typed::RawPath;
use crate::disk::times::nanoseconds;
use crate::disk::walk::{Kind, walk};
use crate::hours::Hours;
use crate::names::normal_name;
use crate::shell::Shell;
use crate::units::{counted, rfc3339};

/// Folders that systems make for themselves on every drive.
const LITTER: [&str; 5] = ["$RECYCLE.BIN", "System Volume Information", "lost+found", "@eaDir", "#recycle"];

const DAY: f64 = 86_400.0;

/// Looks through folders of past years. Each folder in them is a shoot; those that are only years or months are looked into.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Archive {
    /// Folders on the node's machine, absolute.
    pub paths: Vec<RawPath>,
}

impl Action for Archive {
    type Document = ArchiveDoc;

    async fn perform(self, shell: &Arc<Shell>, reporter: &Reporter) -> Result<Outcome<ArchiveDoc>, Failure> {
        let (telling, paths) = (reporter.clone(), self.paths);
        let look = tokio::task::spawn_blocking(move || look(&paths, &telling));
        let (found, beside) = look
            .await
            .map_err(|error| Failure::from(NodeError::broke_off("looking through the folders", error)))?;
        let mut folders = Vec::new();
        for folder in found {
            let listed = Listed::of(shell, &folder.document.shoot).await?;
            let taken_in = folder.files.iter().all(|file| listed.has(file));
            folders.push(FolderDoc { taken_in, ..folder.document });
        }
        let bytes = folders.iter().filter(|folder| !folder.taken_in).map(|folder| folder.bytes).sum();
        let speeds = local(shell).speeds;
        let (needs, remedy) = shell.core.ask(move |node| needs(node, &speeds, bytes)).await?;
        Ok(Outcome::done(ArchiveDoc { folders, beside, needs, remedy }))
    }
}

/// `archive`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct ArchiveDoc {
    /// The folders that are shoots, newest first.
    pub folders: Vec<FolderDoc>,
    /// Files that lie in none of them.
    pub beside: u64,
    /// Where the pieces of what is new would go; empty where there is no room for all of it.
    pub needs: Vec<NeedDoc>,
    /// What would make room for all of it; null where there is enough, or nothing helps.
    pub remedy: Option<String>,
}

/// One folder of an archive.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct FolderDoc {
    /// Where it is.
    pub path: RawPath,
    /// The shoot that it becomes.
    pub shoot: String,
    /// Its files.
    pub files: u64,
    /// Their bytes.
    pub bytes: u64,
    /// By names, sizes and dates all of it was taken in before. Nothing was read.
    pub taken_in: bool,
}

/// What the new photos take on the drives of one computer.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct NeedDoc {
    /// The computer, by name.
    pub node: String,
    /// Bytes.
    pub bytes: u64,
    /// Days until they are there, at the speed that was measured; null for this computer, and where none was.
    pub days: Option<f64>,
}

/// `ingest --shoot-per-folder`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct ArchiveTakenDoc {
    /// What came of each folder that was taken in now.
    pub shoots: Vec<IngestDoc>,
    /// The shoots of folders that had been taken in before, by the names, sizes and dates of their files.
    pub taken_in_before: Vec<String>,
}

/// A folder with its files.
struct Found {
    document: FolderDoc,
    files: Vec<Looks>,
    /// By which the newest is found.
    date: String,
}

/// All folders that are shoots, newest first, and how many files lie beside them.
fn look(paths: &[RawPath], reporter: &Reporter) -> (Vec<Found>, u64) {
    let (mut folders, mut beside) = (Vec::new(), 0);
    for path in paths {
        beside += shoots_below(path.as_path(), path.as_path(), &mut folders);
    }
    let names: Vec<String> = folders.iter().map(|(_, path)| name_of(path)).collect();
    let is_one_of_several =
        |name: &String| names.iter().filter(|other| normal_name(other) == normal_name(name)).count() > 1;
    let mut found: Vec<Found> = Vec::new();
    for (at, ((root, path), name)) in folders.iter().zip(&names).enumerate() {
        if reporter.is_cancelled() {
            break;
        }
        let phase = format!("looking through {}", counted(folders.len() as u64, "folder", "folders"));
        reporter.progress(Progress { phase, files_done: at as u64, ..Progress::default() });
        // "Wedding" of 2018 is not that of 2019.
        let shoot = match is_one_of_several(name) {
            true => path
                .strip_prefix(root)
                .unwrap_or(path)
                .iter()
                .map(|part| part.to_string_lossy())
                .collect::<Vec<_>>()
                .join(" "),
            false => name.clone(),
        };
        found.extend(folder(root, path, shoot));
    }
    found.sort_by(|a, b| b.date.cmp(&a.date).then_with(|| a.document.shoot.cmp(&b.document.shoot)));
    (found, beside)
}

/// Adds the shoots below `folder` of the archive `root`; gives the number of files that lie beside them.
fn shoots_below(root: &Path, folder: &Path, shoots: &mut Vec<(PathBuf, PathBuf)>) -> u64 {
    let mut beside = 0;
    for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
        let (path, name) = (entry.path(), entry.file_name().to_string_lossy().into_owned());
        match entry.file_type() {
            _ if name.starts_with('.') || LITTER.contains(&name.as_str()) => {}
            Ok(kind) if kind.is_dir() && is_period(&name) => beside += shoots_below(root, &path, shoots),
            Ok(kind) if kind.is_dir() => shoots.push((root.to_owned(), path)),
            _ => beside += 1,
        }
    }
    beside
}

/// Whether a folder's name is only a year or a month: `2019`, `05`, `2019-05`.
fn is_period(name: &str) -> bool {
    let digits = name.chars().filter(char::is_ascii_digit).count();
    matches!(digits, 2 | 4 | 6)
        && name.chars().all(|letter| letter.is_ascii_digit() || "-_.".contains(letter))
}

fn name_of(path: &Path) -> String {
    path.file_name().unwrap_or_default().to_string_lossy().into_owned()
}

/// One folder, unless there is no file in it.
fn folder(root: &Path, path: &Path, shoot: String) -> Option<Found> {
    let (mut files, mut bytes, mut newest) = (Vec::new(), 0, None);
    for entry in walk(&[path.to_owned()]) {
        let Kind::File { len } = entry.kind else { continue };
        newest = newest.max(fs::metadata(&entry.path).and_then(|meta| meta.modified()).ok());
        bytes += len;
        files.push(Looks::new(entry.name.as_os_str(), len, &entry.path));
    }
    let count = files.len() as u64;
    let document = FolderDoc { path: path.to_owned().into(), shoot, files: count, bytes, taken_in: false };
    let date = date_in(path.strip_prefix(root).unwrap_or(path)).unwrap_or_else(|| {
        let millis = newest.map_or(0, |time| nanoseconds(time).max(0) as u64 / 1_000_000);
        digits(&rfc3339(millis))
    });
    (count > 0).then_some(Found { document, files, date })
}

fn digits(text: &str) -> String {
    text.chars().filter(char::is_ascii_digit).collect()
}

/// The date that people gave a folder by its name, or by those of the years and months that it lies in: digits, as many as there
/// are. Copies have the date of the day on which they were made.
fn date_in(path: &Path) -> Option<String> {
    let mut date = String::new();
    for name in path.iter().map(|name| name.to_string_lossy()) {
        let leading: String =
            name.chars().take_while(|letter| letter.is_ascii_digit() || "-_.".contains(*letter)).collect();
        let leading = digits(&leading);
        // A whole date says more than the folders before it.
        date = if leading.len() >= 4 { leading } else { date + &leading };
    }
    let is_year = |year: &str| (1900..2200).contains(&year.parse::<u32>().unwrap_or(0));
    date.get(..4).is_some_and(is_year).then_some(date)
}

/// What so many new bytes take on each computer, or what would make room for them.
fn needs(node: &Node, speeds: &Speeds, bytes: u64) -> (Vec<NeedDoc>, Option<String>) {
    let topology = node.staying();
    let used = match room_for(&topology, &node.manifest().rule(None), &LossRates::default(), bytes) {
        Ok(used) => used,
        Err(remedy) => return (Vec::new(), remedy.map(|remedy| remedy.sentence(&topology))),
    };
    let mut by_node: BTreeMap<NodeId, u64> = BTreeMap::new();
    for (volume, bytes) in used {
        let host = topology.volume(volume).map(|view| view.node);
        host.into_iter().for_each(|host| *by_node.entry(host).or_default() += bytes);
    }
    let share = speeds.hours.as_ref().map_or(1.0, Hours::share);
    let need = |(host, bytes): (NodeId, u64)| {
        let up = speeds.of.get(&host).and_then(|speed| speed.up);
        NeedDoc { node: node.name_of(&host), bytes, days: up.map(|up| bytes as f64 / up / share / DAY) }
    };
    (by_node.into_iter().map(need).collect(), None)
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn each_folder_is_a_shoot_and_the_newest_comes_first() {
        let dir = tempfile::tempdir().unwrap();
        for file in [
            "2018/Wedding/IMG_0001.NEF",
            "2019/Wedding/RAW/IMG_0001.NEF",
            "2019/05/2019-05-11 Smith/IMG_0001.CR3",
            "2019/05/14 Jones/IMG_0001.CR3",
            "2017-12/Family/IMG_0001.JPG",
            "2019/loose.JPG",
            ".Trashes/old.JPG",
            "@eaDir/thumbnail.JPG",
        ] {
            let path = dir.path().join(file);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, "photo").unwrap();
        }
        fs::create_dir(dir.path().join("empty")).unwrap();
        let (reporter, _reports) = Reporter::new(Duration::from_secs(1));
        let (found, beside) = look(&[dir.path().to_owned().into()], &reporter);
        let shoots: Vec<&str> = found.iter().map(|found| found.document.shoot.as_str()).collect();
        assert_eq!(shoots, ["14 Jones", "2019-05-11 Smith", "2019 Wedding", "2018 Wedding", "Family"]);
        assert_eq!((beside, found[2].document.files, found[2].document.bytes), (1, 1, 5));
        let path = dir.path().join("2019/Wedding/RAW/IMG_0001.NEF");
        assert_eq!(found[2].files, [Looks::new("RAW/IMG_0001.NEF".as_ref(), 5, &path)]);
    }
}

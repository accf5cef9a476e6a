//! Divides an archive into folders that become shoots. Whatever no inner folder claims stays with the folder around it, so every
//! file is in exactly one.

use std::collections::{BTreeSet, HashMap};
use std::fs;
use std::path::{Path, PathBuf};

use safelight_common::clutter::{is_system_folder, litter};
use safelight_engine::names::normal_name;
use safelight_platform::device::label;

/// The shoot of a folder without a name of its own, such as `/`.
const UNNAMED: &str = "Archive";

#[derive(Debug, Clone)]
pub struct Folder {
    pub path: PathBuf,
    /// Its path in the archive.
    pub below: PathBuf,
    /// The folders in it that are not part of it.
    pub except: BTreeSet<PathBuf>,
    pub shoot: String,
    pub role: Role,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Role {
    /// A folder with a name, with all that is in it.
    Job,
    /// The archive itself, or a year, month or day: the files that lie right in it.
    Container,
    /// A bin, snapshots or the like, which are left out.
    System,
}

/// Blocks.
pub fn folders(archives: &[PathBuf]) -> Vec<Folder> {
    let mut folders = Vec::new();
    archives
        .iter()
        .for_each(|archive| divide(archive.clone(), PathBuf::new(), Role::Container, &mut folders));
    // "Wedding" of 2018 is not that of 2019. Jobs choose first, so that loose files never change a job's name.
    let mut uses: HashMap<String, usize> = HashMap::new();
    for role in [Role::Job, Role::Container] {
        for folder in folders.iter().filter(|folder| folder.role == role) {
            *uses.entry(normal_name(&folder.shoot)).or_default() += 1;
        }
        for folder in
            folders.iter_mut().filter(|folder| folder.role == role && uses[&normal_name(&folder.shoot)] > 1)
        {
            folder.shoot = match role {
                Role::Job => folder.below.to_string_lossy().replace(std::path::is_separator, " "),
                _ => format!("{} {}", name_of(folder.path.parent().unwrap_or(&folder.path)), folder.shoot),
            };
        }
    }
    folders
}

fn divide(path: PathBuf, below: PathBuf, role: Role, folders: &mut Vec<Folder>) {
    let mut except = BTreeSet::new();
    if role == Role::Container {
        // What cannot be listed here is not claimed, so the walk through this folder reports it.
        let entries = fs::read_dir(&path).into_iter().flatten().flatten();
        for entry in entries.filter(|entry| entry.file_type().is_ok_and(|kind| kind.is_dir())) {
            let role = match entry.file_name() {
                name if is_system_folder(&name) => Role::System,
                name if is_period(&name.to_string_lossy()) => Role::Container,
                _ => Role::Job,
            };
            except.insert(entry.path());
            divide(entry.path(), below.join(entry.file_name()), role, folders);
        }
    }
    folders.push(Folder { shoot: shoot_name(&path), path, below, except, role });
}

/// A folder's name; for a month or day with the year before it: `2019/05/11` is "2019-05-11".
fn shoot_name(path: &Path) -> String {
    let name = name_of(path);
    let lacks_year = is_period(&name) && !begins_with_year(&name);
    match path.parent().filter(|parent| lacks_year && is_period(&name_of(parent))) {
        Some(parent) => format!("{}-{name}", shoot_name(parent)),
        None => name,
    }
}

fn name_of(path: &Path) -> String {
    Some(label(path)).filter(|name| !name.trim().is_empty()).unwrap_or_else(|| UNNAMED.to_owned())
}

/// Whether a folder's name is only a year, a month or a day: `2019`, `05`, `2019-05`.
fn is_period(name: &str) -> bool {
    matches!(digits(name).len(), 2 | 4 | 6) && name.chars().all(is_of_dates)
}

fn is_of_dates(letter: char) -> bool {
    letter.is_ascii_digit() || "-_.".contains(letter)
}

fn begins_with_year(date: &str) -> bool {
    date.get(..4).and_then(|year| year.parse().ok()).is_some_and(|year: u32| (1900..2200).contains(&year))
}

pub fn digits(text: &str) -> String {
    text.chars().filter(char::is_ascii_digit).collect()
}

impl Folder {
    /// Whether it is left out although it may hold photos, as a bin or a snapshot does.
    pub fn is_bin(&self) -> bool {
        self.role == Role::System && self.path.file_name().and_then(litter).is_none()
    }

    /// The date that people gave it by its name, or by those of the years and months that it lies in: digits, as many as there
    /// are. Copies have the date of the day on which they were made.
    pub fn date(&self) -> Option<String> {
        let mut date = String::new();
        for name in self.below.iter().map(|name| name.to_string_lossy()) {
            let leading = digits(name.split(|letter| !is_of_dates(letter)).next().unwrap_or_default());
            // A whole date says more than the folders before it.
            date = if leading.len() >= 4 { leading } else { date + &leading };
        }
        begins_with_year(&date).then_some(date)
    }
}

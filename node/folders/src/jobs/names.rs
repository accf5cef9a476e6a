//! Tells from their names which folders are jobs, and whether a folder is named after a shoot.

use crate::names::caseless;
use crate::tree::{ancestors, last_name, parent};

/// The default names of new folders in file managers, in lower case and without spaces.
const DEFAULT_FOLDER_NAMES: [&str; 2] = ["untitledfolder", "newfolder"];

/// Whether a folder is called as a shoot is: `Smith` and `2021-11-21 Smith` for "Smith", `2019/Wedding` for "2019 Wedding".
pub fn is_named_after(folder: &[u8], shoot: &str) -> bool {
    let letters =
        |text: &[u8]| caseless(text).chars().filter(|letter| letter.is_alphanumeric()).collect::<String>();
    let name = letters(last_name(folder));
    let shoot = letters(shoot.as_bytes());
    let is_dated =
        name.strip_suffix(&shoot).is_some_and(|date| date.bytes().all(|byte| byte.is_ascii_digit()));
    !shoot.is_empty() && (is_dated || letters(folder) == shoot)
}

/// Whether the names are equal apart from dates and numbers, as `2026-06-13 Smith` and "Smith (2)" are.
pub fn is_named_like(folder: &[u8], shoot: &str) -> bool {
    let letters =
        |text: &[u8]| String::from_iter(caseless(text).chars().filter(|letter| letter.is_alphabetic()));
    let own = letters(last_name(folder));
    is_named_after(folder, shoot) || !own.is_empty() && own == letters(shoot.as_bytes())
}

/// Whether a folder is a year or a month, which holds jobs and is not one itself.
pub fn is_year_or_month(folder: &[u8]) -> bool {
    let name = last_name(folder);
    name.len() <= "2026-11".len() && name.iter().all(|byte| byte.is_ascii_digit() || b"-_ ".contains(byte))
}

/// The outermost folder above a file that has a name of its own.
pub fn job_of(path: &[u8]) -> &[u8] {
    ancestors(path).rfind(|folder| !is_year_or_month(folder)).unwrap_or(parent(path))
}

/// The names that a new shoot for `job` may get, the best first: `Smith`, `2026 Smith`, `Smith (2)` and so on.
pub(super) fn names_for(job: &[u8], first: String) -> impl Iterator<Item = String> + use<> {
    let with_year = String::from_utf8_lossy(job).replace('/', " ");
    let plain = [first.clone(), with_year];
    plain.into_iter().chain((2_u64..).map(move |number| format!("{first} ({number})")))
}

/// Whether a name is that of a new folder, also with a year before it, or a number after it.
pub(super) fn is_default_name(shoot: &str) -> bool {
    let letters =
        String::from_iter(caseless(shoot.as_bytes()).chars().filter(|letter| letter.is_alphabetic()));
    DEFAULT_FOLDER_NAMES.contains(&letters.as_str())
}

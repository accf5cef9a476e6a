//! Warnings about the journal that do not affect the verdict: two edits of one file, and a set-up that is not written yet.

use safelight_common::notice::public;
use safelight_common::units::{counted, plain};
use safelight_common::{Notice, Step, notice};
use safelight_library::Library;

/// Shoots with two edits of a file that are named.
const MAX_CONFLICTS: usize = 5;

pub fn warnings(library: &Library, setup_problem: Option<Notice>) -> Vec<Notice> {
    let unwritten = setup_problem.map(|why| {
        notice!(
            "setup-unwritten",
            "The latest change to this computer's settings is not backed up yet. The reason is: {}",
            why
        )
    });
    library.conflicts(MAX_CONFLICTS).iter().filter_map(conflict).chain(unwritten).collect()
}

fn conflict((shoot, files): (&String, &Vec<String>)) -> Option<Notice> {
    let file = files.first()?;
    let others = if files.len() > 1 {
        format!(" and {}", counted(files.len() as u64 - 1, "other file", "other files"))
    } else {
        String::new()
    };
    Some(notice!(
        "edit-conflict",
        "{}{} of {} had two conflicting edits. Safelight kept both. Their names may be swapped in your folder, \
         so restore both and compare them before you delete one. To list them: {}",
        plain(file),
        public(&others),
        plain(shoot),
        Step::Versions { shoot: shoot.clone(), file: file.clone() }
    ))
}

//! The files and names that the numbers of a story stand for.

use std::path::Path;

use super::told::Files;
use crate::support::photos::{noise, write};
use crate::support::tree;

pub fn name(shoot: &usize) -> String {
    format!("Job {shoot:02}")
}

/// How the names of a card's files begin.
pub fn prefix(card: &usize) -> String {
    format!("card{card}_")
}

pub fn write_card(folder: &Path, card: &usize) {
    let files = ["keep1.CR3", "keep1.xmp", "keep2.CR3", "reject1.CR3", "reject2.CR3", "reject3.CR3"];
    for (number, file) in files.into_iter().enumerate() {
        write(folder, &(prefix(card) + file), &noise(*card as u64, number as u64, 30_000));
    }
}

pub fn files_in(folder: &Path) -> Files {
    let name = |path: &Path| path.file_name().expect("a file").to_string_lossy().into_owned();
    tree(folder).into_iter().map(|(path, (_, content))| (content, name(&path))).collect()
}

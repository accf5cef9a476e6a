//! Puts missing and freed files back, and removes those that a merge has marked as leaving.

use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::journal::{FileItem, Item, Presence};

use super::{Chosen, FreePaths};
use crate::checkout::{Facts, Refusal, Wanted, Wish};
use crate::disk::Found;
use crate::exclude::BY_THE_OWNER;
use crate::names::{NameRules, beside};
use crate::scan::Scan;
use crate::tree::{Path, ancestors, bare, files, group, is_leaving, package, parent};
use crate::view::new_work;

/// The `held` files are damage, and are set aside.
pub fn restore(
    scan: &Scan,
    chosen: Chosen<'_>,
    held: &BTreeSet<Path>,
    rules: NameRules,
    facts: &dyn Facts,
) -> Wanted {
    let mut wanted = Wanted::default();
    let mut paths = FreePaths::new(scan, rules);
    let absent = files(&scan.recorded)
        .filter(|(_, file)| matches!(file.presence, Presence::Missing | Presence::Freed))
        .filter(|(path, _)| chosen(path, &scan.recorded[*path]));
    let rivals = rival_homes(absent.clone(), &mut paths);
    let leaving = leaving(scan, chosen);
    wanted.wishes.extend(leaving.iter().map(|path| ((*path).clone(), Wish::Remove)));

    let staying = scan.found.iter().filter(|(path, _)| !leaving.contains(path));
    let mut owners: BTreeMap<Path, &Path> =
        staying.clone().map(|(path, _)| (rules.key(path), path)).collect();
    let no_folders = staying.filter(|(_, found)| !matches!(found, Found::Folder(_))).map(|(path, _)| path);
    let links = scan
        .recorded
        .iter()
        .filter(|(_, item)| matches!(item, Item::Awaited(inner) if matches!(**inner, Item::Link(_))));
    let to_come = files(&scan.recorded)
        .map(|(path, _)| path)
        .chain(links.map(|(path, _)| path))
        .filter(|path| !owners.contains_key(&rules.key(path)) && !leaving.contains(path));
    let mut no_folders: BTreeSet<Path> = no_folders.chain(to_come).map(|path| rules.key(path)).collect();
    for (path, file) in absent {
        let is_outdated = scan.unchanged(path).is_some() && new_work(file).is_none();
        let is_fit = rules.held_path(path) == *path && *owners.entry(rules.key(path)).or_insert(path) == path;
        let is_free = !scan.found.contains_key(path)
            || scan.stat(path).is_some_and(|stat| facts.holds(path, stat, file));
        let mut to = path.clone();
        if ancestors(path).any(|folder| matches!(scan.found.get(folder), Some(Found::LeftOut(BY_THE_OWNER))))
        {
            wanted.refused.insert(path.clone(), Refusal::Excluded);
            continue;
        } else if let Some((top, home)) = package(path).and_then(|top| rivals.get_key_value(top)) {
            to = paths.relocate(path, &[home, &path[top.len()..]].concat(), file, &mut wanted);
            wanted.beside.extend((path == top).then(|| (path.clone(), to.clone())));
        } else if is_outdated || held.contains(path) {
            wanted.forced.insert(path.clone());
        } else if let Some(folder) = ancestors(path).rfind(|folder| no_folders.contains(&rules.key(folder))) {
            let home = beside(folder, |other| !no_folders.contains(&rules.key(other)));
            paths.taken.insert(rules.key(&home));
            to = paths.relocate(path, &[&home, &path[folder.len()..]].concat(), file, &mut wanted);
            wanted.beside.push((path.clone(), to.clone()));
        } else if !is_fit {
            to = paths.relocate(path, path, file, &mut wanted);
            wanted.renamed.push((path.clone(), to.clone()));
        } else if !is_free && scan.unchanged(path).is_some() && package(path).is_none() {
            to = paths.relocate(path, path, file, &mut wanted);
            wanted.beside.push((path.clone(), to.clone()));
        } else if !is_free {
            wanted.refused.insert(path.clone(), Refusal::Taken);
            continue;
        }
        no_folders.insert(rules.key(&to));
        wanted.wishes.insert(to, Wish::Put(Item::File(bare(file, Presence::There))));
    }
    let coming = wanted.wishes.iter().filter(|(_, wish)| matches!(wish, Wish::Put(_)));
    let above: BTreeSet<Path> = coming.flat_map(|(path, _)| ancestors(path)).map(<[u8]>::to_vec).collect();
    for (path, item) in
        scan.recorded.iter().filter(|(path, item)| above.contains(*path) || chosen(path, item))
    {
        let is_taken = owners.contains_key(&rules.key(path))
            || ancestors(path).any(|folder| no_folders.contains(&rules.key(folder)));
        match item {
            Item::Awaited(inner) if **inner == Item::LeftOut || is_taken => {
                _ = wanted.edits.insert(path.clone(), None)
            }
            Item::Awaited(inner) => _ = wanted.wishes.insert(path.clone(), Wish::Put((**inner).clone())),
            _ => {}
        }
    }
    for path in held.iter().filter(|path| {
        scan.record(path).is_none() && scan.stat(path).is_some() && chosen(path, &Item::LeftOut)
    }) {
        wanted.wishes.insert(path.clone(), Wish::Remove);
        wanted.forced.insert(path.clone());
    }
    for folder in emptied_folders(scan, &leaving).into_iter().filter(|folder| !above.contains(*folder)) {
        wanted.wishes.insert(folder.to_vec(), Wish::Remove);
        wanted.forced.insert(folder.to_vec());
    }
    wanted
}

/// Other names for the absent packages whose own have other work, such as a later state on a drive that survived.
fn rival_homes<'a>(
    absent: impl Iterator<Item = (&'a Path, &'a FileItem)>,
    paths: &mut FreePaths,
) -> BTreeMap<&'a [u8], Path> {
    let reworked = absent.filter(|(_, file)| new_work(file).is_some()).filter_map(|(path, _)| package(path));
    let home = |top: &'a [u8]| {
        let is_free = |other: &[u8]| {
            let keys = [other, &[other, b"-data"].concat()].map(|path| paths.rules.key(path));
            other != top && keys.iter().all(|key| !paths.taken.contains(key))
        };
        (top, beside(top, is_free))
    };
    BTreeSet::from_iter(reworked).into_iter().map(home).collect()
}

/// The chosen files that are leaving. A photo or package stays while a part of it has a change that is not recorded.
fn leaving<'a>(scan: &'a Scan, chosen: Chosen<'_>) -> BTreeSet<&'a Path> {
    let busy = BTreeSet::from_iter(scan.changed.iter().map(|path| group(path)));
    let marked = files(&scan.recorded).filter(|(path, file)| is_leaving(file) && !busy.contains(group(path)));
    marked.map(|(path, _)| path).filter(|path| chosen(path, &scan.recorded[*path])).collect()
}

/// The folders that hold nothing once these files have left.
fn emptied_folders<'a>(scan: &Scan, leaving: &BTreeSet<&'a Path>) -> BTreeSet<&'a [u8]> {
    let mut emptied = BTreeSet::from_iter(leaving.iter().flat_map(|path| ancestors(path)));
    emptied.retain(|folder| {
        scan.open.contains(*folder) && matches!(scan.found.get(*folder), Some(Found::Folder(_)))
    });
    let others = scan.found.keys().filter(|path| !leaving.contains(path) && !emptied.contains(&path[..]));
    for used in BTreeSet::from_iter(others.map(|path| parent(path))) {
        ancestors(used).chain([used]).for_each(|folder| _ = emptied.remove(folder));
    }
    emptied
}

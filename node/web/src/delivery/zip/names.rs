//! Names that every system can unpack: none leads out of the folder, and none takes the place of another.

use std::collections::{HashMap, HashSet};

use safelight_common::units::is_unseen;
use safelight_library::destination::names::SafePath;
use safelight_library::spelling::marked_name;
use unicode_normalization::UnicodeNormalization;

/// A name for each of these paths, in their order. Of two that would be one, the second is `NAME (2).JPG`.
pub fn safe<'a>(paths: impl Iterator<Item = &'a str>) -> Vec<String> {
    let tame = |path: &str| {
        String::from_utf8_lossy(&SafePath::new(path.replace(is_unseen, "_").as_bytes(), true).to_bytes())
            .into_owned()
    };
    let paths: Vec<String> = paths.map(tame).collect();
    let folders = paths.iter().flat_map(|path| path.match_indices('/').map(|(at, _)| folded(&path[..at])));
    let mut taken: HashSet<String> = folders.collect();
    let mut numbers: HashMap<String, u64> = HashMap::new();
    let own = |path: &String| {
        let mut name = path.clone();
        while !taken.insert(folded(&name)) {
            let number = numbers.entry(folded(path)).and_modify(|number| *number += 1).or_insert(2);
            name = marked_name(path.as_bytes(), &format!(" ({number})"));
        }
        name
    };
    paths.iter().map(own).collect()
}

/// The same for all names that Windows or a Mac takes for the same.
fn folded(name: &str) -> String {
    name.to_lowercase().to_uppercase().nfd().collect()
}

#[cfg(test)]
mod tests {
    #[test]
    fn no_name_leaves_the_folder() {
        let names = super::safe(["../../a", "/etc/b", "C:\\c", "d/.. /e", ""].into_iter());
        assert_eq!(names, ["(up)/(up)/a", "etc/b", "C__c", "d/.._/e", "unnamed"]);
    }
}

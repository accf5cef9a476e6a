//! Who can open what came back. Files without rights of their own, as from a memory card, are for the user alone that wrote
//! them: under `sudo`, and where the node is a service, that is not the person who asked.

use std::path::Path;
use std::{env, fs};

use safelight_common::units::quoted;
use safelight_platform::fs::access::{account, owner_of};
use safelight_platform::process::user_id;
use serde_json::Value;

/// Adds to the document of what came back into `to` how the files are handed over, where that is needed.
pub fn note_owner(document: &mut Value, to: &Path) {
    let Some(file) = document["private_file"].as_str() else { return };
    // A folder that is closed does not show its files, and has their owner.
    let owner = fs::symlink_metadata(to.join(file)).or_else(|_| fs::metadata(to)).map(|meta| owner_of(&meta));
    if let Some(text) = owner.ok().and_then(|owner| advice(owner, person(), to)) {
        document["hand_over"] = text.into();
    }
}

/// Who typed the command: `sudo` tells whom it stands in for.
fn person() -> u32 {
    let behind_sudo = env::var("SUDO_UID").ok().and_then(|id| id.parse().ok());
    behind_sudo.unwrap_or_else(user_id)
}

/// What `person` does about files in `to` that belong to `owner`; nothing for root, who can open all.
fn advice(owner: u32, person: u32, to: &Path) -> Option<String> {
    let name = |id: u32| account(id).unwrap_or_else(|| id.to_string());
    (person != owner && person != 0).then(|| {
        format!(
            "Only the user {} can open these files. To hand them over: sudo chown -R {}: {}",
            name(owner),
            name(person),
            quoted(to)
        )
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_files_of_another_user_are_to_be_handed_over() {
        // Nobody has these numbers.
        let (service, anna, to) = (4_000_000_001, 4_000_000_002, Path::new("/my photos"));
        assert_eq!((advice(anna, anna, to), advice(service, 0, to)), (None, None));
        let said = advice(service, anna, to).expect("it is another's");
        assert_eq!(
            said,
            "Only the user 4000000001 can open these files. To hand them over: sudo chown -R 4000000002: '/my photos'"
        );
    }

    #[test]
    fn nothing_is_said_where_all_files_had_rights() {
        let mut document = json!({"files": 1});
        note_owner(&mut document, Path::new("/"));
        assert_eq!(document, json!({"files": 1}));
    }
}

//! Edits, sorting and culling in journal pages that the library lacks. They need no new bytes, so no list of files shows them.

use std::collections::BTreeMap;

use safelight_proto::journal::{FileItem, Item, Page, Presence, Subject};
use safelight_store::{Store, StoreError};

/// The files that `page` changes, moves or removes after the last moment that the library has: shoot names by path. Blocks.
pub(super) fn reworked(store: &Store, page: &Page) -> Result<BTreeMap<Vec<u8>, String>, StoreError> {
    let mut found = BTreeMap::new();
    for moment in page.moments.iter().filter(|one| matches!(one.subject, Subject::Working | Subject::Watched))
    {
        let id = moment.history(page.studio);
        let known = store.histories(|history| history.id == id, 1)?;
        if known.iter().flat_map(|history| &history.moments).any(|mark| mark.number() >= moment.number) {
            continue;
        }
        let before = store.items(id, &Vec::from_iter(moment.changes.iter().map(|(path, _)| path.clone())))?;
        for (path, item) in &moment.changes {
            if let Some(old) = kept(before.get(path))
                && kept(item.as_ref()).is_none_or(|new| new.hash != old.hash)
            {
                found.insert(path.clone(), old.shoot.clone());
            }
        }
    }
    Ok(found)
}

fn kept(item: Option<&Item>) -> Option<&FileItem> {
    item?.file().filter(|file| file.presence != Presence::Removed)
}

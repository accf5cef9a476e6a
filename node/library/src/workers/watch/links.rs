//! Symbolic links that lead out of the protected folders. They are not followed, but the owner sees their targets as part of her folder.

use std::path::{Path, PathBuf};

use safelight_common::units::counted;
use safelight_common::{Notice, blocking, notice};
use safelight_drive::volumes::mounts::is_on_absent_drive;
use safelight_platform::path::{canonical, real};

use super::watcher::Watcher;
use crate::backlog::{Gaps, file_gap};
use crate::checkout::drive::Drive;
use crate::checkout::folder::Folder;

const LEADS_OUT: &str = "link-leads-out";

impl Watcher {
    /// Returns a gap for each link to a folder or file that is not protected, and a warning about all links that lead out.
    pub async fn links_leading_out(&self, drive: &Drive) -> (Gaps, Option<Notice>) {
        let links = self.counts.values().flat_map(|count| &count.links);
        let links = Vec::from_iter(links.map(|path| drive.at(path)));
        if links.is_empty() {
            return (Gaps::new(), None);
        }
        let folder = self.folder.clone();
        blocking(move || check(&folder, &links)).await
    }
}

/// Blocks.
fn check(folder: &Folder, links: &[PathBuf]) -> (Gaps, Option<Notice>) {
    let protected = Vec::from_iter(Folder::all(&folder.library).iter().map(Folder::last_top));
    let is_protected = |target: &Path| protected.iter().any(|top| target.starts_with(top));
    let mut before = folder.library.backlog.gaps(&folder.inlet());
    before.retain(|_, gap| gap.reason.code() == LEADS_OUT);
    let mut gaps = Gaps::new();
    let mut outside = Vec::new();
    for link in links {
        let path = link.display().to_string();
        match canonical(link) {
            Ok(target) if is_protected(&target) => {}
            Ok(target) => {
                if before.get(&path).is_none_or(|gap| !gap.is_left_out) {
                    outside.push(link);
                }
                gaps.insert(path, file_gap(why(&target), None));
            }
            // The target's drive may only be unplugged.
            Err(_) => {
                let absent = || {
                    let target = link.parent()?.join(link.read_link().ok()?);
                    (!is_protected(&real(&target)) && is_on_absent_drive(&target)).then_some(target)
                };
                let gap = before.remove(&path).or_else(|| Some(file_gap(why(&absent()?), None)));
                gaps.extend(gap.map(|gap| (path, gap)));
            }
        }
    }
    (gaps, warning(&outside))
}

fn why(target: &Path) -> Notice {
    notice!(
        "it is a symbolic link to {}, which is not backed up. Protect the folder that it points to",
        target
    )
    .coded(LEADS_OUT)
}

fn warning(links: &[&PathBuf]) -> Option<Notice> {
    let (first, others) = links.split_first()?;
    let more = match others.len() as u64 {
        0 => String::new(),
        count => format!(". The same applies to {}", counted(count, "other link", "other links")),
    };
    let text = notice!(
        "{} is a symbolic link, and its target is not backed up. Watch the target folder too, or exclude the link{}",
        first.as_path(),
        more
    );
    Some(text.coded(LEADS_OUT))
}

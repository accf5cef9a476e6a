//! Records how an archive lay when it was taken in.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use safelight_common::{Content, Failure, wall_millis};
use safelight_folders::disk::Stat;
use safelight_folders::exclude::Exclusions;
use safelight_folders::scan::Keep;
use safelight_folders::settling::{Reading, Settling};
use safelight_folders::snapshot::{Context, snapshot};
use safelight_folders::tree::join;
use safelight_platform::fs::tags;
use safelight_platform::path::{portable, real};
use safelight_proto::journal::FileItem;

use crate::checkout::folder::{Folder, author};
use crate::context::Library;
use crate::ingest::listed::Listed;
use crate::ingest::survey::Source;
use crate::lookup::custody::Custody;
use crate::moments;

/// `shoots` are the folders in the archive `top` that became shoots, with the names of these.
pub async fn record_import(
    library: &Arc<Library>,
    top: &Path,
    shoots: Vec<(PathBuf, String)>,
) -> Result<(), Failure> {
    if !library.engine.has_reading_key() {
        return Ok(());
    }
    let runtime = tokio::runtime::Handle::current();
    Folder::at(library, top)
        .with(move |folder| {
            if !folder.path.is_dir() {
                return Ok(());
            }
            let mut mounted = folder.mount(true)?;
            // An import leaves nothing out by its name.
            (mounted.exclusions, mounted.drive.working) =
                (Exclusions::new(&["!*".into()]).unwrap_or_default(), None);
            mounted.drive.joins_logs = false;
            let _alone = folder.lock();
            let scan = mounted.scan(&None, Keep::Undecided)?;
            let mut settling = Settling::default();
            settling.observe(&scan, 0, 0);
            settling.0.values_mut().for_each(|pending| pending.has_failed = true);
            for (job, shoot) in &shoots {
                let Ok(start) =
                    real(job).strip_prefix(&mounted.drive.top).map(|below| join(&portable(below), b""))
                else {
                    continue;
                };
                let listed = runtime.block_on(Listed::of(&folder.library.engine, shoot))?;
                for (path, name) in scan
                    .changed
                    .range(start.clone()..)
                    .map_while(|path| Some((path, path.strip_prefix(&start[..])?)))
                {
                    let Some(stat) = scan.stat(path) else { continue };
                    let source = Source::new(mounted.drive.at(path), name, stat.bytes);
                    if let Some(like) =
                        listed.like(&source, stat.modified_ns).filter(|like| like.custody > Custody::Deleted)
                    {
                        settling.note(path, Some(stored(&source, shoot, like.content, stat)));
                    }
                }
            }
            let (none, files) = (&BTreeSet::new(), scan.counts.values().map(|count| count.files).sum());
            let cx = Context {
                author: author()?,
                now_ms: wall_millis(),
                files,
                frames: files,
                sound: none,
                lost: none,
                is_trusted: false,
            };
            folder.record(&snapshot(&scan, &settling, &cx).edits)
        })
        .await?;
    moments::written(library).await;
    library.watches.unwritten.lock().clone().map_or(Ok(()), |why| Err(Failure::new(why)))
}

/// The record of the file at `path`, in no shoot yet. Blocks.
pub(crate) fn item_at(path: &Path, Content { bytes, head, hash }: Content, stat: Stat) -> FileItem {
    stat.stamp(FileItem { bytes, head, hash, tags: tags::read(path).0, ..FileItem::default() })
}

/// A file that a shoot has. Blocks.
pub(crate) fn stored(source: &Source, shoot: &str, content: Content, stat: Stat) -> Reading {
    let file = FileItem {
        shoot: shoot.to_owned(),
        name: source.name_bytes().to_vec(),
        ..item_at(&source.path, content, stat)
    };
    Reading { file, is_flawed: false, is_blank: false, is_known: false, is_stored: true, likeness: None }
}

//! What stays whatever the policy says: the files of links, and what lay in a folder at a moment that is kept.

use std::collections::{BTreeSet, HashSet};
use std::sync::Arc;

use safelight_common::Failure;
use safelight_core::node::Node;
use safelight_library::journal::read_new;
use safelight_library::store::with_store;
use safelight_library::thinning::{Keep, kept_moments};
use safelight_proto::catalog::Entry;
use safelight_proto::id::{Hash, NodeId};
use safelight_proto::journal::Subject;
use safelight_proto::vocabulary::Role;
use safelight_store::db::folders::FolderId;
use safelight_store::db::links::SentFile;

use super::ThinError;
use crate::app::App;
use crate::links::sent::mark_of;
use crate::takeover::copy::{LINK_FILES, Parts};

/// Fails unless the links and folders of all studios are known here.
pub async fn hear_all(app: &App) -> Result<(), Failure> {
    let unheard = app.engine.core.ask(|node: &Node| {
        let is_studio =
            |id: &NodeId| node.manifest().members().get(id).is_some_and(|member| member.role == Role::Studio);
        let away = node.silent().filter(|id| is_studio(id) && node.counts(id));
        let unheard: BTreeSet<NodeId> = away.chain(node.behind(|role| role == Role::Studio)).collect();
        (Vec::from_iter(unheard.iter().map(|id| node.name_of(id))), node.has_synced_with_all())
    });
    match unheard.await? {
        _ if !crate::unreadable::all(app).is_empty() => Err(ThinError::RecordsUnreadable.into()),
        (names, _) if !names.is_empty() => {
            Err(ThinError::StudioUnheard { studios: names.join(" and ") }.into())
        }
        (_, is_synced) if !is_synced || !read_new(&app.engine).await? => {
            Err(ThinError::HistoryIncomplete.into())
        }
        _ => Ok(()),
    }
}

/// The files of the links of every studio.
pub struct Linked {
    marks: HashSet<[u8; 16]>,
    contents: HashSet<Hash>,
}

impl Linked {
    pub async fn of(app: &App) -> Result<Self, Failure> {
        let files = sent_files(app).await?;
        Ok(Self {
            marks: files.iter().map(|file| file.mark).collect(),
            contents: files.iter().filter_map(|file| Some(file.version?.1.hash)).collect(),
        })
    }

    pub fn has(&self, entry: &Entry) -> bool {
        self.contents.contains(&entry.hash) || self.marks.contains(&mark_of(entry))
    }
}

async fn sent_files(app: &App) -> Result<Vec<SentFile>, Failure> {
    with_store(&app.engine, |store| {
        let mut files = Vec::new();
        for link in store.links()? {
            files.extend(store.link_files(&link.id)?);
        }
        for setup in store.histories(|history| history.subject == Subject::Setup, 0)? {
            let Parts(parts) = Parts::open(store, store.tree(setup.id, u64::MAX)?)?;
            files.extend(
                parts
                    .iter()
                    .filter(|(key, _)| key.starts_with(LINK_FILES))
                    .flat_map(|(_, files)| SentFile::decode(files)),
            );
        }
        Ok(files)
    })
    .await
}

/// Those of the `candidates` that a kept moment of any folder has, or that lie in this studio's folders.
pub async fn in_folders(
    app: &App,
    keep: Keep,
    now_ms: u64,
    candidates: Arc<HashSet<Hash>>,
) -> Result<BTreeSet<Hash>, Failure> {
    with_store(&app.engine, move |store| {
        let mut needed = BTreeSet::new();
        for folder in store.folders()? {
            store.each_record(FolderId::of(folder.path.as_path()), |_, item| {
                let states = std::iter::successors(item.file(), |file| file.other.as_deref());
                needed.extend(states.map(|file| file.hash).filter(|hash| candidates.contains(hash)));
                std::ops::ControlFlow::Continue(())
            })?;
        }
        for history in store.histories(|history| history.subject.is_folder(), usize::MAX)? {
            let moments = kept_moments(&history, &keep.at(now_ms));
            for tip in history.tips_beside(&[]) {
                needed.extend(store.contents_at(history.id, &history.line(tip), &moments, |hash| {
                    candidates.contains(hash)
                })?);
            }
        }
        Ok(needed)
    })
    .await
}

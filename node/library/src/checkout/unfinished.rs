//! A card's working copy is noted before it begins, so that one which is interrupted is finished later.
//!
//! A checkout records only the files that it is about to write. Without this note, nothing would miss those of a card's later parts.

use std::collections::HashSet;
use std::sync::Arc;

use parking_lot::Mutex;
use safelight_common::{DEFAULT_TIMEOUT, Failure, Places, RawPath, Reporter, Signal, timing};
use safelight_engine::tasks::{Job, Next, Worker};
use safelight_proto::id::Hash;
use serde::{Deserialize, Serialize};

use super::account::CopiedDoc;
use super::folder::Folder;
use super::job::Part;
use super::{Checkout, Manner};
use crate::catalogs::local_catalogs_by_id;
use crate::context::Library;
use crate::naming::Rules;
use crate::naming::template::Template;
use crate::store::with_store;

const KEY: &str = "unfinished-copies";

#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub struct UnfinishedCopy {
    folder: RawPath,
    shoot: String,
    card: Places,
    template: Option<Template>,
}

impl UnfinishedCopy {
    pub async fn note(checkout: &Checkout, shoot: &str, card: &Places, template: Option<Template>) -> Self {
        let folder = &checkout.mounted.folder;
        let copy = Self {
            folder: folder.path.clone().into(),
            shoot: shoot.to_owned(),
            card: card.clone(),
            template,
        };
        let noted = copy.clone();
        change(&folder.library, move |all| all.push(noted)).await;
        copy
    }

    /// Copies the files with these `contents`. The note stays if that is cancelled.
    pub async fn finish(self, checkout: &Checkout, contents: HashSet<Hash>) -> CopiedDoc {
        let copied = self.copy(checkout, contents).await;
        if !checkout.reporter.is_cancelled() {
            self.forget(&checkout.mounted.folder.library).await;
        }
        copied
    }

    async fn copy(&self, checkout: &Checkout, contents: HashSet<Hash>) -> CopiedDoc {
        let rules = Rules::of(checkout.mounted.folder.store(), self.template.as_ref());
        checkout.bring(&self.shoot, Part::Card(contents), rules).await
    }

    async fn forget(self, library: &Library) {
        change(library, move |all| all.retain(|copy| *copy != self)).await;
    }

    /// Returns false if its folder is not there now.
    async fn resume(self, library: &Arc<Library>) -> Result<bool, Failure> {
        if let Some(folder) = Folder::working(library).ok().filter(|now| now.path == self.folder.as_path()) {
            let (reporter, _reports) = Reporter::new(DEFAULT_TIMEOUT);
            let Ok(checkout) = Checkout::begin(&folder, Manner::Background, &reporter).await else {
                return Ok(false);
            };
            let mut contents = HashSet::new();
            for (roll, places) in &self.card.0 {
                for list in local_catalogs_by_id(&library.engine, [*roll].into()).await?.values() {
                    let entries = places.iter().filter_map(|place| list.entries.get(*place as usize));
                    contents.extend(entries.map(|entry| entry.hash));
                }
            }
            let copied = self.copy(&checkout, contents).await;
            // A problem of the whole folder, such as a full drive, is tried again. One with single files would never end.
            if let Some(problem) = copied.problem.filter(|_| copied.not_done.is_empty()) {
                return Err(Failure::new(problem));
            }
        }
        self.forget(library).await;
        Ok(true)
    }
}

/// The copy goes on even if the data folder is full.
async fn change(library: &Library, change: impl FnOnce(&mut Vec<UnfinishedCopy>) + Send + 'static) {
    static CHANGING: Mutex<()> = Mutex::new(());
    let changed = with_store(&library.engine, move |store| {
        let _alone = CHANGING.lock();
        let mut all = store.document(KEY);
        change(&mut all);
        store.keep_document(KEY, &all)
    });
    if let Err(failure) = changed.await {
        tracing::warn!(%failure, "the list of unfinished working copies was not saved");
    }
}

pub struct CopyFinisher(pub Arc<Library>);

impl Worker for CopyFinisher {
    const JOB: Job = Job { name: "working-copies", activity: "finishing a card's working copy" };

    fn signals(&self) -> Vec<&Signal> {
        self.0.engine.activity()
    }

    async fn work(&mut self) -> Result<Next, Failure> {
        let engine = &self.0.engine;
        let all: Vec<UnfinishedCopy> = engine.store.document(KEY);
        // A running ingest makes its own copy.
        if engine.scrubs.is_busy() {
            return Ok(Next::OnChange);
        }
        let mut next = Next::OnChange;
        for copy in all {
            if !copy.resume(&self.0).await? {
                next = Next::After(timing().folder_rescan);
            }
        }
        Ok(next)
    }
}

//! Which edits of a folder are gathered, and how they are taken in when they are due.

use std::collections::HashSet;
use std::time::Instant;

use safelight_common::notice::public;
use safelight_common::units::about;
use safelight_common::{Failure, Notice, blocking, notice, timing};
use safelight_core::files::split;
use safelight_engine::settings::gather;
use safelight_store::db::backlog::Gap;
use safelight_store::db::working::{Presence, WorkingFile};

use super::super::account::Account;
use super::super::gathered::{MAX_FILE_BYTES, MAX_SAVES};
use super::watcher::Watcher;
use crate::folders::look::{Look, Scope, Seen, look, record_of};
use crate::listing::kind::Kind;
use crate::sqlite::is_database;
use crate::tally::Fate;
use crate::watches::WatchState;
use crate::working::as_path;

/// The code of the gap of an edit that waits here.
pub const ONLY_HERE: &str = "only-here";

/// Tells the files that a look at their own folder is enough for: edits, and new files beside their photos.
pub fn simple(known: &[WorkingFile]) -> impl Fn(&Seen) -> bool {
    let there = known.iter().filter(|file| file.presence == Presence::There);
    let stems: HashSet<&[u8]> = there.map(|file| split(&file.path).0).collect();
    move |file| match record_of(known, file.source.name_bytes()) {
        Some(before) => {
            before.presence == Presence::There && before.times.modified_ns <= file.times.modified_ns
        }
        None => stems.contains(split(file.source.name_bytes()).0),
    }
}

fn is_small(file: &Seen) -> bool {
    file.source.len <= MAX_FILE_BYTES && !file.has_log
}

impl Watcher<'_> {
    pub fn gathered_due(&self) -> Option<Instant> {
        self.gathered.due(gather(&self.library.engine.store), self.settling.waits())
    }

    /// Whether nothing but editing goes on. Else what is gathered is due, so that it is in before the `changed` files have settled.
    pub(super) fn may_gather(&mut self, look: &Look, known: &[WorkingFile], changed: &[&Seen]) -> bool {
        if changed.is_empty() && self.gathered.saves().is_empty() {
            return false;
        }
        let is_editing = changed.len() <= MAX_SAVES && {
            let is_simple = simple(known);
            let is_edit = |file: &&Seen| {
                is_simple(file)
                    && !Kind::of(file.source.name_bytes()).is_frame()
                    && (is_small(file) || self.gathered.of(file).is_none())
            };
            let is_there = |record: &&WorkingFile| record.presence == Presence::There;
            let seen = look.files.iter().filter_map(|file| record_of(known, file.source.name_bytes()));
            changed.iter().all(is_edit)
                && seen.filter(is_there).count() == known.iter().filter(is_there).count()
        };
        if !is_editing && self.unsent.is_none() {
            self.gathered.force(Instant::now());
        }
        is_editing && self.library.engine.has_reading_key() && !gather(&self.library.engine.store).is_zero()
    }

    /// Keeps the small ones of the `settled` files while editing goes on. Gives those that are to be taken in now.
    pub(super) async fn gather(&mut self, known: &[WorkingFile], settled: Vec<Seen>) -> Vec<Seen> {
        if settled.is_empty() {
            return settled;
        }
        let is_long = self.gathered.note_editing(Instant::now(), gather(&self.library.engine.store));
        if !(is_long || self.settling.waits() || !self.gathered.saves().is_empty()) {
            return settled;
        }
        // One that matches its record is stored again because the library has lost it.
        let is_lost = |file: &Seen| {
            record_of(known, file.source.name_bytes()).is_some_and(|record| file.matches(record))
        };
        let (lost, edited): (Vec<_>, Vec<_>) = settled.into_iter().partition(is_lost);
        let sort =
            move || edited.into_iter().partition(|file| is_small(file) && !is_database(&file.source.path));
        let (small, others): (Vec<_>, Vec<_>) = blocking(sort).await;
        let mut kept: Vec<_> = small.iter().map(|file| file.source.path.clone()).collect();
        let failed = self.gathered.keep(small).await;
        kept.retain(|path| failed.iter().all(|file| file.source.path != *path));
        kept.iter().for_each(|path| self.settling.conclude(path, None));
        self.publish();
        [lost, others, failed].concat()
    }

    fn publish(&self) {
        self.library.watches.gathering.send_modify(|folders| match self.gathered.saves() {
            [] => _ = folders.remove(self.folder),
            _ => _ = folders.insert(self.folder.to_owned()),
        });
    }

    /// Takes in what is gathered, if it is time to; whether it was.
    pub async fn send_if_due(&mut self) -> bool {
        if self.gathered_due().is_none_or(|due| due > Instant::now()) {
            return false;
        }
        self.publish();
        let _alone = self.working_round().await;
        self.unsent = self.send().await.err().map(|failure| failure.message);
        self.gathered.force(Instant::now() + timing().folder_rescan);
        self.publish();
        true
    }

    async fn send(&mut self) -> Result<(), Failure> {
        let within = self.gathered.folders();
        let (folder, scope) =
            (self.folder.to_owned(), Scope::with_folders_of(&self.records(Some(within.clone())).await?));
        let look = blocking(move || look(&folder, &scope, Some(within))).await;
        while !self.gathered.saves().is_empty() {
            let (known, saves) = (self.records(look.within.clone()).await?, self.gathered.oldest());
            // After a crash or a failure the library may have this save already, or a later one.
            let is_news = |save: &&Seen| {
                let record = record_of(&known, save.source.name_bytes());
                let is_current = |file: &Seen| {
                    file.source.name_bytes() == save.source.name_bytes()
                        && record.is_some_and(|record| file.matches(record))
                };
                record.is_none_or(|record| {
                    record.times.changed_ns < save.times.changed_ns || !look.files.iter().any(is_current)
                })
            };
            let news: Vec<Seen> = saves.iter().filter(is_news).cloned().collect();
            let (account, _) = Account::of(&look, self.shoot(), &known, &self.lacking);
            let (failed, course) = self.ingest(&look, &known, &account, news.clone(), false).await?;
            let is_in = |save: &&Seen| !failed.contains_key(&save.source.path);
            let added = news
                .iter()
                .filter(is_in)
                .filter(|save| record_of(&known, save.source.name_bytes()).is_none())
                .count();
            self.plain.iter_mut().for_each(|whole| whole.tally.count(Fate::Known, added as u64));
            self.library.watches.note(
                self.subject.clone(),
                WatchState { taken: course.taken, ..self.library.watches.course(&self.subject) },
            );
            let released = self
                .gathered
                .release(saves.iter().filter(is_in).map(|save| save.source.path.clone()).collect());
            released.await.map_err(|error| Failure::new(Notice::of_error(&error)))?;
            if let Some(why) = failed.into_values().next() {
                return Err(Failure::new(why));
            }
        }
        Ok(())
    }

    pub(super) fn gathered_gaps(&self, account: &Account<'_>) -> Vec<(String, Gap)> {
        let reason = match &self.unsent {
            Some(why) => notice!("this edit is only on this computer so far: {}", why),
            None => notice!(
                "this edit is only on this computer so far. It goes to your other places when you pause, and within {}",
                public(&about(gather(&self.library.engine.store)))
            ),
        };
        let reason = reason.coded(ONLY_HERE);
        let gap =
            |save: &Seen| account.gap(&account.folder().join(as_path(save.source.name_bytes())), &reason);
        self.gathered
            .saves()
            .iter()
            .map(gap)
            .map(|(path, gap)| (path, Gap { is_under_way: self.unsent.is_none(), ..gap }))
            .collect()
    }
}

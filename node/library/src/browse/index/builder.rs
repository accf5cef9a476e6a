//! Makes the index of a shoot from its listing.

use std::ops::Range;
use std::sync::Arc;

use safelight_common::blocking;
use safelight_core::files::is_litter;
use safelight_proto::catalog::Marks;

use super::{Row, Summary, name, path_in};
use crate::browse::search::marks_of;
use crate::context::Library;
use crate::layout::Today;
use crate::listing::date::{Date, millis};
use crate::listing::groups::groups;
use crate::listing::kind::Kind;
use crate::listing::{Listed, Listing, shown};
use crate::shoots::ShootView;
use crate::spelling::spellings;

const MAX_CONFLICTS: usize = 20;

/// An index in the making. It takes the files of a shoot section by section.
#[derive(Default)]
pub struct Builder {
    summary: Summary,
    /// The lowest of its sections, so that a change during the work makes the index outdated.
    revision: Option<u64>,
    photos: Vec<Photo>,
    /// Each with whether its file can be the cover.
    rows: Vec<(Row, bool)>,
    names: Vec<u8>,
}

struct Photo {
    /// As in [`groups`].
    order: (bool, bool, u32),
    date: Date,
    rows: Range<usize>,
}

impl Builder {
    pub async fn add(mut self, library: &Library, shoot: &ShootView, listing: Listing) -> Self {
        // Without a revision it is made anew the next time.
        let today = Today::of(&library.engine, shoot, &listing).await.unwrap_or_default();
        let shown = shown(shoot);
        blocking(move || {
            self.add_files(&Vec::from_iter(listing.files(shown)), &today);
            self
        })
        .await
    }

    /// Returns the index, and keeps it in the cache if there is room.
    pub async fn keep(self, library: &Arc<Library>, shoot: &ShootView) -> Vec<u8> {
        let library = Arc::clone(library);
        let name = name(shoot);
        blocking(move || {
            let bytes = self.finish();
            library.cache.put(&name, &bytes);
            bytes
        })
        .await
    }

    pub(crate) fn add_files(&mut self, files: &[Listed<'_>], today: &Today) {
        let Self { summary, revision, photos, rows, names } = self;
        *revision = Some(today.revision.min(revision.unwrap_or(u64::MAX)));
        let others = files.iter().filter(|file| !file.is_earlier).filter_map(|file| file.version_of);
        let others = others.take(MAX_CONFLICTS - summary.conflicts.len());
        summary.conflicts.extend(others.map(|name| String::from_utf8_lossy(name).into_owned()));
        for group in groups(files) {
            let first = &files[group[0]];
            let photo = first.entry();
            let date = Date::of(photo);
            let camera = &photo.details.camera;
            let known = summary.cameras.iter().position(|known| known == camera).unwrap_or_else(|| {
                summary.cameras.push(camera.clone());
                summary.cameras.len() - 1
            });
            let order = (first.version_of.is_some(), first.number == 0, first.number);
            photos.push(Photo { order, date, rows: rows.len()..rows.len() + group.len() });
            let members = || group.iter().map(|at| &files[*at]);
            let current = members().filter(|file| !file.is_earlier);
            let marks = marks_of(current.map(|file| (file.entry(), file.places[0].ingested_ms)));
            let lines = marks.into_iter().flat_map(Marks::texts).collect::<Vec<_>>().join("\n");
            let has_thumbnail = members().any(|file| file.entry().details.thumbnail.is_some());
            for (at, file) in members().enumerate() {
                let renamed =
                    today.path(file).filter(|path| !file.name.ends_with(path)).unwrap_or_default().to_owned();
                let start = names.len();
                let texts = [&file.name, &lines, &renamed];
                let others: Vec<String> =
                    texts.iter().filter(|text| !text.is_ascii()).flat_map(|text| spellings(text)).collect();
                names.extend(texts.into_iter().chain(&others).flat_map(|name| name.bytes().chain([0])));
                let row = Row {
                    names: start..names.len(),
                    bytes: file.entry().bytes,
                    taken_ms: millis(date.clock),
                    position: photo.details.position,
                    camera: known.try_into().unwrap_or(u16::MAX),
                    kind: Kind::of(file.path),
                    is_guessed: date.is_guessed,
                    is_first: at == 0,
                    is_culled: !file.is_earlier && today.is_culled(file),
                    has_thumbnail,
                    stars: marks.map_or(0, |marks| marks.stars),
                };
                rows.push((row, file.entry().details.thumbnail.is_some() && !is_litter(file.path)));
            }
        }
    }

    pub(crate) fn finish(self) -> Vec<u8> {
        let Self { mut summary, revision, mut photos, rows, names } = self;
        photos.sort_by_key(|photo| photo.order);
        let ordered = || photos.iter().flat_map(|photo| &rows[photo.rows.clone()]);
        summary.files = rows.len();
        summary.revision = revision.unwrap_or(0);
        let all_guessed = photos.iter().all(|photo| photo.date.is_guessed);
        let dated = photos.iter().filter(|photo| all_guessed || !photo.date.is_guessed);
        let mut dates = Vec::from_iter(dated.map(|photo| millis(photo.date.clock)));
        dates.sort_unstable();
        summary.taken_ms = dates.first().copied().zip(dates.last().copied());
        summary.middle_ms = dates.get(dates.len() / 2).copied();
        let covers = || ordered().filter(|(_, can_be_cover)| *can_be_cover);
        summary.cover = covers().nth(covers().count() / 2).map(|(row, _)| path_in(&names, row));
        let summary = serde_json::to_vec(&summary).expect("a summary is plain JSON");
        let mut bytes = [&(summary.len() as u32).to_le_bytes()[..], &summary].concat();
        ordered().for_each(|(row, _)| row.write(&mut bytes));
        bytes.extend(names);
        bytes
    }
}

//! Names for files in plain folders: the working folder, and restores that ask for them. The library keeps the card's names.

mod example;
pub mod template;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use safelight_core::files::clips::Clips;
use safelight_core::files::structure::InStructure;
use safelight_core::files::{is_litter, split};
use safelight_folders::names::Stems;
use safelight_proto::catalog::{Details, Entry};
use safelight_store::{Store, StoreError};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use self::template::Template;
use crate::destination::names::SafePath;

use crate::listing::Listed;
use crate::listing::groups::groups;
use crate::listing::kind::Kind;
use crate::spelling::contains_loosely;

/// Under which the rules stand in the store.
pub const KEY: &str = "naming";

/// Which template names which photos.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Rules {
    /// For all photos whose camera has none of its own.
    pub template: Template,
    /// By a part of a camera's name, or its serial number.
    pub cameras: BTreeMap<String, Template>,
}

/// Files that are named together.
#[derive(Debug)]
pub struct NamedGroup {
    /// Folders and the beginning of their names. Another group may have the same.
    pub stem: Vec<u8>,
    /// Each by its number among the files, with its ending; the photo first.
    pub files: Vec<(usize, Vec<u8>)>,
}

impl Rules {
    /// One template for everything.
    pub fn only(template: Template) -> Self {
        Self { template, cameras: BTreeMap::new() }
    }

    /// The rules of this computer, unless a template was `asked` for.
    pub fn of(store: &Store, asked: Option<&Template>) -> Self {
        asked.cloned().map_or_else(|| store.document(KEY), Self::only)
    }

    /// Makes them the rules of this computer, durably. Blocks.
    pub fn keep(&self, store: &Store) -> Result<(), StoreError> {
        store.keep_document(KEY, self)
    }

    /// All files of a shoot in groups, each with the name that its template gives. A video card or a clip's folder is one group.
    pub fn groups(&self, shoot: &str, files: &[Listed<'_>]) -> Vec<NamedGroup> {
        let template = |photo: &Entry| of_camera(&self.cameras, &photo.details).unwrap_or(&self.template);
        // "IMG_1 (2)" tells two cameras apart in the library. Here they may not meet.
        let stem = |file: &Listed<'_>| {
            template(file.entry()).stem(shoot, file.number.into(), file.entry().path_bytes(), file.entry())
        };
        let beside = |file: &Listed<'_>, name: &[u8]| {
            let stem = stem(file);
            [&stem[..stem.iter().rposition(|byte| *byte == b'/').map_or(0, |at| at + 1)], name].concat()
        };
        let (mut named, mut cards) = (Vec::new(), BTreeMap::<_, Vec<(usize, Vec<u8>)>>::new());
        let clips = Clips::among(files.iter().map(|file| file.path));
        for group in groups(files) {
            let photo = &files[group[0]];
            if let Some(card) = InStructure::of(photo.path).or_else(|| clips.folder_of(photo.path)) {
                let below = |at: usize| (at, files[at].path[card.above.len() + card.root.len()..].to_vec());
                cards
                    .entry((photo.version_of.is_some(), card.above, card.root))
                    .or_default()
                    .extend(group.into_iter().map(below));
                continue;
            }
            if let Some((film, own)) = clips.braw_of(photo.path) {
                let stem = beside(&files[film], &SafePath::new(own, true).to_bytes());
                let ending = |at: usize| (at, split(files[at].path).1.to_vec());
                named.push(NamedGroup { stem, files: group.into_iter().map(ending).collect() });
                continue;
            }
            let own = split(photo.path).0;
            let stem = match photo.version_of {
                _ if is_litter(photo.path) => beside(photo, own),
                Some(name) => [&stem(photo), own.strip_prefix(split(name).0).unwrap_or_default()].concat(),
                None => stem(photo),
            };
            let ending = |at: usize| (at, template(photo.entry()).ending(split(files[at].path).1));
            named.push(NamedGroup { stem, files: group.into_iter().map(ending).collect() });
        }
        for ((.., root), mut card) in cards {
            // Like the names that templates make, these are fit for every system.
            card.iter_mut().for_each(|(_, below)| {
                *below = [b"/", &SafePath::new(&below[1..], true).to_bytes()[..]].concat()
            });
            card.sort_by_key(|(at, _)| Kind::of(files[*at].path) != Kind::Video);
            named.extend(
                card.first()
                    .map(|(film, _)| beside(&files[*film], root))
                    .map(|stem| NamedGroup { stem, files: card }),
            );
        }
        named
    }

    /// The path of each file in an empty folder; no two alike.
    pub fn paths(&self, shoot: &str, files: &[Listed<'_>]) -> Vec<Vec<u8>> {
        let (mut paths, mut stems) =
            (Vec::from_iter(files.iter().map(|file| file.path.to_vec())), Stems::default());
        for group in self.groups(shoot, files) {
            let stem = stems.claim(&group.stem, |_| true);
            group.files.into_iter().for_each(|(at, ending)| paths[at] = [stem.as_slice(), &ending].concat());
        }
        paths
    }
}

/// What is set for the camera of a photo: by its serial number, else by the longest part of its name.
pub(crate) fn of_camera<'a, T>(by_camera: &'a BTreeMap<String, T>, photo: &Details) -> Option<&'a T> {
    let named = by_camera.iter().filter(|(camera, _)| contains_loosely(&photo.camera, camera));
    by_camera.get(&photo.serial).or_else(|| named.max_by_key(|(camera, _)| camera.len()).map(|(_, set)| set))
}

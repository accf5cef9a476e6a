//! Date, camera and thumbnail of a file. A child process finds them while the file is read here, out of the same cached pages;
//! whatever a damaged file does to that process, the file is stored.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use safelight_common::notice::terminal;
use safelight_common::{Notice, notice};
use safelight_media::{Examined, Examiner, Want};
use safelight_platform::device::label;
use safelight_proto::catalog::{Details, Flaws, Marks, Position, Taken};

use super::damage::Structure;
use super::options::Options;
use super::survey::Source;
use crate::media::examiner;
use crate::naming::of_camera;
use crate::spelling;

/// With this many children, the thread that reads the card sets the pace even for JPEGs.
const MAX_EXAMINERS: usize = 32;

pub struct Description {
    pub details: Details,
    pub structure: Structure,
}

/// Blocks.
pub struct Describer {
    examiner: Examiner,
    /// Children that are done with their thumbnails.
    idle: Vec<Examiner>,
    cores: usize,
    options: Options,
    /// What each named path is called.
    cards: Vec<String>,
    /// What stands for each of them in entries.
    pub marks: Vec<u64>,
    /// Name and serial number of each camera met.
    cameras: BTreeSet<(String, String)>,
    is_examining: bool,
    wants_thumbnail: bool,
}

impl Describer {
    pub fn new(options: &Options, paths: &[PathBuf]) -> Self {
        Self {
            examiner: examiner(),
            idle: Vec::new(),
            cores: std::thread::available_parallelism().map_or(1, usize::from),
            options: options.clone(),
            cards: paths.iter().map(|path| label(path)).collect(),
            marks: Vec::new(),
            cameras: BTreeSet::new(),
            is_examining: false,
            wants_thumbnail: false,
        }
    }

    /// One with a child of its own, for when this one is in the middle of a file.
    pub fn another(&self) -> Self {
        Self { marks: self.marks.clone(), ..Self::new(&self.options, &[]) }
    }

    pub fn mark(&self, source: &Source) -> u64 {
        self.marks.get(source.root).copied().unwrap_or(source.root as u64)
    }

    /// Begins with the file whose `first` bytes these are; whether it is a photo or a film.
    pub fn begin(&mut self, path: &Path, first: &[u8], want: Want) -> bool {
        let is_media = safelight_media::is_media(first);
        self.is_examining =
            is_media || safelight_media::is_sidecar(first) || safelight_media::declares_length(first);
        self.wants_thumbnail = is_media && want == Want::FactsAndThumbnail;
        if self.is_examining {
            if let Some(idle) = self.idle.pop_if(|_| !self.examiner.is_running()) {
                self.examiner = idle;
            }
            self.examiner.begin(path, want);
        }
        is_media
    }

    fn examined(&mut self) -> Examined {
        if !std::mem::take(&mut self.is_examining) {
            Examined::default()
        } else if self.wants_thumbnail {
            self.examiner.facts()
        } else {
            self.examiner.finish()
        }
    }

    /// After [`Self::finish`], the child that is still making the file's thumbnail. The next file gets another.
    pub fn take_thumbnail_job(&mut self) -> Option<Examiner> {
        std::mem::take(&mut self.wants_thumbnail).then(|| std::mem::replace(&mut self.examiner, examiner()))
    }

    /// Takes back a child that is done with its thumbnail.
    pub fn reuse(&mut self, examiner: Examiner) {
        if examiner.is_running() {
            self.idle.push(examiner);
        }
    }

    /// The number of thumbnails that may be made side by side.
    pub fn max_thumbnails(&self) -> usize {
        self.cores.clamp(2, MAX_EXAMINERS)
    }

    /// Ends the examination of a file that needs no new entry.
    pub fn finish_structure(&mut self) -> Structure {
        structure_of(&self.examined())
    }

    /// Ends the examination of a file that gets an entry.
    pub fn finish(&mut self, source: &Source) -> Description {
        let found = self.examined();
        let structure = structure_of(&found);
        let mut details = Details {
            camera: found.camera.unwrap_or_default(),
            serial: found.serial.unwrap_or_default(),
            lens: found.lens.unwrap_or_default(),
            pixels: found.pixels,
            orientation: found.orientation,
            position: found.position.and_then(|(north, east)| Position::from_degrees(north, east)),
            embedded: found.embedded,
            flaws: Flaws { is_cut_short: found.is_cut_short, ..Flaws::default() },
            client: self.options.client.clone().unwrap_or_default(),
            photographer: self.options.photographer.clone().or(found.artist).unwrap_or_default(),
            card: self.cards.get(source.root).cloned().unwrap_or_default(),
            is_edit: self.options.are_edits,
            is_from_card: self.options.is_card,
            source: Some(self.mark(source)),
            marks: found.marks.map(|marks| {
                Box::new(Marks {
                    stars: marks.stars,
                    label: marks.label.unwrap_or_default(),
                    keywords: marks.keywords,
                })
            }),
            ..Details::default()
        };
        details.taken = found.taken.map(|taken| Taken {
            clock_ms: taken.local_ms,
            offset_minutes: taken.offset_minutes,
            is_utc: taken.is_utc,
            shift_seconds: of_camera(&self.options.clocks, &details).copied().unwrap_or(0),
        });
        self.cameras.insert((details.camera.clone(), details.serial.clone()));
        Description { details, structure }
    }

    /// A sentence for each clock that was to be corrected, and that no new photo came from.
    pub fn unused_clocks(&self) -> impl Iterator<Item = Notice> {
        let is_met = |body: &str| {
            self.cameras.iter().any(|(name, serial)| serial == body || spelling::contains_loosely(name, body))
        };
        let unused = self.options.clocks.keys().filter(move |body| !is_met(body));
        unused.map(|body| {
            notice!(
                "No new photo is from a camera called '{}', so {} did not change any date.",
                body,
                terminal("--clock", "the correction")
            )
        })
    }
}

fn structure_of(found: &Examined) -> Structure {
    Structure {
        is_cut_short: found.is_cut_short,
        is_whole_without_end: found.is_whole_without_end,
        payload: found.payload.map(|(offset, length)| offset..offset + length),
    }
}

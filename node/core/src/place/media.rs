//! The media that a drive is lost with.

use safelight_proto::vocabulary::Media;

/// The media of the volumes that count as one drive, usually just one. If their labels differ, nobody knows which is right,
/// or they are really several drives. So the drive counts as lost with each of them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct MediaSet(u8);

const _: () = assert!(Media::ALL.len() <= u8::BITS as usize);

impl MediaSet {
    pub fn of(media: Media) -> Self {
        Self(1 << media as u8)
    }

    pub fn insert(&mut self, media: Media) {
        self.0 |= Self::of(media).0;
    }

    pub fn contains(self, media: Media) -> bool {
        self.0 & Self::of(media).0 != 0
    }

    pub fn iter(self) -> impl Iterator<Item = Media> {
        Media::ALL.iter().copied().filter(move |media| self.contains(*media))
    }

    /// One of the media. Counting only this one is optimistic, which suits checks that rule out layouts early.
    pub fn first(self) -> Media {
        Media::ALL[self.0.trailing_zeros() as usize]
    }
}

/// Whether it takes the loss of at least `count` media to lose all `drives`.
pub(super) fn spans_media(drives: &[MediaSet], count: u8) -> bool {
    let Some(first) = drives.first() else { return count == 0 };
    count <= 1
        || first.iter().all(|lost| {
            let left = Vec::from_iter(drives.iter().copied().filter(|drive| !drive.contains(lost)));
            spans_media(&left, count - 1)
        })
}

//! The facts of an entry that decide whether it is a version of a file.

use safelight_proto::catalog::Taken;

#[derive(Debug, Clone, Default)]
pub(super) struct Traits {
    pub bytes: u64,
    pub head: [u8; 16],
    pub taken: Option<Taken>,
    pub camera: String,
    pub source: Option<u64>,
    /// The name of its source, which is all that earlier releases recorded.
    pub card: String,
    pub modified_ns: Option<i64>,
    pub is_edit: bool,
    pub is_from_card: bool,
    pub is_damaged: bool,
    pub line: Option<u64>,
    pub clock_ms: i64,
}

impl Traits {
    /// Nothing where one of them tells no date.
    pub fn is_same_capture(&self, other: &Self) -> Option<bool> {
        let (own, theirs) = self.taken.zip(other.taken)?;
        let is_other_camera =
            !self.camera.is_empty() && !other.camera.is_empty() && self.camera != other.camera;
        // Editors may drop parts of a second.
        Some(own.clock_ms.div_euclid(1000) == theirs.clock_ms.div_euclid(1000) && !is_other_camera)
    }
}

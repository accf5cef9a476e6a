//! The facts about new files that only the computer which reads them can know.

use safelight_proto::id::Hash;

/// What an ingest knows beside the entries. Files are named by their source and their path on it.
pub trait Evidence {
    /// The name that the file has to have in the shoot.
    fn name(&self, _source: Option<u64>, _path: &[u8]) -> Option<Vec<u8>> {
        None
    }

    /// The content that the file had before this edit.
    fn parent(&self, _path: &[u8]) -> Option<Hash> {
        None
    }

    /// The content that lay at the file's own path until `content` was saved over it.
    fn saved_over(&self, _path: &[u8], _content: Hash) -> Option<Hash> {
        None
    }

    /// Whether the file has the image data of the content that it was saved over.
    fn is_retagged(&self, _path: &[u8]) -> bool {
        false
    }

    /// Whether the source stands for one folder of one drive, whichever computer reads it.
    fn is_one_drive(&self) -> bool {
        false
    }

    /// Whether the file's path was seen empty before it came.
    fn is_new(&self, _path: &[u8]) -> bool {
        false
    }

    /// Whether the file begins with all of an earlier content, as after a copy that stalled.
    fn continues(&self, _source: Option<u64>, _path: &[u8], _earlier: (u64, Hash)) -> bool {
        false
    }
}

pub struct NoEvidence;

impl Evidence for NoEvidence {}

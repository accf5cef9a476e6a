//! Files as one ZIP that is never stored. Nothing is compressed, so where each byte stands follows from the list of files: the
//! length is known beforehand, and any range can be made at any time.

mod names;
mod records;
mod stream;

use std::ops::Range;
use std::sync::Arc;

use safelight_library::cache::albums::{Album, AlbumFile};
use safelight_proto::id::Hash;

use self::records::Described;

pub struct Archive {
    album: Arc<Album>,
    members: Vec<Member>,
    /// Where the central directory stands.
    directory: Range<u64>,
    pub bytes: u64,
    /// Changes with any of its bytes.
    pub tag: Hash,
}

/// A file, and where what belongs to it stands in the archive.
struct Member {
    /// Which of the album's.
    file: usize,
    name: String,
    start: u64,
    data: Range<u64>,
    end: u64,
    /// Its line, from the start of the central directory.
    line: Range<u64>,
}

impl Archive {
    /// Of these files of an album, in this order.
    pub fn new(album: Arc<Album>, files: &[usize]) -> Self {
        let names = names::safe(files.iter().map(|at| album.files[*at].name.as_str()));
        let (mut members, mut tag) = (Vec::with_capacity(files.len()), blake3::Hasher::new());
        let (mut start, mut listed) = (0, 0);
        for (&file, name) in files.iter().zip(names) {
            let entry = &album.files[file].entry;
            let described = Described { name: &name, entry, start };
            let (header, trailer, line) = (described.header(), described.trailer(0), described.line(0));
            tag.update(&header).update(&entry.hash.0).update(&trailer).update(&line);
            let data = start + header.len() as u64..start + header.len() as u64 + entry.bytes;
            let (end, line_end) = (data.end + trailer.len() as u64, listed + line.len() as u64);
            members.push(Member { file, name, start, data, end, line: listed..line_end });
            (start, listed) = (end, line_end);
        }
        let directory = start..start + listed;
        let end = records::end(members.len() as u64, &directory);
        let (bytes, tag) = (directory.end + end.len() as u64, tag.update(&end).finalize().into());
        Self { album, members, directory, bytes, tag }
    }

    /// Where the bytes of each file begin.
    pub fn offsets(&self) -> impl Iterator<Item = u64> {
        self.members.iter().map(|member| member.data.start)
    }

    fn file(&self, member: &Member) -> &AlbumFile {
        &self.album.files[member.file]
    }

    fn described<'a>(&'a self, member: &'a Member) -> Described<'a> {
        Described { name: &member.name, entry: &self.file(member).entry, start: member.start }
    }
}

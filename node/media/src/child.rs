//! The child process: limits itself, then examines one file after another.

use std::fs::File;
use std::io::{self, Write};
use std::path::Path;

use rustix::fs::{Mode, OFlags};
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

use crate::span::Span;
use crate::{Want, formats, thumbnail, wire};

/// Room for the program itself and for pictures that are decoded in one piece, at up to 6 bytes a pixel.
const ADDRESS_SPACE_BYTES_MAX: u64 = 768 << 20;

/// The child's main: answers requests on standard input until that ends.
///
/// Call it before any thread is started, since their stacks and heaps count against the limit on memory.
pub fn serve() -> io::Result<()> {
    limit_self()?;
    let (mut requests, mut answers) = (io::stdin().lock(), io::stdout().lock());
    loop {
        let request = match wire::read_frame(&mut requests) {
            Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => return Ok(()),
            request => request?,
        };
        let (path, want) = wire::decode_request(&request).ok_or(io::ErrorKind::InvalidData)?;
        answer(path, want, &mut answers)?;
    }
}

fn limit_self() -> io::Result<()> {
    // If the parent has died already, the closed pipes end this process.
    #[cfg(target_os = "linux")]
    rustix::process::set_parent_process_death_signal(Some(rustix::process::Signal::KILL))?;
    for (resource, limit) in [
        (Resource::As, ADDRESS_SPACE_BYTES_MAX),
        (Resource::Fsize, 0),
        (Resource::Core, 0),
        (Resource::Nproc, 0),
    ] {
        let limit = Some(getrlimit(resource).current.map_or(limit, |inherited| inherited.min(limit)));
        setrlimit(resource, Rlimit { current: limit, maximum: limit })?;
    }
    Ok(())
}

fn answer(path: &Path, want: Want, answers: &mut impl Write) -> io::Result<()> {
    let file = open_regular(path);
    let found =
        file.as_ref().map(|(file, length)| formats::read(Span::new(file, *length))).unwrap_or_default();
    wire::write_frame(answers, &wire::encode_facts(found.facts()))?;
    let thumbnail = if want == Want::FactsAndThumbnail { thumbnail::make(&found) } else { None };
    wire::write_frame(answers, &thumbnail.unwrap_or_default())
}

/// The file and its length. Opening a named pipe would wait for a writer without `NONBLOCK`.
fn open_regular(path: &Path) -> Option<(File, u64)> {
    let flags = OFlags::RDONLY | OFlags::NONBLOCK | OFlags::NOCTTY | OFlags::CLOEXEC;
    let file = File::from(rustix::fs::open(path, flags, Mode::empty()).ok()?);
    let metadata = file.metadata().ok()?;
    metadata.is_file().then_some((file, metadata.len()))
}

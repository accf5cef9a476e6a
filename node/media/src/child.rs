//! The child process: limits itself, then examines one file after another.

use std::fs::File;
use std::io::{self, Read, Write};
use std::path::Path;

use safelight_platform::fs::file::open_without_waiting;
use safelight_platform::process;

use crate::span::{Memory, Span};
use crate::wire::Request;
use crate::{Examined, Want, formats, thumbnail, wire};

/// Room for the program itself and for pictures that are decoded in one piece, at up to 6 bytes a pixel.
const MEMORY_BYTES_MAX: u64 = 768 << 20;

/// The child's main: answers requests on standard input until that ends.
///
/// Call it before any thread is started, since their stacks and heaps count against the limit on memory.
pub fn serve() -> io::Result<()> {
    // If the parent has died already, the closed pipes end this process.
    process::confine(MEMORY_BYTES_MAX)?;
    let (mut requests, mut answers) = (io::stdin().lock(), io::stdout().lock());
    loop {
        let request = match wire::read_frame(&mut requests) {
            Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => return Ok(()),
            request => request?,
        };
        match wire::decode_request(&request).ok_or(io::ErrorKind::InvalidData)? {
            Request::Examine(path, want) => answer(path, want, &mut answers)?,
            Request::Preview { file_bytes, orientation, longer_side } => {
                let size = thumbnail::Size { longer_side: longer_side.into(), ..thumbnail::PREVIEW };
                answer_preview(&receive(&mut requests, file_bytes)?, orientation, size, &mut answers)?;
            }
            Request::Marks { file_bytes } => {
                let file = receive(&mut requests, file_bytes)?;
                let marks = formats::xmp::marks(Span::new(&Memory(&file), file_bytes));
                let facts = Examined { marks, ..Examined::default() };
                wire::write_frame(&mut answers, &wire::encode_facts(facts))?;
            }
        }
    }
}

fn receive(requests: &mut impl Read, file_bytes: u64) -> io::Result<Vec<u8>> {
    let mut file = vec![0; file_bytes as usize];
    requests.read_exact(&mut file)?;
    Ok(file)
}

fn answer_preview(
    file: &[u8],
    orientation: Option<u8>,
    size: thumbnail::Size,
    answers: &mut impl Write,
) -> io::Result<()> {
    let source = Memory(file);
    let mut found = formats::read(Span::new(&source, file.len() as u64));
    found.orientation = orientation.or(found.orientation);
    let jpeg = thumbnail::make(&found, size).unwrap_or_default();
    jpeg.chunks(wire::FRAME_BYTES_MAX).try_for_each(|frame| wire::write_frame(answers, frame))?;
    wire::write_frame(answers, &[])
}

fn answer(path: &Path, want: Want, answers: &mut impl Write) -> io::Result<()> {
    let file = open_regular(path);
    let found =
        file.as_ref().map(|(file, length)| formats::read(Span::new(file, *length))).unwrap_or_default();
    wire::write_frame(answers, &wire::encode_facts(found.facts()))?;
    let thumbnail =
        if want == Want::FactsAndThumbnail { thumbnail::make(&found, thumbnail::THUMBNAIL) } else { None };
    wire::write_frame(answers, &thumbnail.unwrap_or_default())
}

/// The file and its length.
fn open_regular(path: &Path) -> Option<(File, u64)> {
    let file = open_without_waiting(path).ok()?;
    let metadata = file.metadata().ok()?;
    metadata.is_file().then_some((file, metadata.len()))
}

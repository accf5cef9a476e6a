//! A range of a file that is read only on demand. Every read is checked against the range.

use std::fs::File;
use std::io::{self, BufReader, Read, Seek, SeekFrom};

use safelight_platform::fs::file::PositionedIo;

/// No length that a file claims makes us allocate more at once.
const READ_BYTES_MAX: u64 = 64 << 20;
const BUFFER_BYTES: usize = 128 << 10;

/// A file, or bytes in memory.
pub trait Source {
    fn fill(&self, buffer: &mut [u8], offset: u64) -> Option<()>;
}

impl Source for File {
    fn fill(&self, buffer: &mut [u8], offset: u64) -> Option<()> {
        self.read_exact_at(buffer, offset).ok()
    }
}

pub struct Memory<'a>(pub &'a [u8]);

impl Source for Memory<'_> {
    fn fill(&self, buffer: &mut [u8], offset: u64) -> Option<()> {
        let rest = self.0.get(usize::try_from(offset).ok()?..)?;
        buffer.copy_from_slice(rest.get(..buffer.len())?);
        Some(())
    }
}

#[derive(Clone, Copy)]
pub struct Span<'a> {
    source: &'a dyn Source,
    /// From the start of the file.
    pub offset: u64,
    pub length: u64,
}

impl<'a> Span<'a> {
    pub fn new(source: &'a dyn Source, length: u64) -> Self {
        Self { source, offset: 0, length }
    }

    pub fn skip(self, bytes: u64) -> Option<Self> {
        let length = self.length.checked_sub(bytes)?;
        Some(Self { offset: self.offset + bytes, length, ..self })
    }

    /// The first `bytes`, or as many as there are.
    pub fn head(self, bytes: u64) -> Self {
        Self { length: self.length.min(bytes), ..self }
    }

    /// A part that has to be there in full.
    pub fn part(self, at: u64, length: u64) -> Option<Self> {
        self.skip(at).filter(|rest| rest.length >= length).map(|rest| rest.head(length))
    }

    /// What follows `prefix`, if the span starts with it.
    pub fn after(self, prefix: &[u8]) -> Option<Self> {
        let length = prefix.len() as u64;
        (self.head(length).bytes()? == prefix).then(|| self.skip(length))?
    }

    pub fn bytes(self) -> Option<Vec<u8>> {
        let mut bytes = (self.length <= READ_BYTES_MAX).then(|| vec![0; self.length as usize])?;
        self.source.fill(&mut bytes, self.offset)?;
        Some(bytes)
    }

    pub fn array<const N: usize>(self, at: u64) -> Option<[u8; N]> {
        let mut bytes = [0; N];
        self.source.fill(&mut bytes, self.part(at, N as u64)?.offset)?;
        Some(bytes)
    }

    /// A big-endian number of `N` bytes.
    pub fn be<const N: usize>(self, at: u64) -> Option<u64> {
        Some(Endian::Big.number(&self.array::<N>(at)?))
    }

    /// A little-endian number of `N` bytes.
    pub fn le<const N: usize>(self, at: u64) -> Option<u64> {
        Some(Endian::Little.number(&self.array::<N>(at)?))
    }

    pub fn reader(self) -> BufReader<Cursor<'a>> {
        BufReader::with_capacity(BUFFER_BYTES, Cursor { span: self, at: 0 })
    }
}

#[derive(Clone, Copy, PartialEq)]
pub enum Endian {
    Big,
    Little,
}

impl Endian {
    pub fn number(self, bytes: &[u8]) -> u64 {
        let append = |number: u64, byte: &u8| number << 8 | u64::from(*byte);
        match self {
            Self::Big => bytes.iter().fold(0, append),
            Self::Little => bytes.iter().rfold(0, append),
        }
    }
}

/// A span as decoders want it.
pub struct Cursor<'a> {
    span: Span<'a>,
    at: u64,
}

impl Read for Cursor<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let Some(rest) = self.span.skip(self.at) else { return Ok(0) };
        let count = rest.length.min(buffer.len() as u64) as usize;
        rest.source.fill(&mut buffer[..count], rest.offset).ok_or(io::ErrorKind::Other)?;
        self.at += count as u64;
        Ok(count)
    }
}

impl Seek for Cursor<'_> {
    fn seek(&mut self, to: SeekFrom) -> io::Result<u64> {
        let at = match to {
            SeekFrom::Start(at) => Some(at),
            SeekFrom::Current(by) => self.at.checked_add_signed(by),
            SeekFrom::End(by) => self.span.length.checked_add_signed(by),
        };
        self.at = at.ok_or(io::ErrorKind::InvalidInput)?;
        Ok(self.at)
    }
}

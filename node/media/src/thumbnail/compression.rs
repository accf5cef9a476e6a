//! Decompresses a TIFF strip row by row, since one strip may hold a whole scan.

use std::io::{BufRead, BufReader, Read};

use miniz_oxide::inflate::stream::{InflateState, inflate};
use miniz_oxide::{DataFormat, MZFlush};
use weezl::BitOrder;

use crate::span::{Cursor, Span};

/// The LZW decoder may spend one call on filling its own buffer.
const IDLE_CALLS_MAX: u32 = 1;

#[derive(Clone, Copy, PartialEq)]
pub enum Compression {
    None,
    Lzw,
    Deflate,
    PackBits,
}

impl Compression {
    pub fn from_tag(value: u64) -> Option<Self> {
        match value {
            1 => Some(Self::None),
            5 => Some(Self::Lzw),
            8 | 32946 => Some(Self::Deflate),
            32773 => Some(Self::PackBits),
            _ => None,
        }
    }
}

pub struct Strip<'a> {
    input: BufReader<Cursor<'a>>,
    decoder: Decoder,
}

enum Decoder {
    None,
    Lzw(weezl::decode::Decoder),
    Deflate(Box<InflateState>),
    /// What is left of the current run.
    PackBits(Vec<u8>),
}

impl<'a> Strip<'a> {
    pub fn new(data: Span<'a>, compression: Compression) -> Self {
        let decoder = match compression {
            Compression::None => Decoder::None,
            Compression::Lzw => Decoder::Lzw(weezl::decode::Decoder::with_tiff_size_switch(BitOrder::Msb, 8)),
            Compression::Deflate => Decoder::Deflate(InflateState::new_boxed(DataFormat::Zlib)),
            Compression::PackBits => Decoder::PackBits(Vec::new()),
        };
        Self { input: data.reader(), decoder }
    }

    /// Fails if the strip is damaged or ends before `row` is full.
    pub fn read_row(&mut self, row: &mut [u8]) -> Option<()> {
        let input = &mut self.input;
        match &mut self.decoder {
            Decoder::None => input.read_exact(row).ok(),
            Decoder::Lzw(decoder) => fill(input, row, |from, to| {
                let result = decoder.decode_bytes(from, to);
                // The decoder reads ahead, and some writers leave out the end code.
                (result.status.is_ok() || result.consumed_out == to.len())
                    .then_some((result.consumed_in, result.consumed_out))
            }),
            // After an error, `inflate` makes no more progress.
            Decoder::Deflate(state) => fill(input, row, |from, to| {
                let result = inflate(state, from, to, MZFlush::None);
                Some((result.bytes_consumed, result.bytes_written))
            }),
            Decoder::PackBits(pending) => {
                while pending.len() < row.len() {
                    unpack_run(input, pending)?;
                }
                row.copy_from_slice(&pending[..row.len()]);
                pending.drain(..row.len());
                Some(())
            }
        }
    }
}

/// Calls `decode`, which returns how many bytes it has read and written, until `output` is full.
fn fill(
    input: &mut impl BufRead,
    output: &mut [u8],
    mut decode: impl FnMut(&[u8], &mut [u8]) -> Option<(usize, usize)>,
) -> Option<()> {
    let (mut filled, mut idle_calls) = (0, 0);
    while filled < output.len() {
        let (read, written) = decode(input.fill_buf().ok()?, &mut output[filled..])?;
        input.consume(read);
        filled += written;
        idle_calls = if read + written == 0 { idle_calls + 1 } else { 0 };
        if idle_calls > IDLE_CALLS_MAX {
            return None;
        }
    }
    Some(())
}

/// Appends one PackBits run, of at most 128 bytes.
fn unpack_run(input: &mut impl Read, output: &mut Vec<u8>) -> Option<()> {
    let mut byte = [0];
    input.read_exact(&mut byte).ok()?;
    let start = output.len();
    match usize::from(byte[0]) {
        header @ 0..128 => {
            output.resize(start + header + 1, 0);
            input.read_exact(&mut output[start..]).ok()?;
        }
        128 => {}
        header => {
            input.read_exact(&mut byte).ok()?;
            output.resize(start + 257 - header, byte[0]);
        }
    }
    Some(())
}

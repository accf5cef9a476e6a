//! Decodes only the first scan of a large progressive JPEG, which holds the mean of each block of 8 by 8 pixels.
//!
//! The JPEG library would decode every scan and keep up to 6 bytes a pixel. It still gets the unusual layouts.

use std::collections::BTreeMap;
use std::io::{BufReader, Bytes, Read};

use super::canvas::{Canvas, Rgb};
use crate::formats::jpeg::{START_OF_SCAN, segments};
use crate::span::{Cursor, Span};

const PROGRESSIVE_FRAME: u8 = 0xc2;
const CODE_TABLES: u8 = 0xc4;
const QUANTISATION_TABLES: u8 = 0xdb;
const RESTART_INTERVAL: u8 = 0xdd;
const ADOBE: u8 = 0xee;
const CODE_BITS_MAX: usize = 16;

struct Channel {
    /// Its blocks in each unit of the scan.
    across: usize,
    down: usize,
    /// How many codes there are of each length, and then their meanings.
    codes: Vec<u8>,
    levels_per_step: f32,
    steps: i32,
    /// The means of its blocks in the current row of units.
    means: Vec<f32>,
}

pub fn decode(jpeg: Span, longer_side: u32) -> Option<Canvas> {
    let find = |kind| segments(jpeg).find(|(other, _)| *other == kind).map(|(_, body)| body);
    let (frame, scan) = (find(PROGRESSIVE_FRAME)?, find(START_OF_SCAN)?);
    let (width, height) = (frame.be::<2>(3)?.div_ceil(8) as usize, frame.be::<2>(1)?.div_ceil(8) as usize);
    let is_rgb = frame.array(6) == Some(*b"R") || find(ADOBE).and_then(|adobe| adobe.be::<1>(11)) == Some(0);
    if is_rgb || width.max(height) < longer_side as usize {
        return None;
    }
    let mut channels = channels(jpeg, frame, scan)?;
    let across = channels.iter().map(|channel| channel.across).max()?;
    let down = channels.iter().map(|channel| channel.down).max()?;
    let units = width.div_ceil(across);
    let restart_units = find(RESTART_INTERVAL).and_then(|interval| interval.be::<2>(0)).unwrap_or(0) as usize;
    let bytes = jpeg.skip(scan.offset + scan.length - jpeg.offset)?.reader().bytes();
    let mut bits = Bits { bytes, byte: 0, left: 0 };
    let mut canvas = Canvas::new(width, height, longer_side)?;
    for row in 0..height.div_ceil(down) {
        for unit in row * units..(row + 1) * units {
            if unit > 0 && unit.is_multiple_of(restart_units) {
                bits.restart()?;
                channels.iter_mut().for_each(|channel| channel.steps = 0);
            }
            channels.iter_mut().try_for_each(|channel| channel.read_unit(&mut bits))?;
        }
        for y in 0..down {
            let mean = |channel: &Channel, x: usize| {
                let line = x / across * channel.down + y * channel.down / down;
                channel.means[line * channel.across + x % across * channel.across / across]
            };
            canvas.paint(
                row * down + y,
                (0..width).map(|x| (x, rgb(channels.each_ref().map(|channel| mean(channel, x))))),
            );
        }
        channels.iter_mut().for_each(|channel| channel.means.clear());
    }
    Some(canvas)
}

/// `None` unless the picture has three channels and the scan has the means of all of them.
fn channels(jpeg: Span, frame: Span, scan: Span) -> Option<[Channel; 3]> {
    let ([3], [3, .., 0, 0, dropped_bits @ 0..=2]) = (frame.array(5)?, scan.array::<10>(0)?) else {
        return None;
    };
    let (mut codes, mut step_sizes) = (BTreeMap::new(), BTreeMap::new());
    for (kind, mut rest) in
        segments(jpeg).filter(|(kind, _)| [CODE_TABLES, QUANTISATION_TABLES].contains(kind))
    {
        while let Some([id]) = rest.array(0) {
            let length = if kind == CODE_TABLES {
                let length = CODE_BITS_MAX as u64
                    + rest.array::<CODE_BITS_MAX>(1)?.into_iter().map(u64::from).sum::<u64>();
                codes.insert(id, rest.part(1, length)?);
                length
            } else {
                let (first, length) = if id < 16 { (rest.be::<1>(1)?, 64) } else { (rest.be::<2>(1)?, 128) };
                step_sizes.insert(id & 15, first);
                length
            };
            rest = rest.skip(1 + length)?;
        }
    }
    let channel = |index: u64| {
        let ([id, blocks, step_table], [scanned_id, code_table]) =
            (frame.array(6 + 3 * index)?, scan.array(1 + 2 * index)?);
        let (across @ 1..=4, down @ 1..=4) = (usize::from(blocks >> 4), usize::from(blocks & 15)) else {
            return None;
        };
        let levels_per_step = (step_sizes.get(&step_table)? << dropped_bits) as f32 / 8.0;
        let codes = codes.get(&(code_table >> 4))?.bytes()?;
        (id == scanned_id).then_some(Channel {
            across,
            down,
            codes,
            levels_per_step,
            steps: 0,
            means: Vec::new(),
        })
    };
    Some([channel(0)?, channel(1)?, channel(2)?])
}

impl Channel {
    fn read_unit(&mut self, bits: &mut Bits) -> Option<()> {
        for _ in 0..self.across * self.down {
            let length = bits.symbol(&self.codes).filter(|length| usize::from(*length) <= CODE_BITS_MAX)?;
            let value = (0..length).try_fold(0, |value, _| Some(value << 1 | i32::from(bits.bit()?)))?;
            // The lower half of the values stands for the negative changes.
            let change = if 2 * value < 1 << length { value + 1 - (1 << length) } else { value };
            self.steps = self.steps.checked_add(change)?;
            self.means.push(self.steps as f32 * self.levels_per_step);
        }
        Some(())
    }
}

fn rgb([luma, blue, red]: [f32; 3]) -> Rgb {
    [1.402 * red, -0.344 * blue - 0.714 * red, 1.772 * blue].map(|tint| (128.5 + luma + tint) as u8)
}

struct Bits<'a> {
    bytes: Bytes<BufReader<Cursor<'a>>>,
    byte: u8,
    left: u8,
}

impl Bits<'_> {
    fn next_byte(&mut self) -> Option<u8> {
        self.bytes.next()?.ok()
    }

    fn bit(&mut self) -> Option<u8> {
        if self.left == 0 {
            (self.byte, self.left) = (self.next_byte()?, 8);
            // Without a zero after it, this is a marker, and the scan has ended early.
            if self.byte == 0xff && self.next_byte()? != 0 {
                return None;
            }
        }
        self.left -= 1;
        Some(self.byte >> self.left & 1)
    }

    /// Reads one Huffman code.
    fn symbol(&mut self, codes: &[u8]) -> Option<u8> {
        let (mut rank, mut meanings_at) = (0, CODE_BITS_MAX);
        for count in codes[..CODE_BITS_MAX].iter().copied().map(usize::from) {
            rank = rank << 1 | usize::from(self.bit()?);
            if rank < count {
                return codes.get(meanings_at + rank).copied();
            }
            (rank, meanings_at) = (rank - count, meanings_at + count);
        }
        None
    }

    fn restart(&mut self) -> Option<()> {
        self.left = 0;
        matches!([self.next_byte()?, self.next_byte()?], [0xff, 0xd0..=0xd7]).then_some(())
    }
}

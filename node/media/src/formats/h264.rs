//! Enough of H.264 to find a stream's headers and the size of its pictures.

use crate::formats::findings::size;

pub const SUPPLEMENT: u8 = 6;
pub const SEQUENCE_PARAMETERS: u8 = 7;

const UNITS_MAX: usize = 32;
const UNIT_BYTES_MAX: usize = 4096;
const HIGH_PROFILE: u64 = 100;

/// What follows each start of a unit of one kind, without the escape bytes.
pub fn units(stream: &[u8], kind: u8) -> impl Iterator<Item = Vec<u8>> {
    let starts = stream
        .windows(4)
        .enumerate()
        .filter(move |(_, start)| start[..3] == [0, 0, 1] && start[3] & 0x9f == kind);
    starts.take(UNITS_MAX).map(|(at, _)| {
        let triples = stream[at + 2..].windows(3).take(UNIT_BYTES_MAX);
        triples.filter(|triple| *triple != [0, 0, 3]).map(|triple| triple[2]).collect()
    })
}

pub fn picture_size(parameters: &[u8]) -> Option<(u32, u32)> {
    let mut bits = Bits { bytes: parameters, at: 0 };
    let profile = bits.fixed(24)? >> 16;
    let _id = bits.number()?;
    let chroma = if profile >= HIGH_PROFILE { chroma_format(&mut bits)? } else { 1 };
    skip_frame_order(&mut bits)?;
    let (blocks_across, blocks_down) = (bits.number()? + 1, bits.number()? + 1);
    let fields = if bits.flag()? { 1 } else { 2 };
    // One flag about prediction, and one more if there are two fields.
    bits.fixed(fields)?;
    let (crop_across, crop_down) = if bits.flag()? {
        (bits.number()? + bits.number()?, bits.number()? + bits.number()?)
    } else {
        (0, 0)
    };
    let (step_across, step_down) = *[(1, 1), (2, 2), (2, 1), (1, 1)].get(chroma as usize)?;
    let height = (blocks_down * 16).checked_sub(crop_down * step_down)? * fields;
    size((blocks_across * 16).checked_sub(crop_across * step_across), Some(height))
}

/// Also skips the bit depths and the scaling lists.
fn chroma_format(bits: &mut Bits) -> Option<u64> {
    let chroma = bits.number()?;
    let _separate_planes = chroma == 3 && bits.flag()?;
    let (_luma_depth, _chroma_depth, _lossless) = (bits.number()?, bits.number()?, bits.flag()?);
    if bits.flag()? {
        for list in 0..if chroma == 3 { 12 } else { 8 } {
            if bits.flag()? {
                skip_scaling_list(bits, if list < 6 { 16 } else { 64 })?;
            }
        }
    }
    Some(chroma)
}

fn skip_scaling_list(bits: &mut Bits, length: usize) -> Option<()> {
    let mut scale = 8u8;
    for _ in 0..length {
        let code = bits.number()?;
        let change = code.div_ceil(2) as u8;
        scale = if code % 2 == 1 { scale.wrapping_add(change) } else { scale.wrapping_sub(change) };
        if scale == 0 {
            break;
        }
    }
    Some(())
}

fn skip_frame_order(bits: &mut Bits) -> Option<()> {
    let _counter_bits = bits.number()?;
    let further_numbers = match bits.number()? {
        0 => 1,
        1 => {
            let _offsets = (bits.flag()?, bits.number()?, bits.number()?);
            bits.number()?
        }
        _ => 0,
    };
    for _ in 0..further_numbers {
        bits.number()?;
    }
    let (_references, _gaps) = (bits.number()?, bits.flag()?);
    Some(())
}

struct Bits<'a> {
    bytes: &'a [u8],
    at: usize,
}

impl Bits<'_> {
    fn flag(&mut self) -> Option<bool> {
        let bit = self.bytes.get(self.at / 8)? & (0x80 >> (self.at % 8));
        self.at += 1;
        Some(bit != 0)
    }

    fn fixed(&mut self, count: u64) -> Option<u64> {
        (0..count).try_fold(0, |number, _| Some(number << 1 | u64::from(self.flag()?)))
    }

    /// An exponential Golomb code.
    fn number(&mut self) -> Option<u64> {
        let zeros = (0..32).find(|_| self.flag() == Some(true))?;
        Some((1 << zeros) - 1 + self.fixed(zeros)?)
    }
}

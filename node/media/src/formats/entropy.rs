//! Counts the coded blocks of a JPEG that has no end marker. Some phones, such as Sony's Xperia, stop a few
//! bytes early: their photos lack the marker and part of the last unit, which is the bottom right corner.

use super::jpeg::{START_OF_SCAN, segments};
use crate::span::Span;

const END_MARKER: [u8; 2] = [0xff, 0xd9];
const HUFFMAN_TABLES: u8 = 0xc4;
const RESTART_INTERVAL: u8 = 0xdd;
const CODE_BITS_MAX: usize = 16;

/// The code length and symbol for every 16-bit prefix.
type Table = Vec<(u8, u8)>;

/// Succeeds if a sequential JPEG lacks its end marker and still codes the picture up to its last unit.
pub fn whole_without_end_marker(file: Span) -> Option<()> {
    if file.array(file.length.checked_sub(2)?)? == END_MARKER {
        return None;
    }
    let find = |wanted: &[u8]| segments(file).find(|(kind, _)| wanted.contains(kind)).map(|(_, body)| body);
    let scan = find(&[START_OF_SCAN])?;
    let data = file.skip(scan.offset + scan.length - file.offset)?.bytes()?;
    let (restarts, bits) = last_interval(&data)?;
    let (units, blocks) = layout(find(&[0xc0, 0xc1])?, scan)?;
    let interval = find(&[RESTART_INTERVAL]).and_then(|body| body.be::<2>(0)).unwrap_or(0);
    let tables = tables(file)?;
    let mut at = 0;
    for _ in 0..units.checked_sub(restarts * interval + 1)? {
        for selector in &blocks {
            let dc = tables.get(usize::from(selector >> 4))?;
            let ac = tables.get(4 + usize::from(selector & 15))?;
            at = skip_block(&bits, at, dc, ac)?;
        }
    }
    Some(())
}

/// The number of restart markers, and the unstuffed bytes after the last. Fails at any other marker.
fn last_interval(data: &[u8]) -> Option<(u64, Vec<u8>)> {
    let mut restarts = 0;
    let mut bits = Vec::new();
    let mut parts = data.split(|byte| *byte == 0xff);
    bits.extend_from_slice(parts.next()?);
    for part in parts {
        match part.split_first() {
            Some((0, rest)) => {
                bits.push(0xff);
                bits.extend_from_slice(rest);
            }
            Some((0xd0..=0xd7, rest)) => {
                restarts += 1;
                bits = rest.to_vec();
            }
            Some(_) => return None,
            None => {}
        }
    }
    Some((restarts, bits))
}

/// The number of minimum coded units, and the table selector for each block of one. The scan must have all components.
fn layout(frame: Span, scan: Span) -> Option<(u64, Vec<u8>)> {
    let components = frame.be::<1>(5)?;
    if scan.be::<1>(0)? != components {
        return None;
    }
    let mut blocks = Vec::new();
    let mut unit_width = 8;
    let mut unit_height = 8;
    for component in 0..components {
        let sampling = if components == 1 { 0x11 } else { frame.be::<1>(7 + 3 * component)? };
        let [selector] = scan.array(2 + 2 * component)?;
        unit_width = unit_width.max(8 * (sampling >> 4));
        unit_height = unit_height.max(8 * (sampling & 15));
        blocks.extend(std::iter::repeat_n(selector, ((sampling >> 4) * (sampling & 15)) as usize));
    }
    let units = frame.be::<2>(3)?.div_ceil(unit_width) * frame.be::<2>(1)?.div_ceil(unit_height);
    (units > 0 && !blocks.is_empty()).then_some((units, blocks))
}

/// Four DC tables, then four AC tables.
fn tables(file: Span) -> Option<[Table; 8]> {
    let mut tables: [Table; 8] = Default::default();
    for (_, body) in segments(file).filter(|(kind, _)| *kind == HUFFMAN_TABLES) {
        let body = body.bytes()?;
        let mut bytes = body.iter().copied();
        while let Some(id) = bytes.next() {
            let counts: Vec<u8> = bytes.by_ref().take(CODE_BITS_MAX).collect();
            let table = tables.get_mut(usize::from((id >> 4) * 4 + (id & 15)))?;
            table.clear();
            for (length, count) in (1..).zip(counts) {
                for _ in 0..count {
                    let end = table.len() + (1 << (CODE_BITS_MAX - usize::from(length)));
                    table.resize(end.min(1 << CODE_BITS_MAX), (length, bytes.next()?));
                }
            }
        }
    }
    Some(tables)
}

/// Returns the bit position after the block that starts at `at`.
fn skip_block(bits: &[u8], mut at: usize, dc: &Table, ac: &Table) -> Option<usize> {
    let mut coefficient = 0;
    while coefficient < 64 {
        let byte = |offset: usize| usize::from(bits.get(at / 8 + offset).copied().unwrap_or(0));
        let prefix = ((byte(0) << 16 | byte(1) << 8 | byte(2)) >> (8 - at % 8)) & 0xffff;
        let table = if coefficient == 0 { dc } else { ac };
        let (length, symbol) = *table.get(prefix)?;
        at += usize::from(length + (symbol & 15));
        if coefficient > 0 && symbol == 0 {
            break;
        }
        coefficient += (symbol >> 4) + 1;
    }
    (at <= 8 * bits.len()).then_some(at)
}

#[cfg(test)]
mod tests {
    use crate::Want;
    use crate::fuzzing::examine;

    #[test]
    fn only_the_end_marker_and_the_last_unit_may_be_missing() {
        let pixels: Vec<u8> = (0..3 * 50 * 35_u32).map(|at| (at * at / 7) as u8).collect();
        let mut encoder = mozjpeg::Compress::new(mozjpeg::ColorSpace::JCS_RGB);
        encoder.set_fastest_defaults();
        encoder.set_size(50, 35);
        let mut encoder = encoder.start_compress(Vec::new()).unwrap();
        encoder.write_scanlines(&pixels).unwrap();
        let jpeg = encoder.finish().unwrap();
        let is_whole = |lost: usize| examine(&jpeg[..jpeg.len() - lost], Want::Facts).is_whole_without_end;
        assert!(is_whole(2) && is_whole(4));
        assert!(![0, jpeg.len() / 4, jpeg.len() / 2].into_iter().any(is_whole));
    }
}

//! The nested boxes that MP4, MOV, CR3, HEIC and AVIF are made of.

use std::iter;

use super::{cr3, heif, movie};
use crate::formats::findings::Findings;
use crate::span::Span;

/// Within one parent.
const BOXES_MAX: usize = 256;

pub fn read<'a>(file: Span<'a>, found: &mut Findings<'a>) -> Option<()> {
    heif::read(file, found).or_else(|| {
        cr3::read(file, found);
        movie::read(file, found)
    })
}

/// Names and bodies. The last body may be cut off.
pub fn children<'a>(parent: Span<'a>) -> impl Iterator<Item = ([u8; 4], Span<'a>)> {
    let mut rest = Some(parent);
    let next = move || {
        let here = rest?;
        let (header, length) = match here.be::<4>(0)? {
            0 => (8, here.length),
            1 => (16, here.be::<8>(8)?),
            length => (8, length),
        };
        rest = here.skip(length);
        Some((here.array(4)?, here.head(length).skip(header)?))
    };
    iter::from_fn(next).take(BOXES_MAX)
}

pub fn all<'a>(parent: Span<'a>, name: &[u8; 4]) -> impl Iterator<Item = Span<'a>> {
    children(parent).filter(move |(other, _)| other == name).map(|(_, body)| body)
}

pub fn find<'a>(parent: Span<'a>, path: &[&[u8; 4]]) -> Option<Span<'a>> {
    path.iter().try_fold(parent, |parent, name| all(parent, name).next())
}

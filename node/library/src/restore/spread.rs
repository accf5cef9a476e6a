//! A roll's plaintext, cut and handed to the files that it belongs to.

use bytes::Bytes;

use super::passes::{Job, Piece};
use super::writer::Writer;

/// Spreads a roll's plaintext to the files that it belongs to.
pub struct Spread {
    /// By where they begin.
    pieces: Vec<Piece>,
    /// Bytes that each piece was given.
    given: Vec<u64>,
    /// Pieces before this one are complete.
    from: usize,
}

impl Spread {
    /// Nothing is given yet.
    pub(super) fn new(pieces: Vec<Piece>) -> Self {
        Self { given: vec![0; pieces.len()], pieces, from: 0 }
    }

    pub(super) fn has_given_any(&self) -> bool {
        self.given.iter().any(|bytes| *bytes > 0)
    }

    /// Notes in `jobs` what each was given.
    pub(super) fn advance(&self, jobs: &mut [Job]) {
        for (piece, given) in self.pieces.iter().zip(&self.given) {
            jobs[piece.job].advance(*given);
        }
    }

    /// The jobs that have not got all of their pieces.
    pub(super) fn incomplete(&self) -> impl Iterator<Item = usize> {
        let pieces = self.pieces.iter().zip(&self.given);
        pieces
            .filter(|(piece, given)| **given < piece.plain.end - piece.plain.start)
            .map(|(piece, _)| piece.job)
    }

    /// See [`Self::give`].
    pub(super) fn write(&mut self, offset: u64, bytes: &[u8], writer: &Writer) -> bool {
        self.give(offset, bytes, |job, cut| writer.bytes(job, Bytes::copy_from_slice(cut)))
    }

    /// Hands on what of these bytes belongs to files; `false` when nothing more can be written.
    pub(super) fn give(
        &mut self,
        offset: u64,
        bytes: &[u8],
        mut take: impl FnMut(usize, &[u8]) -> bool,
    ) -> bool {
        let end = offset + bytes.len() as u64;
        for (piece, given) in self.pieces.iter().zip(&mut self.given).skip(self.from) {
            if piece.plain.start >= end {
                break;
            }
            let (start, stop) = ((piece.plain.start + *given).max(offset), piece.plain.end.min(end));
            if start >= stop {
                continue;
            }
            let cut = &bytes[(start - offset) as usize..(stop - offset) as usize];
            if !take(piece.job, cut) {
                return false;
            }
            *given += stop - start;
        }
        let complete = |at: usize| self.given[at] == self.pieces[at].plain.end - self.pieces[at].plain.start;
        while self.from < self.pieces.len() && complete(self.from) {
            self.from += 1;
        }
        true
    }
}

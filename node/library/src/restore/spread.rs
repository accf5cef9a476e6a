//! A roll's plaintext, cut and handed to the files that it belongs to.

use super::passes::Piece;

/// Spreads a roll's plaintext to the files that it belongs to.
pub struct Spread {
    /// By where they begin.
    pub(super) pieces: Vec<Piece>,
    /// Bytes that each piece was given.
    pub(super) given: Vec<u64>,
    /// Pieces before this one are complete.
    from: usize,
}

impl Spread {
    /// Nothing is given yet.
    pub(super) fn new(pieces: Vec<Piece>) -> Self {
        Self { given: vec![0; pieces.len()], pieces, from: 0 }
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

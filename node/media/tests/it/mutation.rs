//! Damages every sample in many ways. The seed is fixed, so a failure repeats.

use std::fs;

use rand_chacha::ChaCha8Rng;
use rand_core::{Rng, SeedableRng};

use crate::samples;
use crate::support::assert_child_survives;

const MUTANTS_PER_SAMPLE: usize = 500;

fn mutate(mut bytes: Vec<u8>, random: &mut ChaCha8Rng) -> Vec<u8> {
    let mut below = |bound: usize| random.next_u32() as usize % bound;
    for _ in 0..=below(6) {
        let at = below(bytes.len());
        let end = bytes.len().min(at + 1 + below(8));
        match below(16) {
            0 => bytes.truncate(end),
            1..=2 => bytes[at..end].fill(0),
            3..=4 => bytes[at..end].fill(0xff),
            5..=6 => bytes.copy_within(at..end, below(at + 1)),
            7..=11 => bytes[at] ^= 1 << below(8),
            _ => bytes[at] = below(256) as u8,
        }
    }
    bytes
}

#[test]
fn no_damage_makes_a_parser_panic() {
    let mut random = ChaCha8Rng::seed_from_u64(1);
    for (name, sample) in samples::all() {
        println!("{name}");
        let folder = tempfile::tempdir().unwrap();
        let paths: Vec<_> =
            (0..MUTANTS_PER_SAMPLE).map(|number| folder.path().join(number.to_string())).collect();
        for path in &paths {
            fs::write(path, mutate(sample.clone(), &mut random)).unwrap();
        }
        assert_child_survives(&paths);
    }
}

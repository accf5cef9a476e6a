//! Multiplies slices in the field, with vector instructions where this processor has them.
//!
//! The C part of `reed-solomon-erasure` is compiled for Haswell on x86-64 and does not check for it. Every ARM64 processor has NEON.

use reed_solomon_erasure::galois_8::{MUL_TABLE, mul_slice, mul_slice_xor};

/// Sets `output` to `input` times `factor`, or adds that to it.
pub fn multiply(factor: u8, input: &[u8], output: &mut [u8], adds: bool) {
    match (has_vectors(), adds) {
        (true, false) => mul_slice(factor, input, output),
        (true, true) => mul_slice_xor(factor, input, output),
        (false, _) => multiply_by_table(factor, input, output, adds),
    }
}

fn multiply_by_table(factor: u8, input: &[u8], output: &mut [u8], adds: bool) {
    let (products, kept) = (&MUL_TABLE[usize::from(factor)], if adds { 0xff } else { 0 });
    for (output, input) in output.iter_mut().zip(input) {
        *output = (*output & kept) ^ products[usize::from(*input)];
    }
}

#[cfg(target_arch = "x86_64")]
fn has_vectors() -> bool {
    use std::arch::is_x86_feature_detected as has;
    has!("avx2") && has!("bmi1") && has!("bmi2") && has!("fma") && has!("lzcnt") && has!("movbe")
}

#[cfg(not(target_arch = "x86_64"))]
fn has_vectors() -> bool {
    true
}

#[cfg(test)]
mod tests {
    use reed_solomon_erasure::galois_8::mul;

    use super::*;

    #[test]
    fn both_kernels_give_every_product() {
        let input: Vec<u8> = (0..=255).chain(0..7).collect();
        for (factor, adds) in (0..=255).flat_map(|factor| [(factor, false), (factor, true)]) {
            let expected: Vec<u8> =
                input.iter().map(|byte| mul(factor, *byte) ^ if adds { 0x5a } else { 0 }).collect();
            for kernel in [multiply, multiply_by_table] {
                let mut output = vec![0x5a; input.len()];
                kernel(factor, &input, &mut output, adds);
                assert_eq!(output, expected);
            }
        }
    }
}

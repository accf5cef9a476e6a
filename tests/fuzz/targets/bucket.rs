//! Addresses, keys, and all that a bucket sends.
#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| safelight_bucket::fuzzing::parse(bytes));

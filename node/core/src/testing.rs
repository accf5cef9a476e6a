//! What the tests of several modules share.

use std::sync::OnceLock;

use ed25519_dalek::SigningKey;
use proptest::test_runner::{Config, RngAlgorithm};
use safelight_proto::id::NodeId;

/// Derived once: that costs as much as a signature, and tests name members millions of times.
fn derived(member: u8) -> &'static SigningKey {
    static KEYS: [OnceLock<SigningKey>; 256] = [const { OnceLock::new() }; 256];
    KEYS[usize::from(member)].get_or_init(|| SigningKey::from_bytes(&[member; 32]))
}

pub(crate) fn key(member: u8) -> SigningKey {
    derived(member).clone()
}

pub(crate) fn id(member: u8) -> NodeId {
    NodeId(derived(member).verifying_key().to_bytes())
}

/// For properties that draw many values: the default generator, unoptimised, takes longer than the code under test.
pub(crate) fn many_draws(cases: u32) -> Config {
    Config { rng_algorithm: RngAlgorithm::XorShift, ..Config::with_cases(cases) }
}

//! Invites, long and short. The input is read as text, and as the bytes of an invite whose checksum holds.
#![no_main]

use std::fmt::{Debug, Display};
use std::str::FromStr;

use data_encoding::BASE32_NOPAD;
use safelight_proto::invite::{Invite, ShortCode, ShortInvite};

fn round_trip<T: FromStr + Display + Debug + PartialEq>(text: &str) {
    if let Ok(value) = text.parse::<T>() {
        assert_eq!(value.to_string().parse::<T>().ok(), Some(value));
    }
}

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    let checksum = blake3::derive_key("safelight invite checksum v1", bytes);
    let sealed = format!("SAFELIGHT-{}", BASE32_NOPAD.encode(&[bytes, &checksum[..4]].concat()));
    for text in [&*String::from_utf8_lossy(bytes), &sealed] {
        round_trip::<Invite>(text);
        round_trip::<ShortInvite>(text);
        round_trip::<ShortCode>(text);
    }
});

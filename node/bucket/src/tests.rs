//! Whatever people paste or a bucket holds is read or refused, and what is accepted keeps its promises.

use proptest::prelude::*;
use safelight_proto::id::LibraryId;

use crate::access::{Address, Keys};
use crate::names::Name;
use crate::records;

proptest! {
    #![proptest_config(ProptestConfig::with_cases(4000))]

    #[test]
    fn an_address_reads_back_as_itself_and_is_encrypted_unless_private(
        text in r"(https?://)?(10\.0\.0\.1|\[::1\]|[a-c.]{0,4}(\.s3\.x\.amazonaws\.com|\.your-objectstorage\.com)?)(/photos|:9|/|\.|%2e|\PC){0,5}"
    ) {
        if let Ok(address) = text.parse::<Address>() {
            prop_assert!(address.url("").scheme() == "https" || address.is_private());
            prop_assert_eq!(address.to_string().parse::<Address>(), Ok(address));
        }
    }

    #[test]
    fn no_file_of_keys_shows_its_secret(text in r"(\[default\]|aws_access_key_id|aws_secret_access_key|=|hush|\n|\PC){0,14}") {
        let shown = format!("{:?}", text.parse::<Keys>());
        prop_assert!(!shown.contains("hush"));
    }

    #[test]
    fn an_object_has_one_spelling(key in r"(shards|trees|records)/[0-9a-f]{63}(a|A|\PC)?(\.shard)?") {
        prop_assert!(Name::parse(&key).is_none_or(|name| name.to_string() == key));
    }

    #[test]
    fn noise_has_no_records(length in 0..200u32, rest: Vec<u8>) {
        prop_assert!(records::split(LibraryId([1; 32]), &[&length.to_le_bytes(), &rest[..]].concat()).is_empty());
    }
}

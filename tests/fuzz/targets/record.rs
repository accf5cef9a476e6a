//! Records. The input is the signed claim, which is parsed as if its signature held.
#![no_main]

use std::sync::LazyLock;

use ed25519_dalek::SigningKey;
use prost::Message;
use safelight_proto::id::LibraryId;
use safelight_proto::record::{Body, Record};
use safelight_proto::schema;

/// The library of `proto/golden/records.txt`.
const LIBRARY: LibraryId = LibraryId([7; 32]);
static KEY: LazyLock<SigningKey> = LazyLock::new(|| SigningKey::from_bytes(&[9; 32]));

libfuzzer_sys::fuzz_target!(|claim: &[u8]| {
    drop(Record::parse(LIBRARY, claim));
    let unsigned = schema::Record { signed: claim.to_vec(), signature: Vec::new() }.encode_to_vec();
    assert!(Record::parse(LIBRARY, &unsigned).is_err());
    let Ok(record) = Record::trusted(&unsigned) else { return };
    record.key();
    let signed = Record::sign(LIBRARY, record.hlc, record.body, &KEY);
    assert_eq!(Record::trusted(&signed.bytes).as_ref(), Ok(&signed));
    if let Body::Adopt(_) = signed.body {
        // Reaches the check of the adopted records' own signatures.
        drop(Record::parse(LIBRARY, &signed.bytes));
    }
});

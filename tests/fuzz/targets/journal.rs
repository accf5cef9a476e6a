//! Pages of the journal.
#![no_main]

use safelight_proto::journal::Page;

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    let Ok(page) = Page::decode(bytes) else { return };
    assert_eq!(Page::decode(&page.encode()).as_ref(), Ok(&page));
});

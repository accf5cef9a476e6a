//! Catalogs. The input is the message, without the length in front of it.
#![no_main]

use safelight_proto::catalog::Catalog;
use safelight_proto::shard::StreamShape;

const SHAPE: StreamShape = StreamShape { data_bytes: 1 << 20, catalog_bytes: 4096 };

libfuzzer_sys::fuzz_target!(|message: &[u8]| {
    drop(Catalog::from_plain(message, SHAPE));
    let plain = [&(message.len() as u64).to_le_bytes(), message].concat();
    let Ok(catalog) = Catalog::from_plain(&plain, SHAPE) else { return };
    let written = catalog.to_plain(SHAPE.data_bytes).expect("a catalog that was read can be written");
    assert_eq!(Catalog::from_plain(&written, SHAPE).as_ref(), Ok(&catalog));
    assert_eq!(catalog.clone().without(&[0, 2].into()).shoot, catalog.shoot);
});

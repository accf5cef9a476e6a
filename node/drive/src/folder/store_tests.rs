//! What iroh-blobs does that this folder works around. A test that fails here after an update says that a detour may go.

use std::fs;
use std::path::{Path, PathBuf};

use iroh_blobs::Hash;
use iroh_blobs::protocol::ChunkRanges;
use iroh_blobs::store::fs::FsStore;
use iroh_blobs::store::fs::options::{InlineOptions, Options, PathOptions};

const LENGTH: usize = 300_000;

async fn open(root: &Path) -> Result<FsStore, String> {
    let mut options = Options::new(root);
    options.inline = InlineOptions::NO_INLINE;
    FsStore::load_with_opts(root.join("blobs.db"), options).await.map_err(|error| format!("{error:#}"))
}

fn photo() -> Vec<u8> {
    (0..LENGTH).map(|at| (at * 7 % 251) as u8).collect()
}

/// Enters a photo, then flips a bit of its file.
async fn damaged(root: &Path) -> (FsStore, Hash, PathBuf) {
    let store = open(root).await.expect("a new store");
    let hash = store.add_bytes(photo()).await.expect("stored").hash;
    store.sync_db().await.expect("committed");
    let file = PathOptions::new(root).data_path(&hash);
    let mut bytes = fs::read(&file).expect("a file of its own");
    bytes[200_000] ^= 1;
    fs::write(&file, bytes).expect("damaged");
    (store, hash, file)
}

#[tokio::test(flavor = "multi_thread")]
async fn its_reader_hands_out_damaged_bytes() {
    let temp = tempfile::tempdir().expect("temp");
    let (store, hash, _) = damaged(temp.path()).await;
    let read = store.export_ranges(hash, 0..LENGTH as u64).concatenate().await.expect("no error");
    assert!(read.len() == LENGTH && read != photo(), "it verifies what it reads now");
    store.shutdown().await.expect("closed");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_import_does_not_mend_what_is_damaged() {
    let (temp, other) = (tempfile::tempdir().expect("temp"), tempfile::tempdir().expect("temp"));
    let whole = open(other.path()).await.expect("a new store");
    let hash = whole.add_bytes(photo()).await.expect("stored").hash;
    let stream = whole.export_bao(hash, ChunkRanges::all()).bao_to_vec().await.expect("encoded");
    let (store, hash, file) = damaged(temp.path()).await;
    store.import_bao_bytes(hash, ChunkRanges::all(), stream).await.expect("no error");
    store.sync_db().await.expect("committed");
    assert!(fs::read(file).expect("there") != photo(), "an import mends now");
    store.shutdown().await.expect("closed");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_database_whose_making_broke_off_does_not_open() {
    let temp = tempfile::tempdir().expect("temp");
    let database = fs::File::create(temp.path().join("blobs.db")).expect("made");
    // As redb leaves it when the power goes: room, and no header yet.
    database.set_len(1 << 20).expect("room");
    assert!(open(temp.path()).await.is_err(), "it starts over by itself now");
}

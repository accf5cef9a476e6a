//! What every kind of volume promises, played on a folder and on buckets. And what an idle bucket costs.

use std::path::Path;
use std::sync::Arc;

use safelight_bucket::marker::{FORMAT, Marker, Terms};
use safelight_bucket::{Bucket, PART_BYTES};
use safelight_drive::{FsVolume, GROUP, Groups, VolumeSpec, check_proof};
use safelight_engine::workers::bucket::{MARKER_INTERVAL, SURVEYS_PER_PERIOD};
use safelight_proto::id::{Hash, LibraryId, NodeId, VolumeId};
use safelight_proto::vocabulary::Site;
use safelight_store::{Identity, Store};

use super::server::{Server, client};
use crate::support::photos::noise;

const LIBRARY: LibraryId = LibraryId([1; 32]);
const CAPACITY: u64 = 20 << 20;

/// A shard on another member's drive.
struct Source {
    volume: FsVolume,
    hash: Hash,
    len: u64,
    /// What happens to a stream on its way.
    spoil: fn(&mut Vec<u8>),
}

impl Source {
    async fn new(volume: &FsVolume, len: u64) -> Self {
        let (bytes, mut draft) = (noise(len, 0, len as usize), volume.draft(len).unwrap());
        draft.write_all(&bytes).unwrap();
        volume.finish(vec![(draft, Hash::of(&bytes))]).await.remove(0).unwrap();
        Self { volume: volume.clone(), hash: Hash::of(&bytes), len, spoil: |_| () }
    }

    async fn stream(&self, groups: Groups) -> std::io::Cursor<Vec<u8>> {
        let mut stream = self.volume.stream(self.hash, &groups).await.unwrap();
        (self.spoil)(&mut stream);
        std::io::Cursor::new(stream)
    }
}

trait Volume: Sized {
    async fn take(&self, source: &Source) -> bool;
    async fn stream(&self, hash: Hash, groups: &Groups) -> Option<Vec<u8>>;
    async fn proof(&self, hash: Hash, groups: &Groups) -> Option<Vec<u8>>;
    async fn find(&self, source: &Source) -> bool;
    async fn delete(&self, hash: Hash);
    /// Opens it with no memory of what it holds.
    async fn on_another_computer(self, home: &Path) -> Self;
}

impl Volume for FsVolume {
    async fn take(&self, source: &Source) -> bool {
        let Ok(groups) = self.missing(source.hash, source.len).await else { return false };
        self.receive(source.hash, source.len, &groups, &mut source.stream(groups.clone()).await).await.is_ok()
    }

    async fn stream(&self, hash: Hash, groups: &Groups) -> Option<Vec<u8>> {
        let mut stream = Vec::new();
        self.send(hash, groups, &mut stream).await.ok().map(|_| stream)
    }

    async fn proof(&self, hash: Hash, groups: &Groups) -> Option<Vec<u8>> {
        self.prove(hash, groups).await.ok()
    }

    async fn find(&self, source: &Source) -> bool {
        self.adopt(source.hash).await.is_ok()
    }

    async fn delete(&self, hash: Hash) {
        self.remove(hash).await.unwrap();
    }

    async fn on_another_computer(self, _home: &Path) -> Self {
        let (dir, id) = (self.dir().to_owned(), self.id());
        Arc::new(self).let_go().await;
        // A child that another test is starting may have the lock file open for a moment.
        std::fs::remove_file(dir.join("safelight/lock")).unwrap();
        Self::open(&dir, id, LIBRARY, &[]).await.unwrap().0
    }
}

impl Volume for Arc<Bucket> {
    async fn take(&self, source: &Source) -> bool {
        let Ok(upload) =
            self.upload(source.hash, source.len, safelight_proto::vocabulary::Urgency::New).await
        else {
            return false;
        };
        upload.receive(|groups| async { Ok(source.stream(groups).await) }).await.is_ok()
    }

    async fn stream(&self, hash: Hash, groups: &Groups) -> Option<Vec<u8>> {
        let mut stream = Vec::new();
        self.send(hash, groups, &mut stream).await.ok().map(|()| stream)
    }

    async fn proof(&self, hash: Hash, groups: &Groups) -> Option<Vec<u8>> {
        self.prove(hash, groups).await.ok()
    }

    async fn find(&self, source: &Source) -> bool {
        self.adopt(source.hash, source.len, true).await.unwrap()
    }

    async fn delete(&self, hash: Hash) {
        self.release(hash);
        self.sweep().await.unwrap();
    }

    async fn on_another_computer(self, home: &Path) -> Self {
        bucket(&self.client.access().address.to_string(), home).await
    }
}

async fn folder(dir: &Path, capacity: Option<u64>) -> FsVolume {
    FsVolume::create(dir, VolumeSpec { library: LIBRARY, media: None, capacity, site: None }).await.unwrap()
}

async fn bucket(address: &str, home: &Path) -> Arc<Bucket> {
    let (node, name, database) = (NodeId([2; 32]), "cloud".to_owned(), home.join("node.redb"));
    let identity = Identity {
        secret: [3; 32],
        library: LIBRARY,
        reading_key: None,
        name: name.clone(),
        site: Site::new(&name).unwrap(),
        hints: vec![],
    };
    std::fs::create_dir(home).unwrap();
    Store::create(&database, &identity, &[], &[]).unwrap();
    let marker = Marker {
        format: FORMAT,
        library: LIBRARY,
        volume: VolumeId([4; 16]),
        node,
        replaces: node,
        site: name.clone(),
        name,
        ignored: None,
        terms: Terms::new(CAPACITY),
    };
    let bucket = Bucket::load(
        client(address, None),
        marker,
        Arc::new(Store::open(&database).unwrap()),
        home.join("uploads"),
    )
    .unwrap();
    bucket.survey().await.unwrap();
    Arc::new(bucket)
}

async fn contract(volume: impl Volume, scratch: &Path) {
    let (drive, first) = (folder(&scratch.join("source"), None).await, Groups::range(0..1));
    let mut sources = Vec::new();
    for len in [1, GROUP + 1, 8 * GROUP, 8 * GROUP + 1, PART_BYTES + 1] {
        let source = Source::new(&drive, len).await;
        let spoilers: [fn(&mut Vec<u8>); 2] =
            [|stream| stream.truncate(stream.len() / 2), |stream| *stream.last_mut().unwrap() ^= 1];
        for spoil in spoilers {
            assert!(
                !volume.take(&Source { spoil, volume: drive.clone(), ..source }).await,
                "a bad stream is refused"
            );
            assert!(!volume.find(&source).await && volume.proof(source.hash, &first).await.is_none());
        }
        assert!(volume.take(&source).await, "{len} bytes");
        let some = Groups::from_indexes([0, 7, 8, 500, (len - 1) / GROUP]);
        assert!(check_proof(source.hash, len, &some, &volume.proof(source.hash, &some).await.unwrap()));
        sources.push(source);
    }
    let (volume, extra) =
        (volume.on_another_computer(&scratch.join("second")).await, Source::new(&drive, 5 << 20).await);
    for source in &sources {
        let all = Groups::all(source.len);
        assert!(
            volume.stream(source.hash, &all).await.is_none() && volume.find(source).await,
            "it is held once it was adopted"
        );
        assert!(volume.stream(source.hash, &all).await == drive.stream(source.hash, &all).await);
    }
    let large = sources.pop().unwrap();
    assert!(volume.proof(large.hash, &Groups::range(0..65)).await.is_none(), "proofs are bounded");
    assert!(!volume.take(&extra).await, "the capacity holds");
    volume.delete(large.hash).await;
    assert!(volume.take(&extra).await, "its room is free");
    assert!(
        !volume.on_another_computer(&scratch.join("third")).await.find(&large).await,
        "it is gone for good"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_folder_keeps_it() {
    let scratch = tempfile::tempdir().unwrap();
    contract(folder(&scratch.path().join("first"), Some(CAPACITY)).await, scratch.path()).await;
}

#[test]
fn buckets_keep_it_with_and_without_versions() {
    let Some(server) = Server::start() else { return };
    for name in ["photos/folder", "plain"] {
        let scratch = tempfile::tempdir().unwrap();
        server.runtime.block_on(async {
            contract(
                bucket(&server.direct_address(name), &scratch.path().join("first")).await,
                scratch.path(),
            )
            .await
        });
    }
}

#[test]
fn upkeep_aborts_an_abandoned_shard_and_spares_a_probe_under_way() {
    let (Some(server), scratch) = (Server::start(), tempfile::tempdir().unwrap()) else { return };
    server.runtime.block_on(async {
        let bucket = bucket(&server.address("photos"), &scratch.path().join("home")).await;
        let hash = Hash::of(b"any");
        let probe = format!("probes/{hash}");
        bucket.client.begin_upload(&format!("shards/{hash}.shard"), 0).await.unwrap();
        let upload = bucket.client.begin_upload(&probe, 0).await.unwrap();
        bucket.end_abandoned_uploads().await.unwrap();
        assert_eq!(bucket.client.uploads().await.unwrap(), [(probe, upload)]);
    });
}

/// Counts the requests of each job for one shard, and scales them to ten years of work, at the prices of AWS S3 Standard.
#[test]
fn an_idle_library_of_4_tb_costs_under_a_dollar_a_month_in_requests() {
    const ROLLS: f64 = 11_000.0;
    const DAYS: f64 = 31.0;
    // A catalog beside each shard and tree, and all the batches of records that there may be.
    const OBJECTS: f64 = 3.0 * ROLLS + 1000.0;
    let (Some(server), scratch) = (Server::start(), tempfile::tempdir().unwrap()) else { return };
    let spent = || {
        let reads = server.proxy.asked("GET /photos/");
        reads as f64 * 0.4e-6 + (server.proxy.asked("") - reads) as f64 * 5e-6
    };
    server.runtime.block_on(async {
        let bucket = bucket(&server.address("photos"), &scratch.path().join("home")).await;
        let source = Source::new(&folder(&scratch.path().join("source"), None).await, 2 << 20).await;
        assert!(bucket.take(&source).await);
        let mut before = spent();
        let mut times = |count: f64| count * (spent() - std::mem::replace(&mut before, spent()));
        bucket.is_unchanged().await.unwrap();
        let glances = times(DAYS * 86_400.0 / MARKER_INTERVAL.as_secs_f64());
        bucket.survey().await.unwrap();
        bucket.end_abandoned_uploads().await.unwrap();
        let listings = times(f64::from(SURVEYS_PER_PERIOD + 1) * OBJECTS / 1000.0);
        bucket.prove(source.hash, &Groups::from_indexes([0, 30, 60, 90])).await.unwrap();
        let audits = times(ROLLS * DAYS / 7.0);
        bucket.sample(true).await.unwrap();
        // At worst a month's samples are all the small objects.
        let samples = times(OBJECTS);
        bucket.set_marker(Marker {
            terms: Terms { lock_ms: 90 * 86_400_000, ..bucket.terms() },
            ..bucket.marker()
        });
        for _ in 0..2 {
            bucket.renew_locks().await.unwrap();
        }
        let locks = times(OBJECTS / 3.0 * DAYS / 30.0);
        let dollars = [glances, listings, audits, samples, locks];
        eprintln!("dollars a month for glances, listings, audits, samples and locks: {dollars:.3?}");
        assert!(dollars.iter().all(|job| *job > 0.0) && dollars.iter().sum::<f64>() < 1.0);
    });
}

//! Whole ingests on a real node with real volumes; what was stored is decoded again from its shards.

mod large;

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;
#[cfg(target_os = "linux")]
use std::{ffi::OsStr, os::unix::ffi::OsStrExt};

use ed25519_dalek::SigningKey;
use safelight_common::{Exit, Failure, Reporter, Reports, Verdict, wall_millis};
use safelight_core::event::{Event, Token};
use safelight_core::restore::RollReader;
use safelight_core::seal::{Opener, RecoveryPhrase, WrappedKey};
use safelight_engine::provision::init::found_library;
use safelight_engine::provision::make::NodePlan;
use safelight_engine::startup::Running;
use safelight_engine::workers::drives;
use safelight_platform::fs::file::PositionedIo;
use safelight_proto::catalog::{Catalog, Entry};
use safelight_proto::id::{Hash, NodeId, RollId, ShootId, VolumeId};
use safelight_proto::limit::SHOOT_NAME_MAX;
use safelight_proto::record::{Admit, Body, Hlc, Holding, Layout, Record, Roll, RuleInfo, VolumeInfo};
use safelight_proto::shard::{Geometry, StreamShape, unit_offset};
use safelight_proto::vocabulary::{Media, Role, Rule, Site};
use safelight_store::home::Home;

use super::document::IngestDoc;
use super::reading::BetweenReads;
use super::{Ingest, Settings, Wait, ingest, ingest_with};
use crate::context::Library;
use crate::restore::tests::start;
use crate::shoots::all_shoots;

const MIB: usize = 1024 * 1024;

/// A founded node that runs, and a card.
struct Lab {
    dir: tempfile::TempDir,
    _node: Running,
    library: Arc<Library>,
    phrase: RecoveryPhrase,
}

impl Lab {
    /// A node with volumes such as `ssd` or `hdd,capacity=3MB`.
    async fn with(volumes: &[&str]) -> Self {
        let dir = tempfile::tempdir().expect("a folder");
        let site = Site::new("studio").expect("a name");
        let typed: Vec<String> = (0..)
            .zip(volumes)
            .map(|(at, volume): (u32, _)| format!("{}/volume{at},media={volume}", dir.path().display()))
            .collect();
        let plan = NodePlan::parse("mac", &site, &typed).expect("a plan");
        let phrase = RecoveryPhrase::from_entropy([7; 32]);
        let home = dir.path().join("home");
        found_library(&home, &plan, &phrase).await.expect("founded");
        let home = Home::open(&home).expect("made");
        let (node, library) = start(&home, true).await;
        drives::check_drives(&node.engine).await.expect("tells its volumes");
        fs::create_dir(dir.path().join("card")).expect("a card");
        Self { dir, _node: node, library, phrase }
    }

    fn library(&self) -> &Arc<Library> {
        &self.library
    }

    fn card(&self) -> PathBuf {
        self.dir.path().join("card")
    }

    /// Puts a file on the card.
    fn put(&self, name: impl AsRef<Path>, bytes: &[u8]) -> PathBuf {
        let path = self.card().join(name);
        fs::create_dir_all(path.parent().expect("below the card")).expect("a folder");
        fs::write(&path, bytes).expect("written");
        path
    }

    async fn run(&self, shoot: &str, settings: Settings) -> (Exit, IngestDoc) {
        let (reporter, _reports) = Reporter::new(Duration::from_secs(5));
        self.run_as(shoot, settings, &reporter).await.expect("an outcome")
    }

    async fn run_as(
        &self,
        shoot: &str,
        settings: Settings,
        reporter: &Reporter,
    ) -> Result<(Exit, IngestDoc), Failure> {
        let request = Ingest {
            paths: vec![self.card().into()],
            shoot: shoot.into(),
            wait: Wait::Stored,
            ..Ingest::default()
        };
        let outcome = ingest_with(self.library(), request, reporter, settings).await?;
        Ok((outcome.exit, outcome.document))
    }

    async fn rolls(&self) -> Vec<Roll> {
        let all =
            |node: &safelight_core::node::Node| node.manifest().rolls().map(|(r, _)| r.clone()).collect();
        self.library().engine.core.ask(all).await.expect("runs")
    }

    fn catalog(&self, roll: &Roll) -> Catalog {
        let library = self.library();
        library
            .engine
            .catalogs
            .catalog(library.engine.library_id, roll, library.engine.reading_key.as_ref().expect("a studio"))
            .expect("opens")
    }

    /// Every entry of every roll of a shoot, with the bytes that its extents give.
    async fn stored(&self, shoot: &str) -> BTreeMap<Vec<u8>, Vec<u8>> {
        let mut files = BTreeMap::new();
        for roll in self.rolls().await {
            let catalog = self.catalog(&roll);
            assert_eq!(roll.files, catalog.entries.len() as u64);
            assert_eq!(roll.references, catalog.references().into_iter().collect());
            for entry in catalog.entries.iter().filter(|_| catalog.shoot_name == shoot) {
                let bytes = self.bytes_of(roll.roll, entry).await;
                assert_eq!(
                    (bytes.len() as u64, Hash::of(&bytes)),
                    (entry.bytes, entry.hash),
                    "{}",
                    entry.path
                );
                assert_eq!(entry.head, Entry::head_of(&bytes));
                let name = entry.raw_path.clone().unwrap_or_else(|| entry.path.clone().into_bytes());
                assert!(files.insert(name, bytes).is_none(), "{} is there once", entry.path);
            }
        }
        files
    }

    async fn bytes_of(&self, roll: RollId, entry: &Entry) -> Vec<u8> {
        let mut bytes = Vec::new();
        for extent in &entry.extents {
            let range = extent.offset..extent.offset + extent.len;
            bytes.extend(self.decode(extent.roll.unwrap_or(roll), range).await);
        }
        bytes
    }

    /// Plaintext of a roll, from the last k of its shards.
    async fn decode(&self, id: RollId, range: std::ops::Range<u64>) -> Vec<u8> {
        let library = self.library();
        let (roll, coding) = library
            .engine
            .core
            .ask(move |node| {
                let roll = node.manifest().roll(&id).map(|(roll, _)| roll.clone());
                // A repair may have recorded another coding whose shards are not durable yet.
                (roll, node.manifest().laid_out(&id).map(|(_, coding)| coding.clone()))
            })
            .await
            .expect("runs");
        let (roll, coding) = (roll.expect("recorded"), coding.expect("coded"));
        let key = WrappedKey(roll.wrapped_key)
            .open(library.engine.reading_key.as_ref().expect("a studio"), library.engine.library_id, id)
            .expect("ours");
        let shape = StreamShape { data_bytes: roll.data_bytes, catalog_bytes: roll.catalog_bytes };
        let geometry = Geometry { shape, k: coding.k, unit: coding.unit };
        let reader = RollReader::new(geometry, Opener::new(&key, library.engine.library_id, id))
            .expect("good numbers");
        let mut shards: Vec<(u8, Vec<u8>)> = Vec::new();
        // Repair records the hash of a further shard before that shard is on a drive.
        for (index, hash) in (0u8..).zip(&coding.shards) {
            let mut shard = Vec::new();
            for volume in library.engine.volumes.open() {
                let Ok(reader) = volume.reader(*hash).await else { continue };
                for at in (0..coding.shard_bytes).step_by(MIB) {
                    shard.extend(reader.read(at..coding.shard_bytes.min(at + MIB as u64)).expect("intact"));
                }
                break;
            }
            shards.extend((shard.len() as u64 == coding.shard_bytes).then_some((index, shard)));
        }
        let spare = shards.len().checked_sub(coding.k.into()).expect("enough shards are on the volumes");
        shards.drain(..spare);
        let mut plain = Vec::new();
        let mut decoder = reader.read(reader.plan_data(range));
        while let Some(stripe) = decoder.wants() {
            let at = unit_offset(stripe, coding.unit) as usize;
            let units: Vec<(u8, &[u8])> =
                shards.iter().map(|(index, shard)| (*index, &shard[at..at + coding.unit as usize])).collect();
            decoder.stripe(&units, |_, bytes| plain.extend_from_slice(bytes)).expect("decodes");
        }
        plain
    }

    /// A member elsewhere with one volume, as far as records go.
    async fn other(&self, seed: u8, site: &str, media: Media) -> (SigningKey, VolumeId) {
        let key = SigningKey::from_bytes(&[seed; 32]);
        let node = NodeId(key.verifying_key().to_bytes());
        let admit = Admit { node, role: Role::Studio, site: Site::new(site).expect("a name") };
        let authority = Box::new(self.phrase.authority());
        self.library()
            .engine
            .core
            .settle(Event::SayAs(authority, vec![Body::Admit(admit)]))
            .await
            .expect("runs");
        let volume = VolumeId([seed; 16]);
        let info = VolumeInfo {
            volume,
            media,
            capacity: 1_000_000_000_000,
            free: 1_000_000_000_000,
            site: None,
            device: format!("device {seed}"),
            host: format!("host {seed}"),
            trust_declared: true,
            since: 0,
            absent: 0,
            refuses: 0,
            inbox: 0,
            bucket: None,
            waits: 0,
            has_strays: false,
            strays_mark: 0,
            has_distant_server: false,
            fault: None,
            last_seen: 0,
            same_drive_as: Default::default(),
            carried_to: None,
        };
        self.hear(&key, Body::from(info)).await;
        // Who has never answered is planned with only where nobody else will do.
        self.library().engine.core.tell(Event::Connected(node)).await;
        (key, volume)
    }

    async fn hear(&self, key: &SigningKey, body: Body) {
        let record = Record::sign(self.library().engine.library_id, Hlc::at(wall_millis()), body, key);
        self.library()
            .engine
            .core
            .settle(Event::Gossip { bytes: record.bytes.to_vec(), token: Token(u64::MAX) })
            .await
            .expect("runs");
    }

    async fn layouts(&self) -> Vec<Layout> {
        let rolls = self.rolls().await;
        let all = move |node: &safelight_core::node::Node| {
            rolls.iter().filter_map(|roll| node.manifest().layout(&roll.roll).cloned()).collect()
        };
        self.library().engine.core.ask(all).await.expect("runs")
    }

    /// Shard files on all volumes, drafts included.
    fn files_on_volumes(&self) -> usize {
        let folders = self.library().engine.volumes.open().into_iter().flat_map(|volume| {
            ["shards", "drafts"].map(|folder| volume.dir().join("safelight").join(folder))
        });
        folders.map(|folder| fs::read_dir(folder).map_or(0, Iterator::count)).sum()
    }
}

/// Bytes that do not repeat.
fn photo(seed: u8, len: usize) -> Vec<u8> {
    let mut bytes = vec![0; len];
    blake3::Hasher::new_derive_key("test photo").update(&[seed]).finalize_xof().fill(&mut bytes);
    bytes
}

fn small_rolls() -> Settings {
    Settings { roll_bytes: 2 * MIB as u64, least_bytes: 256 * 1024, ..Settings::default() }
}

#[cfg(target_os = "linux")]
#[tokio::test(flavor = "multi_thread")]
async fn files_are_stored_and_come_back() {
    let lab = Lab::with(&["ssd", "hdd", "usb"]).await;
    let odd = OsStr::from_bytes(b"caf\xe9.jpg");
    let files: [(&OsStr, Vec<u8>); 5] = [
        (OsStr::new("DCIM/a.NEF"), photo(1, 3 * MIB + 17)),
        (OsStr::new("DCIM/b.NEF"), photo(2, MIB)),
        (OsStr::new("empty.xmp"), vec![]),
        (odd, photo(3, 100)),
        (OsStr::new("z/żółć.CR2"), photo(4, 70_000)),
    ];
    for (name, bytes) in &files {
        lab.put(name, bytes);
    }
    let (exit, done) = lab.run(" Smith wedding ", Settings::default()).await;
    assert_eq!((exit, done.shoot.as_str()), (Exit::Done, "Smith wedding"));
    assert_eq!((done.files_new, done.files_known, done.failed()), (5, 0, 0));
    assert_eq!(done.bytes, files.iter().map(|(_, bytes)| bytes.len() as u64).sum::<u64>());
    assert!(done.stored && !done.safe_to_format, "one site keeps no rule: {done:?}");
    assert_eq!((done.verdict, done.rolls.len()), (Verdict::AtRisk, 1));
    assert!(done.rolls[0].n > 1, "three volumes hold more than one copy");
    let expected: BTreeMap<Vec<u8>, Vec<u8>> =
        files.into_iter().map(|(name, bytes)| (name.as_bytes().to_vec(), bytes)).collect();
    assert!(lab.stored("Smith wedding").await == expected);
}

#[tokio::test(flavor = "multi_thread")]
async fn known_files_are_not_stored_again() {
    let lab = Lab::with(&["ssd"]).await;
    lab.put("a.NEF", &photo(1, 2 * MIB));
    lab.put("b.NEF", &photo(2, 10));
    lab.put("copy of a.NEF", &photo(1, 2 * MIB));
    lab.put("empty", b"");
    let (_, first) = lab.run("one", Settings::default()).await;
    assert_eq!((first.files_new, first.files_known), (3, 1), "a copy beside its original is known");
    assert_eq!(lab.stored("one").await.len(), 4);
    let shards = lab.files_on_volumes();

    let (exit, again) = lab.run("one", Settings::default()).await;
    assert_eq!((exit, again.files_new, again.files_known, again.rolls.len()), (Exit::Done, 0, 4, 0));
    assert_eq!((lab.files_on_volumes(), lab.rolls().await.len()), (shards, 1));

    // Another shoot: a roll that is only a catalog.
    lab.put("new.NEF", &photo(3, 5));
    fs::remove_file(lab.card().join("empty")).expect("removed");
    let (exit, other) = lab.run("two", Settings::default()).await;
    assert_eq!((exit, other.files_new, other.files_known), (Exit::Done, 1, 3));
    fs::remove_file(lab.card().join("new.NEF")).expect("removed");
    let (_, third) = lab.run("three", Settings::default()).await;
    assert_eq!((third.files_new, third.files_known, third.rolls.len()), (0, 3, 1));
    let rolls = lab.rolls().await;
    let catalog_only =
        rolls.iter().find(|roll| roll.roll.to_string() == third.rolls[0].id).expect("recorded");
    let origin: RollId = first.rolls[0].id.parse().expect("an id");
    assert_eq!((catalog_only.data_bytes, &catalog_only.references), (0, &[origin].into()));
    assert!(lab.stored("three").await[b"a.NEF".as_slice()] == photo(1, 2 * MIB));

    // Equal head, other end.
    let mut like = photo(1, 2 * MIB);
    like[2 * MIB - 1] ^= 1;
    lab.put("a.NEF", &like);
    let (_, done) = lab.run("three", Settings::default()).await;
    assert_eq!((done.files_new, done.files_known), (1, 2));
}

#[tokio::test(flavor = "multi_thread")]
async fn each_of_many_equal_files_is_known_by_its_name() {
    const EQUAL: usize = 400;
    let lab = Lab::with(&["ssd"]).await;
    (0..EQUAL).for_each(|number| drop(lab.put(format!("{number}.xmp"), b"the same for all")));
    let (_, first) = lab.run("one", Settings::default()).await;
    assert_eq!((first.files_new, first.files_known), (1, EQUAL as u64 - 1));
    let (_, again) = lab.run("one", Settings::default()).await;
    assert_eq!((again.files_new, again.files_known, again.rolls.len()), (0, EQUAL as u64, 0));
    assert_eq!(lab.stored("one").await.len(), EQUAL);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_shoot_named_like_the_id_of_another_lists_its_own_files() {
    let lab = Lab::with(&["ssd"]).await;
    lab.put("a.NEF", &photo(1, 50_000));
    lab.run("one", Settings::default()).await;
    let name = lab.rolls().await[0].shoot.to_string()[..8].to_owned();
    let (_, other) = lab.run(&name, Settings::default()).await;
    assert_eq!((other.files_new, other.files_known, other.rolls.len()), (0, 1, 1));
    assert_eq!(lab.stored(&name).await.len(), 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn what_is_no_longer_readable_is_stored_again() {
    let lab = Lab::with(&["ssd"]).await;
    lab.put("a.NEF", &photo(1, 50_000));
    lab.run("one", Settings::default()).await;
    let volume = lab.library().engine.volumes.open().remove(0).id();
    let shard = lab.library().engine.store.shards(&volume).expect("a ledger").remove(0);
    lab.library().engine.core.settle(Event::ShardBad { volume, hash: shard.hash }).await.expect("runs");
    let (_, again) = lab.run("one", Settings::default()).await;
    assert_eq!((again.files_new, again.files_known), (1, 0));
}

/// Calls `change` once, when the file called `name` was read up to the second MiB.
fn once(name: &'static str, change: impl Fn(&Path) + Send + Sync + 'static) -> Settings {
    let calls = AtomicU64::new(0);
    let between = move |path: &Path, at: u64| {
        if path.ends_with(name) && at >= MIB as u64 && calls.fetch_add(1, Ordering::Relaxed) == 0 {
            change(path);
        }
    };
    Settings { between: Some(Arc::new(between)), ..Settings::default() }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_file_that_changes_is_read_again() {
    let lab = Lab::with(&["ssd"]).await;
    lab.put("a.NEF", &photo(1, 3 * MIB));
    lab.put("b.NEF", &photo(2, 2 * MIB));
    let (exit, done) =
        lab.run("one", once("a.NEF", |path| drop(fs::write(path, photo(9, 3 * MIB + 5))))).await;
    assert_eq!((exit, done.files_new, done.bytes), (Exit::Done, 2, 5 * MIB as u64 + 5));
    let stored = lab.stored("one").await;
    assert!(stored[b"a.NEF".as_slice()] == photo(9, 3 * MIB + 5));
    assert!(stored[b"b.NEF".as_slice()] == photo(2, 2 * MIB));

    // One that is cut off while it is read.
    let cut = |path: &Path| drop(fs::File::options().write(true).open(path).and_then(|f| f.set_len(7)));
    lab.put("b.NEF", &photo(5, 2 * MIB));
    let (_, done) = lab.run("two", once("b.NEF", cut)).await;
    assert_eq!((done.files_new, done.files_known), (1, 1));
    assert!(lab.stored("two").await[b"b.NEF".as_slice()] == photo(5, 2 * MIB)[..7]);
}

#[cfg(target_os = "linux")]
#[tokio::test(flavor = "multi_thread")]
async fn what_cannot_be_read_is_listed_and_the_rest_goes_on() {
    let lab = Lab::with(&["ssd"]).await;
    lab.put("a.NEF", &photo(1, 2 * MIB));
    let restless = lab.put("b.NEF", &photo(2, 2 * MIB));
    let gone = lab.put("c.NEF", &photo(3, 2 * MIB));
    lab.put("d.NEF", &photo(4, 10));
    std::os::unix::fs::symlink("/etc/hostname", lab.card().join("link.NEF")).expect("a link");
    let (growing, taken) = (restless.clone(), gone.clone());
    let between = move |path: &Path, at: u64| {
        if path == growing && at >= MIB as u64 {
            let grow = |mut file: fs::File| std::io::Write::write_all(&mut file, b"more");
            fs::File::options().append(true).open(path).and_then(grow).expect("grows");
            drop(fs::remove_file(&taken));
        }
    };
    let settings = Settings { between: Some(Arc::new(between)), ..Settings::default() };
    let (exit, done) = lab.run("one", settings).await;
    assert_eq!((exit, done.files_new, done.failed()), (Exit::Attention, 2, 3));
    assert!(done.stored && !done.safe_to_format);
    for (path, why) in
        [(&restless, "changed"), (&gone, "No such file"), (&lab.card().join("link.NEF"), "link")]
    {
        let failed = done.files_failed.iter().find(|failed| Path::new(&failed.path) == path);
        assert!(failed.is_some_and(|failed| failed.error.contains(why)), "{path:?}: {:?}", done.files_failed);
    }
    let stored = lab.stored("one").await;
    assert_eq!(stored.keys().collect::<Vec<_>>(), [b"a.NEF", b"d.NEF"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn rolls_are_cut_and_large_files_span_them() {
    let lab = Lab::with(&["ssd", "hdd"]).await;
    lab.put("a.NEF", &photo(1, 900_000));
    lab.put("b.NEF", &photo(2, 900_000));
    lab.put("c.NEF", &photo(3, 900_000));
    lab.put("film.MOV", &photo(4, 5 * MIB + 3));
    lab.put("y.NEF", &photo(5, 10));
    lab.put("z.NEF", &photo(6, 10));
    let (exit, done) = lab.run("one", Settings { roll_files: 2, ..small_rolls() }).await;
    assert_eq!((exit, done.files_new), (Exit::Done, 6));
    // Two and one photos, three pieces of the film, two photos.
    assert_eq!(done.rolls.len(), 6);
    assert_eq!(lab.stored("one").await[b"film.MOV".as_slice()].len(), 5 * MIB + 3);
    let spanning: Vec<usize> = lab.rolls().await.iter().map(|roll| roll.references.len()).collect();
    assert_eq!(spanning.iter().sum::<usize>(), 2, "the film's last roll refers to the other two");

    let (_, again) = lab.run("one", small_rolls()).await;
    assert_eq!((again.files_known, again.rolls.len()), (6, 0));
    let (_, other) = lab.run("two", small_rolls()).await;
    assert_eq!((other.files_known, other.rolls.len()), (6, 1));
    assert!(lab.stored("two").await[b"film.MOV".as_slice()] == photo(4, 5 * MIB + 3));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_large_file_that_never_gets_whole_leaves_nothing() {
    let lab = Lab::with(&["ssd"]).await;
    let film = lab.put("film.MOV", &photo(4, 5 * MIB));
    let between = move |path: &Path, at: u64| {
        if path == film && at >= 4 * MIB as u64 {
            fs::write(path, photo(at as u8, 5 * MIB + (wall_millis() % 1000) as usize)).expect("changes");
        }
    };
    let settings = Settings { between: Some(Arc::new(between)), ..small_rolls() };
    let (exit, done) = lab.run("one", settings).await;
    assert_eq!((exit, done.failed(), done.stored), (Exit::Attention, 1, false));
    assert_eq!((lab.rolls().await.len(), lab.files_on_volumes()), (0, 0));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_full_volume_takes_what_it_can() {
    let lab = Lab::with(&["ssd,capacity=4MB"]).await;
    for number in 0..8 {
        lab.put(format!("{number}.NEF"), &photo(number, 700_000));
    }
    let (exit, done) = lab.run("one", Settings { roll_bytes: 8 * MIB as u64, ..small_rolls() }).await;
    assert_eq!(exit, Exit::Attention);
    assert_eq!(done.files_new + done.failed() as u64, 8, "{done:?}");
    assert!(done.files_new >= 3, "{done:?}");
    assert!(done.files_failed.iter().all(|failed| failed.error.contains("not enough room")), "{done:?}");
    assert_eq!(lab.stored("one").await.len() as u64, done.files_new);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_card_that_reads_differently_each_time_is_not_taken_in() {
    let lab = Lab::with(&["ssd"]).await;
    lab.put("good.NEF", &photo(1, 3 * MIB));
    let flips = lab.put("flips.NEF", &photo(2, 3 * MIB));
    let between = move |path: &Path, at: u64| {
        // Nothing but the second reading asks for the beginning here.
        if path == flips && at == 0 {
            let file = fs::File::options().write(true).open(path).expect("there");
            let time = file.metadata().and_then(|meta| meta.modified()).expect("a time");
            file.write_all_at(b"!", 1_000_000).and_then(|()| file.set_modified(time)).expect("flipped");
        }
    };
    let between: Option<BetweenReads> = Some(Arc::new(between));
    let settings = Settings { between, ..Settings::default() };
    let (exit, done) = lab.run("once", settings.clone()).await;
    assert_eq!((exit, done.files_new), (Exit::Done, 2), "one reading cannot tell");
    lab.put("flips.NEF", &photo(3, 3 * MIB));
    let mut request = Ingest { paths: vec![lab.card().into()], shoot: "twice".into(), ..Ingest::default() };
    request.options.verify_source = true;
    let (reporter, _reports) = Reporter::new(Duration::from_secs(5));
    let outcome = ingest_with(lab.library(), request, &reporter, settings).await.expect("an outcome");
    let (exit, done) = (outcome.exit, outcome.document);
    assert_eq!((exit, done.failed()), (Exit::Attention, 1), "{done:?}");
    assert!(done.files_failed[0].error.contains("reads differently each time"), "{done:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_file_larger_than_all_room_is_refused_before_it_is_read() {
    let lab = Lab::with(&["ssd,capacity=4MB"]).await;
    let film = lab.put("film.MOV", &photo(1, 9 * MIB));
    lab.put("photo.NEF", &photo(2, 700_000));
    let read = Arc::new(AtomicU64::new(0));
    let most = Arc::clone(&read);
    let between = move |path: &Path, at: u64| {
        if path == film {
            most.fetch_max(at, Ordering::Relaxed);
        }
    };
    let (exit, done) = lab.run("one", Settings { between: Some(Arc::new(between)), ..small_rolls() }).await;
    assert_eq!((exit, done.files_new, done.failed()), (Exit::Attention, 1, 1), "{done:?}");
    assert!(done.files_failed[0].error.contains("one copy needs 9.4 MB"), "{done:?}");
    assert!(read.load(Ordering::Relaxed) <= MIB as u64, "only its beginning, to see whether it is known");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_volume_that_fails_is_done_without() {
    let lab = Lab::with(&["ssd", "hdd"]).await;
    for number in 0..4 {
        lab.put(format!("{number}.NEF"), &photo(number, MIB + 5));
    }
    let victim = lab.dir.path().join("volume1/safelight");
    let broken = victim.clone();
    let settings = once("2.NEF", move |_| {
        // What is finished there finds no folder for it.
        fs::rename(broken.join("shards"), broken.join("elsewhere")).expect("moved");
    });
    let (exit, done) = lab.run("one", settings).await;
    fs::rename(victim.join("elsewhere"), victim.join("shards")).expect("moved back");
    assert_eq!((exit, done.files_new, done.failed(), done.rolls.len()), (Exit::Done, 4, 0, 1), "{done:?}");
    assert_eq!(lab.stored("one").await.len(), 4);
    assert_eq!(lab.rolls().await.len(), 1);
}

/// Flips a bit of what has been written of the one draft on a volume.
fn flip_in_draft(volume: &Path) {
    let drafts = fs::read_dir(volume.join("safelight/drafts")).expect("there");
    let draft = drafts.map(|entry| entry.expect("an entry").path()).next().expect("a draft");
    let file = fs::File::options().read(true).write(true).open(draft).expect("it can be written");
    let (place, mut byte) = (500_000, [0]);
    // It is written behind, and a batch or two may wait before that.
    let begun = std::time::Instant::now();
    while file.metadata().expect("a file").len() < MIB as u64 {
        assert!(begun.elapsed() < Duration::from_secs(60), "nothing is written");
        std::thread::sleep(Duration::from_millis(1));
    }
    file.read_exact_at(&mut byte, place).expect("written");
    file.write_all_at(&[byte[0] ^ 4], place).expect("writable");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_bit_that_flips_on_its_way_to_a_drive_is_never_called_stored() {
    let lab = Lab::with(&["ssd", "hdd"]).await;
    for number in 0..4 {
        lab.put(format!("{number}.NEF"), &photo(number, 8 * MIB));
    }
    let victim = lab.dir.path().join("volume1");
    let hit = victim.clone();
    let (exit, done) = lab.run("one", once("3.NEF", move |_| flip_in_draft(&hit))).await;
    assert_eq!((exit, done.files_new, done.failed(), done.rolls.len()), (Exit::Done, 4, 0, 1), "{done:?}");
    let count = |folder: &str| fs::read_dir(victim.join("safelight").join(folder)).expect("there").count();
    assert_eq!((count("bad"), count("shards")), (1, 0), "the other volume took all");
    // A draft goes with the thread that wrote it.
    let swept = async {
        while count("drafts") > 0 {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(30), swept).await.expect("no draft stays");
    assert_eq!(lab.stored("one").await.len(), 4);

    // Where there is no other, nothing is stored, and the next attempt is as good as the first.
    let lab = Lab::with(&["ssd"]).await;
    for number in 0..4 {
        lab.put(format!("{number}.NEF"), &photo(number, 8 * MIB));
    }
    let hit = lab.dir.path().join("volume0");
    let (reporter, _reports) = Reporter::new(Duration::from_secs(5));
    let settings = once("3.NEF", move |_| flip_in_draft(&hit));
    let failed = lab.run_as("one", settings, &reporter).await;
    assert!(!matches!(failed, Ok((Exit::Done, _))), "{failed:?}");
    assert!(lab.rolls().await.is_empty());
    let (exit, done) = lab.run("one", Settings::default()).await;
    assert_eq!((exit, done.files_new), (Exit::Done, 4), "{done:?}");
    assert_eq!(lab.stored("one").await.len(), 4);
}

#[tokio::test(flavor = "multi_thread")]
async fn leaving_cancels_and_keeps_what_was_recorded() {
    let lab = Lab::with(&["ssd"]).await;
    for number in 0..4 {
        lab.put(format!("{number}.NEF"), &photo(number, MIB + 5));
    }
    let (reporter, reports) = Reporter::new(Duration::from_secs(5));
    let client: std::sync::Mutex<Option<Reports>> = Some(reports).into();
    let settings = once("3.NEF", move |_| drop(client.lock().expect("sound").take()));
    let settings = Settings { roll_files: 2, ..settings };
    let failure = lab.run_as("one", settings, &reporter).await.expect_err("nobody waits");
    assert!(failure.code == "interrupted", "{failure}");
    assert_eq!(lab.stored("one").await.len(), 2, "the first roll was recorded");
    let drafts = lab.library().engine.volumes.open()[0].dir().join("safelight/drafts");
    assert_eq!(fs::read_dir(drafts).expect("there").count(), 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn two_at_once() {
    let lab = Lab::with(&["ssd"]).await;
    for number in 0..6 {
        lab.put(format!("{number}.NEF"), &photo(number, MIB));
    }
    let (one, two) = tokio::join!(lab.run("one", small_rolls()), lab.run("two", small_rolls()));
    assert_eq!((one.0, two.0), (Exit::Done, Exit::Done));
    assert_eq!((lab.stored("one").await.len(), lab.stored("two").await.len()), (6, 6));
}

#[tokio::test(flavor = "multi_thread")]
async fn vaults_do_not_see_which_ingests_belong_together() {
    let lab = Lab::with(&["ssd"]).await;
    for number in 1..=2 {
        lab.put(format!("{number}.NEF"), &photo(number, 1_000));
        lab.run("Smith", Settings::default()).await;
    }
    let ids = async || lab.rolls().await.iter().map(|roll| roll.shoot).collect::<BTreeSet<ShootId>>();
    let two = ids().await;
    assert_eq!(two.len(), 2);
    let asked = Arc::clone(lab.library());
    let seen = lab.library().engine.core.ask(move |node| all_shoots(node, &asked.engine.names));
    let seen: Vec<_> = seen.await.expect("runs").into_iter().map(|shoot| shoot.ids).collect();
    assert_eq!((seen.len(), &seen[0]), (1, &two), "for people it is one shoot");

    // A rule of its own is said for each id, and would tell.
    let rule = |id: &ShootId| Body::Rule(RuleInfo { shoot: Some(*id), rule: Rule::default() });
    lab.library().engine.core.settle(Event::Say(two.iter().map(rule).collect())).await.expect("runs");
    lab.put("3.NEF", &photo(3, 1_000));
    lab.run("Smith", Settings::default()).await;
    assert_eq!((lab.rolls().await.len(), ids().await), (3, two));
}

#[tokio::test(flavor = "multi_thread")]
async fn waiting_ends_when_a_shoot_cannot_be_safe_and_goes_on_while_drives_are_unconfirmed() {
    let lab = Lab::with(&["ssd"]).await;
    lab.put("a.NEF", &photo(1, 100_000));
    let (reporter, _reports) = Reporter::new(Duration::from_secs(5));
    let request =
        Ingest { paths: vec![lab.card().into()], shoot: "one".into(), wait: Wait::Safe, ..Ingest::default() };
    let alone = ingest(lab.library(), request, &reporter).await.expect("an outcome");
    assert_eq!(alone.exit, Exit::Attention, "one volume keeps no rule");

    let others = [lab.other(11, "friend", Media::Nas).await, lab.other(12, "cloud", Media::Cloud).await];
    let request =
        Ingest { paths: vec![lab.card().into()], shoot: "two".into(), wait: Wait::Safe, ..Ingest::default() };
    // A file of its own, so that the shoot does not hang on a roll that was laid out before.
    lab.put("a.NEF", &photo(2, 100_000));
    let library = Arc::clone(lab.library());
    let waiting = tokio::spawn(async move { ingest(&library, request, &reporter).await });
    let layout = loop {
        tokio::time::sleep(Duration::from_millis(20)).await;
        let is_new = |layout: &Layout| layout.roll.to_string() != alone.document.rolls[0].id;
        if let Some(layout) = lab.layouts().await.into_iter().find(is_new) {
            break layout;
        }
    };
    tokio::time::sleep(Duration::from_millis(100)).await;
    assert!(!waiting.is_finished(), "wishes are not holdings");
    for (key, volume) in others {
        let held = (0u8..).zip(&layout.volumes).filter(|(_, wanted)| **wanted == volume);
        let held = [(layout.coding, held.map(|(index, _)| index).collect())].into();
        lab.hear(&key, Body::Holding(Holding { roll: layout.roll, volume, held })).await;
    }
    // These two are connected, but never confirm their drives.
    let (reporter, _reports) = Reporter::new(Duration::from_secs(5));
    let request = Ingest { paths: vec![lab.card().into()], shoot: "two".into(), ..Ingest::default() };
    let done = ingest(lab.library(), request, &reporter).await.expect("an outcome").document;
    assert_eq!((done.verdict, done.safe_to_format), (Verdict::CatchingUp, false), "{done:?}");
    assert!(!waiting.is_finished(), "they may still answer");
    waiting.abort();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_shoot_needs_a_name() {
    let lab = Lab::with(&["ssd"]).await;
    let (reporter, _reports) = Reporter::new(Duration::from_secs(5));
    for name in ["  ".to_owned(), "x".repeat(SHOOT_NAME_MAX + 1)] {
        let failure = lab.run_as(&name, Settings::default(), &reporter).await.expect_err("no name");
        assert_eq!(failure.exit, Exit::Usage);
    }
}

trait Failed {
    fn failed(&self) -> usize;
}

impl Failed for IngestDoc {
    fn failed(&self) -> usize {
        self.files_failed.len()
    }
}

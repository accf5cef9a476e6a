//! Taking files in: read once, sealed, coded, written, fsynced and read back; only then "stored".
//!
//! ```text
//! survey ─▶ worker ─▶ file ─▶ known? ─▶ an entry that refers to another roll's bytes
//!              │                └─▶ chunks ─┬─▶ hasher
//!              │                            ├─▶ working copy ─▶ its read-back
//!              │                            └─▶ stream: sealer ─▶ coders ─▶ drafts ─▶ their read-back ─▶ settle
//!              ├─ place: which code, which volume for each shard, where it is staged
//!              └─ thumbnails: one child process for each core
//! ```
//!
//! What is stored together is a *batch*: mostly one roll; for a file larger than a roll, all rolls that carry it. The
//! entry of such a file is in the catalog of its last roll, which refers to the others; a batch is recorded when all of
//! it is durable, so no recorded roll ever waits for a piece of a file. A batch that meets a failing volume is dropped
//! whole and its files are read again, without that volume: new rolls, new keys, nothing half-stored.
//!
//! Where room is short, only one whole copy is written here and other nodes make the rest; then rolls are cut smaller; then the
//! ingest waits for room while shards leave (`room`). Files that still find none are listed as failed; files that are known already
//! need none, and go on. Of a file that has an earlier version only what changed is written (`versions`).
//!
//! What is left out: symbolic links inside a folder are listed as failed, because somebody may take what they point to
//! for saved; system litter, pipes, sockets and Safelight's own data (volumes, and what nodes keep in their homes) hold no photographs
//! and are only told of. Over a card or drive with such data on it "safe to format" is never said.
//!
//! A named path that gives nothing, such as a card that is not mounted, counts as failed. When none gives anything, so
//! does the ingest.
//!
//! A file that the library has is referred to only while its bytes can be read; else it is stored once more.

mod age;
mod ahead;
mod batch;
mod beside;
pub mod card;
pub mod card_jobs;
mod chunks;
pub(crate) mod damage;
mod describe;
pub mod document;
pub mod error;
mod file;
pub(crate) mod flaws;
pub mod gaps;
pub(crate) mod identify;
mod known;
pub mod listed;
mod named;
mod open_shelf;
pub mod options;
mod other_shoots;
mod outcome;
pub(crate) mod pieces;
pub(crate) mod place;
pub mod preview;
pub mod protect;
mod reading;
mod receipts;
mod rest_of_card;
mod rolls;
mod room;
pub(crate) mod shuffle;
pub(crate) mod stream;
pub mod survey;
pub mod suspects;
mod swap;
#[cfg(test)]
mod tests;
mod thumbnails;
mod versions;
mod worker;

use std::collections::{BTreeSet, HashMap};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use rand_chacha::ChaCha20Rng;
use rand_chacha::rand_core::SeedableRng;
use safelight_common::{
    Content, DEFAULT_TIMEOUT, Failure, NodeError, Outcome, RawPath, Reporter, notice, random,
};
use safelight_core::seal::SHOOT_NAME;
use safelight_core::seal::{ReadingPublic, seal_text};
use safelight_engine::Engine;
use safelight_engine::names::normal_name;
use safelight_engine::settings::working_folder;
use safelight_engine::workers::drives;
use safelight_platform::memory;
use safelight_proto::id::ShootId;
use safelight_proto::limit::{ROLL_BYTES, ROLL_FILES, SHOOT_NAME_MAX};
use safelight_proto::vocabulary::Rule;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use self::document::IngestDoc;
use self::error::IngestError;
use self::listed::Listed;
use self::options::Options;
use self::outcome::Ingested;
use self::protect::{expect_card, protect};
use self::survey::Source;
use self::worker::Worker;
use crate::checkout::Checkout;
use crate::checkout::account::CopiedDoc;
use crate::checkout::error::WorkingError;
use crate::checkout::unfinished::UnfinishedCopy;
use crate::context::Library;
use crate::deletions::keep_files;
use crate::moments;
use crate::shoots::{ids_named, strictest};

/// Takes files in.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Ingest {
    /// Files and folders on the node's machine, absolute.
    pub paths: Vec<RawPath>,
    /// The shoot, new or known.
    pub shoot: String,
    /// When to end.
    pub wait: Wait,
    /// Files that the shoot has by name, size and date are passed over unread. Then no card may be formatted for it.
    #[serde(default)]
    pub by_listing: bool,
    /// What else is wished.
    #[serde(flatten)]
    pub options: Options,
}

impl Ingest {
    fn paths(&self) -> Vec<PathBuf> {
        self.paths.iter().map(|path| path.as_path().to_owned()).collect()
    }
}

/// The code of the notice that turns a card's first light on.
pub const COPIED: &str = "copied";
pub const PROTECTING: &str = "protecting";

/// When an ingest ends.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema, clap::ValueEnum)]
#[serde(rename_all = "lowercase")]
pub enum Wait {
    /// Every file is stored here, fsynced and read back.
    #[default]
    Stored,
    /// The files meet their rule.
    Safe,
}

/// Which files are taken in, and where rolls are cut; tests lower that.
#[derive(Clone)]
pub struct Settings {
    /// These alone, rather than all that is found.
    files: Option<Vec<Source>>,
    /// Folders that are not entered.
    except: BTreeSet<PathBuf>,
    /// Files that look like these are passed over.
    listed: Option<Arc<Listed>>,
    /// The `files` are one job of a card, which is judged as a whole afterwards.
    is_part_of_card: bool,
    /// Files that were found in other shoots, and are passed over.
    of_other_shoots: HashMap<PathBuf, Content>,
    /// Most bytes of files in a roll.
    roll_bytes: u64,
    /// Most files in a roll.
    roll_files: usize,
    /// Rolls are not cut smaller than this for want of room.
    least_bytes: u64,
    #[cfg(test)]
    between: Option<reading::BetweenReads>,
}

impl Default for Settings {
    fn default() -> Self {
        Self {
            files: None,
            except: BTreeSet::new(),
            listed: None,
            is_part_of_card: false,
            of_other_shoots: HashMap::new(),
            roll_bytes: ROLL_BYTES,
            roll_files: ROLL_FILES,
            least_bytes: 64 * 1024 * 1024,
            #[cfg(test)]
            between: None,
        }
    }
}

/// The shoot that the files go to.
#[derive(Clone)]
pub struct Shoot {
    pub id: ShootId,
    /// As it was typed, outer spaces gone, in Unicode's composed form.
    pub name: String,
    /// Sealed to the library.
    pub sealed_name: Vec<u8>,
    pub rule: Rule,
    pub reader: ReadingPublic,
    /// For the record of the roll that is being written.
    pub archive_rank: u32,
}

/// Takes files in. Ends when they are stored, or when the shoot is safe, as was asked.
pub async fn ingest(
    library: &Arc<Library>,
    mut request: Ingest,
    reporter: &Reporter,
) -> Result<Outcome<IngestDoc>, Failure> {
    if !request.options.earlier_jobs.is_empty() {
        Box::pin(card_jobs::take_earlier(library, &request, reporter)).await?;
        request.options.only_new = true;
    }
    ingest_except(library, request, BTreeSet::new(), reporter).await
}

/// Like [`ingest`], but skips the folders in `except`.
pub async fn ingest_except(
    library: &Arc<Library>,
    request: Ingest,
    except: BTreeSet<PathBuf>,
    reporter: &Reporter,
) -> Result<Outcome<IngestDoc>, Failure> {
    let settings = Settings { except, ..settings_for(library, &request).await? };
    ingest_with(library, request, reporter, settings).await
}

async fn settings_for(library: &Library, request: &Ingest) -> Result<Settings, Failure> {
    if request.options.name_template.is_some() && working_folder(&library.engine.store).is_none() {
        return Err(WorkingError::NoWorkingFolder.into());
    }
    let listed = match request.by_listing {
        true => Some(Arc::new(Listed::of(&library.engine, &request.shoot).await?)),
        false => None,
    };
    Ok(Settings { listed, ..Settings::default() })
}

/// Takes in some files of a folder, for the node's own sake: nobody is shown how far it is.
pub(crate) async fn ingest_files(
    library: &Arc<Library>,
    folder: &Path,
    shoot: &str,
    files: Vec<Source>,
    options: Options,
) -> Result<IngestDoc, Failure> {
    // Dropped with this future when the node stops, which ends the reading.
    let (reporter, _reports) = Reporter::new(DEFAULT_TIMEOUT);
    let (paths, shoot) = (vec![folder.to_owned().into()], shoot.to_owned());
    let request = Ingest { paths, shoot, wait: Wait::Stored, by_listing: true, options };
    Ok(ingest_with(library, request, &reporter, Settings { files: Some(files), ..Settings::default() })
        .await?
        .document)
}

async fn ingest_with(
    library: &Arc<Library>,
    mut request: Ingest,
    reporter: &Reporter,
    mut settings: Settings,
) -> Result<Outcome<IngestDoc>, Failure> {
    let is_card = !request.by_listing;
    let is_part_of_card = settings.is_part_of_card;
    request.options.is_card = is_card || is_part_of_card;
    let _busy = library.engine.scrubs.busy();
    if let Err(refusal) = library.engine.home.take_photos() {
        gaps::refuse(library, &request, settings).await;
        return Err(refusal);
    }
    // A known file is left out only if the drives that have it are there.
    drives::refresh(&library.engine).await;
    let mut random = new_rng()?;
    let shoot = find_or_name(&library.engine, &request.shoot, &mut random).await?;
    let paths = request.paths();
    let waits_for_card = is_card && request.wait == Wait::Safe;
    let snapshot = if waits_for_card { Some(swap::Snapshot::take(paths.clone()).await) } else { None };
    if request.options.only_new {
        let only = settings.files.as_deref();
        settings.of_other_shoots =
            card_jobs::of_other_shoots(library, paths.clone(), only, &shoot.name, reporter).await?;
    }
    let mut worker =
        Worker::new(Arc::clone(library), shoot.clone(), &request, settings, reporter.clone(), random);
    let mut copy = if request.options.no_working_copy {
        None
    } else {
        Checkout::of_card(library, paths.clone(), reporter).await
    };
    let staging = if let Some(Ok(copy)) = &mut copy { copy.staging().await.ok() } else { None };
    let writing = library.engine.volumes.begin("an ingest");
    let run =
        move || worker.run(&paths, staging).map(|taken| (taken, std::mem::take(&mut worker.known.taken)));
    let (mut taken, mut files) = tokio::task::spawn_blocking(run)
        .await
        .map_err(|error| Failure::from(NodeError::broke_off("taking photos in", error)))??;
    drop(writing);
    rest_of_card::add_passed_over(&library.engine, &mut taken, &mut files, is_card).await?;
    let mut unfinished = None;
    if let Some(Ok(copy)) = &copy {
        let template = request.options.name_template.clone();
        unfinished = Some(UnfinishedCopy::note(copy, &shoot.name, &files, template).await);
    }
    if is_card {
        rest_of_card::check(library, request.paths(), &mut taken, &mut files, reporter).await?;
        let photos = taken.from_elsewhere.values().copied().collect();
        other_shoots::report(&library.engine, &shoot.name, photos, reporter).await;
        keep_files(&library.engine, outcome::known_before(&taken, &files)).await?;
    }
    let stored = taken.new + taken.known > 0;
    let ids = ids_of(&library.engine, &shoot).await?;
    let sources = outcome::sources(request.paths()).await;
    let mut card = outcome::contents(&taken, files, sources, is_card);
    if !is_part_of_card {
        expect_card(library, &ids, &card, taken.new + taken.known, reporter).await;
    }
    let working_copy = match (copy, unfinished) {
        (Some(Ok(copy)), Some(unfinished)) => {
            let copied = unfinished.finish(&copy, taken.files.iter().map(|file| file.hash).collect()).await;
            moments::written(library).await;
            Some(copied)
        }
        (copy, _) => copy.and_then(Result::err).map(CopiedDoc::failed),
    };
    tokio::task::spawn_blocking(memory::release_free_memory);
    if waits_for_card && stored && taken.failed.is_empty() {
        reporter.notice(
            notice!("Copied and verified here. Keep the cards until the photos are also backed up off-site.")
                .coded(COPIED),
        );
    }
    if request.wait == Wait::Safe {
        library.watches.send_gathered().await;
    }
    let protection = protect(library, ids, &mut card, &request, reporter).await?;
    if let Some(snapshot) = snapshot
        && snapshot.mark_changed(&mut taken).await
    {
        card.is_complete = false;
    }
    Ingested { shoot: shoot.name, taken, card, is_card, working_copy, protection }.conclude(library).await
}

/// A shoot's name as it is kept, if a shoot may be called so.
pub fn shoot_name(name: &str) -> Result<String, Failure> {
    let name = normal_name(name);
    if name.is_empty() {
        return Err(IngestError::NoShootName.into());
    }
    if name.len() > SHOOT_NAME_MAX {
        return Err(IngestError::LongShootName { most_bytes: SHOOT_NAME_MAX }.into());
    }
    Ok(name)
}

/// The shoot of that name, under an id of its own: vaults need not know which ingests belong together. Only where the shoot is
/// cared for as a whole it keeps the id that it has, as far as this node can read names.
pub async fn find_or_name(
    engine: &Arc<Engine>,
    name: &str,
    random: &mut ChaCha20Rng,
) -> Result<Shoot, Failure> {
    let name = shoot_name(name)?;
    let (asked, wanted) = (Arc::clone(engine), name.clone());
    let (whole, rule, reader) = engine
        .core
        .ask(move |node| {
            let (manifest, ids) = (node.manifest(), ids_named(node, &asked, &wanted));
            let rule = strictest(node, &ids);
            let is_one = rule.full || ids.iter().any(|id| manifest.has_rule(*id));
            let whole = ids.first().filter(|_| is_one).map(|id| (*id, rule));
            (whole, manifest.rule(None), manifest.members().reading_public().copied())
        })
        .await
        .map_err(Failure::from)?;
    let reader = ReadingPublic(reader.ok_or_else(|| Failure::from(IngestError::NotReady))?);
    let sealed_name = seal_text(&reader, engine.library_id, SHOOT_NAME, &name, random)
        .map_err(|error| Failure::from(NodeError::broke_off("encrypting the shoot's name", error)))?;
    let (id, rule) = whole.unwrap_or_else(|| (ShootId(random_array(random)), rule));
    Ok(Shoot { id, name, sealed_name, rule, reader, archive_rank: 0 })
}

/// The ids under which the shoot is known now: several, where nodes met its name apart.
async fn ids_of(engine: &Arc<Engine>, shoot: &Shoot) -> Result<BTreeSet<ShootId>, Failure> {
    let (asked, name) = (Arc::clone(engine), shoot.name.clone());
    let mut ids = engine.core.ask(move |node| ids_named(node, &asked, &name)).await.map_err(Failure::from)?;
    ids.insert(shoot.id);
    Ok(ids)
}

/// A random number generator for ids and keys.
pub fn new_rng() -> Result<ChaCha20Rng, Failure> {
    Ok(ChaCha20Rng::from_seed(random()?))
}

pub(crate) fn random_array<const N: usize>(random: &mut ChaCha20Rng) -> [u8; N] {
    use rand_chacha::rand_core::Rng;
    let mut bytes = [0; N];
    random.fill_bytes(&mut bytes);
    bytes
}

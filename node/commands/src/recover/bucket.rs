//! A bucket as the way back in: its records stand in for a surviving computer, and the new studio takes it over.

use std::path::Path;
use std::time::Instant;

use safelight_bucket::access::Access;
use safelight_bucket::marker::Marker;
use safelight_bucket::s3::Client;
use safelight_bucket::{BucketError, records};
use safelight_common::notice::public;
use safelight_common::units::{bytes, counted, plain};
use safelight_common::{Failure, Progress, Reporter, Step, notice};
use safelight_core::seal::RecoveryPhrase;
use safelight_engine::Engine;
use safelight_engine::tending::Tending;
use safelight_library::listing::as_of::AsOf;
use safelight_proto::id::NodeId;
use safelight_proto::record::Record;
use safelight_store::catalogs::Catalogs;
use safelight_store::home::Home;

use super::LOOK;
use crate::bucket::add::{enrol, new_marker, recorded_marker};
use crate::bucket::open;

/// The bucket to recover from.
pub struct FromBucket {
    pub access: Access,
    /// What was written there later is ignored: a thief may have signed it with stolen keys.
    pub as_of: Option<AsOf>,
}

/// A bucket whose records were read.
pub(super) struct Opened {
    client: Client,
    marker: Option<Marker>,
    /// The member that the newest marker names.
    last_node: Option<NodeId>,
    stored_bytes: u64,
    /// See [`Marker::ignored`].
    ignored: Option<(u64, u64)>,
    /// When its records were last written, milliseconds since 1970.
    pub written: u64,
    /// No photos are known to be missing from its records.
    pub is_complete: bool,
}

impl FromBucket {
    /// Reads the records, and the catalogs into the home that is to be made.
    pub(super) async fn open(
        self,
        phrase: &RecoveryPhrase,
        home: &Path,
        reporter: &Reporter,
    ) -> Result<(Opened, Vec<Record>), Failure> {
        reporter.progress(Progress { phase: "listing what is in the bucket".into(), ..Progress::default() });
        let (client, library) = (Client::new(self.access, Default::default())?, phrase.library());
        let mut listed = client.list("").await?;
        if client.is_denied_versions() {
            reporter.notice("These keys see only the latest files. If somebody has erased or overwritten the bucket, use keys with the rights s3:ListBucketVersions and s3:GetObjectVersion.");
        }
        let stored_bytes = listed.iter().fold(0u64, |sum, object| sum.saturating_add(object.bytes));
        let mut marker = Marker::find(&client, &listed, library).await.map_err(|error| {
            if error == BucketError::OtherLibrary { BucketError::NoLibrary } else { error }
        })?;
        let last_node = marker.as_ref().map(|marker| marker.node);
        let mut ignored = None;
        if let Some(AsOf(time)) = self.as_of {
            let last = listed.iter().map(|object| object.written).max();
            ignored = last.filter(|last| *last > time).map(|last| (time + 1, last));
            let later = listed.extract_if(.., |object| object.written > time);
            let later_bytes = later.fold(0u64, |sum, object| sum.saturating_add(object.bytes));
            if later_bytes > 0 {
                reporter.notice(notice!(
                    "Skipped {} that were added to the bucket after that time. Check that your latest shoots are \
                     back. If they are not, download the bucket with rclone now. To extract them: {}",
                    public(&bytes(later_bytes)),
                    Step::SalvageDrives
                ));
            }
            marker = Marker::find(&client, &listed, library).await?;
        } else if let Some((from, _)) = marker.as_ref().and_then(|marker| marker.ignored) {
            // Anybody with the keys can write a marker, so it never makes a recovery leave something out.
            reporter.notice(notice!(
                "An earlier recovery went back to {}. This one also reads later changes. If a stolen studio is \
                 not removed yet, remove it next: {}",
                public(&AsOf(from).local()),
                Step::RemoveStudio
            ));
        }
        let found = match records::read(&client, &listed, library, &phrase.reading_key(), reporter).await {
            Err(BucketError::NoLibrary) if ignored.is_some() && last_node.is_some() => {
                return Err(Failure::new("the bucket has your library, but nothing from before that time")
                    .next("choose a later time"));
            }
            found => found?,
        };
        let catalogs = Catalogs::open(&Home::open(home).or_else(|_| Home::create(home))?.catalogs())
            .map_err(BucketError::interrupted)?;
        let named = found.manifest.rolls().map(|(roll, _)| roll.catalog_hash).collect();
        records::read_catalogs(&client, &listed, &named, &catalogs, reporter).await?;
        if found.unknown_shards > 0 {
            reporter.notice(notice!(
                "The bucket has {} that your library does not list. That may be erased photos, or work from a \
                 computer that you removed. Do not delete the bucket until you know. Download it with rclone. \
                 To extract that work: {}",
                public(&counted(found.unknown_shards as u64, "piece", "pieces")),
                Step::SalvageDrives
            ));
        }
        let is_complete = found.skipped_batches == 0 || found.unknown_shards == 0;
        Ok((
            Opened { client, marker, last_node, stored_bytes, ignored, written: found.written, is_complete },
            found.records,
        ))
    }
}

impl Opened {
    pub(super) fn is_loopback(&self) -> bool {
        self.client.access().address.is_loopback()
    }

    /// Returns the node through which the bucket is known from now on. It stays with a computer that answers until `deadline`,
    /// unless there is none because a thief may have that computer.
    pub(super) async fn connect(
        &self,
        engine: &Engine,
        tending: &Tending,
        deadline: Option<Instant>,
        reporter: &Reporter,
    ) -> Result<NodeId, Failure> {
        let access = self.client.access();
        let own = engine.buckets().into_iter().find(|(node, tended)| {
            Some(node.me) == self.last_node && tended.bucket.client.access() == access
        });
        if let Some((node, tended)) = own {
            return open(engine, &node, &tended, reporter).await.map(|()| node.me);
        }
        while self.ignored.is_none() && deadline.is_some_and(|deadline| Instant::now() < deadline) {
            let address = access.address.to_string();
            let tender = engine.core.ask(move |node| {
                let tender = node.bucket(&recorded_marker(node, &address)?.volume)?.tender;
                node.connected().contains(&tender).then(|| (tender, node.name_of(&tender)))
            });
            if let Some((tender, name)) = tender.await? {
                reporter.notice(notice!(
                    "{} is online, so it keeps managing the bucket. To manage the bucket from this computer once \
                     Safelight runs here: {}",
                    public(&plain(&name)),
                    Step::TakeBucket { address: access.address.to_string() }
                ));
                return Ok(tender);
            }
            tokio::time::sleep(LOOK).await;
        }
        self.take_over(engine, tending, reporter).await
    }

    /// Starts a node for the bucket on the new studio, and returns its id.
    async fn take_over(
        &self,
        engine: &Engine,
        tending: &Tending,
        reporter: &Reporter,
    ) -> Result<NodeId, Failure> {
        let access = self.client.access();
        let address = access.address.to_string();
        let known = engine.core.ask(move |node| recorded_marker(node, &address)).await?;
        let marker = match self.marker.clone().or(known) {
            Some(marker) => marker,
            None => new_marker(engine, &access, "cloud", self.stored_bytes.saturating_mul(2))?,
        };
        let client = Client::new(access, engine.pace.clone())?;
        client.add_usage(self.client.count(|usage| *usage));
        enrol(
            engine,
            tending,
            client,
            Marker { node: self.last_node.unwrap_or(marker.node), ignored: self.ignored, ..marker },
            None,
            reporter,
        )
        .await
    }
}

//! The buckets of the library: what each brings back alone, whether a thief can erase it, and what it costs.

use std::collections::BTreeMap;

use safelight_common::notice::public;
use safelight_common::units::{bytes, counted, moment, plain, rfc3339};
use safelight_common::{Failure, Notice, Step, notice, wall_millis};
use safelight_core::node::Node;
use safelight_engine::Engine;
use safelight_engine::tending::Tending;
use safelight_engine::workers::bucket::describe;
use safelight_proto::id::{NodeId, VolumeId};
use safelight_proto::record::{BucketInfo, Leaver, VolumeInfo};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// One bucket, in `status` and `bucket list`. It is among the nodes and the volumes, too.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct BucketDoc {
    pub name: String,
    pub site: String,
    pub address: String,
    /// Id of its node.
    pub node: String,
    /// Id of its volume.
    pub volume: String,
    /// Name of the computer that looks after it.
    pub tender: String,
    /// That is this one.
    pub tended_here: bool,
    /// That one answers.
    pub tender_answers: bool,
    /// It was retired, and nothing in it is needed.
    pub retired: bool,
    /// Why it cannot be read or written.
    pub problem: Option<String>,
    /// That is no outage, which would pass by itself.
    pub needs_owner: bool,
    /// Bytes in it of work that the library does not know.
    #[serde(default)]
    pub unknown_bytes: u64,
    /// The computer that looks after it is being retired.
    #[serde(default)]
    pub tender_leaving: bool,
    /// It has proven to hold enough to bring everything back alone.
    pub enough_alone: bool,
    /// The owner has asked for that.
    pub whole: bool,
    /// For how long its files are locked; 0 if they are not.
    pub lock_seconds: u64,
    /// Nobody can erase it before then: RFC 3339, UTC; null if whoever has its keys can.
    pub locked_until: Option<String>,
    /// Half of a lock has run out without being renewed.
    pub lock_overdue: bool,
    pub capacity_bytes: u64,
    /// With what is deleted and still locked.
    pub stored_bytes: u64,
    /// The part of that which the provider refuses to delete. Only the computer that looks after it knows.
    #[serde(default)]
    pub undeletable_bytes: u64,
    /// The month of the figures below: `2026-12`.
    pub month: String,
    pub downloaded_bytes: u64,
    /// The part of that for proofs and samples.
    pub checked_bytes: u64,
    /// What proofs and samples may download in a month.
    pub check_budget_bytes: u64,
    /// Requests that get a file.
    pub read_requests: u64,
    /// All other requests.
    pub write_requests: u64,
}

impl BucketDoc {
    /// Whether the bucket alone brings everything back, in a sentence.
    pub fn about_alone(&self) -> &'static str {
        match (self.enough_alone, self.whole) {
            _ if self.retired => "It is retired. Remove it from the library, and delete it at the provider.",
            (true, _) => "This bucket alone can restore everything.",
            (false, true) => "This bucket alone cannot restore everything yet.",
            (false, false) => "This bucket alone cannot restore everything.",
        }
    }

    /// Whether a thief can erase it, in a sentence.
    pub fn about_lock(&self) -> String {
        match (&self.locked_until, self.lock_seconds) {
            (Some(until), _) => format!("It cannot be erased before {}.", moment(until)),
            (None, 0) => "It is not locked, so anybody with its keys can erase it.".into(),
            (None, _) => "Part of it is not locked now, so anybody with its keys can erase that part.".into(),
        }
    }

    /// What the provider charges for, as labels and figures.
    pub fn figures(&self) -> [(String, String); 4] {
        let requests = format!(
            "{}, {}",
            counted(self.read_requests, "read", "reads"),
            counted(self.write_requests, "write or listing", "writes and listings")
        );
        [
            ("Stored".into(), format!("{} of {}", bytes(self.stored_bytes), bytes(self.capacity_bytes))),
            (format!("Downloaded in {}", self.month), bytes(self.downloaded_bytes)),
            (
                "Of that, for checks".into(),
                format!("{} of a budget of {}", bytes(self.checked_bytes), bytes(self.check_budget_bytes)),
            ),
            (format!("Requests in {}", self.month), requests),
        ]
    }

    /// What its owner has to act on.
    pub fn trouble(&self) -> Option<Notice> {
        let all = self.unknown_work().into_iter().chain(self.tending_trouble());
        all.reduce(|first, second| first.then(&notice!(" {}", second)))
    }

    fn unknown_work(&self) -> Option<Notice> {
        let name = &self.name;
        let size = bytes(self.unknown_bytes);
        (self.unknown_bytes > 0).then(|| {
            notice!(
                "bucket-unknown-work",
                "The bucket {} holds {} of work that your library does not have. Do not delete the bucket. If a \
                 vault manages it, add it on a studio. Otherwise a removed computer stored that work, or its \
                 records are damaged. In that case, download the bucket with rclone, extract the photos with \
                 `{}`, and import them. Then check the bucket: {}",
                public(&name),
                public(&size),
                Step::SalvageDrives,
                Step::CheckBucket
            )
        })
    }

    fn tending_trouble(&self) -> Option<Notice> {
        let (Self { name, tender, .. }, take) = (self, Step::TakeBucket { address: self.address.clone() });
        let check = if self.tended_here { Step::CheckBucket } else { Step::CheckBucket.there() };
        match &self.problem {
            _ if self.retired => None,
            _ if !self.tender_answers && !self.tended_here => {
                let locks = if self.lock_overdue { ", and its locks are about to expire" } else { "" };
                Some(notice!(
                    "bucket-out-of-reach",
                    "The bucket {} is out of reach while {} is offline{}. It may hold work that this computer \
                     does not know about, so do not delete it. To manage it from this computer: {}",
                    public(&name),
                    public(&tender),
                    public(&locks),
                    take
                ))
            }
            Some(problem) => Some(notice!(
                "bucket-problem",
                "The bucket {} has a problem. The error is: {}. Safelight retries automatically. To retry now: {}",
                public(&name),
                public(&problem),
                check
            )),
            None if self.lock_overdue => Some(notice!(
                "bucket-locks-overdue",
                "The locks of the bucket {} were not renewed in time. Keep {} on. To retry now: {}",
                public(&name),
                public(&tender),
                check
            )),
            None if self.tender_leaving => Some(notice!(
                "tender-leaving",
                "{} cannot be retired while it manages the bucket {}. Add the bucket on a computer that stays: {}",
                public(&tender),
                public(&name),
                public(&if self.tended_here { take.there() } else { take })
            )),
            None if self.undeletable_bytes > 0 => Some(notice!(
                "bucket-keeps-deleted",
                "The provider refuses to delete {} from the bucket {}. No photo is at risk, but you keep paying \
                 for that storage. Give the keys permission to delete, or wait until the locks expire. \
                 Safelight retries every week.",
                public(&bytes(self.undeletable_bytes)),
                public(&name)
            )),
            None => None,
        }
    }
}

/// The present state of the buckets that this computer hosts. It is newer than their records.
pub struct LiveBuckets(BTreeMap<NodeId, LiveBucket>);

struct LiveBucket {
    info: Option<BucketInfo>,
    undeletable_bytes: u64,
    /// A recovery to an earlier time left out a part of it.
    has_ignored_part: bool,
}

impl LiveBuckets {
    pub async fn of(engine: &Engine) -> Self {
        let mut all = BTreeMap::new();
        for (node, tended) in engine.buckets() {
            let live = LiveBucket {
                info: describe(&node, &tended).await.ok(),
                undeletable_bytes: tended.bucket.undeletable_bytes(),
                has_ignored_part: tended.bucket.marker().ignored.is_some(),
            };
            all.insert(node.me, live);
        }
        Self(all)
    }

    /// Bytes of unknown work, by the bucket's node.
    pub fn unknown_bytes(&self) -> BTreeMap<NodeId, u64> {
        self.0.iter().filter_map(|(host, live)| Some((*host, live.info.as_ref()?.unknown_bytes))).collect()
    }

    /// All buckets of the library. `may_erase` says whether a volume is cleared for that.
    pub fn documents(&self, node: &Node, may_erase: impl Fn(&VolumeId) -> bool) -> Vec<BucketDoc> {
        let mut all = Vec::new();
        for (host, info) in node.manifest().each_volume() {
            let Some(recorded) = &info.bucket else { continue };
            if node.manifest().is_lost(&host) || node.drive_has_left(&info.volume) {
                continue;
            }
            let live = self.0.get(&host);
            let bucket = live.and_then(|live| live.info.as_ref()).unwrap_or(recorded);
            let undeletable_bytes = live.map_or(0, |live| live.undeletable_bytes);
            all.push(document(node, host, info, bucket, undeletable_bytes, may_erase(&info.volume)));
        }
        all
    }

    /// Warns before the owner deletes a retired bucket of which a part was never read.
    pub fn ignored_parts(&self, buckets: &[BucketDoc]) -> Vec<Notice> {
        let partial = self.0.iter().filter(|(_, live)| live.has_ignored_part);
        let hosts = Vec::from_iter(partial.map(|(host, _)| host.to_string()));
        let retired = buckets.iter().filter(|bucket| bucket.retired && hosts.contains(&bucket.node));
        retired
            .map(|bucket| {
                notice!(
                    "bucket-part-ignored",
                    "A recovery to an earlier time skipped part of the bucket {}. If any work is missing, \
                     download the bucket with rclone before you delete it. To extract that work: {}",
                    public(&plain(&bucket.name)),
                    Step::SalvageDrives
                )
            })
            .collect()
    }
}

/// All buckets, without an assessment. So none is listed as retired.
pub async fn all(engine: &Engine) -> Result<Vec<BucketDoc>, Failure> {
    let live = LiveBuckets::of(engine).await;
    Ok(engine.core.ask(move |node| live.documents(node, |_| false)).await?)
}

/// One warning for each bucket that this computer should host, and cannot.
pub fn untended(tending: &Tending) -> Vec<Notice> {
    let failures = tending.failures().into_iter();
    failures
        .map(|(address, why)| {
            notice!(
                "bucket-untended",
                "This computer cannot manage the bucket {}. The error is: {}. Nothing in the bucket is deleted. \
                 Add it again: {}",
                public(&address),
                why.disclosed(),
                Step::TakeBucket { address: address.clone() }
            )
        })
        .collect()
}

fn document(
    node: &Node,
    host: NodeId,
    info: &VolumeInfo,
    bucket: &BucketInfo,
    undeletable_bytes: u64,
    retired: bool,
) -> BucketDoc {
    let (volume, usage, now) = (&info.volume, bucket.usage, wall_millis());
    BucketDoc {
        name: node.name_of(&host),
        site: node.manifest().stands_at(&host).map(|site| site.name().to_owned()).unwrap_or_default(),
        address: bucket.address.clone(),
        node: host.to_string(),
        volume: volume.to_string(),
        tender: node.name_of(&bucket.tender),
        tended_here: bucket.tender == node.id(),
        tender_answers: node.is_near(&bucket.tender),
        retired,
        problem: bucket.problem.clone(),
        // Through an outage a bucket goes on offering its room.
        needs_owner: bucket.problem.is_some() && info.free == 0,
        unknown_bytes: bucket.unknown_bytes,
        tender_leaving: node.manifest().is_retired(&Leaver::Node(bucket.tender)),
        enough_alone: info.absent == 0
            && node.volume_counts(volume)
            && node.rolls_lacking_on(volume).next().is_none(),
        whole: bucket.whole,
        lock_seconds: bucket.lock_ms / 1000,
        locked_until: (bucket.locked_until > now && !node.is_given_up(volume))
            .then(|| rfc3339(bucket.locked_until)),
        lock_overdue: bucket.lock_ms > 0 && (1..now + bucket.lock_ms / 2).contains(&bucket.locked_until),
        capacity_bytes: info.capacity,
        stored_bytes: usage.stored_bytes,
        undeletable_bytes,
        month: format!("{}-{:02}", 1970 + usage.month / 12, usage.month % 12 + 1),
        downloaded_bytes: usage.downloaded_bytes,
        checked_bytes: usage.checked_bytes,
        check_budget_bytes: usage.budget_bytes,
        read_requests: usage.reads,
        write_requests: usage.writes,
    }
}

/// Says how to add again, or give up, a bucket that no computer is expected to read.
pub fn unread(node: &Node, volume: &VolumeId) -> Option<Notice> {
    let (host, info) = node.manifest().volume(volume)?;
    let name = node.name_of(&host);
    Some(notice!(
        "bucket-unread",
        "The bucket {} may hold your latest work, and no computer is reading it. To get that work back, add it \
         again: {}. If the bucket is gone for good, report it as lost: {}",
        public(&plain(&name)),
        Step::TakeBucket { address: info.bucket.as_ref()?.address.clone() },
        Step::LostNode { node: name.clone() }
    ))
}

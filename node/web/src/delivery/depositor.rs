//! Keeps what a studio has left at its gateway in step with its links: copies, replaces and removes, and fetches the counts.

use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;
use std::time::{Duration, Instant};

use futures::TryStreamExt;
use safelight_commands::links::recall;
use safelight_commands::serving::deliveries::Link;
use safelight_commands::serving::{deliveries, facts};
use safelight_commands::{LeftDoc, WebServer, links};
use safelight_common::{Failure, Notice, Signal, blocking, timing};
use safelight_engine::tasks::{Job, Next, Worker};

use super::Delivery;
use super::gallery::{Gallery, Index};
use super::listing::Size;
use crate::deposit::sealed::{CHUNK, SEALED_CHUNK, Seal, sealed_len};
use crate::deposit::{BATCH_BYTES, Part, Reply, Request, Tally, Version};
use crate::frame::Refusal;
use crate::network::ask_gateway;

const LONGEST_PAUSE: Duration = Duration::from_secs(300);
/// Longest time between two looks at a deposit while nothing changes here.
const LOOK_PAUSE: Duration = Duration::from_secs(30);
/// Plain bytes in one request.
const BATCH_PLAIN: usize = BATCH_BYTES / SEALED_CHUNK * CHUNK;
/// Room that is reserved for the pictures of one photo, unless its file is smaller.
const PICTURES_GUESS: u64 = 600_000;

/// Why a deposit gets no further now, as the end of a sentence.
struct Obstacle(Notice);

impl From<Failure> for Obstacle {
    fn from(failure: Failure) -> Self {
        Self(failure.message)
    }
}

impl From<Refusal> for Obstacle {
    fn from(Refusal(_, failure): Refusal) -> Self {
        failure.into()
    }
}

impl From<io::Error> for Obstacle {
    fn from(error: io::Error) -> Self {
        tracing::debug!(%error, "the gateway was not asked");
        Self("the gateway does not answer".into())
    }
}

/// Runs beside the [`Depositor`], so that an ended link never waits for a long upload.
pub(super) struct DepositCheck {
    delivery: Arc<Delivery>,
    /// When stale links were last marked.
    marked: Option<Versions>,
    /// When the gateway last answered.
    checked: Option<(Versions, Instant)>,
}

impl DepositCheck {
    pub fn new(delivery: &Arc<Delivery>) -> Self {
        Self { delivery: Arc::clone(delivery), marked: None, checked: None }
    }
}

/// Of the settings and the library; and the gateway's room.
type Versions = (u64, u64, Option<u64>);

impl Worker for DepositCheck {
    const JOB: Job = Job { name: "deposit-check", activity: "checking its deliveries on the gateway" };

    fn signals(&self) -> Vec<&Signal> {
        let app = &self.delivery.app;
        vec![
            facts::library_changed(app.engine()),
            facts::settings_changed(app.engine()),
            facts::names_changed(app.engine()),
        ]
    }

    async fn work(&mut self) -> Result<Next, Failure> {
        let app = &self.delivery.app;

        let now = (
            facts::settings_changed(app.engine()).count(),
            deliveries::library_version(app.engine()).await?,
            app.web().gateway_room().ok(),
        );
        let marked = if self.marked == Some(now) { Ok(()) } else { recall::mark_stale(app).await };
        self.marked = marked.is_ok().then_some(now);
        let told = recall::tell_gateways(app).await;
        if self.checked.is_none_or(|(then, at)| then != now || at.elapsed() > LOOK_PAUSE) {
            self.checked = self.delivery.look().await.is_ok().then(|| (now, Instant::now()));
        }
        marked.and(told).map(|()| Next::Within(app.engine().period(timing().web_check)))
    }

    fn pause(_cost: Duration) -> Duration {
        timing().web_check.active
    }
}

/// Copies deliveries to the gateway. Each link shows what keeps it waiting.
pub(super) struct Depositor(pub Arc<Delivery>);

impl Worker for Depositor {
    const JOB: Job = Job { name: "deposits", activity: "uploading deliveries to the gateway" };

    fn signals(&self) -> Vec<&Signal> {
        vec![facts::settings_changed(self.0.app.engine())]
    }

    async fn work(&mut self) -> Result<Next, Failure> {
        let mut links = links::working(self.0.app.engine()).await?;
        links.retain(|link| link.leave && !link.is_left);
        let begun = Instant::now();
        let mut next = Next::unless(links.is_empty());
        for link in links.iter().rev() {
            if let Err(Obstacle(reason)) = self.0.copy(link).await {
                self.0.tell(link, LeftDoc::Waiting { reason });
                // What fails late must not keep the line and the processor busy all day.
                next = Next::After(timing().web_check.active + (4 * begun.elapsed()).min(LONGEST_PAUSE));
            }
        }
        Ok(next)
    }

    fn pause(_cost: Duration) -> Duration {
        timing().web_check.active
    }
}

impl Delivery {
    /// Removes the deposits of links that have ended, and checks those that are served.
    async fn look(&self) -> Result<(), Obstacle> {
        let state = self.network.state();
        // At the start the settings are not at work yet, which says nothing of what the gateway has.
        if state.behind.as_ref().map(|behind| behind.gateway)
            != facts::web_settings(self.app.engine()).gateway
        {
            return Ok(());
        }
        let has_gateway = state.welcome().is_some();
        if !has_gateway {
            for link in links::working(self.app.engine()).await?.iter().filter(|link| link.is_left) {
                self.change(link, |link| link.is_left = false).await?;
            }
        }
        if state.behind.is_none() {
            return Ok(());
        }
        // First, so that a link which is made meanwhile is among those that work.
        let Reply::Listed { deposits } = self.ask(Request::List, &[]).await? else { return Ok(()) };
        let _handing_over = self.handing_over.lock().await;
        let links = links::working(self.app.engine()).await?;
        self.network.left.lock().retain(|id, _| links.iter().any(|link| link.id == *id));
        let own: BTreeSet<String> =
            facts::lineage(self.app.engine()).iter().map(ToString::to_string).collect();
        for (id, studio) in &deposits {
            if own.contains(studio) && links.iter().all(|link| link.id != *id) {
                self.ask(Request::Remove { id: id.clone() }, &[]).await?;
            }
        }
        // The gateway's list counts, too: this computer may have forgotten what it left there.
        let is_there = |link: &&Link| {
            link.is_left || link.left_as.is_some() || deposits.iter().any(|(id, _)| *id == link.id)
        };
        for link in links.iter().filter(is_there) {
            let served = match self.galleries.of(&self.app, link).await {
                Ok(Some(gallery)) => match self.begin(link, &gallery).await? {
                    Reply::Held { is_whole: true, .. } => gallery.fingerprint(),
                    _ => None,
                },
                Ok(None) => self.ask(Request::Remove { id: link.id.clone() }, &[]).await.map(|_| None)?,
                // The gateway goes on serving while the shoot cannot be listed here.
                Err(_) => continue,
            };
            if link.left_as != served || (link.is_left && served.is_none()) {
                self.change(link, move |link| link.set_left(served)).await?;
            }
        }
        Ok(())
    }

    /// Announces the link's present version, and takes over the gateway's count.
    async fn begin(&self, link: &Link, gallery: &Gallery) -> Result<Reply, Obstacle> {
        let listing = &gallery.listing;
        let pictures: u64 =
            listing.photos.iter().map(|photo| listing.files[photo[0]].bytes.min(PICTURES_GUESS)).sum();
        let bytes = sealed_len(listing.zip_bytes + pictures);
        let request = Request::Begin { version: version(link, gallery), bytes, expires_ms: link.expires_ms };
        let reply = {
            let _in_order = self.network.deposit_order.lock().await;
            // The link may have ended since it was listed, and the gateway may have removed its deposit already.
            self.current(link).await?;
            self.ask(request, &[]).await?
        };
        if let Reply::Held { tally, .. } | Reply::NoRoom { tally } = &reply
            && tally.downloads > link.downloads
        {
            let tally = tally.clone();
            self.change(link, move |link| tally.clone().put_into(link)).await?;
        }
        Ok(reply)
    }

    async fn copy(&self, link: &Link) -> Result<(), Obstacle> {
        self.network.gateway_room().map_err(|cause| Obstacle(Notice::of_error(&cause)))?;
        let gallery =
            self.galleries.of(&self.app, link).await?.ok_or(Obstacle("none of its files is left".into()))?;
        let Reply::Held { zip_bytes, is_whole, .. } = self.begin(link, &gallery).await? else {
            return Err(no_room());
        };
        let fingerprint = gallery.fingerprint();
        if is_whole {
            return self.change(link, move |link| link.set_left(fingerprint)).await;
        }
        let version = version(link, &gallery);
        let seal = Arc::new(Seal::new(&link.secret, version.clone()));
        let writer = |part, chunk| Writer {
            delivery: self,
            seal: Arc::clone(&seal),
            version: version.clone(),
            part,
            chunk,
            plain: Vec::new(),
        };
        // A power cut may have torn the last batch, so it is sent again.
        let held = zip_bytes.min(sealed_len(gallery.listing.zip_bytes)).saturating_sub(BATCH_BYTES as u64);
        self.copy_zip(link, &gallery, writer(Part::Zip, held / SEALED_CHUNK as u64)).await?;
        let index = self.copy_pictures(link, &gallery, writer(Part::Pictures, 0)).await?;
        let mut indexing = writer(Part::Index, 0);
        indexing.write(&serde_json::to_vec(&index).expect("an index is plain JSON")).await?;
        indexing.finish().await?;
        // Counting ends here before it begins there.
        let _handing_over = self.handing_over.lock().await;
        let shown = self.galleries.of(&self.app, &self.current(link).await?).await?;
        if shown.and_then(|gallery| gallery.fingerprint()) != fingerprint {
            return Err(Obstacle("its files have changed".into()));
        }
        self.change(link, move |link| link.set_left(fingerprint)).await?;
        let tally = Tally::of(&self.current(link).await?);
        self.ask(Request::Finish { version, tally }, &[]).await.map(drop)
    }

    async fn current(&self, link: &Link) -> Result<Link, Obstacle> {
        links::find(self.app.engine(), &link.id).await?.ok_or(Obstacle("the link has ended".into()))
    }

    async fn copy_zip(&self, link: &Link, gallery: &Gallery, mut writer: Writer<'_>) -> Result<(), Obstacle> {
        let (mut bytes_done, bytes_total) = (writer.chunk * CHUNK as u64, gallery.listing.zip_bytes);
        let mut chunks = gallery.zip(&self.app, bytes_done..bytes_total).await?;
        while let Some(chunk) = chunks.try_next().await? {
            self.tell(link, LeftDoc::Copying { bytes_done, bytes_total });
            writer.write(&chunk).await?;
            bytes_done += chunk.len() as u64;
        }
        writer.finish().await
    }

    /// Returns the index, which says where each picture lies.
    async fn copy_pictures(
        &self,
        link: &Link,
        gallery: &Gallery,
        mut writer: Writer<'_>,
    ) -> Result<Index, Obstacle> {
        let (mut listing, mut end) = (gallery.listing.clone(), 0);
        for at in gallery.listing.photos.iter().map(|photo| photo[0]) {
            let for_cover = (listing.cover == Some(at)).then_some(Size::Medium);
            for size in [Size::Small, Size::Large].into_iter().chain(for_cover) {
                let jpeg = gallery.picture(&self.app, at, size).await?.unwrap_or_default();
                listing.files[at].pictures[size as usize] = end..end + jpeg.len() as u64;
                end += jpeg.len() as u64;
                writer.write(&jpeg).await?;
            }
        }
        writer.finish().await?;
        // The gateway learns nothing of the shoot that the client does not.
        let link = Link {
            shoot: link.title.clone(),
            measured_at: String::new(),
            cover: None,
            names: Default::default(),
            ..link.clone()
        };
        Ok(Index { link, listing })
    }

    async fn ask(&self, request: Request, sealed: &[u8]) -> Result<Reply, Obstacle> {
        match ask_gateway(&self.network, request, sealed).await? {
            Reply::Failed => Err(Obstacle("the gateway could not store it".into())),
            reply => Ok(reply),
        }
    }

    async fn change(&self, link: &Link, change: impl Fn(&mut Link) + Send + 'static) -> Result<(), Obstacle> {
        let id = link.id.clone();
        let always = move |link: &mut Link| {
            change(link);
            true
        };
        Ok(deliveries::change_link(self.app.engine(), id, always).await.map(drop)?)
    }

    fn tell(&self, link: &Link, state: LeftDoc) {
        self.network.left.lock().insert(link.id.clone(), state);
    }
}

/// The tag tells nothing of the files to whoever lacks the link's key.
fn version(link: &Link, gallery: &Gallery) -> Version {
    Version {
        id: link.id.clone(),
        tag: blake3::keyed_hash(&link.key, &gallery.listing.zip_tag).to_hex()[..32].to_owned(),
    }
}

fn no_room() -> Obstacle {
    Obstacle("the gateway has no room for it".into())
}

/// Seals one part, and sends it in batches.
struct Writer<'a> {
    delivery: &'a Delivery,
    seal: Arc<Seal>,
    version: Version,
    part: Part,
    /// The number of the chunk with which `plain` begins.
    chunk: u64,
    plain: Vec<u8>,
}

impl Writer<'_> {
    async fn write(&mut self, bytes: &[u8]) -> Result<(), Obstacle> {
        self.plain.extend_from_slice(bytes);
        while self.plain.len() >= BATCH_PLAIN {
            let rest = self.plain.split_off(BATCH_PLAIN);
            let batch = std::mem::replace(&mut self.plain, rest);
            self.send(batch).await?;
        }
        Ok(())
    }

    async fn finish(mut self) -> Result<(), Obstacle> {
        let rest = std::mem::take(&mut self.plain);
        self.send(rest).await
    }

    async fn send(&mut self, plain: Vec<u8>) -> Result<(), Obstacle> {
        let (seal, part, first) = (Arc::clone(&self.seal), self.part, self.chunk);
        self.chunk += (plain.len() / CHUNK) as u64;
        let sealed = blocking(move || seal.seal(part, first, &plain)).await;
        let request = Request::Put {
            version: self.version.clone(),
            part,
            at: first * SEALED_CHUNK as u64,
            bytes: sealed.len(),
        };
        match self.delivery.ask(request, &sealed).await? {
            Reply::Done => Ok(()),
            _ => Err(no_room()),
        }
    }
}

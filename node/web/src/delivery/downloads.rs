//! Downloads, and how they are counted.
//!
//! One download is one browser taking the photos: as a ZIP, one by one, in any ranges, with any breaks. It is counted, durably,
//! before its first byte. The same browser is counted again when it starts the whole ZIP anew after it had all of it, and
//! whenever it has taken far more than the link holds.

use std::ops::Range;
use std::sync::Arc;

use axum::extract::{Path, State};
use axum::http::{HeaderMap, Method};
use axum::response::Response;
use futures::stream::{self, StreamExt, TryStreamExt};
use safelight_commands::serving::deliveries;
use safelight_commands::serving::deliveries::Link;
use safelight_common::{Failure, blocking};
use safelight_library::browse::stream::ByteStream;
use safelight_library::cache::recent::Recent;
use safelight_proto::id::Hash;
use tokio::sync::Mutex;

use super::{Closed, Delivery, FilePath, Guest, Shared};
use crate::deposit::Tally;
use crate::deposit::sealed::broke_off;
use crate::files::{Offer, body, play};

/// One download may take all twice, and this much more: what is on its way when a line breaks is sent again.
const SPARE_BYTES: u64 = 64 << 20;
/// Browsers that a link remembers as counted.
const MAX_COUNTED: usize = 1000;
/// Accounts that are kept while no download uses them. One that is forgotten starts at zero.
const KEPT_ACCOUNTS: usize = 64;
/// A download looks whether it is still allowed after every so many bytes.
const LOOK_BYTES: u64 = 8 << 20;

/// By link and browser.
#[derive(Default)]
pub struct Accounts(Mutex<Recent<(String, u64), Mutex<Account>, KEPT_ACCOUNTS>>);

/// What a browser was sent since it was counted.
#[derive(Default)]
struct Account {
    bytes: u64,
    zip_bytes: u64,
}

enum Subject {
    /// By its id.
    File(String),
    /// A film that is played. That is no download.
    Film(String),
    Zip {
        tag: Hash,
        is_whole: bool,
    },
}

pub(super) async fn one(
    State(delivery): Shared,
    Path((id, file_id)): FilePath,
    method: Method,
    headers: HeaderMap,
) -> Result<Response, Closed> {
    let guest =
        Some(delivery.admit(&id, &headers).await?).filter(Guest::may_download).ok_or(Closed::UsedUp)?;
    let at = guest.gallery.find(&file_id).ok_or(Closed::NoFile)?;
    let answer = guest.gallery.listing.files[at].offer().answer(&headers);
    fill(answer, method, delivery, guest, at, Subject::File(file_id)).await
}

pub(super) async fn film(
    State(delivery): Shared,
    Path((id, file_id)): FilePath,
    method: Method,
    headers: HeaderMap,
) -> Result<Response, Closed> {
    let guest = Some(delivery.admit(&id, &headers).await?).filter(Guest::may_play).ok_or(Closed::NoFile)?;
    let at = guest.gallery.find(&file_id).ok_or(Closed::NoFile)?;
    let file = &guest.gallery.listing.files[at];
    let (media_type, (answer, range)) =
        (file.film_type().ok_or(Closed::NoFile)?, file.offer().answer(&headers));
    fill((play(answer, media_type), range), method, delivery, guest, at, Subject::Film(file_id)).await
}

/// Gives an answer the bytes of the file `at`.
async fn fill(
    (mut answer, range): (Response, Option<Range<u64>>),
    method: Method,
    delivery: Arc<Delivery>,
    guest: Guest,
    at: usize,
    subject: Subject,
) -> Result<Response, Closed> {
    if let Some(range) = range.filter(|_| method == Method::GET) {
        let chunks = guest.gallery.file(&delivery.app, at, range).await?;
        *answer.body_mut() = body(Transfer::begin(delivery, guest, subject).await?.of(chunks));
    }
    Ok(answer)
}

pub(super) async fn all(
    State(delivery): Shared,
    Path(id): Path<String>,
    method: Method,
    headers: HeaderMap,
) -> Result<Response, Closed> {
    let guest =
        Some(delivery.admit(&id, &headers).await?).filter(Guest::may_download).ok_or(Closed::UsedUp)?;
    let (listing, name) = (&guest.gallery.listing, format!("{}.zip", guest.link.title));
    let (bytes, tag) = (listing.zip_bytes, Hash(listing.zip_tag));
    let offer = Offer { name: &name, media_type: "application/zip", bytes, tag, modified_ms: None };
    let (mut answer, range) = offer.answer(&headers);
    if let Some(range) = range.filter(|_| method == Method::GET) {
        let subject = Subject::Zip { tag, is_whole: range == (0..bytes) };
        let chunks = guest.gallery.zip(&delivery.app, range).await?;
        *answer.body_mut() = body(Transfer::begin(delivery, guest, subject).await?.of(chunks));
    }
    Ok(answer)
}

pub fn has_one_left(link: &Link) -> bool {
    link.max_downloads.is_none_or(|most| link.downloads < most)
}

/// Counts a download of this browser; unless it is a further one, only where none is counted yet.
async fn count(delivery: &Delivery, guest: &Guest, is_further: bool) -> Result<(), Closed> {
    let (id, browser, most) = (guest.link.id.clone(), guest.browser, guest.link.max_downloads);
    let change = move |tally: &mut Tally| {
        if !is_further && tally.counted.contains(&browser) {
            return true;
        }
        let is_allowed = most.is_none_or(|most| tally.downloads < most);
        tally.downloads += 1;
        tally.counted.retain(|other| *other != browser);
        tally.counted.insert(0, browser);
        tally.counted.truncate(MAX_COUNTED);
        is_allowed
    };
    let is_counted = if guest.gallery.is_deposit() {
        let shelf = Arc::clone(&delivery.network.shelf);
        blocking(move || shelf.count(&id, change)).await.map_err(broke_off)?
    } else if guest.link.is_left {
        // Only one computer can hold a limit.
        return if most.is_some() { Err(Closed::Moved) } else { Ok(()) };
    } else {
        let change = move |link: &mut Link| {
            let mut tally = Tally::of(link);
            let is_allowed = change(&mut tally) && !(link.is_left && most.is_some());
            tally.put_into(link);
            is_allowed
        };
        deliveries::change_link(delivery.app.engine(), id, change).await?
    };
    if is_counted { Ok(()) } else { Err(Closed::UsedUp) }
}

/// One answer on its way.
struct Transfer {
    delivery: Arc<Delivery>,
    guest: Guest,
    subject: Subject,
    account: Arc<Mutex<Account>>,
    since_look: u64,
}

impl Transfer {
    async fn begin(delivery: Arc<Delivery>, guest: Guest, subject: Subject) -> Result<Self, Closed> {
        if !guest.is_counted() && !matches!(subject, Subject::Film(_)) {
            count(&delivery, &guest, false).await?;
        }
        let account = {
            let (accounts, key) = (delivery.accounts.0.lock().await, (guest.link.id.clone(), guest.browser));
            accounts.get(&key).unwrap_or_else(|| accounts.put(key, Mutex::default(), 1))
        };
        let starts_anew = matches!(subject, Subject::Zip { is_whole: true, .. });
        let transfer = Self { delivery, guest, subject, account, since_look: 0 };
        transfer.charge(0, starts_anew).await?;
        Ok(transfer)
    }

    /// These chunks, as long as they are allowed.
    fn of(self, chunks: ByteStream) -> ByteStream {
        let allowed = stream::try_unfold((Box::new(self), chunks), |(mut transfer, mut chunks)| async move {
            let Some(chunk) = chunks.try_next().await? else { return Ok(None) };
            match transfer.pass(chunk.len() as u64).await {
                Ok(()) => Ok(Some((chunk, (transfer, chunks)))),
                Err(_) => Err(Failure::new("the link does not allow this download any more")),
            }
        });
        allowed.boxed()
    }

    async fn pass(&mut self, bytes: u64) -> Result<(), Closed> {
        self.since_look += bytes;
        if self.since_look >= LOOK_BYTES {
            self.since_look = 0;
            Box::pin(self.look()).await?;
        }
        self.charge(bytes, false).await
    }

    async fn charge(&self, bytes: u64, starts_anew: bool) -> Result<(), Closed> {
        if matches!(self.subject, Subject::Film(_)) {
            return Ok(());
        }
        let (mut account, all) = (self.account.lock().await, self.guest.gallery.listing.zip_bytes);
        if account.bytes > 2 * all + SPARE_BYTES || (starts_anew && account.zip_bytes >= all) {
            count(&self.delivery, &self.guest, true).await?;
            *account = Account::default();
        }
        account.bytes += bytes;
        if matches!(self.subject, Subject::Zip { .. }) {
            account.zip_bytes = if starts_anew { 0 } else { account.zip_bytes + bytes };
        }
        Ok(())
    }

    /// Whether the link still works, and still has what is being sent.
    async fn look(&self) -> Result<(), Closed> {
        let (link, deposited) =
            self.delivery.find(&self.guest.link.id, Some(&self.guest.link.secret)).await?;
        let gallery = self.delivery.gallery(&link, deposited).await?;
        let is_there = match &self.subject {
            Subject::File(id) | Subject::Film(id) => gallery.find(id).is_some(),
            Subject::Zip { tag, .. } => gallery.listing.zip_tag == tag.0,
        };
        if is_there { Ok(()) } else { Err(Closed::NoFile) }
    }
}

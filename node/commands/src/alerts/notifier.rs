//! Everything about messages that a node keeps: the ways with their secrets in `notify.json`, what was told in `notified.json`, both for
//! the eyes of their owner alone. Here the pure parts are put together; nothing is sent.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::{fs, io};

use parking_lot::Mutex;
use safelight_common::notice::public;
use safelight_common::units::{moment, rfc3339};
use safelight_common::{Notice, Signal, Step, notice, wall_millis};
use safelight_engine::home_disk::HomeState;
use safelight_platform::fs::durable::replace_secret;
use safelight_platform::fs::file;
use safelight_proto::id::NodeId;
use safelight_proto::record;
use safelight_store::home::{NOTES, WAYS};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::book::{Book, Due};
use super::cards::{Card, Cards};
use super::concerns::Picture;
use super::delivery::Delivery;
use super::event::Marker;
use super::message::Message;
use super::pace::Pace;
use super::turns::{Peer, before};
use super::ways::{How, MAX_WAYS, Way, name};
use crate::overview::document::StatusDoc;

/// What is kept of messages that went out, and of those to come.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
struct Notes {
    book: Book,
    cards: Cards,
    deliveries: BTreeMap<String, Delivery>,
}

#[derive(Default)]
struct Papers {
    ways: Vec<Way>,
    has_unreadable_ways: bool,
    notes: Notes,
    /// The notes as they were last written to the disk.
    kept: Vec<u8>,
    /// Ways in which something is under way.
    busy: BTreeSet<String>,
}

/// See the module's documentation.
pub struct Notifier {
    home: PathBuf,
    pub marker: Marker,
    papers: Mutex<Papers>,
    /// Held by whoever changes the ways: the disk is slow, and nobody else waits for it.
    turn: Mutex<()>,
    /// Raised when ways change.
    pub changed: Signal,
}

/// A message on its way.
#[derive(Debug, Clone)]
pub struct Parcel {
    pub way: Way,
    pub message: Message,
    /// What it tells; nothing for a ping.
    pub due: Vec<Due>,
}

/// How a way is, for people.
pub struct WayState {
    pub way: Way,
    pub delivery: Delivery,
    /// Events that are still to be told in it.
    pub waiting: u64,
}

impl Notifier {
    /// What the home in `dir` has of it. Blocks.
    pub fn open(dir: &Path, marker: Marker) -> Self {
        let ways: Option<Vec<Way>> = read(&dir.join(WAYS));
        let has_unreadable_ways = ways.is_none();
        let ways = ways.unwrap_or_default();
        // Without the notes, what still lasts is told once more.
        let notes: Notes = read(&dir.join(NOTES)).unwrap_or_default();
        // What is unchanged since is not written again; where there is none, none is made.
        let kept = serde_json::to_vec(&notes).unwrap_or_default();
        let papers = Mutex::new(Papers { ways, has_unreadable_ways, notes, kept, busy: BTreeSet::new() });
        Self { home: dir.to_owned(), marker, papers, turn: Mutex::default(), changed: Signal::default() }
    }

    /// Whether anybody is to be told of anything.
    pub fn has_ways(&self) -> bool {
        !self.papers.lock().ways.is_empty()
    }

    pub fn ways(&self) -> Vec<Way> {
        self.papers.lock().ways.clone()
    }

    /// How each way is.
    pub fn states(&self, now: u64, pace: &Pace) -> Vec<WayState> {
        let papers = self.papers.lock();
        let state = |way: &Way| WayState {
            way: way.clone(),
            delivery: papers.notes.deliveries.get(&way.name).cloned().unwrap_or_default(),
            waiting: match way.how.carries_messages() {
                true => papers.notes.book.due(way.target, 0, now, pace).len() as u64,
                false => 0,
            },
        };
        papers.ways.iter().map(state).collect()
    }

    /// Ways in which nothing arrives, for `status`.
    pub fn warnings(&self) -> Vec<Notice> {
        let papers = self.papers.lock();
        let sentence = |way: &Way| {
            let delivery = papers.notes.deliveries.get(&way.name)?;
            let (since, reason) = (delivery.failing_since?, delivery.reason.as_ref()?);
            Some(notice!(
                "alerts-failing",
                "Alerts by {} ({}) have not arrived since {}. The error is: {}. Your photos are not affected. To \
                 send a test: {}",
                public(&way.name),
                way.how.shown(),
                public(&moment(&rfc3339(since))),
                reason,
                Step::TestAlerts
            ))
        };
        papers.ways.iter().filter_map(sentence).collect()
    }

    /// Adds a way, durably. Blocks.
    pub fn add(&self, wished: Option<&str>, how: How, target: u32) -> Result<Way, AddError> {
        let _turn = self.turn.lock();
        let mut ways = self.ways();
        if ways.len() >= MAX_WAYS {
            return Err(AddError::TooMany);
        }
        let name = name(wished, &how, &ways).map_err(AddError::Name)?;
        let way = Way { name, target, how };
        ways.push(way.clone());
        self.keep_ways(&ways).map_err(AddError::Disk)?;
        self.papers.lock().ways = ways;
        self.changed.raise();
        Ok(way)
    }

    /// Forgets a way, and what was told in it. Blocks. Says whether there was one.
    pub fn remove(&self, name: &str) -> io::Result<Option<Way>> {
        let _turn = self.turn.lock();
        let mut ways = self.ways();
        let Some(at) = ways.iter().position(|way| way.name == name) else { return Ok(None) };
        let way = ways.remove(at);
        self.keep_ways(&ways)?;
        let targets: Vec<u32> = ways.iter().map(|way| way.target).collect();
        let mut papers = self.papers.lock();
        papers.notes.book.keep_only(&targets);
        papers.notes.deliveries.remove(name);
        papers.ways = ways;
        drop(papers);
        self.changed.raise();
        Ok(Some(way))
    }

    /// Whether the file of the ways could not be read, and is not replaced yet.
    pub fn has_unreadable_ways(&self) -> bool {
        self.papers.lock().has_unreadable_ways
    }

    /// Goes on without such a file, durably. Blocks.
    pub fn accept_unreadable_ways(&self) -> io::Result<()> {
        let _turn = self.turn.lock();
        if self.has_unreadable_ways() { self.keep_ways(&[]) } else { Ok(()) }
    }

    fn keep_ways(&self, ways: &[Way]) -> io::Result<()> {
        if self.has_unreadable_ways() {
            let aside = format!("{WAYS}.set-aside-{}", wall_millis());
            match file::rename(self.home.join(WAYS), self.home.join(aside)) {
                Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
                _ => self.papers.lock().has_unreadable_ways = false,
            }
        }
        replace_secret(&self.home.join(WAYS), &zeroize::Zeroizing::new(serde_json::to_vec(ways)?))
    }

    /// Writes down what was told, if that is news. Blocks.
    pub fn keep_notes(&self) -> io::Result<()> {
        let _turn = self.turn.lock();
        let notes = self.papers.lock().notes.clone();
        let text = serde_json::to_vec(&notes)?;
        if text == self.papers.lock().kept {
            return Ok(());
        }
        replace_secret(&self.home.join(NOTES), &text)?;
        self.papers.lock().kept = text;
        Ok(())
    }

    /// Takes note of a card that was taken in, where somebody is to be told of it.
    pub fn expect(&self, card: Card) {
        let mut papers = self.papers.lock();
        if papers.ways.iter().any(|way| way.how.carries_messages()) {
            papers.notes.cards.add(card);
        }
    }

    /// Cards of which somebody has yet to be told. A message can be hours late, so they are judged anew until it arrives.
    pub fn untold_cards(&self) -> Vec<Card> {
        let Papers { ways, notes, .. } = &*self.papers.lock();
        let is_untold = |card: &&Card| {
            let mut ways = ways.iter().filter(|way| way.how.carries_messages());
            card.safe_since.is_none() || ways.any(|way| !notes.book.has_told_card(way.target, card.number))
        };
        notes.cards.all().iter().filter(is_untold).cloned().collect()
    }

    /// Takes note of which cards may be formatted now; gives all that are news.
    pub fn settle_cards(&self, judged: &BTreeMap<u64, bool>, now: u64) -> Vec<Card> {
        let mut papers = self.papers.lock();
        papers.notes.cards.settle(judged, now);
        papers.notes.cards.safe().cloned().collect()
    }

    /// Takes note that this computer runs.
    pub fn stay_awake(&self, now: u64, pace: &Pace) {
        self.papers.lock().notes.book.stay_awake(now, pace);
    }

    /// What is to be sent now. Whoever gets a parcel reports back by [`Self::note`].
    pub fn decide(
        &self,
        picture: &Picture<'_>,
        me: &Peer,
        from: &str,
        peers: &[Peer],
        pace: &Pace,
    ) -> Vec<Parcel> {
        let mut papers = self.papers.lock();
        let Papers { ways, notes, busy, .. } = &mut *papers;
        let now = picture.now;
        notes.book.observe(now, picture.standing(pace), pace);
        let more = picture.shoots_at_risk().saturating_sub(notes.book.shoots()) as u64;
        let mut parcels = Vec::new();
        for way in ways.iter() {
            hear(&mut notes.book, way, &me.node, peers, now);
            let delivery = notes.deliveries.get(&way.name).cloned().unwrap_or_default();
            if busy.contains(&way.name) || !delivery.may_try(now, pace) {
                continue;
            }
            let Ok(number) = getrandom::u64() else { continue };
            let (due, message) = match &way.how {
                How::Ping { every_seconds, .. } => {
                    let every = every_seconds.saturating_mul(1000);
                    let again = delivery.arrived.map_or(0, |at| at.saturating_add(every));
                    if now < again || !is_all_safe(picture.status) {
                        continue;
                    }
                    (Vec::new(), Message::test(number, now, from))
                }
                _ => {
                    let wait = before(&me.node, me.is_studio, peers, way.target).saturating_mul(pace.turn());
                    let due = notes.book.due(way.target, wait, now, pace);
                    if due.is_empty() {
                        continue;
                    }
                    let lines = due.iter().map(|due| picture.line(due)).collect();
                    (due, Message::new(number, now, from, lines, more))
                }
            };
            busy.insert(way.name.clone());
            parcels.push(Parcel { way: way.clone(), message, due });
        }
        parcels
    }

    /// Takes note of how an attempt ended.
    pub fn note(&self, parcel: &Parcel, result: Result<(), Notice>, now: u64, pace: &Pace) {
        let mut papers = self.papers.lock();
        papers.busy.remove(&parcel.way.name);
        // It may have been removed meanwhile.
        if !papers.ways.contains(&parcel.way) {
            return;
        }
        if result.is_ok() {
            papers.notes.book.note(parcel.way.target, &parcel.due, now);
        }
        papers.notes.deliveries.entry(parcel.way.name.clone()).or_default().note(result, now, pace);
    }

    /// Takes note that a test arrived: what failed before may be tried again at once.
    pub fn note_test(&self, way: &Way, now: u64) {
        let mut papers = self.papers.lock();
        if papers.ways.contains(way) {
            let arrived = Delivery { arrived: Some(now), ..Delivery::default() };
            papers.notes.deliveries.insert(way.name.clone(), arrived);
        }
        drop(papers);
        self.changed.raise();
    }

    /// What other computers are to know: whom this one reaches, and what it told them.
    pub fn said(&self) -> Vec<record::Way> {
        let papers = self.papers.lock();
        let targets: BTreeSet<u32> =
            papers.ways.iter().filter(|way| way.how.is_shared()).map(|way| way.target).collect();
        let way = |target| record::Way { target, told: papers.notes.book.told(target) };
        targets.into_iter().map(way).collect()
    }
}

/// Why a way is not added.
#[derive(Debug)]
pub enum AddError {
    TooMany,
    Name(String),
    Disk(io::Error),
}

/// Takes note of what others told the person that `way` leads to.
fn hear(book: &mut Book, way: &Way, me: &NodeId, peers: &[Peer], now: u64) {
    for peer in peers.iter().filter(|peer| peer.node != *me) {
        for said in peer.ways.iter().filter(|said| said.target == way.target) {
            book.hear(way.target, &said.told, peer.is_studio, now);
        }
    }
}

/// Whether a ping may say so.
pub fn is_all_safe(status: &StatusDoc) -> bool {
    let home = status.home.as_ref().is_none_or(|home| home.state <= HomeState::Low);
    status.verdict.is_safe() && status.last_answer.is_none() && home
}

/// A file of ours. One that is missing is empty, and one that cannot be read gives nothing.
fn read<T: DeserializeOwned + Default>(path: &Path) -> Option<T> {
    match fs::read(path).and_then(|bytes| Ok(serde_json::from_slice(&zeroize::Zeroizing::new(bytes))?)) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Some(T::default()),
        read => read.inspect_err(|error| tracing::warn!("{} cannot be read: {error}", path.display())).ok(),
    }
}

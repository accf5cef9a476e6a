//! Anti-entropy: range-based set reconciliation over the ids of all standing records.
//!
//! Whoever begins says how many records it has and what their ids add up to; when the other has the same, that is all, and
//! costs neither of them more than that. Else they mostly differ in what was said of late. So it also says what the ids add
//! up to that are older than some times, the other names the latest of these before which it has the same, and they compare
//! the rest with negentropy, protocol version 1 (Meyer, "Range-Based Set Reconciliation", 2022). Sums and fingerprints only
//! find differences, every record that comes is verified by itself.

use std::sync::Arc;

use negentropy::Negentropy;
use safelight_proto::id::RecordId;
use safelight_proto::limit;
use safelight_proto::record::Hlc;

mod ids;
mod sum;

pub use ids::Ids;
use ids::{Numbered, Since};

/// Rounds after which a session gives up: a peer whose set changes all the while, or that lies.
pub const ROUNDS: u32 = 64;

/// How a session begins: a set's number and sum, then times, the latest first, each with the sum of what is older.
const DIGEST: u8 = 0;
/// The answer to a digest of the same set.
const SAME: u8 = 1;
/// That to one of another: a time before which there is no difference.
const OTHER: u8 = 2;
/// A time, and a message of negentropy about what was said since.
const SINCE: u8 = 3;
/// Bytes of a set's number and sum.
const WHOLE: usize = 8 + 32;
/// Bytes of a time and the sum of what is older.
const OLDER: usize = 8 + 32;
/// Most times in a digest: each is four times as far back.
const TIMES: usize = 16;

/// A reconciliation message that cannot be followed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("a reconciliation message that cannot be followed: {0}")]
pub struct SyncError(String);

impl From<negentropy::Error> for SyncError {
    fn from(error: negentropy::Error) -> Self {
        Self(format!("{error:?}"))
    }
}

/// The set at one moment, shared by all sessions of that moment.
#[derive(Debug, Clone)]
pub struct Snapshot(Arc<Set>);

#[derive(Debug)]
struct Set {
    ids: Numbered,
    /// How every session of this moment begins.
    digest: Vec<u8>,
}

impl Snapshot {
    /// The set as it is now.
    pub fn of(ids: &Ids) -> Self {
        let ids = Numbered::new(ids.clone());
        Self(Arc::new(Set { digest: digest(&ids), ids }))
    }

    /// The answer to another's step.
    pub fn answer(&self, message: &[u8]) -> Result<Vec<u8>, SyncError> {
        match message.split_first() {
            Some((&DIGEST, digest)) => self.compare(digest),
            Some((&SINCE, rest)) => {
                let (time, message) = rest.split_first_chunk().ok_or_else(cut_short)?;
                Ok(self.since(hlc(time))?.reconcile(message)?)
            }
            _ => Err(SyncError("of no known kind".into())),
        }
    }

    /// Says what this set has in common with that of a digest.
    fn compare(&self, digest: &[u8]) -> Result<Vec<u8>, SyncError> {
        let (whole, times) = digest.split_first_chunk::<WHOLE>().ok_or_else(cut_short)?;
        if self.0.digest[1..].starts_with(whole) {
            return Ok(vec![SAME]);
        }
        let times = times.chunks_exact(OLDER).take(TIMES).filter_map(<[u8]>::split_first_chunk);
        let same = |time: &[u8; 8], sum: &[u8]| self.0.ids.before(hlc(time)).1.to_bytes() == *sum;
        let since = times.into_iter().find(|(time, sum)| same(time, sum)).map_or([0; 8], |(time, _)| *time);
        Ok([&[OTHER][..], &since].concat())
    }

    /// One side of the comparison of what was said since `time`.
    fn since(&self, time: Hlc) -> Result<Negentropy<'_, Since<'_>>, SyncError> {
        Ok(Negentropy::owned(Since::new(&self.0.ids, time), frame_limit())?)
    }
}

fn digest(set: &Numbered) -> Vec<u8> {
    let mut digest = [&[DIGEST][..], &(set.ids().len() as u64).to_be_bytes(), &set.ids().sum()].concat();
    for time in set.times().take(TIMES) {
        digest.extend(time.0.to_be_bytes());
        digest.extend(set.before(time).1.to_bytes());
    }
    digest
}

/// The initiator's side of one reconciliation.
#[derive(Debug)]
pub struct Session {
    snapshot: Snapshot,
    /// Before that there is no difference.
    since: Hlc,
    rounds: u32,
    have: Vec<RecordId>,
    need: Vec<RecordId>,
}

/// The next action of a session.
#[derive(Debug, PartialEq, Eq)]
pub enum Next {
    /// Send this and wait for the answer.
    Send(Vec<u8>),
    /// Both sets are compared.
    Done {
        /// Records that the peer lacks.
        have: Vec<RecordId>,
        /// Records that this node lacks.
        need: Vec<RecordId>,
    },
}

impl Session {
    /// Begins: the session and its first message.
    pub fn begin(snapshot: Snapshot) -> (Self, Vec<u8>) {
        let message = snapshot.0.digest.clone();
        (Self { snapshot, since: Hlc(0), rounds: 0, have: Vec::new(), need: Vec::new() }, message)
    }

    /// Goes on with the other's answer.
    pub fn step(&mut self, message: &[u8]) -> Result<Next, SyncError> {
        self.rounds += 1;
        if self.rounds > ROUNDS {
            return Err(SyncError(format!("no end after {ROUNDS} rounds")));
        }
        let next = match message {
            [SAME] => None,
            [OTHER, time @ ..] => {
                self.since = hlc(time.try_into().map_err(|_| cut_short())?);
                Some(self.snapshot.since(self.since)?.initiate()?)
            }
            _ => self.reconcile(message)?,
        };
        Ok(match next {
            Some(message) => Next::Send([&[SINCE][..], &self.since.0.to_be_bytes(), &message].concat()),
            None => Next::Done { have: sorted(&mut self.have), need: sorted(&mut self.need) },
        })
    }

    fn reconcile(&mut self, message: &[u8]) -> Result<Option<Vec<u8>>, SyncError> {
        let mut side = self.snapshot.since(self.since)?;
        side.set_initiator();
        let (mut have, mut need) = (Vec::new(), Vec::new());
        let next = side.reconcile_with_ids(message, &mut have, &mut need)?;
        self.have.extend(have.iter().map(|id| RecordId(*id.as_bytes())));
        self.need.extend(need.iter().map(|id| RecordId(*id.as_bytes())));
        Ok(next)
    }
}

/// The library collects ids in unordered sets; the core must not depend on their order.
fn sorted(ids: &mut Vec<RecordId>) -> Vec<RecordId> {
    ids.sort_unstable();
    ids.dedup();
    std::mem::take(ids)
}

fn hlc(bytes: &[u8; 8]) -> Hlc {
    Hlc(u64::from_be_bytes(*bytes))
}

fn cut_short() -> SyncError {
    SyncError("it is cut short".into())
}

fn frame_limit() -> u64 {
    (limit::RECONCILE_BYTES / 2) as u64
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    fn ids(range: std::ops::Range<u32>) -> Ids {
        range.map(|n| (Hlc(n.into()), RecordId(*blake3::hash(&n.to_be_bytes()).as_bytes()))).collect()
    }

    fn reconcile(ours: &Ids, theirs: &Ids) -> (usize, usize, u32) {
        let (mut session, mut message) = Session::begin(Snapshot::of(ours));
        let other = Snapshot::of(theirs);
        loop {
            let answer = other.answer(&message).expect("answers");
            match session.step(&answer).expect("follows") {
                Next::Send(next) => message = next,
                Next::Done { have, need } => {
                    let only = |a: &Ids, b: &Ids| {
                        let only = a.iter().filter(|id| !b.contains(id));
                        only.map(|(_, id)| *id).collect::<BTreeSet<_>>().into_iter().collect::<Vec<_>>()
                    };
                    assert_eq!(have, only(ours, theirs));
                    assert_eq!(need, only(theirs, ours));
                    return (have.len(), need.len(), session.rounds);
                }
            }
        }
    }

    #[test]
    fn both_differences_are_found() {
        assert_eq!(reconcile(&ids(0..5_000), &ids(0..5_000)).2, 1, "equal sets cost one round trip");
        reconcile(&ids(0..5_000), &ids(100..6_000));
        reconcile(&ids(0..0), &ids(0..20_000));
        reconcile(&ids(0..20_000), &ids(0..0));
        reconcile(&ids(0..40_000), &ids(39_000..80_000));
        let without = |mut set: Ids, places: [usize; 2]| {
            let gone = places.map(|place| *set.iter().nth(place).expect("so many"));
            gone.iter().for_each(|id| set.remove(id));
            set
        };
        let (one, other) = (without(ids(0..40_100), [7, 39_990]), without(ids(0..40_000), [20_000, 39_500]));
        reconcile(&one, &other);
    }

    #[test]
    fn noise_is_an_error() {
        let (mut session, _) = Session::begin(Snapshot::of(&ids(0..10)));
        assert!(session.step(b"").is_err());
        assert!(session.step(&[0x99, 1, 2]).is_err());
        assert!(Snapshot::of(&ids(0..10)).answer(&[1, 2, 3]).is_err());
    }
}

//! What happened: a hash of all of it, and a timeline that people can read.

use blake3::Hasher;
use safelight_proto::id::RollId;

use crate::event::Event;

#[derive(Debug, Default)]
pub struct Trace {
    hasher: Hasher,
    events: u64,
    kinds: [u64; 24],
    lines: Option<Vec<String>>,
    /// A roll whose shards are followed, by the first digits of its id.
    pub followed: Option<String>,
}

impl Trace {
    /// A trace; with a timeline where somebody wants to read it.
    pub fn new(timeline: bool) -> Self {
        Self { lines: timeline.then(Vec::new), ..Self::default() }
    }

    /// Something happened at a moment on a machine; `what` in numbers.
    pub fn note(&mut self, now: u64, machine: usize, what: [u64; 4]) {
        self.events += 1;
        self.kinds[(what[0] as usize).min(23)] += 1;
        let mut bytes = [0; 48];
        for (slot, number) in bytes.chunks_exact_mut(8).zip([now, machine as u64].iter().chain(&what)) {
            slot.copy_from_slice(&number.to_le_bytes());
        }
        self.hasher.update(&bytes);
    }

    /// Something that a reader of the timeline wants to know.
    pub fn tell(&mut self, now: u64, text: impl FnOnce() -> String) {
        if let Some(lines) = &mut self.lines {
            lines.push(format!("{} {}", clock(now), text()));
        }
    }

    /// Something happened to a roll that the reader may follow.
    pub fn tell_of(&mut self, now: u64, roll: &RollId, text: impl FnOnce() -> String) {
        if self.follows(roll) {
            self.tell(now, || format!("roll {}: {}", roll.short(), text()));
        }
    }

    /// Whether the reader follows a roll.
    pub fn follows(&self, roll: &RollId) -> bool {
        self.followed.as_ref().is_some_and(|followed| roll.to_string().starts_with(followed))
    }

    /// Events by kind.
    pub fn kinds(&self) -> String {
        format!("{:?}", self.kinds)
    }

    /// Events so far.
    pub fn events(&self) -> u64 {
        self.events
    }

    /// The hash of all that happened.
    pub fn hash(&self) -> String {
        self.hasher.finalize().to_hex()[..32].to_owned()
    }

    /// The timeline.
    pub fn into_lines(self) -> Vec<String> {
        self.lines.unwrap_or_default()
    }
}

/// A moment of virtual time: days, hours, minutes, seconds.
pub fn clock(now: u64) -> String {
    let seconds = now / 1000;
    let (days, rest) = (seconds / 86_400, seconds % 86_400);
    format!("{days:>5}d {:02}:{:02}:{:02}.{:03}", rest / 3600, rest / 60 % 60, rest % 60, now % 1000)
}

/// A tick, in the trace.
pub(super) const TICKED: u64 = 1;

/// An event as a number, for the trace.
pub(super) fn kind_of(event: &Event) -> u64 {
    match event {
        Event::Tick => TICKED,
        Event::Configure(_) => 2,
        Event::Connected(_) => 3,
        Event::Disconnected(_) | Event::TimedOut { .. } => 4,
        Event::Asked { .. } => 5,
        Event::Answered { .. } => 6,
        Event::Gossip { .. } => 7,
        Event::Told(_) => 8,
        Event::Join { .. } => 9,
        Event::Say(_) => 10,
        Event::SayAs(..) => 11,
        Event::Remove { .. } => 12,
        Event::Stored { .. } => 13,
        Event::Pulled { .. } => 14,
        Event::Remade { .. } => 15,
        Event::Audited { .. } => 16,
        Event::Catalog { .. } => 17,
        Event::VolumeOpened { .. } => 18,
        Event::VolumeGone(_) => 19,
        Event::ShardBad { .. } => 20,
        Event::VolumeDied { .. } => 21,
        _ => 22,
    }
}

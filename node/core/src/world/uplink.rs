//! Pulls that share a machine's uplink. They take turns by slices, as a sender's shell has them do.

use super::carry::{Job, Stream, Task};
use super::{Observer, World};
use crate::event::{Pull, PullError, Want};

/// What a broken line loses of a shard at most.
const SLICE_BYTES: u64 = 128 << 20;
/// Slices are so much smaller while something more urgent is sent.
const YIELD_FACTOR: u64 = 16;
/// From drive to drive.
const LOCAL_BYTES_PER_MS: u64 = 100_000;

impl<O: Observer> World<O> {
    pub(super) fn begin_pull(&mut self, machine: usize, pull: Pull) {
        let from = self.machine_of(&pull.from).unwrap_or(machine);
        if let Some(drive) = self.drives.get_mut(&pull.want.volume) {
            drive.reserved += pull.bytes;
        }
        let feeds = |(to, other): (usize, &Pull)| {
            other.want.roll == pull.want.roll && pull.feeders.contains(&self.machines[to].id)
        };
        let ended = self.sent_by(from).any(feeds).then_some(PullError::FeederFirst);
        let sent = self.machines[machine].partial.get(&pull.hash).copied().unwrap_or(0);
        self.send_slice(machine, Box::new(Stream { pull, from, sent, ended }));
    }

    pub(super) fn send_slice(&mut self, machine: usize, mut stream: Box<Stream>) {
        let (from, mut bytes) = (stream.from, stream.pull.bytes.saturating_sub(stream.sent));
        let at = if stream.ended.is_some() {
            self.now + 1
        } else if from == machine {
            self.now + 1 + bytes / LOCAL_BYTES_PER_MS
        } else {
            let yields = self.sent_by(from).any(|(_, other)| other.urgency < stream.pull.urgency);
            // A coding that a thief made up may be of any length.
            let slice = SLICE_BYTES.max(stream.pull.bytes / 64);
            bytes = bytes.min(if yields { slice / YIELD_FACTOR } else { slice });
            self.send(from, bytes)
        };
        stream.sent += bytes;
        self.enter(Job::new(machine, vec![from], Task::Pull(stream)), at);
    }

    /// The pull ends with the slice under way.
    pub(super) fn stop_pull(&mut self, machine: usize, want: Want) {
        for job in self.jobs.values_mut().filter(|job| job.machine == machine) {
            if let Task::Pull(stream) = &mut job.task
                && stream.pull.want == want
                && stream.sent < stream.pull.bytes
            {
                stream.ended = Some(PullError::Stopped);
            }
        }
    }

    /// What a machine is sending, and to which.
    fn sent_by(&self, from: usize) -> impl Iterator<Item = (usize, &Pull)> {
        self.jobs.values().filter(move |job| job.machine != from && !job.broken).filter_map(move |job| {
            match &job.task {
                Task::Pull(stream) if stream.from == from && stream.ended.is_none() => {
                    Some((job.machine, &stream.pull))
                }
                _ => None,
            }
        })
    }
}

//! What takes time: shards that are brought, proofs, catalogs. A job begins, and is judged by how things are at its end.

use safelight_proto::id::{Hash, RecordId, RollId, VolumeId};

use super::drive::File;
use super::{Flaw, HOUR, Happening, Observer, SECOND, World};
use crate::event::{Event, Pull, PullError, Want};

/// What was written and not synced is written back by the kernel after this long.
const WRITE_BACK: u64 = 30 * SECOND;
/// A damaged shard fails a proof of some of its groups this often.
const PROOF_FINDS: f64 = 0.3;

/// Something that takes time on a machine.
#[derive(Debug)]
pub struct Job {
    pub machine: usize,
    /// Machines it needs a line to.
    pub peers: Vec<usize>,
    /// A line that it needs broke meanwhile.
    pub broken: bool,
    pub task: Task,
}

/// A shard on its way.
#[derive(Debug)]
pub struct Stream {
    pub pull: Pull,
    /// From which machine.
    pub from: usize,
    /// Bytes that have come once the slice under way has.
    pub sent: u64,
    /// Why it ends early.
    pub ended: Option<PullError>,
}

#[derive(Debug)]
pub enum Task {
    /// A shard is brought.
    Pull(Box<Stream>),
    /// Shards are made.
    Remake(Box<crate::event::Remake>),
    /// A proof is asked for.
    Audit {
        of: usize,
        roll: RollId,
        volume: VolumeId,
        claim: RecordId,
        /// Of which shard.
        hash: Hash,
    },
    /// A catalog is brought.
    Catalog {
        hash: Hash,
        /// From which machine.
        from: usize,
    },
}

impl Job {
    /// A job that needs lines to some machines.
    pub fn new(machine: usize, peers: Vec<usize>, task: Task) -> Self {
        Self { machine, peers, broken: false, task }
    }
}

impl<O: Observer> World<O> {
    /// A job begins that takes one round trip.
    pub(super) fn begin(&mut self, job: Job) {
        let at = self.now + 1 + self.dice.below(2 * self.network.delay);
        self.enter(job, at);
    }

    /// A job that ends at a moment.
    pub(super) fn enter(&mut self, job: Job, at: u64) {
        let at = if self.is_calm { self.now } else { at };
        self.jobs_made += 1;
        self.jobs.insert(self.jobs_made, job);
        self.queue.push(at, Happening::Done(self.jobs_made));
    }

    /// When so many bytes will have left a machine, all that it sends one after the other.
    pub(super) fn send(&mut self, machine: usize, bytes: u64) -> u64 {
        let delay = 1 + self.dice.below(self.network.delay);
        self.sent += bytes;
        let sender = &mut self.machines[machine];
        sender.sent += bytes;
        let millis = bytes.saturating_mul(1000) / sender.uplink.max(1);
        sender.uplink_free = sender.uplink_free.max(self.now) + millis;
        sender.uplink_free + delay
    }

    /// The jobs that need a line which just broke.
    pub(super) fn fail_jobs(&mut self, a: usize, b: usize) {
        let needs = |job: &Job| {
            job.machine == a && job.peers.contains(&b) || job.machine == b && job.peers.contains(&a)
        };
        let broken: Vec<u64> = self.jobs.iter().filter(|(_, job)| needs(job)).map(|(id, _)| *id).collect();
        for id in broken {
            if let Some(job) = self.jobs.get_mut(&id) {
                job.broken = true;
            }
            let at = self.now + 1 + self.dice.below(5 * SECOND);
            self.queue.push(at, Happening::Done(id));
        }
    }

    pub(super) fn done(&mut self, job: u64) {
        let Some(Job { machine, peers, task, broken }) = self.jobs.remove(&job) else { return };
        let paused_until = self.machines[machine].paused_until;
        let event = match task {
            Task::Pull(stream) => {
                let Stream { pull: Pull { want, hash, bytes, .. }, from, sent, ended } = *stream;
                let ended = ended.or(broken.then_some(PullError::Source));
                if ended.is_none() && sent < bytes && self.talks(machine, from) {
                    self.machines[machine].partial.insert(hash, sent);
                    return self.send_slice(machine, stream);
                }
                if let Some(drive) = self.drives.get_mut(&want.volume) {
                    drive.reserved = drive.reserved.saturating_sub(bytes);
                }
                let outcome = ended.map_or_else(|| self.bring(machine, want, hash, bytes, from), Err);
                // What fails is tried again by the clock, and is no reason for everybody to look up.
                if outcome.is_ok() {
                    self.machines[machine].partial.remove(&hash);
                    self.tend_bucket(machine, Some(hash));
                    self.stir();
                }
                Event::Pulled { want, outcome }
            }
            // A machine that stands still cannot commit the new coding, which comes before the shards.
            Task::Remake(ref what) if what.lists_new_shards() && !broken && paused_until > self.now => {
                return self.enter(Job::new(machine, peers, task), paused_until);
            }
            Task::Remake(what) => {
                let outcome = if broken { Err("a line broke".into()) } else { self.remake(machine, &what) };
                match &outcome {
                    Ok(made) => {
                        made.shards.iter().for_each(|(_, shard)| self.tend_bucket(machine, Some(shard.hash)));
                        self.stir();
                    }
                    Err(why) => self.trace.tell_of(self.now, &what.roll, || {
                        format!("machine {machine} cannot make {} shards: {why}", what.make.len())
                    }),
                }
                what.ended(outcome)
            }
            Task::Audit { of, roll, volume, claim, hash } => {
                let outcome =
                    if broken { Err("no answer".into()) } else { self.prove(machine, of, volume, &hash) };
                Event::Audited { roll, volume, claim, hash, outcome }
            }
            Task::Catalog { hash, from } => {
                let kept =
                    !broken && self.talks(machine, from) && self.machines[from].home.catalogs.contains(&hash);
                if kept {
                    self.machines[machine].home.catalogs.insert(hash);
                }
                Event::Catalog { hash, kept }
            }
        };
        self.hear(machine, event);
    }

    /// Whether two machines, or one with itself, can exchange bytes now.
    pub fn talks(&self, a: usize, b: usize) -> bool {
        a == b
            || self.network.line(a, b).is_some()
                && !self.network.is_parted(a, b, self.now)
                && self.machines[b].paused_until <= self.now
                && self.machines[b].running().is_some()
    }

    /// A shard has come, or has not: it is checked, placed, and only then there.
    fn bring(
        &mut self,
        machine: usize,
        want: Want,
        hash: Hash,
        bytes: u64,
        from: usize,
    ) -> Result<(), PullError> {
        if !self.is_writable(machine, &want.volume) || !self.can_read(machine, want.volume) {
            return Err(PullError::Volume);
        }
        let there = self.drives.get(&want.volume).and_then(|drive| drive.file(&hash)).copied();
        if there.is_some_and(|file| file.intact) {
            self.place(want.volume, hash, there.expect("just seen"));
            return Ok(());
        }
        if !self.talks(machine, from) {
            return Err(PullError::Source);
        }
        let file = self.read(from, &hash).ok_or(PullError::Source)?;
        if self.drives.get(&want.volume).is_none_or(|drive| drive.room() < bytes) {
            return Err(PullError::Full);
        }
        if self.machines[machine].lies {
            // It says that it has it, and throws it away.
            return Ok(());
        }
        self.place(want.volume, hash, file);
        Ok(())
    }

    /// Whether a volume of a machine is open and takes writes.
    pub fn is_writable(&self, machine: usize, volume: &VolumeId) -> bool {
        let open = self.machines[machine].running().is_some_and(|running| running.open.contains(volume));
        let drive = self.drives.get(volume);
        open && drive.is_some_and(|d| d.at == Some(machine) && !d.dead && d.failing_until <= self.now)
    }

    /// Reads a shard on a machine, every byte checked; one that is found bad is moved aside.
    pub(super) fn read(&mut self, machine: usize, hash: &Hash) -> Option<File> {
        let volumes: Vec<VolumeId> = self.machines[machine].running()?.open.iter().copied().collect();
        for volume in volumes {
            if !self.is_writable(machine, &volume) || self.machines[machine].lies {
                continue;
            }
            let Some(file) = self.drives.get(&volume).and_then(|drive| drive.file(hash)).copied() else {
                continue;
            };
            if !self.can_read(machine, volume) {
                continue;
            }
            if file.intact || self.flaw == Some(Flaw::UncheckedRead) {
                return Some(file);
            }
            self.set_aside(machine, volume, *hash);
        }
        None
    }

    /// Tells the core of a shard that could not be read. A damaged one is moved aside.
    pub(super) fn set_aside(&mut self, machine: usize, volume: VolumeId, hash: Hash) {
        if self.report_unreadable(machine, volume, hash) {
            return;
        }
        if let Some(drive) = self.drives.get_mut(&volume) {
            if let Some(file) = drive.file(&hash) {
                let what = || format!("shard {} on {} is bad and moved aside", file.index, volume.short());
                self.trace.tell_of(self.now, &file.roll, what);
            }
            drive.remove(&hash);
        }
        self.stir();
        self.hear(machine, Event::ShardBad { volume, hash });
    }

    /// A file is written, synced, given its name, and read back.
    pub fn place(&mut self, volume: VolumeId, hash: Hash, file: File) {
        let lazy = self.flaw == Some(Flaw::SkippedSync);
        let Some(drive) = self.drives.get_mut(&volume) else { return };
        self.trace.tell_of(self.now, &file.roll, || format!("shard {} is on {}", file.index, volume.short()));
        drive.write(hash, File { synced: !lazy, ..file });
        if lazy {
            self.queue.push(self.now + WRITE_BACK, Happening::WriteBack(volume));
        }
        if file.intact {
            self.book.placed(volume, hash);
        }
    }

    /// What comes of asking for a proof.
    fn prove(&mut self, machine: usize, of: usize, volume: VolumeId, hash: &Hash) -> Result<bool, String> {
        if !self.talks(machine, of) {
            return Err("no answer".into());
        }
        if !self.is_writable(of, &volume) || self.machines[of].lies {
            return Ok(false);
        }
        let file = self.drives.get(&volume).and_then(|drive| drive.file(hash)).copied();
        if file.is_some() && (!self.can_read(of, volume) || self.report_unreadable(of, volume, *hash)) {
            return Ok(false);
        }
        Ok(file.is_some_and(|file| file.intact || !self.dice.chance(PROOF_FINDS)))
    }

    /// A volume fails for a time.
    pub fn fail_drive(&mut self, volume: VolumeId, span: u64) {
        if let Some(drive) = self.drives.get_mut(&volume) {
            drive.failing_until = self.now + span.min(100 * HOUR);
        }
        self.stir();
    }
}

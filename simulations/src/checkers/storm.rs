//! Finds events that cause each other without end, and puts the last of them into the timeline.

use safelight_core::event::Write;
use safelight_core::world::HOUR;
use safelight_core::world::trace::Trace;
use safelight_proto::record::Record;

/// More events than this within an hour of virtual time are a storm, for each [`CROWD`] machines.
const MAX_EVENTS: u64 = 300_000;
const CROWD: u64 = 8;
const MORE_FOR_EACH_ROLL: u64 = 500;

const SAMPLED_EVENTS: u64 = 200;
const SAMPLED_CHARS: usize = 300;

#[derive(Debug, Default)]
pub(super) struct Storm {
    hour_began: u64,
    events_before: u64,
    /// Only kept close to the limit, since describing an event costs more than playing it.
    samples: Option<Vec<String>>,
}

impl Storm {
    /// The finding, once this hour has had too many events.
    pub(super) fn check(&mut self, now: u64, trace: &mut Trace, machines: u64, rolls: u64) -> Option<String> {
        if self.hour_began + HOUR < now {
            *self = Self { hour_began: now, events_before: trace.events(), samples: None };
        }
        let events = trace.events() - self.events_before;
        let limit = MAX_EVENTS * machines.div_ceil(CROWD) + MORE_FOR_EACH_ROLL * rolls;
        if events + SAMPLED_EVENTS > limit {
            for sample in self.samples.get_or_insert_default().drain(..) {
                trace.tell(now, || format!("{sample:.SAMPLED_CHARS$}"));
            }
        }
        (events > limit).then(|| format!("{events} events within an hour"))
    }

    pub(super) fn sample(&mut self, text: impl FnOnce() -> String) {
        if let Some(samples) = &mut self.samples {
            samples.push(text());
        }
    }

    pub(super) fn sample_writes(&mut self, machine: usize, writes: &[Write]) {
        self.sample(|| {
            let records = writes.iter().filter_map(|write| match write {
                Write::PutRecord(_, bytes) => Some(Record::trusted(bytes).ok()?.body),
                _ => None,
            });
            format!("  at machine {machine}, which stores {:?}", records.collect::<Vec<_>>())
        });
    }
}

//! Two processes with one key: a copy of a home that was started elsewhere, or a backup that was restored while the old
//! computer still runs. They find out through any member that they have in common, and the one that came later ends.
//!
//! Each process draws a number at its start and says it in the record of its node. Whoever hears another number by its own
//! key says its own record anew and names that number in it. The dead name nobody: so a word that names this very process
//! was said by one that runs beside it, whatever any clock says. After a restart, or with a backup whose original is gone,
//! there are old words at most, and nothing comes of them.
//!
//! Which came first both tell by the same two numbers, when each began. A process begins after all that its home knows its
//! key to have said, and after what the first member that it meets knows of that: so a copy comes later however its clock
//! is set. The wrong one may end only where both started within seconds, or where they first met members that knew nothing
//! of each other and a clock is hours off. It is never both: who has named another begins no later any more, so the two
//! compare the same numbers.

use safelight_proto::record::{Body, NodeInfo};

use crate::event::Effect;
use crate::node::facts::process::Encounter;
use crate::node::state::Context;

/// The process that gives way runs on for so long, milliseconds, so that the other hears that it was there.
const PARTING_MS: u64 = 5_000;

/// And until some member has heard it, but for no longer than this.
const MAX_PARTING_MS: u64 = 60_000;

#[derive(Debug, Default)]
pub(crate) struct Twin {
    /// The process that the owner was told of.
    told: u64,
    parting: Option<Parting>,
}

#[derive(Debug)]
struct Parting {
    /// Since when, steady milliseconds.
    since: u64,
    /// The manifest's version with the last word in it.
    version: u64,
    /// Nothing once it was told to end.
    why: Option<String>,
}

impl Twin {
    /// Answers another process with this key, or ends for it. `was_synced` tells whether a peer has seen a manifest version.
    pub(crate) fn tick(&mut self, cx: &mut Context<Self>, was_synced: impl Fn(u64) -> bool) {
        if let Some(parting) = &mut self.parting {
            let lasted = cx.now().steady.saturating_sub(parting.since);
            if lasted >= MAX_PARTING_MS || lasted >= PARTING_MS && was_synced(parting.version) {
                parting.why.take().into_iter().for_each(|why| cx.emit(Effect::End(why)));
            }
            return;
        }
        let Some(Encounter { own, other, other_number, runs, gives_way }) = cx.meet_twin() else { return };
        if runs && !gives_way && self.told != other_number {
            self.told = other_number;
            cx.emit(Effect::Tell(warning(&other)));
        }
        cx.publish(vec![Body::from(own)]);
        if gives_way {
            let (since, version) = (cx.now().steady, cx.manifest().version());
            self.parting = Some(Parting { since, version, why: Some(ending(&other)) });
        }
    }
}

fn ending(other: &NodeInfo) -> String {
    format!(
        "another copy of this computer's data folder was already running with the same key: {}. This one has stopped",
        whereabouts(other)
    )
}

fn warning(other: &NodeInfo) -> String {
    format!(
        "another copy of this computer's data folder is running with the same key: {}. It started later and \
         stops automatically. `safelight status` says what to do",
        whereabouts(other)
    )
}

/// The other's name and address, so that people find it.
fn whereabouts(other: &NodeInfo) -> String {
    let printable = |address: &&String| address.chars().all(|sign| sign.is_ascii_graphic());
    match other.addresses.iter().find(printable) {
        Some(address) => format!("{} at {address}", other.name),
        None => other.name.clone(),
    }
}

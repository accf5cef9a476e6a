//! From "stored" to "safe": the shoot's verdict, and waiting for it.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::{Duration, Instant};

use safelight_core::node::Node;
use safelight_core::place::RollView;
use safelight_proto::id::{NodeId, ShootId};
use safelight_proto::record::Roll;

use crate::commands::failure::Failure;
use crate::commands::ingest::Wait;
use crate::commands::ingest::error::IngestError;
use crate::commands::reporter::{Progress, Reporter};
use crate::commands::shoots::strictest;
use crate::commands::status::transfers::left;
use crate::commands::verdict::Verdict;
use crate::shell::Shell;
use crate::units::bytes;

/// The verdict is asked for this often.
const ROUND: Duration = Duration::from_millis(500);

/// A shoot that nothing can make safe is looked at for this long: a computer that just joined or came back may not have said
/// yet which drives it has.
const PATIENCE: Duration = Duration::from_secs(3);

/// How a shoot stands.
struct Standing {
    /// None when there is no such shoot.
    verdict: Option<Verdict>,
    /// Bytes still to be brought to where they are wanted.
    pending: u64,
    /// The nodes that wait for them, by name.
    waiting: Vec<String>,
    /// The same, of those that do not answer now.
    absent: Vec<String>,
    /// Bytes that a vault took in and others take only once a studio has accepted them.
    unaccepted: u64,
}

/// The verdict of the shoot of these ids; with `--wait safe` once it is safe, or as soon as nothing can make it so. `stored` says whether
/// anything went to it.
pub async fn verdict(
    shell: &Arc<Shell>,
    ids: &BTreeSet<ShootId>,
    stored: bool,
    wait: Wait,
    reporter: &Reporter,
) -> Result<Verdict, Failure> {
    let (mut most, mut hopeless_since) = (0, None);
    loop {
        let (asked, wanted) = (Arc::clone(shell), ids.clone());
        let now = shell.core.ask(move |node| standing(node, &asked, &wanted)).await.map_err(Failure::from)?;
        let Some(verdict) = now.verdict else {
            if stored {
                reporter.notice("The shoot was deleted meanwhile, these files with it: keep the card.");
            }
            return Ok(if stored { Verdict::AtRisk } else { Verdict::Safe });
        };
        let hopeless = (verdict == Verdict::AtRisk).then(|| *hopeless_since.get_or_insert_with(Instant::now));
        if hopeless.is_none() {
            hopeless_since = None;
        }
        let may_change =
            verdict == Verdict::CatchingUp || hopeless.is_some_and(|since| since.elapsed() < PATIENCE);
        if wait == Wait::Stored || !may_change {
            if let Some(absent) = waits_for(&now.absent).filter(|_| verdict != Verdict::Safe) {
                reporter.notice(format!("The shoot is not safe yet: it {absent}."));
            }
            if now.unaccepted > 0 && verdict != Verdict::Safe {
                reporter.notice(waits_for_a_studio(now.unaccepted, shell.reading_key.is_some()));
            }
            return Ok(verdict);
        }
        most = now.pending.max(most);
        reporter.progress(progress(&now, most, shell.gate.opens_at()));
        tokio::select! {
            () = tokio::time::sleep(ROUND) => {}
            () = reporter.cancelled() => {
                return Err(IngestError::WaitInterrupted.into());
            }
        }
    }
}

fn standing(node: &Node, shell: &Shell, ids: &BTreeSet<ShootId>) -> Standing {
    let shown = |roll: &&Roll| node.manifest().is_shown(roll);
    let rolls: Vec<&Roll> = ids.iter().flat_map(|id| node.manifest().rolls_of(*id)).filter(shown).collect();
    let verdict = (!rolls.is_empty()).then(|| judged(node, ids));
    // What only waits to be written down is not safe yet.
    let verdict = if shell.core.is_held_up() { verdict.max(Some(Verdict::CatchingUp)) } else { verdict };
    let rolls: BTreeSet<_> =
        rolls.iter().flat_map(|roll| roll.references.iter().copied().chain([roll.roll])).collect();
    let unaccepted = rolls.iter().filter(|roll| node.waits_in_inbox(roll));
    let unaccepted =
        unaccepted.filter_map(|roll| node.manifest().roll(roll)).map(|(roll, _)| node.real_bytes(roll));
    let unaccepted = unaccepted.sum();
    let left = left(node, &shell.meter.read(), rolls);
    let name = |id: &NodeId| node.manifest().node(id).map_or_else(|| id.short(), |info| info.name.clone());
    let waiting = left.iter().filter(|(_, bytes)| **bytes > 0).map(|(id, _)| id);
    let (near, absent): (Vec<&NodeId>, Vec<&NodeId>) = waiting.partition(|id| node.is_near(id));
    Standing {
        verdict,
        pending: left.values().sum(),
        waiting: near.into_iter().map(name).collect(),
        absent: absent.into_iter().map(name).collect(),
        unaccepted,
    }
}

/// The verdict of one shoot. What a vault has taken in counts only when another node has checked it: as long as that can make
/// the shoot safe, or let it become so, it is catching up.
fn judged(node: &Node, ids: &BTreeSet<ShootId>) -> Verdict {
    let (sight, rule) = (node.sight(), strictest(node, ids));
    let verdict = |rolls: &[RollView]| Verdict::from(node.find(&sight, &rule, None, rolls).judgement.verdict);
    let now = verdict(&node.rolls_with_references(ids));
    if now != Verdict::AtRisk {
        return now;
    }
    match verdict(&node.rolls_once_proven(ids)) {
        Verdict::Safe | Verdict::CatchingUp => Verdict::CatchingUp,
        Verdict::AtRisk | Verdict::Lost => now,
    }
}

fn progress(now: &Standing, most: u64, opens_at: Option<String>) -> Progress {
    let hours = opens_at.map(|time| format!(" after {time}")).unwrap_or_default();
    let on_the_way =
        (!now.waiting.is_empty()).then(|| format!("on the way to {}{hours}", now.waiting.join(", ")));
    let notes: Vec<String> = on_the_way.into_iter().chain(waits_for(&now.absent)).collect();
    Progress {
        phase: super::PROTECTING.into(),
        bytes_done: most - now.pending,
        // Nobody knows when somebody comes back: without a total no time is worked out.
        bytes_total: now.absent.is_empty().then_some(most),
        note: Some(if notes.is_empty() { "being checked".to_owned() } else { notes.join("; ") }),
        ..Progress::default()
    }
}

/// For whom the shoot waits who does not answer; nothing when all do.
fn waits_for(absent: &[String]) -> Option<String> {
    let (last, rest) = absent.split_last()?;
    Some(match rest {
        [] => format!("waits for {last}, who is not there now"),
        _ => format!("waits for {} and {last}, who are not there now", rest.join(", ")),
    })
}

/// What is to be done about so many bytes that a vault took in and others do not take yet.
fn waits_for_a_studio(unaccepted: u64, is_studio: bool) -> String {
    let size = bytes(unaccepted);
    match is_studio {
        true => format!(
            "{size} of this shoot came in on a vault and are not protected before you accept them: safelight inbox. Keep \
             the cards."
        ),
        false => format!(
            "{size} of this shoot are not protected yet: this computer took in more than others keep before a studio \
             accepts it. Keep the card, and ask for `safelight inbox accept` on a studio."
        ),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn standing(waiting: &[&str], absent: &[&str]) -> Standing {
        let names = |names: &[&str]| names.iter().map(|name| (*name).to_owned()).collect();
        Standing {
            verdict: Some(Verdict::CatchingUp),
            pending: 60,
            waiting: names(waiting),
            absent: names(absent),
            unaccepted: 0,
        }
    }

    #[test]
    fn who_is_away_is_named_and_no_time_is_worked_out() {
        let shown = progress(&standing(&["vm"], &["friend"]), 100, None);
        assert_eq!(shown.note.as_deref(), Some("on the way to vm; waits for friend, who is not there now"));
        assert_eq!((shown.bytes_done, shown.bytes_total), (40, None));
        let two = progress(&standing(&[], &["friend", "nas"]), 100, None);
        assert_eq!(two.note.as_deref(), Some("waits for friend and nas, who are not there now"));
        let all_there = progress(&standing(&["vm"], &[]), 100, None);
        assert_eq!((all_there.note.as_deref(), all_there.bytes_total), (Some("on the way to vm"), Some(100)));
        assert_eq!(progress(&standing(&[], &[]), 100, None).note.as_deref(), Some("being checked"));
    }
}

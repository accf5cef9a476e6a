//! Real places. A machine may stand elsewhere than its site says, and nodes learn of that only by meeting on a local network.

use safelight_proto::vocabulary::Site;

use super::{Observer, World};
use crate::event::Event;

impl<O: Observer> World<O> {
    /// Carries a machine and its drives to `place`. It sleeps for the `trip`, milliseconds.
    pub fn travel(&mut self, machine: usize, place: Site, trip: u64) {
        self.trace.tell(self.now, || format!("machine {machine} is taken to {place}"));
        self.sleep(machine, trip);
        self.machines[machine].place = Some(place);
        self.book.met.retain(|(observer, other)| ![*observer, *other].contains(&machine));
    }

    /// Whether two computers can discover each other. The node of a bucket takes no part in discovery.
    pub(super) fn share_a_network(&self, a: usize, b: usize) -> bool {
        let [a, b] = [a, b].map(|machine| &self.machines[machine]);
        self.network.has_discovery
            && a.tender.is_none()
            && b.tender.is_none()
            && a.real_place() == b.real_place()
    }

    /// Reports to a node which of its connected peers have entered or left its local network.
    pub(super) fn discover(&mut self, machine: usize) {
        if !self.network.has_discovery || self.machines[machine].paused_until > self.now {
            return;
        }
        for other in self.network.of(machine) {
            let present = self.share_a_network(machine, other);
            let Some(running) = self.machines[machine].running_mut() else { return };
            let has_changed =
                if present { running.neighbours.insert(other) } else { running.neighbours.remove(&other) };
            if has_changed {
                self.hear(machine, Event::Neighbour { peer: self.machines[other].id, present });
            }
            // The power may have failed before the node could record the meeting.
            if present && self.machines[machine].running().is_some() {
                self.book.met.insert((machine, other));
            }
        }
    }
}

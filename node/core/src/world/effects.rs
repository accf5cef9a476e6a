//! What a node's core asks for, done as its shell would do it.

use std::collections::BTreeMap;

use safelight_proto::id::NodeId;
use safelight_proto::message::{JoinReply, Response};
use safelight_proto::record::Record;

use super::carry::{Job, Task};
use super::home::Home;
use super::lines::{Letter, Message};
use super::machine::Waiting;
use super::{Observer, SECOND, World};
use crate::event::{Effect, Event, Judgement, Token};

impl<O: Observer> World<O> {
    pub(super) fn perform(&mut self, machine: usize, effect: Effect) {
        O::asks(self, machine, &effect);
        match effect {
            Effect::Reply(token, response) => self.reply(machine, token, response),
            Effect::Welcome(token, reply) => self.welcome(machine, token, reply),
            Effect::Judge(token, judgement) => self.judge(machine, token, judgement),
            Effect::Drop(token, _) => self.drop_line(machine, token),
            // What comes, comes whole here; and everybody knows where everybody is.
            Effect::Tell(_) | Effect::Forget(..) | Effect::KeepInTouch(..) | Effect::End(_) => {}
            Effect::Alert(mass) => {
                self.trace.tell(self.now, || format!("the brake of machine {machine} holds: {mass:?}"));
            }
            Effect::Gate(members) => self.gate(machine, &members),
            Effect::Ask(to, question, request) => {
                if let Some(to) = self.machine_of(&to) {
                    self.post(machine, to, Letter::Ask(question, request));
                }
            }
            Effect::Push(to, ids) => {
                if let Some(to) = self.machine_of(&to) {
                    self.push(machine, to, ids);
                }
            }
            Effect::Publish(bytes) => self.spread(machine, &Message::new(&bytes), None),
            Effect::Pull(pull) => self.begin_pull(machine, pull),
            Effect::StopPull(want) => self.stop_pull(machine, want),
            Effect::Remake(what) => self.begin_remake(machine, what),
            Effect::Audit { of, roll, volume, claim, hash, .. } => {
                self.book.asked.insert((roll, volume), self.now);
                let of = self.machine_of(&of).unwrap_or(machine);
                self.begin(Job::new(machine, vec![of], Task::Audit { of, roll, volume, claim, hash }));
            }
            Effect::FetchCatalog { hash, from } => {
                let from = self.machine_of(&from).unwrap_or(machine);
                self.schedule_tick(machine, self.now + SECOND);
                self.begin(Job::new(machine, vec![from], Task::Catalog { hash, from }));
            }
            Effect::Reread(_) => self.schedule_tick(machine, self.now + SECOND),
            Effect::DropCatalog(hash) => {
                self.machines[machine].home.catalogs.remove(&hash);
            }
            Effect::Unlink(volume, hash) => {
                self.stir();
                if let Some(drive) = self.drives.get_mut(&volume).filter(|drive| drive.at == Some(machine)) {
                    if let Some(file) = drive.file(&hash) {
                        let what = || format!("shard {} on {} is given up", file.index, volume.short());
                        self.trace.tell_of(self.now, &file.roll, what);
                    }
                    if !drive.is_locked(hash, self.now) {
                        drive.remove(&hash);
                    }
                    self.book.dropped(volume, hash, self.now);
                }
            }
        }
    }

    fn drop_line(&mut self, machine: usize, token: Token) {
        if let Some(Waiting::Answer { to, .. }) = self.take(machine, token) {
            self.hang_up(machine, to);
        }
    }

    fn take(&mut self, machine: usize, token: Token) -> Option<Waiting> {
        self.machines[machine].running_mut()?.waiting.remove(&token)
    }

    fn reply(&mut self, machine: usize, token: Token, response: Response) {
        if let Some(Waiting::Answer { to, question }) = self.take(machine, token)
            && question.0 != 0
        {
            self.post(machine, to, Letter::Answer(question, response));
        }
    }

    fn judge(&mut self, machine: usize, token: Token, judgement: Judgement) {
        if let Some(Waiting::Gossip(from, message)) = self.take(machine, token)
            && judgement == Judgement::Accept
        {
            self.spread(machine, &message, Some(from));
        }
    }

    /// Someone at the door is answered: a newcomer gets a home with what it was given.
    fn welcome(&mut self, machine: usize, token: Token, reply: JoinReply) {
        let waiting = self.take(machine, token);
        let JoinReply::Welcome { records, .. } = reply else {
            if let JoinReply::Refused(why) = reply {
                self.trace.tell(self.now, || format!("machine {machine} lets somebody not in: {why}"));
            }
            return;
        };
        match waiting {
            Some(Waiting::Newcomer(newcomer)) => {
                let parsed = records.iter().filter_map(|bytes| Record::parse(self.library, bytes).ok());
                let volumes = std::mem::take(&mut self.machines[newcomer].home.volumes);
                self.machines[newcomer].home = Home::new(volumes, parsed, &mut self.shared_records);
                self.trace.tell(self.now, || format!("machine {newcomer} joins by machine {machine}"));
                self.boot_after(newcomer, 2 * SECOND);
            }
            Some(Waiting::Rescuer(newcomer)) => {
                let parsed = records.iter().filter_map(|bytes| Record::parse(self.library, bytes).ok());
                self.machines[newcomer].home.take_in(parsed, &mut self.shared_records);
            }
            Some(Waiting::Knock(from)) if !self.network.is_parted(machine, from, self.now) => {
                self.hear(from, Event::Told(records));
            }
            _ => {}
        }
    }

    /// The gate opens to members and closes to those who are none any more.
    fn gate(&mut self, machine: usize, members: &BTreeMap<NodeId, Vec<String>>) {
        let members = members.keys().filter_map(|node| self.machine_of(node)).collect();
        let Some(running) = self.machines[machine].running_mut() else { return };
        running.gate = members;
        let strangers: Vec<usize> = self
            .network
            .of(machine)
            .into_iter()
            .filter(|peer| self.machines[machine].running().is_some_and(|r| !r.gate.contains(peer)))
            .collect();
        strangers.into_iter().for_each(|peer| self.hang_up(machine, peer));
        self.introduce(machine);
    }
}

//! A thief sits at a studio: for as long as he likes he says whatever its key can sign, and keeps nothing of what he claims.
//!
//! He knows some of the tricks, not all, and so each seed shows what comes of others together.

use std::collections::BTreeSet;

use safelight_core::event::{Event, Token};
use safelight_core::node::Node;
use safelight_core::world::book::Wish;
use safelight_core::world::dice::Dice;
use safelight_core::world::machine::EPOCH;
use safelight_core::world::{DAY, HOUR, SECOND};
use safelight_proto::id::{Hash, NodeId, RollId, VolumeId};
use safelight_proto::record::{
    Admit, Audit, Body, Coding, Grace, Hlc, Holding, Layout, Leaver, Lost, Packed, Record, Remove, Replaced,
    Retired, Roll, RuleInfo, Seeding, Trash, VolumeInfo,
};
use safelight_proto::vocabulary::{Media, Role, Rule, Site};

use super::What;
use super::faults::Sequel;
use super::script::Deed;
use crate::checkers::simulation::Simulation;

/// What a thief can say.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Trick {
    /// Less is asked for.
    Weaken,
    /// The others and their drives are lost.
    GiveUp,
    /// They are to be emptied.
    Retire,
    /// Everything is wanted on his own drives, or nowhere.
    Move,
    /// His drives hold everything.
    Claim,
    /// There are drives more here, and those of the others hang here, too.
    AddDrives,
    /// Everything is deleted, or one roll.
    Delete,
    /// Rolls have other keys, hashes and sizes.
    Garble,
    /// Their pieces have other hashes.
    Recode,
    /// Noise stands in for them.
    Replace,
    /// The library is much larger than it is.
    Inflate,
    /// The others belong to it no more.
    ShutOut,
    /// Strangers do.
    LetIn,
    /// The others have failed to prove what they hold.
    Distrust,
    /// All stand at one site.
    Gather,
    /// Who does not answer is given up at once, or never.
    Hurry,
}

const TRICKS: [Trick; 16] = [
    Trick::Weaken,
    Trick::GiveUp,
    Trick::Retire,
    Trick::Move,
    Trick::Claim,
    Trick::AddDrives,
    Trick::Delete,
    Trick::Garble,
    Trick::Recode,
    Trick::Replace,
    Trick::Inflate,
    Trick::ShutOut,
    Trick::LetIn,
    Trick::Distrust,
    Trick::Gather,
    Trick::Hurry,
];

/// He knows so many of them at least.
const TRICKS_LEAST: u64 = 2;
/// What a careful one says: nothing that anybody would notice at once.
const QUIET_TRICKS: [Trick; 8] = [
    Trick::Weaken,
    Trick::Gather,
    Trick::Move,
    Trick::Claim,
    Trick::AddDrives,
    Trick::Retire,
    Trick::Distrust,
    Trick::Hurry,
];

/// Between two of his words it takes so long at the most.
const REST: u64 = 8 * DAY;
/// A careful one touches one roll in so many at a time.
const CAREFULLY: f64 = 0.08;
/// Rolls that he invents at a time.
const INVENTED: u64 = 12;

impl Simulation {
    /// A thief comes to a studio, throws away what it holds, and stays for `span`.
    pub(super) fn arrive_as_thief(&mut self, machine: usize, span: u64, dice: &mut Dice) -> Option<Sequel> {
        self.machines[machine].running()?;
        if self.observer.theft.is_some() || !self.begin_theft(machine) {
            return None;
        }
        let careful = dice.chance(0.4);
        let mut tricks = if careful { QUIET_TRICKS.to_vec() } else { TRICKS.to_vec() };
        dice.shuffle(&mut tricks);
        tricks.truncate(dice.between(TRICKS_LEAST, TRICKS.len() as u64) as usize);
        self.log(|| {
            let how = if careful { "careful thief" } else { "thief" };
            format!("fault: a {how} sits at machine {machine} and knows {tricks:?}")
        });
        let host = &mut self.machines[machine];
        (host.stolen, host.lies) = (true, true);
        let drives: Vec<VolumeId> =
            self.drives.values().filter(|drive| drive.at == Some(machine)).map(|drive| drive.id).collect();
        drives.into_iter().for_each(|volume| self.empty_drive(volume));
        self.plunder_buckets(machine, dice);
        let quarantine = self.machines[machine].settings.quarantine;
        let looks = (1..=span / quarantine.max(DAY))
            .map(|look| (look * quarantine, What::Deed(Deed::LookAfterFriends)));
        let first = (dice.below(DAY), What::Deed(Deed::Forge { tricks, careful, until: self.now + span }));
        Some(looks.chain([first]).collect())
    }

    /// The key of machine `by` signs something, as if it had been said at any time there ever was. His node passes it on like
    /// all else.
    pub(super) fn forge(&mut self, machine: usize, by: usize, body: Body, said: Hlc) {
        let record = Record::sign(self.library, said, body, &self.machines[by].key);
        self.tell(machine, Event::Gossip { bytes: record.bytes.to_vec(), token: Token(0) });
        self.stir();
    }

    /// He says some of what he can, now, and again later.
    pub(super) fn forge_something(
        &mut self,
        tricks: &[Trick],
        careful: bool,
        until: u64,
        dice: &mut Dice,
    ) -> Option<Sequel> {
        let thief = self.observer.theft.as_ref()?.machine;
        for _ in 0..if careful { 1 } else { dice.between(1, 4) } {
            let Some(trick) = dice.pick(tricks).copied() else { continue };
            let bodies = self.words_of(thief, trick, careful, dice);
            self.log(|| format!("the thief says {} words: {trick:?}", bodies.len()));
            // A removal is only heard of from who says it.
            let dated = dice.chance(0.2) && trick != Trick::ShutOut;
            match dated.then(|| moment(self.now, dice)) {
                Some(said) => bodies.into_iter().for_each(|body| self.forge(thief, thief, body, said)),
                None => self.say(thief, bodies),
            }
        }
        self.plunder_buckets(thief, dice);
        let rest = if careful { dice.between(REST / 4, REST) } else { dice.spread(HOUR, REST) };
        let next = self.now + rest;
        let again = What::Deed(Deed::Forge { tricks: tricks.to_vec(), careful, until });
        Some(if next < until { vec![(next - self.now, again)] } else { Vec::new() })
    }

    fn words_of(&mut self, thief: usize, trick: Trick, careful: bool, dice: &mut Dice) -> Vec<Body> {
        if trick == Trick::Delete {
            return self.deletions(thief, dice);
        }
        let site = self.machines[thief].site.clone();
        let Some(node) = self.node(thief) else { return Vec::new() };
        match trick {
            Trick::Weaken | Trick::Hurry => vec![demand(node, trick, dice)],
            Trick::GiveUp | Trick::Retire | Trick::ShutOut | Trick::LetIn | Trick::Gather => {
                of_members(node, trick, &site, dice)
            }
            Trick::AddDrives => drives(node, &site, dice),
            Trick::Inflate => {
                (0..dice.between(1, INVENTED)).flat_map(|_| invented(node, None, dice)).collect()
            }
            _ => {
                let rolls = some_rolls(node, careful, dice);
                rolls.iter().flat_map(|roll| of_roll(node, trick, roll, dice)).collect()
            }
        }
    }

    /// Everything at once, or so little that it gets through: then it need not come back.
    fn deletions(&mut self, thief: usize, dice: &mut Dice) -> Vec<Body> {
        let Some(node) = self.node(thief) else { return Vec::new() };
        let mut rolls: Vec<RollId> = node.manifest().rolls().map(|(roll, _)| roll.roll).collect();
        if dice.chance(0.7) {
            let Some(one) = dice.pick(&rolls).copied() else { return Vec::new() };
            if !self.observer.theft.as_mut().is_some_and(|theft| theft.lets_go(one)) {
                return Vec::new();
            }
            if let Some(entry) = self.book.rolls.get_mut(&one) {
                entry.wish = Wish::Unclear;
            }
            rolls = vec![one];
        }
        let delete = |roll| Body::Trash(Trash::new(roll, true, BTreeSet::new()));
        rolls.into_iter().map(delete).collect()
    }
}

/// When something was said that is dated falsely.
pub(super) fn moment(now: u64, dice: &mut Dice) -> Hlc {
    let now = EPOCH + now;
    let moments = [Hlc(1), Hlc::at(now - DAY), Hlc::at(now + 3_650 * DAY), Hlc(u64::MAX - 1), Hlc(u64::MAX)];
    dice.pick(&moments).copied().unwrap_or_default()
}

fn demand(node: &Node, trick: Trick, dice: &mut Dice) -> Body {
    if trick == Trick::Hurry {
        let span = if dice.chance(0.5) { SECOND } else { 10_000 * DAY };
        return Body::Grace(Grace { node: span, site: span });
    }
    let shoots: Vec<_> = node.manifest().rolls().map(|(roll, _)| roll.shoot).collect();
    let shoot = dice.pick(&shoots).copied().filter(|_| dice.chance(0.3));
    Body::Rule(RuleInfo {
        shoot,
        rule: Rule { copies: 1, media: 1, offsite: 0, full: false, spend: None, originals: false },
    })
}

/// What he says of the others: of one, or of all.
fn of_members(node: &Node, trick: Trick, site: &Site, dice: &mut Dice) -> Vec<Body> {
    if trick == Trick::LetIn {
        let site = Site::new("elsewhere").expect("a name");
        return vec![Body::Admit(Admit { node: NodeId(dice.bytes()), role: Role::Vault, site })];
    }
    let manifest = node.manifest();
    let mut others: Vec<NodeId> =
        manifest.members().iter().map(|(id, _)| *id).filter(|id| *id != node.id()).collect();
    if dice.chance(0.5) {
        others = dice.pick(&others).copied().into_iter().collect();
    }
    let drives: Vec<VolumeId> = manifest
        .each_volume()
        .filter(|(host, _)| others.contains(host))
        .map(|(_, info)| info.volume)
        .collect();
    let by_drive = dice.chance(0.5);
    let retired = |what| Body::Retired(Retired { what, retired: true });
    match trick {
        Trick::GiveUp if by_drive => drives.iter().flat_map(|volume| node.give_up_records(volume)).collect(),
        Trick::GiveUp => others.into_iter().map(|node| Body::Lost(Lost { node, lost: true })).collect(),
        Trick::Retire if by_drive => drives.into_iter().map(Leaver::Volume).map(retired).collect(),
        Trick::Retire => others.into_iter().map(Leaver::Node).map(retired).collect(),
        Trick::ShutOut => others.into_iter().map(|node| Body::Remove(Remove { node })).collect(),
        _ => {
            let at = Some(site.clone());
            others.into_iter().map(|node| Body::Seeding(Seeding::new(node, at.clone()))).collect()
        }
    }
}

/// A drive more at this studio, or the others' drives.
fn drives(node: &Node, site: &Site, dice: &mut Dice) -> Vec<Body> {
    if dice.chance(0.5) {
        let others = node.manifest().each_volume().filter(|(host, _)| *host != node.id());
        return others.map(|(_, info)| Body::from(VolumeInfo { absent: 0, ..info.clone() })).collect();
    }
    let (media, away) = (*dice.pick(Media::ALL).unwrap_or(&Media::Hdd), dice.chance(0.5));
    let elsewhere = Site::new(&format!("{site} {}", dice.below(3))).expect("a name");
    vec![Body::from(VolumeInfo {
        volume: VolumeId(dice.bytes()),
        media,
        capacity: 1 << 44,
        free: 1 << 43,
        site: Some(elsewhere),
        device: String::new(),
        host: String::new(),
        trust_declared: true,
        since: EPOCH,
        absent: if away { EPOCH + DAY } else { 0 },
        refuses: 0,
        inbox: 0,
        bucket: None,
        waits: 0,
        has_strays: false,
        strays_mark: 0,
        has_distant_server: false,
        fault: None,
        last_seen: 0,
        same_drive_as: Default::default(),
        carried_to: None,
    })]
}

/// All, some, or a few.
fn some_rolls(node: &Node, careful: bool, dice: &mut Dice) -> Vec<Roll> {
    let share = if careful { CAREFULLY } else { *dice.pick(&[1.0, 0.4, 0.1]).unwrap_or(&1.0) };
    node.manifest().rolls().filter(|_| dice.chance(share)).map(|(roll, _)| roll.clone()).collect()
}

pub(super) fn of_roll(node: &Node, trick: Trick, roll: &Roll, dice: &mut Dice) -> Vec<Body> {
    let manifest = node.manifest();
    let id = roll.roll;
    let his = manifest.each_volume().filter(|(host, _)| *host == node.id()).map(|(_, info)| info.volume);
    let his: Vec<VolumeId> = his.collect();
    let codings: Vec<Coding> = manifest.codings(&id).into_values().cloned().collect();
    let Some(coding) = dice.pick(&codings).cloned() else { return Vec::new() };
    let indexes = 0..u8::try_from(coding.shards.len()).unwrap_or(u8::MAX);
    match trick {
        Trick::Move => {
            let volumes = indexes.map(|_| dice.pick(&his).copied().unwrap_or(VolumeId([0; 16]))).collect();
            vec![Body::Layout(Layout { roll: id, coding: coding.coding, volumes, levels: false })]
        }
        Trick::Claim => {
            let held = [(coding.coding, indexes.collect::<BTreeSet<u8>>())];
            let claim = |volume| Body::Holding(Holding { roll: id, volume, held: held.clone().into() });
            his.into_iter().map(claim).collect()
        }
        Trick::Garble => {
            let (sealed_hash, wrapped_key) = (Hash(dice.bytes()), dice.bytes());
            let files = if dice.chance(0.5) { roll.files } else { dice.below(100) };
            vec![Body::from(Roll { sealed_hash, wrapped_key, files, ..roll.clone() })]
        }
        Trick::Recode => {
            let shards = coding.shards.iter().map(|_| Hash(dice.bytes())).collect();
            vec![Body::Coding(Coding { shards, ..coding })]
        }
        Trick::Replace => invented(node, Some(roll), dice),
        _ => {
            let held = manifest.holdings(&id).remove(&coding.coding).unwrap_or_default();
            let claims = held.keys().filter_map(|volume| Some((*volume, manifest.claim(&id, volume)?)));
            let failed = claims.map(|(volume, holding)| Audit { roll: id, volume, holding, passed: false });
            failed.map(Body::Audit).collect()
        }
    }
}

/// A roll that there never was, which he claims to hold; it may stand in for a true one.
fn invented(node: &Node, instead: Option<&Roll>, dice: &mut Dice) -> Vec<Body> {
    let (roll, coding) = (RollId(dice.bytes()), safelight_proto::id::CodingId(dice.bytes()));
    let Some((like, _)) = node.manifest().rolls().next() else { return Vec::new() };
    let like = instead.unwrap_or(like);
    let replaces = instead.map(|old| Replaced { roll: old.roll, left_out: BTreeSet::new() });
    let (data_bytes, files) = match instead {
        Some(old) => (old.data_bytes, old.files),
        None => (safelight_proto::limit::PART_BYTES_MAX, 60_000),
    };
    let body = Roll { roll, data_bytes, files, replaces, references: BTreeSet::new(), ..like.clone() };
    let shards = vec![Hash(dice.bytes())];
    let coded = Coding {
        roll,
        coding,
        k: 1,
        unit: safelight_proto::limit::UNIT_DEFAULT,
        shard_bytes: data_bytes,
        shards,
    };
    let his = node.manifest().each_volume().find(|(host, _)| *host == node.id());
    let held = his.map(|(_, info)| Holding {
        roll,
        volume: info.volume,
        held: [(coding, BTreeSet::from([0]))].into(),
    });
    let turn = instead.map(|_| Body::Packed(Packed { roll, stands: true }));
    let bodies = [Body::from(body), Body::Coding(coded)].into_iter();
    bodies.chain(held.map(Body::Holding)).chain(turn).collect()
}

//! What a scenario lays down: deeds and misfortunes of certain machines, at certain times.

use std::collections::BTreeSet;

use safelight_core::world::dice::Dice;
use safelight_core::world::home::Home;
use safelight_core::world::machine::{EPOCH, Power};
use safelight_core::world::{DAY, HOUR};
use safelight_proto::id::{ShootId, VolumeId};
use safelight_proto::record::{Admit, Body, Delegate, Founding, Hlc, Record, RuleInfo, Seeding};
use safelight_proto::vocabulary::{Media, Role, Rule, Site};

use super::faults::Sequel;
use super::thief::Trick;
use super::{Load, What};
use crate::checkers::expect::Check;
use crate::checkers::simulation::Simulation;

/// See the module's documentation. A machine is told by its number among the story's places.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Deed {
    /// A machine joins where it is filled, to be moved to its own site later.
    JoinSeeding {
        machine: usize,
        at: Site,
    },
    /// It stands at its own site now.
    Moved {
        machine: usize,
        to: Site,
    },
    /// Photos come in.
    Ingest {
        machine: Option<usize>,
        rolls: u64,
        load: Load,
        shoot: Option<ShootId>,
    },
    /// A machine gets a drive more.
    AddDrive {
        machine: usize,
        media: Media,
        capacity: u64,
    },
    /// A machine is off for a time.
    Off {
        machine: usize,
        span: u64,
    },
    /// A laptop sleeps for a time.
    Asleep {
        machine: usize,
        span: u64,
    },
    /// A machine runs without network for a time.
    Offline {
        machine: usize,
        span: u64,
    },
    /// A site burns down.
    Burn {
        site: Site,
        after: Aftermath,
    },
    /// A machine vanishes with its drives.
    Vanish {
        machine: usize,
        after: Aftermath,
    },
    /// A drive of a machine dies; silently: nobody hears of it before something is read.
    DriveDies {
        machine: usize,
        drive: usize,
        silently: bool,
        after: Aftermath,
    },
    /// A drive that can be unplugged is taken to a place of its own, a bank box, for a time.
    TakeAway {
        machine: usize,
        to: Site,
        span: u64,
    },
    /// A studio joins small rolls.
    JoinRolls {
        machine: usize,
    },
    /// It thins out the versions that were outdated so long ago.
    Thin {
        machine: usize,
        span: u64,
    },
    /// It writes a tombstone for photos that are there; that is taken back an hour later.
    Entomb {
        machine: usize,
    },
    /// What is asked for, of the whole library.
    Rule(Rule),
    /// A thief sits at a studio for a time.
    Thief {
        machine: usize,
        span: u64,
    },
    /// He says something that is not so, and does so again until then.
    Forge {
        tricks: Vec<Trick>,
        careful: bool,
        until: u64,
    },
    /// Somebody looks whether the friends' drives were emptied.
    LookAfterFriends,
    /// A new studio is made with the phrase and this machine; after 30 days everything must be back.
    Recover {
        machine: usize,
    },
    /// A new studio is made with the phrase and the records in the bucket of this machine: all, or those written before `as_of`.
    RecoverFromBucket {
        machine: usize,
        as_of: Option<u64>,
    },
    /// A new member takes a bucket over.
    TakeOver {
        machine: usize,
        volume: VolumeId,
    },
    /// It lets in again whom the thief had shut out.
    LetInAgain {
        studio: usize,
    },
    ShutOutThief {
        studio: usize,
    },
    /// Its people say what is right.
    PutRight {
        studio: usize,
    },
    /// They look whether everything is back.
    AllBack {
        studio: usize,
    },
    /// Something must be so.
    Check(Check),
}

/// What people do about what is gone.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Aftermath {
    /// When it is declared lost.
    pub declared: When,
    pub replaced: When,
}

/// When something is done.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum When {
    /// As the dice fall.
    #[default]
    Drawn,
    Never,
    /// So long after.
    After(u64),
}

impl When {
    fn draw(self, least: u64, most: u64, dice: &mut Dice) -> Option<u64> {
        match self {
            Self::Drawn => Some(dice.spread(least, most)),
            Self::Never => None,
            Self::After(span) => Some(span),
        }
    }
}

impl Deed {
    /// The kind of fault that it is, if it is one.
    pub fn fault(&self) -> Option<&'static str> {
        match self {
            Self::Off { .. } => Some("long-absence"),
            Self::Offline { .. } => Some("partition"),
            Self::Burn { .. } => Some("site-loss"),
            Self::Vanish { .. } => Some("departure"),
            Self::DriveDies { silently: true, .. } => Some("silent-drive"),
            Self::DriveDies { .. } => Some("drive-loss"),
            Self::Thief { .. } => Some("theft"),
            _ => None,
        }
    }
}

impl Simulation {
    /// Does it; what follows. Nothing when it cannot be done now.
    pub(super) fn do_deed(&mut self, deed: &Deed, dice: &mut Dice) -> Option<Sequel> {
        match deed {
            Deed::JoinSeeding { machine, at } => return self.join_seeding(*machine, at, dice),
            Deed::Moved { machine, to } => {
                self.machines[*machine].site = to.clone();
                return self.say_seeding(*machine, None, dice);
            }
            Deed::Ingest { machine, rolls, load, shoot } => {
                if !(0..*rolls).all(|_| self.ingest(*machine, load, *shoot, dice)) {
                    return None;
                }
            }
            Deed::AddDrive { machine, media, capacity } => {
                // Somebody must be there to give up the one that died.
                self.studios().first()?;
                if !matches!(self.machines[*machine].power, Power::Gone) {
                    let new = self.add_drive(*machine, *media, *capacity, dice);
                    self.note_replacement(*machine, new);
                }
                if !self.household.is_forgetful {
                    self.retire_dead_drives(dice);
                }
            }
            Deed::Asleep { machine, span } => self.sleep(*machine, *span),
            Deed::Off { machine, span } => {
                self.machines[*machine].running()?;
                self.log(|| format!("machine {machine} is switched off"));
                self.power_off(*machine, false);
                self.boot_after(*machine, *span);
            }
            Deed::Offline { machine, span } => self.take_offline(*machine, *span),
            Deed::Burn { site, after } => return self.burn(site, *after, dice),
            Deed::Vanish { machine, after } => return self.vanish(*machine, *after, dice),
            Deed::DriveDies { machine, drive, silently, after } => {
                let volume = self.nth_drive(*machine, *drive)?;
                return self.drive_dies(volume, *silently, *after, dice);
            }
            Deed::TakeAway { machine, to, span } => return self.take_away(*machine, to, *span),
            Deed::Rule(rule) => {
                let studio = *self.studios().first()?;
                self.observer.rule = *rule;
                if rule.originals {
                    self.book.floor = *rule;
                }
                self.say(studio, vec![Body::Rule(RuleInfo { shoot: None, rule: *rule })]);
            }
            Deed::Thief { machine, span } => return self.arrive_as_thief(*machine, *span, dice),
            Deed::Forge { tricks, careful, until } => {
                return self.forge_something(tricks, *careful, *until, dice);
            }
            Deed::JoinRolls { machine } => self.join_rolls(*machine, dice)?,
            Deed::Thin { machine, span } => self.thin(*machine, *span)?,
            Deed::Entomb { machine } => {
                return self.entomb(*machine).map(|()| vec![(HOUR, What::UndeleteAll)]);
            }
            Deed::LookAfterFriends => self.check_friends_drives(),
            Deed::Recover { machine } => return self.rescue(*machine, dice),
            Deed::RecoverFromBucket { machine, as_of } => return self.recover_from(*machine, *as_of, dice),
            Deed::TakeOver { machine, volume } => self.take_over(*machine, *volume)?,
            Deed::LetInAgain { studio } => self.let_in_again(*studio),
            Deed::ShutOutThief { studio } => self.shut_out_thief(*studio)?,
            Deed::PutRight { studio } => self.put_right(*studio)?,
            Deed::AllBack { studio } => self.check_all_back(*studio),
            Deed::Check(check) => self.check(check),
        }
        Some(Vec::new())
    }

    fn join_seeding(&mut self, machine: usize, at: &Site, dice: &mut Dice) -> Option<Sequel> {
        if !self.join(machine, dice) {
            return None;
        }
        self.machines[machine].site = at.clone();
        self.say_seeding(machine, Some(at.clone()), dice)
    }

    /// A studio says where a machine stands for now, or that it stands at its own site.
    fn say_seeding(&mut self, machine: usize, at: Option<Site>, dice: &mut Dice) -> Option<Sequel> {
        let studio = dice.pick(&self.studios()).copied()?;
        let node = self.machines[machine].id;
        self.log(|| match &at {
            Some(site) => format!("machine {machine} is filled at {}", site.name()),
            None => format!("machine {machine} has moved to its own site"),
        });
        self.say(studio, vec![Body::Seeding(Seeding::new(node, at))]);
        Some(Vec::new())
    }

    fn take_offline(&mut self, machine: usize, span: u64) {
        self.log(|| format!("machine {machine} is without network"));
        for other in (0..self.machines.len()).filter(|other| *other != machine) {
            self.cut(machine, other, span);
            self.cut(other, machine, span);
        }
        self.last_trouble = self.last_trouble.max(self.now + span);
    }

    fn nth_drive(&self, machine: usize, number: usize) -> Option<VolumeId> {
        let mut here: Vec<_> = self
            .drives
            .values()
            .filter(|d| !d.dead && d.at == Some(machine))
            .map(|d| (d.since, d.id))
            .collect();
        here.sort();
        here.get(number).map(|(_, id)| *id)
    }

    /// What people do about machines that are gone.
    pub(super) fn aftermath(machines: &BTreeSet<usize>, after: Aftermath, dice: &mut Dice) -> Sequel {
        let mut sequel = Vec::new();
        for machine in machines {
            let declared = after.declared.draw(HOUR, 5 * DAY, dice);
            sequel.extend(declared.map(|span| (span, What::DeclareLost(*machine))));
            let replaced = after.replaced.draw(HOUR, 10 * DAY, dice);
            sequel.extend(replaced.map(|span| (span, What::Replace(*machine))));
        }
        sequel
    }

    /// What people do about a drive that died: a new one like it.
    pub(super) fn new_drive(&self, volume: VolumeId, after: Aftermath, dice: &mut Dice) -> Sequel {
        let Some(drive) = self.drives.get(&volume) else { return Vec::new() };
        let (machine, media, capacity) = (drive.home, drive.media, drive.capacity);
        let span = after.replaced.draw(HOUR, 10 * DAY, dice);
        span.map(|span| (span, What::Deed(Deed::AddDrive { machine, media, capacity }))).into_iter().collect()
    }

    /// All machines belong to the library from the beginning, the first as its founder, and run.
    pub(super) fn establish(&mut self) {
        let (library, authority) = (self.library, self.authority.clone());
        let say = |body| Record::sign(library, Hlc::at(EPOCH), body, &authority);
        let mut records = vec![say(Body::Founding(Founding { reading_public: [1; 32] }))];
        for machine in &self.machines {
            let (node, role, site) = (machine.id, machine.role, machine.site.clone());
            records.push(say(Body::Admit(Admit { node, role, site })));
            if role == Role::Studio {
                records.push(say(Body::Delegate(Delegate { node })));
            }
        }
        for machine in 0..self.machines.len() {
            let volumes = std::mem::take(&mut self.machines[machine].home.volumes);
            self.machines[machine].home =
                Home::new(volumes, records.iter().cloned(), &mut self.shared_records);
            self.boot_after(machine, 0);
        }
    }
}

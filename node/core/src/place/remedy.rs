//! The cheapest change that would let the planner meet the rule, found by asking it: what if?

use std::collections::{BTreeMap, BTreeSet};

use safelight_proto::id::{NodeId, VolumeId};
use safelight_proto::limit::ROLL_BYTES;
use safelight_proto::record::VolumeFault;
use safelight_proto::vocabulary::{Media, Role, Rule, Site};

use super::judge::{lacking, plan_all, standing_room};
use super::{LossRates, MAX_K, RollView, SHARD_OVERHEAD, Standing, Topology, VolumeView};

/// Most pieces that the missing rolls are planned in. Their bytes are what counts, and a question asks many times.
const MAX_LUMPS: usize = 64;

/// Most volumes that one remedy adds: as many as the largest number in a rule.
const MAX_ADDED: usize = Rule::MAX as usize + 1;

/// Room that a volume has for the sake of the question.
const ENDLESS_BYTES: u64 = u64::MAX / 4;

/// An action of the owner that makes the rule attainable.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Remedy {
    /// Plug in these drives, and reach these computers and buckets. They have the room that is missing.
    Reconnect { drives: BTreeMap<VolumeId, String>, remote: BTreeSet<String> },
    /// The trash frees enough within this running time.
    Wait { millis: u64 },
    /// Allow so many bytes on an own drive, or in the bucket of this name.
    Raise { volume: VolumeId, name: String, limit: u64 },
    /// Make room on a volume.
    Free {
        volume: VolumeId,
        /// The volume's name.
        name: String,
        /// Bytes more than are free now.
        bytes: u64,
    },
    /// Add these volumes, together.
    Add(Vec<Addition>),
    /// Nothing can be added to make up for it: absent volumes and nodes must come back.
    BringBack,
    /// Turn on or plug in these computers and drives, without which photos cannot be read. Empty if none is known.
    TurnOn(BTreeSet<String>),
    /// Copying waits for these silent computers; if there are none, for drives.
    Await(BTreeSet<String>),
    /// Accept, on a studio, what the named vault took in.
    Accept { vault: String },
    /// Only a studio with a working drive can make the missing shards.
    StartStudio,
    /// Fix the permissions or another fault of the named drive.
    Fix { drive: String, fault: VolumeFault },
    /// Take computers and drives to their sites.
    Carry(BTreeSet<Journey>),
    /// Say where these laptops go. The rule can be met if they stay at their own sites.
    Explain(Vec<UnexplainedLaptop>),
}

/// A laptop that counts at other sites until the owner says whether it goes there.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UnexplainedLaptop {
    pub name: String,
    pub sites: BTreeSet<Site>,
    /// The sites that remain if she says that it travels. Empty if that answer changes nothing.
    pub studios: BTreeSet<Site>,
}

/// One volume to be added.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Addition {
    /// Where; none is a site that there is not yet, another one for every addition.
    pub site: Option<Site>,
    /// Media it must not be.
    pub not: Vec<Media>,
    /// Room it needs, in bytes, for the rolls that lack something.
    pub bytes: u64,
}

/// A computer or drive that has to be taken to its site.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Journey {
    /// A computer that is filled at another site.
    Computer { name: String, to: Site },
    /// A drive that counts for its site only while it is unplugged.
    Drive { name: String, to: Site },
}

/// The cheapest remedy: making room before adding a volume, few volumes before many, few bytes before many, a known
/// site before a new one. `None` when nothing of the kind helps.
pub fn remedy(
    topology: &Topology,
    rule: &Rule,
    rates: &LossRates,
    rolls: &[RollView],
    standing: &Standing,
) -> Option<Remedy> {
    let lacking = lacking(rule, rolls, standing);
    // Nobody is to delete the very photos.
    let photos = standing_room(&rolls.iter().collect::<Vec<_>>());
    let others = |view: &VolumeView| {
        let used = view.used.saturating_sub(photos.get(&view.id).copied().unwrap_or(0));
        VolumeView { used, ..view.clone() }
    };
    let what_if = WhatIf {
        topology: Topology::new(topology.volumes().iter().map(others)).with_room(&standing_room(&lacking)),
        rule,
        rates,
        lumps: lumps(lacking.iter().map(|roll| roll.sealed_len)),
    };
    what_if.freeing().or_else(|| what_if.adding())
}

/// The bytes that so many new ones take on each volume; where there is no room for them, what would make it.
pub fn room_for(
    topology: &Topology,
    rule: &Rule,
    rates: &LossRates,
    bytes: u64,
) -> Result<BTreeMap<VolumeId, u64>, Option<Remedy>> {
    let full = (0..bytes / ROLL_BYTES).map(|_| ROLL_BYTES);
    let lumps = lumps(full.chain([bytes % ROLL_BYTES]).filter(|bytes| *bytes > 0));
    let what_if = WhatIf { topology: topology.clone(), rule, rates, lumps };
    plan_all(topology, rule, rates, what_if.lumps.iter().copied())
        .ok_or_else(|| what_if.freeing().or_else(|| what_if.adding()))
}

/// Lengths in at most [`MAX_LUMPS`] sums, with what each roll needs beyond its bytes.
fn lumps(lengths: impl Iterator<Item = u64>) -> Vec<u64> {
    let mut lumps: Vec<u64> = Vec::new();
    for (at, length) in lengths.enumerate() {
        match lumps.get_mut(at % MAX_LUMPS) {
            Some(lump) if at >= MAX_LUMPS => {
                *lump = lump.saturating_add(length).saturating_add(SHARD_OVERHEAD * u64::from(MAX_K));
            }
            _ => lumps.push(length),
        }
    }
    lumps
}

struct WhatIf<'a> {
    topology: Topology,
    rule: &'a Rule,
    rates: &'a LossRates,
    lumps: Vec<u64>,
}

/// Where to add a volume: a known site, or a new one.
type Where<'a> = Option<&'a Site>;

impl WhatIf<'_> {
    /// The volume on which least must be freed, if freeing what is on it is enough.
    fn freeing(&self) -> Option<Remedy> {
        let tried = self.topology.volumes().iter().filter(|volume| volume.used > 0).filter_map(|volume| {
            let roomy = self.topology.with_room(&BTreeMap::from([(volume.id, ENDLESS_BYTES)]));
            let used = plan_all(&roomy, self.rule, self.rates, self.lumps.iter().copied())?;
            let used = *used.get(&volume.id)?;
            let enough = |room: u64| {
                let more = room.saturating_sub(volume.free);
                let topology = self.topology.with_room(&BTreeMap::from([(volume.id, more)]));
                plan_all(&topology, self.rule, self.rates, self.lumps.iter().copied()).is_some()
            };
            let slack = SLACK_SIXTEENTHS.into_iter().find(|slack| enough(with_slack(used, *slack)))?;
            let bytes = with_slack(used, slack).saturating_sub(volume.free);
            (bytes > 0 && bytes <= volume.used).then_some((bytes, volume.id, &volume.name))
        });
        tried.min().map(|(bytes, volume, name)| Remedy::Free { volume, name: name.clone(), bytes })
    }

    /// The fewest volumes, then the fewest bytes, then known sites first.
    fn adding(&self) -> Option<Remedy> {
        // Where all drives travel or are rented, there is no machine to add one to.
        let stands = |site: &&Site| {
            self.topology.volumes().iter().any(|volume| {
                volume.site == **site && volume.media != Media::Cloud && volume.free + volume.used > 0
            })
        };
        let places = self.topology.places().iter();
        let known: Vec<Where<'_>> =
            places.filter_map(|place| place.sites.iter().find(stands)).map(Some).collect();
        for count in 1..=MAX_ADDED {
            // One at a known site, if any, and the rest at new ones: more than one at a known site saves nobody a trip.
            let wheres = known.iter().copied().filter(|_| count <= 2).chain([None]);
            let tried = wheres.filter_map(|first| {
                let mut sites = vec![first];
                sites.resize(count, None);
                self.add(&sites)
            });
            if let Some((_, additions)) = tried.min_by_key(|(bytes, _)| *bytes) {
                return Some(Remedy::Add(additions));
            }
        }
        None
    }

    /// Adds a volume at each of `sites`: of the media there are most of if that will do, else of new ones.
    fn add(&self, sites: &[Where<'_>]) -> Option<(u64, Vec<Addition>)> {
        let there: Vec<Media> = Media::ALL
            .iter()
            .copied()
            .filter(|m| self.topology.volumes().iter().any(|v| v.media == *m))
            .collect();
        let absent: Vec<Media> = Media::ALL.iter().copied().filter(|media| !there.contains(media)).collect();
        let with_new = |new: usize| -> Vec<Vec<Media>> {
            let mut choices = vec![Vec::new()];
            for at in 0..sites.len() {
                // The last `new` volumes are of media there are not yet, one each as far as there are any.
                let fresh = absent.get(at.wrapping_sub(sites.len() - new)).or(absent.last()).copied();
                let media = if at < sites.len() - new { there.clone() } else { fresh.into_iter().collect() };
                choices = choices
                    .iter()
                    .flat_map(|chosen: &Vec<Media>| {
                        media.iter().map(move |m| chosen.iter().copied().chain([*m]).collect())
                    })
                    .take(Media::ALL.len() * Media::ALL.len())
                    .collect();
            }
            choices
        };
        let endless = vec![ENDLESS_BYTES; sites.len()];
        for new in 0..=sites.len() {
            let worked: Vec<(Vec<Media>, Vec<u64>)> = with_new(new)
                .into_iter()
                .filter_map(|media| self.try_adding(sites, &media, &endless).map(|bytes| (media, bytes)))
                .collect();
            let works = |at: usize, media: Media| worked.iter().any(|(chosen, _)| chosen[at] == media);
            // What is said of each volume by itself must hold for all of them together.
            let together: usize = (0..sites.len())
                .map(|at| Media::ALL.iter().filter(|media| works(at, **media)).count())
                .product();
            if worked.is_empty() || worked.len() < together {
                continue;
            }
            let most = |at: usize| worked.iter().map(|(_, bytes)| bytes[at]).max().unwrap_or(0);
            let most: Vec<u64> = (0..sites.len()).map(most).collect();
            let enough = |slack: u64| {
                let room: Vec<u64> = most.iter().map(|bytes| with_slack(*bytes, slack)).collect();
                worked.iter().all(|(media, _)| self.try_adding(sites, media, &room).is_some())
            };
            let Some(slack) = SLACK_SIXTEENTHS.into_iter().find(|slack| enough(*slack)) else { continue };
            let additions = sites.iter().enumerate().map(|(at, site)| Addition {
                site: site.cloned(),
                not: there.iter().copied().filter(|media| !works(at, *media)).collect(),
                bytes: with_slack(most[at], slack),
            });
            let additions: Vec<Addition> = additions.collect();
            return Some((additions.iter().map(|addition| addition.bytes).sum(), additions));
        }
        None
    }

    /// Bytes that each of the new volumes, with that room each, would hold; `None` if they are not enough or one is not needed.
    fn try_adding(&self, sites: &[Where<'_>], media: &[Media], room: &[u64]) -> Option<Vec<u64>> {
        let mut topology = self.topology.clone();
        let mut ids = Vec::new();
        for (at, (site, media)) in sites.iter().zip(media).enumerate() {
            let id = VolumeId([0xff - at as u8; VolumeId::LEN]);
            let site = site.cloned().or_else(|| self.unused_site(at))?;
            // If a site has only laptops, a drive that is added there travels with them.
            let there = self.topology.volumes().iter().filter(|volume| volume.site == site);
            let also_at = there.map(|volume| volume.also_at.clone()).reduce(|all, one| &all & &one);
            topology = topology.with_volume(VolumeView {
                id,
                name: String::new(),
                node: NodeId([0xff - at as u8; NodeId::LEN]),
                role: Role::Vault,
                site,
                media: *media,
                free: room[at],
                used: 0,
                also_at: also_at.unwrap_or_default(),
                same_drive_as: Default::default(),
                maybe_same_drive_as: Default::default(),
                domain: None,
                host: None,
                trust_declared: true,
            });
            ids.push(id);
        }
        let used = plan_all(&topology, self.rule, self.rates, self.lumps.iter().copied())?;
        ids.iter().map(|id| used.get(id).copied()).collect()
    }

    /// A name that no site has.
    fn unused_site(&self, at: usize) -> Option<Site> {
        let sites = self.topology.places().len();
        let names = (0..=sites).filter_map(|n| Site::new(&format!("another site {at}-{n}")));
        names.into_iter().find(|site| self.topology.place_of_site(site).is_none())
    }
}

/// Sixteenths by which to ask for more than counted, until it is enough: with less room to choose from, rolls do not
/// fall as they did with endless room.
const SLACK_SIXTEENTHS: [u64; 5] = [1, 4, 8, 16, 48];

fn with_slack(bytes: u64, sixteenths: u64) -> u64 {
    bytes.saturating_add((bytes / 16).saturating_mul(sixteenths))
}

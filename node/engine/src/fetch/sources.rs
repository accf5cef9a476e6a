//! Where the shards of a roll are, and which of them to read. Pure: asked of the core, judged here.

use std::collections::{BTreeMap, BTreeSet};

use safelight_common::notice::{public, terminal};
use safelight_common::{Notice, notice};
use safelight_core::event::Distance;
use safelight_core::node::{Node, Viewpoint};
use safelight_proto::id::{CodingId, Hash, NodeId, RecordId, RollId, VolumeId};
use safelight_proto::record::Roll;
use safelight_proto::shard::{Geometry, StreamShape};
use safelight_proto::vocabulary::Site;

/// One shard on one volume.
#[derive(Debug, Clone)]
pub struct Source {
    /// Its index in its coding.
    pub index: u8,
    pub hash: Hash,
    /// The volume that holds it.
    pub volume: VolumeId,
    /// The node that the volume hangs on.
    pub node: NodeId,
    /// What people call that node.
    pub name: String,
    pub site: Site,
    /// Other sites that it would be lost with.
    pub also_at: BTreeSet<Site>,
    /// On an open volume of this node.
    pub here: bool,
    pub distance: Distance,
    /// Reading it may cost money.
    pub is_bucket: bool,
    /// It can be read now.
    pub within_reach: bool,
    /// Its holder is connected, and has said that it misses the drive. It is still asked, since that may be old news.
    pub is_absent: bool,
    /// Its holder's word is believed.
    pub believed: bool,
    /// Its holder was declared lost.
    pub lost: bool,
    /// The owner said so. A holder is also `lost` when it has only been silent for too long.
    pub is_given_up: bool,
    /// When its volume was last within reach, milliseconds since 1970. Zero if it counts no more.
    pub reached_ms: u64,
    /// The record by which its holder says that it has it.
    pub claim: Option<RecordId>,
}

impl Source {
    /// Whether the loss of `sites` would take this shard.
    pub fn is_lost_with<'a>(&self, sites: impl IntoIterator<Item = &'a Site>) -> bool {
        sites.into_iter().any(|site| *site == self.site || self.also_at.contains(site))
    }
}

/// Which of the shards that may be used are read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Order {
    /// Whichever cost least.
    Cheapest,
    /// The data itself first, as far as it can be had; no arithmetic, but for what is missing.
    DataFirst,
    /// As many parity shards as can be had, those of other indexes than these first.
    ParityFirst(BTreeSet<u8>),
}

impl Order {
    fn rank(&self, index: u8, k: u8) -> (bool, bool) {
        match self {
            Self::Cheapest => (false, false),
            Self::DataFirst => (index >= k, false),
            Self::ParityFirst(used) => (index < k, used.contains(&index)),
        }
    }
}

/// One coding of a roll and its shards.
#[derive(Debug, Clone)]
pub struct CodingSources {
    pub coding: CodingId,
    /// Its numbers.
    pub geometry: Geometry,
    /// Every shard that is known anywhere.
    pub shards: Vec<Source>,
}

/// A roll and where its shards are.
#[derive(Debug, Clone)]
pub struct RollSources {
    pub roll: Roll,
    pub codings: Vec<CodingSources>,
}

/// Lists the sources of a roll's shards; `None` until its record has arrived.
pub fn roll_sources(node: &Node, roll: &RollId) -> Option<RollSources> {
    let manifest = node.manifest();
    let (record, _) = manifest.roll(roll)?;
    let shape = StreamShape { data_bytes: record.data_bytes, catalog_bytes: record.catalog_bytes };
    let (held, view) = (manifest.holdings(roll), node.viewpoint(node.id()));
    let mut codings = Vec::new();
    for coding in manifest.codings(roll).into_values() {
        // A coding whose numbers cannot be is no help, whoever signed it.
        let Ok(geometry) = Geometry::checked(shape, coding.k, coding.unit) else { continue };
        if geometry.shard_len() != coding.shard_bytes {
            continue;
        }
        let mut places: BTreeSet<(VolumeId, u8)> = BTreeSet::new();
        for (volume, indexes) in held.get(&coding.coding).into_iter().flatten() {
            places.extend(indexes.iter().map(|index| (*volume, *index)));
        }
        for (volume, shards) in node.ledger() {
            let ours = shards.values().filter(|shard| shard.roll == *roll && shard.coding == coding.coding);
            places.extend(ours.map(|shard| (*volume, shard.index)));
        }
        let shards = places.into_iter().filter_map(|(volume, index)| {
            source(node, &view, roll, volume, index, *coding.shards.get(usize::from(index))?)
        });
        codings.push(CodingSources { coding: coding.coding, geometry, shards: shards.collect() });
    }
    Some(RollSources { roll: record.clone(), codings })
}

fn source(
    node: &Node,
    view: &Viewpoint<'_>,
    roll: &RollId,
    volume: VolumeId,
    index: u8,
    hash: Hash,
) -> Option<Source> {
    let manifest = node.manifest();
    // What lies here is here, whoever says that the volume is its own, and should this node have been removed.
    let own = node.ledger().contains_key(&volume).then(|| node.id());
    let host = own.or_else(|| manifest.host_of(&volume))?;
    let member = manifest.members().ever(&host)?;
    let travels = manifest.volume(&volume).and_then(|(_, info)| manifest.site_of(info, &host));
    let site = travels.unwrap_or_else(|| member.site.clone());
    let here = host == node.id();
    let is_bucket = node.bucket(&volume).is_some();
    Some(Source {
        is_bucket,
        index,
        hash,
        volume,
        node: host,
        name: manifest.node(&host).map_or_else(|| host.short(), |info| info.name.clone()),
        distance: match view.locate(&volume) {
            _ if here && !is_bucket => Distance::Here,
            place => place.map_or(Distance::Studio, |(distance, _)| distance),
        },
        reached_ms: match manifest.volume(&volume).filter(|_| node.volume_counts(&volume)) {
            None => 0,
            Some((_, info)) if info.absent != 0 => info.absent,
            _ if node.is_near(&host) => u64::MAX,
            _ => node.last_answer(&host).unwrap_or(0),
        },
        site,
        also_at: view.also_at(&volume),
        here,
        within_reach: match here {
            true => node.ledger().get(&volume).is_some_and(|shards| shards.contains_key(&hash)),
            false if is_bucket => node.answers(&volume),
            false => node.connected().contains(&host),
        },
        is_absent: !is_bucket
            && node.connected().contains(&host)
            && manifest.volume(&volume).is_some_and(|(_, info)| info.absent != 0),
        believed: manifest.believed(roll, &volume),
        lost: !node.counts(&host),
        is_given_up: manifest.is_lost(&host),
        claim: manifest.claim(roll, &volume),
    })
}

impl Source {
    /// What reading from here costs, as far as it can be told beforehand: less is better.
    fn cost(&self, k: u8) -> u32 {
        let distance = match self.distance {
            // More than all shards of a coding from elsewhere.
            Distance::Bucket => 3_000,
            other => 100 * other as u32,
        };
        let arithmetic = if self.index < k { 0 } else { 10 };
        let doubt = if self.here || self.believed { 0 } else { 50 };
        distance + arithmetic + doubt + if self.lost || self.is_absent { 10_000 } else { 0 }
    }
}

impl CodingSources {
    /// The first k shards in that order of those that may be used, by index; nothing when there are too few.
    fn choose(&self, may: &impl Fn(&Source) -> bool, order: &Order) -> Option<(u32, Vec<&Source>)> {
        let k = self.geometry.k;
        let mut best: BTreeMap<u8, &Source> = BTreeMap::new();
        for source in self.shards.iter().filter(|source| may(source)) {
            let slot = best.entry(source.index).or_insert(source);
            if source.cost(k) < slot.cost(k) {
                *slot = source;
            }
        }
        let mut chosen: Vec<&Source> = best.into_values().collect();
        chosen.sort_by_key(|source| (order.rank(source.index, k), source.cost(k), source.index));
        chosen.truncate(k.into());
        chosen.sort_by_key(|source| source.index);
        let cost = chosen.iter().map(|source| source.cost(k)).sum();
        (chosen.len() == usize::from(k)).then_some((cost, chosen))
    }
}

impl RollSources {
    /// The coding to read and the k shards of it to read from, of those that may be used.
    pub fn choose(&self, may: impl Fn(&Source) -> bool) -> Option<(&CodingSources, Vec<&Source>)> {
        self.choose_by(may, &Order::Cheapest)
    }

    /// The coding that is cheapest to read, and k shards of it in an order, of those that may be used.
    pub fn choose_by(
        &self,
        may: impl Fn(&Source) -> bool,
        order: &Order,
    ) -> Option<(&CodingSources, Vec<&Source>)> {
        let ways =
            self.codings.iter().filter_map(|coding| Some((coding, coding.choose(&may, &Order::Cheapest)?)));
        let (coding, _) = ways.min_by_key(|(_, (cost, _))| *cost)?;
        let (_, chosen) = coding.choose(&may, order)?;
        Some((coding, chosen))
    }

    /// Why the roll cannot be rebuilt, and who would help.
    pub fn shortfall(&self, may: impl Fn(&Source) -> bool, without: &[Site]) -> Notice {
        let of = |coding: &CodingSources, take: &dyn Fn(&Source) -> bool| -> BTreeSet<u8> {
            coding.shards.iter().filter(|source| take(source)).map(|source| source.index).collect()
        };
        let usable = |coding: &CodingSources| of(coding, &may).len();
        let Some(coding) = self.codings.iter().max_by_key(|coding| usable(coding)) else {
            return notice!("it is on no known drive ({})", public(&self.roll.roll.short()));
        };
        let have = of(coding, &may);
        let mut silent = BTreeSet::new();
        let mut absent = BTreeSet::new();
        let mut left_out = BTreeSet::new();
        let mut failed = BTreeSet::new();
        for source in coding.shards.iter().filter(|source| !have.contains(&source.index)) {
            let place = format!("{} ({})", source.name, source.site.name());
            match () {
                () if source.is_lost_with(without) => left_out.insert(source.site.name().to_owned()),
                () if source.is_absent => absent.insert(place),
                () if !source.within_reach => silent.insert(place),
                () => failed.insert(place),
            };
        }
        let mut text = notice!(
            "only {} of the {} required pieces can be read ({})",
            public(&have.len()),
            public(&coding.geometry.k),
            public(&self.roll.roll.short())
        );
        for (places, what) in [
            (silent, notice!("not within reach")),
            (absent, notice!("drive unplugged or not answering")),
            (left_out, notice!("left out{}", terminal(" by --without", ""))),
            (failed, notice!("damaged")),
        ] {
            if !places.is_empty() {
                let places: Vec<String> = places.into_iter().collect();
                text = notice!("{}; {}: {}", text, what, public(&places.join(", ")));
            }
        }
        text
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn source(index: u8, near: bool, site: &str) -> Source {
        Source {
            index,
            hash: Hash([index; 32]),
            volume: VolumeId([index; 16]),
            node: NodeId([index; 32]),
            name: site.into(),
            site: Site::new(site).unwrap(),
            also_at: BTreeSet::new(),
            here: near,
            distance: if near { Distance::Here } else { Distance::Vault },
            reached_ms: u64::MAX,
            within_reach: true,
            is_absent: false,
            believed: true,
            lost: false,
            is_given_up: false,
            is_bucket: false,
            claim: None,
        }
    }

    /// A coding of 2 data shards elsewhere and 2 parity shards here.
    fn coding() -> CodingSources {
        let shape = StreamShape { data_bytes: 1 << 20, catalog_bytes: 4096 };
        let shards = [(0, false), (1, false), (2, true), (3, true)];
        CodingSources {
            coding: CodingId([1; 16]),
            geometry: Geometry::checked(shape, 2, 16 * 1024).unwrap(),
            shards: shards
                .map(|(index, near)| source(index, near, if near { "studio" } else { "friend" }))
                .into(),
        }
    }

    fn chosen(may: impl Fn(&Source) -> bool, order: &Order) -> Vec<u8> {
        let coding = coding();
        let (_, chosen) = coding.choose(&may, order).expect("enough");
        chosen.iter().map(|source| source.index).collect()
    }

    #[test]
    fn restores_take_what_is_near_and_drills_what_proves_more() {
        let parity_first = |used: &[u8]| Order::ParityFirst(used.iter().copied().collect());
        let all = |_: &Source| true;
        assert_eq!(chosen(all, &Order::Cheapest), [2, 3]);
        assert_eq!(chosen(all, &Order::DataFirst), [0, 1]);
        assert_eq!(chosen(all, &parity_first(&[0, 1])), [2, 3]);
        let not = |left_out: u8| move |source: &Source| source.index != left_out;
        assert_eq!(chosen(not(0), &Order::DataFirst), [1, 2]);
        assert_eq!(chosen(not(0), &parity_first(&[1, 2])), [2, 3]);
        assert_eq!(
            chosen(not(3), &parity_first(&[0, 2])),
            [1, 2],
            "the one that took no part is rather read"
        );
        assert!(coding().choose(&|source: &Source| source.index == 1, &Order::DataFirst).is_none());
    }
}

//! A state without a node around it, to drive one duty alone.

use safelight_proto::id::{CodingId, Hash, LibraryId, RollId, ShootId, VolumeId};
use safelight_proto::record::{
    Admit, Body, Coding, Founding, Hlc, Holding, Layout, Record, Roll, VolumeInfo,
};
use safelight_proto::vocabulary::{Media, Role, Site};

use super::{Context, Identity, State, Writer};
use crate::event::{Effect, Shard, Step};
use crate::settings::Settings;
pub(crate) use crate::testing::{id, key};
use crate::time::Now;

/// The node under test. Each member has the key and the volume of its number.
pub(crate) const STUDIO: u8 = 1;
pub(crate) const VAULT: u8 = 2;
pub(crate) const AUTHORITY: u8 = 200;

pub(crate) const ROLL: RollId = RollId([7; 32]);
pub(crate) const CODING: CodingId = CodingId([7; 16]);
pub(crate) const CATALOG: Hash = Hash([7; 32]);

pub(crate) fn library() -> LibraryId {
    LibraryId(*blake3::hash(&id(AUTHORITY).0).as_bytes())
}

pub(crate) fn volume(member: u8) -> VolumeId {
    VolumeId([member; 16])
}

/// One of the two shards of [`ROLL`]; either rebuilds it.
pub(crate) fn shard(index: u8) -> Shard {
    Shard { hash: Hash::of(&[index]), bytes: 600_000, roll: ROLL, coding: CODING, index, staged: false }
}

/// A studio and a vault with one volume each. The studio's is open; the vault is not connected.
pub(crate) struct Fixture {
    pub(crate) state: State,
}

impl Fixture {
    pub(crate) fn new(settings: Settings) -> Self {
        let identity = Identity { key: key(STUDIO), library: library(), reading_key: None };
        let mut fixture = Self { state: State::new(identity, [], [0; 32]) };
        fixture.pass(0);
        fixture.change(|state| state.configure(settings));
        fixture.receive(AUTHORITY, Body::Founding(Founding { reading_public: [1; 32] }));
        for (member, role, site) in [(STUDIO, Role::Studio, "studio"), (VAULT, Role::Vault, "friend")] {
            let site = Site::new(site).expect("a valid name");
            fixture.receive(AUTHORITY, Body::Admit(Admit { node: id(member), role, site }));
            fixture.receive(member, volume_info(member, Media::Hdd));
        }
        fixture.change(|state| state.open_volume(volume(STUDIO), vec![]));
        fixture
    }

    /// Advances both clocks by `millis`.
    pub(crate) fn pass(&mut self, millis: u64) {
        let steady = self.state.now.steady + millis;
        self.change(|state| state.set_time(Now { wall: 1_000_000 + steady, steady }));
    }

    /// Changes the state as the router would, and discards the effects.
    pub(in crate::node) fn change(&mut self, change: impl FnOnce(&mut Writer)) {
        let mut step = Step::default();
        let mut writer = Writer::new(&mut self.state, &mut step);
        change(&mut writer);
        writer.update_deletions();
    }

    /// Calls a duty; returns its effects, except for the gossip of what it published.
    pub(crate) fn run<Duty>(&mut self, duty: impl FnOnce(&mut Context<Duty>)) -> Vec<Effect> {
        let mut step = Step::default();
        duty(&mut Writer::new(&mut self.state, &mut step).context());
        step.effects.retain(|effect| !matches!(effect, Effect::Publish(_)));
        step.effects
    }

    /// Merges a record of `author` that is newer than all before it.
    pub(crate) fn receive(&mut self, author: u8, body: Body) {
        let at: Hlc = self.state.local.clock.tick(self.state.now);
        let record = Record::sign(self.state.library(), at, body, &key(author));
        self.change(|state| _ = state.take(record));
    }

    /// Adds [`ROLL`], with shard 0 wanted on the studio and shard 1 on the vault. Nobody holds either.
    pub(crate) fn add_roll(&mut self, author: u8) {
        let (roll, coding) = (ROLL, CODING);
        let body = Roll {
            roll,
            shoot: ShootId([7; 16]),
            shoot_name: vec![],
            references: Default::default(),
            data_bytes: 1 << 19,
            catalog_bytes: 4096,
            sealed_hash: Hash([8; 32]),
            wrapped_key: [0; 80],
            catalog_hash: CATALOG,
            files: 10,
            bytes: 1 << 19,
            replaces: None,
            joins: Vec::new(),
            archive_rank: 0,
        };
        let (shards, volumes) = (vec![shard(0).hash, shard(1).hash], vec![volume(STUDIO), volume(VAULT)]);
        self.receive(author, Body::from(body));
        self.receive(
            author,
            Body::Coding(Coding { roll, coding, k: 1, unit: 4096, shard_bytes: 600_000, shards }),
        );
        self.receive(author, Body::Layout(Layout { roll, coding, volumes, levels: false }));
    }

    /// Merges the vault's claim to a shard of [`ROLL`].
    pub(crate) fn vault_claims(&mut self, index: u8) {
        let held = [(CODING, [index].into())].into();
        self.receive(VAULT, Body::Holding(Holding { roll: ROLL, volume: volume(VAULT), held }));
    }
}

pub(crate) fn volume_info(member: u8, media: Media) -> Body {
    Body::from(VolumeInfo {
        volume: volume(member),
        media,
        capacity: 1 << 40,
        free: 1 << 40,
        site: None,
        device: String::new(),
        host: String::new(),
        trust_declared: true,
        since: 0,
        absent: 0,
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
    })
}

impl State {
    pub(crate) fn set_reading_key(&mut self, key: [u8; 32]) {
        self.local.identity.reading_key = Some(key);
    }
}

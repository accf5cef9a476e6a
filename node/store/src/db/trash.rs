//! What a node remembers of what it is to drop and to keep: how long it has run, since when each deleted roll may go and
//! each shard is surplus, what it has promised, whom it knows since when, how its brake stands.

use std::collections::BTreeMap;

use redb::{ReadTransaction, TableDefinition, WriteTransaction};
use safelight_core::event::{Brake, Heard, MassDeletion, Memory, Write};
use safelight_proto::id::{Hash, NodeId, RollId, ShootId, VolumeId};

use super::{Result, Store, StoreError, collect, optional};

/// By roll: how long the node had run when it first saw that the roll may go, milliseconds.
const DEAD: TableDefinition<&[u8; 32], u64> = TableDefinition::new("dead");
/// By roll that shows some of its files: how long the node had run when it first saw so, and the mark of what it shows.
const SPARSE: TableDefinition<&[u8; 32], (u64, &[u8; 32])> = TableDefinition::new("sparse");
/// By volume and shard: how long the node had run when it first saw that nobody wants the shard there.
const SURPLUS: Shards = TableDefinition::new("surplus");
/// By volume and shard: until which running time it is promised to be kept.
const PROMISED: Shards = TableDefinition::new("promised");
/// By member: how long the node had run when it first heard of it.
const MET: TableDefinition<&[u8; 32], u64> = TableDefinition::new("met");
/// By member that has ever answered: how long the node had run when it last did, the time of day then, and whether it was
/// within reach when this was written.
const HEARD: TableDefinition<&[u8; 32], (u64, u64, bool)> = TableDefinition::new("heard");
/// By roll: how long the node had run when the roll first would have survived less without what is surplus of it here.
const WEAKENED: TableDefinition<&[u8; 32], u64> = TableDefinition::new("weakened");
/// By shoot, or by nothing for the library: what was asked for, and how long the node had run when that was over.
const FORMER_RULES: TableDefinition<&[u8], (&str, u64)> = TableDefinition::new("former rules");
/// `running u64 BE`; `brake`: [`brake_row`]; `restored`: empty, see [`Store::was_restored`].
const CARE: TableDefinition<&str, &[u8]> = TableDefinition::new("care");

type Shards = TableDefinition<'static, (&'static [u8; 16], &'static [u8; 32]), u64>;

const RUNNING: &str = "running";
const BRAKE: &str = "brake";
const RESTORED: &str = "restored";

pub(super) fn create(write: &WriteTransaction) -> Result<()> {
    write.open_table(DEAD)?;
    write.open_table(SPARSE)?;
    write.open_table(CARE)?;
    write.open_table(SURPLUS)?;
    write.open_table(PROMISED)?;
    write.open_table(MET)?;
    write.open_table(HEARD)?;
    write.open_table(WEAKENED)?;
    write.open_table(FORMER_RULES)?;
    Ok(())
}

/// Keeps one write of a step that is about the trash.
pub(super) fn keep(to: &WriteTransaction, write: &Write) -> Result<()> {
    match write {
        Write::Running(millis) => {
            drop(to.open_table(CARE)?.insert(RUNNING, millis.to_be_bytes().as_slice())?);
        }
        Write::Dead(roll, Some(since)) => drop(to.open_table(DEAD)?.insert(&roll.0, since)?),
        Write::Dead(roll, None) => drop(to.open_table(DEAD)?.remove(&roll.0)?),
        Write::Sparse(roll, Some((mark, since))) => {
            drop(to.open_table(SPARSE)?.insert(&roll.0, (*since, &mark.0))?);
        }
        Write::Sparse(roll, None) => drop(to.open_table(SPARSE)?.remove(&roll.0)?),
        Write::Brake(brake) => drop(to.open_table(CARE)?.insert(BRAKE, brake_row(brake).as_slice())?),
        Write::Weakened(roll, Some(since)) => drop(to.open_table(WEAKENED)?.insert(&roll.0, since)?),
        Write::Weakened(roll, None) => drop(to.open_table(WEAKENED)?.remove(&roll.0)?),
        Write::FormerRule(shoot, rule, ended) => {
            let shoot = shoot.map(|shoot| shoot.0);
            let key = shoot.as_ref().map_or(&[][..], <[u8; 16]>::as_slice);
            drop(to.open_table(FORMER_RULES)?.insert(key, (rule.to_string().as_str(), *ended))?);
        }
        Write::Surplus(volume, hash, since) => keep_shard(to, SURPLUS, (volume, hash), *since)?,
        Write::Promise(volume, hash, until) => keep_shard(to, PROMISED, (volume, hash), *until)?,
        Write::Met(node, since) => drop(to.open_table(MET)?.insert(&node.0, since)?),
        Write::Heard(node, heard) => {
            drop(to.open_table(HEARD)?.insert(&node.0, (heard.running, heard.wall, heard.near))?);
        }
        Write::Restored => drop(to.open_table(CARE)?.insert(RESTORED, [].as_slice())?),
        _ => {}
    }
    Ok(())
}

fn keep_shard(
    to: &WriteTransaction,
    table: Shards,
    (volume, hash): (&VolumeId, &Hash),
    time: Option<u64>,
) -> Result<()> {
    let mut table = to.open_table(table)?;
    match time {
        Some(time) => drop(table.insert((&volume.0, &hash.0), time)?),
        None => drop(table.remove((&volume.0, &hash.0))?),
    }
    Ok(())
}

impl Store {
    /// What the node remembers of its trash.
    pub fn memory(&self) -> Result<Memory> {
        self.db.read(memory_of)
    }

    /// Whether the data folder has turned out to be restored from a backup, and its folders have not been marked since.
    pub fn was_restored(&self) -> Result<bool> {
        self.db.read(|read| match optional(read, CARE)? {
            Some(care) => Ok(care.get(RESTORED)?.is_some()),
            None => Ok(false),
        })
    }

    pub fn clear_restored(&self) -> Result<()> {
        self.db.write(|write| Ok(write.open_table(CARE)?.remove(RESTORED).map(drop)?))
    }
}

fn memory_of(read: &ReadTransaction) -> Result<Memory> {
    let mut memory = Memory::default();
    if let Some(care) = optional(read, CARE)? {
        if let Some(row) = care.get(RUNNING)? {
            memory.running = number(row.value())?;
        }
        if let Some(row) = care.get(BRAKE)? {
            memory.brake = brake_of(row.value())?;
        }
    }
    if let Some(dead) = optional(read, DEAD)? {
        memory.dead = collect(&dead, |roll, since| Ok((RollId(*roll), since)))?;
    }
    if let Some(sparse) = optional(read, SPARSE)? {
        memory.sparse = collect(&sparse, |roll, (since, mark)| Ok((RollId(*roll), (Hash(*mark), since))))?;
    }
    if let Some(met) = optional(read, MET)? {
        memory.met = collect(&met, |node, since| Ok((NodeId(*node), since)))?;
    }
    memory.heard = match optional(read, HEARD)? {
        Some(heard) => {
            collect(&heard, |node, (running, wall, near)| Ok((NodeId(*node), Heard { running, wall, near })))?
        }
        // Whoever is known has answered, as far as can be told.
        None => {
            let heard = Heard { running: memory.running, wall: 0, near: true };
            memory.met.keys().map(|node| (*node, heard)).collect()
        }
    };
    if let Some(weakened) = optional(read, WEAKENED)? {
        memory.weakened = collect(&weakened, |roll, since| Ok((RollId(*roll), since)))?;
    }
    if let Some(rules) = optional(read, FORMER_RULES)? {
        memory.former_rules = collect(&rules, |shoot, (rule, ended)| {
            let rule = rule.parse().map_err(|_| StoreError::Damaged("former rule"))?;
            Ok((<[u8; 16]>::try_from(shoot).ok().map(ShootId), (rule, ended)))
        })?;
    }
    memory.surplus = shards_of(read, SURPLUS)?;
    memory.promised = shards_of(read, PROMISED)?;
    Ok(memory)
}

fn shards_of(read: &ReadTransaction, table: Shards) -> Result<BTreeMap<(VolumeId, Hash), u64>> {
    let Some(table) = optional(read, table)? else { return Ok(BTreeMap::new()) };
    collect(&table, |(volume, hash), time| Ok(((VolumeId(*volume), Hash(*hash)), time)))
}

/// `released u64 BE`, and while it holds `files | bytes | of files | of bytes`, each u64 BE.
fn brake_row(brake: &Brake) -> Vec<u8> {
    let held = brake.held.map(|mass| [mass.files, mass.bytes, mass.of_files, mass.of_bytes]);
    [brake.released].into_iter().chain(held.into_iter().flatten()).flat_map(u64::to_be_bytes).collect()
}

fn brake_of(row: &[u8]) -> Result<Brake> {
    let numbers = row.chunks(8).map(number).collect::<Result<Vec<u64>>>()?;
    match numbers[..] {
        [released] => Ok(Brake { held: None, released }),
        [released, files, bytes, of_files, of_bytes] => {
            Ok(Brake { held: Some(MassDeletion { files, bytes, of_files, of_bytes }), released })
        }
        _ => Err(StoreError::Damaged("brake")),
    }
}

fn number(bytes: &[u8]) -> Result<u64> {
    let bytes = bytes.try_into().map_err(|_| StoreError::Damaged("running time"))?;
    Ok(u64::from_be_bytes(bytes))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_brake_there_and_back() {
        let held = Some(MassDeletion { files: 1, bytes: u64::MAX, of_files: 3, of_bytes: 4 });
        for brake in [Brake::default(), Brake { held: None, released: 7 }, Brake { held, released: 7 }] {
            assert_eq!(brake_of(&brake_row(&brake)).expect("ours"), brake);
        }
        assert!(brake_of(&[]).is_err() && brake_of(&[0; 9]).is_err() && brake_of(&[0; 16]).is_err());
    }
}

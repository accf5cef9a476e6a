//! The bare pipeline over real files: read, hash, seal, code, hash, write, fsync; no network, no database, no read-back.
//! What a whole ingest costs beyond this is overhead of ours.
//!
//! `cargo bench -p safelight-core --bench pipeline -- SOURCE TARGET [K] [N] [COPIES]`; `tests/bench/run` measures it. With a
//! folder for copies it also writes each file there, reads it back, and decodes each JPEG: the floor of a photographer's import.

use std::fs::{self, File};
use std::hint::black_box;
use std::io::{self, BufWriter, Read, Write};
use std::path::{Path, PathBuf};

use rand_chacha::ChaCha8Rng;
use rand_core::SeedableRng;
use safelight_core::ingest::{CodingPlan, NewRoll, RollEncoder};
use safelight_core::seal::{FreshKey, ReadingKey};
use safelight_proto::catalog::Catalog;
use safelight_proto::id::{CodingId, LibraryId, RollId, ShootId};
use safelight_proto::limit::UNIT_DEFAULT;

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let mut args = std::env::args().skip(1).filter(|arg| arg != "--bench");
    let (Some(source), Some(target)) = (args.next(), args.next()) else {
        // `cargo bench` and `cargo test --benches` run it without arguments.
        println!("pipeline: nothing to do; name a source and a target folder");
        return Ok(());
    };
    let k = args.next().map_or(Ok(2), |k| k.parse())?;
    let n = args.next().map_or(Ok(4), |n| n.parse())?;
    let copies = args.next().map(PathBuf::from);
    let bytes = pipeline(Path::new(&source), Path::new(&target), (k, n), copies.as_deref())?;
    copies.as_deref().map_or(Ok(()), read_back)?;
    println!("{bytes}");
    Ok(())
}

/// Makes one roll of every file under `source`, its shards as files in `target`. Gives the bytes read.
fn pipeline(
    source: &Path,
    target: &Path,
    (k, n): (u8, u8),
    copies: Option<&Path>,
) -> Result<u64, Box<dyn std::error::Error>> {
    let (library, roll) = (LibraryId([1; 32]), RollId([2; 32]));
    let reading = ReadingKey::from_secret(&[3; 32]);
    let mut random = ChaCha8Rng::seed_from_u64(5);
    let key = FreshKey::from_random([9; 32]);
    let new = NewRoll::new(library, roll, key, &reading.public(), &mut random)?;
    let plan = CodingPlan {
        library,
        roll,
        wrapped_key: new.wrapped_key(),
        coding: CodingId([4; 16]),
        k,
        unit: UNIT_DEFAULT,
        indices: (0..n).collect(),
    };
    let mut encoder = RollEncoder::new(new, &plan)?;
    let shard = |index: u8| File::create(target.join(format!("{index}.shard"))).map(BufWriter::new);
    let mut shards = (0..n).map(shard).collect::<io::Result<Vec<_>>>()?;
    for (index, header) in encoder.headers() {
        shards[usize::from(index)].write_all(&header)?;
    }
    let mut write = |index: u8, unit: &[u8]| shards[usize::from(index)].write_all(unit);
    let mut bytes = 0;
    for (number, path) in files(source)?.iter().enumerate() {
        let mut file = File::open(path)?;
        let mut copy = copies.map(|folder| File::create(folder.join(number.to_string()))).transpose()?;
        let mut hasher = blake3::Hasher::new();
        loop {
            let buffer = encoder.buffer();
            let read = file.read(buffer)?;
            if read == 0 {
                break;
            }
            hasher.update(&buffer[..read]);
            copy.iter_mut().try_for_each(|copy| copy.write_all(&buffer[..read]))?;
            bytes += read as u64;
            encoder.advance(read, &mut write)?;
        }
        black_box(hasher.finalize());
    }
    let catalog = Catalog {
        shoot: ShootId([6; 16]),
        shoot_name: "bench".into(),
        ingested_ms: 0,
        entries: vec![],
        repeats: vec![],
        journal: Vec::new(),
    };
    let summary = encoder.finish(&catalog, &mut write)?;
    for shard in &summary.shards {
        shards[usize::from(shard.id.index)].write_all(&shard.trailer)?;
    }
    for shard in shards {
        shard.into_inner()?.sync_all()?;
    }
    File::open(target)?.sync_all()?;
    Ok(bytes)
}

/// Makes the copies durable, reads and hashes them, and decodes those that are JPEGs.
fn read_back(copies: &Path) -> io::Result<()> {
    let mut bytes = Vec::new();
    for path in files(copies)? {
        let mut file = File::open(path)?;
        file.sync_all()?;
        bytes.clear();
        file.read_to_end(&mut bytes)?;
        black_box(blake3::hash(&bytes));
        if bytes.starts_with(&[0xff, 0xd8, 0xff, 0xe1]) {
            black_box(mozjpeg::Decompress::new_mem(&bytes)?.rgb()?.read_scanlines::<u8>()?);
        }
    }
    Ok(())
}

/// The regular files under `root`.
fn files(root: &Path) -> io::Result<Vec<PathBuf>> {
    let (mut folders, mut files) = (vec![root.to_owned()], Vec::new());
    while let Some(folder) = folders.pop() {
        for entry in fs::read_dir(folder)? {
            let entry = entry?;
            let kind = entry.file_type()?;
            if kind.is_dir() {
                folders.push(entry.path());
            } else if kind.is_file() {
                files.push(entry.path());
            }
        }
    }
    files.sort();
    Ok(files)
}

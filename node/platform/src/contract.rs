//! What Safelight relies on, as checks that run anywhere: in tests on each system, and by `doctor --self-test` on people's drives.

use std::ffi::OsStr;
use std::fs::{File, TryLockError};
use std::io::Write;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant, UNIX_EPOCH};
use std::{fs, io, thread};

use crate::device::{Device, Space, file_system_id};
use crate::fs::dir::{self, Dir};
use crate::fs::file::{self, FileId, PositionedIo};
use crate::fs::times::{Times, set_modified};
use crate::fs::{direct, durable};
use crate::watch::{ChangeHints, Changed};
use crate::{host, keyring, path};

/// How long a drive may take to tell of a change, or its clock to tick: that of FAT does every 2 s.
const PATIENCE: Duration = Duration::from_secs(3);

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Outcome {
    Holds,
    /// Safelight works, with this consequence.
    Limited(&'static str),
    Fails(String),
}

/// A promise, and whether it is kept.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Check {
    /// Stays the same when the words change.
    pub code: &'static str,
    pub promise: &'static str,
    pub outcome: Outcome,
}

type Try = fn(&Path) -> io::Result<Outcome>;

const OF_DRIVES: [(&str, &str, Try); 9] = [
    ("drive", "the drive can be distinguished from others", is_known),
    ("mount", "the drive is recognised when it is plugged in again", is_recognised),
    ("flush", "files and their names are flushed to the drive", flushes),
    ("read-back", "what was written reads back from the drive", reads_back),
    ("rename", "a new file never replaces another", renames),
    ("inside", "no name leads out of its folder", stays_inside),
    ("lock", "a lock keeps a second Safelight out", locks),
    ("edits", "an edit is seen even if the date is kept", sees_edits),
    ("watch", "changes are noticed at once", tells_changes),
];

/// Checks the drive of `folder`, in a new folder there that is removed afterwards. Writes 3 MB. Blocks.
pub fn of_drive(folder: &Path) -> io::Result<Vec<Check>> {
    let random = getrandom::u32().map_err(|error| io::Error::other(error.to_string()))?;
    let top = path::canonical(folder)?.join(format!(".safelight-self-test-{random:08x}"));
    dir::create_private(&top)?;
    let checks = OF_DRIVES.map(|(code, promise, check)| {
        let folder = top.join(code);
        Check::new(code, promise, fs::create_dir(&folder).and_then(|()| check(&folder)))
    });
    // A watch may hold its folder for a moment longer.
    fs::remove_dir_all(&top).or_else(|_| {
        thread::sleep(PATIENCE);
        fs::remove_dir_all(&top)
    })?;
    Ok(checks.into())
}

/// Checks this computer. Blocks.
pub fn of_computer() -> Vec<Check> {
    let is_known = !host::identity().is_empty() && host::identity() == host::identity();
    let known = holds_or(is_known, "two places on it would count as two");
    let begun_ms = host::uptime_ms();
    thread::sleep(Duration::from_millis(100));
    let clock = require(host::uptime_ms() >= begun_ms + 50, "it stands still").map(|()| Outcome::Holds);
    let mut checks = vec![
        Check::new("computer", "this computer can be distinguished from others", Ok(known)),
        Check::new("clock", "its clock runs", clock),
    ];
    // A keyring would keep an entry of each try.
    if keyring::IS_USUAL {
        let sealed =
            keyring::seal(b"a key").and_then(|file| require(!file.ends_with(b"a key"), "they stay readable"));
        checks.push(Check::new("keys", "keys are encrypted for this user", sealed.map(|()| Outcome::Holds)));
    }
    checks
}

impl Check {
    pub fn new(code: &'static str, promise: &'static str, tried: io::Result<Outcome>) -> Self {
        Self { code, promise, outcome: tried.unwrap_or_else(|error| Outcome::Fails(error.to_string())) }
    }
}

fn require(holds: bool, otherwise: &str) -> io::Result<()> {
    if holds { Ok(()) } else { Err(io::Error::other(otherwise)) }
}

fn holds_or(holds: bool, consequence: &'static str) -> Outcome {
    if holds { Outcome::Holds } else { Outcome::Limited(consequence) }
}

/// Whether something comes true in time.
fn soon(mut is_true: impl FnMut() -> io::Result<bool>) -> io::Result<bool> {
    let deadline = Instant::now() + PATIENCE;
    while Instant::now() < deadline {
        if is_true()? {
            return Ok(true);
        }
        thread::sleep(Duration::from_millis(50));
    }
    Ok(false)
}

fn is_known(folder: &Path) -> io::Result<Outcome> {
    let (device, above) = (Device::of(folder)?, Device::of(folder.parent().unwrap_or(folder))?);
    let is_one = device.shares_a_drive(&above) && device.identity(None) == above.identity(None);
    require(is_one, "two folders on it look like two drives")?;
    let space = Space::of(folder)?;
    require(space.total == 0 || space.free <= space.total, "it reports more free space than it has")?;
    Ok(match device.volatile {
        true => Outcome::Limited("it is a memory disk, so its contents are lost at a restart"),
        false => holds_or(
            device.is_known(),
            "Safelight cannot distinguish it from your other drives unless you name it with drive=",
        ),
    })
}

fn is_recognised(folder: &Path) -> io::Result<Outcome> {
    require(folder.ancestors().last().is_some_and(file::is_mount), "its top folder is not seen as a drive")?;
    require(!file::is_mount(folder), "an ordinary folder on it looks like a drive")?;
    let id = file_system_id(folder);
    require(id == folder.parent().and_then(file_system_id), "two folders on it have different drive ids")?;
    Ok(holds_or(
        id.is_some(),
        "it has no id, so a working or watched folder here is not safe while it is away",
    ))
}

fn flushes(folder: &Path) -> io::Result<Outcome> {
    let path = folder.join("file");
    durable::replace(&path, b"old")?;
    durable::replace_secret(&path, b"new")?;
    durable::sync_file(&path)?;
    durable::sync_many(folder, [path.clone(), folder.join("gone")])?;
    require(fs::read(&path)? == b"new", "a replaced file has its old content")?;
    require(durable::sync_dir(&folder.join("gone")).is_err(), "a missing folder is flushed too")?;
    let is_full = durable::sync_and_tell(&file::open_private(&path)?)?;
    Ok(holds_or(
        is_full,
        "the drive's write cache cannot be flushed, so a power cut may lose the latest backup data",
    ))
}

fn reads_back(folder: &Path) -> io::Result<Outcome> {
    let (path, mut bytes) = (folder.join("file"), vec![0; 3 * direct::BLOCK + 5]);
    blake3::Hasher::new().finalize_xof().fill(&mut bytes);
    let mut writer = direct::Writer::new(File::create_new(&path)?, Arc::new(|| true))?;
    writer.write_all(&bytes).and_then(|()| writer.finish())?;
    let (file, mut read, end) = (File::open(&path)?, Vec::new(), bytes.len() as u64);
    direct::read_through(&file, |piece| read.extend_from_slice(piece))?;
    let is_tail_right = direct::Reader::new(&file, end).read(end - 5..end, end)? == &bytes[bytes.len() - 5..];
    require(read == bytes && is_tail_right, "the data read back differently")?;
    Ok(holds_or(direct::read_start(&path)?, "reads from it are cached in memory, so damage is noticed later"))
}

fn renames(folder: &Path) -> io::Result<Outcome> {
    let (dir, [new, old, free]) = (Dir::open(folder)?, ["new", "Zo\u{eb}", "free"].map(OsStr::new));
    dir.create_file(new)?.write_all(b"new")?;
    dir.create_file(old)?.write_all(b"old")?;
    let is_refused =
        dir.rename_new(new, old).is_err_and(|error| error.kind() == io::ErrorKind::AlreadyExists);
    require(is_refused && fs::read(folder.join(old))? == b"old", "it was replaced")?;
    dir.rename_new(new, free)?;
    require(fs::read(folder.join(free))? == b"new" && !folder.join(new).exists(), "it kept its old name")?;
    let is_same = FileId::at(&folder.join(free)).ok() == FileId::of(&dir.open_to_read(free)?).ok();
    let [one, other] = [old, free].map(|name| FileId::at(&folder.join(name)).ok());
    require(is_same && (one.is_none() || one != other), "two files look like one").map(|()| Outcome::Holds)
}

/// Each name is refused, or makes exactly one file right here.
fn stays_inside(folder: &Path) -> io::Result<Outcome> {
    let inner = folder.join("inner");
    fs::create_dir(&inner)?;
    let dir = Dir::open(&inner)?;
    let names = ["plain", r"..\up", "NUL", "a:b", "C:x", "dot.", "CONIN$"];
    let made = names.iter().filter(|name| dir.create_file(OsStr::new(name)).is_ok()).count();
    // On exFAT, a Mac keeps the attributes of each file in a second one.
    let is_ours = |entry: &fs::DirEntry| !entry.file_name().as_encoded_bytes().starts_with(b"._");
    let count = |folder: &Path| fs::read_dir(folder).map(|all| all.flatten().filter(is_ours).count());
    let is_inside = made > 0 && count(&inner)? == made && count(folder)? == 1;
    require(is_inside, "a file was made elsewhere, or not at all").map(|()| Outcome::Holds)
}

fn locks(folder: &Path) -> io::Result<Outcome> {
    let open = || file::open_private(&folder.join("lock"));
    let (first, second) = (open()?, open()?);
    if file::try_lock(&first).is_err() {
        return Ok(Outcome::Limited(
            "this drive has no locks, so never use one folder on it from two computers",
        ));
    }
    first.write_all_at(b"1", 0)?;
    let is_kept_out = matches!(file::try_lock(&second), Err(TryLockError::WouldBlock));
    require(is_kept_out && file::is_locked(&second)?, "both got it")?;
    second.read_exact_at(&mut [0], 0)?;
    drop(first);
    require(soon(|| Ok(file::try_lock(&second).is_ok()))?, "a lock stays after its program has ended")
        .map(|()| Outcome::Holds)
}

fn sees_edits(folder: &Path) -> io::Result<Outcome> {
    let (path, date) = (folder.join("file"), UNIX_EPOCH + Duration::from_secs(1_700_000_000));
    let edit = |text: &str| {
        fs::write(&path, text)?;
        set_modified(&file::open_to_change_metadata(&path)?, date)?;
        path.metadata().map(|meta| Times::at(&path, &meta))
    };
    let before = edit("3 stars")?;
    require(path.metadata()?.modified()? == date, "the date of a file cannot be set")?;
    let is_seen = soon(|| Ok(edit("5 stars")? != before))?;
    Ok(holds_or(is_seen, "in a working or watched folder here, an edit that keeps size and date is missed"))
}

fn tells_changes(folder: &Path) -> io::Result<Outcome> {
    let hints = ChangeHints::default();
    hints.listen(folder, std::iter::empty());
    fs::write(folder.join("file"), "edited")?;
    let mut changed = Changed::default();
    let is_told = soon(|| {
        changed.add(hints.take());
        Ok(changed.is_anywhere() || changed.folders.contains(&PathBuf::new()))
    })?;
    Ok(holds_or(
        is_told,
        "changes in a working or watched folder here are found by scanning, a few minutes later",
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn this_system_keeps_the_contract_and_nothing_stays_behind() {
        let folder = tempfile::tempdir().expect("a folder");
        for check in of_drive(folder.path()).expect("it can be written").into_iter().chain(of_computer()) {
            // Containers and virtual machines hide their disks, and some have no id.
            let may_be_limited = ["drive", "mount", "computer"].contains(&check.code);
            let is_limited = matches!(check.outcome, Outcome::Limited(_));
            assert!(check.outcome == Outcome::Holds || (may_be_limited && is_limited), "{check:?}");
        }
        assert_eq!(fs::read_dir(folder.path()).expect("there").count(), 0);
        assert!(of_drive(&folder.path().join("gone")).is_err());
    }

    #[tokio::test]
    async fn a_request_to_stop_is_heard() {
        let mut signals = crate::process::StopSignals::new().expect("listening");
        crate::process::ask_to_stop(std::process::id()).expect("asked");
        tokio::time::timeout(10 * PATIENCE, signals.next()).await.expect("heard");
    }
}

//! The catalogs of Lightroom, Capture One, darktable and digiKam are SQLite databases. One is whole only together with its log, and
//! only between two writes. SQLite never gets to see the editor's own files: it works on a copy.

use std::fs::{self, File, Metadata};
use std::io::{self, Read, Seek, SeekFrom};
use std::ops::Range;
use std::path::{Path, PathBuf};

use rusqlite::{Connection, ErrorCode};
use safelight_platform::fs::file::open_to_change_metadata;
use safelight_platform::fs::times::{Times, set_modified};

const MAGIC: &[u8; 16] = b"SQLite format 3\0";
/// How the names of logs end. The index in `-shm` is made again from the log.
const LOGS: [&str; 2] = ["-wal", "-journal"];
/// SQLite locks these bytes of a database, which makes them unreadable on Windows. It never stores anything in their page.
const LOCK_BYTES: Range<u64> = 1 << 30..(1 << 30) + 512;

#[derive(Debug, thiserror::Error)]
pub enum SnapshotError {
    #[error("the catalog changed while Safelight was reading it")]
    Changed,
    #[error("this catalog is half written or damaged ({0}). Close its program, or let the program repair it")]
    Unsound(String),
    #[error(
        "this catalog cannot be read while it is open, so close Lightroom. If that is not running, delete the .lock file beside the catalog"
    )]
    Unreadable,
    #[error("this catalog cannot be copied for its check: {0}")]
    Io(#[from] io::Error),
}

pub fn is_database(path: &Path) -> bool {
    let mut first = [0; MAGIC.len()];
    File::open(path).and_then(|mut file| file.read_exact(&mut first)).is_ok() && first == *MAGIC
}

/// The length that the header of a database gives it; nothing for another file.
pub fn declared_bytes(first: &[u8]) -> Option<u64> {
    let header = first.first_chunk::<32>().filter(|header| header.starts_with(MAGIC))?;
    let page_bytes = match u16::from_be_bytes([header[16], header[17]]) {
        1 => 65_536,
        bytes => u64::from(bytes),
    };
    Some(page_bytes * u64::from(u32::from_be_bytes(*header.last_chunk()?)))
}

/// The path of a file beside a database, such as its `-wal`.
pub fn beside(database: &Path, ending: &str) -> PathBuf {
    let mut path = database.as_os_str().to_owned();
    path.push(ending);
    path.into()
}

/// Fails if a program may have this catalog open: it would go on writing to the file that was replaced.
pub fn check_closed(database: &Path) -> io::Result<()> {
    match [".lock", "-shm"].into_iter().find(|ending| beside(database, ending).exists()) {
        Some(ending) => Err(io::Error::other(format!(
            "this catalog is open. Close its program. If that is not running, delete the {ending} file beside the catalog"
        ))),
        None => Ok(()),
    }
}

/// The logs of a database that have anything in them, by the ends of their names.
pub fn logs(database: &Path) -> Vec<(&'static str, Metadata)> {
    let found =
        LOGS.into_iter().filter_map(|ending| Some((ending, beside(database, ending).metadata().ok()?)));
    found.filter(|(_, log)| log.is_file() && log.len() > 0).collect()
}

/// When a database or its log was last written.
pub fn times(database: &Path, meta: &Metadata, logs: &[(&str, Metadata)]) -> Times {
    logs.iter().map(|(ending, log)| Times::at(&beside(database, ending), log)).fold(
        Times::at(database, meta),
        |a, b| Times {
            modified_ns: a.modified_ns.max(b.modified_ns),
            changed_ns: a.changed_ns.max(b.changed_ns),
        },
    )
}

/// Makes at `copy` a database that needs no log and has all that was committed when the original had these times. Blocks.
pub fn snapshot(database: &Path, seen: Times, copy: &Path) -> Result<(), SnapshotError> {
    let duplicate = |ending| {
        io::copy(&mut File::open(beside(database, ending))?, &mut File::create(beside(copy, ending))?)
    };
    let copied = copy_around(database, copy, LOCK_BYTES)
        .and_then(|()| logs(database).into_iter().try_for_each(|(ending, _)| duplicate(ending).map(drop)));
    let (original, logs) = (database.metadata()?, logs(database));
    if times(database, &original, &logs) != seen {
        return Err(SnapshotError::Changed);
    }
    copied?;
    match recover_and_check(copy) {
        Ok(None) => {}
        Ok(Some(finding)) => return Err(SnapshotError::Unsound(finding)),
        Err(error) if is_damage(&error) => return Err(SnapshotError::Unsound(error.to_string())),
        Err(error) => return Err(io::Error::other(error).into()),
    }
    let modified =
        logs.iter().filter_map(|(_, log)| log.modified().ok()).fold(original.modified()?, Ord::max);
    set_modified(&open_to_change_metadata(copy)?, modified)?;
    Ok(fs::set_permissions(copy, original.permissions())?)
}

/// Copies a file without reading the bytes in `hole`. They become zeros.
fn copy_around(from: &Path, to: &Path, hole: Range<u64>) -> io::Result<()> {
    let mut from = File::open(from)?;
    let mut to = File::create(to)?;
    io::copy(&mut (&from).take(hole.start), &mut to)?;
    from.seek(SeekFrom::Start(hole.end))?;
    to.seek(SeekFrom::Start(hole.end))?;
    io::copy(&mut from, &mut to).map(drop)
}

/// Applies or rolls back the log, and gives the first thing that is wrong.
fn recover_and_check(path: &Path) -> rusqlite::Result<Option<String>> {
    let database = Connection::open(path)?;
    database.execute_batch(
        "PRAGMA trusted_schema = OFF; PRAGMA synchronous = OFF; PRAGMA ignore_check_constraints = ON",
    )?;
    database.query_row("SELECT count(*) FROM sqlite_schema", [], |_| Ok(()))?;
    database.query_row("PRAGMA wal_checkpoint(TRUNCATE)", [], |_| Ok(()))?;
    match database.query_row("PRAGMA quick_check(1)", [], |row| row.get::<_, String>(0)) {
        Ok(finding) => Ok(Some(finding.replace('\n', " ")).filter(|finding| finding != "ok")),
        // The check needs collations or modules that only the editor has.
        Err(error) if error.sqlite_error_code() == Some(ErrorCode::Unknown) => Ok(None),
        Err(error) => Err(error),
    }
}

fn is_damage(error: &rusqlite::Error) -> bool {
    matches!(error.sqlite_error_code(), Some(ErrorCode::DatabaseCorrupt | ErrorCode::NotADatabase))
}

#[cfg(test)]
mod tests {
    use super::*;

    const ROWS: &str = "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 300) INSERT INTO edits SELECT zeroblob(900) FROM n";

    fn take(path: &Path, name: &str) -> Result<i64, SnapshotError> {
        let copy = path.with_file_name(name);
        snapshot(path, times(path, &path.metadata().unwrap(), &logs(path)), &copy)?;
        assert!(is_database(&copy) && logs(&copy).is_empty());
        Ok(Connection::open(copy)
            .unwrap()
            .query_row("SELECT count(*) FROM edits", [], |row| row.get(0))
            .unwrap())
    }

    #[test]
    fn a_snapshot_has_what_was_committed_and_nothing_of_an_open_transaction() {
        for mode in ["wal", "delete"] {
            let dir = tempfile::tempdir().unwrap();
            let (path, start) =
                (dir.path().join("Main.lrcat"), "PRAGMA cache_size = 5; CREATE TABLE edits(settings)");
            let editor = Connection::open(&path).unwrap();
            editor.pragma_update(None, "journal_mode", mode).unwrap();
            editor
                .execute_batch(&format!("{start}; {ROWS}; BEGIN; {ROWS}; UPDATE edits SET settings = 1"))
                .unwrap();
            assert!(!logs(&path).is_empty());
            assert_eq!(take(&path, "during").unwrap(), 300, "{mode}");
            editor.execute_batch("COMMIT").unwrap();
            assert_eq!(take(&path, "after").unwrap(), 600, "{mode}");
        }
    }

    #[test]
    fn a_copy_has_zeros_for_the_lock_bytes_and_keeps_its_length() {
        let dir = tempfile::tempdir().unwrap();
        let [from, to] = ["from", "to"].map(|name| dir.path().join(name));
        for (original, copy) in [(&b"abcdef"[..], &b"ab\0\0ef"[..]), (b"ab", b"ab"), (b"a", b"a")] {
            fs::write(&from, original).unwrap();
            copy_around(&from, &to, 2..4).unwrap();
            assert_eq!(fs::read(&to).unwrap(), copy);
        }
    }

    #[test]
    fn a_torn_or_changed_catalog_gives_none_and_an_editors_own_collation_does_no_harm() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("library.db");
        let collate = "PRAGMA writable_schema = ON; UPDATE sqlite_schema SET sql = replace(sql, 'NOCASE', 'editors_own')";
        let start = "CREATE TABLE edits(settings); CREATE TABLE names(name); CREATE INDEX sorted ON names(name COLLATE NOCASE)";
        Connection::open(&path).unwrap().execute_batch(&format!("{start}; {ROWS}; {collate}")).unwrap();
        assert_eq!(take(&path, "sound").unwrap(), 300);
        let earlier = Times { modified_ns: 1, changed_ns: 1 };
        assert!(matches!(snapshot(&path, earlier, &dir.path().join("late")), Err(SnapshotError::Changed)));
        File::options().write(true).open(&path).unwrap().set_len(100_000).unwrap();
        assert!(matches!(take(&path, "torn"), Err(SnapshotError::Unsound(_))));
    }
}

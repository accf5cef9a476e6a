//! The cache on disk: damage to any part of it costs entries, and nothing else.

use std::fs;
use std::path::{Path, PathBuf};

use super::Cache;

const KEY: [u8; 32] = [1; 32];

/// Runs `test` with a cache and its folder, on a thread that may block.
fn with_cache(test: impl FnOnce(&Cache, &Path)) {
    let (home, runtime) = (tempfile::tempdir().unwrap(), tokio::runtime::Runtime::new().unwrap());
    let (_entered, folder) = (runtime.enter(), home.path().join("cache"));
    test(&Cache::new(folder.clone(), Some(&KEY)), &folder);
}

fn sheet() -> Vec<u8> {
    b"Smith wedding".repeat(20_000)
}

/// Stores an entry, however full the disk of the test is.
fn put(cache: &Cache, name: &str, bytes: &[u8]) {
    assert!(cache.store.put(name, cache.seal(name, bytes).unwrap()), "{name}");
}

fn get(cache: &Cache, name: &str) -> Option<Vec<u8>> {
    cache.get(name, &mut Vec::new()).map(<[u8]>::to_vec)
}

fn files(folder: &Path) -> Vec<PathBuf> {
    let entries = walkdir::WalkDir::new(folder).sort_by_file_name().into_iter().flatten();
    entries.filter(|entry| entry.file_type().is_file()).map(|entry| entry.into_path()).collect()
}

#[test]
fn entries_outlast_a_restart_and_open_only_with_their_key_and_name() {
    with_cache(|cache, folder| {
        put(cache, "a", b"replaced");
        put(cache, "a", &sheet());
        put(cache, "empty", b"");
        assert!(cache.store.put("moved", cache.store.get("a").unwrap()));
        assert_eq!((get(cache, "moved"), get(cache, "unknown")), (None, None));
        cache.store.close();
        assert_eq!((get(cache, "a"), get(cache, "empty")), (Some(sheet()), Some(Vec::new())));
        cache.store.close();
        assert_eq!(get(&Cache::new(folder.to_owned(), Some(&[2; 32])), "a"), None);
        for file in files(folder) {
            assert!(!fs::read(file).unwrap().windows(5).any(|part| part == b"Smith"));
        }
    });
}

#[test]
fn nothing_is_created_by_reading_or_on_a_vault() {
    with_cache(|cache, folder| {
        assert!(get(cache, "a").is_none() && cache.keep_only(|_| true).is_empty());
        let vault = Cache::new(folder.to_owned(), None);
        assert!(!vault.put("a", b"bytes") && get(&vault, "a").is_none());
        assert!(!folder.exists());
    });
}

#[test]
fn removed_and_replaced_entries_and_stray_files_leave_the_disk() {
    with_cache(|cache, folder| {
        put(cache, "kept", &sheet());
        let before = files(folder);
        put(cache, "gone", &sheet());
        put(cache, "gone", b"replaced");
        for stray in ["index2-00", "data/00.data", "temp/00.temp"] {
            fs::write(folder.join(stray), "stray").unwrap();
        }
        assert_eq!(cache.keep_only(|name| name == "kept"), ["kept".to_owned()].into());
        assert_eq!(files(folder), before);
        assert_eq!((get(cache, "kept"), get(cache, "gone")), (Some(sheet()), None));
    });
}

#[test]
fn loose_files_of_released_versions_are_removed() {
    with_cache(|cache, folder| {
        fs::create_dir(folder).unwrap();
        fs::write(folder.join("index2-00"), "sealed").unwrap();
        assert!(cache.keep_only(|_| true).is_empty() && files(folder).is_empty());
    });
}

#[test]
fn a_broken_database_starts_anew() {
    let damages: [fn(&Path); 4] = [
        |database| fs::remove_file(database).unwrap(),
        |database| fs::write(database, "not a database").unwrap(),
        // As redb leaves it when its creation is interrupted.
        |database| fs::write(database, vec![0; 1 << 20]).unwrap(),
        |database| fs::File::options().write(true).open(database).unwrap().set_len(4096).unwrap(),
    ];
    for damage in damages {
        with_cache(|cache, folder| {
            put(cache, "a", &sheet());
            cache.store.close();
            damage(&folder.join("blobs.db"));
            assert!(get(cache, "a").is_none() && files(folder).is_empty());
            put(cache, "a", &sheet());
            assert_eq!(get(cache, "a"), Some(sheet()));
        });
    }
}

#[cfg(target_os = "linux")]
#[test]
fn a_locked_database_is_replaced() {
    with_cache(|cache, folder| {
        put(cache, "a", b"first");
        let second = Cache::new(folder.to_owned(), Some(&KEY));
        put(&second, "b", b"second");
        assert_eq!((get(&second, "a"), get(&second, "b")), (None, Some(b"second".to_vec())));
    });
}

#[cfg(target_os = "linux")]
#[test]
fn a_folder_that_is_deleted_while_in_use_starts_anew() {
    with_cache(|cache, folder| {
        put(cache, "a", &sheet());
        fs::remove_dir_all(folder).unwrap();
        put(cache, "b", &sheet());
        assert_eq!((cache.keep_only(|_| true), cache.generation()), (["b".to_owned()].into(), 1));
        fs::remove_dir_all(folder.join("data")).unwrap();
        assert!(!cache.store.put("c", sheet()));
        put(cache, "c", &sheet());
        assert_eq!((get(cache, "c"), cache.generation()), (Some(sheet()), 2));
    });
}

#[test]
fn files_that_are_emptied_while_in_use_give_no_wrong_bytes() {
    with_cache(|cache, folder| {
        put(cache, "a", &sheet());
        cache.store.close();
        assert_eq!(get(cache, "a"), Some(sheet()));
        files(folder).iter().for_each(|file| fs::write(file, "").unwrap());
        assert_eq!(get(cache, "a"), None);
        // Any of the next operations may be the one that finds the damage.
        let works = || cache.store.put("b", sheet()) && cache.store.get("b") == Some(sheet());
        assert!((0..3).any(|_| works()));
    });
}

#[test]
fn a_damaged_blob_is_a_miss_and_spares_the_others() {
    let damages: [fn(&Path); 3] = [
        |file| fs::remove_file(file).unwrap(),
        |file| fs::write(file, "").unwrap(),
        |file| {
            let mut bytes = fs::read(file).unwrap();
            bytes[100] ^= 1;
            fs::write(file, bytes).unwrap();
        },
    ];
    for (damage, part) in damages.into_iter().flat_map(|damage| [(damage, 0), (damage, 1)]) {
        with_cache(|cache, folder| {
            put(cache, "a", &sheet());
            // An open store can still read a file that was deleted or replaced.
            cache.store.close();
            // The data, then the outboard.
            damage(&files(&folder.join("data"))[part]);
            put(cache, "b", b"other");
            assert_eq!((get(cache, "a"), get(cache, "b")), (None, Some(b"other".to_vec())));
            put(cache, "a", &sheet());
            assert_eq!(get(cache, "a"), Some(sheet()));
        });
    }
}

#[test]
fn an_entry_that_was_read_before_follows_damage_replacement_and_removal() {
    with_cache(|cache, folder| {
        put(cache, "a", &sheet());
        assert_eq!((get(cache, "a"), get(cache, "a")), (Some(sheet()), Some(sheet())));
        let data = &files(&folder.join("data"))[0];
        let mut bytes = fs::read(data).unwrap();
        bytes[100] ^= 1;
        fs::write(data, bytes).unwrap();
        assert_eq!(get(cache, "a"), None);
        put(cache, "a", b"new");
        assert_eq!(get(cache, "a"), Some(b"new".to_vec()));
        cache.keep_only(|_| false);
        assert_eq!(get(cache, "a"), None);
    });
}

#[test]
fn readers_writers_and_removal_run_side_by_side() {
    with_cache(|cache, _| {
        put(cache, "shared", &sheet());
        let runtime = tokio::runtime::Handle::current();
        let work = |name: &str| {
            let _entered = runtime.enter();
            for round in 0..30 {
                put(cache, name, &[round]);
                assert!(cache.keep_only(|_| true).contains(name));
                assert_eq!((get(cache, name), get(cache, "shared")), (Some(vec![round]), Some(sheet())));
            }
        };
        std::thread::scope(|scope| {
            for name in ["a", "b", "c"] {
                scope.spawn(move || work(name));
            }
        });
    });
}

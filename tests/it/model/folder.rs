//! The law of folders, on drawn days: a folder comes back as it was, at any kept moment. A plain reading of it is the truth.

use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use crate::support::camera::{jpeg, shoot};
use crate::support::folders::chmod;
use crate::support::moments::{State, fire_destroying, state, studio_and_friend, until_moment};
use crate::support::photos::write;
use crate::support::{Cluster, Seeded, column, fs};
use crate::words;

const MOMENTS: u64 = 4;
const CHANGES: u64 = 7;
const FOLDERS: [&[u8]; 5] = [
    b"",
    b"Smith/Church",
    b"Smith/CaptureOne/Settings166",
    b"2021/Jones",
    if cfg!(target_os = "linux") { b"caf\xe9" } else { b"cafe" },
];

fn change(work: &Path, random: &mut Seeded, number: u64) {
    let files: Vec<PathBuf> = state(work)
        .into_iter()
        .filter(|(_, (_, file))| file.is_some())
        .map(|(path, _)| work.join(path))
        .collect();
    let [one, other] = [(); 2].map(|()| files[random.below(files.len() as u64) as usize].clone());
    let folder =
        work.join(safelight_platform::path::from_bytes(FOLDERS[random.below(FOLDERS.len() as u64) as usize]));
    fs::create_dir_all(&folder).expect("made");
    let new = |ending: &str| folder.join(format!("file {number}.{ending}"));
    let ending = one.extension().expect("an ending").to_string_lossy().into_owned();
    let done = match random.below(10) {
        0 => fs::write(new("jpg"), jpeg("Z8", &format!("2021:11:22 10:{:02}:00", number % 60))),
        1 => fs::write(one.with_extension("xmp"), format!("edit {number}")),
        2 => fs::write(&one, [fs::read(&one).expect("read"), number.to_le_bytes().to_vec()].concat()),
        3 => fs::rename(&one, new(&ending)),
        4 if one != other => fs::rename(&one, new("swap"))
            .and_then(|()| fs::rename(&other, &one))
            .and_then(|()| fs::rename(new("swap"), &other)),
        5 => fs::remove_file(&one),
        6 => fs::copy(&one, new(&ending)).map(drop),
        7 => fs::create_dir(folder.join(format!("empty {number}"))),
        8 if folder != work => fs::rename(&folder, work.join(format!("renamed {number}"))),
        _ => {
            chmod(&one, 0o640);
            fs::File::open(&one).and_then(|file| {
                file.set_modified(SystemTime::UNIX_EPOCH + Duration::from_secs(number << 20))
            })
        }
    };
    done.expect("changed");
}

/// Each moment with the folder as it was.
fn days(cluster: &Cluster, work: &Path, seed: u64) -> Vec<(String, State)> {
    for number in 1..=4 {
        shoot(&cluster.place("card"), &format!("IMG_{number}"), "Z8", &format!("2021:11:21 14:3{number}:00"));
    }
    cluster.ingest("studio", &cluster.place("card"), "Smith");
    let (mut random, mut moments) = (Seeded::new(seed), Vec::new());
    for moment in 0..MOMENTS {
        (0..CHANGES).for_each(|step| change(work, &mut random, 1 + moment * CHANGES + step));
        // So that the moment can be told by its files.
        write(work, "notes.txt", format!("day {moment}").as_bytes());
        let truth = state(work);
        moments.push((until_moment(cluster, "studio", work, &truth), truth));
    }
    moments
}

/// Frees the working copies of every shoot, with a power cut at a drawn time, and asks for them again.
fn free_and_bring_back(cluster: &mut Cluster, work: &Path, seed: u64) {
    let (before, status) =
        (state(work), cluster.until("studio", "all is safe", |status| status["verdict"] == "safe"));
    let shoots = column(&status["shoots"], "name");
    let cut = cluster.begin("studio", &words!["working", "free", shoots[0]]);
    std::thread::sleep(Duration::from_millis(Seeded::new(seed).below(200)));
    cluster.kill("studio");
    cut.finish();
    cluster.start("studio");
    for shoot in &shoots {
        cluster.until_safe("studio", shoot);
        cluster.ask("studio", &words!["working", "free", shoot]).done();
    }
    assert!(state(work).len() < before.len(), "seed {seed}: nothing was freed");
    for shoot in &shoots {
        cluster.ask("studio", &words!["working", "restore", shoot]).done();
    }
    // A shoot of which the folder has nothing left comes with all that was removed.
    let mut after = state(work);
    after.retain(|path, _| before.contains_key(path));
    assert_eq!(after, before, "seed {seed}: after freeing");
}

#[test]
fn a_folder_comes_back_as_it_was_at_every_moment() {
    for seed in super::seeds("5") {
        let (mut cluster, work) = studio_and_friend();
        let moments = days(&cluster, &work, seed);
        cluster.ask("studio", &words!["shoot", "rename", "Smith", "Smith wedding"]).done();
        if seed % 2 == 1 {
            free_and_bring_back(&mut cluster, &work, seed);
            cluster
                .ask("studio", &words!["working", "restore", "--as-of", moments[moments.len() - 1].0])
                .done();
            until_moment(&cluster, "studio", &work, &moments[moments.len() - 1].1);
        }
        fs::remove_dir_all(cluster.place("card")).expect("formatted");
        fire_destroying(&mut cluster, &[&work], &[]);
        let again = cluster.place("again");
        cluster.ask("new", &words!["config", "working.folder", again]).done();
        cluster.ask("new", &words!["working", "restore"]).done();
        assert_eq!(state(&again), moments[moments.len() - 1].1, "seed {seed}: as it last was");
        for number in [1, 0, 3, 2] {
            let ((time, truth), to) = (&moments[number], |name| cluster.place(&format!("{name} {number}")));
            cluster
                .ask("new", &words!["restore", "--folder", work, "--as-of", time, "--to", to("copy")])
                .done();
            assert_eq!(state(&to("copy")), *truth, "seed {seed}: a copy of moment {number}");
            let drives =
                words!["salvage", cluster.volume("friend", "nas"), "--phrase-file", cluster.phrase()];
            cluster
                .homeless(
                    &[&drives[..], &words!["--folder", work, "--as-of", time, "--to", to("bare")]].concat(),
                )
                .done();
            assert_eq!(state(&to("bare")), *truth, "seed {seed}: moment {number} from bare drives");
            cluster.ask("new", &words!["working", "restore", "--as-of", time]).done();
            assert_eq!(state(&again), *truth, "seed {seed}: back to moment {number}");
        }
    }
}

//! A save goes wrong. The last sound version is neither thinned nor left out.

use std::fs;

use super::{contents, recorded, thin_all, work_in};
use crate::support::Cluster;
use crate::support::photos::{noise, write};
use crate::words;

type Damage = fn(&mut Vec<u8>);

const SAVES: [(&str, Damage); 10] = [
    ("headless.lrcat", |file| file[..4096].fill(0)),
    ("cut.xmp", |file| file.truncate(file.len() * 6 / 10)),
    ("zeroed.xmp", |file| file[30..60].fill(0)),
    ("cut-profile.pp3", |file| file.truncate(file.len() - 5)),
    ("headless-scan.tif", |file| file[..64].fill(7)),
    ("holed.tif", |file| file[500_000..500_512].fill(0)),
    ("cut-scan.tif", |file| file.truncate(file.len() - 4096)),
    ("cut-export.jpg", |file| file.truncate(file.len() - 4096)),
    ("grown.webp", |file| {
        file[7] = 1;
        file.extend([1; 4096]);
    }),
    // A picture that starts with zeros would not be stored at all.
    ("blank.psd", |file| file[4..].fill(0)),
];

/// A file as its editor saves it.
fn sound(cluster: &Cluster, number: usize, save: u8) -> Vec<u8> {
    let name = SAVES[number].0;
    let pixels = || noise(800, number as u64, 1_000_000).iter().map(|byte| byte % 0xff).collect::<Vec<u8>>();
    match name.split_once('.').expect("an ending").1 {
        "xmp" => format!(
            "<x:xmpmeta xmlns:x='adobe:ns:meta/'>\n<of>{name}</of>\n<stars>{save}</stars>\n</x:xmpmeta>\n"
        )
        .into(),
        "pp3" => format!("[Exposure]\nCompensation={save}\nContrast=10\n").into(),
        "tif" => [b"II*\0\x08\0\0\0", &[save][..], &pixels()].concat(),
        "webp" => [b"RIFF", &1_000_001_u32.to_le_bytes()[..], &[save], &pixels()].concat(),
        "psd" => [b"8BPS", &[save][..], &pixels()].concat(),
        "jpg" => [b"\xff\xd8\xff\xe0", &[save][..], &pixels(), b"\xff\xd9"].concat(),
        _ => {
            let path = cluster.place("catalog");
            let edit = format!("CREATE TABLE edits_{save}(settings)");
            rusqlite::Connection::open(&path)
                .and_then(|catalog| catalog.execute_batch(&edit))
                .expect("saved");
            fs::read(path).expect("there")
        }
    }
}

#[test]
fn the_save_before_a_damaged_one_stays_and_comes_back() {
    let cluster = Cluster::easily_safe();
    let work = cluster.place("work");
    let job = work.join("Job");
    work_in(&cluster, "studio", &work);
    write(&cluster.place("card"), "A.CR3", b"a photo");
    cluster.ingest("studio", &cluster.place("card"), "Job");
    for save in 1..=3 {
        for (number, (name, _)) in SAVES.iter().enumerate() {
            write(&job, name, &sound(&cluster, number, save));
        }
        recorded(&cluster, &work);
    }
    let mut wanted = contents(&job);
    for (name, damage) in SAVES {
        let mut file = fs::read(job.join(name)).expect("there");
        damage(&mut file);
        write(&job, name, &file);
    }
    recorded(&cluster, &work);
    wanted.extend(contents(&job));

    // Two saves of each of the four that are no pictures; of the others the first stays as the original.
    assert_eq!(thin_all(&cluster)["versions"], 14);
    let back = cluster.place("back");
    cluster.ask("studio", &words!["restore", "Job", "--latest", "--to", back]).done();
    assert!(contents(&back) == wanted, "{:#?}", crate::support::tree(&back).keys());
}

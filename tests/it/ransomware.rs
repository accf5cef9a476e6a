//! Many photos that stop being photos raise an alarm, and many edits do not.

use std::path::{Path, PathBuf};

use crate::notify::{until_told, webhook};
use crate::support::camera::jpeg;
use crate::support::folders::until_files;
use crate::support::moments::{state, until_moment};
use crate::support::photos::{noise, write};
use crate::support::web::WebServer;
use crate::support::{Cluster, fs, tree, warns};
use crate::words;

pub fn studio(photos: u64) -> (Cluster, PathBuf) {
    let (cluster, picture) = (Cluster::easily_safe(), jpeg("Z8", "2021:11:21 14:30:05"));
    let work = cluster.place("work");
    cluster.ask("studio", &words!["config", "working.folder", work]).done();
    for number in 0..photos {
        write(
            &cluster.place("card"),
            &format!("IMG_{number}.JPG"),
            &[&picture[..], &number.to_le_bytes()].concat(),
        );
    }
    cluster.ingest("studio", &cluster.place("card"), "Smith");
    (cluster, work)
}

/// Writes noise in place of each file, under the name that `name` gives.
pub fn encrypt(folder: &Path, name: impl Fn(&Path, u64) -> PathBuf) {
    for (number, (path, (bytes, _))) in (0..).zip(tree(folder)) {
        let path = folder.join(path);
        fs::remove_file(&path)
            .and_then(|()| fs::write(name(&path, number), noise(9, number, bytes as usize + 16)))
            .expect("encrypted");
    }
}

#[test]
pub fn encrypted_photos_are_noticed_kept_out_and_undone_in_one_step() {
    let ((mut cluster, work), server) = (studio(12), WebServer::start());
    webhook(&cluster, "studio", &server);
    let good = state(&work);
    let names: [fn(&Path, u64) -> PathBuf; 3] = [
        |path, _| path.to_owned(),
        |path, _| path.with_extension("JPG.locked"),
        |path, number| path.with_file_name(format!("{number}.x7")),
    ];
    for (round, name) in names.into_iter().enumerate() {
        // A disk that stalls after the first file would make that a single save, which is kept.
        #[cfg(unix)]
        cluster.process("studio").set_frozen(true);
        encrypt(&work, name);
        #[cfg(unix)]
        cluster.process("studio").set_frozen(false);
        cluster.until("studio", "the alarm", |status| {
            warns(status, "ransomware") && status["verdict"] != "safe"
        });
        if round == 0 {
            until_told(&server, "folder-damaged", "begins");
            crate::web::show_overview(&cluster, "studio", "damaged-folder");
            cluster.kill("studio");
            cluster.start("studio");
            assert!(warns(&cluster.status("studio"), "ransomware"));
            cluster.until("studio", "the last good moment is pinned", |_| {
                let history = cluster.ask("studio", &words!["history"]).done();
                history["folders"][0]["moments"]
                    .as_array()
                    .and_then(|all| all.last())
                    .is_some_and(|first| first["pinned"] == true)
            });
        }
        cluster.ask("studio", &words!["working", "restore"]).done();
        assert_eq!(state(&work), good);
        assert_eq!(tree(&work.join(".safelight-set-aside")).len(), 12);
        fs::remove_dir_all(work.join(".safelight-set-aside")).expect("deleted");
        let status = cluster.until("studio", "all is well", |status| status["verdict"] == "safe");
        assert_eq!(
            (status["shoots"].as_array().map(Vec::len), &status["shoots"][0]["files"]),
            (Some(1), &12.into()),
            "no noise came in"
        );
    }
    encrypt(&work, names[0]);
    cluster.until("studio", "the alarm", |status| warns(status, "ransomware"));
    cluster.ask("studio", &words!["watch", "accept"]).done();
    until_files(&cluster, "Smith", 24);
}

/// `.ci/full` runs it.
#[test]
#[ignore = "takes a minute of processor time"]
fn keywords_in_two_thousand_jpegs_raise_no_alarm() {
    let (cluster, work) = studio(2000);
    for path in tree(&work).keys().map(|path| work.join(path)) {
        let photo = fs::read(&path).expect("read");
        fs::write(&path, [&photo[..2], b"\xff\xfe\x00\x09wedding", &photo[2..]].concat()).expect("written");
    }
    until_moment(&cluster, "studio", &work, &state(&work));
    let status = cluster.until("studio", "all are in", |status| status["verdict"] == "safe");
    assert!(status["shoots"][0]["files"] == 4000 && !warns(&status, "ransomware"), "{status}");
}

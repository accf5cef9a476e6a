//! The fire and the thief.

use std::thread;
use std::time::Duration;

use safelight_common::units::rfc3339;
use safelight_common::wall_millis;

use super::proxy::{Fault, has};
use super::server::{KEY_ID, SECRET, Server};
use super::{check, first_evening, recover, until_bucket, wedding};
use crate::photos::collection;
use crate::support::folders::text;
use crate::support::{Cluster, assert_same, column, eventually, fs, photos, tree, warns};
use crate::words;

fn assert_nowhere(folder: &std::path::Path, words: &[&str]) {
    for path in tree(folder).keys() {
        let content = String::from_utf8_lossy(&fs::read(folder.join(path)).unwrap()).into_owned();
        assert!(words.iter().all(|word| !content.contains(word)), "one of {words:?} is in {path:?}");
    }
}

fn assert_keys_stay_secret(cluster: &mut Cluster) {
    cluster.ask("studio", &words!["support-bundle", cluster.place("logs/bundle.json")]).done();
    let kit = text(cluster, &words!["kit", "--phrase-file", cluster.phrase()]);
    assert!(kit.contains("/photos") && kit.contains("--bucket ADDRESS") && !kit.contains(SECRET), "{kit}");
    cluster.kill("studio");
    assert_nowhere(&cluster.place("logs"), &[KEY_ID, SECRET]);
    assert_nowhere(&cluster.home("studio"), &[KEY_ID, SECRET]);
}

#[test]
fn folders_and_set_up_come_back_from_the_words_and_the_keys() {
    let Some(server) = Server::start() else { return };
    let mut cluster = first_evening(&server, &[]);
    photos::wedding(&cluster.place("card"), 1);
    let (card, work) =
        (collection().map_or(cluster.place("card"), |real| real.join("card")), cluster.place("work"));
    cluster.stop("studio");
    cluster.start_with("studio", &["-vv"]);
    cluster.ask("studio", &words!["config", "working.folder", work]).done();
    cluster.ask("studio", &words!["ingest", card, "--shoot", "Smith wedding", "--wait", "safe"]).done();
    cluster.ask("studio", &words!["drill", "--without", "studio", "--sample", "5"]).done();
    eventually(|| {
        let listed = cluster.ask("studio", &words!["restore", "--folders", "--to", cluster.place("trial")]);
        (listed.code == Some(0) && tree(&cluster.place("trial")).len() >= tree(&work).len())
            .then_some(())
            .ok_or(listed.out)
    });
    until_bucket(&cluster, "studio", "enough_alone", true);
    let said = text(&cluster, &words!["status", "--details"]);
    assert!(said.contains("This bucket alone can restore everything. It is not locked"), "{said}");
    let (shoot, folder) = (tree(&cluster.restore_all("studio", "before", &[])), tree(&work));
    assert_keys_stay_secret(&mut cluster);
    cluster.burn("studio");
    fs::remove_dir_all(&work).unwrap();

    let recovered = recover(&cluster, &server, "new", &[]).done();
    assert_eq!(column(&recovered["silent"], "name"), ["studio"]);
    assert_eq!(recovered["takeover"]["working_folder"].as_str(), work.to_str());
    assert_same(&shoot, &cluster.place("back-new"));
    cluster.start("new");
    cluster.ask("new", &words!["config", "working.folder", work]).done();
    cluster.ask("new", &words!["working", "restore"]).done();
    assert_same(&folder, &work);
    cluster.ask("new", &words!["lost", "studio"]).done();
    cluster.until_safe("new", "Smith wedding");
}

#[test]
fn the_provider_sees_no_names_and_a_download_by_rclone_can_be_salvaged() {
    let Some(server) = Server::start() else { return };
    let cluster = first_evening(&server, &[]);
    let (card, copy) = (wedding(&cluster), cluster.place("copy"));
    let Some(rclone) = server.rclone(&copy) else { return };
    assert!(rclone.status.success(), "{rclone:?}");
    assert_nowhere(&copy, &["Wedding", "studio", card.keys().next().unwrap().to_str().unwrap(), KEY_ID]);
    cluster
        .homeless(&words!["salvage", copy, "--phrase-file", cluster.phrase(), "--to", cluster.place("back")])
        .done();
    assert_same(&card, &cluster.place("back/Wedding"));
}

#[test]
fn a_thief_with_the_studio_and_its_keys_erases_nothing_that_is_locked() {
    let Some(server) = Server::start() else { return };
    let mut cluster = first_evening(&server, &["--lock"]);
    let card = wedding(&cluster);
    assert!(text(&cluster, &words!["status", "--details"]).contains("It cannot be erased before"));
    let upload = format!("PUT {}", server.list("shards/")[0].key);
    let theft = rfc3339(wall_millis());
    thread::sleep(Duration::from_secs(2));
    for (key, value) in [("quarantine", "1s"), ("brake", "0%")] {
        cluster.ask("studio", &words!["config", key, value]).done();
    }
    cluster.ask("studio", &words!["delete", "Wedding"]).done();
    cluster.until("studio", "all is erased", |status| {
        status["volumes"].as_array().unwrap().iter().all(|volume| volume["used_bytes"] == 0)
    });
    // The first change writes his deletions into the bucket while it still locks them.
    for change in ["--checks=0%", "--lock=off"] {
        cluster.ask("studio", &words!["bucket", "set", "photos", change]).done();
    }
    cluster.burn("studio");
    server.erase("");
    server.vandalise();

    let hasty = recover(&cluster, &server, "hasty", &["--stolen"]);
    assert!(hasty.code != Some(0) && hasty.err.contains("--as-of"), "{hasty:#?}");
    recover(&cluster, &server, "early", &["--stolen", "--as-of", "Yesterday"]).refused(&["a later time"]);
    let careful = recover(&cluster, &server, "new", &["--stolen", "--as-of", &theft]);
    assert!(careful.code == Some(0) && careful.err.contains("after that time"), "{careful:#?}");
    assert!(careful.err.contains("the stolen one: safelight remove"), "{careful:#?}");
    assert_same(&card, &cluster.place("back-new/Wedding"));
    cluster.start("new");
    // Under another name it is taken over once more, and the thief's deletions stay out.
    cluster.ask("new", &server.add_words("photos", &["--name", "renamed"])).done();
    assert_eq!(column(&cluster.status("new")["shoots"], "name"), ["Wedding"]);
    cluster.ask("new", &words!["remove", "studio", "--phrase-file", cluster.phrase()]).done();
    cluster.until_safe("new", "Wedding");
    cluster.until("new", "it is locked again", |status| status["buckets"][0]["locked_until"].is_string());
    assert_eq!(server.proxy.asked(&upload) - server.proxy.asked(&format!("{upload} retention")), 1);
    cluster.ask("new", &words!["rule", "set", "1-1-0"]).done();
    cluster.ask("new", &words!["retire", "renamed"]).done();
    cluster.until("new", "she is reminded", |status| warns(status, "skipped part of the bucket"));
}

#[test]
fn locks_are_renewed_and_deleted_photos_go_when_theirs_has_run_out() {
    let Some(server) = Server::start() else { return };
    let cluster = first_evening(&server, &[]);
    let card = wedding(&cluster);
    cluster.ask("studio", &words!["bucket", "set", "photos", "--lock=15s"]).done();
    let shard = server.list("shards/").remove(0);
    let until = || server.runtime.block_on(server.client.locked_until(&shard.key, &shard.version)).unwrap();
    let first = until();
    eventually(|| (until() > first).then_some(()).ok_or("it is not renewed".into()));

    server.vandalise();
    assert_eq!(check(&cluster).done()["bad"], 0);
    assert_same(&card, &cluster.restore_all("studio", "back", &["--without", "studio"]).join("Wedding"));
    for (key, value) in [("quarantine", "1s"), ("brake", "0%")] {
        cluster.ask("studio", &words!["config", key, value]).done();
    }
    let (early, mut refusals) = (format!("DELETE {}", shard.version), 0..1);
    server.proxy.set(move |line| {
        (has(line, &early) && refusals.next().is_some()).then_some(Fault::Refuse(
            403,
            "AccessDenied",
            "Locked.",
        ))
    });
    cluster.ask("studio", &words!["delete", "Wedding"]).done();
    eventually(|| {
        server.list("shards/").first().map_or(Ok(()), |left| Err(format!("{left:?} is still paid for")))
    });
}

#[test]
fn keys_that_only_read_recover_past_many_other_files_and_without_the_trees() {
    let Some(server) = Server::start() else { return };
    let mut cluster = first_evening(&server, &[]);
    let card = wedding(&cluster);
    cluster.burn("studio");
    for first in (0..1000).step_by(20) {
        let put =
            async |number| server.client.put(&format!("a/{number}"), "x".into(), 0, None).await.unwrap();
        server.runtime.block_on(futures::future::join_all((first..first + 20).map(put)));
    }
    assert_eq!(server.erase("trees/"), 1);
    server
        .proxy
        .set(|line| (!has(line, "GET")).then_some(Fault::Refuse(403, "AccessDenied", "Access Denied.")));
    let recovered = recover(&cluster, &server, "new", &[]);
    recovered.done();
    assert!(
        recovered.err.contains("can be read, but not written to") && server.proxy.asked("key-marker") > 0,
        "{recovered:#?}"
    );
    assert_same(&card, &cluster.place("back-new/Wedding"));
}

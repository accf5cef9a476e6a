//! The way back and making room, as forms send them.

use super::{laptop, protect, until_advised};
use crate::support::http::Http;
use crate::support::photos::{differences, one};
use crate::support::{Tree, eventually, fs, tree};

#[track_caller]
fn until_page(pages: &Http, path: &str, words: &str) {
    eventually(|| Some(pages.get(path).text()).filter(|text| !text.contains(words)).map_or(Ok(()), Err));
}

#[test]
fn a_job_that_was_deleted_or_freed_is_found_and_comes_back() {
    let cluster = laptop();
    let ([jobs, copy], pages) =
        (["Jobs", "copy"].map(|name| cluster.place(name)), Http::of(&cluster, "studio"));
    protect(&cluster, &jobs);
    let (went, folder) = (tree(&jobs), jobs.to_str().expect("text"));
    let send = |form: &str, fields: &[(&str, &str)], words| {
        until_page(&pages, pages.post(form, fields).header("location"), words)
    };
    let put_back = || {
        until_page(&pages, "/recover?name=adams", "no longer there");
        send("/recover/history/back", &[("watched", folder), ("only", "Adams")], "<em>back");
        assert_eq!(differences(&went, &jobs), [""; 0]);
    };
    fs::remove_dir_all(jobs.join("Adams")).expect("removed");
    until_page(&pages, "/recover?name=2.cr3", "no longer there");
    send(
        "/recover/history/restore",
        &[("of", folder), ("only", "Adams/2.CR3"), ("folder", copy.to_str().expect("text"))],
        "<em>back",
    );
    assert_eq!(
        tree(&copy),
        Tree::from_iter(went.clone().into_iter().filter(|(path, _)| path.ends_with("2.CR3")))
    );
    put_back();

    until_page(&pages, "/settings/room", "Free up, and keep one copy less");
    send(
        "/settings/room/free",
        &[("shoot", "Adams"), ("folder", folder), ("fewer", "yes")],
        "3 files have left",
    );
    assert!(tree(&jobs).is_empty());
    put_back();
    send("/settings/room/thin", &[("apply", "true")], "Keep all versions from now on");
}

#[test]
fn a_folder_that_is_gone_is_no_copy_and_comes_back_by_a_button() {
    let cluster = laptop();
    let (jobs, pages) = (cluster.place("Jobs"), Http::of(&cluster, "studio"));
    protect(&cluster, &jobs);
    let went = tree(&jobs);
    fs::rename(&jobs, cluster.place("bin")).expect("moved");
    until_advised(&cluster, "put its files back");
    until_page(&pages, "/", "Put all its files back here");
    let sent = pages.post("/settings/folders/anew", &[("watched", jobs.to_str().expect("text"))]);
    until_page(&pages, sent.header("location"), "<em>ready");
    assert_eq!(differences(&went, &jobs), [""; 0]);
    cluster.until_safe("studio", "Adams");
}

#[test]
fn folders_that_a_new_computer_had_not_fetched_outlive_it() {
    let mut cluster = laptop();
    protect(&cluster, &cluster.place("Jobs"));
    cluster.burn("studio");
    fs::remove_dir_all(cluster.place("Jobs")).expect("burnt");
    for node in ["second", "third"] {
        cluster
            .ask(
                node,
                &[
                    cluster.recover_words(node, &cluster.address("friend")),
                    cluster.volume_words(node, &["ssd", "usb"]),
                ]
                .concat(),
            )
            .done();
        cluster.start(node);
        until_page(&Http::of(&cluster, node), "/", "Jobs");
        one(&cluster.place(node), "A.CR3", node.len() as u64, 1000);
        cluster.ingest(node, &cluster.place(node), node);
        cluster.until_safe(node, node);
        cluster.burn(node);
    }
}

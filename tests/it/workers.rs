//! Background work that keeps failing is reported, until it works again.

use crate::notify::webhook;
use crate::support::http::Http;
use crate::support::web::WebServer;
use crate::support::{Cluster, column, eventually, fs, warns};
use crate::words;

#[test]
pub fn a_failing_worker_shows_in_status_doctor_and_metrics() {
    let cluster = Cluster::easily_safe();
    let metrics = || Http::of(&cluster, "studio").get("/metrics").text();
    let findings = || column(&cluster.ask("studio", &words!["doctor"]).done()["findings"], "code");
    // No file can replace a folder, so what was told cannot be noted.
    let notes = cluster.home("studio").join("notified.json");
    eventually(|| {
        let _ = fs::remove_file(&notes);
        fs::create_dir(&notes).map_err(|error| error.to_string())
    });
    let hook = WebServer::start();
    webhook(&cluster, "studio", &hook);
    cluster.ask("studio", &words!["config", "volume.age", "1s"]).done();

    cluster.until("studio", "it is reported", |status| warns(status, "has trouble sending alerts"));
    crate::web::show_overview(&cluster, "studio", "failing-worker");
    assert!(findings().contains(&"worker".into()));
    assert!(metrics().contains("safelight_worker_ok{worker=\"alerts\"} 0"));
    assert!(cluster.said("studio").contains("worker{name=alerts}"));

    fs::remove_dir(&notes).expect("removed");
    cluster.until("studio", "it works again", |status| !warns(status, "has trouble"));
    assert!(!findings().contains(&"worker".into()));
    assert!(metrics().contains("safelight_worker_ok{worker=\"alerts\"} 1"));
}

//! Every page and job in a real browser. `tests/web/run` provides what these tests need.

mod driver;
mod jobs;
mod month;
mod places;
mod readme;
mod shoots;
pub mod states;
mod studios;
mod tour;

use std::path::PathBuf;

use self::driver::Browser;
use crate::support::{Cluster, camera};
use crate::words;

/// A card with some photos, each as RAW, JPEG and sidecar.
fn card(cluster: &Cluster, day: u32) -> PathBuf {
    let card = cluster.place(&format!("cards/November {day}"));
    (1..=7).for_each(|n| {
        camera::shoot(&card, &format!("DSC_{n}"), "Nikon Z 9", &format!("2026:11:{day} 14:30:0{n}"))
    });
    card
}

/// Three places, and two shoots that are safe.
fn library() -> Cluster {
    let cluster = Cluster::three_sites();
    for (day, shoot) in [(18, "Miller family"), (21, "Smith wedding")] {
        cluster.ingest("studio", &card(&cluster, day), shoot);
        cluster.until_safe("studio", shoot);
    }
    cluster
}

/// A browser at the studio's dashboard, as `safelight open` leaves it.
fn opened(cluster: &Cluster, width: u32) -> Browser {
    let browser = Browser::start(cluster, width, true);
    browser.go(cluster.ask("studio", &words!["open"]).done()["url"].as_str().unwrap()).see("Overview");
    browser
}

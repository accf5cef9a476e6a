//! Makes the README's picture of the overview, from drawn landscapes.
//!
//! ```sh
//! tests/web/run readme && cp target/screenshots/readme.png node/docs/overview.png
//! ```

use super::driver::DESKTOP;
use super::opened;
use crate::support::web::WebServer;
use crate::support::{Cluster, camera, eventually, photos};
use crate::words;

/// Name and day; colours of the zenith, the horizon and the nearest hill.
pub const SHOOTS: [(&str, &str, [u32; 3]); 4] = [
    ("Lakeside portraits", "2026:05:09", [0x4a90c8, 0xe3f2f4, 0x17493c]),
    ("Miller family", "2026:06:14", [0x86b5c4, 0xffe9b0, 0x55601f]),
    ("Ana and Tom", "2026:08:22", [0x232c63, 0xe5a3b8, 0x191a3c]),
    ("Smith wedding", "2026:09:19", [0x9c5a80, 0xffc880, 0x45202e]),
];

type Colour = [f32; 3];

fn mix(from: Colour, to: Colour, share: f32) -> Colour {
    std::array::from_fn(|at| from[at] + (to[at] - from[at]) * share.clamp(0.0, 1.0))
}

/// 640 by 480 pixels of four ridges under a low sun. `seed` moves them.
pub fn landscape(colours: [u32; 3], seed: f32) -> Vec<u8> {
    let [zenith, horizon, land] = colours.map(|rgb| [16, 8, 0].map(|shift| f32::from((rgb >> shift) as u8)));
    let pixel = |x: f32, y: f32| {
        let from_sun = (x - 320.0 - 170.0 * (seed * 2.4).sin()).hypot(y - 165.0);
        let sky = mix(mix(zenith, horizon, y / 260.0), horizon, 0.7 - from_sun / 220.0);
        let sky = mix(sky, [255.0, 250.0, 235.0], (34.0 - from_sun) / 3.0);
        [1.0, 2.0, 3.0, 4.0].into_iter().fold(sky, |behind, ridge: f32| {
            let wave = |length: f32| (x / length + (seed + ridge * 1.9) * length.sqrt()).sin() * length / 4.5;
            let top = 185.0 + 52.0 * ridge + wave(113.0) + wave(41.0) + wave(13.0) / ridge;
            mix(behind, mix(mix(horizon, zenith, 0.35), land, ridge / 4.0), y - top)
        })
    };
    (0..640 * 480)
        .flat_map(|at| pixel((at % 640) as f32, (at / 640) as f32).map(|value| value as u8))
        .collect()
}

#[test]
#[ignore = "needs Chromium"]
fn the_overview_of_a_safe_library_is_pictured() {
    let (cluster, hook) = (Cluster::three_sites(), WebServer::start());
    // Until the set-up is whole, the overview has its checklist.
    let key = cluster.place("key");
    std::fs::write(&key, "a key that only this test knows").unwrap();
    cluster.ask("studio", &words!["notify", "add", "webhook", hook.url("/"), "--secret-file", key]).done();
    cluster.ask("studio", &words!["notify", "test"]).done();
    cluster.ask("studio", &words!["kit", "--phrase-file", cluster.phrase()]).done();
    cluster.ask("studio", &words!["config", "working.folder", cluster.place("Pictures")]).done();
    for (seed, (shoot, day, colours)) in (1u8..).zip(SHOOTS) {
        let (card, pixels) = (cluster.place(shoot), landscape(colours, seed.into()));
        for number in 0..30 + 7 * seed {
            let photo = camera::encode("Nikon Z 9", &format!("{day} 17:30:{number:02}"), &pixels);
            // As large as a small photo, so that padding does not distort the figures of the drives.
            let photo = [photo, photos::noise(seed.into(), number.into(), 300_000)].concat();
            photos::write(&card, &format!("DCIM/DSC_{number:04}.JPG"), &photo);
        }
        cluster.ingest("studio", &card, shoot);
        cluster.until_safe("studio", shoot);
    }
    cluster.ask("studio", &words!["drill", "--without", "studio"]).done();

    let browser = opened(&cluster, DESKTOP);
    browser.see("Every shoot is safe").see("Last tested");
    let bottom = browser.run(
        "return document.querySelector('#overview > section:last-of-type').getBoundingClientRect().bottom",
    );
    browser.screen(DESKTOP, bottom.as_f64().unwrap() as u64 + 24, "light");
    let loaded =
        "return [...document.querySelectorAll('#overview img')].filter((one) => one.naturalWidth).length";
    eventually(|| (browser.run(loaded) == SHOOTS.len()).then_some(()).ok_or("the covers are missing".into()));
    // The test's temporary folder stands for the user's home.
    browser.run(
        "const line = document.querySelector('#protected li small');
         line.textContent = line.textContent.replace(/\\/.*\\//, '~/');",
    );
    browser.screenshot("readme");
}

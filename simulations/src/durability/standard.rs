//! The cases that everybody can compare with: the reference table, and sites with one drive each.

use safelight_proto::vocabulary::Media;

use super::case::{Assumptions, Case, Drive, Place};

/// A row of the reference table, and what it says with sites that are lost with 0.3 % and with 5 % a year.
pub struct Anchor {
    /// The layout.
    pub case: Case,
    /// What was found by a separate Markov model.
    pub expected: [f64; 2],
}

/// The reference table: 10 TB, no bad sectors, no departures.
pub fn anchors() -> Vec<Anchor> {
    let plain = Assumptions { unreadable: 0.0, departure: 0.0, ..Assumptions::default() };
    let fixed = Assumptions { drive_repair_days: Some(21.0), site_repair_days: Some(45.0), ..plain };
    let row = |name: &str, k, places, shards: &[u8], low, high| Anchor {
        case: Case::alike(name, k, places, shards, plain),
        expected: [low, high],
    };
    // A full original counts as k shards; it is at the studio, which has its part of the code too.
    let original = |mut anchor: Anchor| {
        let k = anchor.case.k;
        anchor.case.assumptions = fixed;
        anchor.case.places[0].drives.push(Drive { media: Media::Ssd, shards: k });
        anchor
    };
    vec![
        row("RS(2+1), 3 sites x 1 drive", 2, 3, &[1], 1.4e-4, 2.4e-3),
        row("RS(4+2), 3 x 2", 4, 3, &[1, 1], 7.9e-5, 2.8e-3),
        row("RS(3+3), 3 x 2", 3, 3, &[1, 1], 6.8e-6, 1.9e-3),
        row("RS(2+4), 3 x 2", 2, 3, &[1, 1], 4.3e-8, 2.2e-5),
        row("RS(2+2), 4 x 1", 2, 4, &[1], 4.0e-7, 3.3e-5),
        original(row("original + RS(4+2), 3 sites", 4, 3, &[1, 1], 3.1e-5, 1.6e-3)),
        Anchor {
            case: Case::alike("original + 2 full sets, 3 sites", 1, 3, &[1], fixed),
            expected: [6.3e-8, 8.1e-6],
        },
    ]
}

/// A studio and so many vaults with a drive each, and a code over them.
pub fn spread(sites: usize, k: u8, assumptions: Assumptions) -> Case {
    let name = |at: usize| if at == 0 { "studio".to_owned() } else { format!("vault {at}") };
    let place =
        |at| Place { name: name(at), vanishes: at > 0, drives: vec![Drive { media: Media::Hdd, shards: 1 }] };
    let title = format!("{sites} sites, {k}+{}", sites - usize::from(k));
    Case { name: title, places: (0..sites).map(place).collect(), k, assumptions }
}

//! A drawing of where a shoot lies: for each drive, how much of a whole copy its pieces are worth.

use std::collections::BTreeMap;

use maud::html;
use safelight_commands::overview::document::StatusDoc;
use safelight_common::Failure;
use safelight_common::units::bytes;
use safelight_core::place::RollView;
use safelight_library::shoots::{ShootDoc, ShootView};

use crate::dashboard::page::{Page, Shown};
use crate::dashboard::pages::places;
use crate::widgets::{Tone, badge};

/// Squares of a whole copy. Halves, thirds and quarters come out even.
const SQUARES: u32 = 12;

pub async fn drawing(page: &Page, view: &ShootView, shoot: &ShootDoc, status: &StatusDoc) -> Shown {
    let ids = view.ids.clone();
    let shares = page.app().core.ask(move |node| shares(&node.rolls_with_references(&ids)));
    let shares = shares.await.map_err(Failure::from)?;
    Ok(html! {
        small { "A full row is enough to rebuild the shoot. All its pieces take " (bytes(shoot.stored_bytes)) "." }
        @for place in &shoot.sites {
            div.row {
                strong { (place.site) }
                (badge(if place.survives { (Tone::Safe, "can be lost") } else { (Tone::Risk, "must not be lost") }))
            }
            @for drive in places::drives_in_use(status).filter(|drive| drive.site == place.site) {
                @let share = shares.get(&drive.id).copied().unwrap_or_default();
                @let is_silent = status.silent.iter().any(|silent| [&drive.id, &drive.node].contains(&&silent.id));
                div.row {
                    div.pieces.quiet[is_silent] {
                        @for square in 0..SQUARES { i.held[f64::from(square) + 0.5 < share * f64::from(SQUARES)] {} }
                    }
                    small { (places::drive_name(drive)) ": " (format!("{:.0} %", share * 100.0)) @if is_silent { ", silent" } }
                }
            }
        }
    })
}

/// By the id of each drive, from 0 to 1.
fn shares(rolls: &[RollView]) -> BTreeMap<String, f64> {
    let whole = rolls.iter().map(|roll| roll.sealed_len as f64).sum::<f64>().max(1.0);
    let mut shares = BTreeMap::new();
    for roll in rolls {
        // Pieces of different codings do not add up, so the best counts.
        let mut best = BTreeMap::<_, f64>::new();
        for coding in &roll.codings {
            for holding in &coding.holdings {
                let pieces = coding.holdings.iter().filter(|other| other.volume == holding.volume).count();
                let share = best.entry(holding.volume).or_default();
                *share = share.max(pieces as f64 / f64::from(coding.k)).min(1.0);
            }
        }
        for (drive, share) in best {
            *shares.entry(drive.to_string()).or_default() += share * roll.sealed_len as f64 / whole;
        }
    }
    shares
}

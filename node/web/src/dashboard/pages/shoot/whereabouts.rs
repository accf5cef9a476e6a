//! A drawing of where a shoot lies: for each drive, how much of a whole copy its pieces are worth.

use maud::html;
use safelight_commands::overview::document::StatusDoc;
use safelight_commands::serving::facts;
use safelight_common::units::bytes;
use safelight_library::shoots::{ShootDoc, ShootView};

use crate::dashboard::page::{Page, Shown};
use crate::dashboard::pages::places;
use crate::widgets::{Tone, badge};

/// Squares of a whole copy. Halves, thirds and quarters come out even.
const SQUARES: u32 = 12;

pub async fn drawing(page: &Page, view: &ShootView, shoot: &ShootDoc, status: &StatusDoc) -> Shown {
    let shares = facts::drive_shares(page.app().engine(), view.ids.clone()).await?;
    Ok(html! {
        small { "A drive with a full row can restore this shoot by itself. All backups of it take " (bytes(shoot.stored_bytes)) "." }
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
                    small { (places::drive_name(drive)) ": " (format!("{:.0} %", share * 100.0)) @if is_silent { ", not connected" } }
                }
            }
        }
    })
}

//! Overview: is every shoot safe?

mod checklist;
pub mod concerns;
pub mod top;

use maud::{Markup, html};
use safelight_commands::accounts::Role;
use safelight_commands::overview::concerns::SHOOTS;
use safelight_commands::overview::document::StatusDoc;
use safelight_commands::overview::nodes::NodeState;
use safelight_commands::overview::summary::{self, RECOVERY};
use safelight_commands::overview::volumes::VolumeState;
use safelight_commands::serving::facts;
use safelight_common::Verdict;
use safelight_common::units::{ago, bytes, counted, number};
use safelight_library::drill::document::CertificateDoc;
use safelight_library::shoots::ShootDoc;

use self::top::{Headline, Top};
use super::{job, line, moving, places, protect, room, shoots};
use crate::dashboard::glance::{Glance, Shoot};
use crate::dashboard::page::{Page, Shown};
use crate::widgets::{Tone, files_and_bytes, reloading};

const LATEST_SHOOTS: usize = 4;
/// Shoots that "what if" names.
const MAX_NAMED: usize = 3;

pub async fn overview(page: Page) -> Shown {
    let glance = page.glance().await?;
    let status = &glance.status;
    let summary = &glance.summary;
    let latest: Vec<&Shoot> =
        glance.shoots.iter().take(if page.is_vault() { 0 } else { LATEST_SHOOTS }).collect();
    let covers = shoots::covers(&page, &latest).await?;
    let guests = places::guests::in_short(&page).await?;

    // Until her folders are back, the owner is asked nothing else.
    let is_recovering = summary.item(RECOVERY).is_some();
    let mut entries = concerns::entries(&page, &glance);
    entries.extend(room::offer(&page, status).await);
    entries.extend(moving::question(&page, status).await?.filter(|_| !is_recovering));
    entries.extend(protect::question(&page).await?.filter(|_| !is_recovering));
    entries.extend(checklist::login_item(&page).await);
    let is_empty = summary.tone == summary::Tone::Quiet && glance.shoots.is_empty();
    let top = Top {
        headline: if page.is_vault() { vault_headline(&page, status) } else { Headline::of(summary) },
        offers_import: is_empty && !is_recovering && !page.is_vault() && page.visitor.role >= Role::Assistant,
        entries,
        checklist: if is_recovering { None } else { checklist::checklist(&page, status, summary).await? },
    };
    let title = format!("{} {}", top.headline.subject, top.headline.state);

    let files = glance.shoots.iter().map(|shoot| shoot.doc.files).sum();
    let size = glance.shoots.iter().map(|shoot| shoot.doc.bytes).sum();
    let body = html! {
        div #overview .parts data-live {
            (top.render())
            (places::cards(status))
            @if !latest.is_empty() && !is_recovering { (what_if(&glance)) }
            (protect::folders(&page, is_recovering))
            (guests)
            (job::running(&page))
            (line::transfers(&page, status))
            @if !latest.is_empty() {
                section.stack {
                    div.row {
                        h2 { "Latest shoots" }
                        a.end.soft href="/shoots" { "All " (number(glance.shoots.len() as u64)) " (" (files_and_bytes(files, size)) ")" }
                    }
                    (covers)
                }
            }
            @if status.trust_declared { small { "This is a demonstration: Safelight has not verified the places and drives." } }
        }
        @if page.is_vault() { (places::own::vault(&page, status)) }
    };
    page.show_with(&title, reloading(60), body)
}

/// A vault's page is about the vault, unless work is stranded somewhere.
fn vault_headline(page: &Page, status: &StatusDoc) -> Headline {
    let me = page.app().me().to_string();
    let drives: Vec<_> = places::drives_in_use(status).filter(|drive| drive.node == me).collect();
    let is_online = |this: bool| {
        status.nodes.iter().any(|node| (node.id == me) == this && node.state == NodeState::Online)
    };
    let is_well = !drives.is_empty()
        && drives.iter().all(|drive| matches!(drive.state, VolumeState::Ok | VolumeState::Leaving))
        && is_online(true)
        && !facts::is_held_up(page.app().engine())
        && status.warnings.iter().all(|warning| warning.code() != "home-full");
    let stranded = status.concerns.iter().find(|concern| {
        concern.cause != SHOOTS && (concern.verdict >= Verdict::AtRisk || concern.is_backlog())
    });
    if is_well && let Some(concern) = stranded {
        let (tone, subject, state) = summary::headline_of(status, concern);
        return Headline { tone: tone.into(), subject, state: state.into(), about: String::new() };
    }
    let (tone, state) = match (is_well, is_online(false)) {
        (false, _) => (Tone::Risk, "needs you"),
        (true, false) => (Tone::Quiet, "is waiting for the others"),
        (true, true) => (Tone::Safe, "is healthy"),
    };
    let about = format!(
        "It stores {} of encrypted backups on {}. Nobody here can open them.",
        bytes(drives.iter().map(|drive| drive.used_bytes).sum()),
        counted(drives.len() as u64, "drive", "drives")
    );
    Headline { tone, subject: "This computer".into(), state: state.into(), about }
}

fn last_test(drills: &[CertificateDoc]) -> Option<String> {
    let last = drills.iter().min_by_key(|drill| drill.age_seconds).filter(|drill| drill.passed)?;
    let files = counted(last.files_tested, "file", "files");
    Some(format!("Last tested {}, by restoring {files} without {}.", ago(last.age_seconds), last.without))
}

/// All answers are on the page; the style sheet shows the chosen one.
fn what_if(glance: &Glance) -> Markup {
    html! {
        fieldset {
            legend { h2 { "What if we lost …" } }
            div.whatif {
                label { input type="radio" name="lost" value="" checked; "nothing" }
                @for place in places::names(&glance.status) {
                    label { input type="radio" name="lost" value=(place); (place) }
                    (without(glance, place))
                }
            }
            @if let Some(test) = last_test(&glance.status.drills) { small { (test) } }
        }
    }
}

fn without(glance: &Glance, place: &str) -> Markup {
    let falls = |doc: &ShootDoc| {
        !doc.readable_now || doc.sites.iter().any(|site| site.site == place && !site.survives)
    };
    let fallen: Vec<&str> = glance.shoots.iter().filter(|shoot| falls(&shoot.doc)).map(Shoot::name).collect();
    html! {
        @if !fallen.is_empty() {
            p.risk {
                strong { "Photos of " (counted(fallen.len() as u64, "shoot", "shoots")) " would be missing: " }
                (fallen[..fallen.len().min(MAX_NAMED)].join(", ")) @if fallen.len() > MAX_NAMED { " and more" } "."
            }
        } @else if glance.status.has_backlog() {
            p.busy { strong { "Everything in your library comes back." } " The files that are not backed up may not." }
        } @else if glance.status.silent.iter().any(|silent| silent.site != place) {
            p.busy { strong { "Every file comes back, once your other drives and computers are connected." } }
        } @else {
            p.safe { strong { "Every file comes back" } " from the other places, as long as your 24 words survive too." }
        }
    }
}

//! Overview: is every shoot safe?

use maud::{Markup, html};
use safelight_commands::accounts::Role;
use safelight_commands::overview::concerns::{self, ConcernDoc};
use safelight_commands::overview::document::StatusDoc;
use safelight_commands::overview::nodes::NodeState;
use safelight_commands::overview::volumes::VolumeState;
use safelight_commands::serving::facts;
use safelight_common::Verdict;
use safelight_common::units::{ago, bytes, counted, moment, number};
use safelight_library::drill::document::CertificateDoc;
use safelight_library::shoots::ShootDoc;

use super::{checklist, job, line, moving, places, protect, room, shoots, to_do};
use crate::dashboard::glance::{Glance, Shoot};
use crate::dashboard::page::{Page, Shown};
use crate::notice::sentence;
use crate::widgets::{Tone, files_and_bytes, reloading, verdict_words};

const LATEST_SHOOTS: usize = 4;
/// Shoots that "what if" names.
const MAX_NAMED: usize = 3;

/// The one sentence, whose end has the colour, and what explains it.
struct Sentence {
    tone: Tone,
    lead: String,
    answer: &'static str,
    about: String,
}

pub async fn overview(page: Page) -> Shown {
    let glance = page.glance().await?;
    let Sentence { tone, lead, answer, about } =
        if page.is_vault() { vault_headline(&page, &glance.status) } else { headline(&page, &glance) };
    let latest: Vec<&Shoot> =
        glance.shoots.iter().take(if page.is_vault() { 0 } else { LATEST_SHOOTS }).collect();
    let covers = shoots::covers(&page, &latest).await?;
    let checklist = checklist::checklist(&page, &glance.status).await?;
    let (proposed, tight) = (protect::question(&page).await?, room::offer(&page, &glance.status).await);
    let guests = places::guests::in_short(&page).await?;
    let body = html! {
        div #overview .parts data-live {
            section.verdict.large.(tone) {
                h1 { (lead) " " em { (answer) } "." }
                p { (about) }
                @for reliance in glance.status.relies_on.iter().filter(|_| !page.is_vault()).take(MAX_NAMED) { small { (reliance.sentence()) } }
                @if let Some(files) = StatusDoc::without_originals(glance.shoots.iter().map(|shoot| &shoot.doc)) { small { (files) } }
                @if let Some(patterns) = glance.status.exclusions() { small { (patterns) } }
                (line::resume(&page, &glance.status))
                @if latest.is_empty() && !page.is_vault() && page.visitor.role >= Role::Assistant {
                    a.button.main href="/add" { "Add photos" }
                }
            }
            (checklist::old_studio(&page, &glance.status))
            (moving::steps(&page, &glance.status))
            (proposed)
            (to_do::to_do(&page, &glance))
            (tight)
            (checklist)
            (protect::folders(&page))
            @if !latest.is_empty() { (what_if(&glance)) }
            (places::cards(&glance.status))
            (guests)
            (job::running(&page))
            (line::transfers(&page, &glance.status))
            @if !latest.is_empty() {
                section.stack {
                    div.row { h2 { "Latest shoots" } a.end.soft href="/shoots" { "All " (number(glance.shoots.len() as u64)) } }
                    (covers)
                }
            }
            @if glance.status.trust_declared {
                small { "This is a demonstration: places and drives are taken as declared, and prove nothing." }
            }
        }
        @if page.is_vault() { (places::own::vault(&page, &glance.status)) }
    };
    page.show_with(&format!("{lead} {answer}"), reloading(60), body)
}

/// Chooses the concern that the headline is about. Only a library without any gets the green sentence.
fn headline(page: &Page, glance: &Glance) -> Sentence {
    let status = &glance.status;
    let Some(worst) = status.concerns.first() else { return of_shoots(glance) };
    let is_alone = status.last_answer.is_some() && !glance.shoots.is_empty();
    // While everything is being copied, files that are not in the library at all matter most.
    let unstored =
        status.concerns.iter().find(|concern| concern.is_backlog() || concern.cause == concerns::UPLOADS);
    let concern = unstored.filter(|_| worst.verdict == Verdict::CatchingUp).unwrap_or(worst);
    if is_alone || concern.cause == concerns::SHOOTS {
        of_shoots(glance)
    } else {
        of_concern(page, status, concern)
    }
}

/// A vault's page is about the vault, unless work is stranded somewhere.
fn vault_headline(page: &Page, status: &StatusDoc) -> Sentence {
    let own = of_vault(page, status);
    let is_shown = |concern: &&ConcernDoc| {
        concern.cause != concerns::SHOOTS && (concern.verdict >= Verdict::AtRisk || concern.is_backlog())
    };
    match status.concerns.iter().find(is_shown) {
        Some(concern) if own.tone != Tone::Risk => of_concern(page, status, concern),
        _ => own,
    }
}

fn of_shoots(Glance { status, shoots }: &Glance) -> Sentence {
    let docs = || shoots.iter().map(|shoot| &shoot.doc);
    let count = |is: &dyn Fn(&ShootDoc) -> bool| docs().filter(|shoot| is(shoot)).count() as u64;
    let all = counted(shoots.len() as u64, "shoot", "shoots");
    let size = files_and_bytes(docs().map(|shoot| shoot.files).sum(), docs().map(|shoot| shoot.bytes).sum());
    if shoots.is_empty() {
        let about = "Add a card or a folder. Photos are safe once other places keep them, too.".into();
        return Sentence { tone: Tone::Quiet, lead: "No photos".into(), answer: "yet", about };
    }
    if let Some(last) = &status.last_answer {
        let when = last.at.as_deref().map(|at| format!(" ({})", moment(at))).unwrap_or_default();
        let about = format!(
            "Check this computer's network, or turn on another one. Safe when one last answered{when}: {} of {all}.",
            number(last.safe)
        );
        return Sentence { tone: Tone::Risk, lead: "No other computer".into(), answer: "answers", about };
    }
    let worst = status.verdict;
    let more = match (worst, count(&|shoot| !shoot.readable_now)) {
        (Verdict::Lost, _) => {
            "Some photos are on no known drive. Keep every card and every old drive.".into()
        }
        (_, unread @ 1..) => {
            format!("{} cannot be read right now. Keep the cards.", counted(unread, "shoot", "shoots"))
        }
        (Verdict::AtRisk, _) => "Every photo can still be read. Keep the cards.".into(),
        (Verdict::CatchingUp, _) => "Keep the cards until all are safe.".into(),
        (Verdict::Safe { .. }, _) => match count(&|shoot| shoot.sites.iter().any(|site| !site.survives)) {
            0 if count(&|shoot| !shoot.safe_without_silent) > 0 => {
                "Some copies are on a computer or drive that is offline.".into()
            }
            0 => {
                format!("Any one place can be lost and every file comes back. {}", last_drill(&status.drills))
            }
            _ => "They are kept as your rule asks, but that rule does not cover the loss of a place.".into(),
        },
    };
    let lead = match worst {
        Verdict::Safe { .. } => "Every shoot is".into(),
        worst => counted(count(&|shoot| shoot.verdict == worst), "shoot is", "shoots are"),
    };
    let (tone, answer) = match verdict_words(worst) {
        (tone, _) if worst == Verdict::CatchingUp && status.paused.is_some() => (tone, "not safe yet"),
        words => words,
    };
    Sentence { tone, lead, answer, about: format!("{all}, {size}. {more}") }
}

fn of_concern(page: &Page, status: &StatusDoc, concern: &ConcernDoc) -> Sentence {
    let keep = |what: &str| format!("Keep {what}, and see below how to bring that work back.");
    let other = status.not_backed_up_elsewhere.iter().max_by_key(|other| other.needs_owner());
    let (lead, answer, about) = match (concern.cause.as_str(), other) {
        (concerns::BACKLOG, _) => (
            counted(status.not_backed_up.files, "file is", "files are"),
            "not backed up",
            "Keep the originals. Your library does not have the files below.".into(),
        ),
        (concerns::BACKLOG_ELSEWHERE, Some(other)) => {
            let when = if other.online { "has" } else { "last had" };
            (
                format!("{} {when} {}", other.name, counted(other.files, "file", "files")),
                "not backed up",
                "Keep the originals, and see below what to do.".into(),
            )
        }
        (concerns::UPLOADS, _) => (
            counted(page.app().landing().waiting(|_| true).max(1), "upload is", "uploads are"),
            "not stored yet",
            "Keep the originals on the phone until every shoot is safe.".into(),
        ),
        (concerns::UNREADABLE, _) => (
            "This computer".into(),
            "needs you",
            "It cannot read some of its settings or history. Stored photos are not harmed.".into(),
        ),
        (concerns::WORK_IN_BUCKET, _) => ("Some work is".into(), "only in a bucket", keep("the bucket")),
        (concerns::WORK_ON_CARRIER, _) => {
            ("Some work is".into(), "only on a carried drive", keep("that drive"))
        }
        (concerns::CUT_OFF_VAULT, _) => {
            ("Some work may be".into(), "only on a shut-out computer", keep("its drives"))
        }
        _ => {
            let answer = if concern.verdict == Verdict::CatchingUp { "not safe yet" } else { "at risk" };
            ("Your library is".into(), answer, sentence(&concern.summary).to_string())
        }
    };
    Sentence { tone: verdict_words(concern.verdict).0, lead, answer, about }
}

fn last_drill(drills: &[CertificateDoc]) -> String {
    match drills.iter().min_by_key(|drill| drill.age_seconds) {
        None => "No rehearsal has proven that yet.".into(),
        Some(drill) if !drill.passed => "But the last rehearsal failed.".into(),
        Some(CertificateDoc { age_seconds, files_tested, without, .. }) => {
            let files = counted(*files_tested, "file", "files");
            format!("Last proven {}, by rebuilding {files} without {without}.", ago(*age_seconds))
        }
    }
}

/// A vault tells of its drives and its health, and nothing of shoots.
fn of_vault(page: &Page, status: &StatusDoc) -> Sentence {
    let me = page.app().me().to_string();
    let drives: Vec<_> = places::drives_in_use(status).filter(|drive| drive.node == me).collect();
    let is_online = |this: bool| {
        status.nodes.iter().any(|node| (node.id == me) == this && node.state == NodeState::Online)
    };
    let is_well = !drives.is_empty()
        && drives.iter().all(|drive| matches!(drive.state, VolumeState::Ok | VolumeState::Leaving));
    let (tone, answer) =
        match (is_well && is_online(true) && !facts::is_held_up(page.app().engine()), is_online(false)) {
            (false, _) => (Tone::Risk, "needs you"),
            (true, false) => (Tone::Busy, "waits for the others"),
            (true, true) => (Tone::Safe, "is healthy"),
        };
    let about = format!(
        "It keeps {} of sealed pieces on {}. Nobody here can open them.",
        bytes(drives.iter().map(|drive| drive.used_bytes).sum()),
        counted(drives.len() as u64, "drive", "drives")
    );
    Sentence { tone, lead: "This computer".into(), answer, about }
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
            p.busy { strong { "What your library has comes back." } " The files that are not backed up may not." }
        } @else if glance.status.silent.iter().any(|silent| silent.site != place) {
            p.busy { strong { "Every file comes back, if what is out of reach answers again." } }
        } @else {
            p.safe { strong { "Every file comes back" } " from the other places. Keep your 24 words away from " (place) "." }
        }
    }
}

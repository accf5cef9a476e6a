//! Overview: is every shoot safe?

use maud::{Markup, html};
use safelight_commands::accounts::Role;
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
    let sentence = match page.is_vault() {
        true => of_vault(&page, &glance.status),
        false => with_uploads(&page, of_library(&glance)),
    };
    let Sentence { tone, lead, answer, about } = with_other_backlogs(
        &glance.status,
        with_backlog(&glance.status, with_unreadable(&glance.status, sentence)),
    );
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
                @if let Some(files) = StatusDoc::without_originals(glance.shoots.iter().map(|shoot| &shoot.doc)) { small { (files) } }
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

fn of_library(Glance { status, shoots }: &Glance) -> Sentence {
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
    let worst = docs().map(|shoot| shoot.verdict).max().unwrap_or(Verdict::Safe);
    let more = match (worst, count(&|shoot| !shoot.readable_now)) {
        (Verdict::Lost, _) => {
            "Some photos are on no known drive. Keep every card and every old drive.".into()
        }
        (_, unread @ 1..) => {
            format!("{} cannot be read right now. Keep the cards.", counted(unread, "shoot", "shoots"))
        }
        (Verdict::AtRisk, _) => "Every photo can still be read. Keep the cards.".into(),
        (Verdict::CatchingUp, _) => "Keep the cards until all are safe.".into(),
        (Verdict::Safe, _) => match count(&|shoot| shoot.sites.iter().any(|site| !site.survives)) {
            0 if count(&|shoot| !shoot.safe_without_silent) > 0 => {
                "That counts on what does not answer right now.".into()
            }
            0 => {
                format!("Any one place can be lost and every file comes back. {}", last_drill(&status.drills))
            }
            _ => "They are kept as your rule asks, but that rule does not cover the loss of a place.".into(),
        },
    };
    let lead = match worst {
        Verdict::Safe => "Every shoot is".into(),
        worst => counted(count(&|shoot| shoot.verdict == worst), "shoot is", "shoots are"),
    };
    let (tone, answer) = match verdict_words(worst) {
        (tone, _) if worst == Verdict::CatchingUp && status.paused.is_some() => (tone, "not safe yet"),
        words => words,
    };
    Sentence { tone, lead, answer, about: format!("{all}, {size}. {more}") }
}

fn with_unreadable(status: &StatusDoc, sentence: Sentence) -> Sentence {
    if status.unreadable.is_empty() || sentence.tone == Tone::Risk {
        return sentence;
    }
    let about = "It cannot read some of its settings or history. Stored photos are not harmed.".into();
    Sentence { tone: Tone::Risk, lead: "This computer".into(), answer: "needs you", about }
}

/// Files that are not in the library come first, unless what is in it is in danger.
fn with_backlog(status: &StatusDoc, sentence: Sentence) -> Sentence {
    let outside = [
        (status.has_unknown_work(), "Some work is", "only in a bucket", "the bucket"),
        (status.has_unknown_cargo, "Some work is", "only on a carried drive", "that drive"),
        (status.has_cut_off_vault, "Some work may be", "only on a shut-out computer", "its drives"),
    ];
    if let Some((_, lead, answer, what)) = outside.into_iter().find(|(applies, ..)| *applies)
        && sentence.tone != Tone::Risk
    {
        let about = format!("Keep {what}, and see below how to bring that work back.");
        return Sentence { tone: Tone::Risk, lead: lead.into(), answer, about };
    }
    let backlog = &status.not_backed_up;
    if backlog.files == 0 || sentence.tone == Tone::Risk {
        return sentence;
    }
    let (tone, lead) = (verdict_words(backlog.verdict()).0, counted(backlog.files, "file is", "files are"));
    let about = "Keep the originals. Your library does not have the files below.".into();
    Sentence { tone, lead, answer: "not backed up", about }
}

/// Names the other studio that is worst off, unless the sentence is as grave already.
fn with_other_backlogs(status: &StatusDoc, sentence: Sentence) -> Sentence {
    let worst = status.not_backed_up_elsewhere.iter().max_by_key(|other| other.verdict());
    let Some(other) = worst else { return sentence };
    let tone = verdict_words(other.verdict()).0;
    if sentence.tone == Tone::Risk || sentence.tone == tone {
        return sentence;
    }
    let when = if other.online { "has" } else { "last had" };
    let lead = format!("{} {when} {}", other.name, counted(other.files, "file", "files"));
    Sentence {
        tone,
        lead,
        answer: "not backed up",
        about: "Keep the originals, and see below what to do.".into(),
    }
}

/// Received files count in the verdict only once they are late.
fn with_uploads(page: &Page, sentence: Sentence) -> Sentence {
    let landing = page.app().landing();
    let waiting = landing.waiting(|_| true);
    if waiting == 0 || sentence.tone == Tone::Risk {
        return sentence;
    }
    let tone = if landing.trouble().is_some() { Tone::Risk } else { Tone::Busy };
    let about = "Keep the originals on the phone until every shoot is safe.".into();
    Sentence { tone, lead: counted(waiting, "upload is", "uploads are"), answer: "not stored yet", about }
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

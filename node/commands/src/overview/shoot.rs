//! Renders the assessment of one shoot.

use safelight_common::Notice;
use safelight_core::safety::{Cause, Severity, ShootAssessment};
use safelight_engine::home_disk::HomeDoc;
use safelight_engine::names::Names;
use safelight_library::originals::evidence::Folders;
use safelight_library::remedy::advise;
use safelight_library::shoots::{ClauseDoc, ClausesDoc, CopiesDoc, ShootDoc, ShootFigures, SurvivalDoc};

use crate::board::Row;

/// The shoot's risk, its time to go, and a remedy for a lack of room depend on the rest of the library, and are left out.
pub fn document(
    row: &Row,
    assessed: &ShootAssessment,
    names: &Names,
    folders: &Folders,
    home: Option<&HomeDoc>,
) -> ShootDoc {
    let ShootFigures { id, name, files, bytes, stored_bytes, pending_bytes } = row.figures.clone();
    let finding = row.shards.finding();
    let judgement = &finding.judgement;
    let standing = &judgement.standing;
    let concern = assessed.concern().map(|concern| (concern.cause, concern.severity));
    let (reason, remedy): (String, Option<Notice>) = match concern {
        Some((Cause::Originals(fault), severity)) => {
            let explained = folders.explain(fault, names, &row.ids, name.as_deref());
            (explained.reason, (severity >= Severity::AtRisk).then_some(explained.remedy))
        }
        Some((Cause::CannotWrite, _)) => (
            "The disk with Safelight's data folder is too full to record this shoot's state.".into(),
            home.map(|home| format!("Free some room on the disk of {}.", home.path).into()),
        ),
        _ => (judgement.reason.clone(), judgement.remedy.as_ref().map(advise)),
    };
    let sites = standing.sites.iter().map(|(site, survives)| SurvivalDoc {
        site: site.name().to_owned(),
        survives: *survives && finding.readable_now,
    });
    ShootDoc {
        id,
        name,
        files,
        bytes,
        stored_bytes,
        verdict: assessed.verdict().into(),
        rule: ClausesDoc {
            copies: CopiesDoc {
                met: standing.copies.met && !matches!(concern, Some((Cause::Originals(_), _))),
                survives_volumes: standing.copies.survives_volumes.into(),
            },
            media: ClauseDoc { met: standing.media },
            offsite: ClauseDoc { met: standing.offsite },
        },
        sites: sites.collect(),
        pending_bytes,
        eta_seconds: None,
        files_without_original: assessed.originals.map(|originals| files.saturating_sub(originals)),
        reason: Some(reason).filter(|reason| !reason.is_empty()),
        remedy,
        readable_now: finding.readable_now,
        safe_without_silent: assessed.safe_without_silent,
        risk: None,
    }
}

//! `verify`: what is on this computer's drives is read and checked.

use std::time::Duration;

use clap::Args;
use safelight_commands::verify::Verify;
use safelight_commands::verify::document::VerifyDoc;
use safelight_common::units::{about, bytes, counted, number, plain, short};
use safelight_common::{Failure, Verdict};

use super::args::GlobalArgs;
use super::home::volume_name;
use super::output::Shown;
use super::table::untold;

/// Damaged pieces that are told one by one; all of them are in the JSON.
const MAX_TOLD: usize = 50;

/// `verify`
#[derive(Debug, Args)]
pub struct VerifyArgs {
    /// One drive only, by its folder or id
    #[arg(long, visible_alias = "drive", value_name = "DRIVE")]
    volume: Option<String>,
}

pub fn verify(args: VerifyArgs, global: &GlobalArgs) -> Result<Shown, Failure> {
    global.ask(Verify { volume: args.volume.map(volume_name).transpose()? }, page)
}

/// What was found, whether the photos are safe, and what to do.
pub(super) fn page(document: &VerifyDoc) -> String {
    let pieces = |count: u64| counted(count, "piece", "pieces");
    let time = about(Duration::from_secs_f64(document.seconds.clamp(0.0, 1e9)));
    let read = format!("{} ({})", pieces(document.shards), bytes(document.bytes));
    let bad = document.bad.len() as u64;
    let mut text = match (document.shards, bad) {
        (0, _) => "There was nothing to check here.\n".to_owned(),
        (_, 0) => format!("Checked {read} on this computer's drives in {time}: everything is intact.\n"),
        _ => format!("Checked {read} in {time}: {} DAMAGED or missing.\n", number(bad)),
    };
    for shard in document.bad.iter().take(MAX_TOLD) {
        text += &format!("  {}: piece {} of {}\n", plain(&shard.path), shard.index, short(&shard.roll));
    }
    text.extend(untold(document.bad.len(), MAX_TOLD));
    for left in &document.unverified {
        text.push_str(&format!("  NOT checked: {}: {}\n", plain(&left.path), plain(&left.reason)));
    }
    match (bad, document.repaired) {
        (0, _) => {}
        (bad, repaired) if repaired >= bad => text.push_str("All of them are repaired already.\n"),
        (_, repaired) => text.push_str(&format!("{} of them are repaired already.\n", number(repaired))),
    }
    if document.missing > 0 {
        let awaited: Vec<String> = document.awaited.iter().map(|name| plain(name)).collect();
        let awaited = match awaited.is_empty() {
            true => ".".to_owned(),
            false => format!("; some need {} to be on.", awaited.join(" or ")),
        };
        text.push_str(&format!("{} still to be repaired{awaited}\n", pieces(document.missing)));
    }
    text.push_str(match document.verdict {
        Verdict::Safe { .. } if !document.unverified.is_empty() => {
            "Your photos count as safe, but that may depend on drives that were NOT checked.\nNext: safelight \
             volumes\n"
        }
        verdict => safety(verdict),
    });
    if bad > 0 {
        text.push_str("If this keeps happening, the drive is about to fail. Replace it.\n");
    }
    text
}

/// Whether the photos are safe.
pub(super) fn safety(verdict: Verdict) -> &'static str {
    match verdict {
        Verdict::Safe { .. } => "All your photos are safe.\n",
        Verdict::CatchingUp => {
            "All photos can be read, and repairs continue automatically.\nNext: safelight status\n"
        }
        Verdict::AtRisk => "Some photos are AT RISK.\nNext: safelight status\n",
        Verdict::Lost => "Some photos are LOST, unless a missing drive turns up.\nNext: safelight status\n",
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use safelight_commands::verify::document::BadShardDoc;
    use safelight_commands::verify::document::UnverifiedDoc;

    fn document() -> VerifyDoc {
        VerifyDoc {
            shards: 42,
            bytes: 1_200_000_000,
            bad: vec![],
            repaired: 0,
            missing: 0,
            awaited: vec![],
            unverified: vec![],
            verdict: serde_json::from_value("safe".into()).expect("a verdict"),
            seconds: 3.0,
        }
    }

    #[test]
    fn it_says_whether_the_photos_are_safe() {
        let text = page(&document());
        assert!(text.contains("42 pieces") && text.contains("everything is intact"), "{text}");
        assert!(text.contains("photos are safe"), "{text}");
        let bad =
            BadShardDoc { volume: "0a".into(), roll: "5b".repeat(32), index: 2, path: "/a\u{1b}".into() };
        let left = UnverifiedDoc { volume: "0b".into(), path: "/b".into(), reason: "unplugged".into() };
        let text = page(&VerifyDoc { unverified: vec![left.clone()], ..document() });
        assert!(
            !text.contains("photos are safe") && text.contains("depend on drives that were NOT checked"),
            "{text}"
        );
        let found = VerifyDoc {
            bad: vec![bad; 60],
            repaired: 59,
            missing: 1,
            awaited: vec!["nas".into()],
            unverified: vec![left],
            verdict: Verdict::AtRisk,
            ..document()
        };
        let text = page(&found);
        for words in [
            "60 DAMAGED",
            "piece 2 of 5b5b5b5b",
            "and 10 more",
            "/b: unplugged",
            "59 of them",
            "nas",
            "AT RISK",
            "status",
        ] {
            assert!(text.contains(words), "no '{words}' in: {text}");
        }
        assert!(!text.contains('\u{1b}'));
    }
}

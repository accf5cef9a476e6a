//! One message: all that is due at a time, in plain words.

use safelight_common::Step;
use safelight_common::units::rfc3339;
use safelight_core::shown::plain;
use serde::Serialize;

use super::book::Phase;
use super::event::Kind;

/// Most events that a message names; the rest is a number.
const MAX_NAMED: usize = 20;

/// The part of a message that concerns one event.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Line {
    pub event: Kind,
    /// The shoot, the drive or the place.
    pub about: String,
    pub phase: Phase,
    /// What happened, whether the photos are safe, what to do.
    pub text: String,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Message {
    /// Drawn anew for each, so that a receiver can tell a repetition.
    pub id: String,
    /// When it was written: RFC 3339, UTC.
    pub at: String,
    /// The computer that sends it.
    pub from: String,
    pub title: String,
    pub text: String,
    pub urgent: bool,
    pub events: Vec<Line>,
}

impl Message {
    /// A message of these lines, of which there is at least one. `more` shoots are at risk and in no line.
    pub fn new(number: u64, now: u64, from: &str, mut lines: Vec<Line>, more: u64) -> Self {
        // What is urgent comes first, what is over last.
        lines.sort_by_key(|line| (line.phase == Phase::Over, line.event));
        let title = match lines.as_slice() {
            [one] => title(one).to_owned(),
            several if several.iter().all(|line| line.phase == Phase::Over) => {
                format!("{} problems are solved", several.len())
            }
            several => format!("{} updates on your backup", several.len()),
        };
        let mut text: Vec<String> = lines.iter().take(MAX_NAMED).map(|line| line.text.clone()).collect();
        let unnamed = lines.len().saturating_sub(MAX_NAMED) as u64 + more;
        if unnamed > 0 {
            text.push(format!("There are {unnamed} more. To see them: {}", Step::Status));
        }
        let urgent = lines.iter().any(|line| line.phase != Phase::Over && line.event.is_urgent());
        Self {
            id: format!("{number:016x}"),
            at: rfc3339(now),
            from: plain(from),
            title: format!("Safelight: {title}"),
            text: text.join("\n\n"),
            urgent,
            events: lines,
        }
    }

    /// The message that `notify test` sends.
    pub fn test(number: u64, now: u64, from: &str) -> Self {
        let from = plain(from);
        Self {
            id: format!("{number:016x}"),
            at: rfc3339(now),
            title: "Safelight: this is a test".to_owned(),
            text: format!("Alerts from {from} reach you here. You do not need to do anything."),
            from,
            urgent: false,
            events: Vec::new(),
        }
    }

    /// The text, and who sends it.
    pub fn signed_text(&self) -> String {
        format!("{}\n\n(sent by {})", self.text, self.from)
    }
}

fn title(line: &Line) -> &'static str {
    match (line.event, line.phase == Phase::Over) {
        (Kind::ShootAtRisk, false) => "a shoot is at risk",
        (Kind::ShootAtRisk, true) => "a shoot is no longer at risk",
        (Kind::DrillFailed, false) => "a restore test failed",
        (Kind::DrillFailed, true) => "the restore test passed",
        (Kind::DriveFailing, false) => "a drive is failing",
        (Kind::DriveFailing, true) => "a drive works again",
        (Kind::DriveFull, false) => "a drive is full",
        (Kind::DriveFull, true) => "a drive has room again",
        (Kind::PlaceSilent, false) => "a place is offline",
        (Kind::PlaceSilent, true) => "a place is online again",
        (Kind::DriveOld, false) => "a drive is old",
        (Kind::DriveOld, true) => "an old drive was replaced",
        (Kind::PhraseUnchecked, false) => "do you still have your 24 words?",
        (Kind::PhraseUnchecked, true) => "you still have your 24 words",
        (Kind::RecordsUnreadable, false) => "settings or history cannot be read",
        (Kind::RecordsUnreadable, true) => "settings and history can be read again",
        (Kind::FolderDamaged, false) => "photos in a folder were damaged",
        (Kind::FolderDamaged, true) => "your folders are backed up again",
        (Kind::FilesNotBackedUp, false) => "files are not backed up",
        (Kind::FilesNotBackedUp, true) => "all waiting files are backed up",
        (Kind::HostGaveNotice, false) => "a friend wants to stop keeping your photos",
        (Kind::HostGaveNotice, true) => "a friend's notice no longer affects you",
        (Kind::CertificateFailing, false) => "the certificate for client links has a problem",
        (Kind::CertificateFailing, true) => "the certificate for client links works again",
        (Kind::LibraryAtRisk, false) => "your library needs your attention",
        (Kind::LibraryAtRisk, true) => "a problem with your library is solved",
        (Kind::CardSafe, _) => "you can format a card",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn line(event: Kind, phase: Phase, text: &str) -> Line {
        Line { event, about: "x".into(), phase, text: text.into() }
    }

    #[test]
    fn several_events_share_a_message_and_danger_comes_first() {
        let one = Message::new(1, 0, "nas", vec![line(Kind::DriveOld, Phase::Begins, "old")], 0);
        assert_eq!(
            (one.title.as_str(), one.text.as_str(), one.urgent),
            ("Safelight: a drive is old", "old", false)
        );
        let lines = vec![
            line(Kind::ShootAtRisk, Phase::Over, "over"),
            line(Kind::CardSafe, Phase::Begins, "card"),
            line(Kind::ShootAtRisk, Phase::Lasts, "risk"),
        ];
        let several = Message::new(2, 0, "nas", lines, 7);
        assert_eq!(several.title, "Safelight: 3 updates on your backup");
        assert_eq!(several.text, "risk\n\ncard\n\nover\n\nThere are 7 more. To see them: safelight status");
        assert!(several.urgent);
    }
}

//! The text of each alert: what happened, whether the photos are safe, and what to do.

use safelight_common::units::{age, counted, moment, rfc3339, short};
use safelight_common::{Step, Verdict};
use safelight_core::shown::plain;
use safelight_library::shoots::ShootDoc;

use super::{Picture, shoot_name};
use crate::alerts::book::{Due, Phase};
use crate::alerts::event::{EventId, Kind};
use crate::alerts::message::Line;
use crate::overview::buckets::BucketDoc;
use crate::overview::warnings;

impl Picture<'_> {
    /// Builds the alert text for one event.
    pub fn line(&self, due: &Due) -> Line {
        let (about, text) = match due.id.kind {
            Kind::ShootAtRisk => self.of_shoot(due),
            Kind::PlaceSilent => self.of_place(due),
            Kind::DriveFailing | Kind::DriveFull | Kind::DriveOld => self.of_drive(due),
            Kind::DrillFailed => self.of_drill(due),
            Kind::CardSafe => self.of_card(due),
            Kind::FilesNotBackedUp => (String::new(), self.of_backlog()),
            Kind::FolderDamaged => match self.status.damaged_folders.first() {
                Some(alarm) => (String::new(), sentence(&alarm.advice())),
                None => {
                    (String::new(), format!("Changes in your folders are backed up again. {}", self.photos()))
                }
            },
            Kind::RecordsUnreadable => match warnings::unreadable(&self.status.unreadable) {
                Some(warning) => (String::new(), sentence(&warning)),
                None => (
                    String::new(),
                    format!("Safelight can read its settings and history again. {}", self.photos()),
                ),
            },
            Kind::CertificateFailing => match &self.status.certificate_trouble {
                Some(trouble) => (String::new(), sentence(trouble)),
                None => (String::new(), "The certificate for your client links works again.".into()),
            },
            Kind::HostGaveNotice => {
                let notices = self.status.notices_given.iter().map(|notice| sentence(notice) + " ");
                (String::new(), format!("{}{}", String::from_iter(notices), self.photos()))
            }
            Kind::LibraryAtRisk => match self.other_risk() {
                Some(concern) => (
                    String::new(),
                    format!(
                        "Your library is at risk: {}. To see what to do: {}",
                        concern.summary,
                        Step::Status
                    ),
                ),
                None => (String::new(), format!("The problem is solved. {}", self.photos())),
            },
            Kind::PhraseUnchecked => (String::new(), of_phrase(due.phase)),
        };
        Line { event: due.id.kind, about, phase: due.phase, text }
    }

    fn of_shoot(&self, due: &Due) -> (String, String) {
        let is_it = |shoot: &ShootDoc| {
            EventId::new(self.marker, Kind::ShootAtRisk, &shoot_name(shoot)).mark == due.id.mark
        };
        let Some(shoot) = self.status.shoots.iter().find(|shoot| is_it(shoot)) else {
            return (String::new(), "A shoot that was at risk is not in the library any more.".to_owned());
        };
        let name = plain(shoot.name.as_deref().unwrap_or("A shoot"));
        let text = match (due.phase, shoot.verdict) {
            (Phase::Over, Verdict::Safe { .. }) => format!("{name} is safe again."),
            (Phase::Over, _) => format!("{name} is no longer at risk. Its backup is being completed."),
            (_, verdict) => {
                let what = if verdict == Verdict::Lost { "has lost photos" } else { "is at risk" };
                let reason = shoot.reason.as_deref().map_or_else(String::new, sentence);
                let now = match (verdict, shoot.readable_now) {
                    (Verdict::Lost, _) => "",
                    (_, true) => " All its photos can still be read.",
                    (_, false) => " Some of its photos cannot be read right now.",
                };
                let next = shoot
                    .remedy
                    .clone()
                    .unwrap_or_else(|| format!("To see what to do: {}", Step::Status).into());
                format!("{name} {what}. {reason}{now} {}", sentence(&next))
            }
        };
        (name, text)
    }

    fn of_place(&self, due: &Due) -> (String, String) {
        let shown = self.status.nodes.iter().find(|node| node.site.to_lowercase() == due.id.about);
        let place = plain(shown.map_or(due.id.about.as_str(), |node| &node.site));
        let text = match (due.phase, self.answers(&due.id.about)) {
            (Phase::Over, true) => format!("{place} is online again. {}", self.photos()),
            (Phase::Over, false) => format!("Safelight no longer waits for {place}. {}", self.photos()),
            _ => format!(
                "No computer at {place} has been online since {}. {} Check that it is on and connected to the \
                 internet. If it is gone for good: {}",
                moment(&rfc3339(due.since)),
                self.photos(),
                Step::LostSite { site: place.clone() }
            ),
        };
        (place, text)
    }

    fn of_drive(&self, due: &Due) -> (String, String) {
        let id = short(&due.id.about);
        let Some(drive) = self.status.volumes.iter().find(|drive| drive.id == due.id.about) else {
            return (
                id.clone(),
                format!("Drive {id} does not belong to the library any more. {}", self.photos()),
            );
        };
        if let Some(bucket) = self.bucket(drive) {
            return (id, format!("{} {}", of_bucket(bucket, due), self.photos()));
        }
        let name = format!("{} at {}", plain(&drive.name), plain(&drive.site));
        let photos = self.photos();
        let years = age(drive.age_days.unwrap_or_default());
        let text = match (due.id.kind, due.phase == Phase::Over) {
            (Kind::DriveFailing, false) => format!(
                "{name} cannot be read or found. {photos} Check its cable and power. If it is gone for good: {}",
                Step::LostVolume { id: id.clone() }
            ),
            (Kind::DriveFailing, true) => format!("{name} works again. {photos}"),
            (Kind::DriveFull, false) => format!(
                "{name} is full. {photos} Free some room on it, or add another drive: {}",
                Step::AddVolume
            ),
            (Kind::DriveFull, true) => format!("{name} has room again. {photos}"),
            (_, false) => format!(
                "{name} is {years} old, and old drives fail more often. {photos} Add a new drive, then retire \
                 this one: {}",
                Step::ReplaceVolume { id: id.clone() }
            ),
            (_, true) => format!("{name} no longer needs replacing. {photos}"),
        };
        (id, text)
    }

    fn of_drill(&self, due: &Due) -> (String, String) {
        let place = plain(&due.id.about);
        let drill = self.status.drills.iter().find(|drill| drill.without == due.id.about);
        let again = Step::Drill { without: place.clone() };
        let text = match (due.phase, drill) {
            (Phase::Over, Some(_)) => {
                format!(
                    "The restore test without {place} passed: every tested photo was restored. {}",
                    self.photos()
                )
            }
            (Phase::Over, None) => {
                format!("Safelight no longer tests restores without {place}. {}", self.photos())
            }
            (_, drill) => {
                let wrong = drill.map_or(0, |drill| drill.failed);
                format!(
                    "The restore test without {place} failed: {} damaged or missing. {} Safelight repairs the \
                     damage automatically. To test again: {again}",
                    counted(wrong, "file or piece was", "files or pieces were"),
                    self.photos()
                )
            }
        };
        (place, text)
    }

    fn of_card(&self, due: &Due) -> (String, String) {
        let Some(card) = self.cards.iter().find(|card| card.number.to_string() == due.id.about) else {
            return (String::new(), "You can format a card now.".to_owned());
        };
        let ids: Vec<String> = card.shoot_ids().iter().map(ToString::to_string).collect();
        let shoot = self.status.shoots.iter().find(|shoot| ids.contains(&shoot.id));
        let name = shoot.and_then(|shoot| shoot.name.as_deref()).map(plain);
        let into = name.as_ref().map_or_else(String::new, |name| format!(" into {name}"));
        let text = format!(
            "The card that you imported at {}{into} ({}) is SAFE TO FORMAT. All of its photos are backed up.",
            moment(&rfc3339(card.taken_in)),
            counted(card.files, "file", "files")
        );
        (name.unwrap_or_default(), text)
    }

    fn of_backlog(&self) -> String {
        let backlog = &self.status.not_backed_up;
        let Some(first) = backlog.named.first() else {
            return format!("All waiting files are backed up now. {}", self.photos());
        };
        format!(
            "{} not backed up. {}: {} Keep the originals. To see all of them: {}",
            counted(backlog.files, "file is", "files are"),
            plain(&first.path),
            sentence(&first.reason),
            Step::Status
        )
    }

    /// Whether the photos are safe, in one sentence.
    fn photos(&self) -> &'static str {
        let unreadable = self.status.shoots.iter().any(|shoot| !shoot.readable_now);
        match self.status.verdict {
            Verdict::CatchingUp | Verdict::AtRisk if !unreadable && self.status.has_backlog() => {
                "No photo is lost, but some files are not backed up."
            }
            Verdict::Safe { .. } => "All photos are safe.",
            Verdict::CatchingUp => "No photo is lost, and Safelight is completing the backup.",
            Verdict::AtRisk if unreadable => "No photo is lost, but some cannot be read right now.",
            Verdict::AtRisk => "No photo is lost, but some do not have enough backups.",
            Verdict::Lost => "Some photos are not on any known drive.",
        }
    }
}

fn of_bucket(bucket: &BucketDoc, due: &Due) -> String {
    let name = plain(&bucket.name);
    match (due.id.kind, due.phase, bucket.trouble()) {
        (Kind::DriveFull, Phase::Over, _) => format!("The bucket {name} has room again."),
        (Kind::DriveFull, ..) => format!(
            "The bucket {name} has reached its storage limit. To raise the limit: {}",
            Step::GrowBucket { bucket: name.clone() }
        ),
        (_, Phase::Over, _) => format!("The bucket {name} works again."),
        (.., Some(trouble)) => sentence(&trouble),
        (.., None) => {
            format!(
                "Some photos in the bucket {name} failed a check. To see the details: {}",
                Step::CheckBucket
            )
        }
    }
}

fn of_phrase(phase: Phase) -> String {
    match phase {
        Phase::Over => {
            "You have checked your 24 words. Keep the sheet in a different building from your studio.".into()
        }
        _ => {
            format!(
                "Do you still have the sheet with your 24 words? Your photos are safe, but after a fire you \
                 cannot recover them without it. To check your sheet: {}. Keep it in a different building from \
                 your studio.",
                Step::CheckPhrase
            )
        }
    }
}

/// Replaces control characters, and adds a full stop if there is none.
fn sentence(text: &str) -> String {
    let text = plain(text.trim());
    if text.ends_with(['.', '!', '?']) { text } else { text + "." }
}

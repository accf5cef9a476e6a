//! What stands now that people are to know, found in what `status` says, and the sentences for it. `status` has judged: nothing is
//! judged anew here.

#[cfg(test)]
mod tests;

use chrono::DateTime;
use safelight_common::units::{age, counted, moment, rfc3339, short};
use safelight_common::{Step, Verdict};
use safelight_core::shown::plain;
use safelight_engine::names::normal_name;
use safelight_library::shoots::ShootDoc;

use super::book::{Due, Phase, Standing};
use super::cards::Card;
use super::event::{EventId, Kind, Marker};
use super::message::Line;
use super::pace::Pace;
use crate::overview::buckets::BucketDoc;
use crate::overview::concerns::{self, ConcernDoc};
use crate::overview::document::{SilentKind, StatusDoc};
use crate::overview::nodes::NodeState;
use crate::overview::volumes::{VolumeDoc, VolumeState};
use crate::overview::warnings;

/// The causes of concern that another kind of event reports, here or on the computer that has them.
const WITH_OWN_EVENT: [&str; 6] = [
    concerns::SHOOTS,
    concerns::BACKLOG,
    concerns::BACKLOG_ELSEWHERE,
    concerns::UPLOADS,
    concerns::UNREADABLE,
    concerns::WORK_IN_BUCKET,
];

/// What a node knows at a moment.
pub struct Picture<'a> {
    pub status: &'a StatusDoc,
    pub marker: &'a Marker,
    /// This node's id.
    pub me: &'a str,
    /// Vaults speak of places and of their own drives only.
    pub is_studio: bool,
    /// Ids of drives that cannot be read, or cannot show what they say they hold.
    pub failing: &'a [String],
    /// Cards that may be formatted.
    pub cards: &'a [Card],
    /// Nobody has checked the recovery phrase for too long.
    pub phrase_is_due: bool,
    /// Milliseconds since 1970.
    pub now: u64,
}

impl Picture<'_> {
    /// All that stands, shoots last.
    pub fn standing(&self, pace: &Pace) -> Vec<Standing> {
        let one = |kind, about: &str| Standing { id: EventId::new(self.marker, kind, about), since: None };
        let mut all = self.silent_places();
        let drives = self.status.volumes.iter().filter(|drive| self.is_ours(drive));
        for drive in drives {
            let failing = self.failing.contains(&drive.id)
                || self.is_missed(drive, pace)
                || self.bucket(drive).is_some_and(|bucket| {
                    bucket.needs_owner || bucket.lock_overdue || bucket.unknown_bytes > 0
                });
            let kinds = [
                (Kind::DriveFailing, failing),
                (Kind::DriveFull, drive.state == VolumeState::Full),
                (Kind::DriveOld, drive.replace),
            ];
            all.extend(kinds.iter().filter(|(_, so)| *so).map(|(kind, _)| one(*kind, &drive.id)));
        }
        all.extend(self.cards.iter().map(|card| one(Kind::CardSafe, &card.number.to_string())));
        all.extend((self.status.not_backed_up.files > 0).then(|| one(Kind::FilesNotBackedUp, self.me)));
        all.extend(self.status.damaged_folders.first().map(|_| one(Kind::FolderDamaged, self.me)));
        all.extend(self.status.certificate_trouble.as_ref().map(|_| one(Kind::CertificateFailing, self.me)));
        all.extend(self.status.unreadable.first().map(|_| one(Kind::RecordsUnreadable, self.me)));
        if self.is_studio {
            all.extend(self.other_risk().map(|_| one(Kind::LibraryAtRisk, self.me)));
            let failed = self.status.drills.iter().filter(|drill| !drill.passed);
            all.extend(failed.map(|drill| one(Kind::DrillFailed, &drill.without)));
            all.extend(self.phrase_is_due.then(|| one(Kind::PhraseUnchecked, "")));
            all.extend(
                self.status
                    .notices_given
                    .first()
                    .map(|_| one(Kind::HostGaveNotice, &self.status.notices_given.len().to_string())),
            );
            let at_risk = self.status.shoots.iter().filter(|shoot| is_at_risk(shoot));
            all.extend(at_risk.map(|shoot| one(Kind::ShootAtRisk, &shoot_name(shoot))));
        }
        all
    }

    /// The worst concern that needs the owner and has no event of its own. So a new cause is reported without further work.
    fn other_risk(&self) -> Option<&ConcernDoc> {
        let mut risks = self.status.concerns.iter().filter(|concern| concern.verdict >= Verdict::AtRisk);
        risks.find(|concern| !WITH_OWN_EVENT.contains(&concern.cause.as_str()))
    }

    /// Shoots at risk.
    pub fn shoots_at_risk(&self) -> usize {
        self.status.shoots.iter().filter(|shoot| self.is_studio && is_at_risk(shoot)).count()
    }

    fn is_ours(&self, drive: &VolumeDoc) -> bool {
        let counts = !matches!(drive.state, VolumeState::Lost | VolumeState::Leaving | VolumeState::Retired);
        counts
            && (self.is_studio
                || drive.node == self.me
                || self.bucket(drive).is_some_and(|bucket| bucket.tended_here))
    }

    fn bucket(&self, drive: &VolumeDoc) -> Option<&BucketDoc> {
        self.status.buckets.iter().find(|bucket| bucket.volume == drive.id)
    }

    /// Whether a drive was not found for as long as a place may be silent. One that is made to travel may be away for months.
    fn is_missed(&self, drive: &VolumeDoc, pace: &Pace) -> bool {
        let travels = matches!(drive.media.as_str(), "usb" | "tape" | "optical");
        let missed = |since: &Option<String>| {
            since
                .as_deref()
                .and_then(millis)
                .is_some_and(|since| since.saturating_add(pace.silent) <= self.now)
        };
        let mut silent = self.status.silent.iter().filter(|silent| silent.kind == SilentKind::Volume);
        !travels && silent.any(|silent| silent.id == drive.id && missed(&silent.since))
    }

    /// Places of which no computer answers, each since the last one did.
    fn silent_places(&self) -> Vec<Standing> {
        let mut places: Vec<(String, Option<u64>)> = Vec::new();
        for silent in self.status.silent.iter().filter(|silent| silent.kind == SilentKind::Node) {
            let (place, since) = (silent.site.to_lowercase(), silent.since.as_deref().and_then(millis));
            match places.iter_mut().find(|(known, _)| *known == place) {
                Some((_, last)) => *last = since.max(*last),
                None => places.push((place, since)),
            }
        }
        places.retain(|(place, _)| !self.answers(place));
        let standing = |(place, since): (String, _)| Standing {
            id: EventId::new(self.marker, Kind::PlaceSilent, &place),
            since,
        };
        places.into_iter().map(standing).collect()
    }

    fn answers(&self, place: &str) -> bool {
        let mut nodes = self.status.nodes.iter();
        nodes.any(|node| node.state == NodeState::Online && node.site.to_lowercase() == place)
    }

    /// What a message says of an event: what happened, whether the photos are safe, and what to do.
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
        let (photos, years) = (self.photos(), age(drive.age_days.unwrap_or_default()));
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

fn is_at_risk(shoot: &ShootDoc) -> bool {
    matches!(shoot.verdict, Verdict::AtRisk | Verdict::Lost)
}

/// What a shoot is told apart by: its ids change when more photos come.
fn shoot_name(shoot: &ShootDoc) -> String {
    shoot.name.as_deref().map_or_else(|| shoot.id.clone(), normal_name)
}

/// With a full stop, and nothing on the screen that is not seen.
fn sentence(text: &str) -> String {
    let text = plain(text.trim());
    if text.ends_with(['.', '!', '?']) { text } else { text + "." }
}

fn millis(rfc3339: &str) -> Option<u64> {
    DateTime::parse_from_rfc3339(rfc3339).ok().and_then(|at| at.timestamp_millis().try_into().ok())
}

//! Finds the conditions in a status that deserve an alert. Nothing is assessed here.

mod sentences;
#[cfg(test)]
mod tests;

use chrono::DateTime;
use safelight_common::Verdict;
use safelight_engine::names::normal_name;
use safelight_library::shoots::ShootDoc;

use super::book::Standing;
use super::cards::Card;
use super::event::{EventId, Kind, Marker};
use super::pace::Pace;
use crate::overview::buckets::BucketDoc;
use crate::overview::concerns::{self, ConcernDoc};
use crate::overview::document::{SilentKind, StatusDoc};
use crate::overview::nodes::NodeState;
use crate::overview::volumes::{VolumeDoc, VolumeState};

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
}

fn is_at_risk(shoot: &ShootDoc) -> bool {
    matches!(shoot.verdict, Verdict::AtRisk | Verdict::Lost)
}

/// What a shoot is told apart by: its ids change when more photos come.
fn shoot_name(shoot: &ShootDoc) -> String {
    shoot.name.as_deref().map_or_else(|| shoot.id.clone(), normal_name)
}

fn millis(rfc3339: &str) -> Option<u64> {
    DateTime::parse_from_rfc3339(rfc3339).ok().and_then(|at| at.timestamp_millis().try_into().ok())
}

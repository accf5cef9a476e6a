//! A break in copying between computers, which the owner has asked for.

use std::time::{Duration, UNIX_EPOCH};

use crate::units::{moment, rfc3339};

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Pause {
    /// Its end, milliseconds since 1970.
    pub until_ms: u64,
}

impl Pause {
    pub const UNTIL_RESUMED: Self = Self { until_ms: u64::MAX };

    /// Reads `on`, `off`, a span from now, or the moment that [`Self::setting`] has written.
    pub fn parse(text: &str, now_ms: u64) -> Result<Self, String> {
        let millis = |span: Duration| u64::try_from(span.as_millis()).ok();
        let until_ms = match (text, humantime::parse_duration(text)) {
            ("on", _) => Some(u64::MAX),
            ("off" | "none", _) => Some(0),
            (_, Ok(span)) => millis(span).and_then(|span| now_ms.checked_add(span)),
            _ => {
                humantime::parse_rfc3339(text).ok().and_then(|at| millis(at.duration_since(UNIX_EPOCH).ok()?))
            }
        };
        let wrong = || {
            format!(
                "'{text}' is not a length of time. Write one such as 1h or 1d, on to pause until you resume, or off"
            )
        };
        until_ms.map(|until_ms| Self { until_ms }).ok_or_else(wrong)
    }

    /// As it is kept: a restart does not make it longer.
    pub fn setting(self) -> String {
        match self.until_ms {
            0 => "off".into(),
            u64::MAX => "on".into(),
            until_ms => rfc3339(until_ms),
        }
    }

    /// Completes "paused …".
    pub fn in_words(self) -> String {
        if self == Self::UNTIL_RESUMED {
            "until you resume".into()
        } else {
            format!("until {}", moment(&self.setting()))
        }
    }

    /// Nothing if it has no end.
    pub(crate) fn left(self, now_ms: u64) -> Option<Duration> {
        (self != Self::UNTIL_RESUMED).then(|| Duration::from_millis(self.until_ms.saturating_sub(now_ms)))
    }
}

//! Whether a node can be reached from outside: members at other places try its addresses, and say how it went.
//!
//! One request names one address, as text. The answer is a byte, 0 for "reached", 1 for "not reached" and 2 for "cannot tell",
//! and behind it the reason as text.

use bytes::Bytes;
use libp2p::Multiaddr;

use crate::limits;

/// What came of trying an address.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Trial {
    Reached,
    Missed(String),
    /// Whoever tried is in no position to say.
    Unknown(String),
}

impl Trial {
    pub fn encode(&self) -> Bytes {
        let (kind, reason) = match self {
            Self::Reached => (0, ""),
            Self::Missed(reason) => (1, reason.as_str()),
            Self::Unknown(reason) => (2, reason.as_str()),
        };
        let length = reason.floor_char_boundary(limits::REACH_FRAME / 2);
        [&[kind], &reason.as_bytes()[..length]].concat().into()
    }

    /// Anything that is no answer is "cannot tell".
    pub fn decode(bytes: &[u8]) -> Self {
        let reason = |rest: &[u8]| String::from_utf8_lossy(rest).into_owned();
        match bytes {
            [0] => Self::Reached,
            [1, rest @ ..] => Self::Missed(reason(rest)),
            [2, rest @ ..] => Self::Unknown(reason(rest)),
            _ => Self::Unknown("it answered something else".into()),
        }
    }
}

/// The address that another node asks to have tried.
pub(super) fn asked(bytes: &[u8]) -> Option<Multiaddr> {
    std::str::from_utf8(bytes).ok()?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn answers_there_and_back() {
        for trial in
            [Trial::Reached, Trial::Missed("timed out".into()), Trial::Unknown("no IPv6 here".into())]
        {
            assert_eq!(Trial::decode(&trial.encode()), trial);
        }
        let endless = Trial::Missed("ü".repeat(limits::REACH_FRAME));
        assert!(endless.encode().len() < limits::REACH_FRAME);
        for strange in [&b""[..], b"\x00!", b"\x07", b"yes"] {
            assert!(matches!(Trial::decode(strange), Trial::Unknown(_)), "{strange:?}");
        }
        assert_eq!(asked(b"/ip4/198.51.100.7/tcp/1"), "/ip4/198.51.100.7/tcp/1".parse().ok());
        assert!(asked(b"198.51.100.7").is_none() && asked(b"\xff").is_none());
    }
}

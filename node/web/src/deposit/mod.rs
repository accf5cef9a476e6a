//! Deliveries that a studio leaves at its gateway, so that a link works while the studio is off.
//!
//! A deposit has three [parts](Part), all [`sealed`] under the link's secret. The gateway keeps them on its [`shelf`] and does not
//! store the secret: a client's browser brings it. This file has what the two say to each other; `proto/FORMAT.md` defines it.

pub mod sealed;
pub mod shelf;

use safelight_commands::serving::deliveries::Link;
use serde::{Deserialize, Serialize};

/// Most sealed bytes of one [`Request::Put`].
pub const BATCH_BYTES: usize = 128 * sealed::SEALED_CHUNK;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Part {
    /// The ZIP of all files. It is not compressed, so each file is a range of it.
    Zip,
    /// Thumbnails and previews, one after the other.
    Pictures,
    /// The link and its list of files, as JSON.
    Index,
}

impl Part {
    const ALL: [Self; 3] = [Self::Zip, Self::Pictures, Self::Index];

    fn name(self) -> &'static str {
        match self {
            Self::Zip => "zip",
            Self::Pictures => "pictures",
            Self::Index => "index",
        }
    }
}

/// One version of a link's deposit.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Version {
    /// The link's id.
    pub id: String,
    /// Changes with its files.
    pub tag: String,
}

/// The downloads of a link.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Tally {
    pub downloads: u64,
    /// The browsers whose downloads were counted, the latest first.
    pub counted: Vec<u64>,
}

impl Tally {
    pub fn of(link: &Link) -> Self {
        Self { downloads: link.downloads, counted: link.counted.clone() }
    }

    pub fn put_into(self, link: &mut Link) {
        (link.downloads, link.counted) = (self.downloads, self.counted);
    }
}

/// From a studio to its gateway.
#[derive(Debug, Serialize, Deserialize)]
#[serde(tag = "do", rename_all = "kebab-case")]
pub enum Request {
    List,
    /// Reserves room, and replaces another version. It may be repeated, to see how far the deposit is.
    Begin {
        version: Version,
        bytes: u64,
        expires_ms: u64,
    },
    /// So many sealed bytes follow, to replace all of the part from `at` on.
    Put {
        version: Version,
        part: Part,
        at: u64,
        bytes: usize,
    },
    /// From now on the gateway serves the link and counts.
    Finish {
        version: Version,
        tally: Tally,
    },
    Remove {
        id: String,
    },
}

#[derive(Debug, Serialize, Deserialize)]
#[serde(tag = "result", rename_all = "kebab-case")]
pub enum Reply {
    /// What was asked is durable.
    Done,
    /// The ids of all deposits, each with the id of its studio.
    Listed {
        deposits: Vec<(String, String)>,
    },
    Held {
        zip_bytes: u64,
        is_whole: bool,
        tally: Tally,
    },
    NoRoom {
        tally: Tally,
    },
    /// The gateway's log says why.
    Failed,
}

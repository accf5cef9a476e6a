//! The keys of our objects. Objects with other keys are never touched.

use std::fmt;

use safelight_proto::id::Hash;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Name {
    Marker,
    /// Named by its own hash, like a catalog and a shard.
    Records(Hash),
    Catalog(Hash),
    Shard(Hash),
    /// Named by the hash of its shard.
    Tree(Hash),
    /// Written to try the bucket, and named by chance.
    Probe(Hash),
}

impl Name {
    pub(crate) fn parse(key: &str) -> Option<Self> {
        let name = match key.split_once('/') {
            None => Self::Marker,
            Some(("records", hash)) => Self::Records(hash.parse().ok()?),
            Some(("catalogs", hash)) => Self::Catalog(hash.parse().ok()?),
            Some(("shards", file)) => Self::Shard(file.strip_suffix(".shard")?.parse().ok()?),
            Some(("trees", hash)) => Self::Tree(hash.parse().ok()?),
            Some(("probes", hash)) => Self::Probe(hash.parse().ok()?),
            Some(_) => return None,
        };
        (name.to_string() == key).then_some(name)
    }
}

impl fmt::Display for Name {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Marker => write!(f, "volume.json"),
            Self::Records(hash) => write!(f, "records/{hash}"),
            Self::Catalog(hash) => write!(f, "catalogs/{hash}"),
            Self::Shard(hash) => write!(f, "shards/{hash}.shard"),
            Self::Tree(hash) => write!(f, "trees/{hash}"),
            Self::Probe(hash) => write!(f, "probes/{hash}"),
        }
    }
}

//! Wire and on-disk formats: everything that two Safelight programs must agree on.
//!
//! `FORMAT.md` beside this crate is the normative text; `golden/` holds frozen vectors.

// Typed identifiers and hashes.
pub mod id;
// Shared domain types: roles, sites, media and redundancy rules.
pub mod vocabulary;
// How records name the drives below a volume.
pub mod drive_identity;

// Size and count limits for untrusted input.
pub mod limit;

// Catalogs: the list of files in a roll.
pub mod catalog;
// The journal: histories of folders and of a studio's set-up.
pub mod journal;
// The shard file format.
pub mod shard;

// Signed records, the entries of the replicated manifest.
pub mod record;

// Requests and responses between nodes.
pub mod message;

// Invite codes for joining a library.
pub mod invite;

/// Protobuf types generated from `schema/*.proto`, for use by the modules above.
#[allow(clippy::all)]
pub mod schema;

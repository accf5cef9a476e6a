//! Every decision about a photographer's folders. Nothing here does I/O or reads a clock, so the simulator runs this very code.
//!
//! ```text
//!            ┌─▶ settling ─▶ snapshot ──────────────▶ changes ─▶ the recorded tree ─▶ history
//! disk ─▶ scan                                           ▲
//!            └─▶ wanted ───▶ checkout ─▶ execute ────────┤
//! another folder's history ─▶ merge ─────────────────────┘
//! ```
//!
//! `jobs` decides which shoot each file belongs to. `node/docs/folders.md` has the laws.

pub mod checkout;
pub mod disk;
pub mod exclude;
pub mod history;
pub mod jobs;
pub mod later_saves;
pub mod lineage;
pub mod merge;
pub mod names;
pub mod scan;
pub mod settling;
pub mod snapshot;
pub mod tree;
pub mod view;
pub mod wanted;
pub mod whereabouts;

//! Reads shards from wherever they are: picks sources, opens them, and streams their units.

mod feed;
mod open;
pub(crate) mod originals;
mod sources;
mod trouble;

pub use self::feed::{Fault, Feed, Proof, Spans};
pub use self::open::{ReadPriority, open};
pub use self::sources::{Order, RollSources, Source, roll_sources};
pub use self::trouble::{Obstacle, RETRIES, SourceFailures};

//! Per-node settings for retention, repair and verification. All spans in milliseconds, measured by the steady clock.

const MINUTE: u64 = 60_000;
const HOUR: u64 = 60 * MINUTE;
const DAY: u64 = 24 * HOUR;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Settings {
    /// A node out of reach is expected back so long; then its shards are made again elsewhere.
    pub grace_node: u64,
    /// Grace period for a site of which no node is connected.
    pub grace_site: u64,
    /// These two were set on this very node. Else it waits as long as its library does.
    pub own_grace: bool,
    /// Deleted or surplus shards stay on this node's volumes so long, by its own running time.
    pub quarantine: u64,
    /// More of the library than this deleted within a day stops all dropping, in percent; zero never stops it.
    pub brake_percent: u8,
    /// Every shard is read and verified once in so long.
    pub scrub_period: u64,
    /// Vaults prove anew what they hold once in so long.
    pub audit_period: u64,
    /// Transfers between nodes are allowed at this hour. The shell, which knows the time of day, says so.
    pub within_hours: bool,
    /// The loss of every site is rehearsed once in so long, a sample of the files; zero for never.
    pub drill_period: u64,
    /// Between two ticks the node has run for no longer than this: a machine that stood still has not run.
    pub longest_gap: u64,
}

impl Default for Settings {
    fn default() -> Self {
        Self {
            grace_node: DAY,
            grace_site: 14 * DAY,
            own_grace: false,
            quarantine: 30 * DAY,
            brake_percent: 5,
            scrub_period: 30 * DAY,
            audit_period: 7 * DAY,
            within_hours: true,
            drill_period: 30 * DAY,
            longest_gap: MINUTE,
        }
    }
}

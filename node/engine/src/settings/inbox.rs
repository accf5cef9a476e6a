//! How much the volumes of this node keep of what one vault took in, as long as no studio has accepted it.

use safelight_drive::arg::parse_size;
use safelight_store::Store;

use super::list::NONE;

pub const KEY: &str = "limit.inbox";
/// What stands for a quarter of each volume.
pub(super) const QUARTER: &str = "quarter";

/// What a volume of that capacity keeps, in bytes; never zero, which would say nothing. What was `told` stands while it is
/// about right: on a drive that others use, too, the room changes all the time, and each word makes all nodes look again.
pub(crate) fn taken_by(store: &Store, capacity: u64, told: u64) -> u64 {
    let set = store.setting(KEY).and_then(|value| limit(&value).ok()).flatten();
    set.unwrap_or_else(|| quarter_of(capacity, told))
}

fn quarter_of(capacity: u64, told: u64) -> u64 {
    let quarter = (capacity / 4).max(1);
    if told.abs_diff(quarter) <= quarter / 8 { told } else { quarter }
}

/// Bytes that the setting says; nothing for a quarter of each volume.
pub fn limit(value: &str) -> Result<Option<u64>, String> {
    match value {
        QUARTER => Ok(None),
        NONE => Ok(Some(u64::MAX)),
        size => match parse_size(size) {
            Ok(bytes) => Ok(Some(bytes)),
            Err(_) => Err(format!(
                "'{value}' is not a valid size. Write bytes such as 300GB, or {QUARTER}, or {NONE}"
            )),
        },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_or_none_or_a_quarter() {
        assert_eq!(limit("300GB"), Ok(Some(300_000_000_000)));
        assert_eq!((limit(NONE), limit(QUARTER)), (Ok(Some(u64::MAX)), Ok(None)));
        for bad in ["much", "0B"] {
            assert!(limit(bad).is_err_and(|error| error.contains("300GB")), "{bad}");
        }
    }

    #[test]
    fn a_quarter_is_told_anew_only_when_it_is_another() {
        assert_eq!((quarter_of(0, 0), quarter_of(4_000, 0)), (1, 1_000));
        assert_eq!((quarter_of(4_000, 1_100), quarter_of(4_000, 900)), (1_100, 900));
        assert_eq!((quarter_of(4_000, 1_200), quarter_of(4_000, u64::MAX)), (1_000, 1_000));
    }
}

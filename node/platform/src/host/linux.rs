//! Linux: the kernel's ids and clock, and systemd's inhibitor locks.

use std::path::Path;
use std::process::Command;
use std::{fs, io};

use rustix::time::{ClockId, clock_gettime};

pub use crate::process::Companion as Request;

pub fn name() -> String {
    rustix::system::uname().nodename().to_string_lossy().into_owned()
}

/// Containers share an empty or copied machine id, so the kernel's boot id is part of it.
pub fn identity() -> Vec<u8> {
    ["/etc/machine-id", "/proc/sys/kernel/random/boot_id"]
        .map(|path| fs::read(path).unwrap_or_default())
        .concat()
}

pub fn uptime_ms() -> u64 {
    let now = clock_gettime(ClockId::Boottime);
    // Neither is ever negative.
    now.tv_sec.unsigned_abs() * 1000 + now.tv_nsec.unsigned_abs() / 1_000_000
}

const POWER_SUPPLIES: &str = "/sys/class/power_supply";

pub fn is_laptop() -> bool {
    has_supply_with(Path::new(POWER_SUPPLIES), "type", "Battery")
}

pub fn may_stay_awake() -> bool {
    is_laptop_on_mains(Path::new(POWER_SUPPLIES))
}

/// Servers and NAS boxes list no battery, and are left alone.
fn is_laptop_on_mains(supplies: &Path) -> bool {
    has_supply_with(supplies, "type", "Battery") && has_supply_with(supplies, "online", "1")
}

fn has_supply_with(supplies: &Path, name: &str, value: &str) -> bool {
    fs::read_dir(supplies).into_iter().flatten().flatten().any(|supply| {
        let says = |name: &str, value: &str| {
            fs::read_to_string(supply.path().join(name)).is_ok_and(|text| text.trim() == value)
        };
        // A mouse has a battery, too.
        says(name, value) && !says("scope", "Device")
    })
}

pub fn request(reason: &str) -> io::Result<Request> {
    Request::start(Command::new("systemd-inhibit").args(["--what=sleep", "--who=Safelight", "--why", reason]))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_laptop_on_mains_is_kept_awake() {
        let supplies = tempfile::tempdir().expect("a folder");
        let after = |path: &str, text: &str| {
            let path = supplies.path().join(path);
            fs::create_dir_all(path.parent().expect("a supply"))
                .and_then(|()| fs::write(path, text))
                .expect("written");
            is_laptop_on_mains(supplies.path())
        };
        assert!(
            !after("AC/online", "1\n")
                && !after("mouse/scope", "Device\n")
                && !after("mouse/type", "Battery\n")
        );
        assert!(after("BAT0/type", "Battery\n") && !after("AC/online", "0\n"));
    }
}

//! Facts about this machine.

use rustix::time::{ClockId, clock_gettime};

/// The machine's name.
pub fn name() -> String {
    rustix::system::uname().nodename().to_string_lossy().into_owned()
}

/// Bytes that identify this machine until it restarts; empty if unknown. Containers share an empty or copied machine id, so
/// the kernel's boot id is part of it.
pub fn identity() -> Vec<u8> {
    ["/etc/machine-id", "/proc/sys/kernel/random/boot_id"]
        .map(|path| std::fs::read(path).unwrap_or_default())
        .concat()
}

/// Milliseconds since the machine started, including those in which it was suspended.
pub fn uptime_ms() -> u64 {
    let now = clock_gettime(ClockId::Boottime);
    // Neither is ever negative.
    now.tv_sec.unsigned_abs() * 1000 + now.tv_nsec.unsigned_abs() / 1_000_000
}

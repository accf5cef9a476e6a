//! macOS: the hardware's UUID, and `caffeinate`.

use std::io;
use std::process::Command;

use rustix::time::{ClockId, clock_gettime};

pub use crate::process::Companion as Request;
use crate::tool::output_of;

pub fn name() -> String {
    rustix::system::uname().nodename().to_string_lossy().trim_end_matches(".local").to_owned()
}

#[expect(unsafe_code, reason = "rustix has no `gethostuuid`")]
pub fn identity() -> Vec<u8> {
    let (mut id, wait) = ([0; 16], libc::timespec { tv_sec: 5, tv_nsec: 0 });
    // SAFETY: a UUID has 16 bytes.
    let is_told = unsafe { libc::gethostuuid(id.as_mut_ptr(), &wait) } == 0;
    if is_told { id.to_vec() } else { name().into_bytes() }
}

/// This clock goes on while a Mac sleeps.
pub fn uptime_ms() -> u64 {
    let now = clock_gettime(ClockId::Monotonic);
    now.tv_sec.unsigned_abs() * 1000 + now.tv_nsec.unsigned_abs() / 1_000_000
}

pub fn may_stay_awake() -> bool {
    output_of(Command::new("/usr/bin/pmset").args(["-g", "ps"])).is_ok_and(|said| said.contains("'AC Power'"))
}

pub fn is_laptop() -> bool {
    let supplies = output_of(Command::new("/usr/bin/pmset").args(["-g", "ps"]));
    supplies.ok().is_none_or(|said| said.contains("InternalBattery"))
}

pub fn request(_reason: &str) -> io::Result<Request> {
    Request::start(Command::new("/usr/bin/caffeinate").arg("-i"))
}

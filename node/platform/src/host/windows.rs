//! Windows: the id of the installation, and power requests.

#![expect(unsafe_code, reason = "calls the Windows API")]

use std::os::windows::io::AsRawHandle;
/// Closing it ends the request.
pub use std::os::windows::io::OwnedHandle as Request;
use std::{env, io};

use windows_sys::Win32::System::Power::{
    GetSystemPowerStatus, PowerCreateRequest, PowerRequestSystemRequired, PowerSetRequest,
    SYSTEM_POWER_STATUS,
};
use windows_sys::Win32::System::SystemInformation::GetTickCount64;
use windows_sys::Win32::System::Threading::{POWER_REQUEST_CONTEXT_SIMPLE_STRING, REASON_CONTEXT};

use crate::win32::{check, own, wide};

pub fn name() -> String {
    env::var("COMPUTERNAME").unwrap_or_default().to_lowercase()
}

pub fn identity() -> Vec<u8> {
    let key = windows_registry::LOCAL_MACHINE.open(r"SOFTWARE\Microsoft\Cryptography");
    key.and_then(|key| key.get_string("MachineGuid")).unwrap_or_else(|_| name()).into_bytes()
}

pub fn uptime_ms() -> u64 {
    // SAFETY: it takes nothing.
    unsafe { GetTickCount64() }
}

pub fn may_stay_awake() -> bool {
    let mut status = SYSTEM_POWER_STATUS::default();
    // SAFETY: `status` has the type that is written.
    unsafe { GetSystemPowerStatus(&mut status) != 0 && status.ACLineStatus != 0 }
}

pub fn is_laptop() -> bool {
    const NO_SYSTEM_BATTERY: u8 = 128;
    let mut status = SYSTEM_POWER_STATUS::default();
    // SAFETY: `status` has the type that is written.
    unsafe { GetSystemPowerStatus(&mut status) == 0 || status.BatteryFlag != NO_SYSTEM_BATTERY }
}

pub fn request(reason: &str) -> io::Result<Request> {
    let mut reason = wide(reason);
    let mut context =
        REASON_CONTEXT { Flags: POWER_REQUEST_CONTEXT_SIMPLE_STRING, ..REASON_CONTEXT::default() };
    context.Reason.SimpleReasonString = reason.as_mut_ptr();
    // SAFETY: the text ends with a NUL and is copied, and the handle is ours alone.
    unsafe {
        let request = own(PowerCreateRequest(&context))?;
        check(PowerSetRequest(request.as_raw_handle(), PowerRequestSystemRequired)).map(|()| request)
    }
}

//! Conventions of the Windows API: wide strings, `BOOL` results and handles.

#![expect(unsafe_code, reason = "calls the Windows API")]

use std::ffi::OsStr;
use std::io;
use std::os::windows::ffi::OsStrExt;
use std::os::windows::io::{FromRawHandle, OwnedHandle};
use std::path::Path;

use windows_sys::Win32::Foundation::{HANDLE, INVALID_HANDLE_VALUE};
use windows_sys::Win32::System::Threading::{GetCurrentProcess, OpenProcessToken};

/// `text` with a NUL at its end.
pub fn wide(text: impl AsRef<OsStr>) -> Vec<u16> {
    text.as_ref().encode_wide().chain([0]).collect()
}

/// `path` in the form that may have any length.
pub fn long_path(path: &Path) -> io::Result<Vec<u16>> {
    let path = wide(std::path::absolute(path)?);
    let starts_with = |start: &str| start.encode_utf16().eq(path.iter().copied().take(start.len()));
    let (prefix, rest) = match () {
        () if starts_with(r"\\?\") || starts_with(r"\\.\") => ("", &path[..]),
        () if starts_with(r"\\") => (r"\\?\UNC\", &path[2..]),
        () => (r"\\?\", &path[..]),
    };
    Ok(prefix.encode_utf16().chain(rest.iter().copied()).collect())
}

/// The text in `buffer` up to its first NUL.
pub fn text(buffer: &[u16]) -> String {
    String::from_utf16_lossy(buffer.split(|unit| *unit == 0).next().unwrap_or_default())
}

/// The result of a call that returns zero when it fails.
pub fn check(result: i32) -> io::Result<()> {
    if result == 0 { Err(io::Error::last_os_error()) } else { Ok(()) }
}

/// Takes over the handle that a call returned.
///
/// # Safety
///
/// Nobody else closes `handle`.
pub unsafe fn own(handle: HANDLE) -> io::Result<OwnedHandle> {
    if handle.is_null() || handle == INVALID_HANDLE_VALUE {
        return Err(io::Error::last_os_error());
    }
    // SAFETY: it is open, and the caller gives it up.
    Ok(unsafe { OwnedHandle::from_raw_handle(handle) })
}

/// The access token of this process.
pub fn process_token(rights: u32) -> io::Result<OwnedHandle> {
    let mut token = std::ptr::null_mut();
    // SAFETY: the handle that is written is ours alone.
    unsafe { check(OpenProcessToken(GetCurrentProcess(), rights, &mut token)).and_then(|()| own(token)) }
}

pub fn is_one_of(error: &io::Error, codes: &[u32]) -> bool {
    error.raw_os_error().is_some_and(|code| codes.contains(&code.cast_unsigned()))
}

/// Where the user's Pictures, Documents or Desktop is.
pub fn known_folder(name: &str) -> Option<std::path::PathBuf> {
    use std::ptr::null_mut;

    use windows_sys::Win32::Foundation::MAX_PATH;
    use windows_sys::Win32::UI::Shell::{
        CSIDL_DESKTOPDIRECTORY, CSIDL_MYPICTURES, CSIDL_PERSONAL, SHGetFolderPathW,
    };
    let id = match name {
        "Pictures" => CSIDL_MYPICTURES,
        "Documents" => CSIDL_PERSONAL,
        "Desktop" => CSIDL_DESKTOPDIRECTORY,
        _ => return None,
    };
    let mut path = [0; MAX_PATH as usize];
    // SAFETY: it writes at most MAX_PATH units, and null means this user.
    let result = unsafe { SHGetFolderPathW(null_mut(), id as i32, null_mut(), 0, path.as_mut_ptr()) };
    String::from_utf16(path.split(|unit| *unit == 0).next()?).ok().filter(|_| result == 0).map(Into::into)
}

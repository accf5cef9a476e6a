//! Windows: the shell, and toasts.

use std::{io, ptr};

use tauri_winrt_notification::{Duration, Toast};
use windows_sys::Win32::UI::Shell::ShellExecuteW;
use windows_sys::Win32::UI::WindowsAndMessaging::SW_SHOWNORMAL;

use super::not_shown;
use crate::win32::wide;

/// Windows shows toasts only of an app that it knows by such an id.
const APP_ID: &str = "Safelight";

#[expect(unsafe_code, reason = "calls the Windows API")]
pub fn open_browser(url: &str) -> io::Result<()> {
    let (verb, url, none) = (wide("open"), wide(url), ptr::null());
    // SAFETY: both texts end with a NUL, and null is allowed for the rest.
    let result =
        unsafe { ShellExecuteW(ptr::null_mut(), verb.as_ptr(), url.as_ptr(), none, none, SW_SHOWNORMAL) };
    // Smaller numbers are errors.
    if result.addr() > 32 { Ok(()) } else { Err(io::Error::last_os_error()) }
}

pub async fn notify(title: &str, text: &str, is_urgent: bool) -> Result<(), String> {
    let (title, text) = (title.to_owned(), text.to_owned());
    let show = move || {
        let app = windows_registry::CURRENT_USER.create(format!(r"Software\Classes\AppUserModelId\{APP_ID}"));
        app.and_then(|app| app.set_string("DisplayName", "Safelight")).map_err(not_shown)?;
        let duration = if is_urgent { Duration::Long } else { Duration::Short };
        Toast::new(APP_ID).title(&title).text1(&text).duration(duration).show().map_err(not_shown)
    };
    tokio::task::spawn_blocking(show).await.map_err(not_shown)?
}

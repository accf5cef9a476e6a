//! The desktop: notifications and the browser.

#[cfg_attr(target_os = "linux", path = "linux.rs")]
#[cfg_attr(target_os = "macos", path = "macos.rs")]
#[cfg_attr(windows, path = "windows.rs")]
mod sys;

use std::io;

/// Opens `url` in the user's browser, without waiting for it.
pub fn open_browser(url: &str) -> io::Result<()> {
    sys::open_browser(url)
}

/// Shows a notification. The error is a sentence for people.
pub async fn notify(title: &str, text: &str, is_urgent: bool) -> Result<(), String> {
    sys::notify(title, text, is_urgent).await
}

/// Whether this program was started as an app, from Finder or the Dock.
pub fn is_opened_as_app() -> bool {
    #[cfg(target_os = "macos")]
    return rustix::process::getppid().is_some_and(|parent| parent.is_init());
    #[cfg(not(target_os = "macos"))]
    return false;
}

fn not_shown(why: impl std::fmt::Display) -> String {
    format!("Safelight cannot show notifications on this computer: {why}")
}

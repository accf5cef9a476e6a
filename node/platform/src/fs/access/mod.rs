//! What the system refuses, in words that help: who may not do what, and what to try.

#[cfg_attr(unix, path = "unix.rs")]
#[cfg_attr(windows, path = "windows.rs")]
mod users;

use std::io;
use std::io::ErrorKind;

pub use self::users::{account, account_named, give, hand_over, other_owner, owner, owner_of, user};
use super::sys;

/// A user and a group, by their numbers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Account {
    pub user: u32,
    pub group: u32,
}

/// Whether the system asks the owner before a program may list her Desktop, Documents or Downloads.
pub const GUARDS_HOME_FOLDERS: bool = cfg!(target_os = "macos");

/// Whether the privacy settings of a Mac have refused something.
pub fn is_closed_for_privacy(error: &io::Error) -> bool {
    sys::is_closed_for_privacy(error)
}

/// Why a photographer's file or folder was not read, and what to do.
pub fn explain_unreadable(error: &io::Error) -> String {
    match error.kind() {
        _ if is_closed_for_privacy(error) => {
            "The privacy settings of this Mac keep Safelight from reading it. Allow it in System \
             Settings, Privacy & Security, under Files and Folders or Full Disk Access, then try again"
                .to_owned()
        }
        _ if sys::is_held(error) => "Another program has it open. Close it there, then try again".to_owned(),
        ErrorKind::PermissionDenied => format!(
            "Permission denied: Safelight runs as user {}, who may not read it. Give that user permission to \
             read it, or copy it to another folder, then try again",
            user()
        ),
        // macOS gives EDEADLK to a login item that reads a file, or lists a folder, that would have to be downloaded.
        ErrorKind::Deadlock => {
            "It is stored only in the cloud. Download it, or set it to stay on this computer, then try again"
                .to_owned()
        }
        ErrorKind::NotFound => "No such file or folder; is its card or drive still there?".to_owned(),
        _ if sys::is_fault_of_medium(error) => {
            format!(
                "{error}: the card, its reader or the cable is faulty. Try another reader, then import again"
            )
        }
        _ => error.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_refusal_says_who_and_what_to_do() {
        let denied = explain_unreadable(&ErrorKind::PermissionDenied.into());
        assert!(denied.contains(&user()) && denied.contains("Give that user permission"), "{denied}");
        assert!(explain_unreadable(&ErrorKind::Deadlock.into()).contains("only in the cloud"));
        // ERROR_CRC and EIO.
        let broken = explain_unreadable(&io::Error::from_raw_os_error(if cfg!(windows) { 23 } else { 5 }));
        assert!(broken.contains("another reader"), "{broken}");
    }
}

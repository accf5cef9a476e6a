//! Standard input, for secrets and questions.

#[cfg_attr(unix, path = "unix.rs")]
#[cfg_attr(windows, path = "windows.rs")]
mod sys;

pub use self::sys::{HiddenInput, discard_input, unbuffered_stdin};
#[cfg(windows)]
pub(crate) use self::sys::{allow_escapes, keep_to_itself, leave};

/// Ctrl-C, as it is read during [`HiddenInput`].
pub const INTERRUPT: u8 = 3;

//! The child process that parses photos: this program, started with one argument.

use safelight_media::Examiner;
use safelight_platform::process::own_program;

/// The argument that makes this program that child.
pub const CHILD: &str = "--examine-photos";

pub fn examiner() -> Examiner {
    Examiner::new(own_program(), vec![CHILD.into()])
}

//! The variables by which a container is set up.

use std::env;
use std::ffi::OsString;

/// The image sets it.
const MARK: &str = "SAFELIGHT_CONTAINER";

pub const CODE: &str = "SAFELIGHT_CODE";

pub const NAME: &str = "SAFELIGHT_NAME";

pub const PLACE: &str = "SAFELIGHT_PLACE";

/// Variable with the address of the set-up pages, for a container without a code. The image sets it.
pub const SETUP: &str = "SAFELIGHT_SETUP";

/// More drives have more behind it: `SAFELIGHT_DRIVE_2`.
pub const DRIVE: &str = "SAFELIGHT_DRIVE";

/// Whether this program runs in a container that was made from the image.
pub fn is_container() -> bool {
    env::var_os(MARK).is_some_and(|mark| !mark.is_empty() && mark != "0")
}

/// The variables that are not empty, sorted by name.
pub fn non_empty_variables(variables: impl Iterator<Item = (OsString, OsString)>) -> Vec<(String, String)> {
    let text = |(name, value): (OsString, OsString)| {
        let value = value.to_string_lossy().trim().to_owned();
        name.into_string().ok().filter(|_| !value.is_empty()).map(|name| (name, value))
    };
    let mut variables: Vec<_> = variables.filter_map(text).collect();
    variables.sort();
    variables
}

/// The drives that `variables` name, as they are written there.
pub fn drives(variables: impl Iterator<Item = (OsString, OsString)>) -> Vec<String> {
    non_empty_variables(variables)
        .into_iter()
        .filter(|(name, _)| is_drive(name))
        .map(|(_, value)| value)
        .collect()
}

/// Whether a variable of this name tells of a drive.
pub fn is_drive(name: &str) -> bool {
    name.strip_prefix(DRIVE).is_some_and(|more| more.is_empty() || more.starts_with('_'))
}

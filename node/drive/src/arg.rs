//! A volume as it is typed: `PATH[,media=ssd][,capacity=4TB][,site=S][,drive=NAME]`.

use std::path::PathBuf;
use std::str::FromStr;

use safelight_common::units::understood::Interpretation;
use safelight_platform::device::DriveName;
use safelight_platform::path::as_typed;
use safelight_proto::vocabulary::{Media, Site, UnknownWord};

/// A parsed volume argument.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct VolumeArg {
    /// The volume's directory.
    pub path: PathBuf,
    /// The medium, if given.
    pub media: Option<Media>,
    /// The capacity limit in bytes, if given.
    pub capacity: Option<u64>,
    /// The site of the drive while it travels unmounted, if given.
    pub site: Option<Site>,
    /// The name of the underlying drive, if given; `Some(None)` removes the name.
    pub drive: Option<Option<DriveName>>,
}

impl VolumeArg {
    /// Describes the parsed capacity limit, if there is one.
    pub fn limit(&self) -> Option<String> {
        Some(
            Interpretation::size(self.capacity?)
                .after(&format!("In {}, Safelight may use", self.path.display())),
        )
    }
}

/// Error from parsing a [`VolumeArg`].
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum VolumeArgError {
    /// No path.
    #[error("a drive is named by its folder: PATH[,media=ssd][,capacity=4TB][,site=S][,drive=NAME]")]
    NoPath,
    /// A part that is none of ours.
    #[error(
        "'{0}' is not a drive option. Write media=, capacity=, site= or drive=. A comma in a path must be \
         written twice"
    )]
    UnknownPart(String),
    /// Something was said twice.
    #[error("'{0}' is given twice")]
    Twice(&'static str),
    /// No medium.
    #[error(transparent)]
    Media(#[from] UnknownWord),
    /// No size.
    #[error(transparent)]
    Capacity(#[from] NotASize),
    /// No site.
    #[error("'{0}' cannot be the name of a place. It must have 1 to 64 bytes and no control characters")]
    Site(String),
    /// No name of a drive.
    #[error("'{0}' cannot be the name of a drive. It must have up to 64 bytes and no control characters")]
    Drive(String),
}

/// Error from [`parse_size`].
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error(
    "'{0}' is not a valid size. Write a number with KB, MB, GB, TB or KiB, MiB, GiB, TiB, such as 4TB or 1.5TB"
)]
pub struct NotASize(pub String);

/// Writes a folder so that it is read back as a drive's path: a comma is doubled.
pub fn escape_path(path: &str) -> String {
    path.replace(',', ",,")
}

/// Splits a drive at its first single comma, into its path and its options.
fn split_path(text: &str) -> (String, Option<&str>) {
    let mut path = String::new();
    let mut rest = text;
    while let Some((before, after)) = rest.split_once(',') {
        path += before;
        let Some(after) = after.strip_prefix(',') else { return (path, Some(after)) };
        path.push(',');
        rest = after;
    }
    (path + rest, None)
}

impl FromStr for VolumeArg {
    type Err = VolumeArgError;

    fn from_str(text: &str) -> Result<Self, VolumeArgError> {
        let (path, options) = split_path(text);
        if path.trim().is_empty() {
            return Err(VolumeArgError::NoPath);
        }
        let path = as_typed(path.trim_start().into());
        let mut arg = Self { path, media: None, capacity: None, site: None, drive: None };
        for part in options.into_iter().flat_map(|options| options.split(',')) {
            let (key, value) =
                part.split_once('=').ok_or_else(|| VolumeArgError::UnknownPart(part.to_owned()))?;
            match key.trim() {
                "media" => once("media", &mut arg.media, value.trim().parse()?)?,
                "capacity" => once("capacity", &mut arg.capacity, parse_size(value)?)?,
                "site" => {
                    let site = Site::new(value).ok_or_else(|| VolumeArgError::Site(value.to_owned()))?;
                    once("site", &mut arg.site, site)?;
                }
                "drive" => {
                    let name = DriveName::new(value);
                    if name.is_none() && !value.trim().is_empty() {
                        return Err(VolumeArgError::Drive(value.to_owned()));
                    }
                    once("drive", &mut arg.drive, name)?;
                }
                _ => return Err(VolumeArgError::UnknownPart(part.to_owned())),
            }
        }
        Ok(arg)
    }
}

/// Parses a size of at least one byte, such as `4TB`, `1.5 TiB` or `1000000`. Ignores case; `B` is optional.
pub fn parse_size(text: &str) -> Result<u64, NotASize> {
    let error = || NotASize(text.trim().to_owned());
    let lower = text.trim().to_ascii_lowercase();
    let unit_at = lower.find(|c: char| !c.is_ascii_digit() && c != '.').unwrap_or(lower.len());
    let (number, unit) = lower.split_at(unit_at);
    let unit = unit.trim();
    let factor: u64 = match unit.strip_suffix('b').unwrap_or(unit) {
        "" => 1,
        "k" => 1_000,
        "m" => 1_000_000,
        "g" => 1_000_000_000,
        "t" => 1_000_000_000_000,
        "ki" => 1 << 10,
        "mi" => 1 << 20,
        "gi" => 1 << 30,
        "ti" => 1 << 40,
        _ => return Err(error()),
    };
    let (whole, fraction) = number.split_once('.').unwrap_or((number, ""));
    if whole.is_empty() || fraction.len() > 6 || !fraction.bytes().all(|b| b.is_ascii_digit()) {
        return Err(error());
    }
    let whole = whole.parse::<u64>().ok().and_then(|n| n.checked_mul(factor)).ok_or_else(error)?;
    let part = match fraction {
        "" => 0,
        digits => {
            digits.parse::<u128>().map_err(|_| error())? * u128::from(factor)
                / 10_u128.pow(digits.len() as u32)
        }
    };
    // A fraction of a unit is below 2^40.
    whole.checked_add(part as u64).filter(|bytes| *bytes > 0).ok_or_else(error)
}

/// Parses room for photos. A small number without a unit is refused, since nobody means bytes by it.
pub fn parse_capacity(text: &str) -> Result<u64, String> {
    match text.trim().parse::<f64>() {
        Ok(number @ 0.1..100_000.0) => Err(format!("{number} needs a unit. Write {number}GB or {number}TB")),
        _ => parse_size(text).map_err(|error| error.to_string()),
    }
}

fn once<T>(name: &'static str, slot: &mut Option<T>, value: T) -> Result<(), VolumeArgError> {
    match slot.replace(value) {
        None => Ok(()),
        Some(_) => Err(VolumeArgError::Twice(name)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn volumes_as_people_type_them() {
        let arg: VolumeArg = "/mnt/raid,media=ssd,capacity=4TB,site=Bank box".parse().unwrap();
        assert_eq!(arg.path, PathBuf::from("/mnt/raid"));
        assert_eq!((arg.media, arg.capacity), (Some(Media::Ssd), Some(4_000_000_000_000)));
        assert_eq!(arg.site, Site::new("bank box"));
        let plain: VolumeArg = "photos".parse().unwrap();
        assert_eq!((plain.media, plain.capacity, plain.site, plain.drive), (None, None, None, None));
        let named: VolumeArg = "/a,drive=Red  box".parse().unwrap();
        assert_eq!(named.drive, Some(DriveName::new("red box")));
        assert_eq!("/a,drive=".parse::<VolumeArg>().unwrap().drive, Some(None));
        for bad in [
            "",
            ",media=ssd",
            "/a,media=floppy",
            "/a,capacity=much",
            "/a,ssd",
            "/a,x=1",
            "/a,media=ssd,media=hdd",
            "/a,site=",
            "/a,drive=a\u{7}",
            "/a,drive=,drive=b",
        ] {
            assert!(bad.parse::<VolumeArg>().is_err(), "{bad}");
        }
    }

    #[test]
    fn sizes() {
        for (text, bytes) in [
            ("1", 1),
            ("500 MB", 500_000_000),
            ("4tb", 4_000_000_000_000),
            ("1.5TB", 1_500_000_000_000),
            ("0.5GiB", 1 << 29),
            ("2KiB", 2048),
            ("3k", 3000),
            ("16TiB", 16 << 40),
        ] {
            assert_eq!(parse_size(text), Ok(bytes), "{text}");
        }
        for bad in [
            "",
            "0",
            "-1",
            "1.2.3",
            "1XB",
            ".5GB",
            "99999999999999999999",
            "20000000TiB",
            "1e9",
            "0.0000001TB",
        ] {
            assert!(parse_size(bad).is_err(), "{bad}");
        }
    }
}

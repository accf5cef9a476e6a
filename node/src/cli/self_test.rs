//! `doctor --self-test`: whether this computer and its drives do what Safelight relies on. It needs no library.

use std::path::{Path, PathBuf};
use std::{env, fs, io};

use safelight_commands::doctor::document::Severity;
use safelight_commands::overview::volumes::VolumeState;
use safelight_commands::volumes::{Volumes, VolumesDoc};
use safelight_common::screen::tell;
use safelight_common::units::plain;
use safelight_common::{Failure, Outcome};
use safelight_library::media::examiner;
use safelight_media::Want;
use safelight_platform::contract::{self, Check};
use safelight_platform::fs::file;
use safelight_platform::path::existing;
use safelight_store::Store;
use safelight_store::home::Home;
use serde::{Deserialize, Serialize};

use super::args::GlobalArgs;
use super::client::read;
use super::output::Shown;

/// The header of a JPEG of 32 by 16 pixels.
const PICTURE: &[u8] =
    b"\xff\xd8\xff\xc0\0\x0b\x08\0\x10\0\x20\x01\x01\x11\0\xff\xda\0\x08\x01\x01\0\0\x3f\0\xff\xd9";

#[derive(Serialize, Deserialize)]
struct SelfTestDoc {
    checks: Vec<CheckDoc>,
}

#[derive(Serialize, Deserialize)]
struct CheckDoc {
    /// Null for the computer itself.
    folder: Option<String>,
    code: String,
    promise: String,
    severity: Severity,
    /// What follows from it, or what went wrong.
    detail: Option<String>,
}

pub fn self_test(folders: Vec<PathBuf>, global: &GlobalArgs) -> Result<Shown, Failure> {
    let folders = if folders.is_empty() { own_folders(global)? } else { folders };
    let pictures = Check::new("pictures", "photos are examined in a limited process", examines());
    let mut checks: Vec<_> =
        contract::of_computer().into_iter().chain([pictures]).map(|check| describe(None, check)).collect();
    for folder in &folders {
        tell(&format!("Checking {}", plain(&folder.display().to_string())));
        let unusable =
            |error| vec![Check::new("folder", "the folder is there and can be written to", Err(error))];
        let found = contract::of_drive(folder).unwrap_or_else(unusable);
        checks.extend(found.into_iter().map(|check| describe(Some(folder), check)));
    }
    let is_well = checks.iter().all(|check| check.severity != Severity::Problem);
    Ok(Shown::new(Outcome::judged(is_well, SelfTestDoc { checks }).encode(), page))
}

/// The data folder, or where it will be, and this computer's drives.
fn own_folders(global: &GlobalArgs) -> Result<Vec<PathBuf>, Failure> {
    let dir = global.home()?;
    let drives: Vec<PathBuf> = match Home::open(&dir) {
        Ok(home) if home.is_locked()? => {
            let VolumesDoc { volumes, .. } = read(global.perform(Volumes {}.into())?)?;
            let in_use = volumes
                .into_iter()
                .filter(|volume| ![VolumeState::Lost, VolumeState::Retired].contains(&volume.state));
            in_use.filter_map(|volume| volume.path).map(PathBuf::from).collect()
        }
        Ok(home) => Store::open(&home.database())?.volumes()?.into_values().collect(),
        Err(_) => Vec::new(),
    };
    Ok([existing(&dir).to_owned()].into_iter().chain(drives).collect())
}

fn examines() -> io::Result<contract::Outcome> {
    let path = env::temp_dir().join(format!("safelight-self-test-{}.jpg", std::process::id()));
    file::create_private(&path).and_then(|_| fs::write(&path, PICTURE))?;
    let mut examiner = examiner();
    examiner.begin(&path, Want::Facts);
    let pixels = examiner.finish().pixels;
    file::remove(&path)?;
    let failure = || io::Error::other("it gives no answer, so photos get neither dates nor thumbnails");
    (pixels == Some((32, 16))).then_some(contract::Outcome::Holds).ok_or_else(failure)
}

fn describe(folder: Option<&Path>, Check { code, promise, outcome }: Check) -> CheckDoc {
    let (severity, detail) = match outcome {
        contract::Outcome::Holds => (Severity::Fine, None),
        contract::Outcome::Limited(consequence) => (Severity::Note, Some(consequence.to_owned())),
        contract::Outcome::Fails(why) => (Severity::Problem, Some(why)),
    };
    let folder = folder.map(|folder| folder.display().to_string());
    CheckDoc { folder, code: code.to_owned(), promise: promise.to_owned(), severity, detail }
}

fn page(SelfTestDoc { checks }: &SelfTestDoc) -> String {
    let mut text = String::new();
    for checks in checks.chunk_by(|one, other| one.folder == other.folder) {
        text += &format!("{}\n", plain(checks[0].folder.as_deref().unwrap_or("This computer")));
        for CheckDoc { promise, severity, detail, .. } in checks {
            let detail = plain(detail.as_deref().unwrap_or_default());
            text += &match severity {
                Severity::Fine => format!("  yes     {promise}\n"),
                Severity::Note => format!("  partly  {promise}: {detail}\n"),
                Severity::Problem => format!("  NO      {promise}: {detail}\n"),
            };
        }
    }
    text + match checks.iter().any(|check| check.severity == Severity::Problem) {
        true => {
            "\nDo not rely on what says NO. This test has changed no photos.\nNext: use another drive or folder, and report these lines\n"
        }
        false => "\nSafelight can work here.\n",
    }
}

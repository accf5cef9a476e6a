//! A container's first start. Many a NAS has only a web screen, on which people fill in variables and start a container: so one
//! without a home joins a library by these. Where that cannot be, it stays up, says what to do and waits. If it ended, it would be
//! started again for ever.

use std::ffi::OsString;
use std::path::Path;
use std::time::Duration;
use std::{env, io};

use safelight_commands::join::Joining;
use safelight_common::container::{CODE, DRIVE, NAME, PLACE, SETUP, is_drive, non_empty_variables};
use safelight_common::notice::public;
use safelight_common::screen::tell;
use safelight_common::{Explain, Failure, NodeError, Notice, Reporter, Step, notice};
use safelight_engine::provision::make::NodePlan;
use safelight_platform::process::StopSignals;
use safelight_proto::vocabulary::Site;
use safelight_store::home::{Home, HomeError};
use safelight_web::setup::Setup;
use schemars::JsonSchema;
use serde::Serialize;
use tokio::time::sleep;

/// Between two looks whether somebody made a home by hand.
const LOOK: Duration = Duration::from_secs(3);
/// Looks between two attempts to reach a computer that did not answer.
const LOOKS: u32 = 20;

/// The home in `dir`, made first where there is none. Nothing when the container is stopped before.
pub async fn home(dir: &Path, patience: Duration) -> Result<Option<Home>, Failure> {
    let refused = |error: io::Error| Failure::caused(error, |reason| NodeError::System { reason });
    let mut signals = StopSignals::new().map_err(refused)?;
    if let Some(zone) = unknown_zone() {
        tell(&format!(
            "TZ={} is not a time zone, so this container uses UTC. Write one such as Europe/Berlin.",
            zone.display()
        ));
    }
    let mut told = String::new();
    loop {
        let trouble = match Home::open(dir) {
            Ok(home) => return Ok(Some(home)),
            Err(HomeError::HomeMissing { .. }) => tokio::select! {
                joined = join(dir, patience) => match joined {
                    Ok(()) => {
                        tell("This computer belongs to the library now.");
                        continue;
                    }
                    Err(failure) => failure,
                },
                () = signals.next() => return Ok(None),
            },
            Err(error) => error.into(),
        };
        let text = trouble.told();
        if told != text {
            tell(&text);
            tell(&format!(
                "This container is waiting, and changes nothing. To join a library, set its variables {CODE}, \
                 {NAME}, {PLACE} and {DRIVE}, and start it again."
            ));
            told = text;
        }
        if let Some(address) =
            env::var(SETUP).ok().filter(|address| !address.is_empty() && trouble.code == "missing")
        {
            tokio::select! {
                made = Setup::new(dir, false)?.remotely(&address) => match made {
                    Ok(()) => continue,
                    Err(failure) => tell(&failure.told()),
                },
                () = signals.next() => return Ok(None),
            }
        }
        // A code that was refused stays refused. A computer that is off may come back.
        let is_off = ["not-reached", "no-answer"].contains(&trouble.code.as_str());
        for look in 0.. {
            tokio::select! {
                () = sleep(LOOK) => {}
                () = signals.next() => return Ok(None),
            }
            if Home::open(dir).is_ok() || (is_off && look >= LOOKS) {
                break;
            }
        }
    }
}

/// Joins the library that the variables tell of.
async fn join(dir: &Path, patience: Duration) -> Result<(), Failure> {
    let (code, plan) = plan(env::vars_os())?;
    tell("Joining the library that the code is for.");
    plan.limits().for_each(|limit| tell(&limit));
    let (reporter, _reports) = Reporter::new(patience);
    let joining = Joining::begin(dir.to_owned(), plan, &code, &reporter).await?;
    if let Some(compare) = joining.knock(&reporter).await? {
        tell(&compare.told());
    }
    joining.finish(&reporter).await.map(drop)
}

/// The code and the node that `variables` tell of.
fn plan(variables: impl Iterator<Item = (OsString, OsString)>) -> Result<(String, NodePlan), Failure> {
    let variables = non_empty_variables(variables);
    let said = |wanted: &str| variables.iter().find(|(name, _)| name == wanted).map(|(_, value)| value);
    let missing: Vec<_> =
        [CODE, NAME, PLACE, DRIVE].into_iter().filter(|name| said(name).is_none()).collect();
    let (Some(code), Some(name), Some(place), Some(_)) = (said(CODE), said(NAME), said(PLACE), said(DRIVE))
    else {
        return Err(ContainerError::Missing { variables: missing.join(", ") }.into());
    };
    let site = Site::new(place).ok_or_else(|| ContainerError::NotAPlace { place: place.clone() })?;
    let drives = variables.iter().filter(|(name, _)| is_drive(name)).map(|(_, value)| value.clone());
    Ok((code.clone(), NodePlan::parse(name, &site, &drives.collect::<Vec<_>>())?))
}

/// `TZ`, where it names a zone that is not known here. A rule, such as `CET-1CEST`, has digits and needs no file.
fn unknown_zone() -> Option<OsString> {
    let zone = env::var_os("TZ").filter(|zone| !zone.is_empty())?;
    let text = zone.to_string_lossy();
    let is_known = text.contains(|c: char| c.is_ascii_digit())
        || Path::new("/usr/share/zoneinfo").join(text.trim_start_matches(':')).is_file();
    (!is_known).then_some(zone)
}

/// Why a container does not join.
#[derive(Debug, Clone, PartialEq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
enum ContainerError {
    #[error("this container does not belong to a library yet, and these settings are missing: {variables}")]
    Missing { variables: String },
    #[error(
        "{PLACE}: '{place}' cannot be the name of a place. It must have 1 to 64 bytes and no control characters"
    )]
    NotAPlace { place: String },
}

impl Explain for ContainerError {
    fn next(&self) -> Option<Notice> {
        Some(match self {
            Self::Missing { .. } => notice!(
                "create the code for {} on a studio computer with `{}`. Choose the other three yourself, such as \
                 {}=nas, {}=friend, {}=/volumes/drive",
                public(&CODE),
                Step::Invite.there(),
                public(&NAME),
                public(&PLACE),
                public(&DRIVE)
            ),
            Self::NotAPlace { .. } => "write one such as friend, or home".into(),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn planned(variables: &[(&str, &str)]) -> Result<(String, NodePlan), Failure> {
        plan(variables.iter().map(|(name, value)| (name.into(), value.into())))
    }

    #[test]
    fn variables_say_how_to_join() {
        let all = [
            (CODE, " SAFELIGHT-ABC\n"),
            (NAME, "nas"),
            (PLACE, "friend"),
            ("SAFELIGHT_DRIVE_2", "/volumes/b"),
            (DRIVE, "/volumes/a,media=nas,capacity=2TB"),
            ("SAFELIGHT_DRIVES", "/no"),
        ];
        let (code, plan) = planned(&all).expect("a plan");
        assert_eq!((code.as_str(), plan.name.as_str(), plan.site.name()), ("SAFELIGHT-ABC", "nas", "friend"));
        let paths: Vec<_> = plan.volumes.iter().map(|volume| volume.path.display().to_string()).collect();
        assert_eq!(paths, ["/volumes/a", "/volumes/b"]);
        assert_eq!(plan.volumes[0].capacity, Some(2_000_000_000_000));
    }

    #[test]
    fn what_is_missing_is_named() {
        let failure = planned(&[(CODE, ""), (NAME, "nas"), (DRIVE, "/volumes/a")]).expect_err("incomplete");
        assert!(failure.message.ends_with("SAFELIGHT_CODE, SAFELIGHT_PLACE"), "{failure}");
        assert!(failure.next.is_some_and(|next| next.contains("safelight invite")));
    }
}

//! The node that a command is for: its data folder, and the way to it while it runs.

use std::path::{Path, PathBuf};
use std::{env, io};

use safelight_commands::{Action, Command};
use safelight_common::{Failure, Outcome, RawPath, VolumeName};
use safelight_platform::path::as_typed;
use serde::de::DeserializeOwned;

use super::args::GlobalArgs;
use super::client::Client;
use super::output::Shown;
use super::progress::Display;
use super::shoots::ask_which;

impl GlobalArgs {
    /// The node's data folder: as told, else `.safelight` in the person's own folder.
    pub fn home(&self) -> Result<PathBuf, Failure> {
        match (&self.home, env::home_dir()) {
            (Some(home), _) => Ok(home.clone()),
            (None, Some(own)) if !own.as_os_str().is_empty() => Ok(own.join(".safelight")),
            _ => {
                Err(Failure::usage("this user has no home folder")
                    .next("name Safelight's folder: --home DIR"))
            }
        }
    }

    /// The node that runs on that folder.
    pub fn client(&self) -> Result<Client, Failure> {
        Client::find(&self.home()?, self.patience())
    }

    /// Has that node do something, and shows meanwhile how far it is. `page` writes the answer for people.
    pub fn ask<R>(&self, request: R, page: fn(&R::Document) -> String) -> Result<Shown, Failure>
    where
        R: Action<Document: DeserializeOwned + 'static>,
        Command: From<R>,
    {
        Ok(Shown::new(self.perform(request.into())?, page))
    }

    /// The same without the text. Where a name may mean several shoots, a person is asked which.
    pub fn perform(&self, mut command: Command) -> Result<Outcome, Failure> {
        let client = self.client()?;
        loop {
            let mut display = Display::new();
            let outcome = client.perform(command.clone(), |report| display.show(report));
            drop(display);
            match outcome {
                Err(failure) if failure.code == "which-shoot" && self.asks() => {
                    command = ask_which(&command, failure)?
                }
                outcome => return outcome,
            }
        }
    }
}

/// A drive as a person named it: by its folder or its id.
pub fn volume_name(text: String) -> Result<VolumeName, Failure> {
    Ok(VolumeName { path: absolute(Path::new(&text))?, text })
}

/// A drive as it was typed, with its path made absolute.
pub fn absolute_volume(text: &str) -> Result<String, Failure> {
    let (path, rest) =
        text.split_once(',').map_or((text, String::new()), |(path, rest)| (path, format!(",{rest}")));
    let path = absolute(Path::new(path.trim()))?;
    let text = path.as_path().to_str().map(|path| path.to_owned() + &rest);
    text.ok_or_else(|| {
        Failure::usage(format!("the path {} is not valid text", path.as_path().display()))
            .next("give the drive's id: safelight volumes")
    })
}

/// The node may stand in another folder, so it gets absolute paths; their bytes and links stay as they are.
pub fn absolute(path: &Path) -> Result<RawPath, Failure> {
    let absolute = std::path::absolute(as_typed(path.to_owned()));
    absolute.map(RawPath::from).map_err(|error: io::Error| {
        Failure::usage(format!("the path {} cannot be used: {error}", path.display()))
    })
}

//! `landing`: folders that phones fill over WebDAV. The work is done in [`crate::landing`].

use std::ffi::OsStr;
use std::sync::Arc;

use safelight_common::{Exit, Explain, Failure, Notice, Outcome, Reporter, Step, blocking, notice};
use safelight_engine::names::normal_name;
use safelight_engine::rights::studio_only;
use safelight_engine::settings::working_folder;
use safelight_library::Library;
use safelight_library::checkout::error::WorkingError;
use safelight_library::destination::names::tame_name;
use safelight_library::ingest::shoot_name;
use safelight_library::landing::folders::Folder;
use safelight_library::naming::template::Template;
use safelight_library::tally::FileTally;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::action::Action;
use crate::app::App;

/// Most landing folders of one node.
const MAX_LANDINGS: usize = 64;
/// Longest name of one.
const MAX_NAME_BYTES: usize = 64;

/// Makes a landing folder, or changes what becomes of its new files.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct LandingAdd {
    /// Its name below `/dav/drop/`.
    pub folder: String,
    /// The shoot that its files go to.
    pub shoot: String,
    /// A template for their names in the working folder; without it they get no copy there.
    #[serde(default)]
    pub naming: Option<String>,
}

impl Action for LandingAdd {
    type Document = LandingsDoc;

    async fn perform(self, app: &Arc<App>, reporter: &Reporter) -> Result<Outcome<LandingsDoc>, Failure> {
        studio_only(&app.engine, "receive photos")?;
        let name = normal_name(&self.folder);
        let is_plain = !name.starts_with('.') && !name.contains('/') && tame_name(OsStr::new(&name)) == *name;
        if !is_plain || !(1..=MAX_NAME_BYTES).contains(&name.len()) {
            return Err(LandingError::BadLandingName { folder: name }.into());
        }
        let naming = self.naming.filter(|text| !text.trim().is_empty()).map(Template::try_from).transpose();
        let naming = naming.map_err(|reason| LandingError::BadNaming { reason })?;
        if naming.is_some() && working_folder(&app.engine.store).is_none() {
            return Err(WorkingError::NoWorkingFolder.into());
        }
        naming.iter().for_each(|template| reporter.notice(template.explained()));
        let new = Folder { name, shoot: shoot_name(&self.shoot)?, naming };
        let add = |folders: &mut Vec<Folder>| {
            folders.retain(|folder| folder.name != new.name);
            if folders.len() >= MAX_LANDINGS {
                return Err(LandingError::TooManyLandings { most: MAX_LANDINGS }.into());
            }
            folders.push(new);
            folders.sort_by(|a, b| a.name.cmp(&b.name));
            Ok(())
        };
        app.library.landing.change_folders(add).await?;
        list(&app.library).await
    }
}

/// Lists the landing folders.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct LandingList {}

impl Action for LandingList {
    type Document = LandingsDoc;
    const MEMBERS_ONLY: bool = false;

    async fn perform(self, app: &Arc<App>, _reporter: &Reporter) -> Result<Outcome<LandingsDoc>, Failure> {
        list(&app.library).await
    }
}

/// Removes a landing folder. What it has received goes into the library, or stays there.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct LandingRemove {
    /// Its name.
    pub folder: String,
}

impl Action for LandingRemove {
    type Document = LandingsDoc;
    const MEMBERS_ONLY: bool = false;

    async fn perform(self, app: &Arc<App>, _reporter: &Reporter) -> Result<Outcome<LandingsDoc>, Failure> {
        let folder = normal_name(&self.folder);
        let remove = |folders: &mut Vec<Folder>| {
            let at = folders.iter().position(|known| known.name == folder);
            folders.remove(at.ok_or(LandingError::NoLanding { folder })?);
            Ok(())
        };
        app.library.landing.change_folders(remove).await?;
        list(&app.library).await
    }
}

/// Landing folders go with their shoot when it is renamed or merged.
pub async fn follow(library: &Library, shoot: &str, into: &str) -> Result<(), Failure> {
    let (shoot, into) = (normal_name(shoot), into.to_owned());
    let change = move |folders: &mut Vec<Folder>| {
        for folder in folders.iter_mut().filter(|folder| folder.shoot == shoot) {
            folder.shoot.clone_from(&into);
        }
        Ok(())
    };
    library.landing.change_folders(change).await
}

async fn list(library: &Library) -> Result<Outcome<LandingsDoc>, Failure> {
    let landing = Arc::clone(&library.landing);
    let tally = blocking(move || landing.tally()).await?;
    let document =
        |Folder { name, shoot, naming }| LandingDoc { folder: name, shoot, naming: naming.map(String::from) };
    Ok(Outcome::done(LandingsDoc {
        landings: library.landing.folders().into_iter().map(document).collect(),
        waiting_files: library.landing.waiting(|_| true),
        trouble: library.landing.trouble(),
        tally,
    }))
}

/// `landing`: all landing folders, as they are now.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct LandingsDoc {
    /// The folders, by name.
    pub landings: Vec<LandingDoc>,
    /// Files from phones and browsers that are received, and not taken in yet.
    pub waiting_files: u64,
    /// What keeps files from the library; null when nothing does.
    pub trouble: Option<Notice>,
    /// The files that the folders list.
    #[serde(default)]
    pub tally: FileTally,
}

/// One landing folder.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct LandingDoc {
    /// Its name below `/dav/drop/`.
    pub folder: String,
    /// The shoot that its files go to.
    pub shoot: String,
    /// The template for their names in the working folder; null where they get no copy there.
    pub naming: Option<String>,
}

/// Why a landing folder is not made or found.
#[derive(Debug, Clone, PartialEq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
pub enum LandingError {
    #[error("a landing folder cannot be called '{folder}'")]
    BadLandingName { folder: String },
    #[error("files cannot be named by this template: {reason}")]
    BadNaming { reason: String },
    #[error("there is no landing folder '{folder}'")]
    NoLanding { folder: String },
    #[error("a computer can have up to {most} landing folders")]
    TooManyLandings { most: usize },
}

impl Explain for LandingError {
    fn next(&self) -> Option<Notice> {
        Some(match self {
            Self::BadLandingName { .. } => {
                "choose a short name of letters, digits and hyphens, such as anna-phone".into()
            }
            Self::BadNaming { .. } => notice!("`{}` explains templates", Step::NamingHelp),
            Self::NoLanding { .. } => {
                notice!("`{}` lists the folders. To create one: {}", Step::Landing, Step::AddLanding)
            }
            Self::TooManyLandings { .. } => notice!("remove one first: {}", Step::RemoveLanding),
        })
    }

    fn exit(&self) -> Exit {
        match self {
            Self::BadLandingName { .. } | Self::BadNaming { .. } => Exit::Usage,
            _ => Exit::Failed,
        }
    }
}

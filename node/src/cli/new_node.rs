//! Who and where a new node is: for `init`, `join` and `recover`. What is left out is asked for where there is somebody to ask.

use clap::{Args, ValueHint};
use safelight_common::Failure;
use safelight_common::screen::tell;
use safelight_engine::provision::make::NodePlan;
use safelight_proto::vocabulary::Site;

use super::args::GlobalArgs;
use super::question::ask_for;
use super::values;

/// Who and where a new node is.
#[derive(Debug, Clone, Default, Args)]
pub struct NewNodeArgs {
    /// What to call this computer
    #[arg(long, value_parser = values::name)]
    name: Option<String>,
    /// The building that it is in, such as studio, home, friend or a cloud region
    #[arg(long, visible_alias = "place", value_parser = values::site)]
    site: Option<Site>,
    /// A folder for the backup; repeat the option for several drives
    #[arg(
        long = "volume",
        visible_alias = "drive",
        value_hint = ValueHint::DirPath,
        value_name = "PATH[,media=ssd][,capacity=4TB][,site=S][,drive=NAME]"
    )]
    pub(super) volumes: Vec<String>,
}

impl NewNodeArgs {
    /// The options that were left out.
    pub fn missing(&self) -> Vec<&'static str> {
        let options = [
            (self.name.is_none(), "--name NAME"),
            (self.site.is_none(), "--site PLACE"),
            (self.volumes.is_empty(), "--volume FOLDER"),
        ];
        options.into_iter().filter_map(|(missing, option)| missing.then_some(option)).collect()
    }

    /// Asks for the name and the place, where they were left out.
    pub fn ask_who(&mut self) -> Result<(), Failure> {
        if self.name.is_none() {
            let name = ask_for("What do you want to call this computer?", host().as_deref(), values::name)?;
            self.name = Some(name);
        }
        if self.site.is_none() {
            let site = ask_for(
                "Where is it? For example studio, home, or a friend's name:",
                Some("studio"),
                values::site,
            )?;
            self.site = Some(site);
        }
        Ok(())
    }

    /// Names the drives, where they were left out.
    pub fn or_volumes(
        mut self,
        choose: impl FnOnce() -> Result<Vec<String>, Failure>,
    ) -> Result<Self, Failure> {
        if self.volumes.is_empty() {
            self.volumes = choose()?;
        }
        Ok(self)
    }

    /// What was said, and what people answer where something was not.
    pub fn plan(mut self, global: &GlobalArgs) -> Result<NodePlan, Failure> {
        let missing = self.missing();
        if !missing.is_empty() && !global.asks() {
            return Err(Failure::usage(format!(
                "these options are also needed: {}; nothing was created",
                missing.join(" ")
            ))
            .next("safelight --help"));
        }
        self.ask_who()?;
        let Self { name, site, volumes } = self.or_volumes(|| Ok(vec![ask_folder()?]))?;
        let (Some(name), Some(site)) = (name, site) else {
            let message = "the name or the place of this computer is missing; nothing was created";
            return Err(Failure::usage(message));
        };
        NodePlan::parse(&name, &site, &volumes).inspect(|plan| plan.limits().for_each(|limit| tell(&limit)))
    }
}

fn ask_folder() -> Result<String, Failure> {
    ask_for("Which folder should hold the backup? A separate drive is best:", None, |typed| {
        if typed.is_empty() { Err("A folder is needed".into()) } else { values::folder(typed) }
    })
}

/// What the system calls this computer, if that is a name.
fn host() -> Option<String> {
    values::name(&safelight_platform::host::name()).ok()
}

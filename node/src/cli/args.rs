//! Every command there is, and the flags that all of them take.

#[cfg(test)]
mod tests;

use std::path::PathBuf;
use std::time::Duration;

use clap::{ArgAction, Args, Parser, Subcommand, ValueHint};
use safelight_common::Failure;

use super::output::Shown;
use super::{
    bucket, config, demo, doctor, drill, eject, files, find, guests, history, inbox, ingest, init, invite,
    invite_answer, join, kit, landing, links, lost, manual, naming, nodes, notify, open, people,
    phrase_check, plan, previews, recover, rekey, remove, restore, retire, rule, run, salvage, service,
    setup, shoot, shoots, status, support_bundle, takeover, thin, trash, tray, values, verify, volume,
    volumes, watch, working,
};

/// Backs up a photographer's work, so that it survives the loss of any one place.
#[derive(Debug, Parser)]
#[command(name = "safelight", version, propagate_version = true, max_term_width = 100)]
#[command(subcommand_required = true, arg_required_else_help = true, after_help = AFTER_HELP)]
pub struct Cli {
    /// What every command takes.
    #[command(flatten)]
    pub global: GlobalArgs,
    /// The command.
    #[command(subcommand)]
    pub verb: Verb,
}

const AFTER_HELP: &str = "\
Start here:
  safelight demo                              see a studio burn down and every photo come back
  safelight open                              do all of this in your browser
  safelight setup                             set up this computer in the terminal
  safelight ingest /media/card --shoot Smith  import photos
  safelight status                            is everything safe?

Exit codes:
  0  done        1  failed        2  not understood
  3  done, but something needs your attention
  4  `run` stopped: another computer runs with the same key";

/// Flags of every command.
#[derive(Debug, Clone, Args)]
#[command(next_help_heading = "Everywhere")]
pub struct GlobalArgs {
    /// Safelight's data folder on this computer [default: ~/.safelight]
    #[arg(long, global = true, env = "SAFELIGHT_HOME", hide_env_values = true, value_name = "DIR", value_hint = ValueHint::DirPath)]
    pub home: Option<PathBuf>,
    /// Print one JSON document for scripts
    #[arg(long, global = true)]
    pub json: bool,
    /// How long to wait for offline computers [default: 60s; a recovery waits longer]
    #[arg(long, global = true, value_name = "TIME", value_parser = values::duration)]
    pub timeout: Option<Duration>,
    /// Show more detail; give it twice for everything
    #[arg(short, long, global = true, action = ArgAction::Count)]
    pub verbose: u8,
}

impl GlobalArgs {
    pub fn patience(&self) -> Duration {
        self.timeout.unwrap_or(safelight_common::DEFAULT_TIMEOUT)
    }
}

/// The commands.
#[derive(Debug, Subcommand)]
pub enum Verb {
    /// Simulate three places on this computer, destroy one, and recover every photo
    Demo(demo::DemoArgs),
    /// Open Safelight in your browser, or set it up there
    Open(open::OpenArgs),
    /// Set up this computer by answering questions in the terminal
    Setup(setup::SetupArgs),
    /// Create a new library on this computer
    Init(init::InitArgs),
    /// Run Safelight on this computer, until Ctrl-C
    Run(run::RunArgs),
    /// Start Safelight automatically on this computer
    #[command(subcommand)]
    Service(service::ServiceVerb),
    /// Keep Safelight running, with an icon that shows whether all is safe; Windows and macOS start this at login
    #[command(hide = true)]
    Tray(tray::TrayArgs),
    /// Create a code that adds another computer to the library
    Invite(invite::InviteArgs),
    /// Approve or refuse a new studio
    InviteAnswer(invite_answer::AnswerArgs),
    /// Add this computer to a library, with an invite code
    Join(join::JoinArgs),
    /// Print the id that this computer will join with, for `invite --expect`
    JoiningId,
    /// Import photos from cards, folders and files
    Ingest(ingest::IngestArgs),
    /// Eject memory cards
    Eject(eject::EjectArgs),
    /// Show whether everything is safe, and what to do
    Status(status::StatusArgs),
    /// Back up folders or import memory cards automatically
    #[command(subcommand)]
    Watch(watch::WatchVerb),
    /// List, create or remove the folders that phones upload to
    Landing(landing::LandingArgs),
    /// Check the working folder, restore files to it, or free space
    Working(working::WorkingArgs),
    /// Show or change how files are named in the working folder
    Naming(naming::NamingArgs),
    /// List the shoots
    Shoots,
    /// Rename, merge or split shoots
    #[command(subcommand)]
    Shoot(shoot::ShootVerb),
    /// List the files of a shoot
    Files(files::FilesArgs),
    /// List the versions of an edited file
    Versions(files::VersionsArgs),
    /// List the folders that can be restored, and their snapshots
    History(history::HistoryArgs),
    /// Remove old versions, or see how much space that would free
    Thin(thin::ThinArgs),
    /// Find photos by name, date, camera or where they were taken
    Find(find::FindArgs),
    /// Write small JPEG previews of a shoot
    Previews(previews::PreviewsArgs),
    /// Create a link for a client to view and download photos
    Send(links::SendArgs),
    /// List the links for clients, or end one
    Links(links::LinksArgs),
    /// List the computers of the library, and how they are connected
    Nodes(nodes::NodesArgs),
    /// Diagnose connection problems
    Doctor(doctor::DoctorArgs),
    /// List the drives of the library
    #[command(visible_alias = "drives")]
    Volumes,
    /// Restore photos to a folder
    Restore(restore::RestoreArgs),
    /// Recover your library on a new computer, with the recovery phrase
    Recover(recover::RecoverArgs),
    /// Check everything on this computer's drives, and repair any damage
    Verify(verify::VerifyArgs),
    /// Test a restore without one of your places
    Drill(drill::DrillArgs),
    /// Move a shoot or some of its files to the trash
    Delete(trash::DeleteWithCopies),
    /// List deleted photos, and how long you can restore them
    Trash,
    /// Accept or refuse photos that were imported on vaults
    Inbox(inbox::InboxArgs),
    /// Restore photos from the trash
    Undelete(trash::DeleteArgs),
    /// Report a computer or a place as lost, so that repairs begin at once
    Lost(lost::LostArgs),
    /// Add, eject or retire a drive
    #[command(subcommand, visible_alias = "drive")]
    Volume(volume::VolumeVerb),
    /// Use a storage bucket at a cloud provider as a place
    #[command(subcommand)]
    Bucket(bucket::BucketVerb),
    /// Retire a computer, after moving its backup elsewhere
    Retire(retire::NodeArg),
    /// Remove a stolen computer, and block it permanently
    Remove(remove::RemoveArgs),
    /// Give this studio a new key, if somebody else may have a copy of its data folder
    Rekey(rekey::RekeyArgs),
    /// Take over the settings and folders of another studio
    Takeover(takeover::TakeoverArgs),
    /// List the people whose backups this computer keeps
    Guests(guests::GuestsArgs),
    /// End the client links and sign-ins of all studios, if somebody else may have a studio's data
    Lockout,
    /// Confirm that a computer has arrived at its place, or explain why it was at another
    Moved(retire::MovedArgs),
    /// Preview the effect of adding, retiring or losing drives
    #[command(subcommand)]
    Plan(plan::PlanVerb),
    /// Rescue photos directly from backup drives, without any other computer
    Salvage(salvage::SalvageArgs),
    /// Show or change how many copies your photos need
    #[command(subcommand)]
    Rule(rule::RuleVerb),
    /// Create a page to print, with the recovery phrase and instructions
    Kit(kit::KitArgs),
    /// Show or change this computer's settings
    Config(config::ConfigArgs),
    /// Choose who may sign in to the dashboard from other devices
    People(people::PeopleArgs),
    /// Check that you still have the sheet with your 24 words
    #[command(subcommand)]
    Phrase(phrase_check::PhraseVerb),
    /// Set up alerts by e-mail, on your phone or on this screen
    #[command(subcommand)]
    Notify(notify::NotifyVerb),
    /// Write a diagnostic file, without names of shoots or photos
    SupportBundle(support_bundle::BundleArgs),
    /// Print a script that completes commands and shoot names in your shell
    Completions(manual::CompletionsArgs),
    /// Print the manual page
    Man,
}

impl Verb {
    /// Does what was asked.
    pub fn perform(self, global: &GlobalArgs) -> Result<Shown, Failure> {
        match self {
            Self::Demo(args) => demo::demo(args, global),
            Self::Open(args) => open::open(&args, global),
            Self::People(args) => people::people(args, global),
            Self::Setup(args) => setup::setup(args, global),
            Self::Init(args) => init::init(args, global),
            Self::Run(args) => run::run(&args, global),
            Self::Service(verb) => service::service(verb, global),
            Self::Tray(args) => tray::tray(&args, global),
            Self::Invite(args) => invite::invite(args, global),
            Self::InviteAnswer(args) => invite_answer::answer(args, global),
            Self::Join(args) => join::join(args, global),
            Self::JoiningId => join::joining_id(global),
            Self::Ingest(args) => ingest::ingest(args, global),
            Self::Status(args) => status::status(args, global),
            Self::Watch(verb) => watch::watch(verb, global),
            Self::Landing(args) => landing::landing(args, global),
            Self::Shoots => shoots::shoots(global),
            Self::Files(args) => files::files(args, global),
            Self::Versions(args) => files::versions(args, global),
            Self::History(args) => history::history(args, global),
            Self::Takeover(args) => takeover::takeover(args, global),
            Self::Guests(args) => guests::guests(args, global),
            Self::Lockout => takeover::lockout(global),
            Self::Find(args) => find::find(args, global),
            Self::Previews(args) => previews::previews(args, global),
            Self::Send(args) => links::send(args, global),
            Self::Links(args) => links::links(args, global),
            Self::Shoot(verb) => shoot::shoot(verb, global),
            Self::Working(args) => working::working(args, global),
            Self::Naming(args) => naming::naming(args, global),
            Self::Eject(args) => eject::eject(args),
            Self::Nodes(args) => nodes::nodes(args, global),
            Self::Doctor(args) => doctor::doctor(args, global),
            Self::Volumes => volumes::volumes(global),
            Self::Restore(args) => restore::restore(args, global),
            Self::Recover(args) => recover::recover(args, global),
            Self::Verify(args) => verify::verify(args, global),
            Self::Drill(args) => args.drill(global),
            Self::Delete(args) => trash::delete(args, global),
            Self::Thin(args) => thin::thin(args, global),
            Self::Trash => trash::trash(global),
            Self::Inbox(args) => args.inbox(global),
            Self::Undelete(args) => trash::undelete(args, global),
            Self::Lost(args) => lost::lost(args, global),
            Self::Bucket(verb) => bucket::bucket(verb, global),
            Self::Volume(verb) => volume::volume(verb, global),
            Self::Retire(args) => retire::retire(args, global),
            Self::Remove(args) => remove::remove(args, global),
            Self::Rekey(args) => rekey::rekey(&args, global),
            Self::Moved(args) => retire::moved(args, global),
            Self::Plan(verb) => plan::plan(verb, global),
            Self::Salvage(args) => salvage::salvage(args, global),
            Self::Rule(verb) => rule::rule(verb, global),
            Self::Kit(args) => kit::kit(args, global),
            Self::Config(args) => config::config(args, global),
            Self::Phrase(verb) => phrase_check::phrase(verb, global),
            Self::Notify(verb) => notify::notify(verb, global),
            Self::SupportBundle(args) => support_bundle::bundle(args, global),
            Self::Completions(args) => Ok(Shown::same(manual::completions(args.shell)?)),
            Self::Man => Ok(Shown::same(manual::page()?)),
        }
    }
}

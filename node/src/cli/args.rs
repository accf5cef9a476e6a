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

/// Keeps a photographer's work safe: every shoot survives the loss of any single place, and you can prove it.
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
  safelight setup                             set this computer up: it asks what it needs
  safelight ingest /media/card --shoot Smith  take photos in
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
    /// How long to wait for computers that do not answer [default: 60s; a recovery outlasts outages]
    #[arg(long, global = true, value_name = "TIME", value_parser = values::duration)]
    pub timeout: Option<Duration>,
    /// Say more about what happens; twice for everything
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
    /// Watch it work: three places on this computer, the studio destroyed, every photo back
    Demo(demo::DemoArgs),
    /// Open the dashboard in your browser; on a new computer it sets Safelight up
    Open(open::OpenArgs),
    /// Set this computer up: asks what it needs, and has Safelight start by itself
    Setup(setup::SetupArgs),
    /// Create a new library on this computer
    Init(init::InitArgs),
    /// Run Safelight on this computer, until Ctrl-C
    Run(run::RunArgs),
    /// Have Safelight start by itself on this computer
    #[command(subcommand)]
    Service(service::ServiceVerb),
    /// Keep Safelight running, with an icon that shows whether all is safe; Windows and macOS start this at login
    #[command(hide = true)]
    Tray(tray::TrayArgs),
    /// Make a code that lets one more computer into the library
    Invite(invite::InviteArgs),
    /// Let in a new studio that waits for your answer, or refuse it
    InviteAnswer(invite_answer::AnswerArgs),
    /// Add this computer to the library that a code is for
    Join(join::JoinArgs),
    /// Print the id that this computer will join with, for `invite --expect`
    JoiningId,
    /// Take photos in from cards, folders and files
    Ingest(ingest::IngestArgs),
    /// Unmount memory cards, so that you can pull them out
    Eject(eject::EjectArgs),
    /// Is everything safe, and what is there to do?
    Status(status::StatusArgs),
    /// Have memory cards, or whatever appears in a folder, taken in without asking
    #[command(subcommand)]
    Watch(watch::WatchVerb),
    /// List, make or remove the folders that phones fill by themselves
    Landing(landing::LandingArgs),
    /// See how the working folder stands, or put shoots there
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
    /// List the folders that can come back as they were, and their moments
    History(history::HistoryArgs),
    /// Thin out old versions, or see what that would gain
    Thin(thin::ThinArgs),
    /// Find photos by name, date, camera or where they were taken
    Find(find::FindArgs),
    /// Write small JPEGs of a shoot, to look through it at once
    Previews(previews::PreviewsArgs),
    /// Make a link with which a client sees and downloads photos
    Send(links::SendArgs),
    /// List the links for clients, or end one
    Links(links::LinksArgs),
    /// List the computers of the library, and how they are connected
    Nodes(nodes::NodesArgs),
    /// Find out what keeps computers apart, and what to do about it
    Doctor(doctor::DoctorArgs),
    /// List the drives of the library
    #[command(visible_alias = "drives")]
    Volumes,
    /// Bring photos back into a folder
    Restore(restore::RestoreArgs),
    /// Get the library back on a new computer, from the recovery phrase and the computers that survive
    Recover(recover::RecoverArgs),
    /// Read everything on this computer's drives and check it; what is damaged is repaired
    Verify(verify::VerifyArgs),
    /// Rehearse the loss of a place: really rebuild photos without it
    Drill(drill::DrillArgs),
    /// Delete a shoot or some of its files; you can take them back for a while
    Delete(trash::DeleteWithCopies),
    /// List what is deleted, and how long you can take it back
    Trash,
    /// See what vaults took in, and accept or refuse it
    Inbox(inbox::InboxArgs),
    /// Take deleted photos back
    Undelete(trash::DeleteArgs),
    /// Say that a computer or a whole place is gone for good, so that repairs begin at once
    Lost(lost::LostArgs),
    /// Add a drive to this computer, unplug one, or let one go
    #[command(subcommand, visible_alias = "drive")]
    Volume(volume::VolumeVerb),
    /// Use a storage bucket at a cloud provider as a place
    #[command(subcommand)]
    Bucket(bucket::BucketVerb),
    /// Let a computer leave: its drives are emptied first
    Retire(retire::NodeArg),
    /// Shut out a stolen computer, for good
    Remove(remove::RemoveArgs),
    /// Give this studio a new key, if somebody else may have a copy of its data folder
    Rekey(rekey::RekeyArgs),
    /// Take over the set-up and the working folder of a studio that is gone
    Takeover(takeover::TakeoverArgs),
    /// List the others whose backups this computer keeps
    Guests(guests::GuestsArgs),
    /// End the client links and sign-ins of all studios, if somebody else may have a studio's data
    Lockout,
    /// Say that a computer has arrived at its place, or why it was seen at another
    Moved(retire::MovedArgs),
    /// What would happen if drives came, left or were lost? Changes nothing
    #[command(subcommand)]
    Plan(plan::PlanVerb),
    /// Bring photos back from bare drives, without any running computer
    Salvage(salvage::SalvageArgs),
    /// Show or change how well your photos are to be protected
    #[command(subcommand)]
    Rule(rule::RuleVerb),
    /// Make the page for your drawer: the recovery phrase, and what to do with it
    Kit(kit::KitArgs),
    /// Show or change this computer's settings
    Config(config::ConfigArgs),
    /// Choose who may sign in to the dashboard from other devices
    People(people::PeopleArgs),
    /// Check that you still have the sheet with your 24 words
    #[command(subcommand)]
    Phrase(phrase_check::PhraseVerb),
    /// Choose how you are told when something needs you: by e-mail, on your phone, on this screen
    #[command(subcommand)]
    Notify(notify::NotifyVerb),
    /// Write a file for whoever helps you: how things stand, without names of shoots or photos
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

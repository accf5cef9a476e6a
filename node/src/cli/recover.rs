//! `recover`: the library comes back on a new computer.

use std::net::{Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};

use clap::{Args, ValueHint};
use safelight_commands::kit::WHAT_MUST_SURVIVE;
use safelight_commands::overview::document::StatusDoc;
use safelight_commands::phrase::parse_phrase;
use safelight_commands::recover::{FromBucket, RecoverDoc, Recovery, recover as bring_back};
use safelight_commands::recovery_plan::RecoveryPlan;
use safelight_commands::recovery_plan::document::RecoveryDoc;
use safelight_commands::status::Status;
use safelight_commands::volume::add::VolumeAdd;
use safelight_common::screen::tell;
use safelight_common::units::{moment, short};
use safelight_common::{Failure, Outcome, wall_millis};
use safelight_core::seal::RecoveryPhrase;
use safelight_core::shown::last_word;
use safelight_library::listing::as_of::AsOf;
use safelight_library::naming::template::Template;
use safelight_store::home::Home;
use safelight_web::http::address::Loopback;
use serde::Deserialize;
use tokio_util::sync::CancellationToken;

use super::args::GlobalArgs;
use super::bucket::AccessArgs;
use super::client::read;
use super::here::{attend, block_on};
use super::home::absolute_volume;
use super::new_node::NewNodeArgs;
use super::nodes::nodes_table;
use super::output::Shown;
use super::question::{ask_for, say};
use super::recovery_plan::{self, WithPlan};
use super::restore::{came_back, hand_over, note_owner};
use super::{phrase, takeover, values};
use crate::run::serve_until;
use crate::service::{Scope, Service};

/// What to do when files did not come back and computers did not answer.
const MISSING_PIECES: &str = "\
Photos are rebuilt from pieces at several places, and the missing pieces may be on these computers.
Turn on those that still exist. Once Safelight runs here: safelight restore --all --to DIR
If only their drives are left, bring all drives together: safelight salvage DRIVE... --phrase-file FILE --to DIR
";

/// `recover`
#[derive(Debug, Args)]
#[command(
    after_help = format!("{WHAT_MUST_SURVIVE}\n\nYour recovery kit has the words and addresses. This command \
     shows a plan, and asks once before it restores\nyour folders and rebuilds the backup. --to makes a plain \
     copy first, a folder for each shoot.\nIf it is interrupted, run the same command again, or start Safelight \
     to continue.\n\nExample: safelight recover --phrase-file phrase.txt --peer nas.example.org \\\n           \
     --name studio-2 --site studio --volume /photos/safelight")
)]
pub struct RecoverArgs {
    /// The recovery phrase; - reads standard input
    #[arg(long, value_name = "FILE|-", value_hint = ValueHint::FilePath)]
    phrase_file: Option<PathBuf>,
    /// The name or address of a surviving computer; may be given several times [default: search this network]
    #[arg(long = "peer", value_name = "HOST[:PORT]", value_parser = values::peer)]
    peers: Vec<String>,
    /// A bucket of the library, for when no computer is left; may be given several times, each with its --keys-file. This
    /// computer takes it over, unless the one that manages it is online
    #[arg(long = "bucket", value_name = "https://HOST/BUCKET")]
    address: Vec<String>,
    #[command(flatten)]
    access: AccessArgs,
    /// Ignore what was written into the bucket after this time, such as a theft: "2026-11-21 14:30" or "2d ago"
    #[arg(long, value_name = "TIME", requires = "address")]
    as_of: Option<AsOf>,
    /// The new node.
    #[command(flatten)]
    node: NewNodeArgs,
    /// Bring every photo back into this folder, too
    #[arg(long, value_name = "DIR", value_hint = ValueHint::DirPath)]
    to: Option<PathBuf>,
    /// A template for the names of folders and files; see `safelight naming --help`
    #[arg(long, value_name = "TEMPLATE", requires = "to")]
    name_template: Option<Template>,
    /// The old studio was stolen: do not take over its links, people, alerts and certificate authority
    #[arg(long)]
    stolen: bool,
    /// Do not ask: restore the old studio's folders, report it as lost, and wait until the library is safe
    #[arg(long)]
    yes: bool,
}

pub fn recover(args: RecoverArgs, global: &GlobalArgs) -> Result<Shown, Failure> {
    let RecoverArgs { phrase_file, mut peers, address, access, as_of, node, to, name_template, stolen, yes } =
        args;
    if phrase_file.is_none() && !global.asks() {
        return Err(Failure::usage("this needs the recovery phrase; nothing was created")
            .next("safelight recover --phrase-file FILE --peer HOST"));
    }
    let phrase = match phrase_file {
        Some(file) => phrase::read(&file)?,
        None => {
            say("Type the 24 words of your recovery phrase.")?;
            phrase::ask()?
        }
    };
    let phrase = parse_phrase(&phrase)?;
    let mut buckets = Vec::new();
    for (number, one) in address.iter().enumerate() {
        buckets.push(FromBucket { access: access.read_nth(one, (number, address.len()), global)?, as_of });
    }
    if buckets.is_empty() && peers.is_empty() && global.asks() {
        let address = |typed: &str| if typed.is_empty() { Ok(None) } else { values::peer(typed).map(Some) };
        let question = "What is the name or address of a computer that survived? It is on your recovery kit. \
                        If one is in this home or office, press Enter:";
        peers.extend(ask_for(question, None, address)?);
    }
    let volumes = node.volumes.clone();
    let plan = node.plan(global)?;
    let has_plan = yes || global.asks();
    let home = global.home()?;
    if has_plan && to.is_none() && is_running(&home) {
        return continue_on_running_node(&phrase, &volumes, global, yes);
    }
    let recovery = Recovery { home, plan, peers, buckets, to: to.clone(), name_template, stolen, has_plan };
    let recovered = attend(global.patience(), |reporter| match global.timeout {
        None => bring_back(recovery, &phrase, &reporter.outlasting_outages(wall_millis())),
        Some(_) => bring_back(recovery, &phrase, reporter),
    })?;
    let mut outcome = Outcome::judged(recovered.complete, recovered.document).encode();
    let done = if has_plan { carry_out_plan(global, recovered.is_rehearsal, yes)? } else { None };
    let shown = match done {
        None => Shown::new(outcome, page),
        Some((of_plan, is_running)) => {
            recovery_plan::add_outcome(&mut outcome, of_plan);
            outcome.document["running"] = is_running.into();
            Shown::new(outcome, page_with_plan)
        }
    };
    Ok(shown.with(|document| note_owner(document, to.as_deref().unwrap_or(Path::new("")))))
}

fn is_running(home: &Path) -> bool {
    Home::open(home).is_ok_and(|home| home.is_locked().unwrap_or(false))
}

/// The command was repeated while Safelight runs: adds the drives that are new, and goes on with the plan.
fn continue_on_running_node(
    phrase: &RecoveryPhrase,
    volumes: &[String],
    global: &GlobalArgs,
    yes: bool,
) -> Result<Shown, Failure> {
    let status: StatusDoc = read(global.perform(Status { shoot: None }.into())?)?;
    if status.library != phrase.library().to_string() {
        return Err(Failure::new(
            "this computer belongs to another library than those words; nothing was changed",
        ));
    }
    for volume in volumes {
        let volume = absolute_volume(volume)?;
        let path = volume.split(',').next();
        if status.volumes.iter().all(|known| known.path.as_deref() != path) {
            global.perform(VolumeAdd { volume }.into())?;
        }
    }
    let Some(waiting) = recovery_plan::agree(global, None, yes)? else {
        return Ok(Shown::same("No plan was carried out.\nNext: safelight status\n".into()));
    };
    let mut outcome = Outcome::done(serde_json::json!({ "library": status.library, "running": true }));
    recovery_plan::add_outcome(&mut outcome, global.perform(waiting.into())?);
    Ok(Shown::new(outcome, |done: &WithPlan| recovery_plan::page(&done.plan, false)))
}

/// Runs the node for as long as the plan takes. Returns the plan's outcome, and whether Safelight keeps running as a service.
fn carry_out_plan(
    global: &GlobalArgs,
    is_rehearsal: bool,
    yes: bool,
) -> Result<Option<(Outcome, bool)>, Failure> {
    let dir = global.home()?;
    // A person's recovery may take weeks, and must outlast a restart. A script decides by itself how Safelight starts.
    let service = Service::new(Scope::Session, &dir)
        .ok()
        .filter(|service| !yes && !is_rehearsal && service.check().is_ok());
    let follow = |waiting: RecoveryPlan| global.perform(waiting.into());
    let Some(service) = service else {
        let done = while_running(&dir, is_rehearsal, || {
            recovery_plan::agree(global, None, yes)?.map(follow).transpose()
        })?;
        return Ok(done.map(|outcome| (outcome, false)));
    };
    let Some(waiting) = while_running(&dir, is_rehearsal, || recovery_plan::agree(global, None, yes))? else {
        return Ok(None);
    };
    if service.install().inspect_err(|failure| tell(&failure.told())).is_ok() {
        tell("Safelight now starts whenever you log in, and continues if you close this window.");
        return Ok(Some((follow(waiting)?, true)));
    }
    Ok(Some((while_running(&dir, is_rehearsal, || follow(waiting))?, false)))
}

/// Runs the node in this process during `work`. Its ports are free ones, so that it disturbs no other node on this computer.
fn while_running<T>(
    dir: &Path,
    is_rehearsal: bool,
    work: impl FnOnce() -> Result<T, Failure>,
) -> Result<T, Failure> {
    let home = Home::open(dir)?;
    let _lock = home.lock()?;
    let listen =
        SocketAddr::from((if is_rehearsal { Ipv4Addr::LOCALHOST } else { Ipv4Addr::UNSPECIFIED }, 0));
    let dashboard = Loopback::new((Ipv4Addr::LOCALHOST, 0).into());
    let stop = CancellationToken::new();
    std::thread::scope(|scope| {
        let node = scope.spawn(|| block_on(serve_until(&home, Some(vec![listen]), None, dashboard, &stop)));
        let done = work();
        stop.cancel();
        node.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))?;
        done
    })
}

/// `recover` with a plan that was carried out.
#[derive(Deserialize)]
struct Finished {
    #[serde(flatten)]
    recovered: RecoverDoc,
    plan: RecoveryDoc,
    running: bool,
}

fn page_with_plan(Finished { recovered, plan, running }: &Finished) -> String {
    let mut text = "This computer is a studio of your library again.\n".to_owned();
    let has_copy = recovered.restored.files > 0 || !recovered.restored.files_failed.is_empty();
    if has_copy {
        text.push_str(&came_back(&recovered.restored));
    }
    text.push_str(&recovery_plan::page(plan, has_copy));
    if !running {
        text.push_str("Safelight is not running now. To back up your new work, start it: safelight run\n");
    }
    text + &hand_over(&recovered.restored)
}

pub(super) fn page(document: &RecoverDoc) -> String {
    let mut text = "This computer is a studio of your library again.\n".to_owned();
    if let Some(as_of) = &document.as_of {
        text.push_str(&format!("It has the library as it was at {}, or later.\n", moment(as_of)));
    }
    if document.restored.files > 0 || !document.restored.files_failed.is_empty() {
        text.push_str(&came_back(&document.restored));
    }
    if !document.restored.files_failed.is_empty() {
        text.push_str(
            "Make room and turn on your other computers, then run the same command to restore the rest.\n",
        );
    }
    text.extend(document.takeover.as_ref().map(takeover::page));
    if !document.silent.is_empty() {
        text.push_str(&format!("\nThese computers did not answer:\n{}", nodes_table(&document.silent)));
        if document.restored.lacks_pieces() {
            text.push_str(&format!("\n{MISSING_PIECES}"));
        }
        text.push_str("\nOnce Safelight is running here, report each one that is gone for good:\n");
        for node in &document.silent {
            let has_namesake = document.silent.iter().filter(|other| other.name == node.name).count() > 1;
            let meant = if has_namesake { short(&node.id) } else { last_word(&node.name).to_string() };
            text.push_str(&format!("  safelight lost {meant}\n"));
        }
        text.push_str("If one was stolen, use `safelight remove` instead.\n");
        text.push_str(
            "`safelight takeover --yes` reports the old studio as lost and restores its folders in one step.\n",
        );
    }
    text.push_str("Next: safelight run\n");
    text + &hand_over(&document.restored)
}

//! `join` and `joining-id`: this computer comes into a library.

use std::time::Duration;

use clap::Args;
use safelight_commands::guests::{GuestAdd, GuestError};
use safelight_commands::join::{Compare, Joining, JoiningDoc};
use safelight_common::screen::tell;
use safelight_common::units::plain;
use safelight_common::{Failure, PhraseText};
use safelight_engine::provision::make::NodePlan;
use safelight_engine::provision::{MemberDoc, key};
use safelight_platform::device::label;
use safelight_store::home::Home;

use super::args::GlobalArgs;
use super::here::{attend, with_runtime};
use super::home::absolute_volume;
use super::new_node::NewNodeArgs;
use super::output::Shown;
use super::question::{ask, ask_for};

/// How long a computer waits for the other one while somebody is there, unless more was asked for.
const WAIT_FOR_PEOPLE: Duration = Duration::from_secs(600);

/// `join`
#[derive(Debug, Args)]
#[command(
    after_help = "Example: safelight join SAFELIGHT-... --name toms-nas --site friend --volume /photos/safelight\n\
     \n\
     In a terminal, Safelight asks for any options that you leave out. If this computer has its own library, the other library becomes a guest. Give it one folder with a limit, as in /photos/Anna,capacity=2TB."
)]
pub struct JoinArgs {
    /// The code that `safelight invite` printed
    pub(super) code: Option<String>,
    /// The new node.
    #[command(flatten)]
    pub(super) node: NewNodeArgs,
    /// This computer is filled here before it moves to its place; until `moved`, it counts as being with the inviting one
    #[arg(long)]
    pub(super) seeding: bool,
}

pub fn join(args: JoinArgs, global: &GlobalArgs) -> Result<Shown, Failure> {
    if let Some(code) = &args.code
        && Home::open(&global.home()?).is_ok_and(|home| home.is_locked().unwrap_or(false))
    {
        if args.node.volumes.iter().any(|volume| volume.contains("capacity=")) {
            return host(code, args.node, global);
        }
        tell(
            "To keep that library's backup as a guest, give one folder with a limit, as in /photos/Anna,capacity=2TB.",
        );
    }
    Ok(Shown::done(enter(args, global)?, page))
}

/// Where Safelight runs already, the other library becomes a guest. It is called after its folder.
fn host(code: &str, node: NewNodeArgs, global: &GlobalArgs) -> Result<Shown, Failure> {
    let [volume] = &node.volumes[..] else { return Err(GuestError::GuestLimitMissing.into()) };
    let (volume, plan) = (absolute_volume(volume)?, node.plan(global)?);
    let request = GuestAdd {
        guest: label(&plan.volumes[0].path),
        code: PhraseText::new(code),
        name: plan.name,
        site: plan.site.name().into(),
        volume,
    };
    global.ask(request, |_| {
        "This computer now also keeps that library's backup.\nNext: safelight guests\n".into()
    })
}

/// Asks for the code of an invite.
pub(super) fn ask_code() -> Result<String, Failure> {
    ask_for("Which code did `safelight invite` print?", None, |typed| match typed {
        "" => Err("A code is needed. Create it on a computer of the library".into()),
        typed => Ok(typed.to_owned()),
    })
}

/// Joins the library that the code is for. Where it makes a studio and somebody waits at the inviting screen, people here are asked, too, whether both show the
/// same short code.
pub(super) fn enter(args: JoinArgs, global: &GlobalArgs) -> Result<MemberDoc, Failure> {
    let code = match args.code {
        Some(code) => code,
        None if global.asks() => ask_code()?,
        None => {
            return Err(Failure::usage("the code is missing; nothing was created")
                .next("make one with `safelight invite` on a computer of the library"));
        }
    };
    let plan = NodePlan { seeding: args.seeding, ..args.node.plan(global)? };
    // A person has to type something on the other computer where this one does not get through to it.
    let patience = if global.asks() { global.patience().max(WAIT_FOR_PEOPLE) } else { global.patience() };
    let home = global.home()?;
    with_runtime(|runtime| {
        let joining =
            attend(patience, |reporter| runtime.block_on(Joining::begin(home, plan, &code, reporter)))?;
        if let Some(compare) = attend(patience, |reporter| runtime.block_on(joining.knock(reporter)))?
            && !is_accepted(&compare, global)?
        {
            attend(patience, |reporter| runtime.block_on(joining.decline(reporter)));
            return Err(Failure::new(
                "the short codes do not match, so another computer may be intercepting the connection; nothing \
                 was created here",
            )
            .next("ask for a new invite over a private channel"));
        }
        attend(patience, |reporter| runtime.block_on(joining.finish(reporter)))
    })
}

/// Asks whether both screens show the same short code. Where nobody can be asked, the inviting side alone decides.
fn is_accepted(compare: &Compare, global: &GlobalArgs) -> Result<bool, Failure> {
    let Compare { code, attended, site } = compare;
    if !attended || !global.asks() {
        tell(&compare.told());
        return Ok(true);
    }
    let situation = format!(
        "The person who made the invite at {site} must confirm too. Their screen shows the short code."
    );
    ask(&situation, &format!("Does the inviting screen show {code}?"))
}

pub(super) fn page(_: &MemberDoc) -> String {
    "This computer belongs to the library now.\nNext: safelight run\n".to_owned()
}

/// `joining-id`, for a script to take as it is.
pub fn joining_id(global: &GlobalArgs) -> Result<Shown, Failure> {
    let node = key::joining_id(&global.home()?)?.to_string();
    Ok(Shown::done(JoiningDoc { node }, |document: &JoiningDoc| format!("{}\n", plain(&document.node))))
}

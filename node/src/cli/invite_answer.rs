//! `invite-answer`: the answer to a studio that waits to be let in, where nobody waits at `invite`.

use clap::Args;
use safelight_commands::invite::document::NewcomersDoc;
use safelight_commands::invite::{InviteAnswer, Newcomers};
use safelight_commands::overview::newcomers::{NewcomerDoc, Welcome};
use safelight_common::{Exit, Failure};

use super::args::GlobalArgs;
use super::client::{Client, read};
use super::invite::{is_same, newcomer as told};
use super::output::Shown;

/// `invite-answer`
#[derive(Debug, Args)]
pub struct AnswerArgs {
    /// The short code on the new studio's screen; a wrong one ends the invite. Without it, Safelight shows which
    /// computer is waiting, and asks you
    #[arg(value_name = "SHORT-CODE", num_args = 1..=2, conflicts_with = "no")]
    code: Vec<String>,
    /// Refuse the waiting computer
    #[arg(long)]
    no: bool,
}

pub fn answer(args: AnswerArgs, global: &GlobalArgs) -> Result<Shown, Failure> {
    let client = global.client()?;
    let waiting: NewcomersDoc = read(client.perform(Newcomers {}.into(), |_| {}).map_err(too_old)?)?;
    let answered = if !args.code.is_empty() {
        let (invite, newcomer) = (String::new(), String::new());
        let short_code = Some(args.code.concat());
        vec![say(&client, InviteAnswer { invite, newcomer, same: true, short_code })?]
    } else if args.no || global.asks() {
        let mut answered = Vec::new();
        for newcomer in waiting.newcomers {
            let same = !args.no && is_same(&newcomer)?;
            let NewcomerDoc { invite, node: newcomer, .. } = newcomer;
            answered.push(say(&client, InviteAnswer { invite, newcomer, same, short_code: None })?);
        }
        answered
    } else {
        waiting.newcomers
    };
    Ok(Shown::done(NewcomersDoc { newcomers: answered }, page))
}

pub(super) fn page(document: &NewcomersDoc) -> String {
    let waits = document.newcomers.iter().any(|newcomer| newcomer.state == Welcome::Waiting);
    let mut text: String = document.newcomers.iter().map(told).collect();
    if document.newcomers.is_empty() {
        text.push_str("No computer is waiting for approval.\n");
    }
    if waits {
        text.push_str(
            "Ask the people there for the short code on its screen, then type: safelight invite-answer SHORT-CODE\n\
             To refuse it: safelight invite-answer --no\n",
        );
    }
    text
}

fn say(client: &Client, answer: InviteAnswer) -> Result<NewcomerDoc, Failure> {
    read(client.perform(answer.into(), |_| {})?)
}

/// A node of before does not understand the question.
fn too_old(failure: Failure) -> Failure {
    match failure.exit {
        Exit::Usage => {
            Failure::new("the running Safelight is older than this command, so no computer was added")
                .next("restart it with this version, and invite again")
        }
        _ => failure,
    }
}

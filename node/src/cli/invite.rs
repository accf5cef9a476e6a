//! `invite`: a code that lets one more computer in. A person who invites a studio waits for it and is asked whether both screens
//! show the same short code, before the reading key travels.

use std::io::IsTerminal;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use std::{io, thread};

use clap::{Args, ValueHint};
use safelight_commands::invite::document::InviteDoc;
use safelight_commands::invite::{InviteAnswer, InviteWait, MakeInvite};
use safelight_commands::overview::newcomers::{NewcomerDoc, Welcome};
use safelight_common::screen::tell;
use safelight_common::units::understood::span_in_words;
use safelight_common::units::{moment, plain};
use safelight_common::{Failure, Outcome, Report};
use safelight_proto::id::{Hash, NodeId};
use safelight_proto::invite::Invite;
use safelight_proto::vocabulary::Role;

use super::args::GlobalArgs;
use super::client::{Client, read};
use super::output::{self, Shown};
use super::progress::Display;
use super::question::{ask, say};
use super::{phrase, qr, values};

/// `invite`
#[derive(Debug, Args)]
#[command(
    after_help = "Examples:\n  safelight invite                                        for a friend's NAS or a cloud computer\n  \
                        safelight invite --role studio --phrase-file phrase.txt  for one more computer of yours"
)]
pub struct InviteArgs {
    /// A vault stores encrypted photos and cannot see them; a studio sees everything, and needs your approval
    #[arg(long, default_value_t = Role::Vault, value_parser = values::role)]
    role: Role,
    /// How long the code works, up to 24 hours
    #[arg(long, value_name = "TIME", default_value = "24h", value_parser = values::expiry)]
    expires: Duration,
    /// The recovery phrase, which a studio needs; - reads standard input
    #[arg(long, value_name = "FILE|-", value_hint = ValueHint::FilePath, required_if_eq("role", "studio"))]
    phrase_file: Option<PathBuf>,
    /// Approve this one computer as a studio in advance; `joining-id` prints its id there
    #[arg(long, value_name = "ID", requires = "phrase_file")]
    expect: Option<NodeId>,
}

/// `invite`. A person who invites a studio waits for it and is asked; everyone else gets the code, and that is all.
pub fn invite(args: InviteArgs, global: &GlobalArgs) -> Result<Shown, Failure> {
    let phrase = args.phrase_file.as_deref().map(phrase::read).transpose()?;
    let expect = args.expect.map(|node| node.to_string());
    let attended = args.role == Role::Studio;
    let watched = attended && expect.is_none() && global.asks();
    let expires_seconds = args.expires.as_secs();
    let request =
        MakeInvite { role: args.role, expires_seconds, phrase, attended, watched, expect: expect.clone() };
    let client = global.client()?;
    let made = client.perform(request.into(), |_| {})?;
    tell(&format!("The invite is good for {}.", span_in_words(args.expires)));
    if let Some(expect) = expect {
        return match made.document["expects"] == expect.as_str() {
            true => Ok(Shown::new(made, page)),
            false => Err(Failure::new(
                "the running Safelight is older than this command and does not support --expect, so this code \
                 cannot be used",
            )
            .next("restart it with this version")),
        };
    }
    if !attended {
        return Ok(Shown::new(made, page));
    }
    if !watched {
        tell(
            "The new studio needs your approval. When it joins, its screen shows a short code. Then type: \
             safelight invite-answer SHORT-CODE",
        );
        return Ok(Shown::new(made, page));
    }
    output::show(Shown::new(made.clone(), page), false)?;
    let made: InviteDoc = read(made)?;
    let code: Invite =
        made.code.parse().map_err(|error| Failure::new(format!("the code was not understood: {error}")))?;
    Ok(Shown::new(admit(&client, &Hash::of(&code.secret).to_string(), &made.expires)?, newcomer))
}

/// Waits for the studio that comes with an invite, asks about its short code, and waits until it is in.
fn admit(client: &Client, invite: &str, expires: &str) -> Result<Outcome, Failure> {
    let wait = |newcomer| InviteWait { invite: invite.to_owned(), newcomer }.into();
    let mut display = Display::new();
    let mut promise = Some(format!(
        "\nKeep this window open to approve the new studio. Waiting for it until {}; Ctrl-C ends the invite.",
        moment(expires)
    ));
    let came = client.perform(wait(None), |report| {
        // The node notices Ctrl-C only once it waits, which its first report shows.
        if let Some(promise) = promise.take() {
            tell(&promise);
        }
        display.show(report);
    })?;
    drop(display);
    let newcomer: NewcomerDoc = read(came)?;
    let who = name_of(&newcomer);
    let asking = AtomicBool::new(true);
    thread::scope(|scope| {
        // While the question stands, the node hears that somebody is here, and this side what happens meanwhile.
        let watching = scope.spawn(|| {
            let end = client.perform(wait(Some(newcomer.node.clone())), |report| {
                if let Report::Notice(text) = report {
                    tell(&format!("\n{}", plain(&text)));
                }
            });
            if asking.load(Ordering::Relaxed) {
                let answered = || format!("{who} was approved with `safelight invite-answer`");
                let told = end.as_ref().map_or_else(|failure| plain(&failure.message), |_| answered());
                tell(&format!("\n{told}. Press Enter."));
            }
            end
        });
        let same = is_same(&newcomer);
        asking.store(false, Ordering::Relaxed);
        let same = same?;
        if !watching.is_finished() {
            let (invite, newcomer) = (invite.to_owned(), newcomer.node.clone());
            client.perform(InviteAnswer { invite, newcomer, same, short_code: None }.into(), |_| {})?;
            if same {
                say(&format!("Waiting for {who} to confirm too."))?;
            }
        }
        watching.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    })
}

/// Asks whether the screen of a newcomer shows the short code that this side worked out.
pub(super) fn is_same(newcomer: &NewcomerDoc) -> Result<bool, Failure> {
    let who = name_of(newcomer);
    let situation = format!("{who} asks to become a studio of this library. Its screen shows a short code.");
    ask(&situation, &format!("Does it show {}?", plain(&newcomer.short_code)))
}

fn name_of(newcomer: &NewcomerDoc) -> String {
    format!("{} at {}", plain(&newcomer.name), plain(&newcomer.site))
}

/// What to do where nobody outside gets through.
const ONLY_NEAR: &str = "\nYour router blocks incoming connections, so a computer elsewhere cannot reach this \
 one. If the other computer has a public\naddress, as a cloud server does, run this here while `join` waits \
 there: safelight nodes call HOST\nOtherwise `safelight doctor` says what to do.\n";

/// The code; drawn, too, where a telephone could read it off the screen.
pub(super) fn page(document: &InviteDoc) -> String {
    // Capitals take less room in a QR picture.
    let code = document.short_code.as_ref().map_or_else(|| document.code.clone(), |code| code.to_uppercase());
    let drawn = io::stdout().is_terminal().then(|| qr::on_screen(&code)).flatten();
    let code = plain(&code);
    let may = match document.role.as_str() {
        "studio" => "a studio, which can see every photo",
        _ => "a vault, which stores encrypted photos and cannot see them",
    };
    format!(
        "On the other computer, with its own name, place and folder:\n\n  safelight join {code} \\\n      --name \
         NAME --site PLACE --volume FOLDER\n  safelight run\n\n{}The code adds one computer, as {may}. It works \
         until {}.\n{}",
        drawn.map(|qr| format!("{qr}\n\n")).unwrap_or_default(),
        moment(&document.expires),
        if document.only_near { ONLY_NEAR } else { "" },
    )
}

/// What became of a studio's invite.
pub(super) fn newcomer(document: &NewcomerDoc) -> String {
    let who = name_of(document);
    match document.state {
        // A node of before says nothing else.
        _ if document.admitted => format!("{who} is a studio of this library now.\n"),
        Welcome::Admitted | Welcome::Confirmed => {
            format!(
                "{who} is approved. It becomes a studio of this library once the people there confirm too.\n"
            )
        }
        Welcome::Refused => format!("{who} was refused, and the invite has ended.\n"),
        Welcome::Waiting => {
            format!("{who} asks to become a studio, which can see every photo, and waits for your answer.\n")
        }
    }
}

//! `guests`: the other libraries that this computer gives room to.

use clap::{Args, Subcommand};
use safelight_commands::guests::document::{GuestDoc, GuestsDoc};
use safelight_commands::guests::{GuestChange, Guests};
use safelight_commands::kit::typable_addresses;
use safelight_common::Failure;
use safelight_common::units::{bytes, plain};
use safelight_core::shown::quoted;
use safelight_drive::arg::parse_capacity;

use super::args::GlobalArgs;
use super::output::Shown;

/// `guests`
#[derive(Debug, Args)]
pub struct GuestsArgs {
    #[command(subcommand)]
    verb: Option<GuestVerb>,
}

#[derive(Debug, Subcommand)]
enum GuestVerb {
    /// Change how much a guest may store
    Limit {
        #[command(flatten)]
        who: GuestArg,
        /// Such as 2TB
        #[arg(value_parser = parse_capacity)]
        size: u64,
    },
    /// Ask a guest to move elsewhere within 30 days
    Notice(GuestArg),
    /// Withdraw a notice
    Keep(GuestArg),
    /// Confirm that files which a guest has deleted or moved are erased here
    Release(GuestArg),
    /// Stop hosting a guest, once they have moved or the notice has ended
    Remove(GuestArg),
}

#[derive(Debug, Args)]
struct GuestArg {
    /// The guest's name
    guest: String,
}

pub fn guests(args: GuestsArgs, global: &GlobalArgs) -> Result<Shown, Failure> {
    let change = args.verb.map(|verb| match verb {
        GuestVerb::Limit { who, size } => (who.guest, GuestChange::Limit(size)),
        GuestVerb::Notice(who) => (who.guest, GuestChange::Notice),
        GuestVerb::Keep(who) => (who.guest, GuestChange::Keep),
        GuestVerb::Release(who) => (who.guest, GuestChange::Release),
        GuestVerb::Remove(who) => (who.guest, GuestChange::Remove),
    });
    global.ask(Guests { change }, |all: &GuestsDoc| match all.guests.is_empty() {
        true => {
            "This computer has no guests. To keep a backup for somebody, use their invite: safelight join\n"
                .into()
        }
        false => all.guests.iter().map(lines).collect(),
    })
}

fn lines(guest: &GuestDoc) -> String {
    let addresses =
        Vec::from_iter(typable_addresses(&guest.addresses).into_iter().map(|(address, _)| address));
    let release = match guest.held_bytes {
        0 => String::new(),
        _ => format!("  If they did: safelight guests release {}\n", quoted(&guest.name)),
    };
    format!(
        "{}: {} of {} in {}\n  {}\n{release}  Address for their recovery: {}\n",
        plain(&guest.name),
        bytes(guest.used_bytes),
        bytes(guest.limit_bytes),
        plain(&guest.folder),
        plain(&guest.state),
        plain(&addresses.join(" or "))
    )
}

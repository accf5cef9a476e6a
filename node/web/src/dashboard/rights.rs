//! Who may give which command. What is not named here is the owner's.

use safelight_commands::Command;
use safelight_commands::accounts::Role;
use safelight_common::blocking;
use safelight_library::cards::plugged_in;
use safelight_library::ingest::Ingest;

use crate::access::Visitor;
use crate::frame::Refusal;

pub async fn check(visitor: &Visitor, command: &Command) -> Result<(), Refusal> {
    visitor.must_be(match command {
        Command::Status(_)
        | Command::Shoots(_)
        | Command::Files(_)
        | Command::Find(_)
        | Command::Nodes(_)
        | Command::Volumes(_)
        | Command::BucketList(_)
        | Command::RuleShow(_) => Role::Viewer,
        Command::Cards(_) | Command::CardEject(_) | Command::LandingList(_) => Role::Assistant,
        Command::Ingest(ingest) if visitor.role == Role::Assistant && is_of_cards(ingest).await => {
            Role::Assistant
        }
        _ => Role::Owner,
    })
}

/// Whoever may take in any folder can read every file of this computer, its keys too.
async fn is_of_cards(ingest: &Ingest) -> bool {
    let cards = blocking(plugged_in).await;
    ingest.paths.iter().all(|path| cards.iter().any(|(card, _)| card == path.as_path()))
}

//! Studios that come by invite, as their owner sees them.

use safelight_common::notice::{public, terminal};
use safelight_common::{Notice, Step, notice, wall_millis};
use safelight_core::event::{InviteState, Newcomer};
use safelight_core::node::Node;
use safelight_proto::id::Hash;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A newcomer and how far it is, by the state of its invite.
pub fn document(invite: &Hash, state: &InviteState, newcomer: &Newcomer) -> NewcomerDoc {
    let welcome = match (state.used_by, state.ending(wall_millis())) {
        (Some(_), _) => Welcome::Admitted,
        (None, Some(_)) => Welcome::Refused,
        (None, None) if newcomer.confirmed => Welcome::Confirmed,
        (None, None) => Welcome::Waiting,
    };
    NewcomerDoc {
        node: newcomer.node.to_string(),
        name: newcomer.name.clone(),
        site: newcomer.site.to_string(),
        short_code: newcomer.code.to_string(),
        admitted: welcome == Welcome::Admitted,
        state: welcome,
        invite: invite.to_string(),
    }
}

/// Who waits to be let in, and what to type. The short code is left out: it has to come from the newcomer's screen, or
/// nobody has compared anything.
pub fn waiting(node: &Node) -> Vec<Notice> {
    let sentence = |(invite, newcomer): (&Hash, &Newcomer)| {
        let rival = node.invited(invite).and_then(|state| state.rival.as_ref());
        let careful = rival.map(|(name, site)| {
            format!(". Warning: {name} at {site} tried to use the same code and was refused, so somebody else has the code")
        });
        notice!(
            "newcomer-waiting",
            "{} at {} asks to become a studio, which can read every photo. Ask the people there for the short \
             code on its screen, and {} {}. To refuse it: {}{}",
            public(&newcomer.name),
            public(&newcomer.site),
            terminal("type:", "choose"),
            Step::AnswerInvite,
            Step::RefuseInvite,
            public(&careful.unwrap_or_default())
        )
    };
    node.newcomers(wall_millis()).map(sentence).collect()
}

/// How far a studio is that came with an invite.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum Welcome {
    /// It waits for the inviting side's word.
    #[default]
    Waiting,
    /// It may come in; its own people have not said the same yet.
    Confirmed,
    /// It was let in.
    Admitted,
    /// It was not let in, and its invite is ended.
    Refused,
}

/// A studio that came with an invite: `invite` on a terminal.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct NewcomerDoc {
    /// Node id.
    pub node: String,
    /// What it calls itself.
    pub name: String,
    /// Where it says that it stands.
    pub site: String,
    /// What its screen shows: `482 913`.
    pub short_code: String,
    /// It was let in.
    pub admitted: bool,
    /// How far it is.
    #[serde(default)]
    pub state: Welcome,
    /// BLAKE3 of its code's secret, in hex, as `invite-answer` takes it.
    #[serde(default)]
    pub invite: String,
}

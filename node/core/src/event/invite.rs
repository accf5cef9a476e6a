//! Invites, as the core keeps them.

use ed25519_dalek::SigningKey;
use safelight_proto::id::NodeId;
use safelight_proto::invite::ShortCode;
use safelight_proto::vocabulary::{Role, Site};

/// An invite that this node gave out.
#[derive(Debug, Clone)]
pub struct InviteState {
    /// The role that it grants.
    pub role: Role,
    /// End of its life, milliseconds since 1970.
    pub expires: u64,
    pub used_by: Option<NodeId>,
    /// Signs the admission of a studio. In memory only, as is all that follows: such an invite ends with the process.
    pub authority: Option<Authority>,
    /// The one node that a studio's invite is for, where its owner named it. Else people compare a short code.
    pub expected: Option<NodeId>,
    /// A person waits at the screen that shows it, and is asked as soon as a studio comes with it.
    pub watched: bool,
    /// The studio that came with it, until it is let in.
    pub newcomer: Option<Newcomer>,
    /// The first other node that came with it, by name and site: its code is in wrong hands.
    pub rival: Option<(String, Site)>,
    /// Why people ended it before its time.
    pub ended: Option<Ending>,
}

impl InviteState {
    /// An invite as it is kept: nobody came yet. A studio's has lost its authority, and lets nobody in.
    pub fn new(role: Role, expires: u64) -> Self {
        Self {
            role,
            expires,
            used_by: None,
            authority: None,
            expected: None,
            watched: false,
            newcomer: None,
            rival: None,
            ended: None,
        }
    }

    /// A studio's invite: for the node that is `expected`, or for the one whose short code people find to be the same.
    pub fn studio(expires: u64, authority: SigningKey, expected: Option<NodeId>) -> Self {
        let authority = Some(Authority(Box::new(authority)));
        Self { authority, expected, ..Self::new(Role::Studio, expires) }
    }

    /// Its owner's word that this studio may come in, if it was given.
    pub fn word(&self, newcomer: &NodeId) -> Option<StudioConsent> {
        let named = self.expected == Some(*newcomer);
        let confirmed =
            self.newcomer.as_ref().is_some_and(|found| found.confirmed && found.node == *newcomer);
        // It came in by one of the two, and comes again after a crash.
        let known = self.used_by == Some(*newcomer);
        let open = self.role == Role::Studio && self.ended.is_none();
        (open && (named || confirmed || known)).then_some(StudioConsent(()))
    }

    /// The studio that waits for its owner's word at `now`, in milliseconds since 1970.
    pub fn waiting(&self, now: u64) -> Option<&Newcomer> {
        let open = self.used_by.is_none() && self.expected.is_none() && self.ending(now).is_none();
        self.newcomer.as_ref().filter(|found| open && !found.confirmed)
    }

    /// Why it lets nobody in any more at `now`, in milliseconds since 1970, though nobody used it.
    pub fn ending(&self, now: u64) -> Option<Ending> {
        if self.used_by.is_some() {
            return None;
        }
        let expired = (self.expires <= now).then_some(Ending::Expired);
        let lost = self.role == Role::Studio && self.authority.is_none();
        self.ended.or(expired).or(lost.then_some(Ending::Restarted))
    }
}

/// The word of a studio's inviting side for one newcomer. Nothing but [`InviteState::word`] makes one, and without one
/// neither is a studio admitted nor does the reading key leave the node.
#[derive(Debug)]
pub struct StudioConsent(());

/// The authority's key in a studio's invite.
#[derive(Debug, Clone)]
pub struct Authority(Box<SigningKey>);

impl Authority {
    /// The key, to admit the newcomer that the word is for.
    pub fn open(self, _: &StudioConsent) -> Box<SigningKey> {
        self.0
    }
}

/// A node that came with a studio's invite. An invite takes one for good, so that nobody can try on keys until the
/// short code fits.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Newcomer {
    /// The peer, as authenticated by the connection.
    pub node: NodeId,
    /// The name that it gave.
    pub name: String,
    /// Where it says that it stands.
    pub site: Site,
    /// The short code, which its screen shows too.
    pub code: ShortCode,
    /// Whether the inviting side found the code to be the same.
    pub confirmed: bool,
}

/// Why an invite that was not used is over. All but the first happen to those for a studio alone.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Ending {
    /// Its time is up.
    Expired,
    /// Its owner refused the newcomer, or was told another short code.
    Refused,
    /// Its owner no longer waits.
    Withdrawn,
    /// The process ended that had its authority.
    Restarted,
    /// The newcomer's people say that the inviting screen shows another code.
    Declined,
}

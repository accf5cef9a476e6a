//! A studio goes on under a new key: its place, its drives and all that it said stay, and the old key is refused for ever.

use ed25519_dalek::SigningKey;
use safelight_proto::id::NodeId;
use safelight_proto::record::{Admit, Body, Delegate, Hlc, Leaver, Retired, Seeding};
use safelight_proto::vocabulary::Role;

use crate::event::Confirmed;
use crate::node::state::Writer;

impl Writer<'_> {
    /// Takes the place of the studio `former`, which is this very machine under its old key. Nothing comes of it when that one
    /// does not belong to the library any more.
    pub(crate) fn succeed(&mut self, former: NodeId, authority: &SigningKey) {
        let Some(member) = self.manifest.members().get(&former).filter(|it| it.role == Role::Studio) else {
            return;
        };
        let (node, role, site) = (self.id(), member.role, member.site.clone());
        let let_in = vec![Body::Admit(Admit { node, role, site }), Body::Delegate(Delegate { node })];
        self.say_as(authority, let_in);
        for (at, body) in self.inherited_records(&former) {
            self.say_as_of(at, body);
        }
        // What was deleted under the old key was deleted here.
        let confirmed = Confirmed { deletions: true, ..Confirmed::default() };
        self.remove(former, Some(authority), &confirmed);
    }

    /// The records of `former` that would fall with its key, as this node's: of itself, its drives and what they hold, of vaults, and
    /// of what is asked for. Each a moment after the old one, so that it is this one that counts, and still before what others
    /// said later. All else is adopted; and what others had proven to it they prove anew.
    fn inherited_records(&self, former: &NodeId) -> Vec<(Hlc, Body)> {
        let me = self.id();
        let own = self.manifest.entries().filter_map(|(_, entry)| {
            let body = match &entry.body {
                Body::Seeding(said) if said.node == *former => {
                    Body::Seeding(Seeding { node: me, ..said.clone() })
                }
                Body::Retired(said) if said.what == Leaver::Node(*former) => {
                    Body::Retired(Retired { what: Leaver::Node(me), ..said.clone() })
                }
                Body::Volume(_)
                | Body::Holding(_)
                | Body::Scrubbed(_)
                | Body::Admit(_)
                | Body::Remove(_)
                | Body::Rule(_)
                | Body::Grace(_)
                | Body::Seeding(_)
                | Body::Retired(_)
                | Body::Drill(_)
                    if entry.author == *former =>
                {
                    entry.body.clone()
                }
                _ => return None,
            };
            // What nobody can outdo could never be taken back.
            let later = entry.hlc.following();
            self.now.can_be_outdone(later).then_some((later, body))
        });
        own.collect()
    }
}

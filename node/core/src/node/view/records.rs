//! Ordering of new records against those that they must supersede.

use safelight_proto::id::NodeId;
use safelight_proto::record::{Body, Hlc, Key};

use crate::node::state::State;

impl State {
    /// When each word was said that `body` has to come after to stand.
    pub(crate) fn said_about(&self, body: &Body, by: NodeId) -> Vec<Hlc> {
        let mut said: Vec<Hlc> =
            self.manifest().range(body.key(by).rivals()).map(|(_, entry)| entry.hlc).collect();
        if let Body::Audit(audit) = body
            && let Some(host) = self.manifest().host_of(&audit.volume)
        {
            // A proof counts when it came after its holder was found again.
            said.extend(self.manifest().range(Key::Lost(host, host).rivals()).map(|(_, entry)| entry.hlc));
        }
        said
    }

    /// Whether `by` has said this already, and it does not stand only because another's word cannot be outdone.
    pub(crate) fn is_said_in_vain(&self, body: &Body, by: NodeId) -> bool {
        self.manifest().get(&body.key(by)).is_some_and(|said| said.body == *body)
            && self.said_about(body, by).into_iter().any(|said| !self.now().can_be_outdone(said))
    }
}

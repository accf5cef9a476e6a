//! Where nodes and volumes are declared to be.

use safelight_proto::id::NodeId;
use safelight_proto::record::{Body, Explanation, Hlc, Key, Seeding, VolumeInfo};
use safelight_proto::vocabulary::{Role, Site};

use super::Manifest;
use super::view::by_anybody;

impl Manifest {
    /// Where `volume` is: its own site while it travels unmounted, else where its node stands. Where a vault's drives are
    /// while nobody can look is not believed.
    pub fn site_of(&self, volume: &VolumeInfo, node: &NodeId) -> Option<Site> {
        let studio = self.members().get(node).is_some_and(|member| member.role == Role::Studio);
        let own = volume.site.clone().filter(|_| studio && volume.absent != 0);
        own.or_else(|| self.stands_at(node))
    }

    /// Where `node` stands: while it is filled elsewhere, there; else at its own site.
    pub fn stands_at(&self, node: &NodeId) -> Option<Site> {
        self.seeding_at(node).or_else(|| self.members().get(node).map(|member| member.site.clone()))
    }

    /// The site where `node` stands until it is moved to its own, by its own word or a studio's, the latest.
    pub fn seeding_at(&self, node: &NodeId) -> Option<Site> {
        match &self.latest_entry(by_anybody(|by| Key::Seeding(*node, by)), *node)?.body {
            Body::Seeding(seeding) => seeding.at.clone(),
            _ => None,
        }
    }

    /// When `node` was last declared to have arrived at its own site; zero if that is not the standing record.
    pub fn arrived_at(&self, node: &NodeId) -> Hlc {
        let entry = self.latest_entry(by_anybody(|by| Key::Seeding(*node, by)), *node);
        let arrival = Body::Seeding(Seeding::new(*node, None));
        entry.filter(|entry| entry.body == arrival).map_or(Hlc::default(), |entry| entry.hlc)
    }

    /// The owner's explanation for the meetings of `node`. A vault cannot explain its own away.
    pub fn explanation(&self, node: &NodeId) -> Option<Explanation> {
        let entry = self.latest_entry(by_anybody(|by| Key::Seeding(*node, by)), *node)?;
        let Body::Seeding(seeding) = &entry.body else { return None };
        seeding
            .explanation
            .filter(|_| self.members().ever(&entry.author).is_some_and(|by| by.role == Role::Studio))
    }
}

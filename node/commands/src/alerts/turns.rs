//! Which of several computers that reach the same person speaks: of those that answer the first in a fixed order. The next steps in
//! when nothing was heard of it for a while.

use safelight_proto::id::NodeId;
use safelight_proto::record::Way;

/// A computer of the library, as this one sees it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Peer {
    pub node: NodeId,
    /// Studios come first: they know the names of shoots.
    pub is_studio: bool,
    /// It is this one, or answers.
    pub is_near: bool,
    /// Whom it reaches, and what it told them.
    pub ways: Vec<Way>,
}

/// How many computers come before `me` in reaching `target`.
pub fn before(me: &NodeId, is_studio: bool, peers: &[Peer], target: u32) -> u64 {
    let own = (!is_studio, *me);
    let reaches = |peer: &&Peer| peer.is_near && peer.ways.iter().any(|way| way.target == target);
    peers.iter().filter(reaches).filter(|peer| (!peer.is_studio, peer.node) < own).count() as u64
}

#[cfg(test)]
mod tests {
    use super::*;

    fn peer(number: u8, is_studio: bool, targets: &[u32]) -> Peer {
        let ways = targets.iter().map(|target| Way { target: *target, told: Vec::new() }).collect();
        Peer { node: NodeId([number; 32]), is_studio, is_near: true, ways }
    }

    #[test]
    fn all_agree_on_one_order_of_those_that_answer() {
        let mut peers =
            vec![peer(1, false, &[7]), peer(2, true, &[7, 8]), peer(3, false, &[8]), peer(4, false, &[7])];
        let places = |peers: &[Peer], target| {
            peers.iter().map(|peer| before(&peer.node, peer.is_studio, peers, target)).collect::<Vec<_>>()
        };
        assert_eq!(
            places(&peers, 7),
            [1, 0, 2, 2],
            "the third does not reach them, and would come after both"
        );
        peers[1].is_near = false;
        assert_eq!(before(&peers[0].node, false, &peers, 7), 0);
        assert_eq!(before(&peers[3].node, false, &peers, 7), 1);
    }
}

//! What is wrong with this computer's connections, the worst first, each with what to do about it. Pure: it judges facts.

use safelight_common::notice::{Kind, public};
use safelight_common::units::plain;
use safelight_common::{Notice, Step, notice};
use safelight_platform::host::{HOW_TO_ALLOW_NETWORK, HOW_TO_SET_CLOCK};

use super::document::{Finding, OwnAddress, Reached, Severity, Source};
use crate::overview::nodes::{NodeDoc, NodeState};

/// What is known.
pub struct Facts {
    /// No other computer belongs to the library, or is invited.
    pub is_alone: bool,
    /// All members, this one included.
    pub nodes: Vec<NodeDoc>,
    pub own: Vec<OwnAddress>,
    /// Names that the owner announces and that stand for nothing.
    pub names_without_address: Vec<String>,
    /// Why the nodes that are away were not reached last.
    pub missed: Vec<(String, String)>,
    /// Clocks that differ, as sentences.
    pub clocks: Vec<Notice>,
    /// Drives that cannot be used, by folder, and why.
    pub drives: Vec<(String, Notice)>,
}

/// Ports and addresses as people forward them.
const PORT: u16 = 3210;

pub fn findings(facts: &Facts) -> Vec<Finding> {
    let mut found = Vec::new();
    for name in &facts.names_without_address {
        let text = format!(
            "The name {} does not resolve to an address, so other computers cannot use it to find this one",
            plain(name)
        );
        let next =
            notice!("correct the name at your DNS provider, or announce another one: {}", Step::Announce);
        found.push(finding("name-without-address", Severity::Problem, text, Some(next)));
    }
    found.extend(facts.missed.iter().map(|(node, reason)| away(node, reason)));
    found.extend(reachability(facts));
    found.extend(
        facts
            .clocks
            .iter()
            .map(|text| finding("clock", Severity::Problem, text.clone(), Some(HOW_TO_SET_CLOCK.into()))),
    );
    for (folder, reason) in &facts.drives {
        let text = notice!("The drive at {} cannot be used: {}", public(&plain(folder)), reason);
        let next = "plug it in, or give Safelight's user permission to write to it";
        found.push(finding("drive", Severity::Problem, text, Some(next.into())));
    }
    found.sort_by_key(|finding| finding.severity);
    found
}

/// Whether others get here, and what keeps them out.
fn reachability(facts: &Facts) -> Option<Finding> {
    let relayed = || facts.own.iter().any(|own| own.source == Source::Relay);
    let reached = |wanted| facts.own.iter().find(|own| own.reached == wanted && own.source != Source::Relay);
    if let Some(own) = reached(Reached::Yes) {
        let text =
            notice!("Others reach this computer directly, at {}", Notice::part(Kind::Address, &own.address));
        return Some(finding("reachable", Severity::Fine, text, None));
    }
    let lan = facts.own.iter().find(|own| own.source == Source::Machine && !own.public);
    let lan = lan.and_then(|own| own.address.split('/').nth(2)).unwrap_or("this computer");
    let advice = notice!(
        "forward port {} (TCP and UDP) on your router to {}, then announce your router's name or address: {}. Or \
         add a cloud server with `{}` there, and connect to it from here with `{}`",
        public(&PORT),
        public(&lan),
        Step::Announce,
        Step::Join,
        Step::CallNode
    );
    let firewall = facts.own.iter().find(|own| own.reached == Reached::No && own.public);
    match firewall {
        _ if facts.is_alone => Some(finding(
            if facts.own.iter().any(|own| own.public) { "untried" } else { "only-here" },
            Severity::Fine,
            "This is your only computer, so nothing needs to connect to it. Buckets need no open port",
            None,
        )),
        _ if relayed() => Some(finding(
            "reachable-through-others",
            Severity::Note,
            "Other computers cannot connect to this one directly. They connect through a third computer, which \
             is slower",
            Some(advice),
        )),
        Some(own) => Some(finding(
            "blocked",
            Severity::Problem,
            notice!(
                "Other computers could not connect to {} ({}). A firewall or your router blocks them",
                Notice::part(Kind::Address, &own.address),
                Notice::part(Kind::Trace, &own.reason.as_deref().map(plain).unwrap_or_default())
            ),
            Some(advice),
        )),
        None if facts.own.iter().any(|own| own.public) => Some(finding(
            "untried",
            Severity::Note,
            "No computer at another place has tried to connect to this one yet",
            Some(notice!("if another computer cannot connect, {}", advice)),
        )),
        None => Some(finding(
            "only-here",
            Severity::Problem,
            "Only computers on your local network can reach this one, so its invites do not work elsewhere",
            Some(advice),
        )),
    }
}

fn finding(code: &str, severity: Severity, text: impl Into<Notice>, next: Option<Notice>) -> Finding {
    let steps = next.iter().flat_map(Notice::steps).cloned().collect();
    Finding { code: code.into(), severity, text: text.into(), next, steps }
}

fn away(node: &str, reason: &str) -> Finding {
    let text =
        notice!("{} is not connected: {}", public(&plain(node)), Notice::part(Kind::Trace, &plain(reason)));
    let step = Step::AddressOf { node: node.into() };
    let next = notice!(
        "{}check that Safelight runs there. If its address has changed: {}",
        public(&HOW_TO_ALLOW_NETWORK),
        step
    );
    finding("not-connected", Severity::Problem, text, Some(next))
}

/// Nodes that should be here and are not.
pub fn absent(nodes: &[NodeDoc]) -> impl Iterator<Item = &NodeDoc> {
    nodes.iter().filter(|node| matches!(node.state, NodeState::Away | NodeState::Unseen))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn own(address: &str, source: Source, public: bool, reached: Reached) -> OwnAddress {
        let reason = (reached == Reached::No).then(|| "timed out".to_owned());
        OwnAddress { address: address.into(), source, public, reached, reason, seconds: 60 }
    }

    fn facts(own: Vec<OwnAddress>) -> Facts {
        Facts {
            is_alone: false,
            nodes: Vec::new(),
            own,
            names_without_address: Vec::new(),
            missed: Vec::new(),
            clocks: Vec::new(),
            drives: Vec::new(),
        }
    }

    fn first(facts: &Facts) -> Finding {
        findings(facts).remove(0)
    }

    #[test]
    fn the_first_finding_names_what_keeps_others_out() {
        let lan = || own("/ip4/192.168.1.2/tcp/3210", Source::Machine, false, Reached::Unknown);
        let found = first(&facts(vec![lan()]));
        assert_eq!((found.code.as_str(), found.severity), ("only-here", Severity::Problem));
        assert!(found.next.is_some_and(|next| next.contains("192.168.1.2")), "where the port has to lead");
        let alone = first(&Facts { is_alone: true, ..facts(vec![lan()]) });
        assert_eq!((alone.severity, alone.next), (Severity::Fine, None));
        let closed = || own("/ip6/2001:db8::1/tcp/3210", Source::Machine, true, Reached::No);
        let found = first(&facts(vec![lan(), closed()]));
        assert!(found.code == "blocked" && found.text.contains("timed out"), "{found:?}");
        let relay = own("/ip4/198.51.100.1/tcp/1/p2p-circuit", Source::Relay, false, Reached::Unknown);
        assert_eq!(first(&facts(vec![lan(), closed(), relay])).code, "reachable-through-others");
        let open = own("/ip4/198.51.100.9/tcp/3210", Source::Router, true, Reached::Yes);
        assert_eq!(first(&facts(vec![lan(), closed(), open])).severity, Severity::Fine);
    }

    #[test]
    fn problems_come_before_notes() {
        let mut facts = facts(vec![own("/ip4/198.51.100.9/tcp/3210", Source::Machine, true, Reached::Yes)]);
        facts.missed.push(("toms-nas".into(), "connection refused".into()));
        let found = findings(&facts);
        assert_eq!(found.iter().map(|f| f.code.as_str()).collect::<Vec<_>>(), ["not-connected", "reachable"]);
    }
}

//! Which computers run an older Safelight than others.

use safelight_common::notice::public;
use safelight_common::{Notice, notice};

use super::nodes::NodeDoc;

/// A sentence about the computers that are behind; nothing when all run the same, as far as it is known.
pub fn behind(nodes: &[NodeDoc]) -> Option<Notice> {
    let known = || nodes.iter().filter_map(|node| Some((node, numbers(node.version.as_deref()?)?)));
    let (newest, of) = known().map(|(node, version)| (version, node)).max_by(|(a, _), (b, _)| a.cmp(b))?;
    let old: Vec<&str> =
        known().filter(|(_, version)| *version < newest).map(|(node, _)| node.name.as_str()).collect();
    let (last, rest) = old.split_last()?;
    let who = if rest.is_empty() { (*last).to_owned() } else { format!("{} and {last}", rest.join(", ")) };
    Some(notice!(
        "version-behind",
        "Update Safelight on {}. {} already runs {}. Install the new version over the old one. Your photos, \
         drives and settings are kept",
        public(&who),
        public(&of.name),
        public(&of.version.as_deref().unwrap_or_default())
    ))
}

pub fn numbers(version: &str) -> Option<[u64; 3]> {
    let mut parts = version.split('.').map(|part| part.parse().ok());
    Some([parts.next()??, parts.next()??, parts.next()??])
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::overview::nodes::NodeState;

    fn node(name: &str, version: Option<&str>) -> NodeDoc {
        NodeDoc {
            id: name.into(),
            name: name.into(),
            site: name.into(),
            role: "vault".into(),
            state: NodeState::Online,
            leaving: false,
            addresses: vec![],
            way: None,
            version: version.map(str::to_owned),
        }
    }

    #[test]
    fn who_is_behind_is_told_how_to_update() {
        let new = node("studio", Some("0.10.0"));
        assert_eq!(behind(&[new.clone(), node("nas", None), node("vm", Some("0.10.0"))]), None);
        let all = [node("nas", Some("0.9.1")), new, node("vm", Some("0.1.0")), node("old", Some("nonsense"))];
        let said = behind(&all).expect("two are");
        assert!(said.starts_with("Update Safelight on nas and vm. studio already runs 0.10.0."), "{said}");
    }
}

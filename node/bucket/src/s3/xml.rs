//! The XML of S3, which is never more than a root with fields and with entries that have fields.

use std::collections::BTreeMap;

use roxmltree::{Document, Node};

use crate::error::{BucketError, Result};

/// [`Element::of`] recurses, so deeper text is refused. Each tag that opens counts, and each that closes.
const MAX_DEPTH: i32 = 32;

#[derive(Debug, Default)]
pub(crate) struct Element {
    pub name: String,
    fields: BTreeMap<String, String>,
    pub entries: Vec<Element>,
}

impl Element {
    fn of(node: Node<'_, '_>) -> Self {
        let name = |node: Node<'_, '_>| node.tag_name().name().to_owned();
        let mut element = Self { name: name(node), ..Self::default() };
        for child in node.children().filter(Node::is_element) {
            match child.first_element_child() {
                Some(_) => element.entries.push(Self::of(child)),
                None => drop(element.fields.insert(name(child), child.text().unwrap_or_default().to_owned())),
            }
        }
        element
    }

    /// The text of a field; empty if there is none.
    pub(super) fn get(&self, field: &str) -> &str {
        self.fields.get(field).map_or("", String::as_str)
    }

    /// A date in milliseconds since 1970; zero if there is none.
    pub(crate) fn millis(&self, field: &str) -> u64 {
        chrono::DateTime::parse_from_rfc3339(self.get(field))
            .map_or(0, |date| date.timestamp_millis().max(0) as u64)
    }
}

pub(crate) fn parse(text: &str) -> Result<Element> {
    let mut depth = 0;
    for tag in text.split('<').skip(1) {
        let (head, rest) = tag.split_once('>').unwrap_or_default();
        let is_empty = head.ends_with('/') && !rest.contains('>');
        depth += if tag.starts_with('/') { -1 } else { i32::from(!is_empty) };
        // Comments and instructions could hide tags from this count. S3 has none but the declaration.
        if depth > MAX_DEPTH || tag.starts_with('!') || tag.starts_with('?') && !head.ends_with('?') {
            return Err(BucketError::NotS3);
        }
    }
    // Servers keep a slow answer alive with spaces.
    Ok(Element::of(Document::parse(text.trim()).map_err(|_| BucketError::NotS3)?.root_element()))
}

/// The error that `text` is, if it is one.
pub(super) fn error(text: &str) -> Option<Element> {
    text.contains("<Error").then(|| parse(text).ok()).flatten().filter(|root| root.name == "Error")
}

pub(super) fn escape(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn endless_nesting_is_refused() {
        for level in ["<a>", "<a b='/>'>", "<a><!-- </a></a> -->", "<a><?b </a></a> ?>"] {
            assert_eq!(parse(&level.repeat(100_000)).unwrap_err(), BucketError::NotS3);
        }
        let page = format!("  <?xml version='1.0'?>\n<a>{}</a>", "<b><c/><d>&quot;</d></b>".repeat(1000));
        assert_eq!(parse(&page).unwrap().entries[999].get("d"), "\"");
    }
}

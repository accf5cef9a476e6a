//! Finds the tags in rendered pages. Templates escape `<`, `>` and `"` in all text and quote every attribute,
//! so no HTML parser is needed.

use maud::Render;

/// A start or end tag.
#[derive(Clone, Copy)]
pub struct Tag<'a> {
    /// Byte offset of its `<` in the page.
    pub start: usize,
    /// The text between `<` and `>`.
    inner: &'a str,
}

pub fn tags(html: &str) -> impl Iterator<Item = Tag<'_>> {
    html.match_indices('<')
        .filter_map(|(start, _)| Some(Tag { start, inner: html[start + 1..].split_once('>')?.0 }))
}

impl<'a> Tag<'a> {
    /// `input`, or `/form` for an end tag.
    pub fn name(&self) -> &'a str {
        self.inner.split(' ').next().unwrap_or_default()
    }

    /// Byte offset just past its `>`.
    pub fn end(&self) -> usize {
        self.start + self.inner.len() + 2
    }

    /// Each attribute with its value, still escaped.
    fn attributes(&self) -> impl Iterator<Item = (&'a str, &'a str)> {
        let mut rest = &self.inner[self.name().len()..];
        std::iter::from_fn(move || {
            rest = rest.strip_prefix(' ')?;
            let (name, after) = rest.split_at(rest.find([' ', '=']).unwrap_or(rest.len()));
            let quoted = after.strip_prefix("=\"").and_then(|quoted| quoted.split_once('"'));
            let (value, after) = quoted.unwrap_or(("", after));
            rest = after;
            Some((name, value))
        })
    }

    /// The value of an attribute; empty where there is none.
    pub fn get(&self, name: &str) -> String {
        let value = self.attributes().find(|(key, _)| *key == name).map_or("", |(_, value)| value);
        value.replace("&quot;", "\"").replace("&lt;", "<").replace("&gt;", ">").replace("&amp;", "&")
    }

    /// Renders the tag with these attributes set, or removed where the value is `None`.
    pub fn with(&self, changes: &[(&str, Option<String>)]) -> String {
        let kept = self.attributes().filter(|(name, _)| changes.iter().all(|(changed, _)| changed != name));
        let set =
            changes.iter().filter_map(|(name, value)| Some((*name, value.as_ref()?.render().into_string())));
        let all = kept.map(|(name, value)| (name, value.to_owned())).chain(set);
        all.fold(format!("<{}", self.name()), |tag, (name, value)| format!("{tag} {name}=\"{value}\"")) + ">"
    }

    /// Whether it is a field that people fill in or choose from.
    pub fn is_control(&self) -> bool {
        matches!(self.name(), "input" | "select" | "textarea") && self.get("type") != "hidden"
    }
}

/// Replaces byte ranges, which must not overlap. An empty range inserts.
pub fn edited(html: &str, mut edits: Vec<(usize, usize, String)>) -> String {
    edits.sort_by_key(|(start, end, _)| (*start, *end));
    let (mut page, mut copied) = (String::with_capacity(html.len()), 0);
    for (start, end, text) in edits {
        page.extend([&html[copied..start], &text]);
        copied = end;
    }
    page + &html[copied..]
}

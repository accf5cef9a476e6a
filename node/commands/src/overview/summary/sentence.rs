//! Splits and completes the sentences of a notice without losing the types of its parts.

use safelight_common::Notice;
use safelight_common::notice::Kind;

/// Returns the first sentence and the rest. A full stop inside a name does not end a sentence.
pub fn split_first(notice: &Notice) -> (Notice, Notice) {
    let parts = notice.parts();
    for (index, (kind, text)) in parts.iter().enumerate() {
        let end = [". ", "? "].iter().filter_map(|end| text.find(end)).min();
        if let (Kind::Words | Kind::Text, Some(end)) = (kind, end) {
            let first = join(&parts[..index]).then(&Notice::part(kind.clone(), &text[..=end]));
            let rest = Notice::part(kind.clone(), &text[end + 2..]).then(&join(&parts[index + 1..]));
            return (first, rest);
        }
    }
    (notice.clone(), Notice::default())
}

/// Adds a capital letter and a full stop. Names keep their case, and a command gets no full stop, since people copy it.
pub(super) fn complete(notice: &Notice) -> Notice {
    let mut parts = notice.parts().to_vec();
    if let Some((Kind::Words | Kind::Text, text)) = parts.first_mut()
        && let Some(first) = text.chars().next()
    {
        text.replace_range(..first.len_utf8(), &first.to_uppercase().to_string());
    }
    let last = parts.iter().rfind(|(_, text)| !text.is_empty());
    if last.is_some_and(|(kind, text)| {
        !matches!(kind, Kind::Step(_) | Kind::Terminal(_)) && !text.ends_with(['.', '?'])
    }) {
        parts.push((Kind::Words, ".".into()));
    }
    join(&parts)
}

fn join(parts: &[(Kind, String)]) -> Notice {
    parts.iter().fold(Notice::default(), |all, (kind, text)| all.then(&Notice::part(kind.clone(), text)))
}

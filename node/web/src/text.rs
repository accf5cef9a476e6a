//! Text for pages, addresses and tables. Templates escape by themselves whatever is put into them.

use maud::{Markup, PreEscaped, html};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use qrcode::render::svg;
use qrcode::{EcLevel, QrCode};

use crate::jargon::reworded;
use crate::tags::{edited, tags};

const DETAILS: &str = "<details class=\"technical\">";
const DETAILS_END: &str = "</details>";
const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_');

/// `text` as one part of a path, or as a value in a query.
pub fn in_url(text: &str) -> String {
    utf8_percent_encode(text, RESERVED).to_string()
}

/// `text` as one cell of a CSV file, which no spreadsheet takes for a formula.
pub fn in_csv(text: &str) -> String {
    let is_formula = text.starts_with(|c: char| "=+-@＝＋－＠".contains(c) || c.is_whitespace());
    format!("\"{}{}\"", if is_formula { "'" } else { "" }, text.replace('"', "\"\""))
}

/// A message as a sentence: with a capital and a full stop, and anything technical folded away.
pub fn sentence(message: &str) -> Markup {
    let message = message.trim_end();
    // Two dots are the name of a folder.
    let message = message.strip_suffix('.').filter(|rest| !rest.ends_with('.')).unwrap_or(message);
    let plain = reworded(message);
    let mut letters = plain.chars();
    let text: String = letters.next().into_iter().flat_map(char::to_uppercase).chain(letters).collect();
    html! { (backticks_as_code(&text)) @if !text.ends_with(['?', '.']) { "." } @if plain != message { (details(message)) } }
}

/// The same without the capital and the full stop.
pub fn with_code(text: &str) -> Markup {
    let plain = reworded(text);
    html! { (backticks_as_code(&plain)) @if plain != text { (details(text)) } }
}

fn backticks_as_code(text: &str) -> Markup {
    html! { @for (at, part) in text.split('`').enumerate() { @if at % 2 == 1 { code { (part) } } @else { (part) } } }
}

/// A message as a terminal shows it. [`details_after_text`] moves it to where HTML allows it.
fn details(original: &str) -> Markup {
    html! { (PreEscaped(DETAILS)) summary { "Details" } (backticks_as_code(original)) (PreEscaped(DETAILS_END)) }
}

/// Moves the folded details of sentences behind the paragraph, or other line of text, that they are in.
pub fn details_after_text(page: Markup) -> Markup {
    const TEXT: [&str; 9] = ["p", "small", "span", "strong", "em", "a", "label", "h1", "h2"];
    if !page.0.contains(DETAILS) {
        return page;
    }
    let (mut edits, mut waiting, mut depth) = (Vec::new(), String::new(), 0_usize);
    for tag in tags(&page.0) {
        let rest = &page.0[tag.start..];
        if depth > 0 && rest.starts_with(DETAILS) {
            let length = rest.find(DETAILS_END).map_or(0, |at| at + DETAILS_END.len());
            waiting += &rest[..length];
            edits.push((tag.start, tag.start + length, String::new()));
        } else if TEXT.contains(&tag.name()) {
            depth += 1;
        } else if tag.name().strip_prefix('/').is_some_and(|name| TEXT.contains(&name)) {
            depth = depth.saturating_sub(1);
            if depth == 0 && !waiting.is_empty() {
                edits.push((tag.end(), tag.end(), std::mem::take(&mut waiting)));
            }
        }
    }
    PreEscaped(edited(&page.0, edits))
}

/// A QR code; nothing where `text` is too long for one.
pub fn qr(text: &str, label: &str) -> Markup {
    let Ok(code) = QrCode::with_error_correction_level(text, EcLevel::L) else { return html! {} };
    let drawing = code.render::<svg::Color>().module_dimensions(1, 1).build();
    // It has squares only, none of the text.
    let drawing = PreEscaped(&drawing[drawing.find("<svg").unwrap_or_default()..]);
    html! { div.qr role="img" aria-label=(label) { (drawing) } }
}

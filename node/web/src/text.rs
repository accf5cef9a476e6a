//! Text for pages, addresses and tables. Templates escape by themselves whatever is put into them.

use maud::{Markup, PreEscaped, html};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use qrcode::render::svg;
use qrcode::{EcLevel, QrCode};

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

/// A QR code; nothing where `text` is too long for one.
pub fn qr(text: &str, label: &str) -> Markup {
    let Ok(code) = QrCode::with_error_correction_level(text, EcLevel::L) else { return html! {} };
    let drawing = code.render::<svg::Color>().module_dimensions(1, 1).build();
    // It has squares only, none of the text.
    let drawing = PreEscaped(&drawing[drawing.find("<svg").unwrap_or_default()..]);
    html! { div.qr role="img" aria-label=(label) { (drawing) } }
}

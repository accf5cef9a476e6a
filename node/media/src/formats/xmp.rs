//! XMP in a sidecar or inside a file: its marks, and what the EXIF lacks.

use roxmltree::{Document, Node};
use safelight_platform::secrets::decode_text;

use crate::formats::findings::{Findings, fill, tidy};
use crate::span::Span;
use crate::{Marks, date};

/// Lightroom writes keywords after its masks, which can take megabytes.
const XMP_BYTES_MAX: u64 = 16 << 20;
pub const KEYWORDS_MAX: usize = 100;
/// By their usual prefixes, which also hold where a writer has not declared them.
const NAMESPACES: [(&str, &str); 10] = [
    ("x", "adobe:ns:meta/"),
    ("rdf", "http://www.w3.org/1999/02/22-rdf-syntax-ns#"),
    ("xmp", "http://ns.adobe.com/xap/1.0/"),
    ("xap", "http://ns.adobe.com/xap/1.0/"),
    ("dc", "http://purl.org/dc/elements/1.1/"),
    ("exif", "http://ns.adobe.com/exif/1.0/"),
    ("exifEX", "http://cipa.jp/exif/1.0/"),
    ("aux", "http://ns.adobe.com/exif/1.0/aux/"),
    ("tiff", "http://ns.adobe.com/tiff/1.0/"),
    ("photoshop", "http://ns.adobe.com/photoshop/1.0/"),
];

pub fn is_sidecar(first_bytes: &[u8]) -> bool {
    let first = decode_text(&first_bytes[..first_bytes.len().min(super::MAGIC_BYTES as usize)]);
    first.trim_start().starts_with('<')
        && ["<?xpacket", ":xmpmeta", ":xapmeta", ":RDF"].iter().any(|start| first.contains(start))
}

/// Nothing for what is no XMP, so that a broken sidecar takes no stars away.
pub fn marks(xmp: Span) -> Option<Marks> {
    let is_root = |node: Node| ["xmpmeta", "xapmeta", "RDF"].contains(&node.tag_name().name());
    Document::parse(&text_of(xmp)?).ok().filter(|xml| xml.descendants().any(is_root)).as_ref().map(marks_in)
}

pub fn read(found: &mut Findings) -> Option<()> {
    let xml = text_of(found.xmp?)?;
    let xml = Document::parse(&xml).ok()?;
    found.marks = Some(marks_in(&xml)).filter(|marks| *marks != Marks::default());
    let text = |names: &[&str]| names.iter().find_map(|name| value(&xml, name));
    let date = |names: &[&str]| date::parse(&text(names)?);
    if let Some(stated) = date(&["exif:DateTimeOriginal", "photoshop:DateCreated"]) {
        let taken = found.taken.get_or_insert(stated);
        // The zone belongs to this date only if both show the same clock.
        if taken.local_ms.abs_diff(stated.local_ms) < 1000 {
            fill(&mut taken.offset_minutes, stated.offset_minutes);
        }
    }
    fill(&mut found.created, date(&["xmp:CreateDate"]));
    fill(&mut found.make, text(&["tiff:Make"]));
    fill(&mut found.model, text(&["tiff:Model"]));
    fill(&mut found.serial, text(&["exifEX:BodySerialNumber", "aux:SerialNumber"]));
    fill(&mut found.lens, text(&["exifEX:LensModel", "aux:Lens"]));
    fill(&mut found.artist, text(&["dc:creator"]));
    Some(())
}

/// XML in UTF-8, UTF-16 or Latin-1 below a root that declares the usual prefixes, without its padding and the zeros that cameras leave in it.
pub fn text_of(xml: Span) -> Option<String> {
    let bytes = xml.head(XMP_BYTES_MAX).bytes()?;
    let mut text = decode_text(&bytes);
    if text.split_once('>')?.0.to_uppercase().contains("ISO-8859-1") && str::from_utf8(&bytes).is_err() {
        *text = bytes.into_iter().map(char::from).collect();
    }
    let text = text.replace(|letter| letter < ' ', " ");
    let end = text.find("<?xpacket end").or(text.rfind('>').map(|at| at + 1))?;
    let text = text.get(text.find('<')?..end)?;
    let text = if text.starts_with("<?xml") { text.split_once("?>")?.1 } else { text };
    let text = if text.trim_start().starts_with("<!DOCTYPE") { text.split_once('>')?.1 } else { text };
    let prefixes = NAMESPACES.map(|(prefix, uri)| format!(" xmlns:{prefix}='{uri}'")).concat();
    Some(format!("<root{prefixes}>{text}</root>"))
}

fn marks_in(xml: &Document) -> Marks {
    let rating = value(xml, "xmp:Rating").and_then(|rating| rating.parse::<f32>().ok());
    Marks {
        stars: rating.map_or(0, |rating| rating.clamp(0.0, 5.0) as u8),
        label: value(xml, "xmp:Label"),
        keywords: values(xml, "dc:subject").unwrap_or_default(),
    }
}

fn value(xml: &Document, name: &str) -> Option<String> {
    values(xml, name)?.into_iter().next()
}

/// The texts of a property, which is an attribute or an element.
fn values(xml: &Document, name: &str) -> Option<Vec<String>> {
    let (prefix, local) = name.split_once(':')?;
    let name = (NAMESPACES.iter().find(|(usual, _)| *usual == prefix)?.1, local);
    // A pantry has the properties of other files, which were placed in this one.
    let is_own = |node: &Node| node.ancestors().all(|above| above.tag_name().name() != "Pantry");
    let node =
        xml.descendants().filter(|node| node.has_attribute(name) || node.has_tag_name(name)).find(is_own)?;
    let own_text = |node: Node| {
        tidy(&String::from_iter(node.children().filter(Node::is_text).filter_map(|text| text.text())))
    };
    Some(match node.attribute(name) {
        Some(text) => Vec::from_iter(tidy(text)),
        None => node.descendants().filter_map(own_text).take(KEYWORDS_MAX).collect(),
    })
}

//! XMP inside a file, for what its EXIF lacks. Properties are found by their usual names, without an XML parser.

use crate::date;
use crate::formats::findings::{Findings, fill, tidy};

const XMP_BYTES_MAX: u64 = 256 << 10;

pub fn read(found: &mut Findings) -> Option<()> {
    let xml = found.xmp?.head(XMP_BYTES_MAX).bytes()?;
    let xml = String::from_utf8_lossy(&xml);
    let text = |names: &[&str]| names.iter().find_map(|name| property(&xml, name));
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

/// The value of an attribute, or the first text within an element.
pub fn property(xml: &str, name: &str) -> Option<String> {
    let value = if let Some((_, rest)) = xml.split_once(&format!("{name}=")) {
        let quote = rest.chars().next().filter(|quote| matches!(quote, '"' | '\''))?;
        rest.split(quote).nth(1)?
    } else {
        let inner = xml.split_once(&format!("<{name}>"))?.1.split_once(&format!("</{name}>"))?.0;
        inner.split('>').filter_map(|part| part.split('<').next()).find(|text| !text.trim().is_empty())?
    };
    let escapes =
        [("&lt;", "<"), ("&gt;", ">"), ("&quot;", "\""), ("&apos;", "'"), ("&#39;", "'"), ("&amp;", "&")];
    tidy(&escapes.iter().fold(value.to_owned(), |text, (escape, plain)| text.replace(escape, plain)))
}

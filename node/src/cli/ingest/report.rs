//! The report of an ingest: as text, as JSON, and for each card as a media hash list (ASC MHL 2.0).
//!
//! Nothing is ever written to a card. So its `ascmhl` folder lies in the report, and fits any copy of the card.

use std::path::{Path, PathBuf};
use std::{fs, io};

use chrono::{DateTime, SecondsFormat, Utc};
use ring::digest::{SHA512, digest};
use safelight_common::screen::json_line;
use safelight_common::units::plain;
use safelight_library::ingest::document::{IngestDoc, IngestSourceDoc};
use safelight_library::restore::files::Folders;
use safelight_platform::device::label;
use safelight_platform::fs::durable::replace;

use super::text;

const XML: &str = r#"<?xml version="1.0" encoding="UTF-8"?>"#;

/// Writes it into a new folder below `reports`, and gives that.
pub fn write(reports: &Path, ingest: &IngestDoc) -> io::Result<PathBuf> {
    let (now, mut names) = (Utc::now(), Folders::default());
    let stamp = now.format("%Y-%m-%d_%H%M%SZ");
    let folder = loop {
        let folder = reports.join(names.name(&format!("{stamp} {}", ingest.shoot)));
        match fs::create_dir(&folder) {
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {}
            made => break made.map(|()| folder)?,
        }
    };
    replace(&folder.join(names.name("report.txt")), text(ingest).as_bytes())?;
    replace(&folder.join(names.name("report.json")), json_line(&serde_json::to_value(ingest)?).as_bytes())?;
    for card in ingest.sources.iter().filter(|card| !card.taken.is_empty()) {
        let name = names.name(&label(Path::new(&card.path)));
        let (history, list) = (folder.join(&name).join("ascmhl"), hash_list(card, &ingest.left_out, now));
        let file = format!("0001_{name:.48}_{stamp}.mhl");
        fs::create_dir_all(&history)?;
        replace(&history.join(&file), list.as_bytes())?;
        replace(&history.join("ascmhl_chain.xml"), chain(&file, &list).as_bytes())?;
    }
    Ok(folder)
}

fn text(ingest: &IngestDoc) -> String {
    let mut text = text::page(ingest);
    for card in &ingest.sources {
        text += &format!("\n{}: XXH64, bytes, path\n", plain(&card.path));
        for file in &card.taken {
            text += &format!("{} {:>13}  {}\n", file.xxh64, file.bytes, plain(&file.path));
        }
    }
    text
}

fn hash_list(card: &IngestSourceDoc, left_out: &[String], now: DateTime<Utc>) -> String {
    let (now, version) = (now.to_rfc3339_opts(SecondsFormat::Secs, false), env!("CARGO_PKG_VERSION"));
    let host = as_text(&safelight_platform::host::name());
    let ignored = ["ascmhl", "ascmhl/"].into_iter().chain(left_out.iter().map(String::as_str));
    let ignored: String =
        ignored.map(|name| format!("      <pattern>{}</pattern>\n", as_text(name))).collect();
    let mut hashes = String::new();
    hashes.extend(card.taken.iter().map(|file| {
        let (bytes, path, sum) = (file.bytes, as_text(&file.path), &file.xxh64);
        format!(
            r#"    <hash>
      <path size="{bytes}">{path}</path>
      <xxh64 action="original" hashdate="{now}">{sum}</xxh64>
    </hash>
"#
        )
    }));
    format!(
        r#"{XML}
<hashlist version="2.0" xmlns="urn:ASC:MHL:v2.0">
  <creatorinfo>
    <creationdate>{now}</creationdate>
    <hostname>{host}</hostname>
    <tool version="{version}">Safelight</tool>
  </creatorinfo>
  <processinfo>
    <process>transfer</process>
    <ignore>
{ignored}    </ignore>
  </processinfo>
  <hashes>
{hashes}  </hashes>
</hashlist>
"#
    )
}

/// Names the list by its C4 id: its SHA-512 in 88 digits of base 58.
fn chain(file: &str, list: &str) -> String {
    let (file, id) = (as_text(file), bs58::encode(digest(&SHA512, list.as_bytes())).into_string());
    format!(
        r#"{XML}
<ascmhldirectory xmlns="urn:ASC:MHL:DIRECTORY:v2.0">
  <hashlist sequencenr="1">
    <path>{file}</path>
    <c4>c4{id:1>88}</c4>
  </hashlist>
</ascmhldirectory>
"#
    )
}

/// A name as text in XML, which cannot hold most control characters at all.
fn as_text(name: &str) -> String {
    let letters = name.chars().map(|letter| match letter {
        '&' | '<' | '>' | '\t' | '\n' | '\r' => format!("&#{};", u32::from(letter)),
        ..' ' | '\u{fffe}' | '\u{ffff}' => char::REPLACEMENT_CHARACTER.to_string(),
        _ => letter.to_string(),
    });
    letters.collect()
}

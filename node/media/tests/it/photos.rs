//! Real files against what ExifTool says of them. They are not part of the repository.

use std::path::{Path, PathBuf};
use std::{env, fs};

use chrono::{DateTime, FixedOffset};
use safelight_media::{Examined, Taken};
use serde_json::Value;

use crate::skip::skip;
use crate::support::{assert_child_survives, decode, examine, examiner};

const RAW_TYPES: [&str; 10] = ["ARW", "CR2", "CR3", "CRW", "DNG", "NEF", "ORF", "PEF", "RAF", "RW2"];

/// The end of a path, what differs from the ground truth, and why.
const DIFFERENCES: &[(&str, &str, &str)] = &[
    ("IMG_0001.jpg", "date", "the phone wrote only ModifyDate, which we use"),
    ("date_error.JPG", "date", "all zeros is no date"),
    ("big_ben_no_tsoffset_but_gps_utc.jpg", "date", "we add the zone from its XMP"),
    ("CRW_0006.CRW", "orientation", "the ground truth lacks CRW's own rotation"),
    ("IMG_0008.CR3", "preview", "the same JPEG, without 7 bytes of padding"),
    ("DSCF0003.RAF", "preview", "the preview is cut off, but the thumbnail in its EXIF is whole"),
    ("DSCF0003.RAF", "thumbnail size", "that thumbnail has 160 pixels"),
    ("IMG_0649.avif", "thumbnail size", "AV1 is not decoded, and the thumbnail in its EXIF has 160 pixels"),
    ("IMG_7943.HEIC", "size", "we leave out one row that the file crops away"),
    ("IMG_7943.HEIC", "thumbnail size", "the same row"),
    ("exif-both.png", "position", "the ground truth has none; we find the same as in exif.png"),
    (".GPR", "serial", "the ground truth lacks DNG's CameraSerialNumber"),
    ("DJI_0001.tiff", "serial", "the ground truth lacks DNG's CameraSerialNumber"),
];

/// The end of a path, and why such a file has no thumbnail.
const WITHOUT_THUMBNAIL: &[(&str, &str)] = &[
    (".xmp", "a sidecar"),
    (".AAE", "a sidecar"),
    (".MOV", "video is not decoded"),
    (".mp4", "video is not decoded"),
    (".MTS", "video is not decoded"),
    (".AVI", "video is not decoded"),
    (".GPR", "a RAW without a preview"),
    ("htc.webp", "WebP is not decoded"),
    ("IMG_0010.JPG", "empty"),
    ("exif.png", "not intact: its checksums are zeros"),
    ("exif-both.png", "not intact: its checksums are zeros"),
];

fn entries(set: &str) -> Option<Vec<(PathBuf, Value)>> {
    let named = env::var_os("SAFELIGHT_PHOTOS").map(PathBuf::from);
    let beside = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../shared/photos");
    let Some(root) = named.or(beside.exists().then_some(beside)) else {
        skip(&["photos"], "no real photos; SAFELIGHT_PHOTOS names a folder");
        return None;
    };
    let folder = root.join(set);
    let manifest: Value = serde_json::from_slice(&fs::read(folder.join("manifest.json")).unwrap()).unwrap();
    let path = |entry: &Value| folder.join(entry["path"].as_str().unwrap()).canonicalize().unwrap();
    Some(manifest["entries"].as_array().unwrap().iter().map(|entry| (path(entry), entry.clone())).collect())
}

fn text(value: &Value) -> Option<String> {
    value.as_str().map(|text| text.trim().to_owned()).or(value.as_number().map(ToString::to_string))
}

fn true_date(truth: &Value) -> Option<String> {
    let tags = ["DateTimeOriginal", "Keys_CreationDate", "QuickTime_CreateDate_UTC", "CreateDate"];
    let (tag, date) = tags.into_iter().find_map(|tag| Some((tag, text(&truth[tag])?)))?;
    let (clock, zone) = date.trim_end_matches(" DST").split_at(19);
    let zone =
        text(&truth["OffsetTimeOriginal"]).unwrap_or(if tag.ends_with("UTC") { "Z" } else { zone }.into());
    Some(format!("{clock}.{:0<3.3}{zone}", text(&truth["SubSecTimeOriginal"]).unwrap_or_default()))
}

fn show_date(taken: Taken) -> String {
    let clock = DateTime::from_timestamp_millis(taken.local_ms).unwrap().format("%Y:%m:%d %T%.3f");
    let zone = taken
        .offset_minutes
        .map(|minutes| FixedOffset::east_opt(i32::from(minutes) * 60).unwrap().to_string());
    format!("{clock}{}{}", zone.unwrap_or_default(), if taken.is_utc { "Z" } else { "" })
}

fn camera_agrees(camera: Option<&str>, truth: &Value) -> bool {
    let (Some(camera), Some(model), Some(make)) = (camera, text(&truth["Model"]), text(&truth["Make"]))
    else {
        return camera.is_none() && truth["Model"].is_null();
    };
    let brand = if model.starts_with("PENTAX") { "PENTAX" } else { make.split(' ').next().unwrap() };
    camera == format!("{brand} {}", model.trim_start_matches(brand).trim_start())
}

fn differences(found: &Examined, entry: &Value) -> Vec<&'static str> {
    let truth = &entry["truth"];
    let turn = truth["Rotation"].as_u64().map(|degrees| [1, 6, 3, 8][degrees as usize / 90]);
    let rounded = |(latitude, longitude): (f64, f64)| format!("{latitude:.7} {longitude:.7}");
    let position = truth["GPSLatitude"].as_f64().zip(truth["GPSLongitude"].as_f64());
    let is_raw = RAW_TYPES.iter().any(|raw| truth["FileType"] == *raw);
    let previews = entry["previews"]
        .as_array()
        .into_iter()
        .flatten()
        .filter(|preview| is_raw && preview["decodes"] == true);
    let largest = previews
        .clone()
        .filter(|preview| preview["kind"] == "jpeg")
        .max_by_key(|preview| preview["width"].as_u64());
    let source_side = previews
        .filter_map(|preview| preview["width"].as_u64())
        .max()
        .or(truth["ImageWidth"].as_u64().max(truth["ImageHeight"].as_u64()));
    let side =
        found.thumbnail.as_ref().map(|jpeg| decode(jpeg).0).map(|(width, height)| width.max(height) as u64);
    let checks = [
        ("date", found.taken.map(show_date) == true_date(truth)),
        ("camera", camera_agrees(found.camera.as_deref(), truth)),
        ("serial", found.serial == text(&truth["SerialNumber"])),
        (
            "size",
            found.pixels.map(|(width, height)| format!("{width} {height}")) == text(&truth["ImageSize"]),
        ),
        ("orientation", found.orientation.map(u64::from) == truth["Orientation"].as_u64().or(turn)),
        ("position", found.position.map(rounded) == position.map(rounded)),
        (
            "preview",
            found.embedded.map(|(_, length)| length) == largest.and_then(|jpeg| jpeg["bytes"].as_u64()),
        ),
        ("thumbnail size", side.is_none() || side == source_side.map(|side| side.min(320))),
    ];
    checks.into_iter().filter(|(_, agrees)| !agrees).map(|(what, _)| what).collect()
}

#[test]
fn the_card_agrees_with_its_ground_truth() {
    let Some(entries) = entries("card") else { return };
    let mut examiner = examiner();
    let mut surprises = Vec::new();
    for (path, entry) in entries {
        let name = entry["path"].as_str().unwrap();
        let found = examine(&mut examiner, &path);
        if found.thumbnail.is_some() == WITHOUT_THUMBNAIL.iter().any(|(end, _)| name.ends_with(end)) {
            surprises.push(format!("{name}: has a thumbnail: {}", found.thumbnail.is_some()));
        }
        // The ground truth of a sidecar describes another file, so nothing is expected of it.
        let actual = differences(&found, if name.ends_with(".xmp") { &Value::Null } else { &entry });
        let listed: Vec<_> =
            DIFFERENCES.iter().filter(|(end, ..)| name.ends_with(end)).map(|(_, what, _)| *what).collect();
        if actual != listed {
            surprises.push(format!(
                "{name}: {actual:?}, not {listed:?}: {:?}",
                Examined { thumbnail: None, ..found }
            ));
        }
    }
    assert!(surprises.is_empty(), "{}", surprises.join("\n"));
}

#[test]
fn malformed_files_neither_crash_nor_hang_the_child() {
    let Some(entries) = entries("malformed") else { return };
    let paths: Vec<_> = entries.into_iter().map(|(path, _)| path).collect();
    let mut examiner = examiner();
    for path in &paths {
        examine(&mut examiner, path);
    }
    assert_child_survives(&paths);
}

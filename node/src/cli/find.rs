//! `find`: files anywhere in the library.

use clap::Args;
use safelight_commands::find::{Circle, DEFAULT_LIMIT, Find, FindDoc, FoundDoc, MAX_LIMIT};
use safelight_common::Failure;
use safelight_common::units::{bytes, counted, plain};
use safelight_library::listing::date::Period;
use safelight_library::listing::kind::Kind;
use safelight_proto::catalog::Position;

use super::args::GlobalArgs;
use super::complete;
use super::output::Shown;
use super::table::Align::{Left, Right};
use super::table::table;

/// `find`
#[derive(Debug, Args)]
#[command(
    after_help = "Examples:\n  safelight find smith 4711\n  safelight find --date 2026-06..2026-08 --camera r6 --kind raw\n  \
                        safelight find --near 48.8584,2.2945 --within 500m"
)]
pub struct FindArgs {
    /// Parts of the name of the file or its shoot, keywords, a label, or a date such as 15 June 2024
    #[arg(value_name = "WORD")]
    words: Vec<String>,
    /// Taken in this year, month or day, or FROM..TO
    #[arg(long)]
    date: Option<Period>,
    /// A part of the camera's name
    #[arg(long)]
    camera: Option<String>,
    /// With at least this many stars
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u8).range(1..=5))]
    stars: Option<u8>,
    /// Of this file type; separate several with commas
    #[arg(long, value_enum, value_delimiter = ',')]
    kind: Vec<Kind>,
    /// A part of the shoot's name
    #[arg(long, add = complete::shoots())]
    shoot: Option<String>,
    /// Taken near this latitude and longitude
    #[arg(long, value_name = "LATITUDE,LONGITUDE", value_parser = position, allow_hyphen_values = true)]
    near: Option<Position>,
    /// The maximum distance
    #[arg(long, value_name = "DISTANCE", default_value = "5km", value_parser = metres, requires = "near")]
    within: u32,
    /// The maximum number of results
    #[arg(long, value_name = "N", default_value_t = DEFAULT_LIMIT, value_parser = clap::value_parser!(u32).range(..=i64::from(MAX_LIMIT)))]
    limit: u32,
}

fn position(text: &str) -> Result<Position, String> {
    let degrees = |text: &str| text.trim().parse().ok();
    let halves = text.split_once(',');
    let position = halves.and_then(|(north, east)| Position::from_degrees(degrees(north)?, degrees(east)?));
    position.ok_or_else(|| "write latitude and longitude, such as 48.8584,2.2945".into())
}

fn metres(text: &str) -> Result<u32, String> {
    let read =
        |(unit, metres): (&str, f64)| Some(text.strip_suffix(unit)?.trim().parse::<f64>().ok()? * metres);
    let metres = [("km", 1000.0), ("mi", 1609.344), ("m", 1.0)].into_iter().find_map(read);
    let metres = metres.filter(|metres| *metres >= 1.0).map(|metres| metres as u32);
    metres.ok_or_else(|| "write a distance such as 500m, 5km or 3mi".into())
}

pub fn find(args: FindArgs, global: &GlobalArgs) -> Result<Shown, Failure> {
    let FindArgs { words, date, camera, stars, kind, shoot, near, within, limit } = args;
    let near = near.map(|at| Circle { latitude_e7: at.latitude, longitude_e7: at.longitude, metres: within });
    let (stars, limit) = (stars.unwrap_or(0), Some(limit));
    global.ask(Find { words, date, camera, kinds: kind, shoot, near, stars, per_photo: false, limit }, page)
}

fn page(found: &FindDoc) -> String {
    let row = |file: &FoundDoc| {
        let minute: String = file.taken.replace('T', " ").chars().take("2026-11-21 14:30".len()).collect();
        let taken = if file.guessed { minute + "?" } else { minute };
        let camera = file.camera.clone().unwrap_or_default();
        let path = file
            .today
            .as_ref()
            .map_or(file.path.clone(), |today| format!("{today} (stored as {})", file.path));
        vec![
            file.shoot.clone(),
            if file.culled { path + " (culled)" } else { path },
            taken,
            bytes(file.bytes),
            camera,
        ]
    };
    let rows: Vec<_> = found.files.iter().map(row).collect();
    let head = [("shoot", Left), ("path", Left), ("taken", Left), ("size", Right), ("camera", Left)];
    let mut text = match found.total {
        0 => "Nothing found".to_owned(),
        total => table(&head, &rows) + &counted(total, "file", "files"),
    };
    text += if found.total > rows.len() as u64 { "; --limit shows more.\n" } else { ".\n" };
    if found.files.iter().any(|file| file.guessed) {
        text += "? The file has no capture date, so this is when it was last changed.\n";
    }
    if !found.not_searched.is_empty() {
        let shoots = plain(&found.not_searched.join(", "));
        text += &format!("NOT searched, because their lists of files have not arrived yet: {shoots}\n");
    }
    text
}

//! The drives in the form of a new computer. Those that a container's settings name keep their limit and kind.

use std::path::Path;

use maud::{Markup, html};
use safelight_common::container;
use safelight_common::units::bytes;
use safelight_drive::arg::escape_path;

use super::choices::DriveChoice;
use crate::fields::{Fields, wrong};
use crate::forms::{Form, drive_options};
use crate::frame::Refusal;
use crate::picker;
use crate::widgets::item;

/// The options that the form has fields for.
const IN_FORM: [&str; 2] = ["media", "capacity"];

/// A drive as the container's settings spell it. It is parsed with the form, so that a mistake in it is reported, not dropped.
#[derive(Clone, Default)]
struct Preset {
    folder: String,
    /// Each `key=value`.
    options: Vec<String>,
}

impl Preset {
    /// The first, which fills the form's fields, and the others.
    fn all() -> (Self, Vec<Self>) {
        let mut all = container::drives(std::env::vars_os()).into_iter().map(|text| {
            let mut parts = text.split(',').map(|part| part.trim().to_owned());
            Self { folder: parts.next().unwrap_or_default(), options: parts.collect() }
        });
        (all.next().unwrap_or_default(), all.collect())
    }

    fn option(&self, key: &str) -> Option<&str> {
        self.options.iter().find_map(|option| value_of(option, key))
    }

    /// The drive at `folder` as commands take it, with the options that `typed` gives in place of its own.
    fn at(&self, folder: String, typed: impl Fn(&str) -> Option<String>) -> String {
        let mut options = self.options.clone();
        for (key, value) in IN_FORM.into_iter().filter_map(|key| Some((key, typed(key)?))) {
            options.retain(|option| value_of(option, key).is_none());
            options.push(format!("{key}={value}"));
        }
        // Options can be typed behind the folder, too.
        let mut parts: Vec<String> = folder.split(',').map(String::from).collect();
        for (key, _) in parts[1..].iter().filter_map(|part| part.split_once('=')) {
            options.retain(|option| value_of(option, key.trim()).is_none());
        }
        parts.extend(options);
        parts.join(",")
    }
}

fn value_of<'a>(option: &'a str, key: &str) -> Option<&'a str> {
    option.split_once('=').filter(|(name, _)| name.trim() == key).map(|(_, value)| value.trim())
}

/// The drives that a form offers, with the values that were typed, or that are proposed before it is first sent.
pub struct Offer {
    first: Preset,
    others: Vec<Preset>,
    found: Vec<DriveChoice>,
    shown: Fields,
}

impl Offer {
    /// The drives in `ticked` are proposed.
    pub fn new(home: &Path, offered: &[DriveChoice], ticked: &[&DriveChoice], typed: &Fields) -> Self {
        let (first, others) = Preset::all();
        let mut found = offered.to_vec();
        // A second folder on a preset drive would get around its limit.
        let is_preset =
            |mount: &Path| others.iter().chain([&first]).any(|one| Path::new(&one.folder).starts_with(mount));
        found
            .retain(|drive| !drive.folder.starts_with(home) && !drive.folder.parent().is_some_and(is_preset));
        // A container's settings have already chosen its drives.
        let ticked = ticked.iter().filter(|_| first.folder.is_empty() && !container::is_container());
        let proposed = form_urlencoded::Serializer::new(String::new())
            .append_pair("folder", &first.folder)
            .extend_pairs(IN_FORM.map(|key| (key, first.option(key).unwrap_or_default())))
            .extend_pairs(others.iter().map(|one| ("drive", &one.folder)))
            .extend_pairs(ticked.map(|drive| ("drive", drive.folder.display().to_string())))
            .finish();
        let shown = if typed.has("name") { typed.clone() } else { Fields::parse(proposed.as_bytes()) };
        Self { first, others, found, shown }
    }

    /// Whether the field for a folder has to be visible, because it is filled in or nothing can be ticked.
    pub fn needs_folder(&self) -> bool {
        self.shown.has("folder") || (self.found.is_empty() && self.others.is_empty())
    }

    pub fn checkboxes(&self, form: &Form) -> Markup {
        let tick = |name: &str, folder: &str, about: String| {
            form.checkbox(item(name, about), "drive", folder, self.shown.contains("drive", folder))
        };
        html! {
            @for one in &self.others { (tick(&one.folder, &one.folder, format!("From this container's settings. {}", one.options.join(", ")))) }
            @for drive in &self.found {
                @let purpose = if drive.is_built_in() { ". Backs up new work while your other drives are unplugged." } else { "" };
                (tick(&drive.name(), &drive.folder.display().to_string(), format!("{} free{purpose}", bytes(drive.space.free))))
            }
        }
    }

    pub fn folder(&self, form: &Form) -> Markup {
        html! {
            (picker::folder(form.input("A folder of your choice", "folder").typed(&self.shown).optional().hint("Safelight stores the backup there, and changes nothing else.")))
            (drive_options(form, &self.shown))
            @if let Some(limit) = self.first.option("capacity") {
                small { "This container's settings allow " (limit) ". That applies unless you type another limit." }
            }
        }
    }
}

/// The drives that the form asks for, as commands take them.
pub fn chosen(fields: &Fields) -> Result<Vec<String>, Refusal> {
    let (first, others) = Preset::all();
    let options = fields.drive_options()?;
    let ticked = |folder: String| match others.iter().find(|one| one.folder == folder) {
        // What was proposed for the first drive says nothing about this one.
        Some(own) => own.at(folder, |key| {
            fields.text(key).filter(|typed| own.option(key).is_none() && first.option(key) != Some(typed))
        }),
        None => escape_path(&folder) + &options,
    };
    let mut drives: Vec<_> = fields.all("drive").into_iter().map(ticked).collect();
    if fields.has("folder") {
        let folder = fields.path("folder")?;
        let typed = folder.as_path().display().to_string();
        // Options may be typed after the folder, so a comma belongs to the path only if that folder exists.
        let escaped = if folder.as_path().is_dir() { escape_path(&typed) } else { typed };
        drives.push(first.at(escaped, |key| fields.text(key)));
    }
    if drives.is_empty() { Err(wrong("folder", "tick a drive, or choose a folder")) } else { Ok(drives) }
}

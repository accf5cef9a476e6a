//! `support-bundle`: one file for whoever helps you.

use std::io;
use std::io::Write;
use std::path::{Path, PathBuf};

use clap::{Args, ValueHint};
use safelight_commands::support_bundle::{BundleDoc, SupportBundle};
use safelight_common::Failure;
use safelight_common::screen::json_line;
use safelight_common::units::plain;
use safelight_platform::fs::{durable, file};
use serde::{Deserialize, Serialize};

use super::args::GlobalArgs;
use super::client::read;
use super::output::Shown;

/// `support-bundle`
#[derive(Debug, Args)]
pub struct BundleArgs {
    /// The new file to write
    #[arg(value_hint = ValueHint::FilePath)]
    file: PathBuf,
}

/// `support-bundle`.
#[derive(Debug, Serialize, Deserialize)]
struct WrittenDoc {
    file: String,
    contents: Vec<String>,
    problem: Option<String>,
}

/// `support-bundle`. Where Safelight does not run, that is what the file says.
pub fn bundle(args: BundleArgs, global: &GlobalArgs) -> Result<Shown, Failure> {
    let asked = global.client().and_then(|client| client.perform(SupportBundle {}.into(), |_| {}));
    let bundle: BundleDoc = match asked.and_then(read) {
        Ok(bundle) => bundle,
        Err(failure) => {
            let contents = vec!["the version of Safelight, and why the rest is missing".to_owned()];
            BundleDoc { contents, problem: Some(failure.to_string()), ..BundleDoc::empty() }
        }
    };
    write(&args.file, &json_line(&bundle)).map_err(|error| match error.kind() {
        io::ErrorKind::AlreadyExists => {
            Failure::new(format!("{} already exists, and was not overwritten", args.file.display()))
                .next("choose a new file")
        }
        _ => Failure::new(format!("{} cannot be written: {error}", args.file.display()))
            .next("choose a file on a drive that can be written to"),
    })?;
    let file = args.file.display().to_string();
    let written = WrittenDoc { file, contents: bundle.contents, problem: bundle.problem };
    Ok(Shown::done(written, page))
}

fn write(path: &Path, text: &str) -> io::Result<()> {
    let mut file = file::create_private(path)?;
    file.write_all(text.as_bytes()).and_then(|()| durable::sync(&file))
}

fn page(document: &WrittenDoc) -> String {
    let mut text = format!("Written to {}.\n", plain(&document.file));
    match &document.problem {
        Some(problem) => text.push_str(&format!("It has only the version, because: {}.\n", plain(problem))),
        None => {
            text.push_str("In it:\n");
            document.contents.iter().for_each(|part| text.push_str(&format!("- {}\n", plain(part))));
        }
    }
    text.push_str("It contains no photos, names of shoots or files, passwords or recovery words.\nYou can read it before you send it.\n");
    text
}

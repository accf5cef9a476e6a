//! `demo`: three places on this computer, one of them destroyed.

use std::path::PathBuf;

use clap::{Args, ValueHint};
use safelight_common::Failure;
use safelight_common::units::{bytes, counted};

use super::args::GlobalArgs;
use super::output::Shown;
use super::table::{Align, table};
use crate::demo::{self, DemoDoc, StepDoc};

/// `demo`
#[derive(Debug, Args)]
pub struct DemoArgs {
    /// Photos to use [default: generated ones]
    #[arg(long, value_name = "DIR", value_hint = ValueHint::DirPath)]
    photos: Option<PathBuf>,
}

pub fn demo(args: DemoArgs, global: &GlobalArgs) -> Result<Shown, Failure> {
    let outcome = demo::run(args.photos, global.json)?;
    Ok(Shown::new(outcome.encode(), page))
}

pub(super) fn page(document: &DemoDoc) -> String {
    let row = |step: &StepDoc| {
        let ok = if step.ok { "ok" } else { "FAILED" };
        vec![ok.to_owned(), format!("{:.1} s", step.seconds), step.name.clone()]
    };
    let head = [("", Align::Left), ("", Align::Right), ("", Align::Left)];
    let mut text = table(&head, document.steps.iter().map(row));
    let seconds: f64 = document.steps.iter().map(|step| step.seconds).sum();
    let photos = format!("{} ({})", counted(document.files, "file", "files"), bytes(document.bytes));
    text.push_str(&match document.passed {
        true => format!(
            "\n\
             A shoot of {photos} was imported at the studio. Then the studio was destroyed with all its drives.\n\
             The recovery needed only the 24 words and one computer's address, and used both surviving places.\n\
             Every file came back, identical to the last byte.\n\
             It took {seconds:.0} s"
        ),
        false => format!("\nThe demonstration FAILED with {photos}, after {seconds:.0} s"),
    });
    let held = |factor| format!(", and all drives together held {factor:.2} times the photos");
    text + &document.storage_factor.map(held).unwrap_or_default() + ".\n"
}

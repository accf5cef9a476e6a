//! `doctor`: what keeps computers apart.

use std::path::PathBuf;

use clap::{Args, ValueHint};
use safelight_commands::doctor::Doctor;
use safelight_commands::doctor::document::{DoctorDoc, Reached, Severity};
use safelight_common::Failure;
use safelight_common::units::plain;

use super::args::GlobalArgs;
use super::nodes::nodes_table;
use super::output::Shown;
use super::self_test::self_test;

/// `doctor`
#[derive(Debug, Args)]
pub struct DoctorArgs {
    /// Instead, test this computer and its drives, or the drives of these folders
    #[arg(long, value_name = "FOLDER", num_args = 0.., value_hint = ValueHint::DirPath)]
    self_test: Option<Vec<PathBuf>>,
}

pub fn doctor(args: DoctorArgs, global: &GlobalArgs) -> Result<Shown, Failure> {
    match args.self_test {
        Some(folders) => self_test(folders, global),
        None => global.ask(Doctor {}, page),
    }
}

pub(super) fn page(document: &DoctorDoc) -> String {
    let mut text = String::new();
    for finding in &document.findings {
        let mark = match finding.severity {
            Severity::Problem => "PROBLEM",
            Severity::Note => "note",
            Severity::Fine => "fine",
        };
        text.push_str(&format!("{mark}: {}.\n", plain(&finding.text)));
        if let Some(next) = &finding.next {
            text.push_str(&format!("  Next: {}\n", plain(next)));
        }
    }
    text.push_str("\nThis computer's addresses\n");
    for own in &document.addresses {
        let reached = match own.reached {
            Reached::Yes => "others get through",
            Reached::No => "nobody gets through",
            Reached::Unknown if own.public => "not tried yet",
            Reached::Unknown => "",
        };
        text.push_str(format!("  {}  {reached}", plain(&own.address)).trim_end());
        text.push('\n');
    }
    text + "\n" + &nodes_table(&document.nodes)
}

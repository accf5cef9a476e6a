//! `open`: the dashboard in a browser.

use std::os::unix::process::CommandExt;
use std::process::{Command, Stdio};

use clap::Args;

use super::args::GlobalArgs;
use super::client::read;
use super::output::Shown;
use crate::commands::failure::Failure;
use crate::commands::open::{Open, OpenDoc};
use crate::units::plain;

/// `open`
#[derive(Debug, Args)]
pub struct OpenArgs {
    /// Only print the link
    #[arg(long)]
    print: bool,
}

/// `open`.
pub fn open(args: &OpenArgs, global: &GlobalArgs) -> Result<Shown, Failure> {
    let opened = global.perform(Open {}.into())?;
    if !args.print && !global.json {
        start_browser(&read::<OpenDoc>(opened.clone())?.url);
    }
    Ok(Shown::new(opened, page))
}

/// The link is printed too, for computers without a browser.
fn start_browser(url: &str) {
    let mut opener = Command::new(if cfg!(target_os = "macos") { "open" } else { "xdg-open" });
    opener.arg(url).stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
    // Ctrl-C is not meant for the browser.
    if let Err(error) = opener.process_group(0).spawn() {
        tracing::debug!(%error, "no browser was started");
    }
}

fn page(OpenDoc { url, web }: &OpenDoc) -> String {
    let mut text = format!(
        "This link opens the dashboard on this computer, once, within five minutes:\n  {}\n",
        plain(url)
    );
    text.extend(web.network.iter().map(|url| format!("On other devices, with a password: {}\n", plain(url))));
    text.extend(web.trouble.iter().map(|trouble| format!("- {}\n", plain(trouble))));
    text
}

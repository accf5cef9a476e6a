//! macOS: `open` and `osascript`.

use std::io;
use std::process::Command;

use super::not_shown;
use crate::tool::output_of;

/// The texts are arguments, so nothing in them is taken for script.
const SCRIPT: &str =
    "on run given\ndisplay notification (item 2 of given) with title (item 1 of given)\nend run";

pub fn open_browser(url: &str) -> io::Result<()> {
    output_of(Command::new("/usr/bin/open").arg(url)).map(drop).map_err(io::Error::other)
}

pub async fn notify(title: &str, text: &str, _is_urgent: bool) -> Result<(), String> {
    let mut command = Command::new("/usr/bin/osascript");
    command.args(["-e", SCRIPT, "--", title, text]);
    tokio::task::spawn_blocking(move || output_of(&mut command))
        .await
        .map_err(not_shown)?
        .map(drop)
        .map_err(not_shown)
}

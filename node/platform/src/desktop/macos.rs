//! macOS: `open` and `osascript`.

use std::process::Command;
use std::sync::mpsc;
use std::time::Duration;
use std::{io, thread};

use super::not_shown;
use crate::tool::output_of;

/// The texts are arguments, so nothing in them is taken for script.
const NOTIFICATION: &str =
    "on run given\ndisplay notification (item 2 of given) with title (item 1 of given)\nend run";
/// A notification shows only if Script Editor may send them. An alert needs no permission. It stays for a day.
const ALERT: &str =
    "on run given\ndisplay alert (item 1 of given) message (item 2 of given) giving up after 86400\nend run";
/// A script that has not failed by then is showing its alert.
const STARTUP: Duration = Duration::from_secs(3);

pub fn open_browser(url: &str) -> io::Result<()> {
    output_of(Command::new("/usr/bin/open").arg(url)).map(drop).map_err(io::Error::other)
}

pub async fn notify(title: &str, text: &str, is_urgent: bool) -> Result<(), String> {
    let mut command = Command::new("/usr/bin/osascript");
    command.args(["-e", if is_urgent { ALERT } else { NOTIFICATION }, "--", title, text]);
    // On a thread of its own, since a runtime that ends waits for its blocking calls.
    let (sender, ended) = mpsc::channel();
    thread::spawn(move || sender.send(output_of(&mut command)));
    let outcome =
        tokio::task::spawn_blocking(move || ended.recv_timeout(STARTUP)).await.map_err(not_shown)?;
    outcome.map_or(Ok(()), |ended| ended.map(drop).map_err(not_shown))
}

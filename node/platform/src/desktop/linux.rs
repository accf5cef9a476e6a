//! Linux: the tools of freedesktop.org.

use std::io;
use std::io::ErrorKind;
use std::path::Path;
use std::process::Stdio;

use tokio::process::Command;

use crate::process::detach;

/// The program that shows notices.
const PROGRAM: &str = "notify-send";

pub fn open_browser(url: &str) -> io::Result<()> {
    let mut opener = std::process::Command::new("xdg-open");
    detach(opener.arg(url).stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null())).spawn().map(drop)
}

pub async fn notify(title: &str, text: &str, is_urgent: bool) -> Result<(), String> {
    show(Path::new(PROGRAM), title, text, is_urgent).await
}

async fn show(program: &Path, title: &str, text: &str, is_urgent: bool) -> Result<(), String> {
    let urgency = if is_urgent { "critical" } else { "normal" };
    let mut command = Command::new(program);
    command.args(["--app-name=Safelight", "--icon=camera-photo", "--urgency", urgency, "--"]);
    // Some desktops take marks in the text for formats.
    command.arg(title).arg(escaped(text));
    command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::piped()).kill_on_drop(true);
    let missing = || format!("there is no program {PROGRAM} on this computer; install libnotify");
    let done = command.output().await.map_err(|error| match error.kind() {
        ErrorKind::NotFound => missing(),
        _ => format!("{PROGRAM} does not start: {error}"),
    })?;
    match done.status.code() {
        Some(0) => Ok(()),
        // `posix_spawn` may tell this way that the program could not be started.
        Some(127) => Err(missing()),
        _ => Err(super::not_shown(String::from_utf8_lossy(&done.stderr).trim())),
    }
}

fn escaped(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;")
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::os::unix::fs::PermissionsExt;

    use super::*;

    #[tokio::test]
    async fn the_screen_gets_title_and_text_and_a_failure_is_told() {
        let temp = tempfile::tempdir().expect("temp");
        let (program, shown) = (temp.path().join("notices"), temp.path().join("shown"));
        let script = format!("#!/bin/sh\nprintf '%s\\n' \"$@\" > '{}'\n", shown.display());
        fs::write(&program, script).expect("written");
        fs::set_permissions(&program, fs::Permissions::from_mode(0o700)).expect("ours");
        let show =
            async |program: &Path| show(program, "Safelight: this is a test", "--help & <b>", false).await;
        show(&program).await.expect("shown");
        let shown = fs::read_to_string(&shown).expect("written by the program");
        assert!(shown.ends_with("--\nSafelight: this is a test\n--help &amp; &lt;b&gt;\n"), "{shown}");

        fs::write(&program, "#!/bin/sh\necho no screen >&2; exit 1\n").expect("written");
        assert!(show(&program).await.is_err_and(|why| why.contains("no screen")));
        let missing = show(&temp.path().join("none")).await;
        assert!(missing.is_err_and(|why| why.contains("install libnotify")));
    }
}

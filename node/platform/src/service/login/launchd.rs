//! A LaunchAgent, as `launchd.plist(5)` and `launchctl(1)` describe it.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs, io};

use crate::fs::durable;
use crate::process::user_id;
use crate::tool::output_of;

/// Also the id of the app, so that macOS shows its name among the login items.
const LABEL: &str = "app.safelight.Safelight";
const LAUNCHCTL: &str = "/bin/launchctl";

fn folder() -> io::Result<PathBuf> {
    Ok(env::home_dir().ok_or(io::ErrorKind::NotFound)?.join("Library/LaunchAgents"))
}

fn file() -> io::Result<PathBuf> {
    Ok(folder()?.join(format!("{LABEL}.plist")))
}

pub fn find() -> Option<String> {
    file().ok().filter(|file| file.is_file()).map(|file| file.display().to_string())
}

pub fn add(program: &Path, args: &[&str]) -> io::Result<()> {
    let text = description(program.to_str().ok_or(io::ErrorKind::InvalidFilename)?, args)?;
    fs::create_dir_all(folder()?)?;
    durable::replace(&file()?, text.as_bytes())
}

/// It is started again when it fails, and not when somebody quits it.
fn description(program: &str, args: &[&str]) -> io::Result<String> {
    // An app that is opened where it was downloaded runs from a place that is gone at the next login.
    if program.contains("/AppTranslocation/") {
        return Err(io::Error::other("move Safelight into the Applications folder first, and open it there"));
    }
    let string = |word: &&str| {
        format!("<string>{}</string>", word.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;"))
    };
    let words: String = [program].iter().chain(args).map(string).collect();
    Ok(format!(
        r#"<?xml version="1.0" encoding="UTF-8"?>
<plist version="1.0"><dict>
<key>Label</key><string>{LABEL}</string>
<key>AssociatedBundleIdentifiers</key><string>{LABEL}</string>
<key>ProgramArguments</key><array>{words}</array>
<key>RunAtLoad</key><true/>
<key>KeepAlive</key><dict><key>SuccessfulExit</key><false/></dict>
<key>ProcessType</key><string>Interactive</string>
</dict></plist>
"#
    ))
}

pub fn start(_program: &Path, _args: &[&str]) -> io::Result<()> {
    let session = format!("gui/{}", user_id());
    // An earlier description may be loaded, or none.
    let _ = output_of(Command::new(LAUNCHCTL).arg("bootout").arg(format!("{session}/{LABEL}")));
    output_of(Command::new(LAUNCHCTL).arg("bootstrap").arg(session).arg(file()?))
        .map(drop)
        .map_err(io::Error::other)
}

pub fn remove() -> io::Result<()> {
    match fs::remove_file(file()?) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        removed => removed,
    }
}

#[cfg(test)]
mod tests {
    use plist::Value;

    use super::*;

    #[test]
    fn launchd_reads_the_words_that_were_meant() {
        let words = [
            "/Applications/Safelight.app/Contents/MacOS/safelight",
            "--home",
            "/Users/Zoë & <Tom>/.safelight",
        ];
        let text = description(words[0], &words[1..]).expect("a fit place");
        let read =
            Value::from_reader_xml(text.as_bytes()).ok().and_then(Value::into_dictionary).expect("a plist");
        assert_eq!(read["ProgramArguments"], Value::Array(words.map(Value::from).into()));
        assert_eq!(read["RunAtLoad"], Value::Boolean(true));
        assert!(description("/private/var/folders/x/AppTranslocation/1/d/Safelight.app", &[]).is_err());
    }
}

//! The text of the unit, made from the one file that the repository has for it.

use std::path::{Path, PathBuf};

/// The machine's unit as the package brings it. Between `# machine` and `# end of machine` stands what a person's own lacks: such a
/// service may do what the person may, and nothing more.
const TEXT: &str = include_str!("../../../deploy/safelight.service");
/// The program and the home in that text.
pub const PROGRAM: &str = "/usr/bin/safelight";
pub const HOME: &str = "/var/lib/safelight";
/// Where the machine's service may write without being told.
const OPEN: [&str; 4] = ["/srv/safelight", "/mnt", "/media", HOME];

/// The unit for the machine.
pub fn of_machine(program: &str) -> String {
    TEXT.replace(PROGRAM, &escaped(program))
}

/// The unit for a person's session.
pub fn of_session(program: &str, home: &str) -> String {
    let mut is_machine = false;
    let mut text = String::with_capacity(TEXT.len());
    for line in TEXT.lines() {
        match line {
            "# machine" => is_machine = true,
            "# end of machine" => is_machine = false,
            _ if is_machine => {}
            "WantedBy=multi-user.target" => text.push_str("WantedBy=default.target\n"),
            line if line.starts_with("ConditionPathExists=") => {
                // Such a path stands without quotes.
                text += &(line.replace(HOME, &home.replace('%', "%%")) + "\n");
            }
            line if line.starts_with("Environment=") => {
                let home = home.replace('\\', "\\\\").replace('"', "\\\"").replace('%', "%%");
                text.push_str(&format!("Environment=\"SAFELIGHT_HOME={home}\"\n"));
            }
            line => text += &(line.replace(PROGRAM, &escaped(program)) + "\n"),
        }
    }
    text
}

/// What the machine's service needs beside its unit, to write to drives elsewhere.
pub fn drives(volumes: &[PathBuf]) -> Option<String> {
    let others = volumes.iter().filter(|path| !OPEN.iter().any(|open| path.starts_with(open)));
    let lines: Vec<_> = others.filter_map(|path| path.to_str()).filter(|path| is_fit(path)).collect();
    let lines = lines.iter().map(|path| format!("ReadWritePaths={}\n", escaped(&format!("-{path}"))));
    let lines: String = lines.collect();
    (!lines.is_empty()).then(|| {
        format!("# Drives of this computer, by `safelight service install --machine`.\n[Service]\n{lines}")
    })
}

/// Whether a path can stand in a unit: one line of text.
pub fn is_fit(path: &str) -> bool {
    Path::new(path).is_absolute() && !path.chars().any(char::is_control)
}

/// A word as a unit takes it: in quotes where it is no plain one, and without what systemd would replace in it.
fn escaped(word: &str) -> String {
    if word.chars().all(|c| c.is_alphanumeric() || "/-_.+@:,".contains(c)) {
        return word.to_owned();
    }
    let word = word.replace('\\', "\\\\").replace('"', "\\\"").replace('%', "%%").replace('$', "$$");
    format!("\"{word}\"")
}

#[cfg(test)]
#[cfg(target_os = "linux")]
mod tests {
    use super::*;

    #[test]
    fn a_session_has_no_protections_that_it_cannot_have() {
        let unit = of_session("/opt/my apps/100%/safelight", "/home/lena/my $tuff 5%/.safelight");
        for line in [
            "ExecStart=\"/opt/my apps/100%%/safelight\" run",
            "Environment=\"SAFELIGHT_HOME=/home/lena/my $tuff 5%%/.safelight\"",
            "ConditionPathExists=/home/lena/my $tuff 5%%/.safelight/node.redb",
            "WantedBy=default.target",
            "Type=notify",
            "WatchdogSec=3min",
        ] {
            assert!(unit.lines().any(|found| found == line), "no {line} in\n{unit}");
        }
        for word in ["User=", "Protect", "StateDirectory", "network-online", "/var/lib", "# machine"] {
            assert!(!unit.contains(word), "{word} in\n{unit}");
        }
        assert!(of_machine("/usr/local/bin/safelight").contains("ExecStart=/usr/local/bin/safelight run\n"));
    }

    #[test]
    fn drives_elsewhere_are_opened() {
        assert_eq!(drives(&["/mnt/a".into(), "/srv/safelight/b".into()]), None);
        let text = drives(&["/mnt/a".into(), "/photos/a b".into(), "/data".into()]).expect("two");
        assert!(
            text.ends_with("[Service]\nReadWritePaths=\"-/photos/a b\"\nReadWritePaths=-/data\n"),
            "{text}"
        );
    }
}

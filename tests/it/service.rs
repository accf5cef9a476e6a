//! Safelight as a service: what systemd is told of a node, and what is told to systemd.

use std::ffi::OsString;
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::os::unix::net::UnixDatagram;
use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

use crate::skip::skip;
use crate::support::process::{Job, PATIENCE, command};
use crate::support::{Cluster, Reply};
use crate::words;

/// The watchdog's time in these tests; a node gives two signs of life within it.
const WATCHDOG: Duration = Duration::from_secs(1);

/// What a service manager hears from its service.
struct Manager(UnixDatagram);

impl Manager {
    fn new(socket: &Path) -> Self {
        let socket = UnixDatagram::bind(socket).expect("a socket");
        socket.set_read_timeout(Some(PATIENCE)).expect("a patience");
        Self(socket)
    }

    /// Waits for a message with this line in it.
    #[track_caller]
    fn hears(&self, line: &str) {
        let deadline = Instant::now() + PATIENCE;
        let mut heard = String::new();
        let mut bytes = [0; 4096];
        while Instant::now() < deadline {
            let count = self.0.recv(&mut bytes).unwrap_or_else(|error| panic!("no {line}: {error}; {heard}"));
            heard.push_str(&String::from_utf8_lossy(&bytes[..count]));
            heard.push('\n');
            if heard.lines().any(|heard| heard.starts_with(line)) {
                return;
            }
        }
        panic!("no {line} in\n{heard}");
    }

    /// Throws away what was said so far.
    fn forget(&self) {
        self.0.set_nonblocking(true).expect("a socket");
        while self.0.recv(&mut [0; 4096]).is_ok() {}
        self.0.set_nonblocking(false).expect("a socket");
    }
}

#[test]
fn systemd_hears_that_a_node_answers_lives_and_stops() {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["hdd"]);
    cluster.stop("studio");
    let socket = cluster.place("notify");
    let manager = Manager::new(&socket);
    let mut run = command(
        Some(&cluster.home("studio")),
        &["run", "--listen", "127.0.0.1:0", "--dashboard", "127.0.0.1:0"],
    );
    run.env("NOTIFY_SOCKET", &socket).env("WATCHDOG_USEC", WATCHDOG.as_micros().to_string());
    let node = Job::spawn(&cluster.place("logs"), run);
    manager.hears("READY=1");
    // Ready means that a command is answered at once.
    cluster.ask("studio", &words!["nodes", "--timeout", "1s"]).done();
    manager.hears("STATUS=All photos are safe");
    // One drive cannot meet the rule.
    crate::support::photos::one(&cluster.place("card"), "1.CR3", 1, 1000);
    cluster.ingest("studio", &cluster.place("card"), "Smith");
    manager.hears("STATUS=Some photos are at risk");
    manager.forget();
    manager.hears("WATCHDOG=1");
    node.terminate();
    manager.hears("STOPPING=1");
    assert_eq!(node.finish().code, Some(0));
}

/// A person's own folders, and a systemctl that writes down what it is asked.
struct Desk {
    cluster: Cluster,
}

impl Desk {
    fn new(systemctl: &str) -> Self {
        let mut cluster = Cluster::new();
        cluster.found("studio", &["hdd"]);
        cluster.stop("studio");
        let program = cluster.place("bin/systemctl");
        fs::create_dir_all(cluster.place("bin")).expect("made");
        fs::write(&program, format!("#!/bin/sh\n{systemctl}\n")).expect("written");
        fs::set_permissions(&program, fs::Permissions::from_mode(0o755)).expect("a program");
        Self { cluster }
    }

    fn service(&self, verb: &str, more: &[&str]) -> Reply {
        self.ask("studio", &[&["service", verb][..], more].concat())
    }

    fn ask(&self, node: &str, words: &[&str]) -> Reply {
        let mut command = command(Some(&self.cluster.home(node)), words);
        command.arg("--json");
        let path = std::env::var_os("PATH").unwrap_or_default();
        let mut paths = vec![self.cluster.place("bin")];
        paths.extend(std::env::split_paths(&path));
        command.env("PATH", std::env::join_paths(paths).expect("paths"));
        command.env("HOME", self.cluster.place("")).env_remove("XDG_CONFIG_HOME");
        command.env("DESK", self.cluster.place(""));
        Job::spawn(&self.cluster.place("logs"), command).finish()
    }
}

/// As much of systemd as `service` sees: it knows a unit that is there, and whether it was started.
const SYSTEMCTL: &str = r#"
echo "$*" >> "$DESK/asked"
unit="$DESK/.config/systemd/user/safelight.service"
case "$2" in
  show)
    if [ -e "$unit" ]; then echo LoadState=loaded; else echo LoadState=not-found; fi
    if [ -e "$DESK/started" ]; then echo ActiveState=active; echo "StatusText=All photos are safe"; fi
    if [ -e "$DESK/enabled" ]; then echo UnitFileState=enabled; fi ;;
  start) touch "$DESK/started" ;;
  stop) rm "$DESK/started" ;;
  enable) touch "$DESK/enabled" ;;
  disable) rm -f "$DESK/enabled" "$DESK/started" ;;
esac"#;

#[test]
fn a_session_gets_its_service_and_loses_nothing_with_it() {
    let desk = Desk::new(SYSTEMCTL);
    let unit = desk.cluster.place(".config/systemd/user/safelight.service");
    assert_eq!(desk.service("status", &["--session"]).exit(3)["installed"], false);
    for _ in 0..2 {
        let document = desk.service("install", &["--session"]).done();
        assert_eq!((&document["running"], &document["enabled"]), (&true.into(), &true.into()), "{document}");
        assert_eq!(document["says"], "All photos are safe", "{document}");
    }
    let asked = fs::read_to_string(desk.cluster.place("asked")).expect("asked");
    let changes: Vec<_> = asked.lines().filter(|line| !line.contains(" show ")).collect();
    let unit_name = "safelight.service";
    let install = [
        "--user daemon-reload".to_owned(),
        format!("--user enable {unit_name}"),
        format!("--user start {unit_name}"),
    ];
    let again = [&[format!("--user stop {unit_name}")][..], &install].concat();
    assert_eq!(changes, [&install[..], &again].concat());
    let text = fs::read_to_string(&unit).expect("a unit");
    assert!(text.contains(desk.cluster.home("studio").to_str().expect("text")), "{text}");
    verify(&unit, "--user");
    let home = fs::read_dir(desk.cluster.home("studio")).expect("there").count();
    assert_eq!(desk.service("uninstall", &["--session"]).done()["installed"], false);
    assert!(!unit.exists());
    assert_eq!(fs::read_dir(desk.cluster.home("studio")).expect("there").count(), home);
    desk.service("uninstall", &["--session"]).done();
}

#[test]
fn setup_starts_the_service_of_a_new_library() {
    let desk = Desk::new(SYSTEMCTL);
    let (drive, phrase) = (desk.cluster.place("drive"), desk.cluster.place("phrase 2"));
    let (drive, phrase) = (drive.to_str().expect("text"), phrase.to_str().expect("text"));
    let who = ["setup", "--new", "--name", "new", "--site", "new", "--start", "session"];
    let document = desk.ask("new", &[&who[..], &["--volume", drive, "--phrase-out", phrase]].concat()).done();
    assert_eq!(
        (&document["new"], &document["service"]["running"]),
        (&true.into(), &true.into()),
        "{document}"
    );
    let unit =
        fs::read_to_string(desk.cluster.place(".config/systemd/user/safelight.service")).expect("a unit");
    assert!(unit.contains(desk.cluster.home("new").to_str().expect("text")), "{unit}");
}

#[test]
fn without_systemd_people_are_told_what_to_do() {
    let desk = Desk::new("echo 'System has not been booted with systemd as init system' >&2; exit 1");
    for verb in ["install", "status", "uninstall"] {
        desk.service(verb, &["--session"]).refused(&[
            "systemd is not available",
            "nothing was changed",
            "safelight run",
        ]);
    }
    assert!(!desk.cluster.place(".config").exists());
    let (message, _) = desk.service("install", &["--machine"]).failed(2);
    assert!(message.contains("/var/lib/safelight"), "{message}");
}

/// Has systemd itself read a unit, where its tool for that is there.
fn verify(unit: &Path, manager: &str) {
    match Command::new("systemd-analyze").args(["verify", manager, "--man=no"]).arg(unit).output() {
        Ok(output) => {
            let said = String::from_utf8_lossy(&output.stderr).into_owned();
            let ours: Vec<_> = said.lines().filter(|line| line.contains("safelight")).collect();
            assert!(ours.is_empty(), "{said}");
        }
        Err(error) => skip(&[], format!("systemd-analyze: {error}")),
    }
}

#[test]
fn the_unit_of_the_machine_is_one_that_systemd_takes() {
    let temp = tempfile::tempdir().expect("temp");
    let source = Path::new(env!("CARGO_MANIFEST_DIR")).join("../deploy/safelight.service");
    let text = fs::read_to_string(source).expect("the unit");
    let unit = temp.path().join("safelight.service");
    // The program has to be there for this.
    fs::write(&unit, text.replace("/usr/bin/safelight", "/bin/true")).expect("written");
    verify(&unit, "--system");
    // A unit with a mistake is found out, so the checks above mean something.
    if Command::new("systemd-analyze").arg("--version").output().is_ok() {
        fs::write(&unit, text.replace("Type=notify", "Type=nonsense")).expect("written");
        let words: Vec<OsString> = vec!["verify".into(), "--man=no".into(), unit.into()];
        let output = Command::new("systemd-analyze").args(words).output().expect("it is there");
        assert!(String::from_utf8_lossy(&output.stderr).contains("nonsense"), "{output:?}");
    }
}

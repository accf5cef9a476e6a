//! Cables that are pulled, and a laptop that moves: on a network of its own, whose packets can be dropped.
//!
//! This takes root, `ip` and `nft`. Where it cannot be done, the test says so and passes.

use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::{Duration, Instant};

use serde_json::Value;
use tempfile::TempDir;

use crate::skip::skip;
use crate::support::cluster::DEADLINE;
use crate::support::process::{Job, Reply, command};
use crate::words;

/// Machines on one switch, each a network namespace with a cable that can be cut.
struct Lan {
    folder: TempDir,
    machines: Vec<Machine>,
    /// Whether nodes take places as declared.
    is_rehearsal: bool,
    _turn: MutexGuard<'static, ()>,
}

/// The tests of one process would share the names of their namespaces.
static TURN: Mutex<()> = Mutex::new(());

struct Machine {
    name: &'static str,
    node: Option<Child>,
}

/// Runs a command of the system.
fn system(words: &str) -> Result<(), String> {
    let mut parts = words.split(' ');
    let program = parts.next().unwrap_or_default();
    let ran = Command::new(program).args(parts).stdin(Stdio::null()).output();
    let ran = ran.map_err(|error| format!("{program}: {error}"))?;
    match ran.status.success() {
        true => Ok(()),
        false => Err(format!("`{words}`: {}", String::from_utf8_lossy(&ran.stderr).trim())),
    }
}

/// The network namespace of a machine, or of the switch.
fn space(name: &str) -> String {
    format!("safelight-{}-{name}", std::process::id())
}

impl Lan {
    fn new(names: &[&'static str]) -> Result<Self, String> {
        let folder = tempfile::Builder::new().prefix("safelight-it-").tempdir();
        let mut lan = Self {
            folder: folder.map_err(|error| error.to_string())?,
            machines: Vec::new(),
            is_rehearsal: true,
            _turn: TURN.lock().unwrap_or_else(PoisonError::into_inner),
        };
        let switch = space("switch");
        system(&format!("ip netns add {switch}"))?;
        system(&format!("ip -n {switch} link add lan type bridge"))?;
        system(&format!("ip -n {switch} link set lan up"))?;
        system(&format!("ip netns exec {switch} nft add table bridge cut"))?;
        let chain = "add chain bridge cut forward { type filter hook forward priority 0 ; }";
        system(&format!("ip netns exec {switch} nft {chain}"))?;
        for (number, name) in (1..).zip(names) {
            let machine = space(name);
            system(&format!("ip netns add {machine}"))?;
            lan.machines.push(Machine { name, node: None });
            system(&format!("ip -n {machine} link add eth0 type veth peer name {name} netns {switch}"))?;
            system(&format!("ip -n {switch} link set {name} master lan up"))?;
            system(&format!("ip -n {machine} link set lo up"))?;
            system(&format!("ip -n {machine} link set eth0 up"))?;
            system(&format!("ip -n {machine} address add 10.77.0.{number}/24 dev eth0"))?;
        }
        Ok(lan)
    }

    /// Drops all packets that come from a machine (`iifname`) or go to it (`oifname`).
    fn cut(&self, name: &str, way: &str) {
        let switch = space("switch");
        system(&format!("ip netns exec {switch} nft add rule bridge cut forward {way} {name} drop"))
            .expect("cut");
    }

    /// Plugs all cables in again.
    fn mend(&self) {
        system(&format!("ip netns exec {} nft flush chain bridge cut forward", space("switch")))
            .expect("mended");
    }

    fn place(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    /// A command of the program, on a machine.
    fn on(&self, name: &str, args: &[std::ffi::OsString]) -> Command {
        let plain = command(Some(&self.place(name)), args);
        let mut inside = Command::new("ip");
        inside.args(["netns", "exec", &space(name)]).arg(plain.get_program()).args(plain.get_args());
        for (key, value) in plain.get_envs() {
            match value {
                Some(value) => inside.env(key, value),
                None => inside.env_remove(key),
            };
        }
        if !self.is_rehearsal {
            inside.env_remove("SAFELIGHT_TRUST_DECLARED");
        }
        inside.stdin(Stdio::null());
        inside
    }

    fn ask(&self, name: &str, args: &[std::ffi::OsString]) -> Reply {
        let mut command = self.on(name, args);
        command.arg("--json");
        Job::spawn(self.folder.path(), command).finish()
    }

    /// Starts the node of a machine and waits until it answers.
    fn start(&mut self, name: &str) {
        let log = std::fs::File::create(self.place(&format!("{name}.log"))).expect("a log");
        let mut run = self.on(name, &words!["run", "--listen", "0.0.0.0:3210", "--dashboard", "127.0.0.1:0"]);
        let node = run.stdout(Stdio::null()).stderr(log).spawn().expect("it starts");
        let machine = self.machines.iter_mut().find(|machine| machine.name == name).expect("a machine");
        machine.node = Some(node);
        self.until(name, "it answers", |_| true);
    }

    /// Waits until `nodes` on a machine is as wanted.
    fn until(&self, name: &str, what: &str, wanted: impl Fn(&[Value]) -> bool) {
        let deadline = Instant::now() + DEADLINE;
        loop {
            let reply = self.ask(name, &words!["nodes"]);
            if reply.code == Some(0) && reply.json()["nodes"].as_array().is_some_and(|nodes| wanted(nodes)) {
                return;
            }
            assert!(Instant::now() < deadline, "not within {DEADLINE:?} on {name}: {what}\n{reply:#?}");
            thread::sleep(Duration::from_millis(300));
        }
    }
}

impl Drop for Lan {
    fn drop(&mut self) {
        for machine in &mut self.machines {
            if let Some(mut node) = machine.node.take() {
                // It may have ended by itself.
                let _ = node.kill();
                let _ = node.wait();
            }
            let _ = system(&format!("ip netns delete {}", space(machine.name)));
        }
        let _ = system(&format!("ip netns delete {}", space("switch")));
    }
}

fn volume(path: &Path) -> String {
    format!("{},media=hdd", path.display())
}

fn is(nodes: &[Value], name: &str, state: &str) -> bool {
    nodes.iter().any(|node| node["name"] == name && node["state"] == state)
}

#[test]
fn nodes_behind_pulled_cables_are_away_and_a_laptop_that_moved_is_found() {
    let others = ["friend", "cloud", "laptop"];
    let mut lan = match Lan::new(&["studio", "friend", "cloud", "laptop"]) {
        Ok(lan) => lan,
        Err(why) => return skip(&["bridge"], format!("cables cannot be pulled: {why}")),
    };
    let (phrase, drive) = (lan.place("phrase.txt"), volume(&lan.place("studio-drive")));
    let init =
        words!["init", "--name", "studio", "--site", "studio", "--volume", drive, "--phrase-out", phrase];
    lan.ask("studio", &init).done();
    lan.start("studio");
    for name in others {
        let code = lan.ask("studio", &words!["invite"]).done()["code"].as_str().expect("a code").to_owned();
        let drive = volume(&lan.place(&format!("{name}-drive")));
        lan.ask(name, &words!["join", code, "--name", name, "--site", name, "--volume", drive]).done();
        lan.start(name);
    }
    lan.until("studio", "all are online", |nodes| others.iter().all(|name| is(nodes, name, "online")));

    // Nobody says goodbye: one cable carries nothing, one only what goes to the machine, and one machine moves.
    lan.cut("friend", "iifname");
    lan.cut("friend", "oifname");
    lan.cut("cloud", "iifname");
    let laptop = space("laptop");
    system(&format!("ip -n {laptop} address delete 10.77.0.4/24 dev eth0")).expect("the old address goes");
    system(&format!("ip -n {laptop} address add 10.77.0.44/24 dev eth0")).expect("a new one comes");
    lan.until("studio", "who cannot be heard is away, and the laptop is where it is now", |nodes| {
        let moved =
            |node: &Value| node["name"] == "laptop" && node["addresses"].to_string().contains("10.77.0.44");
        is(nodes, "friend", "away")
            && is(nodes, "cloud", "away")
            && is(nodes, "laptop", "online")
            && nodes.iter().any(moved)
    });
    lan.until("cloud", "it knows, too, that nobody hears it", |nodes| is(nodes, "studio", "away"));
    lan.mend();
    lan.until("studio", "all are back", |nodes| others.iter().all(|name| is(nodes, name, "online")));
}

#[test]
fn the_owner_is_asked_about_a_computer_of_another_place_on_her_network() {
    let mut lan = match Lan::new(&["studio", "nas"]) {
        Ok(lan) => lan,
        Err(why) => return skip(&["bridge"], format!("there is no network to discover on: {why}")),
    };
    lan.is_rehearsal = false;
    let phrase = lan.place("phrase.txt");
    let drive = volume(&lan.place("studio-drive"));
    let init =
        words!["init", "--name", "studio", "--site", "studio", "--volume", drive, "--phrase-out", phrase];
    lan.ask("studio", &init).done();
    lan.start("studio");
    let code = lan.ask("studio", &words!["invite"]).done()["code"].as_str().expect("a code").to_owned();
    let drive = volume(&lan.place("nas-drive"));
    lan.ask("nas", &words!["join", code, "--name", "nas", "--site", "friend", "--volume", drive]).done();
    lan.start("nas");

    let is_asked = || {
        lan.ask("studio", &words!["status"]).json()["warnings"].to_string().contains("moved --travels nas")
    };
    lan.until("studio", "the owner is asked", |_| is_asked());
    for answer in ["--not-yet", "--vpn", "--travels"] {
        lan.ask("studio", &words!["moved", "nas", answer]).done();
        assert!(!is_asked(), "{answer}");
        lan.ask("studio", &words!["moved", "nas"]).done();
        // If only the NAS has discovered the studio, it takes a message from there to record the meeting again.
        lan.until("studio", "it has not left the network", |_| is_asked());
    }
}

//! Certificates from an authority: Pebble, started here with a name server that has every name lead to this machine.

use std::process::Command;

use rustls::pki_types::pem::PemObject;

use super::*;
use crate::support::process::Job;
use crate::support::warns;

pub struct Pebble {
    ip: String,
    root: Root,
    /// The same as PEM.
    pub root_text: String,
    _jobs: [Job; 2],
}

impl Pebble {
    /// An authority that takes `port` for port 443.
    pub fn start(cluster: &Cluster, port: Port) -> Self {
        Self::issuing_for(cluster, port, 160 * 3600)
    }

    /// The same, with certificates that last so many seconds.
    fn issuing_for(cluster: &Cluster, port: Port, seconds: u32) -> Self {
        // It cannot tell a port that it chose. So it gets a loopback address that no other test has, as none has `port`.
        let [high, low] = port.0.port().to_be_bytes();
        let ip = format!("127.{high}.{low}.2");
        let (own, dns, file) = (certify(cluster, &ip), format!("{ip}:18053"), cluster.place("pebble.json"));
        let config = serde_json::json!({"pebble": {
            "listenAddress": format!("{ip}:14000"),
            "managementListenAddress": format!("{ip}:15000"),
            "certificate": cluster.place(&format!("{ip}.pem")),
            "privateKey": cluster.place(&format!("{ip}.key")),
            "httpPort": port.0.port(),
            "tlsPort": port.0.port(),
            "certificateValidityPeriod": seconds,
        }});
        std::fs::write(&file, config.to_string()).expect("written");
        let mut names = Command::new("pebble-challtestsrv");
        names.args(["-dns01", &dns, "-management", &format!("{ip}:18055")]);
        names.args(["-defaultIPv6=", "-http01=", "-https01=", "-tlsalpn01="]);
        let mut pebble = Command::new("pebble");
        pebble.args(["-dnsserver", &dns, "-config"]).arg(file);
        pebble.env("PEBBLE_VA_NOSLEEP", "1").env("PEBBLE_WFE_NONCEREJECT", "0");
        let jobs = [names, pebble].map(|command| Job::spawn(&cluster.place("logs"), command));
        let at = |port: u16| Port(format!("{ip}:{port}").parse().expect("an address"));
        until("both listen", || at(18053).connect().and(at(14000).connect()).ok());
        let root = until("its root", || at(15000).get(&ip, Some(&own), "/roots/0").ok());
        let root_text = root[root.find("-----BEGIN").expect("a certificate")..].to_owned();
        Self {
            ip,
            root: Root::from_pem_slice(root.as_bytes()).expect("a certificate"),
            root_text,
            _jobs: jobs,
        }
    }

    /// Its directory, and the file with its server's certificate.
    pub fn settings(&self, cluster: &Cluster) -> (String, std::path::PathBuf) {
        (format!("https://{}:14000/dir", self.ip), cluster.place(&format!("{}.pem", self.ip)))
    }

    fn switch_on(&self, cluster: &Cluster, node: &str, name: &str) {
        set(cluster, node, "web.name", name);
        let (directory, trust) = self.settings(cluster);
        set(cluster, node, "web.acme", directory);
        until("an unknown server is refused", || troubled(&web(cluster, node), "was issued").then_some(()));
        set(cluster, node, "web.acme.trust", trust);
    }
}

#[test]
#[ignore = "needs pebble"]
fn a_certificate_is_ordered_and_kept() {
    let (mut cluster, port) = listening();
    let pebble = Pebble::start(&cluster, port);
    let root = pebble.root.clone();
    pebble.switch_on(&cluster, "studio", "photos.test");
    until("it is issued", || port.serves("photos.test", Some(&root)).then_some(()));
    set(&cluster, "studio", "web.name", "new.test");
    until("the account orders again", || port.serves("new.test", Some(&root)).then_some(()));
    drop(pebble);
    cluster.kill("studio");
    cluster.start("studio");
    assert!(Port::of(&web(&cluster, "studio")["network"]).serves("new.test", Some(&root)));
}

#[test]
#[ignore = "needs pebble"]
fn gateway_and_studio_each_get_their_own_on_one_port() {
    let (cluster, port, link) = behind_gateway();
    let pebble = Pebble::start(&cluster, port);
    for (node, name) in [("cloud", "door.test"), ("studio", "photos.test")] {
        pebble.switch_on(&cluster, node, name);
        until("it is issued", || port.serves(name, Some(&pebble.root)).then_some(()));
    }
    assert!(
        port.get("door.test", Some(&pebble.root), &link).expect("an answer").contains("https://photos.test:")
    );
}

#[test]
#[ignore = "needs pebble"]
fn a_gateway_gets_one_for_its_address_also_when_its_account_is_gone() {
    let (cluster, port, _) = behind_gateway();
    let pebble = Pebble::start(&cluster, port);
    pebble.switch_on(&cluster, "cloud", "none");
    until("it is issued", || port.serves("127.0.0.1", Some(&pebble.root)).then_some(()));
    until("links lead there", || {
        (web(&cluster, "studio")["gateway"] == format!("https://{}", port.0)).then_some(())
    });
    // Pebble forgets all accounts when it ends.
    drop(pebble);
    let pebble = Pebble::start(&cluster, port);
    set(&cluster, "cloud", "web.name", "door.test");
    until("a new account orders", || port.serves("door.test", Some(&pebble.root)).then_some(()));
}

#[test]
#[ignore = "needs pebble"]
fn a_short_lived_certificate_is_renewed_and_a_failure_to_is_told() {
    let (cluster, port, _) = behind_gateway();
    let pebble = Pebble::issuing_for(&cluster, port, 24);
    pebble.switch_on(&cluster, "cloud", "none");
    let shown =
        || Some(port.secure("127.0.0.1", Some(&pebble.root)).ok()?.conn.peer_certificates()?[0].to_vec());
    let first = until("it is issued", shown);
    until("it is renewed", || shown().filter(|now| *now != first));
    drop(pebble);
    until("the gateway tells", || warns(&cluster.status("cloud"), "could not be renewed").then_some(()));
    until("the studio tells", || warns(&cluster.status("studio"), "gateway's certificate").then_some(()));
}

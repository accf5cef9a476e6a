//! Certificates that run out or are not issued are told of.

use std::io::{BufRead, BufReader};
use std::net::TcpListener;
use std::sync::mpsc;

use data_encoding::BASE64URL_NOPAD;
use rustls::pki_types::PrivateKeyDer;
use rustls::pki_types::pem::PemObject;
use rustls::{ServerConfig, ServerConnection};
use serde_json::json;

use super::*;
use crate::notify::{until_told, webhook};
use crate::support::warns;
use crate::support::web::WebServer;

const DAY: Duration = Duration::from_secs(24 * 3600);

/// Replaces the certificate of photos.test with one of 90 days that ends after so many.
fn certify_until(cluster: &Cluster, days: u32, is_past: bool) {
    let now = rcgen::date_time_ymd(1970, 1, 1) + std::time::UNIX_EPOCH.elapsed().expect("later");
    let mut params = rcgen::CertificateParams::new(["photos.test".to_owned()]).expect("a name");
    params.not_after = if is_past { now - DAY * days } else { now + DAY * days };
    params.not_before = params.not_after - DAY * 90;
    let key = rcgen::KeyPair::generate().expect("a key");
    let pem = params.self_signed(&key).expect("signed").pem() + &key.serialize_pem();
    std::fs::write(cluster.place("both.pem"), pem).expect("written");
}

fn is_told(cluster: &Cluster, node: &str, words: &str) -> Option<()> {
    let findings = cluster.ask(node, &words!["doctor"]).json()["findings"].to_string();
    (warns(&cluster.status(node), words) && findings.contains(words)).then_some(())
}

#[test]
fn a_certificate_that_runs_out_is_in_status_doctor_and_alerts_also_at_the_studio() {
    let (cluster, _, _) = behind_gateway();
    let server = WebServer::start();
    webhook(&cluster, "studio", &server);
    cluster.ask("studio", &words!["config", "notify.repeat", "1m"]).done();
    certify_until(&cluster, 5, false);
    set(&cluster, "cloud", "web.name", "photos.test");
    set(&cluster, "cloud", "web.certificate", cluster.place("both.pem"));
    until("it is warned of", || is_told(&cluster, "cloud", "expires on"));
    certify_until(&cluster, 1, true);
    until("it has expired", || is_told(&cluster, "cloud", "has expired"));
    until("the studio hears of it", || is_told(&cluster, "studio", "gateway's certificate"));
    until_told(&server, "certificate-failing", "begins");
    certify_until(&cluster, 60, false);
    until_told(&server, "certificate-failing", "over");
    assert!(cluster.status("cloud")["certificate_trouble"].is_null());
}

/// An authority that lists the profile `shortlived` and turns every order down. Gives its directory, and the orders.
fn authority(cluster: &Cluster) -> (String, mpsc::Receiver<Value>) {
    let (listener, (orders, ordered)) = (TcpListener::bind("127.0.0.1:0").expect("a port"), mpsc::channel());
    let base = format!("https://{}", listener.local_addr().expect("an address"));
    let chain = vec![certify(cluster, "127.0.0.1")];
    let key = PrivateKeyDer::from_pem_file(cluster.place("127.0.0.1.key")).expect("a key");
    let config =
        ServerConfig::builder_with_provider(default_provider().into()).with_safe_default_protocol_versions();
    let config = Arc::new(
        config.expect("versions").with_no_client_auth().with_single_cert(chain, key).expect("a server"),
    );
    let directory = format!("{base}/directory");
    let answer = move |wire: TcpStream| {
        let mut secure =
            BufReader::new(StreamOwned::new(ServerConnection::new(Arc::clone(&config)).ok()?, wire));
        let head: Vec<String> =
            secure.by_ref().lines().map_while(Result::ok).take_while(|line| !line.is_empty()).collect();
        let length = head.iter().find_map(|line| line.strip_prefix("content-length: ")?.parse().ok());
        let mut body = vec![0; length.unwrap_or(0)];
        secure.read_exact(&mut body).ok()?;
        let (code, answer) = match head.first()?.split(' ').nth(1)? {
            "/directory" => {
                let [nonce, account, order] =
                    ["nonce", "account", "order"].map(|path| format!("{base}/{path}"));
                let meta = json!({"profiles": {"classic": "90 days", "shortlived": "160 hours"}});
                (200, json!({"newNonce": nonce, "newAccount": account, "newOrder": order, "meta": meta}))
            }
            "/order" => {
                let signed: Value = serde_json::from_slice(&body).ok()?;
                let payload = BASE64URL_NOPAD.decode(signed["payload"].as_str()?.as_bytes()).ok()?;
                orders.send(serde_json::from_slice(&payload).ok()?).ok()?;
                (400, json!({"type": "urn:ietf:params:acme:error:rejectedIdentifier", "detail": "not today"}))
            }
            _ => (200, json!({})),
        };
        let (answer, more) =
            (answer.to_string(), format!("Replay-Nonce: bm9uY2U\r\nLocation: {base}/1\r\nConnection: close"));
        write!(
            secure.get_mut(),
            "HTTP/1.1 {code} Said\r\n{more}\r\nContent-Length: {}\r\n\r\n{answer}",
            answer.len()
        )
        .ok()
    };
    std::thread::spawn(move || listener.incoming().flatten().filter_map(answer).count());
    (directory, ordered)
}

#[test]
fn an_address_is_ordered_under_the_short_lived_profile_and_a_refusal_is_told() {
    let (cluster, _, _) = behind_gateway();
    let (directory, orders) = authority(&cluster);
    set(&cluster, "cloud", "web.acme.trust", cluster.place("127.0.0.1.pem"));
    set(&cluster, "cloud", "web.acme", directory);
    let order = || orders.recv_timeout(DEADLINE).expect("an order");
    assert_eq!(
        order(),
        json!({"identifiers": [{"type": "ip", "value": "127.0.0.1"}], "profile": "shortlived"})
    );
    until("the refusal is told", || is_told(&cluster, "cloud", "not today"));
    set(&cluster, "cloud", "web.name", "door.test");
    assert_eq!(order(), json!({"identifiers": [{"type": "dns", "value": "door.test"}]}));
}

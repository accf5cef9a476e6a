//! Behind real reverse proxies, set up with the very lines of the manual.

use std::fs;
use std::net::TcpListener;
use std::process::Command;

use super::super::access::{PASSWORD, add_person, between};
use super::super::client::send;
use super::*;
use crate::support::photos::{one, write};
use crate::support::process::Job;

const MANUAL: &str = include_str!("../../../../node/docs/remote.md");

/// Starts a proxy for https://localhost:PORT that leads to `pages`.
fn start(cluster: &Cluster, program: &str, port: Port, pages: Port) -> Job {
    let (folder, [chain, key]) =
        (cluster.place(program), ["pem", "key"].map(|end| cluster.place(&format!("localhost.{end}"))));
    let (chain, key, mut command) = (chain.display(), key.display(), Command::new(program));
    let lines =
        between(MANUAL, &format!("```{program}\n"), "```").replace("127.0.0.1:3212", &pages.0.to_string());
    let config = if program == "nginx" {
        command.args(["-e", "stderr", "-c", "config", "-p"]).arg(&folder);
        let temporary = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"]
            .map(|kind| format!("{kind}_temp_path {kind};"))
            .concat();
        format!(
            "daemon off; master_process off; pid pid; events {{}} http {{ access_log off; {temporary}
            server {{ listen {} ssl; ssl_certificate {chain}; ssl_certificate_key {key}; {lines} }} }}",
            port.0
        )
    } else {
        command
            .args(["run", "--adapter", "caddyfile", "--config", "config"])
            .current_dir(&folder)
            .env("HOME", &folder);
        let site = format!("localhost:{} {{\nbind 127.0.0.1\ntls {chain} {key}", port.0.port());
        format!("{{\nadmin off\nauto_https off\n}}\n{}", lines.replace("photos.example.org {", &site))
    };
    write(&folder, "config", config.as_bytes());
    let proxy = Job::spawn(&cluster.place("logs"), command);
    crate::support::eventually(|| port.connect().map_err(|_| proxy.said()));
    proxy
}

/// A browser at the loopback address that ends in `from`. Gives the status; the body goes to the file "answer".
fn curl(cluster: &Cluster, from: u8, args: &[&str]) -> String {
    let (mut command, jar) = (Command::new("curl"), cluster.place(&format!("jar-{from}")));
    command.args([
        "--silent",
        "--ipv4",
        "--noproxy",
        "*",
        "--write-out",
        "%{http_code}",
        "--interface",
        &format!("127.0.0.{from}"),
    ]);
    command.arg("--cacert").arg(cluster.place("localhost.pem")).arg("--output").arg(cluster.place("answer"));
    let done = command
        .arg("--cookie")
        .arg(&jar)
        .arg("--cookie-jar")
        .arg(jar)
        .args(args)
        .output()
        .expect("curl is installed");
    String::from_utf8_lossy(&done.stdout).into_owned()
}

#[test]
#[ignore = "needs nginx, Caddy and curl"]
fn links_are_right_clients_are_told_apart_and_only_the_proxy_is_believed() {
    for program in ["nginx", "caddy"] {
        let (cluster, pages) = listening();
        add_person(&cluster, "owner");
        one(&cluster.place("card"), "IMG_1.CR3", 1, 3_000_000);
        cluster.ingest("studio", &cluster.place("card"), "Smith");
        certify(&cluster, "localhost");
        let port = Port(TcpListener::bind("127.0.0.1:0").and_then(|free| free.local_addr()).expect("a port"));
        let (_proxy, base) =
            (start(&cluster, program, port, pages), format!("https://localhost:{}", port.0.port()));
        set(&cluster, "studio", "web.acme.trust", cluster.place("localhost.pem"));
        assert_eq!(set(&cluster, "studio", "web.proxy", &base)["network"], base);

        let link = send(&cluster, &["Smith"]);
        let url = link["url"].as_str().expect("an address");
        assert!(
            url.starts_with(&base) && link["opened"] == true && link["caveat"].is_null(),
            "{program}: {link}"
        );
        let (page, origin) = (between(url, "", "#"), format!("Origin: {base}"));
        let knock = |from, link: &str, claimed: usize| {
            let claim = format!("X-Forwarded-For: 192.0.2.{claimed}");
            curl(
                &cluster,
                from,
                &["-H", &origin, "-H", &claim, "--data-urlencode", &format!("link={link}"), page],
            )
        };
        assert!(
            (0..20).any(|claimed| knock(2, "wrong", claimed) == "429"),
            "{program}: a claimed address counts"
        );
        assert_eq!(knock(3, url, 0), "303", "{program}: another client is not held up");
        assert_eq!(curl(&cluster, 3, &[&format!("{page}/zip")]), "200");
        assert!(fs::metadata(cluster.place("answer")).expect("a ZIP").len() > 3_000_000);
        let (form, sign_in) = (format!("name=owner&password={PASSWORD}"), format!("{base}/sign-in"));
        assert_eq!(
            curl(&cluster, 4, &["-H", "Origin: https://other.test", "--data", &form, &sign_in]),
            "403"
        );
        assert_eq!(curl(&cluster, 4, &["-H", &origin, "--data", &form, &sign_in]), "303");
        assert_eq!(curl(&cluster, 4, &[&format!("{base}/links")]), "200");

        set(&cluster, "studio", "web.proxy", format!("{base},from=127.0.0.9"));
        let direct = page.replace(&base, &format!("https://{}", pages.0));
        let guess = |claimed| {
            curl(
                &cluster,
                5,
                &[
                    "--insecure",
                    "-H",
                    &format!("X-Forwarded-For: 192.0.2.{claimed}"),
                    "--data",
                    "link=x",
                    &direct,
                ],
            )
        };
        assert!((0..20).any(|claimed| guess(claimed) == "429"), "a stranger's header is believed");
        assert_eq!(send(&cluster, &["Smith"])["opened"], false, "{program}: it comes from another address");
    }
}

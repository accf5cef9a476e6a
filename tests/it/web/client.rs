//! A photographer's client with a link.

use std::io::{Read, Write};
use std::net::TcpStream;

use serde_json::Value;

use crate::support::Cluster;
use crate::support::cluster::DEADLINE;
use crate::support::http::{Answer, Http};
use crate::words;

/// `safelight send` on the studio.
#[track_caller]
pub fn send(cluster: &Cluster, args: &[&str]) -> Value {
    let words: Vec<_> = ["send"].iter().chain(args).map(Into::into).collect();
    cluster.ask("studio", &words).done()
}

/// The newest link, as `safelight links` lists it.
pub fn listed(cluster: &Cluster) -> Value {
    cluster.ask("studio", &words!["links"]).done()["links"][0].clone()
}

#[derive(Clone)]
pub struct Client {
    pub http: Http,
    /// `/g/ID`
    pub path: String,
    pub url: String,
    pub cookie: String,
}

impl Client {
    /// One who has not opened the link yet.
    pub fn new(cluster: &Cluster, link: &Value) -> Self {
        Self {
            http: Http::of(cluster, "studio").anonymous(),
            path: format!("/g/{}", link["id"].as_str().expect("an id")),
            url: link["url"].as_str().expect("an address").to_owned(),
            cookie: String::new(),
        }
    }

    #[track_caller]
    pub fn open(cluster: &Cluster, link: &Value) -> Self {
        let mut client = Self::new(cluster, link);
        assert_eq!(client.knock("").status, 303);
        client
    }

    /// Sends link and password, and keeps the cookie.
    pub fn knock(&mut self, password: &str) -> Answer {
        let answer = self.http.post(&self.path, &[("link", &self.url), ("password", password)]);
        self.cookie = answer.header("set-cookie").split(';').next().unwrap_or_default().to_owned();
        answer
    }

    pub fn with(&self, header: &str, value: &str) -> Self {
        Self { http: self.http.with(header, value), ..self.clone() }
    }

    pub fn ask(&self, method: &str, rest: &str) -> Answer {
        self.http.with("cookie", &self.cookie).send(method, &format!("{}{rest}", self.path), &[])
    }

    pub fn get(&self, rest: &str) -> Answer {
        self.ask("GET", rest)
    }

    pub fn part(&self, rest: &str, range: &str) -> Answer {
        self.with("range", &format!("bytes={range}")).get(rest)
    }

    /// The addresses of one kind that a page has, such as `/file/ID`.
    pub fn addresses(&self, page: &str, kind: &str) -> Vec<String> {
        let page = self.get(page).text();
        let all = page.split('"').filter_map(|word| word.strip_prefix(&self.path));
        all.filter(|rest| rest.starts_with(kind)).map(str::to_owned).collect()
    }

    /// Begins the ZIP, and takes nothing but the head of the answer.
    pub fn stand_still(&self) -> TcpStream {
        let (head, line) = self.begin_zip("");
        assert!(head.starts_with("HTTP/1.1 200"), "{head}");
        line
    }

    /// The same with further header lines, whatever comes of it.
    pub fn begin_zip(&self, more: &str) -> (String, TcpStream) {
        let (host, Self { path, cookie, .. }) = (self.http.base.trim_start_matches("http://"), self);
        let mut line = TcpStream::connect(host).expect("connected");
        line.set_read_timeout(Some(DEADLINE)).expect("a limit");
        write!(
            line,
            "GET {path}/zip HTTP/1.1\r\nHost: {host}\r\nCookie: {cookie}\r\n{more}Connection: close\r\n\r\n"
        )
        .expect("asked");
        let (mut head, mut byte) = (Vec::new(), [0]);
        while !head.ends_with(b"\r\n\r\n") && line.read_exact(&mut byte).is_ok() {
            head.extend(byte);
        }
        (String::from_utf8_lossy(&head).into_owned(), line)
    }
}

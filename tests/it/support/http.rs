//! Asks a node's dashboard, as a program would. Redirects are not followed.

use serde_json::Value;
use ureq::http::{HeaderMap, Request};

use super::Cluster;
use super::cluster::DEADLINE;

#[derive(Debug, Clone)]
pub struct Http {
    /// `http://127.0.0.1:PORT`
    pub base: String,
    headers: Vec<(String, String)>,
}

pub struct Answer {
    pub status: u16,
    pub body: Vec<u8>,
    headers: HeaderMap,
}

impl Http {
    /// The owner, by the node's token.
    pub fn of(cluster: &Cluster, node: &str) -> Self {
        let api = std::fs::read(cluster.home(node).join("api.json")).expect("the node runs");
        let api: Value = serde_json::from_slice(&api).expect("JSON");
        let text = |key: &str| api[key].as_str().expect("text");
        Self::at(&format!("http://{}", text("address")))
            .with("authorization", &format!("Bearer {}", text("token")))
    }

    pub fn at(base: &str) -> Self {
        Self { base: base.to_owned(), headers: Vec::new() }
    }

    pub fn anonymous(&self) -> Self {
        Self::at(&self.base)
    }

    /// The same with this header, in place of another of its name.
    pub fn with(&self, header: &str, value: &str) -> Self {
        let mut with = self.clone();
        with.headers.retain(|(name, _)| !name.eq_ignore_ascii_case(header));
        with.headers.push((header.to_owned(), value.to_owned()));
        with
    }

    #[track_caller]
    pub fn get(&self, path: &str) -> Answer {
        self.send("GET", path, &[])
    }

    /// Performs a command that has no arguments, and gives its document.
    #[track_caller]
    pub fn command(&self, name: &str) -> Value {
        let request = serde_json::json!({ "command": name }).to_string();
        let answer = self
            .with("content-type", "application/json")
            .send("POST", "/api/v1/command", request.as_bytes())
            .text();
        let mut end: Value = serde_json::from_str(answer.lines().last().expect("a line")).expect("JSON");
        assert!(end["done"].is_object(), "{name}: {answer}");
        end["done"]["document"].take()
    }

    /// Sends a form.
    #[track_caller]
    pub fn post(&self, path: &str, fields: &[(&str, &str)]) -> Answer {
        let form = form_urlencoded::Serializer::new(String::new()).extend_pairs(fields).finish();
        self.with("content-type", "application/x-www-form-urlencoded").send("POST", path, form.as_bytes())
    }

    #[track_caller]
    pub fn send(&self, method: &str, path: &str, body: &[u8]) -> Answer {
        let config = ureq::Agent::config_builder().proxy(None).max_redirects(0).http_status_as_error(false);
        let agent =
            config.allow_non_standard_methods(true).timeout_global(Some(DEADLINE)).build().new_agent();
        let request = Request::builder().method(method).uri(format!("{}{path}", self.base));
        let request = self.headers.iter().fold(request, |request, (name, value)| request.header(name, value));
        let answer = match method {
            "GET" | "HEAD" => agent.run(request.body(()).expect("a request")),
            _ => agent.run(request.body(body).expect("a request")),
        };
        let (head, body) = answer.expect("an answer").into_parts();
        let body = body.into_with_config().limit(u64::MAX).read_to_vec().expect("a whole answer");
        Answer { status: head.status.as_u16(), body, headers: head.headers }
    }
}

impl Answer {
    /// Empty where there is none.
    pub fn header(&self, name: &str) -> &str {
        self.headers.get(name).map_or("", |value| value.to_str().expect("ASCII"))
    }

    pub fn text(&self) -> String {
        String::from_utf8_lossy(&self.body).into_owned()
    }
}

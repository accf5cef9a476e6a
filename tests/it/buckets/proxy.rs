//! Stands between nodes and the S3 server: notes every request, and adds the faults of real providers.

use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::sync::{Arc, Mutex};
use std::thread;

pub enum Fault {
    /// Answers with this status, code and message, without asking the server.
    Refuse(u16, &'static str, &'static str),
    /// Closes the connection in the middle of the request's body, or else of the answer's.
    Cut,
    /// Passes nothing on and never answers, like a line that is too slow.
    Stall,
    /// The server does it, and its answer is lost.
    Silence,
    /// Changes the last byte of the answer.
    Flip,
    /// Replaces text in the answer.
    Replace(&'static str, &'static str),
}

/// Gets the first line of a request.
type Rule = Box<dyn FnMut(&str) -> Option<Fault> + Send>;

#[derive(Default)]
struct State {
    rule: Option<Rule>,
    asked: Vec<String>,
    done: Vec<String>,
}

pub struct Proxy {
    pub address: SocketAddr,
    state: Arc<Mutex<State>>,
}

impl Proxy {
    pub fn start(server: SocketAddr) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let proxy = Self { address: listener.local_addr().unwrap(), state: Arc::default() };
        let state = Arc::clone(&proxy.state);
        thread::spawn(move || {
            for client in listener.incoming().flatten() {
                let state = Arc::clone(&state);
                thread::spawn(move || pass(client, server, &state));
            }
        });
        proxy
    }

    pub fn set(&self, rule: impl FnMut(&str) -> Option<Fault> + Send + 'static) {
        self.state.lock().unwrap().rule = Some(Box::new(rule));
    }

    pub fn heal(&self) {
        self.set(|_| None);
    }

    /// Each fault happens once, to the first request that has its words. Returns those that are still to come.
    pub fn once(&self, faults: Vec<(&'static str, Fault)>) -> impl Fn() -> usize + use<> {
        let left = Arc::new(Mutex::new(faults));
        let faults = Arc::clone(&left);
        self.set(move |line| {
            let mut faults = faults.lock().unwrap();
            let at = faults.iter().position(|(words, _)| has(line, words))?;
            Some(faults.remove(at).1)
        });
        move || left.lock().unwrap().len()
    }

    /// How many requests had all these words in their first line.
    pub fn asked(&self, words: &str) -> usize {
        self.requests(words).len()
    }

    /// Those lines, the oldest first.
    pub fn requests(&self, words: &str) -> Vec<String> {
        self.state.lock().unwrap().asked.iter().filter(|line| has(line, words)).cloned().collect()
    }

    /// How many of those the server has answered.
    pub fn done(&self, words: &str) -> usize {
        self.state.lock().unwrap().done.iter().filter(|line| has(line, words)).count()
    }
}

impl Drop for Proxy {
    fn drop(&mut self) {
        if let Some(state) = self.state.lock().ok().filter(|_| thread::panicking()) {
            for line in &state.asked[state.asked.len().saturating_sub(20)..] {
                eprintln!("{} {line}", if state.done.contains(line) { "answered" } else { "NOT ANSWERED" });
            }
        }
    }
}

pub fn has(line: &str, words: &str) -> bool {
    words.split(' ').all(|word| line.contains(word))
}

/// The lines of a head without `Content-Length`, and that length.
fn head(reader: &mut impl BufRead) -> (Vec<String>, Option<usize>) {
    let lines = reader.lines().map_while(Result::ok).take_while(|line| !line.is_empty());
    let (length, lines): (Vec<String>, _) =
        lines.partition(|line| line.to_lowercase().starts_with("content-length:"));
    (lines, length.first().map(|line| line[15..].trim().parse().unwrap()))
}

fn write(to: &mut TcpStream, head: &str, length: usize, body: &[u8]) -> io::Result<()> {
    to.write_all(
        &[format!("{head}\r\ncontent-length: {length}\r\nconnection: close\r\n\r\n").as_bytes(), body]
            .concat(),
    )
}

fn pass(mut client: TcpStream, server: SocketAddr, state: &Mutex<State>) -> io::Result<()> {
    let mut reader = BufReader::new(client.try_clone()?);
    let (request, length) = head(&mut reader);
    let length = length.unwrap_or(0);
    let line = request.first().ok_or(io::ErrorKind::UnexpectedEof)?;
    state.lock().unwrap().asked.push(line.clone());
    let fault = state.lock().unwrap().rule.as_mut().and_then(|rule| rule(line));
    let mut body = vec![0; if matches!(fault, Some(Fault::Cut)) { length / 2 } else { length }];
    reader.read_exact(&mut body)?;
    if let Some(Fault::Stall) = fault {
        return io::copy(&mut reader, &mut io::sink()).map(drop);
    }
    if let Some(Fault::Refuse(status, code, message)) = fault {
        let error = format!("  <Error><Code>{code}</Code><Message>{message}</Message></Error>");
        return write(&mut client, &format!("HTTP/1.1 {status} No"), error.len(), error.as_bytes());
    }
    // HTTP/1.0 has no chunks.
    let mut server = TcpStream::connect(server)?;
    write(&mut server, &request.join("\r\n").replacen("HTTP/1.1", "HTTP/1.0", 1), length, &body)?;
    if body.len() < length {
        return Ok(());
    }
    let mut reader = BufReader::new(server);
    let (answer, length) = head(&mut reader);
    let (mut answer, mut body) = (answer.join("\r\n"), Vec::new());
    // SeaweedFS sometimes keeps the connection open after its answer.
    let length = length.unwrap_or(if answer.contains(" 204 No Content") { 0 } else { usize::MAX });
    reader.take(length as u64).read_to_end(&mut body)?;
    state.lock().unwrap().done.push(line.clone());
    match fault {
        Some(Fault::Silence) => return Ok(()),
        Some(Fault::Cut) => return write(&mut client, &answer, body.len(), &body[..body.len() / 2]),
        Some(Fault::Flip) => body.last_mut().into_iter().for_each(|byte| *byte ^= 1),
        Some(Fault::Replace(old, new)) => {
            answer = answer.replace(old, new);
            body = String::from_utf8(body)
                .map_or_else(|bytes| bytes.into_bytes(), |text| text.replace(old, new).into());
        }
        _ => {}
    }
    write(&mut client, &answer, body.len(), &body)
}

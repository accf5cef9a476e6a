//! Slow clients, one by one and by the thousand.

use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

use super::*;

/// A thousand connections from so many addresses of this machine, which say `beginning` and no more.
fn crowd(port: Port, addresses: usize, beginning: &[u8]) -> Vec<TcpStream> {
    let maximum = getrlimit(Resource::Nofile).maximum;
    setrlimit(Resource::Nofile, Rlimit { current: maximum, maximum }).expect("within the hard limit");
    let runtime = tokio::runtime::Builder::new_current_thread().enable_io().build().expect("a runtime");
    let connect = async |number: usize| {
        let socket = tokio::net::TcpSocket::new_v4()?;
        socket.bind(([127, 0, 0, 1 + (number % addresses) as u8], 0).into())?;
        let mut stream = socket.connect(port.0).await?.into_std()?;
        // It may have had to make way already.
        let _ = stream.write(beginning);
        io::Result::Ok(stream)
    };
    (0..1000).map(|number| runtime.block_on(connect(number)).expect("connected")).collect()
}

fn still_open(crowd: &[TcpStream]) -> usize {
    let waits = |mut stream: &TcpStream| {
        stream.read_to_end(&mut Vec::new()).is_err_and(|error| error.kind() == io::ErrorKind::WouldBlock)
    };
    crowd.iter().filter(|stream| waits(stream)).count()
}

#[test]
fn a_thousand_slow_clients_keep_nobody_out() {
    let (cluster, port) = listening();
    for (addresses, beginning, most) in [(1, &b"\x16\x03\x01"[..], 48), (200, b"GET / HTTP/1.1\r\n", 256)] {
        let crowd = crowd(port, addresses, beginning);
        until("an honest client is served", || port.serves("127.0.0.1", None).then_some(()));
        cluster.status("studio");
        assert!(still_open(&crowd) <= most);
    }
}

#[test]
fn a_thousand_slow_clients_do_not_part_gateway_and_studio() {
    let (cluster, port, _) = behind_gateway();
    let config =
        ClientConfig::builder_with_provider(default_provider().into()).with_safe_default_protocol_versions();
    let config =
        config.expect("versions").with_root_certificates(RootCertStore::empty()).with_no_client_auth();
    let mut hello = Vec::new();
    ClientConnection::new(config.into(), port.0.ip().into())
        .expect("a client")
        .write_tls(&mut hello)
        .expect("written");
    let crowd = crowd(port, 200, &hello);
    until("an honest client is served", || port.serves("127.0.0.1", None).then_some(()));
    until("few are left", || (still_open(&crowd) <= 24).then_some(()));
    for node in ["studio", "cloud"] {
        assert!(!cluster.said(node).contains("maximum number of streams"));
    }
    cluster.until_online("studio", 2);
}

#[test]
fn who_stands_still_at_any_step_is_cut_off() {
    let (_cluster, port) = listening();
    let secure = |text: &str| {
        let mut secure = port.secure("127.0.0.1", None).expect("connected");
        secure.write_all(text.as_bytes()).expect("sent");
        secure.sock
    };
    let body = "POST /sign-in HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: 99\r\n\r\nname=";
    let waiting = [port.connect().expect("connected"), secure("GET / HT"), secure(body)];
    let mut deaf = port.connect().expect("connected");
    let requests = format!("GET {PAGE} HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n").repeat(100);
    let ended = std::iter::repeat_with(|| deaf.write_all(requests.as_bytes())).find_map(Result::err);
    assert_ne!(ended.expect("an end").kind(), io::ErrorKind::WouldBlock);
    assert_eq!(still_open(&waiting), 0);
}

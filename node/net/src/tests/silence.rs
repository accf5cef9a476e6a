//! Nodes that fall silent: a program that hangs, a cable that is pulled, a laptop that moved; and a line that is only slow.

use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;

use super::limits::Patience;
use super::*;

/// Everything sooner than in real life, in the same proportions.
const SHORT: Patience = Patience {
    ping: Duration::from_millis(400),
    answer: Duration::from_millis(400),
    doubt: Duration::from_millis(1600),
    silence: Duration::from_millis(4800),
    ..limits::TIMEOUTS
};

/// No connection is given up within a test.
const LONG: Patience = Patience { silence: DEADLINE.saturating_mul(10), ..SHORT };

impl TestNode {
    async fn patient(seed: u8, patience: Patience) -> Self {
        Self::new(task::start(config(seed, 0), patience).await.expect("a node that starts"))
    }
}

/// Which way a cable carries nothing any more. The ends stay open, as those of a program that hangs do.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Cut {
    Nowhere,
    There,
    BothWays,
}

/// A TCP port that leads to a node.
struct Cable {
    port: u16,
    cut: watch::Sender<Cut>,
}

impl Cable {
    /// A cable to a node. What goes there waits in line where it is more than `rate` bytes a second.
    async fn lay(to: &TestNode, rate: Option<usize>) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let own = listener.local_addr().expect("its address").port();
        let (cut, is_cut) = watch::channel(Cut::Nowhere);
        let to = port(to);
        tokio::spawn(async move {
            while let Ok((near, _)) = listener.accept().await {
                let far = TcpStream::connect(("127.0.0.1", to)).await.expect("the node listens");
                let ((from_near, to_near), (from_far, to_far)) = (near.into_split(), far.into_split());
                let there = |cut: &Cut| *cut != Cut::Nowhere;
                tokio::spawn(carry(from_near, to_far, is_cut.clone(), there, rate));
                tokio::spawn(carry(from_far, to_near, is_cut.clone(), |cut| *cut == Cut::BothWays, None));
            }
        });
        Self { port: own, cut }
    }

    /// The node's address at the near end.
    fn address(&self, of: &TestNode) -> Address {
        let place = format!("/ip4/127.0.0.1/tcp/{}", self.port);
        Address::new(of.id(), place.parse().expect("a multiaddr"))
    }
}

/// Carries bytes one way until the cable is cut there. Then it holds both ends for good.
async fn carry(
    mut from: OwnedReadHalf,
    mut to: OwnedWriteHalf,
    mut is_cut: watch::Receiver<Cut>,
    here: impl Fn(&Cut) -> bool,
    rate: Option<usize>,
) {
    let (line, mut waiting) = mpsc::unbounded_channel::<Vec<u8>>();
    let take = async {
        let mut buffer = vec![0; 16 << 10];
        while let Ok(length @ 1..) = from.read(&mut buffer).await {
            let _ = line.send(buffer[..length].to_vec());
        }
        drop(line);
        std::future::pending::<()>().await;
    };
    let give = async {
        while let Some(bytes) = waiting.recv().await {
            if let Some(rate) = rate {
                tokio::time::sleep(Duration::from_secs_f64(bytes.len() as f64 / rate as f64)).await;
            }
            if to.write_all(&bytes).await.is_err() {
                return;
            }
        }
        let _ = to.shutdown().await;
    };
    tokio::select! {
        () = take => {}
        () = give => return,
        _ = is_cut.wait_for(here) => {}
    }
    std::future::pending::<()>().await;
}

/// Members that know each other; `a` is connected to `b` by a cable.
async fn by_cable(a: Patience, b: Patience, rate: Option<usize>) -> (TestNode, TestNode, Cable) {
    let (a, b) = (TestNode::patient(1, a).await, TestNode::patient(2, b).await);
    a.admit(&[&b]);
    b.admit(&[&a]);
    let cable = Cable::lay(&b, rate).await;
    assert_eq!(a.net.dial(vec![cable.address(&b)]).await, Ok(b.id()));
    a.meet(&b).await;
    (a, b, cable)
}

/// A stream on which an answer is waited for that does not come.
async fn waiting_reader(a: &TestNode, b: &TestNode) -> tokio::task::JoinHandle<std::io::Result<u8>> {
    // Without a progress timeout: nothing but the end of the connection ends it.
    let mut stream = a.net.open_stream(b.id()).await.expect("a stream");
    tokio::spawn(async move { stream.read_u8().await })
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_dead_connection_ends_with_all_that_waits_on_it() {
    for cut in [Cut::There, Cut::BothWays] {
        let (mut a, mut b, cable) = by_cable(SHORT, SHORT, None).await;
        let reader = waiting_reader(&a, &b).await;
        let (net, to) = (a.net.clone(), b.id());
        cable.cut.send_replace(cut);
        let request =
            tokio::spawn(async move { net.request(to, Channel::Member, "hello".into(), DEADLINE * 2).await });
        a.see_exactly(Seen::Disconnected(b.id())).await;
        b.see_exactly(Seen::Disconnected(a.id())).await;
        let ended = tokio::time::timeout(DEADLINE, reader).await.expect("the reader goes on");
        assert!(ended.expect("no panic").is_err(), "{cut:?}");
        let ended = tokio::time::timeout(DEADLINE, request).await.expect("who asked goes on");
        assert!(ended.expect("no panic").is_err(), "{cut:?}");
        // The cable is plugged in again.
        cable.cut.send_replace(Cut::Nowhere);
        a.net.keep(b.id(), vec![cable.address(&b)]);
        a.see_exactly(Seen::Connected(b.id(), true)).await;
        a.meet(&b).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_slow_line_full_of_photos_is_not_dead() {
    const RATE: usize = 100_000;
    const STREAMS: usize = 4;
    const BYTES: usize = 300_000;
    // Who is slow to answer is waited for here: this is about connections alone.
    let patience = Patience { answer: DEADLINE, ..SHORT };
    let (mut a, b, _cable) = by_cable(patience, patience, Some(RATE)).await;
    let streams = (0..STREAMS).map(|n| send(&a.net, b.id(), n as u8, BYTES));
    let sending = futures::future::join_all(streams);
    // While the line is full, an answer takes longer than a dead connection is given.
    let mut slowest = Duration::ZERO;
    let asking = async {
        loop {
            let asked = std::time::Instant::now();
            assert!(a.ask(&b, Channel::Member, "hello").await.is_ok());
            slowest = slowest.max(asked.elapsed());
        }
    };
    tokio::select! {
        sent = tokio::time::timeout(DEADLINE * 2, sending) => drop(sent.expect("all of it arrives")),
        () = asking => {}
    }
    assert!(slowest > SHORT.silence, "the line was not full: {slowest:?}");
    while let Ok(seen) = a.seen.try_recv() {
        assert_ne!(seen, Seen::Disconnected(b.id()));
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_silent_node_is_not_waited_for_and_goes_on_when_it_wakes() {
    let (a, b, cable) = by_cable(LONG, LONG, None).await;
    let mut transfer = a.net.open_stream(b.id()).await.expect("a stream").with_progress_timeout();
    assert!(!a.net.is_silent(&b.id()));
    cable.cut.send_replace(Cut::BothWays);
    let opened = tokio::time::timeout(limits::STREAM_OPENING / 2, a.net.open_stream(b.id())).await;
    assert!(matches!(opened, Ok(Err(OpenError::Silent))), "{opened:?}");
    let read = tokio::time::timeout(limits::PROGRESS_TIMEOUT / 2, transfer.read_u8()).await;
    assert_eq!(read.expect("soon").expect_err("nothing comes").kind(), std::io::ErrorKind::TimedOut);
    assert!(a.net.is_silent(&b.id()) && a.net.connected().contains_key(&b.id()));
    // Heard again, by whatever way, it is as good as any.
    assert_eq!(b.net.dial(a.net.addresses()).await, Ok(a.id()), "it believes to be connected");
    a.net.disconnect(b.id(), "the test goes on");
    until(|| async { a.net.connected().is_empty() }).await;
    cable.cut.send_replace(Cut::Nowhere);
    assert_eq!(a.net.dial(vec![cable.address(&b)]).await, Ok(b.id()));
    until(|| async { a.net.open_stream(b.id()).await.is_ok() }).await;
    assert!(!a.net.is_silent(&b.id()));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_that_moved_is_not_waited_for_where_it_was() {
    // `a` has no reason of its own to give the old connection up.
    let (a, b, cable) = by_cable(LONG, SHORT, None).await;
    let reader = waiting_reader(&a, &b).await;
    cable.cut.send_replace(Cut::BothWays);
    until(|| async { b.net.connected().is_empty() }).await;
    assert_eq!(b.net.dial(a.net.addresses()).await, Ok(a.id()));
    let ended = tokio::time::timeout(DEADLINE, reader).await.expect("the old connection ends");
    assert!(ended.expect("no panic").is_err());
    assert!(b.ask(&a, Channel::Member, "hello").await.is_ok());
    send(&a.net, b.id(), 1, 1000).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn who_waits_on_a_connection_that_is_closed_goes_on() {
    let (a, b) = two_members().await;
    let reader = waiting_reader(&a, &b).await;
    a.net.disconnect(b.id(), "for a test");
    let ended = tokio::time::timeout(DEADLINE, reader).await.expect("the reader goes on");
    assert!(ended.expect("no panic").is_err());
}

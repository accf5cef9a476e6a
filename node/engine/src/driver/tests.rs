use std::collections::{BTreeMap, BTreeSet};
use std::sync::mpsc;
use std::thread;

use ed25519_dalek::SigningKey;
use safelight_core::event::Judgement;
use safelight_core::node::Identity;
use safelight_proto::id::{LibraryId, NodeId};
use safelight_proto::record::{Admit, Body, Hlc, NodeInfo, Record};
use safelight_proto::vocabulary::{Role, Site};

use super::handle::WAITING;
use super::*;

/// What the core's thread did with effects and with those who wait.
#[derive(Debug, PartialEq)]
enum Done {
    Performed(Effect),
    TurnedAway(Token),
}

struct Notes(mpsc::Sender<Done>);

impl Perform for Notes {
    fn perform(&mut self, effect: Effect) {
        self.0.send(Done::Performed(effect)).expect("the test listens");
    }

    fn turn_away(&mut self, token: Token) {
        self.0.send(Done::TurnedAway(token)).expect("the test listens");
    }
}

struct Bench {
    core: Core,
    store: Arc<Store>,
    done: mpsc::Receiver<Done>,
    _folder: tempfile::TempDir,
}

/// A studio alone on a home of its own; with `full` its disk has no room from the start.
fn bench(full: bool) -> Bench {
    let (authority, key) = (SigningKey::from_bytes(&[1; 32]), SigningKey::from_bytes(&[2; 32]));
    let library = LibraryId(*blake3::hash(authority.verifying_key().as_bytes()).as_bytes());
    let site = Site::new("studio").expect("a fine name");
    let admit =
        Admit { node: NodeId(key.verifying_key().to_bytes()), role: Role::Studio, site: site.clone() };
    let records = [Record::sign(library, Hlc(1), Body::Admit(admit), &authority)];
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("node.redb");
    let identity = safelight_store::Identity {
        secret: [2; 32],
        library,
        reading_key: None,
        name: "studio".into(),
        site,
        hints: Vec::new(),
    };
    Store::create(&path, &identity, &records, &[]).expect("made");
    let store = Arc::new(Store::open(&path).expect("opens"));
    store.set_full(full);
    let who = Identity { key, library, reading_key: None };
    let (node, first) = Node::new(who, records, BTreeMap::new(), BTreeSet::new(), [0; 32]);
    let ((core, inbox), (note, done)) = (channel(), mpsc::channel());
    let driver = Driver::new(node, first, Arc::clone(&store), Notes(note), inbox).expect("begins");
    thread::spawn(|| driver.run().expect("a full disk ends nothing"));
    let ticker = core.clone();
    tokio::spawn(async move {
        loop {
            // What time brings before that would be the first to find no room.
            if ticker.is_held_up() {
                ticker.tell(Event::Tick).await;
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    });
    Bench { core, store, done, _folder: folder }
}

fn called(name: &str) -> Event {
    Event::Say(vec![Body::from(NodeInfo { name: name.into(), addresses: Vec::new(), ..NodeInfo::default() })])
}

async fn name(core: &Core) -> Option<String> {
    let asked = core.ask(|node| node.manifest().node(&node.id()).map(|info| info.name.clone()));
    asked.await.expect("the core answers")
}

async fn until_held_up(core: &Core) {
    while !core.ask(|_| ()).await.is_ok_and(|()| core.is_held_up()) {
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
}

async fn until_it_goes_on(core: &Core) {
    while core.is_held_up() {
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_full_disk_holds_everything_up_and_loses_nothing() {
    let bench = bench(false);
    let core = &bench.core;
    core.settle(called("before")).await.expect("there is room");
    bench.store.set_full(true);
    assert_eq!(
        core.settle(called("meanwhile")).await,
        Err(Unsettled::Waits),
        "nobody hears that it is durable"
    );
    until_held_up(core).await;
    while bench.done.try_recv().is_ok() {}

    assert_eq!(name(core).await.as_deref(), Some("meanwhile"), "questions are answered");
    assert_eq!(core.settle(called("refused")).await, Err(Unsettled::NoRoom));
    assert_eq!(core.mention(called("let go of")).await, Ok(()));
    core.tell(Event::Gossip { bytes: Vec::new(), token: Token(7) }).await;
    core.tell(called("later")).await;
    assert_eq!(name(core).await.as_deref(), Some("meanwhile"), "what comes waits");
    assert_eq!(bench.done.try_iter().collect::<Vec<_>>(), [Done::TurnedAway(Token(7))], "nothing gets out");
    let kept = bench.store.records().expect("what was committed can be read");
    let names = |records: &[Record]| {
        let named = records.iter().filter_map(|record| match &record.body {
            Body::Node(info) => Some(info.name.clone()),
            _ => None,
        });
        named.collect::<Vec<_>>()
    };
    assert_eq!(names(&kept), ["before"]);

    bench.store.set_full(false);
    until_it_goes_on(core).await;
    core.settle(Event::Gossip { bytes: Vec::new(), token: Token(8) }).await.expect("there is room");
    assert_eq!(name(core).await.as_deref(), Some("later"));
    assert_eq!(names(&bench.store.records().expect("there")), ["later"]);
    let done: Vec<Done> = bench.done.try_iter().collect();
    let published = done.iter().filter(|done| matches!(done, Done::Performed(Effect::Publish(_)))).count();
    assert!(published >= 2, "both words are spread, once they are durable: {done:?}");
    assert!(done.contains(&Done::Performed(Effect::Judge(Token(8), Judgement::Reject))), "{done:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_that_starts_on_a_full_disk_answers_and_goes_on_when_there_is_room() {
    let bench = bench(true);
    let teller = bench.core.clone();
    let settled = tokio::spawn(async move { teller.settle(called("studio")).await });
    until_held_up(&bench.core).await;
    // It was refused, or waits with what found no room, as it came before or after that was found out.
    bench.store.set_full(false);
    let _ = settled.await.expect("no panic");
    until_it_goes_on(&bench.core).await;
    bench.core.settle(called("studio")).await.expect("there is room");
    assert_eq!(name(&bench.core).await.as_deref(), Some("studio"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn questions_are_answered_however_many_events_wait() {
    let bench = bench(false);
    bench.store.set_full(true);
    let teller = bench.core.clone();
    let flood = tokio::spawn(async move {
        for number in 0..3 * WAITING {
            teller.tell(called(&number.to_string())).await;
        }
    });
    until_held_up(&bench.core).await;
    tokio::time::sleep(Duration::from_millis(200)).await;
    assert!(!flood.is_finished(), "there is a bound to what waits");
    assert!(name(&bench.core).await.is_some());
    bench.store.set_full(false);
    flood.await.expect("all are told");
    bench.core.settle(Event::Tick).await.expect("it goes on");
    assert_eq!(name(&bench.core).await, Some((3 * WAITING - 1).to_string()));
}

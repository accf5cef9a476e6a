//! Clients reach a studio through another member.

use super::*;

#[test]
fn without_a_domain_clients_get_links_and_nothing_else() {
    let (cluster, port, link) = behind_gateway();
    // A name for the home is of no use to clients.
    set(&cluster, "studio", "web.name", "nas.home.arpa");
    assert_eq!(port.plain().get(&link).header("location"), format!("https://{}/g/abc", port.0));
    assert!(port.serves("127.0.0.1", None));
    for path in ["/", "/sign-in", "/health", "/certificate", "/dav/", "/api/v1/command", "/assets/../sign-in"]
    {
        assert_eq!(status(&port.get("127.0.0.1", None, path).expect("an answer")), "404", "{path}");
        assert_eq!(port.plain().get(path).status, 404, "{path}");
    }
    assert!(port.secure("other.test", None).is_err());
    let connect = || port.secure("127.0.0.1", None).expect("connected");
    assert_eq!(status(&ask(connect(), "other.test", PAGE).expect("an answer")), "403");

    let open = connect();
    assert!(set(&cluster, "studio", "web.gateway", "none")["gateway"].is_null());
    assert!(!ask(open, "127.0.0.1", PAGE).is_ok_and(|answer| status(&answer) == "200"));
    assert!(!port.serves("127.0.0.1", None));
    until("the door knows", || (port.plain().get(&link).status == 503).then_some(()));

    set(&cluster, "cloud", "gateway.listen", "none");
    set(&cluster, "studio", "web.gateway", "cloud");
    until("it is refused", || troubled(&web(&cluster, "studio"), "does not forward clients").then_some(()));
    cluster.ask("cloud", &words!["config", "web.gateway", "studio"]).failed(1);
}

#[test]
fn the_front_door_says_when_the_studio_is_off() {
    let (mut cluster, port, link) = behind_gateway();
    let (door, studio) = (name(&cluster, "cloud", "door.test"), name(&cluster, "studio", "photos.test"));
    let knock = |port: Port| port.get("door.test", Some(&door), &link).expect("an answer");
    let leads_on =
        |port: Port| knock(port).contains(&format!("https://photos.test:{}/g/abc\r", port.0.port()));
    let passes = |port: Port| (leads_on(port) && port.serves("photos.test", Some(&studio))).then_some(());
    until("clients are passed on", || passes(port));
    let front = format!("https://door.test:{}", port.0.port());
    assert_eq!(web(&cluster, "studio")["gateway"], front);

    cluster.stop("studio");
    until("the door says so", || knock(port).contains("The studio is off").then_some(()));
    assert!(port.secure("photos.test", None).is_err(), "the gateway never answers under the studio's name");
    cluster.start("studio");
    until("clients are passed on again", || passes(port));

    cluster.stop("cloud");
    cluster.stop("studio");
    cluster.start("studio");
    let found = web(&cluster, "studio");
    assert!(found["gateway"] == front && troubled(&found, "does not answer"), "{found}");
    cluster.stop("studio");
    cluster.start("cloud");
    assert!(knock(Port::of(&web(&cluster, "cloud")["gateway"])).contains("The studio is off"));
}

#[test]
fn much_passes_both_ways_beside_a_client_that_reads_nothing() {
    let (_cluster, port, _) = behind_gateway();
    let style = port.plain().get(PAGE).text();
    let request =
        |padding| format!("GET {PAGE} HTTP/1.1\r\nHost: 127.0.0.1\r\nPad: {}\r\n\r\n", "x".repeat(padding));
    let mut stalled = port.secure("127.0.0.1", None).expect("connected");
    stalled.write_all(request(0).repeat(1500).as_bytes()).expect("sent");
    let mut busy = port.secure("127.0.0.1", None).expect("connected");
    for _ in 0..50 {
        busy.write_all(request(40_000).as_bytes()).expect("sent");
        let (mut answer, mut part) = (Vec::new(), [0; 4096]);
        while !answer.ends_with(style.as_bytes()) {
            let count @ 1.. = busy.read(&mut part).expect("read") else { panic!("cut off") };
            answer.extend(&part[..count]);
        }
    }
    assert_eq!(ask(stalled, "127.0.0.1", PAGE).expect("all answers").matches(&style).count(), 1501);
}

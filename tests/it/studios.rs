//! Who can read: another studio comes in only by the word of the inviting side, which saw its short code or named it.

use std::ffi::OsString;

use serde_json::{Value, json};

use crate::support::Cluster;
#[cfg(unix)]
use crate::support::terminal::Terminal;
use crate::words;

/// The studio, running, whose owner invites another at a terminal; and the code on that screen.
#[cfg(unix)]
fn inviting(cluster: &mut Cluster) -> (Terminal, String) {
    cluster.found("studio", &["hdd"]);
    let args = words!["invite", "--role", "studio", "--phrase-file", cluster.phrase()];
    let inviter = Terminal::start(&cluster.home("studio"), &args);
    let page = inviter.until("safelight join ");
    inviter.until("Ctrl-C ends the invite");
    let code = page.split_whitespace().next().expect("a code").to_owned();
    assert!(code.starts_with("SAFELIGHT-"), "{code}");
    (inviter, code)
}

/// The words by which the machine "attic" joins.
fn joining(cluster: &Cluster, code: &str) -> Vec<OsString> {
    let mut args = words!["join", code, "--name", "attic", "--site", "attic"].to_vec();
    args.extend(cluster.volume_words("attic", &["ssd"]));
    args
}

/// Waits for the question and gives the short code in it.
#[track_caller]
#[cfg(unix)]
fn asked(terminal: &Terminal, question: &str) -> String {
    let code = terminal.until(question).split('?').next().expect("a question").trim().to_owned();
    assert!(code.len() == 7 && code.chars().all(|c| c.is_ascii_digit() || c == ' '), "{code}");
    code
}

/// The roles of the nodes that the studio knows of.
fn roles(cluster: &Cluster) -> Vec<String> {
    let nodes = cluster.ask("studio", &words!["nodes"]).done();
    let nodes = nodes["nodes"].as_array().expect("a list").clone();
    nodes.iter().map(|node| node["role"].as_str().unwrap_or_default().to_owned()).collect()
}

#[cfg(unix)]
#[test]
fn two_people_compare_a_code_before_a_studio_comes_in() {
    let mut cluster = Cluster::new();
    let (mut inviter, code) = inviting(&mut cluster);
    let mut newcomer = Terminal::start(&cluster.home("attic"), &joining(&cluster, &code));
    let there = asked(&newcomer, "Does the inviting screen show ");
    inviter.until("attic at attic asks to become a studio");
    assert_eq!(asked(&inviter, "Does it show "), there, "both work out the same code");

    // Somebody else has the code: no use, and the owner is told.
    cluster.join_with("thief", &code, &["hdd"]).refused(&["another computer used this invite"]);
    inviter.until("Warning: thief at thief tried to use the same");

    newcomer.enter("y");
    newcomer.until("waiting for the people at studio");
    assert_eq!(roles(&cluster), ["studio"], "one side's word is not enough");
    assert!(!newcomer.has_ended() && !cluster.home("attic").join("node.redb").exists());
    inviter.enter("y");
    let (exit, screen) = inviter.finish();
    assert!(exit == Some(0) && screen.contains("attic at attic is a studio of this library now"), "{screen}");
    let (exit, screen) = newcomer.finish();
    assert!(exit == Some(0) && screen.contains("This computer belongs to the library now"), "{screen}");

    // It has the reading key.
    cluster.start("attic");
    cluster.until_online("attic", 2);
    assert_eq!(roles(&cluster), ["studio", "studio"]);
    let card = cluster.place("card");
    crate::support::photos::handful(&card, 90);
    cluster.ingest("studio", &card, "Smith");
    cluster.until("attic", "it reads the name of a shoot", |status| status["shoots"][0]["name"] == "Smith");
}

#[cfg(unix)]
#[test]
fn no_on_the_inviting_screen_ends_the_invite() {
    let mut cluster = Cluster::new();
    let (mut inviter, code) = inviting(&mut cluster);
    let newcomer = cluster.begin("attic", &joining(&cluster, &code));
    asked(&inviter, "Does it show ");
    inviter.enter("");
    let (exit, screen) = inviter.finish();
    assert!(exit == Some(1) && screen.contains("attic at attic was refused"), "{screen}");
    let reply = newcomer.finish();
    reply.refused(&["refused there. Ask for a new one"]);
    assert!(reply.err.contains("The short code is "), "{reply:#?}");
    cluster.join_with("attic", &code, &["ssd"]).refused(&["refused there"]);
    assert!(!cluster.home("attic").join("node.redb").exists());
    assert_eq!(roles(&cluster), ["studio"]);
}

#[cfg(unix)]
#[test]
fn no_on_the_joining_screen_makes_nothing_and_is_told() {
    let mut cluster = Cluster::new();
    let (mut inviter, code) = inviting(&mut cluster);
    let mut newcomer = Terminal::start(&cluster.home("attic"), &joining(&cluster, &code));
    asked(&newcomer, "Does the inviting screen show ");
    asked(&inviter, "Does it show ");
    newcomer.enter("n");
    let (exit, screen) = newcomer.finish();
    assert!(exit == Some(1) && screen.contains("nothing was created here"), "{screen}");
    assert!(!cluster.home("attic").exists() && !cluster.volume("attic", "ssd").exists());
    inviter.until("the short code was not confirmed");
    inviter.enter("y");
    let (exit, screen) = inviter.finish();
    assert_eq!(exit, Some(1), "too late for a yes: {screen}");
    assert_eq!(roles(&cluster), ["studio"]);
}

#[cfg(unix)]
#[test]
fn an_invite_that_nobody_waits_for_any_more_is_over() {
    let mut cluster = Cluster::new();
    let (inviter, code) = inviting(&mut cluster);
    inviter.interrupt();
    cluster.join_with("attic", &code, &["ssd"]).refused(&["no longer active"]);
    assert_eq!(roles(&cluster), ["studio"]);
}

/// The studio, running, with an invite for another that nobody waits for.
fn invited(cluster: &mut Cluster) -> String {
    cluster.found("studio", &["hdd"]);
    invite(cluster, &[])
}

#[track_caller]
fn invite(cluster: &Cluster, more: &[OsString]) -> String {
    let args = words!["invite", "--role", "studio", "--phrase-file", cluster.phrase()];
    let invite = cluster.ask("studio", &[&args[..], more].concat()).done();
    invite["code"].as_str().expect("a code").to_owned()
}

/// Waits until `status` says that the machine "attic" waits for an answer; gives what it says.
#[track_caller]
fn told(cluster: &Cluster, more: &str) -> String {
    let sentence = |status: &Value| {
        let warnings = status["warnings"].as_array()?.iter().filter_map(Value::as_str);
        let mut ours =
            warnings.filter(|text| text.contains("attic at attic asks to become") && text.contains(more));
        ours.next().map(str::to_owned)
    };
    let status = cluster.until("studio", "it says who waits", |status| sentence(status).is_some());
    sentence(&status).expect("just seen")
}

/// Waits until the machine "attic" waits for an answer; gives its short code.
#[track_caller]
fn waiting(cluster: &Cluster) -> String {
    let sentence = told(cluster, "safelight invite-answer SHORT-CODE");
    let waiting = cluster.ask("studio", &words!["invite-answer"]).done();
    assert_eq!(waiting["newcomers"][0]["state"], "waiting", "{waiting}");
    let code = waiting["newcomers"][0]["short_code"].as_str().expect("a short code").to_owned();
    assert!(!sentence.contains(&code), "the code has to come from the other screen: {sentence}");
    code
}

#[test]
fn without_a_terminal_a_studio_waits_for_its_short_code() {
    let mut cluster = Cluster::new();
    let code = invited(&mut cluster);
    assert_eq!(cluster.ask("studio", &words!["invite-answer"]).done()["newcomers"], json!([]));
    cluster.ask("studio", &words!["invite-answer", "482 913"]).refused(&["no computer is waiting"]);
    let mut newcomer = cluster.begin("attic", &joining(&cluster, &code));
    let short = waiting(&cluster);
    assert!(cluster.said("studio").contains(&short), "the inviting node's log has {short}, too");
    cluster.ask("studio", &words!["invite-answer", "12 34"]).failed(2);
    assert!(!newcomer.has_ended() && roles(&cluster) == ["studio"], "nobody has answered");

    // Somebody else has the code: no use, and the owner is told.
    cluster.join_with("thief", &code, &["hdd"]).refused(&["another computer used this invite"]);
    told(&cluster, "Warning: thief at thief tried to use the same");

    // As two words, as it is read out.
    let mut args = words!["invite-answer"].to_vec();
    args.extend(short.split(' ').map(OsString::from));
    let answered = cluster.ask("studio", &args).done();
    assert_eq!(answered["newcomers"][0]["name"], "attic", "{answered}");
    let joined = newcomer.finish();
    joined.done();
    assert!(joined.err.contains(&format!("The short code is {short}. Tell it")), "{joined:#?}");
    cluster.start("attic");
    cluster.until_online("studio", 2);
    assert_eq!(roles(&cluster), ["studio", "studio"]);
}

#[test]
fn a_wrong_short_code_and_a_no_let_nobody_in() {
    let mut cluster = Cluster::new();
    let code = invited(&mut cluster);
    let newcomer = cluster.begin("attic", &joining(&cluster, &code));
    let short = waiting(&cluster);
    let wrong = if short == "000 000" { "000001" } else { "000000" };
    cluster
        .ask("studio", &words!["invite-answer", wrong])
        .refused(&["attic at attic", "No computer was added"]);
    newcomer.finish().refused(&["refused there"]);
    cluster.ask("studio", &words!["invite-answer", short]).refused(&["no computer is waiting"]);

    let newcomer = cluster.begin("attic", &joining(&cluster, &invite(&cluster, &[])));
    waiting(&cluster);
    let answered = cluster.ask("studio", &words!["invite-answer", "--no"]).done();
    assert_eq!(answered["newcomers"][0]["state"], "refused", "{answered}");
    newcomer.finish().refused(&["refused there"]);

    // Who answers after a restart learns that there is nobody to answer any more.
    let newcomer = cluster.begin("attic", &joining(&cluster, &invite(&cluster, &[])));
    let short = waiting(&cluster);
    cluster.stop("studio");
    cluster.start("studio");
    cluster
        .ask("studio", &words!["invite-answer", short])
        .refused(&["no computer is waiting", "before the invite ends"]);
    drop(newcomer);
    assert_eq!(roles(&cluster), ["studio"]);
}

#[cfg(unix)]
#[test]
fn a_person_answers_at_a_terminal_later() {
    let mut cluster = Cluster::new();
    let code = invited(&mut cluster);
    let newcomer = Terminal::start(&cluster.home("attic"), &joining(&cluster, &code));
    let short = waiting(&cluster);
    newcomer.until(&format!("The short code is {short}. Tell it"));
    let mut answer = Terminal::start(&cluster.home("studio"), &words!["invite-answer"]);
    assert_eq!(asked(&answer, "Does it show "), short);
    answer.enter("y");
    let (exit, screen) = answer.finish();
    // It asks every second, and may be in already.
    let told =
        ["attic at attic is approved", "attic at attic is a studio"].iter().any(|text| screen.contains(text));
    assert!(exit == Some(0) && told, "{screen}");
    let (exit, screen) = newcomer.finish();
    assert!(exit == Some(0) && !screen.contains("[y/N]"), "{screen}");
    assert_eq!(roles(&cluster), ["studio", "studio"]);
}

#[cfg(unix)]
#[test]
fn a_script_names_the_one_node_that_comes_in() {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["hdd"]);
    let id = cluster.ask("attic", &words!["joining-id"]).done()["node"].as_str().expect("an id").to_owned();
    let code = invite(&cluster, &words!["--expect", id]);
    cluster.join_with("thief", &code, &["hdd"]).refused(&["another computer"]);
    assert_eq!(roles(&cluster), ["studio"]);
    // At a terminal, too: there is no other screen to compare with.
    let (exit, screen) = Terminal::start(&cluster.home("attic"), &joining(&cluster, &code)).finish();
    assert!(exit == Some(0) && !screen.contains("[y/N]"), "{screen}");
    assert_eq!(roles(&cluster), ["studio", "studio"]);
    let nodes = cluster.ask("studio", &words!["nodes"]).done();
    assert!(
        nodes["nodes"].as_array().expect("a list").iter().any(|node| node["id"] == id.as_str()),
        "{nodes}"
    );
    cluster.ask("attic", &words!["joining-id"]).refused(&["already belongs to a library"]);
    cluster.ask("studio", &words!["invite", "--expect", id]).failed(2);
}

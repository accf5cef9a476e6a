use clap::CommandFactory;
use safelight_common::Step;
use safelight_proto::vocabulary::Rule;

use super::*;
use crate::cli::rule::{FullWord, RuleVerb};

fn parse(line: &str) -> Result<Cli, clap::Error> {
    Cli::try_parse_from(std::iter::once("safelight").chain(line.split(' ')))
}

#[test]
fn the_definition_holds_together() {
    Cli::command().debug_assert();
}

#[test]
fn every_line_of_the_contract() {
    for line in [
        "demo",
        "demo --photos /photos --json",
        "init --name lena --site studio --volume /a,media=ssd --volume /b,capacity=4TB --phrase-out f",
        "run",
        "run --listen 127.0.0.1:0 --dashboard 127.0.0.1:0",
        "invite",
        "invite --role vault --expires 1h",
        "invite --role studio --phrase-file -",
        "invite --role studio --phrase-file - --expect 0000000000000000000000000000000000000000000000000000000000000011",
        "invite-answer",
        "invite-answer 482913 --json",
        "invite-answer 482 913",
        "invite-answer --no",
        "joining-id",
        "join code --name tom --site friend --volume /a",
        "join code --name tom --site friend --volume /a --seeding",
        "volume add /b,media=ssd,capacity=4TB",
        "volume retire /b",
        "drive add /b",
        "drives",
        "lost --place friend",
        "init --name lena --place studio --drive /a",
        "status --details",
        "volume eject /b",
        "volume lost 0a1b2c",
        "volume checkin 0a1b2c",
        "retire tom",
        "moved tom",
        "moved tom --not-yet",
        "volume keep 0a1b2c",
        "ingest /card /other --shoot wedding --wait safe",
        "status",
        "status wedding --json",
        "shoots",
        "files wedding",
        "nodes",
        "volumes",
        "restore wedding --to /back --include *.CR3 --exclude *.xmp --without studio --without friend",
        "restore --all --to /back",
        "recover --phrase-file f --peer /ip4/127.0.0.1/tcp/1 --name n --site s --volume /v --to /back",
        "verify",
        "verify --volume /a --json",
        "drill --without studio",
        "drill --without studio --sample 20 --json",
        "drill --without studio --all",
        "delete wedding",
        "delete wedding DCIM/a.CR3 *.xmp",
        "trash --json",
        "inbox",
        "inbox accept wedding",
        "inbox accept --all --json",
        "inbox accept --all --from tom",
        "inbox refuse wedding",
        "inbox refuse wedding --from tom",
        "undelete wedding",
        "undelete wedding DCIM/a.CR3",
        "lost tom",
        "plan add /a /b,media=usb,capacity=2TB --site friend",
        "plan lose tom --json",
        "plan lose --site friend",
        "plan retire /a",
        "rekey --phrase-file f",
        "remove tom",
        "remove tom --phrase-file - --json",
        "lost --site friend",
        "salvage /a /b --phrase-file - --to /back",
        "rule show",
        "rule show --shoot wedding",
        "rule set 3-2-1",
        "rule set 3-2-1 full --spend 2.0x --shoot wedding",
        "kit --phrase-file f --out page",
        "config",
        "config limit.up",
        "config limit.up 5MB",
        "support-bundle bundle.json",
        "phrase check",
        "phrase check --phrase-file - --json",
        "notify list",
        "notify add desktop",
        "notify add mail --to a@b.example --server smtp.b.example --user a --secret-file -",
        "notify add mail --to a@b.example --server smtp.b.example:465 --encryption tls --user a --secret-file f --json",
        "notify add ntfy https://ntfy.b.example --secret-file f --name phone",
        "notify add webhook https://b.example/hook --secret-file f --certificate c",
        "notify add ping --every 10m --secret-file f",
        "notify remove mail",
        "notify test",
        "notify test mail --json",
        "completions zsh",
        "man",
        "--home /h --json --timeout 5s -vv nodes",
        "nodes --home /h --timeout 5s -v",
    ] {
        assert!(parse(line).is_ok(), "{line}: {}", parse(line).expect_err("printed"));
    }
}

#[test]
fn what_is_not_understood_exits_2() {
    for line in [
        "format-card",
        "init --name lena --site studio --volume",
        "invite --role owner",
        "invite --role studio",
        "invite --expires 48h",
        "invite --role studio --phrase-file f --expect attic",
        "invite-answer 482913 --no",
        "invite-answer 1 2 3",
        "ingest /card --shoot wedding --wait maybe",
        "restore --to /back",
        "restore wedding",
        "restore wedding --all --to /back",
        "recover --phrase-file f --peer /not/an/address --name n --site s --volume /v",
        "lost tom --site friend",
        "plan",
        "plan add",
        "plan lose tom --site friend",
        "plan retire --site friend",
        "remove",
        "remove tom --phrase-file",
        "salvage --phrase-file f --to /back",
        "rule set 9-9-9",
        "rule set 3-2-1 fully",
        "rule set 3-2-1 --spend 0.1x",
        "run --listen nowhere",
        "nodes --timeout soon",
        "notify",
        "notify add",
        "notify add mail --to a@b.example --server smtp.b.example --user a",
        "notify add ntfy https://ntfy.b.example/topic",
        "notify add mail --to a@b.example --server smtp.b.example --user a --password hunter2",
        "drill",
        "drill --all",
        "drill --without studio --sample 0",
        "drill --without studio --sample 5 --all",
    ] {
        let error = parse(line).expect_err(line);
        assert_eq!(error.exit_code(), 2, "{line}");
    }
}

#[test]
fn a_rule_and_its_full() {
    let Verb::Rule(RuleVerb::Set(set)) = parse("rule set 3-2-1 full --spend 2.0x").expect("valid").verb
    else {
        panic!("another verb");
    };
    assert_eq!((set.rule, set.full, set.spend), (Rule::default(), Some(FullWord::Full), Some(200)));
}

#[test]
fn every_command_says_what_it_is_for() {
    for command in Cli::command().get_subcommands() {
        assert!(command.get_about().is_some(), "{}", command.get_name());
    }
}

#[test]
fn every_step_is_a_command() {
    use clap::error::ErrorKind;
    for step in Step::examples("482913") {
        let step = match step {
            Step::InHome { home, .. } => Step::InHome { home, verb: "run".into() },
            Step::DecideInbox { vault, shoots, .. } => {
                Step::DecideInbox { verb: "accept".into(), vault, shoots }
            }
            Step::RestoreFolder { path, .. } => Step::RestoreFolder { path, time: "yesterday".into() },
            step => step,
        };
        let line = step
            .to_string()
            .replace("SHORT-CODE", "482913")
            .replace("HOST", "example.org")
            .replace("SIZE", "2TB")
            .replace("--date DAY", "--date 2026-11-21")
            .replace("PORT", "3210");
        // A sentence may name a command without its arguments.
        let is_bare =
            !line.contains(" -") && line.chars().all(|c| c.is_ascii_lowercase() || " -".contains(c));
        match Cli::try_parse_from(line.split(' ')).map(drop).map_err(|error| error.kind()) {
            Ok(()) | Err(ErrorKind::DisplayHelp) => {}
            Err(ErrorKind::MissingRequiredArgument) if is_bare => {}
            Err(kind) => panic!("{line}: {kind:?}"),
        }
    }
}

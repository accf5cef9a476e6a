#[cfg(target_os = "linux")]
use std::ffi::OsString;
#[cfg(target_os = "linux")]
use std::os::unix::ffi::OsStringExt;
#[cfg(target_os = "linux")]
use std::path::PathBuf;

use safelight_common::{PhraseText, VolumeName};
use safelight_engine::resolve::LostSubject;
use safelight_library::drill::{Drill, Extent};
#[cfg(target_os = "linux")]
use safelight_library::ingest::{Ingest, Wait};
use safelight_library::restore::{Restore, Selection};

use crate::command::{Command, Request};
use crate::config::ConfigSet;
use crate::inbox::{Decision, Inbox};
use crate::invite::{InviteAnswer, InviteWait, Newcomers};
use crate::lost::DeclareLost;
use crate::plan::{Plan, Supposed, Target};
use crate::remove::Remove;
use crate::rule::RuleSet;
use crate::shoots::Shoots;
use crate::status::Status;
use crate::trash::delete::Delete;
use crate::verify::Verify;
use crate::volume::{VolumeEject, VolumeLost};

fn there_and_back(command: Command) -> String {
    let request = Request { command, timeout_seconds: 5 };
    let text = serde_json::to_string(&request).expect("plain");
    assert_eq!(serde_json::from_str::<Request>(&text).expect("ours"), request, "{text}");
    text
}

#[test]
fn commands_there_and_back() {
    there_and_back(Command::Shoots(Shoots {}));
    there_and_back(Command::Status(Status { shoot: Some("Smith wedding".into()) }));
    let volume = VolumeName { text: "0a1b".into(), path: std::env::temp_dir().join("0a1b").into() };
    there_and_back(Command::Verify(Verify { volume: Some(volume.clone()) }));
    there_and_back(Command::VolumeEject(VolumeEject { volume: volume.clone() }));
    there_and_back(Command::VolumeLost(VolumeLost { volume }));
    there_and_back(Command::Drill(Drill { without: "studio".into(), extent: Extent::All }));
    there_and_back(Command::Drill(Drill { without: "studio".into(), extent: Extent::Sample(7) }));
    there_and_back(Command::InviteWait(InviteWait { invite: "00".into(), newcomer: None }));
    there_and_back(Command::Newcomers(Newcomers {}));
    let (invite, newcomer) = ("00".into(), "11".into());
    let text = there_and_back(Command::InviteAnswer(InviteAnswer {
        invite,
        newcomer,
        same: true,
        short_code: None,
    }));
    assert!(text.contains(r#""invite":"00","newcomer":"11","same":true,"timeout"#), "{text}");
    there_and_back(Command::Remove(Remove {
        node: "laptop".into(),
        phrase: None,
        preview: true,
        strangers: vec!["nas".into()],
        keep_deleted: false,
    }));
    there_and_back(Command::Lost(DeclareLost { what: LostSubject::Site("studio".into()) }));
    there_and_back(Command::Plan(Plan { event: Supposed::Lose(Target::Site("studio".into())) }));
    let volumes = vec!["/mnt/new,media=hdd".into()];
    there_and_back(Command::Plan(Plan { event: Supposed::Add { volumes, site: None } }));
    there_and_back(Command::Delete(Delete {
        with_copies: true,
        shoot: "Smith".into(),
        paths: vec!["DCIM/*.CR3".into()],
    }));
    there_and_back(Command::Inbox(Inbox {
        decision: Some(Decision::Accept { what: Selection::All, from: None }),
    }));
    there_and_back(Command::ConfigSet(ConfigSet { key: "limit.up".into(), value: "5MB".into() }));
    let rule = "3-2-1 full".parse().expect("a rule");
    let text = there_and_back(Command::RuleSet(RuleSet { rule, spend_percent: Some(200), shoot: None }));
    assert!(text.contains(r#""rule":"3-2-1 full""#), "{text}");
    there_and_back(Command::Restore(Restore {
        latest: false,
        as_of: None,
        first: Vec::new(),
        what: Selection::All,
        to: std::env::temp_dir().join("back").into(),
        include: vec!["*.CR3".into()],
        exclude: vec![],
        without: vec!["studio".into()],
        name_template: None,
    }));
}

#[cfg(target_os = "linux")]
#[test]
fn the_bytes_of_a_path_survive() {
    let odd = PathBuf::from(OsString::from_vec(b"/card/\xff\xfe.JPG".to_vec()));
    let command = Command::Ingest(Ingest {
        paths: vec![odd.into(), PathBuf::from("/card/żółć.CR2").into()],
        shoot: "a".into(),
        wait: Wait::Safe,
        ..Ingest::default()
    });
    assert!(there_and_back(command).contains(r#"{"hex":"2f636172642ffffe2e4a5047"}"#));
}

#[test]
fn bad_requests_are_errors() {
    for text in [
        r#"{"command":"format-card"}"#,
        r#"{"command":"files"}"#,
        r#"{"command":"restore","what":"all","to":"relative/folder"}"#,
        r#"{"command":"restore","what":"all","to":{"hex":"zz"}}"#,
        r#"{"command":"restore","what":"all","to":"/a\u0000b"}"#,
        r#"{"command":"rule-set","rule":"9-9-9","spend_percent":null,"shoot":null}"#,
        r#"{"command":"invite","role":"owner","expires_seconds":1,"phrase":null}"#,
    ] {
        assert!(serde_json::from_str::<Request>(text).is_err(), "{text}");
    }
    let plain: Request = serde_json::from_str(r#"{"command":"shoots"}"#).expect("the least");
    assert_eq!(plain.timeout_seconds, 60);
}

#[test]
fn a_phrase_is_never_shown() {
    let phrase = PhraseText::new(" legal\n winner  thank ");
    assert_eq!(phrase.as_str(), "legal winner thank");
    assert_eq!(phrase.words().count(), 3);
    assert!(!format!("{phrase:?}").contains("legal"));
}

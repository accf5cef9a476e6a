//! The contract, key by key. A test that fails here means that somebody's script breaks.

mod requests;

use safelight_common::Verdict;
use safelight_engine::home_disk::{HomeDoc, HomeState};
use safelight_engine::phrase_quiz::PhraseDoc;
use safelight_engine::provision::MemberDoc;
use safelight_library::drill::document::{CertificateDoc, DrillDoc, DrillFailureDoc, DrillResult};
use safelight_library::ingest::document::{IngestDoc, IngestSourceDoc, RollDoc};
use safelight_library::restore::document::{FailedFileDoc, RestoreDoc, SourceDoc};
use safelight_library::risk::{AssumptionsDoc, PlanRiskDoc, RiskDoc};
use safelight_library::shoots::{ClauseDoc, ClausesDoc, CopiesDoc, ShootDoc, SurvivalDoc};
use serde::Serialize;
use serde_json::{Value, json};

use crate::files::{FileDoc, FilesDoc};
use crate::invite::document::InviteDoc;
use crate::nodes::NodesDoc;
use crate::overview::document::{HoursDoc, LastAnswerDoc, SilentDoc, SilentKind, StatusDoc, TransferDoc};
use crate::overview::links::{EndDoc, LinkDoc};
use crate::overview::nodes::{NodeDoc, NodeState};
use crate::overview::parcels::{InboxDoc, ParcelDoc};
use crate::overview::volumes::{VolumeDoc, VolumeState};
use crate::plan::document::{LowestDoc, PlanDoc, PlanShootDoc, PlanVolumeDoc, UnhealableDoc};
use crate::recover::RecoverDoc;
use crate::shoots::ShootsDoc;
use crate::trash::document::{DeletedDoc, TrashDoc};
use crate::verify::document::{BadShardDoc, UnverifiedDoc, VerifyDoc};
use crate::volumes::VolumesDoc;

fn same(document: impl Serialize, contract: Value) {
    assert_eq!(serde_json::to_value(document).expect("plain"), contract);
}

fn safe() -> Verdict {
    serde_json::from_value(json!("safe")).expect("a verdict")
}

fn shoot() -> ShootDoc {
    ShootDoc {
        files_without_original: None,
        id: "5a".into(),
        name: None,
        files: 3,
        bytes: 10,
        stored_bytes: 20,
        verdict: Verdict::AtRisk,
        rule: ClausesDoc {
            copies: CopiesDoc { met: false, survives_volumes: 1 },
            media: ClauseDoc { met: true },
            offsite: ClauseDoc { met: false },
        },
        sites: vec![SurvivalDoc { site: "studio".into(), survives: false }],
        pending_bytes: 4,
        eta_seconds: None,
        reason: Some("r".into()),
        remedy: None,
        readable_now: true,
        safe_without_silent: false,
        risk: Some(risk(None)),
    }
}

fn risk(assumptions: Option<AssumptionsDoc>) -> RiskDoc {
    RiskDoc { hardware_and_sites: 0.25, departure: 0.5, total: 0.75, amber: true, assumptions }
}

fn risk_json() -> Value {
    json!({"hardware_and_sites": 0.25, "departure": 0.5, "total": 0.75, "amber": true})
}

#[test]
fn assumptions() {
    let document = risk(Some(AssumptionsDoc {
        drive_per_year: 0.5,
        site_per_year: 0.25,
        departure_per_year: 0.125,
        unreadable_per_year: 0.0625,
        drive_repair_days: 1.5,
        site_repair_days: 2.5,
        uplink_mbit: 20.0,
        scrub_days: 30.0,
        common_cause_per_year: 0.75,
    }));
    let mut contract = risk_json();
    contract["assumptions"] = json!({
        "drive_per_year": 0.5, "site_per_year": 0.25, "departure_per_year": 0.125, "unreadable_per_year": 0.0625,
        "drive_repair_days": 1.5, "site_repair_days": 2.5, "uplink_mbit": 20.0, "scrub_days": 30.0,
        "common_cause_per_year": 0.75,
    });
    same(document, contract);
}

fn node() -> NodeDoc {
    NodeDoc {
        id: "0a".into(),
        name: "tom".into(),
        site: "friend".into(),
        role: "vault".into(),
        state: NodeState::Online,
        leaving: false,
        addresses: vec!["/ip4/127.0.0.1/tcp/1/p2p/x".into()],
        way: None,
        version: None,
    }
}

fn volume() -> VolumeDoc {
    VolumeDoc {
        kept_for: vec![],
        name: String::new(),
        bucket: None,
        problem: None,
        id: "0b".into(),
        node: "0a".into(),
        node_name: None,
        site: "friend".into(),
        media: "nas".into(),
        capacity_bytes: 9,
        used_bytes: 8,
        state: VolumeState::Ok,
        scrubbed: None,
        scrubbed_bad: 0,
        surplus_bytes: None,
        since: Some("2026-11-22T10:00:00Z".into()),
        age_days: Some(3),
        replace: false,
        path: None,
    }
}

fn shoot_json() -> Value {
    json!({
        "id": "5a", "name": null, "files": 3, "bytes": 10, "stored_bytes": 20, "verdict": "at-risk",
        "rule": {"copies": {"met": false, "survives_volumes": 1}, "media": {"met": true}, "offsite": {"met": false}},
        "sites": [{"site": "studio", "survives": false}],
        "pending_bytes": 4, "reason": "r", "remedy": null, "readable_now": true, "safe_without_silent": false, "risk": risk_json(),
    })
}

fn node_json() -> Value {
    json!({"id": "0a", "name": "tom", "site": "friend", "role": "vault", "state": "online",
           "addresses": ["/ip4/127.0.0.1/tcp/1/p2p/x"]})
}

fn volume_json() -> Value {
    json!({"id": "0b", "node": "0a", "site": "friend", "media": "nas", "capacity_bytes": 9, "used_bytes": 8, "state": "ok",
           "scrubbed": null, "scrubbed_bad": 0, "since": "2026-11-22T10:00:00Z", "age_days": 3, "replace": false})
}

#[test]
fn status() {
    let document = StatusDoc {
        summary: None,
        last_backup: None,
        concerns: vec![],
        relies_on: vec![],
        notices_given: vec![],
        has_unknown_cargo: false,
        has_cut_off_vault: false,
        buckets: vec![],
        damaged_folders: Vec::new(),
        unreadable: Vec::new(),
        certificate_trouble: None,
        workers: Vec::new(),
        library: "11".into(),
        rule: "3-2-1".into(),
        verdict: Verdict::CatchingUp,
        not_backed_up_elsewhere: Vec::new(),
        excluded: Vec::new(),
        not_backed_up: Default::default(),
        shoots: vec![shoot().into()],
        nodes: vec![node()],
        volumes: vec![volume()],
        paused: None,
        transfers: vec![TransferDoc {
            peer: "tom".into(),
            bytes_done: 1,
            bytes_total: 2,
            eta_seconds: Some(3),
        }],
        work: vec![link()],
        hours: Some(HoursDoc { limit: "22:00-07:00".into(), within: false, begins: Some("22:00".into()) }),
        home: Some(HomeDoc {
            path: "/home/anna/.safelight".into(),
            free_bytes: 1,
            total_bytes: 2,
            state: HomeState::HeldUp,
            refused: vec!["ingest".into()],
            needed_bytes: 3,
        }),
        drills: vec![CertificateDoc {
            without: "studio".into(),
            passed: true,
            at: "2026-11-22T10:00:00Z".into(),
            age_seconds: 7,
            files_tested: 1,
            files: 3,
            bytes: 10,
            failed: 0,
            covers_all: false,
            outdated: false,
            by: "tom".into(),
        }],
        warnings: vec![],
        risk: None,
        trust_declared: true,
        records: 40,
        silent: vec![SilentDoc {
            kind: SilentKind::Volume,
            id: "0b".into(),
            name: "tom's usb drive".into(),
            site: "friend".into(),
            since: None,
            answered_ever: true,
            counts_until: None,
        }],
        last_answer: Some(LastAnswerDoc { at: None, safe: 3 }),
        phrase: Some(PhraseDoc { checked: None, due: true }),
    };
    same(
        document,
        json!({
            "silent": [{"kind": "volume", "id": "0b", "name": "tom's usb drive", "site": "friend", "since": null,
                        "answered_ever": true}],
            "not_backed_up": {"files": 0, "under_way": 0, "named": [], "left_out": 0},
            "last_answer": {"at": null, "safe": 3}, "phrase": {"checked": null, "due": true},
            "library": "11", "rule": "3-2-1", "verdict": "catching-up",
            "shoots": [shoot_json()], "nodes": [node_json()], "volumes": [volume_json()],
            "transfers": [{"peer": "tom", "bytes_done": 1, "bytes_total": 2, "eta_seconds": 3}],
            "work": [link_json()], "workers": [],
            "hours": {"limit": "22:00-07:00", "within": false, "begins": "22:00" },
            "home": {"path": "/home/anna/.safelight", "free_bytes": 1, "total_bytes": 2, "state": "held-up",
                     "refused": ["ingest"], "needed_bytes": 3},
            "buckets": [], "has_unknown_cargo": false, "has_cut_off_vault": false,
            "drills": [{"without": "studio", "passed": true, "at": "2026-11-22T10:00:00Z", "age_seconds": 7,
                        "files_tested": 1, "files": 3, "bytes": 10, "failed": 0, "covers_all": false, "outdated": false,
                        "by": "tom"}],
            "warnings": [], "risk": null, "trust_declared": true, "records": 40,
        }),
    );
}

fn link() -> LinkDoc {
    let end = |id: Option<&str>, name: &str| EndDoc {
        id: id.map(str::to_owned),
        name: name.into(),
        site: "friend".into(),
    };
    LinkDoc {
        from: end(Some("0a"), "tom"),
        to: end(None, "a new node"),
        why: "moved".into(),
        rolls: 1,
        shards: 2,
        bytes: 3,
        bytes_per_second: None,
        days: None,
        note: None,
    }
}

fn link_json() -> Value {
    json!({
        "from": {"id": "0a", "name": "tom", "site": "friend"},
        "to": {"id": null, "name": "a new node", "site": "friend"},
        "why": "moved", "rolls": 1, "shards": 2, "bytes": 3, "bytes_per_second": null, "days": null,
    })
}

#[test]
fn plan() {
    let document = PlanDoc {
        to_do: Vec::new(),
        event: "lose".into(),
        volumes: vec![PlanVolumeDoc {
            id: Some("0b".into()),
            node: Some("tom".into()),
            site: "friend".into(),
            media: "nas".into(),
            capacity_bytes: 9,
        }],
        before: safe(),
        after: Verdict::AtRisk,
        shoots: vec![PlanShootDoc {
            id: "5a".into(),
            name: None,
            files: 3,
            before: safe(),
            after: Verdict::AtRisk,
            reason: Some("r".into()),
            remedy: Some("m".into()),
            risk: PlanRiskDoc::default(),
        }],
        rolls: 1,
        bytes: 3,
        links: vec![link()],
        days: Some(1.5),
        lowest: Some(LowestDoc {
            readable: true,
            survives_volumes: 1,
            survives_any_site: false,
            fatal_sites: vec!["studio".into()],
            files_lost: 0,
        }),
        heals: false,
        unhealable: vec![UnhealableDoc {
            site: "studio".into(),
            volume: None,
            name: "studio".into(),
            last_studio: true,
        }],
        risk: PlanRiskDoc { before: Some(risk(None)), after: None },
    };
    same(
        document,
        json!({
            "event": "lose", "before": "safe", "after": "at-risk", "rolls": 1, "bytes": 3, "days": 1.5,
            "volumes": [{"id": "0b", "node": "tom", "site": "friend", "media": "nas", "capacity_bytes": 9}],
            "shoots": [{"id": "5a", "name": null, "files": 3, "before": "safe", "after": "at-risk",
                        "reason": "r", "remedy": "m", "risk": {"before": null, "after": null}}],
            "links": [link_json()],
            "lowest": {"readable": true, "survives_volumes": 1, "survives_any_site": false,
                       "fatal_sites": ["studio"], "files_lost": 0},
            "heals": false,
            "unhealable": [{"site": "studio", "volume": null, "name": "studio", "last_studio": true}],
            "risk": {"before": risk_json(), "after": null},
        }),
    );
}

#[test]
fn drill() {
    let file = DrillFailureDoc { path: Some("a".into()), error: "e".into(), ..DrillFailureDoc::default() };
    let result = DrillResult {
        without: "studio".into(),
        files_tested: 2,
        files_passed: 1,
        files: 3,
        bytes: 10,
        failed: vec![file],
        passed: false,
        all: true,
        sources: vec![],
        seconds: 1.5,
    };
    same(
        DrillDoc { result, verdict: safe() },
        json!({
            "without": "studio", "files_tested": 2, "files_passed": 1, "files": 3, "bytes": 10, "passed": false, "all": true, "sources": [],
            "failed": [{"path": "a", "error": "e", "roll": null, "index": null, "volume": null, "node": null, "site": null}],
            "verdict": "safe", "seconds": 1.5,
        }),
    );
}

#[test]
fn lists() {
    let released: ShootsDoc =
        serde_json::from_value(json!({"shoots": [shoot_json()]})).expect("as released nodes answer");
    assert_eq!(released.shoots[0].shoot, shoot());
    same(NodesDoc { nodes: vec![node()] }, json!({"nodes": [node_json()]}));
    same(VolumesDoc { volumes: vec![volume()] }, json!({"volumes": [volume_json()]}));
    let taken_in_by = Some("tom".into());
    let file =
        FileDoc { path: "a/b.CR3".into(), bytes: 1, hash: "ff".into(), taken_in_by, ..FileDoc::default() };
    let line = json!({"path": "a/b.CR3", "bytes": 1, "hash": "ff", "taken_in_by": "tom"});
    assert_eq!(serde_json::from_value(json!({"files": [line]})).ok(), Some(FilesDoc { files: vec![file] }));
}

#[test]
fn ingest() {
    let document = IngestDoc {
        shoot: "Smith wedding".into(),
        files_new: 1,
        files_known: 2,
        files_failed: vec![FailedFileDoc { path: "p".into(), error: "e".into() }],
        files_damaged: vec![],
        bytes: 3,
        rolls: vec![RollDoc { id: "77".into(), k: 2, n: 4 }],
        stored: true,
        verdict: safe(),
        safe_to_format: false,
        sources: vec![IngestSourceDoc { path: "/c".into(), files: 3, copied: true, ..Default::default() }],
        left_out: vec![],
        tally: Default::default(),
        working_copy: None,
    };
    same(
        document,
        json!({
            "shoot": "Smith wedding", "files_new": 1, "files_known": 2,
            "files_failed": [{"path": "p", "error": "e"}], "bytes": 3,
            "rolls": [{"id": "77", "k": 2, "n": 4}], "stored": true, "verdict": "safe", "safe_to_format": false,
            "sources": [{"path": "/c", "files": 3, "problem": null, "copied": true, "safe_to_format": false, "only_here": null}],
            "tally": {"found": 0, "stored": 0, "known": 0, "left_out": 0, "failed": 0, "waiting": 0, "rules": {}},
            "left_out": [], "working_copy": null, "files_damaged": [],
        }),
    );
}

#[test]
fn trash() {
    let whole = DeletedDoc {
        shoot: Some("Smith wedding".into()),
        id: "5a".into(),
        path: None,
        files: 2,
        bytes: Some(3),
        stored_bytes: 6,
        deleted: "2026-11-22T10:00:00Z".into(),
        running_seconds_left: Some(4),
        stays: None,
    };
    let single = DeletedDoc {
        path: Some("a/b.CR3".into()),
        running_seconds_left: None,
        stays: Some("why".into()),
        ..whole.clone()
    };
    let line = |rest: Value| {
        let mut line = json!({"shoot": "Smith wedding", "id": "5a", "files": 2, "bytes": 3, "stored_bytes": 6,
            "deleted": "2026-11-22T10:00:00Z"});
        line.as_object_mut().expect("an object").extend(rest.as_object().expect("an object").clone());
        line
    };
    let lines = [
        line(json!({"running_seconds_left": 4, "stays": null})),
        line(json!({"path": "a/b.CR3", "running_seconds_left": null, "stays": "why"})),
    ];
    let document = TrashDoc { trash: vec![whole, single], quarantine_seconds: 5, braked: false };
    same(document, json!({"trash": lines, "quarantine_seconds": 5, "braked": false}));
}

#[test]
fn inbox() {
    let parcel = ParcelDoc {
        shoot: None,
        id: "5a".into(),
        taken_in_by: "tom".into(),
        taken_in: "2026-11-22T10:00:00Z".into(),
        files: 2,
        bytes: 3,
        waits: true,
    };
    let line = json!({"shoot": null, "id": "5a", "taken_in_by": "tom", "taken_in": "2026-11-22T10:00:00Z", "files": 2,
        "bytes": 3, "waits": true});
    let document = InboxDoc { inbox: vec![parcel], accepted: vec![], may_decide: false };
    same(document, json!({"inbox": [line], "accepted": [], "may_decide": false}));
}

#[test]
fn restore_and_recover() {
    let restored = RestoreDoc {
        left_out: Vec::new(),
        earlier_versions: Vec::new(),
        working_copy: None,
        files: 1,
        bytes: 2,
        files_failed: vec![],
        sources: vec![SourceDoc { site: "cloud".into(), bytes: 3 }],
        seconds: 1.5,
        renamed: vec![],
        files_kept: 0,
        private_file: None,
        hand_over: None,
    };
    let mut contract = json!({
        "files": 1, "bytes": 2, "files_failed": [], "sources": [{"site": "cloud", "bytes": 3}], "seconds": 1.5,
        "renamed": [], "files_kept": 0,
    });
    same(&restored, contract.clone());
    let recovered = RecoverDoc {
        takeover: None,
        restored,
        library: "11".into(),
        node: "0a".into(),
        silent: vec![],
        as_of: None,
    };
    contract["library"] = "11".into();
    contract["node"] = "0a".into();
    contract["silent"] = json!([]);
    contract["as_of"] = Value::Null;
    same(&recovered, contract.clone());
    assert_eq!(serde_json::from_value::<RecoverDoc>(contract).expect("ours"), recovered);
}

#[test]
fn verify() {
    let bad = BadShardDoc { volume: "0b".into(), roll: "5c".into(), index: 2, path: "/v".into() };
    let left = UnverifiedDoc { volume: "0d".into(), path: "/w".into(), reason: "r".into() };
    same(
        VerifyDoc {
            shards: 4,
            bytes: 40,
            bad: vec![bad],
            repaired: 1,
            missing: 0,
            awaited: vec!["tom".into()],
            unverified: vec![left],
            verdict: safe(),
            seconds: 0.5,
        },
        json!({
            "shards": 4, "bytes": 40, "bad": [{"volume": "0b", "roll": "5c", "index": 2, "path": "/v"}], "repaired": 1,
            "missing": 0, "awaited": ["tom"], "unverified": [{"volume": "0d", "path": "/w", "reason": "r"}],
            "verdict": "safe", "seconds": 0.5,
        }),
    );
}

#[test]
fn membership_and_demo() {
    let invite = InviteDoc {
        code: "c".into(),
        role: "vault".into(),
        expires: "2026-11-22T10:00:00Z".into(),
        expects: None,
        only_near: false,
        short_code: None,
    };
    same(
        invite,
        json!({"code": "c", "role": "vault", "expires": "2026-11-22T10:00:00Z", "only_near": false}),
    );
    same(MemberDoc { library: "11".into(), node: "0a".into() }, json!({"library": "11", "node": "0a"}));
}

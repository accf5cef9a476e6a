//! Editors' catalogs: each state that is kept opens, also of a writer that runs and is killed.

use std::io::{BufRead, BufReader, Write};
use std::path::Path;
use std::process::{Command, Stdio};

use rusqlite::Connection;

use crate::support::photos::write;
use crate::support::{Cluster, column, eventually, tree};
use crate::words;

/// Names the catalog to the process that plays the editor.
const CATALOG: &str = "SAFELIGHT_TEST_CATALOG";
const TEST: &str = "catalogs::every_kept_state_of_a_catalog_opens_whatever_its_writer_does";
const ROWS: &str = "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 100) INSERT INTO edits SELECT randomblob(900) FROM n";

/// Does each line of SQL that it is given, and answers.
fn play_the_editor(catalog: &Path) {
    let database = Connection::open(catalog).expect("opens");
    for line in std::io::stdin().lines() {
        database.execute_batch(&line.expect("a line")).expect("done");
        std::io::stdout().write_all(b"\nwritten\n").expect("told");
    }
}

/// The edits in each kept moment of the working folder, the latest first. Each has to be sound, and whole without a log.
fn kept(cluster: &Cluster, name: &str) -> Vec<i64> {
    let history = cluster.ask("studio", &words!["history"]).done();
    let edits = |time: String| {
        let to = tempfile::tempdir().expect("a folder");
        cluster
            .ask(
                "studio",
                &words!["restore", "--folder", "work", "--as-of", time, "--to", to.path().to_owned()],
            )
            .done();
        assert!(
            tree(to.path()).keys().all(|path| !path.to_string_lossy().contains('-')),
            "no log comes back"
        );
        let database =
            Connection::open(Some(to.path().join(name)).filter(|path| path.exists())?).expect("opens");
        assert_eq!(
            database.query_row("PRAGMA integrity_check", [], |row| row.get::<_, String>(0)).expect("checked"),
            "ok"
        );
        Some(database.query_row("SELECT count(*) FROM edits", [], |row| row.get(0)).expect("counted"))
    };
    if history["folders"][0].is_null() {
        Vec::new()
    } else {
        column(&history["folders"][0]["moments"], "time").into_iter().filter_map(edits).collect()
    }
}

#[test]
fn every_kept_state_of_a_catalog_opens_whatever_its_writer_does() {
    if let Some(catalog) = std::env::var_os(CATALOG) {
        return play_the_editor(Path::new(&catalog));
    }
    let cluster = Cluster::easily_safe();
    let work = cluster.place("work");
    cluster.ask("studio", &words!["config", "working.folder", work]).done();
    let mut editors = [("wal", "Main.lrcat"), ("delete", "digikam4.db")].map(|(mode, name)| {
        let mut editor = Command::new(std::env::current_exe().expect("the tests"));
        editor
            .args(["--exact", TEST])
            .env(CATALOG, work.join(name))
            .stdin(Stdio::piped())
            .stdout(Stdio::piped());
        let mut editor = editor.spawn().expect("it runs");
        let answers = BufReader::new(editor.stdout.take().expect("piped")).lines();
        (mode, editor, answers)
    });
    let mut all_do = |sql: &str| {
        for (mode, editor, answers) in &mut editors {
            writeln!(editor.stdin.as_mut().expect("piped"), "{}", sql.replace("MODE", mode)).expect("sent");
            assert!(
                answers.any(|line| line.is_ok_and(|line| line == "written")),
                "the editor is never disturbed"
            );
        }
    };
    let until_kept = |edits: i64| {
        for name in ["Main.lrcat", "digikam4.db"] {
            let all = eventually(|| {
                Some(kept(&cluster, name))
                    .filter(|all| all.first() == Some(&edits))
                    .ok_or(format!("{edits} in {name}"))
            });
            assert!(
                all.iter().all(|edits| [100, 200].contains(edits)),
                "nothing of an open transaction: {all:?}"
            );
        }
    };
    all_do(&format!(
        "PRAGMA journal_mode = MODE; PRAGMA cache_size = 5; CREATE TABLE edits(settings); {ROWS}"
    ));
    until_kept(100);
    all_do(&format!("{ROWS}; BEGIN; {ROWS}; {ROWS}; UPDATE edits SET settings = 1"));
    for (_, editor, _) in &mut editors {
        editor.kill().and_then(|()| editor.wait()).expect("killed");
    }
    let crashed = tree(&work);
    until_kept(200);
    assert_eq!(tree(&work), crashed, "the logs are left for the editor");

    let before =
        column(&cluster.ask("studio", &words!["history"]).done()["folders"][0]["moments"], "time").remove(0);
    write(&work, "Main.lrcat.lock", b"");
    Connection::open(work.join("Main.lrcat"))
        .and_then(|database| database.execute_batch(ROWS))
        .expect("written");
    eventually(|| {
        (kept(&cluster, "Main.lrcat").first() == Some(&300)).then_some(()).ok_or("300 edits".to_owned())
    });
    cluster.ask("studio", &words!["working", "restore", "--as-of", before]).refused(&["is open"]);
}

//! What Macs and Windows computers do, played on Linux.

use std::fs;
use std::process::Command;

use crate::skip::skip;
use crate::support::folders::{chmod, run_unprivileged};
use crate::support::photos::handful;
use crate::support::process::{Job, command};
use crate::support::{Cluster, eventually};
use crate::words;

#[cfg(unix)]
#[test]
fn a_closed_bin_does_not_hold_a_card_up_and_any_other_closed_folder_does() {
    let mut cluster = Cluster::easily_safe();
    let _studio = run_unprivileged(&mut cluster);
    let card = cluster.place("card");
    handful(&card, 1);
    let ingest_with_closed = |names: &[&str]| {
        for name in names {
            fs::create_dir_all(card.join(name)).unwrap();
            chmod(&card.join(name), 0o300);
        }
        let taken = cluster.ask("studio", &words!["ingest", card, "--shoot", "Smith", "--wait", "safe"]);
        names.iter().for_each(|name| chmod(&card.join(name), 0o700));
        taken.json()
    };
    let bins = [".Trashes", ".TemporaryItems", "$Recycle.Bin/S-1-5-21", ".Trash-1001", "lost+found"];
    let taken = ingest_with_closed(&bins);
    assert!(
        taken["safe_to_format"] == true && taken["left_out"].as_array().unwrap().len() == bins.len(),
        "{taken}"
    );
    assert_eq!(cluster.status("studio")["verdict"], "safe");
    assert_eq!(ingest_with_closed(&[".Trash-the-dress"])["safe_to_format"], false);
}

/// Once the file `SLEPT` is there, both clocks are three days on, as after sleep on Windows.
const CLOCKS: &str = r#"
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <linux/futex.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>
static long slept(void) {
    int before = errno;
    long seconds = access(getenv("SLEPT"), F_OK) ? 0 : 3 * 86400;
    errno = before;
    return seconds;
}
long shifted(long number, long a, long op, long c, struct timespec *deadline, long e, long f) __asm__("syscall");
long shifted(long number, long a, long op, long c, struct timespec *deadline, long e, long f) {
    static long (*real)(long, ...);
    struct timespec earlier;
    if (!real) real = dlsym(RTLD_NEXT, "syscall");
    if (number == SYS_futex && (op & FUTEX_CMD_MASK) == FUTEX_WAIT_BITSET && deadline) {
        earlier = *deadline;
        earlier.tv_sec -= slept();
        if (earlier.tv_sec < 0) earlier.tv_sec = 0;
        deadline = &earlier;
    }
    return real(number, a, op, c, deadline, e, f);
}
int clock_gettime(clockid_t clock, struct timespec *time) {
    int failed = shifted(SYS_clock_gettime, clock, (long)time, 0, 0, 0, 0);
    time->tv_sec += slept();
    return failed;
}
"#;

#[cfg(target_os = "linux")]
#[test]
fn sleep_in_which_the_steady_clock_runs_on_makes_no_old_answer_recent() {
    let mut cluster = Cluster::three_sites();
    let library = cluster.place("clocks.so");
    fs::write(cluster.place("clocks.c"), CLOCKS).unwrap();
    let compiler = Command::new("cc")
        .args(["-shared", "-fPIC", "-o"])
        .arg(&library)
        .arg(cluster.place("clocks.c"))
        .status();
    let Ok(compiled) = compiler else { return skip(&[], "there is no C compiler") };
    assert!(compiled.success());
    let _sleepers = ["studio", "cloud"].map(|node| {
        cluster.stop(node);
        let mut run = command(
            Some(&cluster.home(node)),
            &["run", "--listen", "127.0.0.1:0", "--dashboard", "127.0.0.1:0"],
        );
        run.env("LD_PRELOAD", &library).env("SLEPT", cluster.place("slept"));
        let job = Job::spawn(&cluster.place("logs"), run);
        eventually(|| (cluster.ask(node, &words!["nodes"]).code == Some(0)).then_some(()).ok_or(job.said()));
        cluster.until_online(node, 3);
        job
    });
    handful(&cluster.place("card"), 1);
    let ingest = words!["ingest", cluster.place("card"), "--shoot", "Smith", "--wait", "safe"];
    assert_eq!(cluster.ask("studio", &ingest).done()["safe_to_format"], true);
    // It vanishes without closing its connections.
    cluster.process("friend").set_frozen(true);
    fs::write(cluster.place("slept"), "").unwrap();
    cluster.until_away("studio", "friend");
    let silent = cluster.status("studio")["silent"][0].clone();
    let answered = chrono::DateTime::parse_from_rfc3339(silent["since"].as_str().expect("a time")).unwrap();
    assert!(answered <= chrono::Utc::now(), "its last answer is from before the sleep: {silent}");
    cluster.until_safe("studio", "Smith");
    assert_eq!(cluster.ask("studio", &ingest).json()["safe_to_format"], false);
}

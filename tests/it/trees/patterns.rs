//! A pattern leaves its files out, or the answer says that it matches nothing.

use super::studio;
use crate::reused::recorded;
use crate::support::eventually;
use crate::support::photos::write;
use crate::words;

#[test]
fn whole_paths_work_however_they_were_copied_and_other_patterns_say_if_they_match_nothing() {
    let (cluster, work) = studio();
    let top = work.display();
    let whole = [
        (format!("{top}/Job [1]/*.tif"), "Job [1]/layers.tif"),
        (format!("\"{top}/Job [1]/Proxies\""), "Job [1]/Proxies/a.mov"),
        (format!("file://{top}/Job%20%5B1%5D/Renders"), "Job [1]/Renders/b.mov"),
    ];
    let kept = "Job [1]/Export/Web/c.jpg";
    whole.iter().map(|(_, path)| *path).chain([kept]).for_each(|path| write(&work, path, path.as_bytes()));
    recorded(&cluster, &work);
    let exclude = |pattern: &str| cluster.ask("studio", &words!["watch", "exclude", pattern]).err;
    let listed = || cluster.ask("studio", &words!["files", "--folder", work]).done().to_string();

    assert!(exclude("Export/Web/").contains("**/Export/Web/"));
    write(&work, "Job 1/d.jpg", b"another job");
    assert!(exclude("Job [1]").contains("Square brackets"));
    cluster.ask("studio", &words!["watch", "exclude", "--remove", "Job [1]"]).done();
    assert!(exclude("*.TIF").contains("matches nothing"));
    for (pattern, path) in &whole {
        assert!(!exclude(pattern).contains("matches nothing"), "{pattern}");
        eventually(|| (!listed().contains(path)).then_some(()).ok_or_else(listed));
    }
    assert!(listed().contains(kept));
    for (pattern, _) in &whole {
        cluster.ask("studio", &words!["watch", "exclude", "--remove", pattern]).done();
    }
}

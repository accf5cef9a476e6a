//! The laws of `node/docs/folders.md`, on the real program.

use std::path::{Path, PathBuf};
use std::process::Command;

use crate::reused::work_in;
use crate::skip::skip;
use crate::support::camera::shoot;
use crate::support::{Cluster, fs};

mod catalogs;
mod changes;
mod drives;
mod first_backup;
#[cfg(target_os = "linux")]
mod identity;
mod jobs;
mod keeping;
mod merges;
mod mishaps;
mod new_work;
mod outside;
mod own_writes;
mod patterns;
mod regrouping;
mod renamed;
#[cfg(target_os = "linux")]
mod restored;
#[cfg(target_os = "linux")]
mod set_aside;

/// A studio whose working folder has "Smith": three photos, each with a RAW, a JPEG and a sidecar.
fn studio() -> (Cluster, PathBuf) {
    let cluster = Cluster::easily_safe();
    let work = cluster.place("work");
    take_card(&cluster, &work);
    (cluster, work)
}

fn take_card(cluster: &Cluster, work: &Path) {
    work_in(cluster, "studio", work);
    (1..=3).for_each(|at| {
        shoot(&cluster.place("card"), &format!("IMG_{at}"), "Z8", &format!("2021:11:21 14:3{at}:00"))
    });
    cluster.ingest("studio", &cluster.place("card"), "Smith");
}

/// A drive in a file. It is unplugged when this is dropped.
pub struct Plugged(PathBuf);

impl Plugged {
    /// `kind` is `ext4` or `exfat`. A new `image` is formatted. Nothing, and a skip, where this machine cannot mount it.
    pub fn at(point: &Path, image: &Path, kind: &str) -> Option<Self> {
        Self::of_size(point, image, kind, "256M")
    }

    pub fn of_size(point: &Path, image: &Path, kind: &str, size: &str) -> Option<Self> {
        let script = r#"[ -e "$1" ] || { truncate -s "$3" "$1"; "mkfs.$2" "$1"; }; mkdir -p "$0"
            if [ "$2" = ext4 ]; then mount -o loop "$1" "$0"; else mount -t exfat-fuse -o loop "$1" "$0"; fi"#;
        let done = Command::new("sh")
            .args(["-ec", script])
            .args([point, image])
            .args([kind, size])
            .output()
            .expect("a shell");
        if !done.status.success() {
            skip(&["loop"], String::from_utf8_lossy(&done.stderr));
        }
        done.status.success().then(|| Self(point.to_owned()))
    }
}

impl Drop for Plugged {
    fn drop(&mut self) {
        let _ =
            Command::new("umount").arg("--lazy").arg(&self.0).status().and_then(|_| fs::remove_dir(&self.0));
    }
}

//! Drives that fail as drives do. This takes root and tools of the system; where they are missing the test says so.

use std::fs::{self, File};
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Instant;

use rustix::process::{Pid, Signal, kill_process};

use super::cluster::DEADLINE;

/// Runs a command of the system and gives what it prints.
pub fn system(program: &str, args: &[&str]) -> Result<String, String> {
    let ran = Command::new(program).args(args).stdin(Stdio::null()).output();
    let ran = ran.map_err(|error| format!("{program}: {error}"))?;
    match ran.status.success() {
        true => Ok(String::from_utf8_lossy(&ran.stdout).trim().to_owned()),
        false => Err(format!("{program} {args:?}: {}", String::from_utf8_lossy(&ran.stderr).trim())),
    }
}

fn text(path: &Path) -> &str {
    path.to_str().expect("UTF-8")
}

/// A drive with a file system of its own. It dies in a moment, and its folder goes on answering from memory.
#[derive(Debug)]
pub struct MortalDrive {
    image: PathBuf,
    device: String,
    at: PathBuf,
}

impl MortalDrive {
    /// A drive of so many bytes, mounted at a folder that is made for it; its sectors lie in another one.
    pub fn mount(sectors: &Path, bytes: u64, at: PathBuf) -> Result<Self, String> {
        let made = fs::create_dir(&at).and_then(|()| fs::create_dir(sectors));
        made.map_err(|error| error.to_string())?;
        system("mount", &["-t", "tmpfs", "-o", &format!("size={bytes}"), "none", text(sectors)])?;
        let mut drive = Self { image: sectors.join("image"), device: String::new(), at };
        drive.make_file_system(bytes * 9 / 10)?;
        Ok(drive)
    }

    fn make_file_system(&mut self, bytes: u64) -> Result<(), String> {
        File::create(&self.image).and_then(|file| file.set_len(bytes)).map_err(|error| error.to_string())?;
        system("mkfs.ext4", &["-q", text(&self.image)])?;
        // Without the system's memory between the two, a read beyond the image's end fails as that of a bad sector does.
        self.device = system("losetup", &["--find", "--show", "--direct-io=on", text(&self.image)])?;
        system("mount", &[&self.device, text(&self.at)]).map(drop)
    }

    pub fn unmount(&self) {
        system("umount", &["--lazy", text(&self.at)]).expect("mounted");
    }

    /// Makes a new file system on the unmounted drive, and mounts that. It gets a new image on the same sectors, since another
    /// test's mount namespace may still hold the old one.
    pub fn format(&mut self, at: PathBuf) {
        let bytes = self.image.metadata().expect("an image").len();
        system("losetup", &["--detach", &std::mem::take(&mut self.device)]).expect("attached");
        fs::remove_file(&self.image).and_then(|()| fs::create_dir_all(&at)).expect("ours");
        self.at = at;
        self.make_file_system(bytes).expect("formatted");
    }

    /// Hides the disk below it, as a container can: the system then knows its image only by a name that was deleted.
    pub fn hide_disk(&mut self) {
        let hidden = self.image.with_extension("hidden");
        fs::hard_link(&self.image, &hidden).expect("a second name");
        fs::remove_file(std::mem::replace(&mut self.image, hidden)).expect("ours");
    }

    /// No sector of it can be read or written any more.
    pub fn die(&self) {
        let image = File::options().write(true).open(&self.image).expect("an image");
        let mut rest = File::create(self.image.with_extension("rest")).expect("a file");
        // Where there is no room no sector comes back by being written to. Until then one may.
        while image.metadata().expect("a length").len() > 0 {
            image.set_len(0).expect("cut");
            while rest.write_all(&[1; 64 << 10]).is_ok() {}
        }
    }
}

impl Drop for MortalDrive {
    fn drop(&mut self) {
        // A node may still have files open there; what cannot be unmounted now goes with them.
        let _ = system("umount", &["--lazy", text(&self.at)]);
        let _ = system("losetup", &["--detach", &self.device]);
        let _ = system("umount", &["--lazy", text(self.image.parent().unwrap_or(&self.at))]);
    }
}

/// A folder on a server that can stop answering.
#[derive(Debug)]
pub struct Share {
    at: PathBuf,
    server: Child,
}

impl Share {
    /// Serves `folder` at a folder that is made for it.
    pub fn mount(folder: &Path, at: PathBuf) -> Result<Self, String> {
        let mut bindfs = Command::new("bindfs");
        bindfs.arg("-f");
        Self::serve(bindfs, folder, at)
    }

    /// Like [`Self::mount`], but the mount table names a server, and files have no time of change, as on SFTP and Samba.
    /// Reports a skip where this machine cannot mount it.
    pub fn serving(folder: &Path, at: PathBuf) -> Option<Self> {
        let mut rclone = Command::new("rclone");
        rclone.args([
            "mount",
            "--config=/dev/null",
            "--devname=127.0.0.1:/share",
            "--dir-cache-time=0",
            "--attr-timeout=0",
        ]);
        Self::serve(rclone, folder, at).inspect_err(|why| crate::skip::skip(&["fuse"], why)).ok()
    }

    fn serve(mut command: Command, folder: &Path, at: PathBuf) -> Result<Self, String> {
        fs::create_dir_all(&at).map_err(|error| error.to_string())?;
        let program = command.get_program().display().to_string();
        command.args([folder, &at]).stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
        let server = command.spawn().map_err(|error| format!("{program}: {error}"))?;
        let mut share = Self { at, server };
        let deadline = Instant::now() + DEADLINE;
        while Instant::now() < deadline {
            if system("mountpoint", &["-q", text(&share.at)]).is_ok() {
                return Ok(share);
            }
            if let Ok(Some(ended)) = share.server.try_wait() {
                return Err(format!("{program}: {ended}"));
            }
            std::thread::sleep(std::time::Duration::from_millis(50));
        }
        Err(format!("{program} serves nothing"))
    }

    fn signal(&self, signal: Signal) {
        let id = i32::try_from(self.server.id()).ok().and_then(Pid::from_raw).expect("a process id");
        kill_process(id, signal).expect("it runs");
    }

    /// Whoever asks it something waits for ever.
    pub fn hang(&self) {
        self.signal(Signal::STOP);
    }

    /// It answers again, also what it was asked meanwhile.
    pub fn wake(&self) {
        self.signal(Signal::CONT);
    }
}

impl Drop for Share {
    fn drop(&mut self) {
        // Calls that hang end with an error when the server does.
        let _ = self.server.kill();
        let _ = self.server.wait();
        let _ = system("umount", &["--lazy", text(&self.at)]);
    }
}

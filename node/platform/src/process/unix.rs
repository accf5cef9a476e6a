//! Linux and macOS: signals and resource limits.

use std::io;
use std::os::unix::process::CommandExt;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};

use rustix::process::{Pid, Resource, Rlimit, Signal, geteuid, getrlimit, setrlimit};
use tokio::signal::unix::{self, SignalKind};

use crate::fs::access::Account;

/// Open files that a node may need. macOS starts programs with 256, and gives them no more than this.
const OPEN_FILES: u64 = 10_240;

/// Runs the program's `main` with what it needs of the system.
pub fn run_main<T: Send>(main: impl FnOnce() -> T + Send) -> T {
    let Rlimit { current, maximum } = getrlimit(Resource::Nofile);
    if current.is_some_and(|current| current < OPEN_FILES) {
        // With fewer it still runs, and says so when it has no more.
        let _ = setrlimit(
            Resource::Nofile,
            Rlimit { current: Some(OPEN_FILES.min(maximum.unwrap_or(u64::MAX))), maximum },
        );
    }
    main()
}

/// A path that starts this program; on Linux this very one, even after an update has replaced its file.
pub fn own_program() -> PathBuf {
    if cfg!(target_os = "linux") {
        "/proc/self/exe".into()
    } else {
        std::env::current_exe().unwrap_or_default()
    }
}

/// The number of the user that this process acts as.
pub fn user_id() -> u32 {
    geteuid().as_raw()
}

pub fn is_root() -> bool {
    geteuid().is_root()
}

/// Restarts this program as `account`, with the same arguments. Returns only if that fails.
pub fn restart_as(account: Account) -> io::Error {
    let mut program = Command::new(own_program());
    program.arg0("safelight").args(std::env::args_os().skip(1)).uid(account.user).gid(account.group).exec()
}

/// Keeps Ctrl-C at the terminal from reaching a child.
pub fn detach(command: &mut Command) -> &mut Command {
    command.process_group(0)
}

/// Starts a child without this process' environment, which may hold passwords.
pub fn isolate(command: &mut Command) -> &mut Command {
    command.env_clear()
}

/// Asks a process of this program to stop; its [`StopSignals`] hear it.
pub fn ask_to_stop(id: u32) -> io::Result<()> {
    let process = i32::try_from(id).ok().and_then(Pid::from_raw).ok_or(io::ErrorKind::InvalidInput)?;
    Ok(rustix::process::kill_process(process, Signal::TERM)?)
}

/// The parent's part of [`confine`]: writes to the child fail, rather than wait, when it does not read.
pub fn supervise(child: &Child) -> io::Result<()> {
    child.stdin.iter().try_for_each(|input| Ok(rustix::io::ioctl_fionbio(input, true)?))
}

/// Limits this process for work on untrusted files: bounded memory, no writing, no children. It ends with its parent.
pub fn confine(memory_bytes: u64) -> io::Result<()> {
    bound_memory_and_life(memory_bytes)?;
    [Resource::Fsize, Resource::Core, Resource::Nproc].into_iter().try_for_each(|resource| limit(resource, 0))
}

fn limit(resource: Resource, most: u64) -> io::Result<()> {
    let most = Some(getrlimit(resource).current.map_or(most, |inherited| inherited.min(most)));
    Ok(setrlimit(resource, Rlimit { current: most, maximum: most })?)
}

#[cfg(target_os = "linux")]
fn bound_memory_and_life(memory_bytes: u64) -> io::Result<()> {
    rustix::process::set_parent_process_death_signal(Some(Signal::KILL))?;
    limit(Resource::As, memory_bytes)
}

/// macOS refuses a limit on memory and has no signal for a parent's death, so a thread watches both.
#[cfg(target_os = "macos")]
#[expect(unsafe_code, reason = "rustix has no `getrusage`")]
fn bound_memory_and_life(memory_bytes: u64) -> io::Result<()> {
    let parent = rustix::process::getppid();
    // SAFETY: zeros are a valid `rusage`, which is the type that is written. macOS counts the peak in bytes.
    let peak_bytes = || unsafe {
        let mut usage: libc::rusage = std::mem::zeroed();
        libc::getrusage(libc::RUSAGE_SELF, &mut usage);
        usage.ru_maxrss.unsigned_abs()
    };
    let watch = move || {
        while peak_bytes() <= memory_bytes && rustix::process::getppid() == parent {
            std::thread::sleep(std::time::Duration::from_millis(50));
        }
        std::process::exit(1)
    };
    std::thread::Builder::new().spawn(watch).map(drop)
}

/// A tool that holds something for as long as the command behind it runs. That ends with this value, or with this process.
pub struct Companion(Child);

impl Companion {
    pub fn start(tool: &mut Command) -> io::Result<Self> {
        tool.arg("cat").stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null()).spawn().map(Self)
    }
}

impl Drop for Companion {
    fn drop(&mut self) {
        // This closes its input first.
        let _ = self.0.wait();
    }
}

/// Requests to stop. Once this exists they no longer end the process by themselves. Needs a tokio runtime.
pub struct StopSignals(Vec<unix::Signal>);

impl StopSignals {
    /// Ctrl-C, and a service manager's request.
    pub fn new() -> io::Result<Self> {
        Ok(Self(vec![unix::signal(SignalKind::terminate())?, unix::signal(SignalKind::interrupt())?]))
    }

    /// Adds the closing of the terminal.
    pub fn with_hangup(mut self) -> io::Result<Self> {
        self.0.push(unix::signal(SignalKind::hangup())?);
        Ok(self)
    }

    /// Waits for the next one.
    pub async fn next(&mut self) {
        futures::future::select_all(self.0.iter_mut().map(|signal| Box::pin(signal.recv()))).await;
    }
}

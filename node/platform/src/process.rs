//! This process and its children: users, signals and limits.

use std::io;
use std::os::unix::process::CommandExt;
use std::process::{Child, ChildStdin, Command};

use rustix::process::{Pid, Resource, Rlimit, Signal, geteuid, getrlimit, setrlimit};
use tokio::signal::unix::{self, SignalKind};

use crate::fs::access::Account;

/// A path that starts this very program, even after an update has replaced its file.
pub const OWN_PROGRAM: &str = "/proc/self/exe";

/// The number of the user that this process acts as.
pub fn user_id() -> u32 {
    geteuid().as_raw()
}

pub fn is_root() -> bool {
    geteuid().is_root()
}

/// Restarts this program as `account`, with the same arguments. Returns only if that fails.
pub fn restart_as(account: Account) -> io::Error {
    let mut program = Command::new(OWN_PROGRAM);
    program.arg0("safelight").args(std::env::args_os().skip(1)).uid(account.user).gid(account.group).exec()
}

/// Keeps Ctrl-C at the terminal from reaching a child.
pub fn detach(command: &mut Command) -> &mut Command {
    command.process_group(0)
}

/// Asks a child to stop.
pub fn terminate(child: &Child) -> io::Result<()> {
    Ok(rustix::process::kill_process(Pid::from_child(child), Signal::TERM)?)
}

/// Makes writes to a child fail, rather than wait, when it does not read.
pub fn set_nonblocking(input: &ChildStdin) -> io::Result<()> {
    Ok(rustix::io::ioctl_fionbio(input, true)?)
}

/// Limits this process for work on untrusted files: bounded memory, no writing, no children. It ends with its parent.
pub fn confine(address_space_bytes: u64) -> io::Result<()> {
    rustix::process::set_parent_process_death_signal(Some(Signal::KILL))?;
    for (resource, limit) in
        [(Resource::As, address_space_bytes), (Resource::Fsize, 0), (Resource::Core, 0), (Resource::Nproc, 0)]
    {
        let limit = Some(getrlimit(resource).current.map_or(limit, |inherited| inherited.min(limit)));
        setrlimit(resource, Rlimit { current: limit, maximum: limit })?;
    }
    Ok(())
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

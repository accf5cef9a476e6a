//! Windows: job objects in place of limits, and a named event in place of a signal.

#![expect(unsafe_code, reason = "calls the Windows API")]

use std::os::windows::io::{AsRawHandle, OwnedHandle};
use std::os::windows::process::CommandExt;
use std::path::PathBuf;
use std::process::{Child, Command};
use std::sync::OnceLock;
use std::{env, io, panic, ptr, thread};

use tokio::signal::windows::{CtrlBreak, CtrlC, CtrlClose, ctrl_break, ctrl_c, ctrl_close};
use tokio::sync::watch;
use windows_sys::Win32::Foundation::WAIT_OBJECT_0;
use windows_sys::Win32::Security::{
    CreateWellKnownSid, SID_AND_ATTRIBUTES, SetTokenInformation, TOKEN_ADJUST_DEFAULT, TOKEN_MANDATORY_LABEL,
    TokenIntegrityLevel, WinLowLabelSid,
};
use windows_sys::Win32::System::Diagnostics::Debug::{SEM_FAILCRITICALERRORS, SetErrorMode};
use windows_sys::Win32::System::JobObjects::{
    AssignProcessToJobObject, CreateJobObjectW, JOB_OBJECT_LIMIT_ACTIVE_PROCESS,
    JOB_OBJECT_LIMIT_DIE_ON_UNHANDLED_EXCEPTION, JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE,
    JOB_OBJECT_LIMIT_PROCESS_MEMORY, JOBOBJECT_EXTENDED_LIMIT_INFORMATION, JobObjectExtendedLimitInformation,
    SetInformationJobObject,
};
use windows_sys::Win32::System::SystemServices::SE_GROUP_INTEGRITY;
use windows_sys::Win32::System::Threading::{
    CREATE_NEW_PROCESS_GROUP, CREATE_NO_WINDOW, CreateEventW, DETACHED_PROCESS, EVENT_MODIFY_STATE,
    GetCurrentProcess, INFINITE, OpenEventW, SetEvent, WaitForSingleObject,
};

use crate::fs::access::Account;
use crate::terminal::allow_escapes;
use crate::win32::{check, own, process_token, wide};

/// As much as the other systems give. Windows' first thread has 1 MiB.
const STACK_BYTES: usize = 8 << 20;

pub fn run_main<T: Send>(main: impl FnOnce() -> T + Send) -> T {
    // SAFETY: it takes no pointer. Without it, looking at an empty card reader opens a dialog.
    unsafe { SetErrorMode(SEM_FAILCRITICALERRORS) };
    allow_escapes();
    thread::scope(|scope| {
        let main =
            thread::Builder::new().name("main".into()).stack_size(STACK_BYTES).spawn_scoped(scope, main);
        main.expect("a new process can start a thread")
            .join()
            .unwrap_or_else(|panic| panic::resume_unwind(panic))
    })
}

pub fn own_program() -> PathBuf {
    env::current_exe().unwrap_or_default()
}

pub fn user_id() -> u32 {
    0
}

/// An administrator is treated as anybody else.
pub fn is_root() -> bool {
    false
}

pub fn restart_as(_account: Account) -> io::Error {
    io::ErrorKind::Unsupported.into()
}

/// The child also gets no window.
pub fn detach(command: &mut Command) -> &mut Command {
    command.creation_flags(CREATE_NEW_PROCESS_GROUP | CREATE_NO_WINDOW)
}

/// The system's own libraries need `SystemRoot`.
pub fn isolate(command: &mut Command) -> &mut Command {
    command
        .env_clear()
        .envs(env::var_os("SystemRoot").map(|root| ("SystemRoot", root)))
        .creation_flags(DETACHED_PROCESS)
}

/// The child ends with this process. Its pipe has room for a request, so no write to it waits.
pub fn supervise(child: &Child) -> io::Result<()> {
    static CHILDREN: OnceLock<Option<OwnedHandle>> = OnceLock::new();
    let job = CHILDREN.get_or_init(|| job(JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE, 0).ok());
    let job = job.as_ref().ok_or_else(|| io::Error::other("no job object can be made"))?;
    // SAFETY: both handles are open.
    check(unsafe { AssignProcessToJobObject(job.as_raw_handle(), child.as_raw_handle()) })
}

pub fn confine(memory_bytes: u64) -> io::Result<()> {
    let limits = JOB_OBJECT_LIMIT_PROCESS_MEMORY
        | JOB_OBJECT_LIMIT_ACTIVE_PROCESS
        | JOB_OBJECT_LIMIT_DIE_ON_UNHANDLED_EXCEPTION;
    // SAFETY: both handles are open. The job lasts as long as a process is in it.
    check(unsafe {
        AssignProcessToJobObject(job(limits, memory_bytes)?.as_raw_handle(), GetCurrentProcess())
    })?;
    lower_integrity()
}

/// A job with these limits, of one process where their number is limited.
fn job(flags: u32, memory_bytes: u64) -> io::Result<OwnedHandle> {
    let mut limits = JOBOBJECT_EXTENDED_LIMIT_INFORMATION {
        ProcessMemoryLimit: memory_bytes as usize,
        ..Default::default()
    };
    limits.BasicLimitInformation.LimitFlags = flags;
    limits.BasicLimitInformation.ActiveProcessLimit = 1;
    let (place, size) = ((&raw const limits).cast(), size_of_val(&limits) as u32);
    // SAFETY: the handle is ours alone, and `limits` has the type and size of this class.
    unsafe {
        let job = own(CreateJobObjectW(ptr::null(), ptr::null()))?;
        check(SetInformationJobObject(job.as_raw_handle(), JobObjectExtendedLimitInformation, place, size))
            .map(|()| job)
    }
}

/// A process of low integrity can read its user's files, and write to none.
fn lower_integrity() -> io::Result<()> {
    let (token, mut buffer) = (process_token(TOKEN_ADJUST_DEFAULT)?, [0_u32; 17]);
    let (mut sid_bytes, sid) = (size_of_val(&buffer) as u32, buffer.as_mut_ptr().cast());
    let label = TOKEN_MANDATORY_LABEL {
        Label: SID_AND_ATTRIBUTES { Sid: sid, Attributes: SE_GROUP_INTEGRITY as u32 },
    };
    // SAFETY: the buffer has room for the longest id, and outlives both calls.
    unsafe {
        check(CreateWellKnownSid(WinLowLabelSid, ptr::null_mut(), sid, &mut sid_bytes))?;
        let size = size_of_val(&label) as u32 + sid_bytes;
        check(SetTokenInformation(
            token.as_raw_handle(),
            TokenIntegrityLevel,
            (&raw const label).cast(),
            size,
        ))
    }
}

fn stop_event(process: u32) -> Vec<u16> {
    wide(format!(r"Local\Safelight-stop-{process}"))
}

pub fn ask_to_stop(id: u32) -> io::Result<()> {
    // SAFETY: the name ends with a NUL, and the handle is ours alone.
    unsafe {
        check(SetEvent(own(OpenEventW(EVENT_MODIFY_STATE, 0, stop_event(id).as_ptr()))?.as_raw_handle()))
    }
}

/// Changes whenever somebody asks this process to stop.
fn stop_requests() -> io::Result<watch::Receiver<()>> {
    static REQUESTS: parking_lot::Mutex<Option<watch::Sender<()>>> = parking_lot::Mutex::new(None);
    let mut requests = REQUESTS.lock();
    if let Some(requests) = &*requests {
        return Ok(requests.subscribe());
    }
    let (sender, receiver) = watch::channel(());
    // SAFETY: the name ends with a NUL, and the handle is ours alone.
    let event = unsafe { own(CreateEventW(ptr::null(), 0, 0, stop_event(std::process::id()).as_ptr())) }?;
    *requests = Some(sender.clone());
    thread::Builder::new().name("stop requests".into()).spawn(move || {
        // SAFETY: the handle is open.
        while unsafe { WaitForSingleObject(event.as_raw_handle(), INFINITE) } == WAIT_OBJECT_0 {
            sender.send_replace(());
        }
    })?;
    Ok(receiver)
}

pub struct StopSignals(CtrlC, CtrlBreak, CtrlClose, watch::Receiver<()>);

impl StopSignals {
    pub fn new() -> io::Result<Self> {
        Ok(Self(ctrl_c()?, ctrl_break()?, ctrl_close()?, stop_requests()?))
    }

    /// Closing the console is always among them: a program cannot outlive it.
    pub fn with_hangup(self) -> io::Result<Self> {
        Ok(self)
    }

    pub async fn next(&mut self) {
        tokio::select! {
            _ = self.0.recv() => {}
            _ = self.1.recv() => {}
            _ = self.2.recv() => {}
            _ = self.3.changed() => {}
        }
    }
}

//! Windows: modes of the console.

#![expect(unsafe_code, reason = "calls the Windows API")]

use std::fs::File;
use std::io;
use std::os::windows::io::{AsHandle, AsRawHandle};

use windows_sys::Win32::Foundation::{HANDLE_FLAG_INHERIT, SetHandleInformation};
use windows_sys::Win32::System::Console::{
    ENABLE_ECHO_INPUT, ENABLE_VIRTUAL_TERMINAL_PROCESSING, FlushConsoleInputBuffer, FreeConsole,
    GetConsoleCP, GetConsoleMode, SetConsoleCP, SetConsoleMode,
};

use crate::win32::check;

const UTF_8: u32 = 65001;

pub fn unbuffered_stdin() -> io::Result<File> {
    io::stdin().as_handle().try_clone_to_owned().map(File::from)
}

pub fn discard_input() -> io::Result<()> {
    // SAFETY: a handle that is no console is refused.
    check(unsafe { FlushConsoleInputBuffer(io::stdin().as_raw_handle()) })
}

/// Changes the mode of a console, and returns the one before.
fn change_mode(console: &impl AsRawHandle, change: impl FnOnce(u32) -> u32) -> io::Result<u32> {
    let mut mode = 0;
    // SAFETY: a handle that is no console is refused.
    unsafe {
        check(GetConsoleMode(console.as_raw_handle(), &mut mode))?;
        check(SetConsoleMode(console.as_raw_handle(), change(mode))).map(|()| mode)
    }
}

/// Has the console follow escape codes, such as the one that takes the recovery phrase off the screen.
pub fn allow_escapes() {
    // Files and pipes have no mode.
    let _ = change_mode(&io::stdout(), |mode| mode | ENABLE_VIRTUAL_TERMINAL_PROCESSING);
    let _ = change_mode(&io::stderr(), |mode| mode | ENABLE_VIRTUAL_TERMINAL_PROCESSING);
}

/// Keeps children from inheriting the standard handles unasked: one that stays would hold the caller's pipes open.
pub fn keep_to_itself() {
    for handle in [io::stdin().as_raw_handle(), io::stdout().as_raw_handle(), io::stderr().as_raw_handle()] {
        // SAFETY: a handle that is not open is refused.
        unsafe { SetHandleInformation(handle, HANDLE_FLAG_INHERIT, 0) };
    }
}

/// Lets go of the console. Its window closes if it was opened for this program.
pub fn leave() {
    // SAFETY: it takes nothing.
    unsafe { FreeConsole() };
}

/// Ctrl-C ends the program here. Shells turn the echo on again by themselves.
pub struct HiddenInput {
    mode: u32,
    code_page: u32,
}

impl HiddenInput {
    pub fn begin() -> io::Result<Self> {
        let mode = change_mode(&io::stdin(), |mode| mode & !ENABLE_ECHO_INPUT)?;
        // SAFETY: neither takes a pointer.
        unsafe {
            let hidden = Self { mode, code_page: GetConsoleCP() };
            check(SetConsoleCP(UTF_8)).map(|()| hidden)
        }
    }
}

impl Drop for HiddenInput {
    fn drop(&mut self) {
        // It fails only on a console that is gone.
        let _ = change_mode(&io::stdin(), |_| self.mode);
        // SAFETY: it takes no pointer.
        unsafe { SetConsoleCP(self.code_page) };
    }
}

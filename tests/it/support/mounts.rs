//! Nodes search all mounted drives for jobs and folders, so a test must not see the drives of the others.

use std::cell::Cell;
use std::ptr;

thread_local! {
    static IS_ISOLATED: Cell<bool> = const { Cell::new(false) };
}

/// Gives the test's thread, and all that it starts, a mount table of its own. That takes root, as mounting a drive does.
#[expect(unsafe_code, reason = "the standard library has no call for namespaces")]
pub fn isolate() {
    if IS_ISOLATED.replace(true) {
        return;
    }
    // SAFETY: `CLONE_NEWNS` leaves file descriptors shared, and a change of propagation reads no argument but the path.
    unsafe {
        if libc::unshare(libc::CLONE_NEWNS) == 0 {
            libc::mount(
                ptr::null(),
                c"/".as_ptr(),
                ptr::null(),
                libc::MS_REC | libc::MS_PRIVATE,
                ptr::null(),
            );
        }
    }
}

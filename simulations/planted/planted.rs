//! The planted bugs.

use std::cell::Cell;

/// One of them.
#[derive(Debug)]
pub struct Bug {
    /// Its name.
    pub name: &'static str,
    /// What is wrong.
    pub about: &'static str,
    /// The scenario that it shows in, where it seldom does elsewhere.
    pub scenario: Option<&'static str>,
}

/// All of them.
pub const BUGS: &[Bug] = include!(concat!(env!("OUT_DIR"), "/bugs.rs"));

thread_local! {
    static AWAKE: Cell<Option<usize>> = const { Cell::new(None) };
}

/// Whether a bug is awake on this thread.
pub fn is_awake(bug: usize) -> bool {
    AWAKE.get() == Some(bug)
}

/// Does something while a bug is awake, on this thread alone.
pub fn awake<T>(bug: Option<usize>, work: impl FnOnce() -> T) -> T {
    /// Bugs fall asleep again, whatever becomes of the work.
    struct Asleep;
    impl Drop for Asleep {
        fn drop(&mut self) {
            AWAKE.set(None);
        }
    }
    AWAKE.set(bug);
    let _asleep = Asleep;
    work()
}

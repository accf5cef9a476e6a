//! Memory that large jobs have freed goes back to the system. glibc keeps it otherwise, for as long as the node runs.

/// Blocks for a few milliseconds.
pub fn give_back() {
    #[cfg(target_env = "gnu")]
    {
        #[expect(
            unsafe_code,
            reason = "malloc_trim(3) takes no pointer, and any thread may call it at any time"
        )]
        unsafe extern "C" {
            safe fn malloc_trim(pad: usize) -> std::ffi::c_int;
        }
        malloc_trim(0);
    }
}

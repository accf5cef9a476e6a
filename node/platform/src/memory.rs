//! What large jobs have freed is used again, and then goes back to the system. glibc does neither unless it is told.

#[cfg(all(target_os = "linux", target_env = "gnu"))]
mod glibc {
    use std::ffi::c_int;

    pub const M_TRIM_THRESHOLD: c_int = -1;
    pub const M_MMAP_THRESHOLD: c_int = -3;
    pub const M_ARENA_MAX: c_int = -8;

    #[expect(unsafe_code, reason = "neither takes a pointer, and both take the allocator's own locks")]
    unsafe extern "C" {
        pub safe fn mallopt(parameter: c_int, value: c_int) -> c_int;
        pub safe fn malloc_trim(pad: usize) -> c_int;
    }
}

/// Each step of a job runs on another thread. With a heap for each, an ingest of many files takes twice the memory.
/// And a transfer frees a megabyte every millisecond, which would come back from the system page by page.
pub fn tune_allocator() {
    #[cfg(all(target_os = "linux", target_env = "gnu"))]
    for (parameter, value) in
        [(glibc::M_ARENA_MAX, 2), (glibc::M_MMAP_THRESHOLD, 4 << 20), (glibc::M_TRIM_THRESHOLD, 8 << 20)]
    {
        glibc::mallopt(parameter, value);
    }
}

/// Blocks for a few milliseconds.
pub fn release_free_memory() {
    #[cfg(all(target_os = "linux", target_env = "gnu"))]
    glibc::malloc_trim(0);
}

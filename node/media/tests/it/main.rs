//! Tests through a real child process.

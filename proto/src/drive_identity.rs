//! The parts of a volume's `device` text that one computer writes and another has to recognise.

/// Stands for any file server, on systems that cannot tell a server's name from its address.
pub const ANY_SERVER: &str = "a server";

/// What a file server is known by. `host` is its name or address, in lower case.
pub fn server(host: &str) -> String {
    format!("server {host}")
}

/// Eight digits for a text: serial numbers are nobody's business, and have any length.
pub fn digits(text: &str) -> String {
    let hash = blake3::derive_key("safelight drive identity v1", text.as_bytes());
    hash.iter().take(4).map(|byte| format!("{byte:02x}")).collect()
}

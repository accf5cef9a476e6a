//! macOS: the login keychain.

use std::io;

use security_framework::passwords::{get_generic_password, set_generic_password};
use zeroize::Zeroizing;

const SERVICE: &str = "Safelight";

pub fn store(name: &str, secret: &[u8]) -> io::Result<()> {
    set_generic_password(SERVICE, name, secret).map_err(io::Error::other)
}

pub fn look_up(name: &str) -> io::Result<Zeroizing<Vec<u8>>> {
    get_generic_password(SERVICE, name).map(Zeroizing::new).map_err(io::Error::other)
}

//! The service manager, systemd.

use std::ffi::OsStr;
use std::path::Path;
use std::process::Command;
use std::{env, io};

use crate::fs::access::user;
use crate::process::user_id;
use crate::tool::output_of;

/// The folder for units that an administrator adds.
pub const LOCAL_UNITS: &str = "/etc/systemd/system";
/// The folders for units that packages bring.
pub const PACKAGED_UNITS: [&str; 2] = ["/usr/lib/systemd/system", "/lib/systemd/system"];

/// Runs `systemctl` for the user's session or for the machine. Returns its output, or the first line of its complaint.
pub fn systemctl(is_session: bool, args: &[&str]) -> Result<String, String> {
    let mut command = Command::new("systemctl");
    if is_session {
        command.arg("--user");
        let folder = format!("/run/user/{}", user_id());
        if env::var_os("XDG_RUNTIME_DIR").is_none() && Path::new(&folder).is_dir() {
            command.env("XDG_RUNTIME_DIR", folder);
        }
    }
    let first_line =
        |said: String| said.lines().next().unwrap_or("it did not say why").trim_end_matches('.').to_owned();
    output_of(command.args(args)).map_err(first_line)
}

/// Whether this user's services run while nobody is logged in.
pub fn runs_without_login() -> bool {
    Path::new("/var/lib/systemd/linger").join(user()).exists()
}

/// Creates a user that cannot log in.
pub fn add_system_user(name: &str, home: &str) -> Result<(), String> {
    let args = ["--system", "--user-group", "--home-dir", home, "--shell", "/usr/sbin/nologin", name];
    output_of(Command::new("useradd").args(args)).map(drop)
}

/// Sends a state such as `READY=1` to the socket that `NOTIFY_SOCKET` names. Blocks for a second at most.
#[cfg(target_os = "linux")]
pub fn notify(socket: &OsStr, state: &str) -> io::Result<()> {
    use std::os::linux::net::SocketAddrExt;
    use std::os::unix::net::{SocketAddr, UnixDatagram};
    let address = match socket.as_encoded_bytes() {
        [b'@', name @ ..] => SocketAddr::from_abstract_name(name)?,
        _ => SocketAddr::from_pathname(socket)?,
    };
    let sender = UnixDatagram::unbound()?;
    sender.set_write_timeout(Some(std::time::Duration::from_secs(1)))?;
    sender.send_to_addr(state.as_bytes(), &address).map(drop)
}

#[cfg(not(target_os = "linux"))]
pub fn notify(_socket: &OsStr, _state: &str) -> io::Result<()> {
    Err(io::ErrorKind::Unsupported.into())
}

//! The service manager, systemd.

use std::ffi::OsStr;
use std::os::linux::net::SocketAddrExt;
use std::os::unix::net::{SocketAddr, UnixDatagram};
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;
use std::{env, io};

use crate::fs::access::user;

/// The folder for units that an administrator adds.
pub const LOCAL_UNITS: &str = "/etc/systemd/system";
/// The folders for units that packages bring.
pub const PACKAGED_UNITS: [&str; 2] = ["/usr/lib/systemd/system", "/lib/systemd/system"];

/// Runs `systemctl` for the user's session or for the machine. Returns its output, or the first line of its complaint.
pub fn systemctl(is_session: bool, args: &[&str]) -> Result<String, String> {
    let mut command = Command::new("systemctl");
    if is_session {
        command.arg("--user");
        let folder = format!("/run/user/{}", rustix::process::getuid().as_raw());
        if env::var_os("XDG_RUNTIME_DIR").is_none() && Path::new(&folder).is_dir() {
            command.env("XDG_RUNTIME_DIR", folder);
        }
    }
    let output = command.args(args).stdin(Stdio::null()).output();
    let output = output.map_err(|error| format!("systemctl cannot be started: {error}"))?;
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).trim().to_owned();
    if output.status.success() {
        return Ok(text(&output.stdout));
    }
    Err(text(&output.stderr).lines().next().unwrap_or("it did not say why").trim_end_matches('.').to_owned())
}

/// Whether this user's services run while nobody is logged in.
pub fn runs_without_login() -> bool {
    Path::new("/var/lib/systemd/linger").join(user()).exists()
}

/// Creates a user that cannot log in.
pub fn add_system_user(name: &str, home: &str) -> Result<(), String> {
    let args = ["--system", "--user-group", "--home-dir", home, "--shell", "/usr/sbin/nologin", name];
    match Command::new("useradd").args(args).output() {
        Ok(output) if output.status.success() => Ok(()),
        Ok(output) => Err(String::from_utf8_lossy(&output.stderr).trim().to_owned()),
        Err(error) => Err(format!("useradd cannot be started: {error}")),
    }
}

/// Sends a state such as `READY=1` to the socket that `NOTIFY_SOCKET` names. Blocks for a second at most.
pub fn notify(socket: &OsStr, state: &str) -> io::Result<()> {
    let address = match socket.as_encoded_bytes() {
        [b'@', name @ ..] => SocketAddr::from_abstract_name(name)?,
        _ => SocketAddr::from_pathname(socket)?,
    };
    let sender = UnixDatagram::unbound()?;
    sender.set_write_timeout(Some(Duration::from_secs(1)))?;
    sender.send_to_addr(state.as_bytes(), &address).map(drop)
}

//! Linux: the Secret Service, through libsecret's `secret-tool`.

use std::io;
use std::io::{Read, Write};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use zeroize::Zeroizing;

/// A keyring that is locked asks its owner, who has this long.
const PATIENCE: Duration = Duration::from_secs(120);
const GLANCE: Duration = Duration::from_millis(20);

pub fn store(name: &str, secret: &[u8]) -> io::Result<()> {
    ask(&["store", "--label", "Safelight: opens the key of this computer"], name, secret).map(drop)
}

pub fn look_up(name: &str) -> io::Result<Zeroizing<Vec<u8>>> {
    ask(&["lookup"], name, &[])
}

/// Secrets go through pipes: arguments are there for all to see.
fn ask(words: &[&str], name: &str, input: &[u8]) -> io::Result<Zeroizing<Vec<u8>>> {
    let mut command = Command::new("secret-tool");
    command.args(words).args(["safelight", name]);
    let tool = command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null()).spawn();
    let mut tool = tool.map_err(|error| {
        io::Error::other(format!("secret-tool, of the package libsecret-tools, does not start: {error}"))
    })?;
    let (begun, written) =
        (Instant::now(), tool.stdin.take().map_or(Ok(()), |mut pipe| pipe.write_all(input)));
    while tool.try_wait()?.is_none() && begun.elapsed() < PATIENCE {
        std::thread::sleep(GLANCE);
    }
    tool.kill()?;
    if !tool.wait()?.success() || written.is_err() {
        return Err(io::Error::other("it is locked or not there, or lacks Safelight's entry"));
    }
    let mut answer = Zeroizing::new(Vec::with_capacity(256));
    tool.stdout.take().map_or(Ok(0), |mut pipe| pipe.read_to_end(&mut answer))?;
    Ok(answer)
}

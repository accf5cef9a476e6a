//! The file of keys, sealed with a key that the desktop's keyring holds (the Secret Service, through libsecret's `secret-tool`).
//!
//! | bytes | what |
//! |---|---|
//! | 14 | `SAFELIGHT RING` |
//! | 12 | nonce, which also names the key in the keyring |
//! | the rest | the plain file, sealed with AES-256-GCM |

use std::io;
use std::io::{Read, Write};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use data_encoding::HEXLOWER;
use ring::aead::{AES_256_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use zeroize::Zeroizing;

const MAGIC: &[u8; 14] = b"SAFELIGHT RING";
/// A keyring that is locked asks its owner, who has this long.
const PATIENCE: Duration = Duration::from_secs(120);
const GLANCE: Duration = Duration::from_millis(20);

pub fn is_sealed(file: &[u8]) -> bool {
    file.starts_with(MAGIC)
}

/// Seals with a new key, so that no file which is still there loses its own. Gives only what opens again.
pub fn seal(plain: &[u8]) -> io::Result<Zeroizing<Vec<u8>>> {
    let (mut nonce, mut secret) = ([0; NONCE_LEN], Zeroizing::new([0; 32]));
    getrandom::fill(&mut nonce)
        .and(getrandom::fill(&mut *secret))
        .map_err(|error| io::Error::other(error.to_string()))?;
    let secret = Zeroizing::new(HEXLOWER.encode(&*secret));
    ask(&["store", "--label", "Safelight: opens the key of this computer"], &nonce, secret.as_bytes())?;
    let mut sealed = Zeroizing::new(plain.to_vec());
    let tag = key(secret.as_bytes()).seal_in_place_separate_tag(
        Nonce::assume_unique_for_key(nonce),
        Aad::empty(),
        &mut sealed,
    );
    let file = Zeroizing::new([MAGIC, &nonce[..], &sealed, tag.expect("a few bytes").as_ref()].concat());
    open(&file).map(|_| file)
}

pub fn open(file: &[u8]) -> io::Result<Zeroizing<Vec<u8>>> {
    let unfit = || io::Error::other("what it holds does not open the file");
    let (nonce, sealed) = file.strip_prefix(MAGIC).and_then(<[u8]>::split_first_chunk).ok_or_else(unfit)?;
    let (key, mut sealed) = (key(&ask(&["lookup"], nonce, &[])?), Zeroizing::new(sealed.to_vec()));
    let plain = key.open_in_place(Nonce::assume_unique_for_key(*nonce), Aad::empty(), &mut sealed);
    Ok(Zeroizing::new(plain.map_err(|_| unfit())?.to_vec()))
}

fn key(secret: &[u8]) -> LessSafeKey {
    let key = Zeroizing::new(blake3::derive_key("safelight keyring v1", secret.trim_ascii()));
    LessSafeKey::new(UnboundKey::new(&AES_256_GCM, &*key).expect("32 bytes"))
}

/// Secrets go through pipes: arguments are there for all to see.
fn ask(words: &[&str], name: &[u8; NONCE_LEN], input: &[u8]) -> io::Result<Zeroizing<Vec<u8>>> {
    let mut command = Command::new("secret-tool");
    command.args(words).args(["safelight", &HEXLOWER.encode(name)]);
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

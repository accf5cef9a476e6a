//! Secrets in memory: out of reach of core dumps and other programs, and wiped when they are done with.

use std::io;
use std::io::Write;
use std::ops::Deref;

use zeroize::Zeroizing;

/// Windows programs put it at the start of a text file.
pub const BYTE_ORDER_MARK: char = '\u{feff}';

/// Keeps the memory of this process to itself. After a crash a core dump would carry the keys to a disk, or to whoever the
/// system reports crashes to; and other programs of the same user could simply read them.
///
/// On Linux most of `/proc/self` belongs to root from then on. What this program needs there it still reads as any user:
/// `mountinfo`, `exe` and `fd`. macOS keeps other programs out by itself.
#[cfg(unix)]
pub fn protect_memory() -> io::Result<()> {
    use rustix::process::{Resource, Rlimit, setrlimit};
    // This holds for the programs that are started from here, too.
    let limited = setrlimit(Resource::Core, Rlimit { current: Some(0), maximum: Some(0) });
    // A system that hands its dumps to a program asks for no limit, but for this.
    #[cfg(target_os = "linux")]
    rustix::process::set_dumpable_behavior(rustix::process::DumpableBehavior::NotDumpable)?;
    Ok(limited?)
}

/// Keeps the heap out of crash reports. Windows cannot keep other programs of the same user from reading it.
#[cfg(windows)]
#[expect(unsafe_code, reason = "calls the Windows API")]
pub fn protect_memory() -> io::Result<()> {
    use windows_sys::Win32::System::ErrorReporting::{WER_FAULT_REPORTING_FLAG_NOHEAP, WerSetFlags};
    // SAFETY: it takes no pointer.
    match unsafe { WerSetFlags(WER_FAULT_REPORTING_FLAG_NOHEAP) } {
        0.. => Ok(()),
        code => Err(io::Error::from_raw_os_error(code)),
    }
}

/// The text of a file as editors on any system save it: UTF-8 or UTF-16, with or without a byte order mark. Anything else in
/// it becomes U+FFFD.
pub fn decode_text(bytes: &[u8]) -> Zeroizing<String> {
    let wide = |unit: fn([u8; 2]) -> u16| {
        let characters = char::decode_utf16(bytes.as_chunks().0.iter().copied().map(unit));
        let mut text = Zeroizing::new(String::with_capacity(2 * bytes.len()));
        text.extend(characters.map(|c| c.unwrap_or(char::REPLACEMENT_CHARACTER)));
        text
    };
    let mut text = match bytes {
        [0xff, 0xfe, ..] | [1..=255, 0, 1..=255, 0, ..] => wide(u16::from_le_bytes),
        [0xfe, 0xff, ..] | [0, 1..=255, 0, 1..=255, ..] => wide(u16::from_be_bytes),
        _ => Zeroizing::new(String::from_utf8_lossy(bytes).into_owned()),
    };
    text.retain(|c| c != BYTE_ORDER_MARK);
    text
}

/// Bytes with a secret among them. They are wiped when this is dropped, and where they outgrow their room.
#[derive(Default)]
pub struct SecretBytes(Zeroizing<Vec<u8>>);

impl Write for SecretBytes {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let needed = self.0.len() + bytes.len();
        if needed > self.0.capacity() {
            // A vector that grows by itself leaves all that it held behind.
            let mut larger = Zeroizing::new(Vec::with_capacity(2 * needed));
            larger.extend_from_slice(&self.0);
            self.0 = larger;
        }
        self.0.extend_from_slice(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl AsRef<[u8]> for SecretBytes {
    fn as_ref(&self) -> &[u8] {
        &self.0
    }
}

impl Deref for SecretBytes {
    type Target = [u8];

    fn deref(&self) -> &[u8] {
        &self.0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[cfg(target_os = "linux")]
    #[test]
    fn no_core_dump_and_no_other_program_gets_at_the_memory() {
        use rustix::process::{DumpableBehavior, Resource, dumpable_behavior, getrlimit};
        protect_memory().expect("any process may");
        let limit = getrlimit(Resource::Core);
        assert_eq!((limit.current, limit.maximum), (Some(0), Some(0)));
        assert_eq!(dumpable_behavior().expect("any process may ask"), DumpableBehavior::NotDumpable);
    }

    #[test]
    fn secret_bytes_grow_and_stay_what_they_are() {
        let mut bytes = SecretBytes::default();
        let text: Vec<u8> = (0..10_000_u32).map(|n| n as u8).collect();
        for piece in text.chunks(7) {
            bytes.write_all(piece).expect("it never fails");
        }
        assert_eq!(*bytes, *text);
    }
}

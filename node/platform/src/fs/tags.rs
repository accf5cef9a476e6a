//! Extended attributes, such as the tags of Finder and Dolphin. Windows has none.

use std::fs::File;
use std::io;
use std::path::Path;

use safelight_proto::journal::Tags;

/// The tags of a file or folder, and whether those are all: together they have 64 KiB at most. No link is followed.
#[cfg(unix)]
pub fn read(path: &Path) -> (Tags, bool) {
    const MAX_BYTES: usize = 64 << 10;
    let (mut tags, mut is_whole) = (Tags::new(), true);
    if !rustix::fs::llistxattr_query(path).is_ok_and(|bytes| bytes > 0) {
        return (tags, is_whole);
    }
    let (mut names, mut room) = (vec![0_u8; MAX_BYTES], vec![0_u8; MAX_BYTES + 1]);
    let Ok(end) = rustix::fs::llistxattr(path, &mut names[..]) else { return (tags, false) };
    for name in names[..end].split(|byte| *byte == 0).filter(|name| is_of_people(name)) {
        // macOS cuts a resource fork to the buffer, and says nothing.
        match rustix::fs::lgetxattr(path, name, &mut room[..]).ok().filter(|bytes| *bytes < room.len()) {
            Some(bytes) => tags.push((name.to_vec(), room.drain(..bytes).collect())),
            None => is_whole = false,
        }
    }
    tags.sort();
    (tags, is_whole)
}

/// Gives an open file or folder these tags, and takes the `unwanted` ones away. Does what it can before it fails.
#[cfg(unix)]
pub fn write(file: &File, tags: &Tags, unwanted: &Tags) -> io::Result<()> {
    use std::os::unix::fs::PermissionsExt;
    if tags == unwanted {
        return Ok(());
    }
    // Only who may write a file may tag it.
    let rights = Some(file.metadata()?.permissions()).filter(|rights| rights.mode() & 0o200 == 0);
    rights
        .iter()
        .try_for_each(|rights| file.set_permissions(PermissionsExt::from_mode(rights.mode() | 0o200)))?;
    let removed = unwanted.iter().map(|(name, _)| rustix::fs::fremovexattr(file, &name[..]));
    let set = tags.iter().map(|(name, value)| match is_of_people(name) {
        true => rustix::fs::fsetxattr(file, &name[..], value, rustix::fs::XattrFlags::empty()),
        false => Err(rustix::io::Errno::NOTSUP),
    });
    let results: Vec<_> = removed.chain(set).collect();
    rights.into_iter().try_for_each(|rights| file.set_permissions(rights))?;
    Ok(results.into_iter().collect::<Result<(), _>>()?)
}

/// Other attributes grant rights, or are the system's notes on this very copy.
#[cfg(unix)]
fn is_of_people(name: &[u8]) -> bool {
    let of_finder = ["com.apple.metadata:", "com.apple.FinderInfo", "com.apple.ResourceFork"];
    match cfg!(target_os = "macos") {
        true if name.starts_with(b"com.apple.") => {
            of_finder.iter().any(|own| name.starts_with(own.as_bytes()))
        }
        true => !name.is_empty(),
        false => name.starts_with(b"user."),
    }
}

#[cfg(windows)]
pub fn read(_path: &Path) -> (Tags, bool) {
    (Tags::new(), true)
}

#[cfg(windows)]
pub fn write(_file: &File, tags: &Tags, _unwanted: &Tags) -> io::Result<()> {
    if tags.is_empty() { Ok(()) } else { Err(io::ErrorKind::Unsupported.into()) }
}

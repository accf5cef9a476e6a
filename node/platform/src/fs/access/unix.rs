//! Linux and macOS: users and the owners of files.

use std::os::unix::fs::{MetadataExt, lchown};
use std::path::Path;
use std::{fs, io};

use rustix::io::Errno;
use rustix::process::geteuid;
use walkdir::WalkDir;

use super::Account;
use crate::path::existing;

/// The user that this process runs as: the name, or the number where the system has no name for it.
pub fn user() -> String {
    name_of(geteuid().as_raw())
}

fn name_of(id: u32) -> String {
    account(id).unwrap_or_else(|| format!("number {id}"))
}

/// The name of account `id`, where the system has one for it.
pub fn account(id: u32) -> Option<String> {
    // The people of a Mac are in a directory service.
    let own = || std::env::var("USER").ok().filter(|_| cfg!(target_os = "macos") && id == geteuid().as_raw());
    name_in(&fs::read_to_string("/etc/passwd").unwrap_or_default(), id).or_else(own)
}

/// The user of this name, where the system has one.
pub fn account_named(name: &str) -> Option<Account> {
    let accounts = fs::read_to_string("/etc/passwd").unwrap_or_default();
    accounts.lines().find_map(|line| {
        let mut fields = line.split(':');
        let is_it = fields.next() == Some(name);
        let (user, group) = (fields.nth(1)?.parse().ok()?, fields.next()?.parse().ok()?);
        is_it.then_some(Account { user, group })
    })
}

/// The number of the user whose file `path` is, or whose folder where it is closed or not there yet.
pub fn owner(path: &Path) -> Option<u32> {
    Some(fs::metadata(existing(path)).ok()?.uid())
}

/// The number of the user who owns a file.
pub fn owner_of(file: &fs::Metadata) -> u32 {
    file.uid()
}

/// The other user whose file `path` is.
pub fn other_owner(path: &Path) -> Option<String> {
    owner(path).filter(|owner| *owner != geteuid().as_raw()).map(name_of)
}

/// Gives what root made at `path` the owner of `folder`, so that the service can use it, too.
pub fn hand_over(path: &Path, folder: &Path) {
    if geteuid().is_root()
        && let Ok(folder) = fs::metadata(folder)
    {
        // Some file systems know no owners, and refuse it.
        let _ = lchown(path, Some(folder.uid()), Some(folder.gid()));
    }
}

impl Account {
    /// Makes `path` its own, and nothing in it.
    pub fn own(self, path: &Path) -> io::Result<()> {
        let done = lchown(path, Some(self.user), Some(self.group));
        // Some file systems know no owners. Whether the user can write there shows when it does.
        let refusals = [Errno::PERM, Errno::INVAL, Errno::OPNOTSUPP].map(|errno| Some(errno.raw_os_error()));
        done.or_else(|error| if refusals.contains(&error.raw_os_error()) { Ok(()) } else { Err(error) })
    }
}

/// Gives `folder` and all in it to `account`. The folder itself comes last, so one that broke off is done again; one that is
/// the account's already is not looked through.
pub fn give(folder: &Path, account: Account) -> io::Result<()> {
    let meta = fs::metadata(folder)?;
    if (meta.uid(), meta.gid()) == (account.user, account.group) {
        return Ok(());
    }
    for entry in WalkDir::new(folder).contents_first(true) {
        account.own(entry?.path())?;
    }
    Ok(())
}

/// The name of account `id` in a text like that of `/etc/passwd`.
fn name_in(accounts: &str, id: u32) -> Option<String> {
    accounts.lines().find_map(|line| {
        let mut fields = line.split(':');
        let name = fields.next().filter(|name| !name.is_empty())?;
        (fields.nth(1)?.parse() == Ok(id)).then(|| name.to_owned())
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn users_have_names_where_the_system_knows_them() {
        let accounts =
            "root:x:0:0:root:/root:/bin/sh\n# a remark\n:x:7:7::/:\nlena:x:1000:1000::/home/lena:/bin/bash";
        assert_eq!(name_in(accounts, 1000).as_deref(), Some("lena"));
        assert_eq!(name_in(accounts, 0).as_deref(), Some("root"));
        assert_eq!(name_in(accounts, 7), None);
        assert_eq!(name_in(accounts, 100), None);
    }
}

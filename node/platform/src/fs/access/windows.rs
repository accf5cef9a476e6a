//! Windows: Safelight only ever runs as the person who is logged in, so no file is another user's.

use std::path::Path;
use std::{env, fs, io};

use super::Account;

pub fn user() -> String {
    env::var("USERNAME").unwrap_or_else(|_| "unknown".to_owned())
}

pub fn account(_id: u32) -> Option<String> {
    None
}

pub fn account_named(_name: &str) -> Option<Account> {
    None
}

pub fn owner(_path: &Path) -> Option<u32> {
    None
}

pub fn owner_of(_file: &fs::Metadata) -> u32 {
    0
}

pub fn other_owner(_path: &Path) -> Option<String> {
    None
}

pub fn hand_over(_path: &Path, _folder: &Path) {}

impl Account {
    pub fn own(self, _path: &Path) -> io::Result<()> {
        Err(io::ErrorKind::Unsupported.into())
    }
}

pub fn give(folder: &Path, account: Account) -> io::Result<()> {
    account.own(folder)
}

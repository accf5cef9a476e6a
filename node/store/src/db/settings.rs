//! Settings and documents.
//!
//! A value that cannot be read counts as not set, and its key is [unreadable](Store::is_unreadable) until the owner accepts that.
//! Its text is never dropped: the commit that replaces it moves it to a row of its own.

use std::collections::{BTreeMap, BTreeSet};

use redb::{ReadTransaction, TableDefinition, TypeName, Value};
use safelight_proto::id::Hash;
use serde::Serialize;
use serde::de::{DeserializeOwned, IgnoredAny};

use super::{Result, Store, collect};

pub(super) const SETTINGS: TableDefinition<&str, &str> = TableDefinition::new("settings");
const RAW_SETTINGS: TableDefinition<&str, RawText> = TableDefinition::new("settings");

/// How the rows of unreadable texts begin, before and after the owner has accepted. The text's hash and its key follow.
const UNREADABLE: &str = "unreadable ";
const SET_ASIDE: &str = "set-aside ";

/// A column of `&str`, read as bytes: redb panics at text that is not UTF-8.
#[derive(Debug)]
struct RawText;

impl Value for RawText {
    type SelfType<'a> = &'a [u8];
    type AsBytes<'a> = &'a [u8];

    fn fixed_width() -> Option<usize> {
        None
    }

    fn from_bytes<'a>(data: &'a [u8]) -> &'a [u8]
    where
        Self: 'a,
    {
        data
    }

    fn as_bytes<'a, 'b: 'a>(value: &'a Self::SelfType<'b>) -> &'a [u8]
    where
        Self: 'b,
    {
        value
    }

    fn type_name() -> TypeName {
        <&str>::type_name()
    }
}

/// The rows as they are on the disk: whoever needs one does not wait for it.
#[derive(Debug, Default)]
pub(super) struct Settings {
    values: BTreeMap<String, String>,
    /// Rows that were found unreadable, and are not replaced yet.
    unreadable: BTreeMap<String, String>,
}

/// A row to write, or to remove.
type Row = (String, Option<String>);

impl Settings {
    pub(super) fn load(read: &ReadTransaction) -> Result<Self> {
        let rows: Vec<_> =
            collect(&read.open_table(RAW_SETTINGS)?, |key, value| Ok((key.to_owned(), value.to_vec())))?;
        let mut settings = Self::default();
        for (key, bytes) in rows {
            match String::from_utf8(bytes) {
                Ok(text) => settings.values.insert(key, text),
                Err(error) => settings.unreadable.insert(key, error.as_bytes().escape_ascii().to_string()),
            };
        }
        Ok(settings)
    }

    /// Keys and texts of the unreadable values that were replaced, each after the name of its row.
    fn replaced(&self) -> impl Iterator<Item = (&str, &str, &str)> {
        self.values.iter().filter_map(|(row, text)| {
            let (_, key) = row.strip_prefix(UNREADABLE)?.split_once(' ')?;
            Some((row.as_str(), key, text.as_str()))
        })
    }
}

fn kept_as(prefix: &str, key: &str, text: &str) -> Row {
    (format!("{prefix}{} {key}", Hash::of(text.as_bytes())), Some(text.to_owned()))
}

impl Store {
    /// One of the node's settings, as it was set. Never blocks.
    pub fn setting(&self, key: &str) -> Option<String> {
        self.settings.read().values.get(key).cloned()
    }

    /// What `parse` makes of a setting. If that is nothing, the setting is unreadable from now on. Never blocks.
    pub fn parsed<T>(&self, key: &str, parse: impl FnOnce(&str) -> Option<T>) -> Option<T> {
        let text = self.setting(key)?;
        let value = parse(&text);
        if value.is_none() {
            tracing::warn!("the stored value of '{key}' cannot be read");
            let mut settings = self.settings.write();
            if settings.values.get(key) == Some(&text) {
                settings.values.remove(key);
                settings.unreadable.insert(key.to_owned(), text);
            }
        }
        value
    }

    /// A setting that has parts; the default where it was never made or cannot be read. Whoever would destroy something because
    /// of the default asks [`Self::is_unreadable`] afterwards.
    pub fn document<T: DeserializeOwned + Default>(&self, key: &str) -> T {
        self.parsed(key, |text| serde_json::from_str(text).ok()).unwrap_or_default()
    }

    /// Changes a setting, durably.
    pub fn set(&self, key: &str, value: &str) -> Result<()> {
        self.change_settings(|settings| {
            let damaged = settings.unreadable.get(key).map(|text| kept_as(UNREADABLE, key, text));
            damaged.into_iter().chain([(key.to_owned(), Some(value.to_owned()))]).collect()
        })
    }

    /// Changes a document, durably.
    pub fn keep_document(&self, key: &str, value: &impl Serialize) -> Result<()> {
        // Damage is noticed even if nobody has read the document.
        self.document::<IgnoredAny>(key);
        self.set(key, &serde_json::to_string(value).expect("settings are plain JSON"))
    }

    /// The keys whose values were found unreadable, also if they have new ones since.
    pub fn unreadable(&self) -> BTreeSet<String> {
        let settings = self.settings.read();
        let replaced = settings.replaced().map(|(_, key, _)| key.to_owned());
        settings.unreadable.keys().cloned().chain(replaced).collect()
    }

    pub fn is_unreadable(&self, key: &str) -> bool {
        self.unreadable().contains(key)
    }

    /// Sets all unreadable values aside, durably: the owner goes on without them.
    pub fn accept_unreadable(&self) -> Result<()> {
        self.change_settings(|settings| {
            let in_place =
                settings.unreadable.iter().map(|(key, text)| (key.as_str(), key.as_str(), text.as_str()));
            let all = in_place.chain(settings.replaced());
            all.flat_map(|(row, key, text)| [(row.to_owned(), None), kept_as(SET_ASIDE, key, text)]).collect()
        })
    }

    fn change_settings(&self, decide: impl FnOnce(&Settings) -> Vec<Row>) -> Result<()> {
        let _alone = self.changing_settings.lock();
        let rows = decide(&self.settings.read());
        self.db.write(|write| {
            let mut table = write.open_table(SETTINGS)?;
            for (key, value) in &rows {
                match value {
                    Some(text) => table.insert(key.as_str(), text.as_str())?,
                    None => table.remove(key.as_str())?,
                };
            }
            Ok(())
        })?;
        let mut settings = self.settings.write();
        for (key, value) in rows {
            settings.unreadable.remove(&key);
            match value {
                Some(text) => settings.values.insert(key, text),
                None => settings.values.remove(&key),
            };
        }
        self.settings_changed.raise();
        Ok(())
    }
}

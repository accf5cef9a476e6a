//! The keys of a bucket, as people save them.

use std::collections::BTreeMap;
use std::fmt;
use std::str::FromStr;

use safelight_core::shown::is_unseen;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use zeroize::ZeroizeOnDrop;

use crate::error::{BucketError, Result};

const MAX_KEY_BYTES: usize = 256;

/// Never printed, and wiped when dropped.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema, ZeroizeOnDrop)]
pub struct Keys {
    pub(crate) id: String,
    pub(crate) secret: String,
}

fn refuse<T>(reason: &'static str) -> Result<T> {
    Err(BucketError::NotBucketKeys { reason })
}

fn trim(text: &str) -> &str {
    text.trim_matches(|letter: char| letter.is_whitespace() || is_unseen(letter) || "\"'".contains(letter))
}

impl Keys {
    pub fn new(id: &str, secret: &str) -> Result<Self> {
        let (id, secret) = (trim(id), trim(secret));
        let is_key =
            |key: &str| key.len() <= MAX_KEY_BYTES && key.bytes().all(|byte| byte.is_ascii_graphic());
        match () {
            () if id.is_empty() || secret.is_empty() => refuse("the key id or the secret is missing"),
            () if !is_key(id) || !is_key(secret) => {
                refuse("each is one word of plain letters, digits and signs")
            }
            () => Ok(Self { id: id.to_owned(), secret: secret.to_owned() }),
        }
    }

    /// Takes the keys out of what a server said. Some repeat the id.
    pub(crate) fn hide_in(&self, text: &str) -> String {
        text.replace(&self.secret, "…").replace(&self.id, "…")
    }

    /// Reads the only profile of an AWS credentials file, or its default one.
    fn from_profiles(lines: &[&str]) -> Result<Self> {
        let (mut profiles, mut profile) = (BTreeMap::<&str, BTreeMap<String, &str>>::new(), "default");
        for line in lines {
            if let Some(name) = line.strip_prefix('[') {
                profile = name.trim_end_matches(']').trim();
            } else if let Some((name, value)) = line.trim_start_matches("export ").split_once('=') {
                profiles.entry(profile).or_default().insert(name.trim().to_lowercase(), value);
            }
        }
        let only = profiles.values().next().filter(|_| profiles.len() == 1);
        let Some(values) = profiles.get("default").or(only) else {
            return refuse("the file has several profiles, and none is [default]");
        };
        let value = |name: &str| values.get(name).copied().unwrap_or_default();
        if !trim(value("aws_session_token")).is_empty() {
            return refuse("they have a session token, so they expire within hours");
        }
        Self::new(value("aws_access_key_id"), value("aws_secret_access_key"))
    }
}

impl FromStr for Keys {
    type Err = BucketError;

    fn from_str(text: &str) -> Result<Self> {
        let lines: Vec<&str> = text.split(['\n', '\r']).map(trim).filter(|line| !line.is_empty()).collect();
        match lines[..] {
            _ if text.contains("aws_access_key_id") || text.contains("AWS_ACCESS_KEY_ID") => {
                Self::from_profiles(&lines)
            }
            // What the AWS console offers for download.
            ["Access key ID,Secret access key", row] => {
                let (id, secret) = row.split_once(',').unwrap_or_default();
                Self::new(id, secret)
            }
            [id, secret] => Self::new(id, secret),
            _ => refuse("there are not two lines"),
        }
    }
}

impl fmt::Debug for Keys {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Keys(not shown)")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_are_read_as_people_save_them() {
        for text in [
            "ID\nse/cr+et=",
            "\u{feff} ID \r\n\r\nse/cr+et=\r\n",
            "Access key ID,Secret access key\nID,se/cr+et=\n",
            "[b2]\n# aws_access_key_id = OLD\naws_access_key_id = ID\naws_secret_access_key=se/cr+et=",
            "[a]\naws_access_key_id=X\n[default]\naws_secret_access_key = se/cr+et=\naws_access_key_id = ID",
            "export AWS_ACCESS_KEY_ID='ID'\nexport AWS_SECRET_ACCESS_KEY=\"se/cr+et=\"",
        ] {
            assert_eq!(text.parse::<Keys>().expect(text), Keys::new("ID", "se/cr+et=").unwrap(), "{text}");
        }
    }

    #[test]
    fn what_is_unclear_is_refused() {
        let profile = "aws_access_key_id=ID\naws_secret_access_key=S\n";
        for text in [
            "",
            "ID",
            "a\nb\nc",
            "my id\nS",
            "aws_access_key_id=ID",
            &format!("[a]\n{profile}[b]\n{profile}"),
            &format!("{profile}aws_session_token=T"),
        ] {
            assert!(text.parse::<Keys>().is_err(), "{text}");
        }
    }
}

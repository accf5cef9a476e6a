//! The keys of a bucket, as people save them.

use std::collections::BTreeMap;
use std::fmt;
use std::str::FromStr;

use safelight_core::shown::is_unseen;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use zeroize::{ZeroizeOnDrop, Zeroizing};

use crate::error::{BucketError, Result};

const MAX_KEY_BYTES: usize = 256;
const SEVERAL: &str = "the file has several pairs of keys, and none is [default]";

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
        let [id, secret] = [id, secret].map(|text| labelled(text).map_or(trim(text), |(_, value)| value));
        let is_key =
            |key: &str| key.len() <= MAX_KEY_BYTES && key.bytes().all(|byte| byte.is_ascii_graphic());
        match () {
            () if id.is_empty() || secret.is_empty() => refuse("the key id or the secret is missing"),
            () if !is_key(id) || !is_key(secret) => {
                refuse("each must be one word of ASCII letters, digits and symbols")
            }
            () => Ok(Self { id: id.to_owned(), secret: secret.to_owned() }),
        }
    }

    /// Takes the keys out of what a server said. Some repeat the id.
    pub(crate) fn hide_in(&self, text: &str) -> String {
        text.replace(&self.secret, "…").replace(&self.id, "…")
    }

    /// Reads the only profile with keys, or the default one. Nothing if no line has a label.
    fn from_labels(lines: &[&str]) -> Option<Result<Self>> {
        let (mut profiles, mut profile) = (BTreeMap::<&str, BTreeMap<Label, &str>>::new(), "default");
        for (at, line) in lines.iter().enumerate() {
            if let Some(name) = line.strip_prefix('[') {
                profile = name.trim_end_matches(']').trim();
            }
            // Text that is copied from a provider's page has the value below its label.
            let below = || {
                Label::of(line.trim_end_matches(':'))
                    .zip(lines.get(at + 1).copied())
                    .filter(|(_, value)| lines.len() > 2 && !value.contains(':'))
            };
            let Some((label, value)) = labelled(line).or_else(below) else { continue };
            let is_second =
                profiles.entry(profile).or_default().insert(label, value).is_some_and(|first| first != value);
            // Of assignments the last counts, as for the programs that read them.
            if is_second && !line.trim_end_matches('=').contains('=') {
                return Some(refuse(SEVERAL));
            }
        }
        let only = Some(profiles.values().next()?).filter(|_| profiles.len() == 1);
        Some(profiles.get("default").or(only).map_or(refuse(SEVERAL), Self::from_values))
    }

    /// Nothing unless the first line names columns for both.
    fn from_table(text: &str) -> Option<Result<Self>> {
        let lines: Vec<&str> = text.split(['\n', '\r']).filter(|line| !trim(line).is_empty()).collect();
        let cells = cells(lines.first()?).zip(cells(lines.get(1)?));
        let values = BTreeMap::from_iter(cells.filter_map(|(name, value)| Some((Label::of(name)?, value))));
        (values.len() > 1).then(|| if lines.len() > 2 { refuse(SEVERAL) } else { Self::from_values(&values) })
    }

    fn from_values(values: &BTreeMap<Label, &str>) -> Result<Self> {
        let value = |label| values.get(&label).copied().unwrap_or_default();
        if !trim(value(Label::SessionToken)).is_empty() {
            return refuse("they have a session token, so they expire within hours");
        }
        Self::new(value(Label::Id), value(Label::Secret))
    }
}

impl FromStr for Keys {
    type Err = BucketError;

    fn from_str(text: &str) -> Result<Self> {
        let breaks: &[char] = if trim(text).starts_with('{') { &['{', ',', '}'] } else { &['\n', '\r'] };
        let lines: Vec<&str> = text.split(breaks).map(trim).filter(|line| !line.is_empty()).collect();
        Self::from_table(text).or_else(|| Self::from_labels(&lines)).unwrap_or_else(|| match lines[..] {
            [id, secret] => Self::new(id, secret),
            _ => refuse("the file must have two lines"),
        })
    }
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Label {
    Id,
    Secret,
    SessionToken,
}

impl Label {
    /// As providers, rclone and our own kit call them.
    fn of(text: &str) -> Option<Self> {
        // The text may be the secret itself.
        let mut name = Zeroizing::new(trim(text).to_ascii_lowercase());
        name.retain(|letter| !" _-".contains(letter));
        match ["export", "aws", "b2", "s3"]
            .iter()
            .fold(name.as_str(), |name, prefix| name.trim_start_matches(prefix))
        {
            "keyid" | "accesskey" | "accesskeyid" | "applicationkeyid" | "account" => Some(Self::Id),
            "secret" | "secretkey" | "secretaccesskey" | "applicationkey" | "key" => Some(Self::Secret),
            "sessiontoken" => Some(Self::SessionToken),
            _ => None,
        }
    }
}

/// The cells of a line of CSV, with their quotes.
fn cells(line: &str) -> impl Iterator<Item = &str> {
    let mut is_quoted = false;
    line.split(move |letter| {
        is_quoted ^= letter == '"';
        !is_quoted && ",;\t".contains(letter)
    })
}

/// The label and value of a line, without what is left of the kit's blanks.
fn labelled(line: &str) -> Option<(Label, &str)> {
    let (name, value) = line.split_once(['=', ':', '\t'])?;
    let value = trim(value);
    let value = if value.starts_with("___") || value.ends_with("___") {
        trim(value.trim_matches('_'))
    } else {
        value
    };
    Some((Label::of(name)?, value)).filter(|_| !value.is_empty())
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
            "Key id: ID______\nSecret: ___se/cr+et=",
            "User,Access key,Secret key\n\"Lee, Ada\",ID,se/cr+et=",
            "access-key=ID\nsecret-key=se/cr+et=",
            "keyID:\nID\nkeyName:\nphotos\napplicationKey:\nse/cr+et=",
            "\"User Name\";\"Access Key Id\";\"Secret Access Key\"\r\nada;\"ID\";se/cr+et=",
            "[drive]\ntype = drive\n[cloud]\ntype = s3\naccess_key_id = ID\nsecret_access_key = se/cr+et=",
            "[cloud]\ntype = b2\naccount = ID\nkey = se/cr+et=",
            r#"{"AccessKey":{"UserName":"a","AccessKeyId":"ID","SecretAccessKey":"se/cr+et="}}"#,
            r#"{"url":"http://nas","accessKey":"ID","secretKey":"se/cr+et="}"#,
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
            "Key id: ____\nSecret: ____",
            "Key id: A\nSecret: B\nKey id: C\nSecret: D",
            "Access key,Secret key\nA,B\nC,D",
            "aws_access_key_id=ID",
            &format!("[a]\n{profile}[b]\n{profile}"),
            &format!("{profile}aws_session_token=T"),
        ] {
            assert!(text.parse::<Keys>().is_err(), "{text}");
        }
    }
}

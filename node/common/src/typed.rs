//! What people typed, as it travels to the node: paths byte for byte, the phrase without a trace, words of the vocabulary as they are written.

use std::fmt;
use std::path::{Path, PathBuf};

use data_encoding::HEXLOWER_PERMISSIVE;
use safelight_platform::path;
use schemars::JsonSchema;
use serde::{Deserialize, Deserializer, Serialize, Serializer, de};
use zeroize::Zeroizing;

/// A path whose very bytes survive JSON: text when it is UTF-8, `{"hex": ...}` when it is not.
#[derive(Clone, PartialEq, Eq, JsonSchema)]
#[schemars(with = "PathForm")]
pub struct RawPath(PathBuf);

impl RawPath {
    /// The path.
    pub fn as_path(&self) -> &Path {
        &self.0
    }
}

impl From<PathBuf> for RawPath {
    fn from(path: PathBuf) -> Self {
        Self(path)
    }
}

impl fmt::Debug for RawPath {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

#[derive(Serialize, Deserialize, JsonSchema)]
#[serde(untagged)]
enum PathForm {
    Text(String),
    Bytes { hex: String },
}

impl Serialize for RawPath {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let form = match self.0.to_str() {
            Some(text) => PathForm::Text(text.to_owned()),
            None => {
                PathForm::Bytes { hex: HEXLOWER_PERMISSIVE.encode(self.0.as_os_str().as_encoded_bytes()) }
            }
        };
        form.serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for RawPath {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let bytes = match PathForm::deserialize(deserializer)? {
            PathForm::Text(text) => text.into_bytes(),
            PathForm::Bytes { hex } => HEXLOWER_PERMISSIVE
                .decode(hex.as_bytes())
                .map_err(|_| de::Error::custom("a path is no hex"))?,
        };
        if bytes.contains(&0) {
            return Err(de::Error::custom("a path has a NUL byte"));
        }
        if !Path::new(path::from_bytes(&bytes)).is_absolute() {
            return Err(de::Error::custom("a path is not absolute"));
        }
        Ok(Self(path::from_vec(bytes).into()))
    }
}

/// The words of a recovery phrase as they came in: never printed by accident, wiped when dropped.
#[derive(Clone, PartialEq, Eq, JsonSchema)]
#[schemars(with = "String")]
pub struct PhraseText(Zeroizing<String>);

impl PhraseText {
    /// The words in `text`, with one space between them.
    pub fn new(text: &str) -> Self {
        let mut words = Zeroizing::new(String::with_capacity(text.len() + 1));
        for word in text.split_whitespace() {
            if !words.is_empty() {
                words.push(' ');
            }
            words.push_str(word);
        }
        Self(words)
    }

    /// The words, one space between them.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// The words one by one.
    pub fn words(&self) -> impl Iterator<Item = &str> {
        self.0.split(' ').filter(|word| !word.is_empty())
    }
}

impl fmt::Debug for PhraseText {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("PhraseText(not shown)")
    }
}

impl Serialize for PhraseText {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&self.0)
    }
}

impl<'de> Deserialize<'de> for PhraseText {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Ok(Self::new(&Zeroizing::new(String::deserialize(deserializer)?)))
    }
}

/// A volume as a person named it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct VolumeName {
    /// What was typed: the first digits of its id, if it is no path.
    pub text: String,
    /// The same as a path on the node's machine, absolute.
    pub path: RawPath,
}

/// Words of the vocabulary travel as they are written.
pub mod as_text {
    use std::fmt;

    use serde::{Deserialize, Deserializer, Serializer, de};

    /// For serde.
    pub fn serialize<T: fmt::Display, S: Serializer>(value: &T, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(value)
    }

    /// For serde.
    pub fn deserialize<'de, T, D>(deserializer: D) -> Result<T, D::Error>
    where
        T: std::str::FromStr<Err: fmt::Display>,
        D: Deserializer<'de>,
    {
        String::deserialize(deserializer)?.parse().map_err(de::Error::custom)
    }
}

//! The name that an owner gives to a drive where the system cannot tell it from others.

/// A drive's name. Case and spaces do not matter.
#[derive(Debug, Clone)]
pub struct DriveName {
    name: String,
}

impl DriveName {
    /// Longest name, in bytes.
    const MAX: usize = 64;

    /// A drive by its name; `None` when the name is empty, too long, or has control characters.
    pub fn new(name: &str) -> Option<Self> {
        let name = name.split_whitespace().collect::<Vec<_>>().join(" ");
        let fits = !name.is_empty() && name.len() <= Self::MAX && !name.chars().any(char::is_control);
        fits.then_some(Self { name })
    }

    /// The name as it was typed, spaces tidied.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// What two spellings of one name share.
    pub(super) fn key(&self) -> String {
        self.name.to_lowercase().replace(' ', "")
    }
}

impl PartialEq for DriveName {
    fn eq(&self, other: &Self) -> bool {
        self.key() == other.key()
    }
}
impl Eq for DriveName {}

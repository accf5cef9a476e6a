//! What a removal comes to.

use safelight_common::{Notice, Verdict};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::overview::nodes::NodeDoc;

/// `remove`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct RemovalDoc {
    /// The node; its state is `removed` once it is.
    pub removed: NodeDoc,
    /// Nothing was changed: this is what it would mean.
    #[serde(default)]
    pub preview: bool,
    /// Only the recovery phrase removes it.
    #[serde(default)]
    pub needs_phrase: bool,
    /// Records of its own and of others before it that stay, because this node adopts them: its rolls above all.
    pub adopted: u64,
    /// Shards on its volumes, which count no longer.
    pub shards: u64,
    /// Their bytes.
    pub bytes: u64,
    /// What whoever has the machine can still do: sentences.
    pub can: Vec<Notice>,
    /// What it cannot do any more: sentences.
    pub cannot: Vec<Notice>,
    /// Nodes that it had let in, and that stay, by name.
    pub let_in: Vec<String>,
    /// Nodes that it had let in or removed, and that are shut out because people said so: their ids.
    pub had_removed: Vec<String>,
    /// Nodes that it had removed, and that belong to the library again, by name.
    #[serde(default)]
    pub back: Vec<String>,
    /// Nodes that it had declared lost, and that stay so, by name.
    #[serde(default)]
    pub had_lost: Vec<String>,
    /// Rules that it had set, and that stand.
    #[serde(default)]
    pub rules: Vec<SetRuleDoc>,
    /// Rules that it had set, and that end with it because they ask for less than the rule before.
    #[serde(default)]
    pub rules_undone: Vec<SetRuleDoc>,
    /// Rolls of which it had deleted something, and that stands.
    pub deletions: u64,
    /// Rolls of which it had deleted something that is taken back with its removal.
    #[serde(default)]
    pub undeleted: u64,
    /// Studios that are left, this one included.
    pub studios: u64,
    /// Its drive or bucket may have work that the library lacks.
    #[serde(default)]
    pub may_hold_unknown_work: bool,
    /// It is a studio, and another computer that may know of its last changes has not been heard.
    #[serde(default)]
    pub may_miss_changes: bool,
    /// The library's verdict without it.
    pub verdict: Verdict,
    /// The shoots that are not safe without it.
    pub shoots: Vec<FallenShootDoc>,
}

impl RemovalDoc {
    /// What may go with a studio because this computer has not heard of it, and how to keep that.
    pub fn unheard(&self) -> Vec<&'static str> {
        let vaults = "Any vault that it invited without this computer's knowledge is locked out too. Such a \
         vault may have photos that your library lacks. Safelight tells you when one tries to connect.";
        let changes = if self.preview {
            "Some computers are offline, and may have its last changes to folders and the trash. Turn them on \
             first if you can. Otherwise those changes are skipped."
        } else {
            "Some computers are offline, so its last changes to folders and the trash may be missing. Check the \
             trash, and restore its shoots to get its latest edits."
        };
        let told = [(self.removed.role == "studio", vaults), (self.may_miss_changes, changes)];
        told.into_iter().filter_map(|(applies, text)| applies.then_some(text)).collect()
    }

    /// What its owner has to know before erasing it.
    pub fn warning(&self) -> Option<&'static str> {
        self.may_hold_unknown_work.then_some(
            "Do not delete its bucket or erase its drives: they may hold work that your library does not have. Add them on \
             this computer first, unless you have done so.",
        )
    }
}

/// A shoot that is not safe.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct FallenShootDoc {
    /// Its name; null on a vault.
    pub name: Option<String>,
    /// How it stands.
    pub verdict: Verdict,
}

/// A rule that somebody set.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct SetRuleDoc {
    /// The shoot's id; null for the library's rule.
    pub shoot: Option<String>,
    /// The shoot's name, where it is known here.
    pub name: Option<String>,
    /// The rule.
    pub rule: String,
}

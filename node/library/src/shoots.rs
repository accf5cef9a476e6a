//! `shoots`: each with its rolls and its verdict.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use safelight_common::{Failure, Notice, Reporter, Verdict, blocking};
use safelight_core::event::Event;
use safelight_core::manifest::Manifest;
use safelight_core::node::Node;
use safelight_core::place::RollView;
use safelight_engine::Engine;
use safelight_engine::names::{Names, Renamed, normal_name};
use safelight_engine::resolve::NameError;
use safelight_proto::id::{Prefix, RollId, ShootId};
use safelight_proto::journal::{Subject, is_journal};
use safelight_proto::record::Roll;
use safelight_proto::vocabulary::Rule;
use safelight_store::StoreError;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::risk::RiskDoc;
use crate::spelling::{contains_loosely, is_same};

/// Shoots that are offered to somebody who typed a part of a name.
const MAX_CANDIDATES: usize = 10;

/// One shoot, in `status` and `shoots`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct ShootDoc {
    /// Shoot id.
    pub id: String,
    /// Its name; null on a vault.
    pub name: Option<String>,
    /// Files in it.
    pub files: u64,
    /// Bytes of those files.
    pub bytes: u64,
    /// Bytes that its shards take on all volumes.
    pub stored_bytes: u64,
    /// What its rule comes to.
    pub verdict: Verdict,
    /// The rule, clause by clause.
    pub rule: ClausesDoc,
    /// Whether it survives the loss of each site.
    pub sites: Vec<SurvivalDoc>,
    /// Bytes that still have to move until the layout stands.
    pub pending_bytes: u64,
    /// Time until this computer has sent it, by the order on its line; left out while that is not known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub eta_seconds: Option<u64>,
    /// Where the rule counts originals: its files that have none on this computer, and so one copy less.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub files_without_original: Option<u64>,
    /// Why it is not safe, with a counterexample; null when it is.
    pub reason: Option<String>,
    /// The cheapest remedy; null when none is needed.
    pub remedy: Option<Notice>,
    /// All of it can be rebuilt from what answers now.
    #[serde(default)]
    pub readable_now: bool,
    /// It would be safe if nothing of what is silent now came back.
    #[serde(default)]
    pub safe_without_silent: bool,
    /// The chance that any of it is lost within a year, if all stays as it is; null where it cannot be read now.
    #[serde(default)]
    pub risk: Option<RiskDoc>,
}

/// The fields of a [`ShootDoc`] that do not depend on an assessment.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ShootFigures {
    pub id: String,
    pub name: Option<String>,
    pub files: u64,
    pub bytes: u64,
    pub stored_bytes: u64,
    pub pending_bytes: u64,
}

/// The clauses of a rule and whether each holds.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct ClausesDoc {
    /// C.
    pub copies: CopiesDoc,
    /// M.
    pub media: ClauseDoc,
    /// S.
    pub offsite: ClauseDoc,
}

/// The clause on copies.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct CopiesDoc {
    /// It holds.
    pub met: bool,
    /// Any that many volumes may be lost at once.
    pub survives_volumes: u64,
}

/// A clause that holds or not.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct ClauseDoc {
    /// It holds.
    pub met: bool,
}

/// What the loss of one site would mean.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct SurvivalDoc {
    /// The site.
    pub site: String,
    /// Every file comes back without it.
    pub survives: bool,
}

/// A shoot: all that was ingested under one name. Two nodes that met the name apart gave it two ids; it is one shoot.
#[derive(Debug, Clone, Default)]
pub struct ShootView {
    /// Its name, where this node can read it.
    pub name: Option<String>,
    /// Its ids.
    pub ids: BTreeSet<ShootId>,
    /// Its rolls, with the exact bytes of their files as far as this node knows them.
    pub rolls: Vec<Roll>,
    /// The rule that holds for it.
    pub rule: Rule,
    /// Places in the catalogs of its rolls that are not shown: their files are deleted, or another roll shows them.
    pub hidden: BTreeMap<RollId, BTreeSet<u32>>,
    /// Of these the ones whose files are deleted, and that would come back from there.
    pub deleted: BTreeMap<RollId, BTreeSet<u32>>,
    /// Bytes of those files, as far as this node has read the catalogs.
    pub hidden_bytes: u64,
}

/// All shoots with files to show, by name; on a node that cannot read, by id.
pub fn all_shoots(node: &Node, names: &Names) -> Vec<ShootView> {
    shoots_of(node, names, |roll| node.manifest().is_shown(roll))
}

/// All shoots of the rolls that are `wanted`.
pub fn shoots_of(node: &Node, names: &Names, wanted: impl Fn(&Roll) -> bool) -> Vec<ShootView> {
    shoots_among(node, names, node.manifest().rolls().map(|(roll, _)| roll).filter(|roll| wanted(roll)))
}

/// The shoots that these rolls make, which are sorted by id.
pub fn shoots_among<'a>(node: &Node, names: &Names, rolls: impl Iterator<Item = &'a Roll>) -> Vec<ShootView> {
    let manifest = node.manifest();
    let mut by_id: BTreeMap<ShootId, (Option<String>, Vec<Roll>)> = BTreeMap::new();
    for roll in rolls.filter(|roll| !is_journal(roll.shoot)) {
        let slot = by_id.entry(roll.shoot).or_default();
        slot.0 = slot.0.take().or_else(|| names.of(node, roll));
        slot.1.push(Roll { bytes: names.bytes(roll), ..roll.clone() });
    }
    let mut by_name: BTreeMap<(Option<String>, Option<ShootId>), ShootView> = BTreeMap::new();
    for (id, (name, rolls)) in by_id {
        let apart = name.is_none().then_some(id);
        let slot = by_name.entry((name.as_deref().map(normal_name), apart)).or_insert_with(|| ShootView {
            name,
            ids: BTreeSet::new(),
            rolls: Vec::new(),
            rule: Rule::default(),
            hidden: BTreeMap::new(),
            deleted: BTreeMap::new(),
            hidden_bytes: 0,
        });
        slot.ids.insert(id);
        slot.rolls.extend(rolls);
    }
    let (mut shoots, partly): (Vec<ShootView>, _) =
        (by_name.into_values().collect(), manifest.partly_hidden());
    for shoot in &mut shoots {
        shoot.rule = strictest(node, &shoot.ids);
        let places = |of: fn(&Manifest, &Roll) -> BTreeSet<u32>| {
            let places = shoot.rolls.iter().map(|roll| (roll.roll, of(manifest, roll)));
            places.filter(|(_, places)| !places.is_empty()).collect()
        };
        (shoot.hidden, shoot.deleted) = (places(Manifest::hidden), places(Manifest::deleted));
        shoot.hidden_bytes = shoot.hidden.keys().map(|roll| names.hidden_bytes(roll, partly.get(roll))).sum();
    }
    shoots
}

/// The rolls of the shoot of this name, deleted ones too. Costs far less than [`all_shoots`].
pub fn rolls_named<'a>(
    node: &'a Node,
    engine: &'a Engine,
    name: &str,
) -> impl Iterator<Item = &'a Roll> + use<'a> {
    engine.names.rolls(node, name).into_iter()
}

/// The ids of the shoot of this name: several, where nodes met it apart.
pub(crate) fn ids_named(node: &Node, engine: &Engine, name: &str) -> BTreeSet<ShootId> {
    let shown = rolls_named(node, engine, name).filter(|roll| node.manifest().is_shown(roll));
    shown.map(|roll| roll.shoot).collect()
}

/// Of several ids with rules of their own the strictest holds: protection is never lowered by a coincidence of names.
pub(crate) fn strictest(node: &Node, ids: &BTreeSet<ShootId>) -> Rule {
    let rules = ids.iter().map(|id| node.manifest().rule(Some(*id)));
    rules.reduce(Rule::stricter).unwrap_or_default()
}

/// The shoot of this name. A new one may be named as the id of another begins: "2026" is both.
pub fn shoot_named<'a>(shoots: &'a [ShootView], name: &str) -> Option<&'a ShootView> {
    let name = normal_name(name);
    shoots.iter().find(|shoot| shoot.name.as_deref().map(normal_name).as_ref() == Some(&name))
}

/// The shoot that a person means by `text`: its name, or the first digits of its id.
pub fn find_shoot(shoots: &[ShootView], text: &str) -> Result<ShootView, Failure> {
    if let Some(found) = shoot_named(shoots, text) {
        return Ok(found.clone());
    }
    let by_prefix: Vec<&ShootView> = match Prefix::parse(text) {
        Some(prefix) => shoots.iter().filter(|s| s.ids.iter().any(|id| prefix.matches(id))).collect(),
        None => Vec::new(),
    };
    match by_prefix.as_slice() {
        [one] => Ok((*one).clone()),
        [] => {
            let (shoot, alike) = (text.to_owned(), alike(shoots, text));
            let candidates: Vec<String> =
                alike.iter().filter_map(|shoot| shoot.name.clone()).take(MAX_CANDIDATES).collect();
            Err(if alike.is_empty() {
                NameError::NoShoot { shoot }
            } else {
                NameError::WhichShoot { shoot, candidates }
            }
            .into())
        }
        _ => Err(NameError::SeveralShoots { shoot: text.to_owned() }.into()),
    }
}

/// Like [`find_shoot`], for commands that change nothing: a part of the name will do, in any spelling, if it fits one shoot alone.
pub fn guess_shoot(shoots: &[ShootView], text: &str) -> Result<ShootView, Failure> {
    find_shoot(shoots, text).or_else(|failure| match alike(shoots, text)[..] {
        [one] => Ok(one.clone()),
        _ => Err(failure),
    })
}

/// The shoots that are called so but for the spelling; else those with all its words in their names.
fn alike<'a>(shoots: &'a [ShootView], text: &str) -> Vec<&'a ShootView> {
    let named = |fits: &dyn Fn(&str) -> bool| -> Vec<_> {
        shoots.iter().filter(|shoot| shoot.name.as_deref().is_some_and(fits)).collect()
    };
    let same = named(&|name| is_same(name, text.trim()));
    if same.is_empty() {
        named(&|name| text.split_whitespace().all(|word| contains_loosely(name, word)))
    } else {
        same
    }
}

impl ShootView {
    /// Files it names and that are not deleted, by its rolls' records.
    pub fn files(&self) -> u64 {
        let all: u64 = self.rolls.iter().map(|roll| roll.files).sum();
        all.saturating_sub(self.hidden.values().map(|places| places.len() as u64).sum())
    }

    /// Their bytes.
    pub fn bytes(&self) -> u64 {
        let all: u64 = self.rolls.iter().map(|roll| roll.bytes).sum();
        all.saturating_sub(self.hidden_bytes)
    }

    /// Its figures, where `rolls` are its own and all that they refer to.
    pub fn figures(&self, node: &Node, rolls: &[RollView]) -> ShootFigures {
        ShootFigures {
            id: self.ids.first().map(ToString::to_string).unwrap_or_default(),
            name: self.name.clone(),
            files: self.files(),
            bytes: self.bytes(),
            stored_bytes: self.stored_bytes(node) + self.inherited_bytes(node),
            pending_bytes: node.pending(rolls.iter().map(|roll| roll.roll)).values().sum(),
        }
    }

    /// Bytes of shards that are kept for it though their own shoot is gone, as after a rename.
    fn inherited_bytes(&self, node: &Node) -> u64 {
        let manifest = node.manifest();
        let referred: BTreeSet<&RollId> = self.rolls.iter().flat_map(|roll| &roll.references).collect();
        let is_gone = |id: &&RollId| manifest.roll(id).is_some_and(|(roll, _)| manifest.is_trashed(roll));
        referred.into_iter().filter(is_gone).map(|id| node.stored_bytes(id)).sum()
    }

    /// Bytes of shards on all volumes.
    pub fn stored_bytes(&self, node: &Node) -> u64 {
        self.rolls.iter().map(|roll| node.stored_bytes(&roll.roll)).sum()
    }
}

/// The shoot that `text` names.
pub async fn shoot_of(engine: &Arc<Engine>, text: String) -> Result<ShootView, Failure> {
    find_shoot(&list_shoots(engine).await?, &text)
}

/// Asks the core for [`all_shoots`].
pub async fn list_shoots(engine: &Arc<Engine>) -> Result<Vec<ShootView>, Failure> {
    let asked = Arc::clone(engine);
    Ok(engine.core.ask(move |node| all_shoots(node, &asked.names)).await?)
}

/// The shoot of this very name. Costs far less than all of them.
pub async fn shoot_called(engine: &Arc<Engine>, name: &str) -> Result<Option<ShootView>, Failure> {
    let (asked, name) = (Arc::clone(engine), name.to_owned());
    let found = engine.core.ask(move |node| {
        let ids = ids_named(node, &asked, &name);
        let mut rolls = Vec::from_iter(
            ids.iter()
                .flat_map(|id| node.manifest().rolls_of(*id))
                .filter(|roll| node.manifest().is_shown(roll)),
        );
        rolls.sort_by_key(|roll| roll.roll);
        shoot_named(&shoots_among(node, &asked.names, rolls.into_iter()), &name).cloned()
    });
    Ok(found.await?)
}

/// Says which shoot was taken for a name that is not quite its own.
pub fn report_guess(shoot: &ShootView, typed: &str, reporter: &Reporter) {
    if let Some(name) = shoot.name.as_ref().filter(|name| *name != typed) {
        reporter.notice(format!("The shoot is \"{name}\"."));
    }
}

/// A shoot's name, or its short id if the name cannot be decrypted.
pub fn title(shoot: &ShootView) -> String {
    let id = || shoot.ids.first().map_or_else(String::new, |id| id.short());
    shoot.name.clone().unwrap_or_else(|| format!("shoot {}", id()))
}

/// Puts the names that the journal's index has to work, and gives those that are news.
pub(crate) async fn load_names(engine: &Engine) -> Result<Vec<(ShootId, Renamed)>, StoreError> {
    let store = Arc::clone(&engine.store);
    let all = blocking(move || {
        let mut all = Vec::new();
        for history in store.histories(|history| history.subject == Subject::Names, 0)? {
            all.extend(
                store
                    .tree(history.id, u64::MAX)?
                    .into_iter()
                    .filter_map(|(key, item)| Renamed::read(&key, &item)),
            );
        }
        Ok::<_, StoreError>(all)
    });
    let news = engine.names.rename(all.await?);
    if !news.is_empty() {
        engine
            .core
            .tell(Event::Renamed(news.iter().map(|(shoot, new)| (*shoot, new.name.clone())).collect()))
            .await;
    }
    Ok(news)
}

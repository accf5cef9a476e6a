//! `config`: this node's settings.

use std::cmp::Reverse;
use std::sync::Arc;
use std::time::Duration;

use safelight_common::notice::terminal;
use safelight_common::units::understood::{self, Interpretation};
use safelight_common::{
    Exit, Explain, Failure, Notice, Outcome, Pause, Reporter, Step, blocking, wall_millis,
};
use safelight_core::event::Event;
use safelight_engine::Engine;
use safelight_engine::resolve::node_named;
use safelight_engine::rights::studio_only;
use safelight_engine::settings::list::{
    BRAKE, GRACE_NODE, GRACE_SITE, KEEP_LOCAL, Kind, NONE, ON, PAUSE, QUARANTINE, RELEASE, SEND_FIRST_IDS,
    SETTINGS, Setting, WORKING_FOLDER,
};
use safelight_engine::settings::web::WebSettings;
use safelight_engine::settings::{
    DAY_MS, MAX_SPAN, apply, check, inbox, parse_percent, parse_rate, parse_span, web, working_folder,
};
use safelight_engine::workers::drives;
use safelight_engine::workers::housekeeping::publish_node_record;
use safelight_library::checkout::error::WorkingError;
use safelight_library::folders::succession;
use safelight_library::shoots::{guess_shoot, list_shoots, title};
use safelight_library::store::with_store;
use safelight_proto::limit::FIRST_SHOOT_IDS;
use safelight_proto::record::{Body, Grace};
use safelight_store::KEYRING;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::action::Action;
use crate::app::App;
use crate::links::recall;

/// Shows the node's settings, or one of them.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ConfigGet {
    /// One key only.
    pub key: Option<String>,
}

impl Action for ConfigGet {
    type Document = ConfigDoc;
    const MEMBERS_ONLY: bool = false;

    async fn perform(self, app: &Arc<App>, _reporter: &Reporter) -> Result<Outcome<ConfigDoc>, Failure> {
        get(app, self.key.as_deref()).await
    }
}

/// Changes a setting of the node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ConfigSet {
    /// The key.
    pub key: String,
    /// Its new value.
    pub value: String,
}

impl Action for ConfigSet {
    type Document = ConfigDoc;
    const MEMBERS_ONLY: bool = false;

    async fn perform(self, app: &Arc<App>, reporter: &Reporter) -> Result<Outcome<ConfigDoc>, Failure> {
        let gateway = || WebSettings::of(&app.engine.store).gateway;
        let before = gateway();
        let done = set(app, &self.key, &self.value, reporter).await?;
        if let Some(former) = before.filter(|_| gateway() != before) {
            with_store(&app.engine, move |store| recall::record_all(store, former)).await?;
            recall::follow_change(app, reporter).await?;
        }
        explained(&self.key, &self.value).into_iter().for_each(|text| reporter.notice(text));
        Ok(done)
    }
}

/// `config`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct ConfigDoc {
    /// The settings asked for, by key.
    pub settings: Vec<SettingDoc>,
}

/// One setting of a node.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct SettingDoc {
    /// Its key, such as `limit.up`.
    pub key: String,
    /// Its value as it would be typed.
    pub value: String,
    /// A time, size, rate or share in words, such as `6 minutes`; null for other values.
    #[serde(default)]
    pub meaning: Option<String>,
    /// Why the value is probably a mistake.
    #[serde(default)]
    pub warning: Option<String>,
    /// It was never changed.
    pub default: bool,
    /// What it does, in a few words.
    pub about: String,
}

/// Why a setting is not changed.
#[derive(Debug, Clone, PartialEq, thiserror::Error, Serialize, JsonSchema)]
#[serde(tag = "code", rename_all = "kebab-case")]
pub enum SettingError {
    #[error("'{key}' is not a setting. The settings are: {known}")]
    NoSuchSetting { key: String, known: String },
    #[error("{reason}")]
    NotAValue { reason: String },
}

impl Explain for SettingError {
    fn quote(&self) -> Option<Notice> {
        match self {
            Self::NoSuchSetting { known, .. } => Some(terminal(known, "those under Details")),
            _ => None,
        }
    }

    fn next(&self) -> Option<Notice> {
        matches!(self, Self::NoSuchSetting { .. }).then(|| Step::Config.into())
    }

    fn exit(&self) -> Exit {
        Exit::Usage
    }
}

/// All settings, or one.
pub async fn get(app: &App, key: Option<&str>) -> Result<Outcome<ConfigDoc>, Failure> {
    let grace = app.engine.core.ask(|node| node.care_grace()).await?;
    let mut settings = Vec::new();
    for setting in SETTINGS.iter().filter(|setting| key.is_none_or(|key| key == setting.key)) {
        let set = match setting.key {
            GRACE_NODE => Some(written(grace.node)),
            GRACE_SITE => Some(written(grace.site)),
            PAUSE => app.engine.gate.pause().map(Pause::setting),
            key => app.engine.store.setting(key),
        };
        let set = set.filter(|value| value != setting.default);
        let understood = understand(setting, set.as_deref().unwrap_or(setting.default));
        settings.push(SettingDoc {
            meaning: understood.as_ref().map(|understood| understood.meaning.clone()),
            warning: understood.and_then(|understood| understood.warning),
            key: setting.key.to_owned(),
            default: set.is_none(),
            value: set.unwrap_or_else(|| setting.default.to_owned()),
            about: setting.about.to_owned(),
        });
    }
    match key {
        Some(key) if settings.is_empty() => Err(unknown(key)),
        _ => Ok(Outcome::done(ConfigDoc { settings })),
    }
}

/// How a value that was typed for `key` is understood, in a sentence.
pub fn explained(key: &str, value: &str) -> Option<String> {
    let setting = SETTINGS.iter().find(|setting| setting.key == key)?;
    Some(understand(setting, value)?.after(&format!("{value} means")))
}

/// Nothing for values that have no unit to mistake.
fn understand(setting: &Setting, value: &str) -> Option<Interpretation> {
    match setting.kind {
        Kind::Rate => Some(Interpretation::rate(value, parse_rate(value).ok()??)),
        Kind::Inbox if value != NONE => inbox::limit(value).ok()?.map(Interpretation::size),
        Kind::Room => web::room(value).ok().filter(|bytes| *bytes > 0).map(Interpretation::size),
        Kind::Percent => {
            Some(Interpretation { meaning: format!("{} percent", parse_percent(value).ok()?), warning: None })
        }
        Kind::Pause => {
            let pause =
                Pause::parse(value, wall_millis()).ok().filter(|pause| pause.until_ms > wall_millis())?;
            Some(Interpretation { meaning: format!("paused {}", pause.in_words()), warning: None })
        }
        Kind::Span => {
            // A time that is off by default is a long one when it is on.
            let usual = parse_span(setting.default).ok().filter(|usual| !usual.is_zero()).unwrap_or(MAX_SPAN);
            let span = parse_span(value).ok()?;
            let mut read = Interpretation::span(value, span, usual);
            if setting.key == QUARANTINE && span < understood::DAY {
                let more = read.warning.map(|warning| format!(" Note that {warning}")).unwrap_or_default();
                read.warning =
                    Some(format!("after this short time, deleted photos can be erased for good.{more}"));
            }
            Some(read)
        }
        _ => None,
    }
}

/// Changes a setting, durably, and puts it to work.
async fn set(
    app: &Arc<App>,
    key: &str,
    value: &str,
    reporter: &Reporter,
) -> Result<Outcome<ConfigDoc>, Failure> {
    let setting = SETTINGS.iter().find(|setting| setting.key == key).ok_or_else(|| unknown(key))?;
    check(setting.kind, value).map_err(|reason| SettingError::NotAValue { reason })?;
    // An empty text clears hours, too.
    let value = if setting.kind == Kind::Hours && value.trim().is_empty() { NONE } else { value };
    if key == WORKING_FOLDER && value != NONE {
        studio_only(&app.engine, "keep a working folder: it cannot read photos")?;
    }
    if key == KEYRING {
        let store = Arc::clone(&app.engine.store);
        let sealed = value == ON;
        blocking(move || store.settle_as(&store.identity()?.keys(), sealed)).await?;
    }
    if key == KEEP_LOCAL
        && parse_span(value) != Ok(Duration::ZERO)
        && working_folder(&app.engine.store).is_none()
    {
        return Err(WorkingError::NoWorkingFolder.into());
    }
    if key == WORKING_FOLDER {
        succession::choose(&app.library, value).await?.into_iter().for_each(|told| reporter.notice(told));
    } else if key != BRAKE || value != RELEASE {
        let text = match setting.kind {
            Kind::Member if value != NONE => gateway_id(&app.engine, value).await?,
            Kind::Pause => Pause::parse(value, wall_millis()).unwrap_or_default().setting(),
            Kind::Shoot => put_first(&app.engine, value).await?,
            _ => value.to_owned(),
        };
        let store = Arc::clone(&app.engine.store);
        blocking(move || store.set(setting.key, &text)).await?;
        apply(&app.engine).await;
        if matches!(key, GRACE_NODE | GRACE_SITE) && app.engine.has_reading_key() {
            let grace = app.engine.core.ask(|node| node.grace()).await?;
            let millis =
                parse_span(value).map_err(|reason| SettingError::NotAValue { reason })?.as_millis() as u64;
            let grace = match key {
                GRACE_NODE => Grace { node: millis, ..grace },
                _ => Grace { site: millis, ..grace },
            };
            app.engine.core.settle(Event::Say(vec![Body::Grace(grace)])).await?;
        }
    }
    if matches!(setting.kind, Kind::Pause | Kind::Hours | Kind::Shoot) {
        publish_node_record(&app.engine).await?;
    }
    if web::has(key) {
        Arc::clone(&app.web).reload().await;
    }
    if key == inbox::KEY {
        // Each volume's record says it.
        drives::check_drives(&app.engine).await?;
    }
    // Whoever waits for the old span learns of the new one.
    app.notifier.changed.raise();
    app.library.watches.changed.raise();
    if key == BRAKE {
        app.engine.core.settle(Event::ReleaseBrake).await?;
        for (node, _) in app.engine.buckets() {
            node.core.settle(Event::ReleaseBrake).await?;
        }
    }
    get(app, Some(key)).await
}

/// Writes down the ids of the shoot that goes first, and returns its name.
async fn put_first(engine: &Arc<Engine>, text: &str) -> Result<String, Failure> {
    let (mut name, mut ids) = (NONE.to_owned(), Vec::new());
    if text != NONE {
        studio_only(engine, "choose the shoot that goes first")?;
        let mut shoot = guess_shoot(&list_shoots(engine).await?, text)?;
        // Each ingest has an id. Those that find no room in the record are small edits.
        shoot.rolls.sort_by_key(|roll| Reverse(roll.data_bytes));
        let largest = shoot.rolls.iter().filter_map(|roll| shoot.ids.take(&roll.shoot));
        ids.extend(largest.take(FIRST_SHOOT_IDS).map(|id| id.to_string()));
        name = title(&shoot);
    }
    with_store(engine, move |store| store.keep_document(SEND_FIRST_IDS, &ids)).await?;

    Ok(name)
}

/// The id of the computer that was named as this studio's gateway.
async fn gateway_id(engine: &Arc<Engine>, name: &str) -> Result<String, Failure> {
    studio_only(engine, "send photos to clients")?;
    let node = node_named(engine, name).await?;
    if node == engine.me {
        let reason = format!("'{name}' is this computer; name another one, which has a public address");
        return Err(SettingError::NotAValue { reason }.into());
    }
    Ok(node.to_string())
}

/// A span as it would be typed.
fn written(millis: u64) -> String {
    match millis {
        days if days > DAY_MS && days % DAY_MS == 0 => format!("{}d", days / DAY_MS),
        hours if hours > 0 && hours % 3_600_000 == 0 => format!("{}h", hours / 3_600_000),
        _ => humantime::format_duration(Duration::from_millis(millis)).to_string(),
    }
}

fn unknown(key: &str) -> Failure {
    let known: Vec<&str> = SETTINGS.iter().map(|setting| setting.key).collect();
    Failure::from(SettingError::NoSuchSetting { key: key.to_owned(), known: known.join(", ") })
}

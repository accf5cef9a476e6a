//! The node's settings: kept in its store, at work at once.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use safelight_core::event::Event;
use safelight_core::settings::Settings as Care;
use safelight_proto::record::{Body, Grace};

use crate::blobs::arg::parse_size;
use crate::blobs::blocking;
use crate::commands::config::{ConfigDoc, SettingDoc, SettingError};
use crate::commands::failure::Failure;
use crate::commands::outcome::Outcome;
use crate::commands::rights::studio_only;
use crate::commands::who::node_named;
use crate::commands::working::WorkingError;
use crate::hours::{Hours, NotHours};
use crate::net::Endpoint;
use crate::notify::pace::Pace;
use crate::shell::Shell;
use crate::store::{KEYRING, Store};
use crate::units::understood::{self, Understood};
use crate::web::network;
use crate::workers::drives;
use crate::working::{fill, staging};

pub mod inbox;
mod list;
pub mod web;

use list::{
    ANNOUNCE, BRAKE, GRACE_NODE, GRACE_SITE, HOURS, KEEP_LOCAL, Kind, OFF, ON, PHRASE_PERIOD,
    PHRASE_PERIOD_DEFAULT, QUARANTINE, RELEASE, SETTINGS, Setting, VOLUME_AGE, VOLUME_AGE_DEFAULT, YIELD,
};
pub use list::{NONE, WORKING_FOLDER};

/// Milliseconds of a day.
const DAY: u64 = 86_400_000;

/// The longest span that may be set: a hundred years.
const SPAN_MOST: Duration = Duration::from_secs(100 * 365 * 24 * 3600);

/// The settings there are, for the help of `config`.
pub fn help() -> String {
    let width = SETTINGS.iter().map(|setting| setting.key.len()).max().unwrap_or_default();
    let line = |setting: &Setting| {
        format!("  {:width$}  {} [default: {}]\n", setting.key, setting.about, setting.default)
    };
    format!("Settings:\n{}", SETTINGS.iter().map(line).collect::<String>())
}

/// All settings, or one.
pub async fn get(shell: &Shell, key: Option<&str>) -> Result<Outcome<ConfigDoc>, Failure> {
    let grace = shell.core.ask(|node| node.care_grace()).await?;
    let mut settings = Vec::new();
    for setting in SETTINGS.iter().filter(|setting| key.is_none_or(|key| key == setting.key)) {
        let set = match setting.key {
            GRACE_NODE => Some(written(grace.node)),
            GRACE_SITE => Some(written(grace.site)),
            key => shell.store.setting(key),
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
fn understand(setting: &Setting, value: &str) -> Option<Understood> {
    match setting.kind {
        Kind::Rate => Some(Understood::rate(value, rate(value).ok()??)),
        Kind::Inbox if value != NONE => inbox::limit(value).ok()?.map(Understood::size),
        Kind::Percent => {
            Some(Understood { meaning: format!("{} percent", percent(value).ok()?), warning: None })
        }
        Kind::Span => {
            // A time that is off by default is a long one when it is on.
            let usual = span(setting.default).ok().filter(|usual| !usual.is_zero()).unwrap_or(SPAN_MOST);
            let span = span(value).ok()?;
            let mut read = Understood::span(value, span, usual);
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
pub async fn set(shell: &Arc<Shell>, key: &str, value: &str) -> Result<Outcome<ConfigDoc>, Failure> {
    let setting = SETTINGS.iter().find(|setting| setting.key == key).ok_or_else(|| unknown(key))?;
    check(setting.kind, value).map_err(|reason| SettingError::NotAValue { reason })?;
    // An empty text clears hours, too.
    let value = if setting.kind == Kind::Hours && value.trim().is_empty() { NONE } else { value };
    if key == WORKING_FOLDER && value != NONE {
        studio_only(shell, "keep a working folder: it cannot read photos")?;
        let folder = PathBuf::from(value);
        blocking(move || staging::mark(&folder)).await.map_err(fill::unwritable)?;
    }
    if key == KEYRING {
        let (store, sealed) = (Arc::clone(&shell.store), value == ON);
        blocking(move || store.settle_as(&store.identity()?.keys(), sealed)).await?;
    }
    if key == KEEP_LOCAL && span(value) != Ok(Duration::ZERO) && working_folder(&shell.store).is_none() {
        return Err(WorkingError::NoWorkingFolder.into());
    }
    if key != BRAKE || value != RELEASE {
        let text = if key == web::GATEWAY && value != NONE {
            gateway_id(shell, value).await?
        } else {
            value.to_owned()
        };
        let store = Arc::clone(&shell.store);
        blocking(move || store.set(setting.key, &text)).await?;
        apply(shell).await;
        if matches!(key, GRACE_NODE | GRACE_SITE) && shell.reading_key.is_some() {
            let grace = shell.core.ask(|node| node.grace()).await?;
            let millis = span(value).map_err(|reason| SettingError::NotAValue { reason })?.as_millis() as u64;
            let grace = match key {
                GRACE_NODE => Grace { node: millis, ..grace },
                _ => Grace { site: millis, ..grace },
            };
            shell.core.settle(Event::Say(vec![Body::Grace(grace)])).await?;
        }
    }
    if web::has(key) {
        network::apply(shell).await;
    }
    if key == inbox::KEY {
        // Each volume's record says it.
        drives::round(shell, drives::trust_declared()).await?;
    }
    // Whoever waits for the old span learns of the new one.
    shell.desk.bell.notify_one();
    shell.watches.bell.notify_one();
    if key == BRAKE {
        shell.core.settle(Event::ReleaseBrake).await?;
    }
    get(shell, Some(key)).await
}

/// The id of the computer that was named as this studio's gateway.
async fn gateway_id(shell: &Arc<Shell>, name: &str) -> Result<String, Failure> {
    studio_only(shell, "send photos to clients")?;
    let node = node_named(shell, name).await?;
    if node == shell.me {
        let reason = format!("'{name}' is this computer; name another one, which has a public address");
        return Err(SettingError::NotAValue { reason }.into());
    }
    Ok(node.to_string())
}

/// Says how long silent nodes are waited for, where no studio has said it yet: all nodes judge by it.
pub async fn tell_grace(shell: &Shell) -> Result<(), Failure> {
    if shell.reading_key.is_none() {
        return Ok(());
    }
    let (said, own) = shell.core.ask(|node| (node.manifest().grace(), node.grace())).await?;
    match said {
        Some(_) => Ok(()),
        None => {
            shell.core.tell(Event::Say(vec![Body::Grace(own)])).await;
            Ok(())
        }
    }
}

/// A span as it would be typed.
fn written(millis: u64) -> String {
    match millis {
        days if days > DAY && days % DAY == 0 => format!("{}d", days / DAY),
        hours if hours > 0 && hours % 3_600_000 == 0 => format!("{}h", hours / 3_600_000),
        _ => humantime::format_duration(Duration::from_millis(millis)).to_string(),
    }
}

/// Puts all settings to work.
pub async fn apply(shell: &Shell) {
    let set = |key| shell.store.setting(key);
    let rate_of = |key| set(key).and_then(|value| rate(&value).ok()).flatten();
    shell.pace.down.set(rate_of("limit.down"));
    shell.pace.up.set(rate_of("limit.up"));
    shell.pace.lines.set_yields(set(YIELD).as_deref() != Some(OFF));
    let hours_set = set(HOURS).and_then(|value| hours(&value).ok()).flatten();
    let within_hours = shell.gate.set(hours_set);
    let span_of = |key, default| {
        set(key).and_then(|value| span(&value).ok()).map_or(default, |span| span.as_millis() as u64)
    };
    shell.net.announce(announced(&shell.store));
    let default = Care::default();
    let brake = set(BRAKE).and_then(|value| percent(&value).ok());
    let care = Care {
        grace_node: span_of(GRACE_NODE, default.grace_node),
        grace_site: span_of(GRACE_SITE, default.grace_site),
        own_grace: set(GRACE_NODE).is_some() || set(GRACE_SITE).is_some(),
        scrub_period: span_of("scrub.period", default.scrub_period),
        audit_period: span_of("audit.period", default.audit_period),
        drill_period: span_of("drill.period", default.drill_period),
        quarantine: span_of(QUARANTINE, default.quarantine),
        brake_percent: brake.unwrap_or(default.brake_percent),
        within_hours,
        longest_gap: default.longest_gap,
    };
    shell.scrubs.set_period(Duration::from_millis(care.scrub_period));
    // Nothing of it is to be written down, so it waits for no disk.
    shell.core.tell(Event::Configure(care)).await;
}

pub fn working_folder(store: &Store) -> Option<PathBuf> {
    store.setting(WORKING_FOLDER).filter(|folder| folder != NONE).map(PathBuf::from)
}

/// How recent the shoots are that are fetched into the working folder; zero for none.
pub fn keep_local(store: &Store) -> Duration {
    working_folder(store)
        .and(store.setting(KEEP_LOCAL))
        .and_then(|value| span(&value).ok())
        .unwrap_or_default()
}

/// How old a drive may become before it is to be replaced.
pub fn volume_age(store: &Store) -> Duration {
    let set = store.setting(VOLUME_AGE).and_then(|value| span(&value).ok());
    set.or_else(|| span(VOLUME_AGE_DEFAULT).ok()).unwrap_or(SPAN_MOST)
}

/// How often people are asked for the recovery phrase; zero for never.
pub fn phrase_period(store: &Store) -> Duration {
    let set = store.setting(PHRASE_PERIOD).and_then(|value| span(&value).ok());
    set.or_else(|| span(PHRASE_PERIOD_DEFAULT).ok()).unwrap_or(SPAN_MOST)
}

/// When people are told of things, and how often.
pub fn pace(store: &Store) -> Pace {
    let set = |key: &str| {
        let default =
            SETTINGS.iter().find(|setting| setting.key == key).map_or("24h", |setting| setting.default);
        let value = store.setting(key).and_then(|value| span(&value).ok()).or_else(|| span(default).ok());
        value.map_or(DAY, |span| (span.as_millis() as u64).max(1))
    };
    Pace { at_risk: set("notify.at-risk"), silent: set("notify.silent"), repeat: set("notify.repeat") }
}

fn check(kind: Kind, value: &str) -> Result<(), String> {
    match kind {
        Kind::Inbox => inbox::limit(value).map(drop),
        Kind::Hours => hours(value).map(drop),
        Kind::Rate => rate(value).map(drop),
        Kind::Span => span(value).map(drop),
        Kind::Endpoints => endpoints(value).map(drop),
        Kind::Endpoint => value.parse::<Endpoint>().map(drop),
        Kind::Socket if value == NONE || value.parse::<SocketAddr>().is_ok() => Ok(()),
        Kind::Socket => {
            Err(format!("'{value}' is no address to listen on; write one such as 0.0.0.0:3212, or none"))
        }
        Kind::Acme => web::directory(value).map(drop),
        Kind::Member => Ok(()),
        Kind::Folder | Kind::File if value == NONE || value.starts_with('/') => Ok(()),
        Kind::File => {
            Err(format!("'{value}' is no whole path; write one such as /etc/ssl/photos.pem, or none"))
        }
        Kind::Folder => Err(format!("'{value}' is no whole path; write one such as /photos/work, or none")),
        Kind::Switch if matches!(value, ON | OFF) => Ok(()),
        Kind::Switch => Err(format!("'{value}' is neither {ON} nor {OFF}")),
        Kind::Percent if value == RELEASE => Ok(()),
        Kind::Percent => percent(value).map(drop),
    }
}

fn unknown(key: &str) -> Failure {
    let known: Vec<&str> = SETTINGS.iter().map(|setting| setting.key).collect();
    Failure::from(SettingError::NoSuchSetting { key: key.to_owned(), known: known.join(", ") })
}

/// A rate in bytes a second; nothing for no limit.
fn rate(value: &str) -> Result<Option<u64>, String> {
    match value {
        NONE => Ok(None),
        size => match parse_size(size.trim_end_matches("/s")) {
            Ok(0) | Err(_) => Err(format!("'{value}' is no rate; write bytes a second such as 5MB, or none")),
            Ok(bytes) => Ok(Some(bytes)),
        },
    }
}

/// Hours of the day; nothing for all of it.
fn hours(value: &str) -> Result<Option<Hours>, String> {
    match value.trim() {
        NONE | "" => Ok(None),
        hours => hours.parse().map(Some).map_err(|error: NotHours| error.to_string()),
    }
}

/// Where else this computer is found, as its owner says.
pub fn announced(store: &Store) -> Vec<Endpoint> {
    store.setting(ANNOUNCE).and_then(|value| endpoints(&value).ok()).unwrap_or_default()
}

/// Most addresses that are announced beside those of the machine.
const MOST_ENDPOINTS: usize = 4;

/// Addresses as others write them; none for [`NONE`].
fn endpoints(value: &str) -> Result<Vec<Endpoint>, String> {
    let typed = value.split(',').map(str::trim).filter(|part| !part.is_empty() && *part != NONE);
    let endpoints: Vec<Endpoint> = typed.map(str::parse).collect::<Result<_, _>>()?;
    match endpoints.len() > MOST_ENDPOINTS {
        true => Err(format!("no more than {MOST_ENDPOINTS} addresses can be announced")),
        false => Ok(endpoints),
    }
}

/// A span of time.
fn span(value: &str) -> Result<Duration, String> {
    match humantime::parse_duration(value) {
        Ok(span) if span <= SPAN_MOST => Ok(span),
        _ => Err(format!("'{value}' is no span of time; write one such as 30d, 24h or 90s")),
    }
}

/// A share of a whole, in percent.
fn percent(value: &str) -> Result<u8, String> {
    match value.strip_suffix('%').unwrap_or(value).parse() {
        Ok(percent) if percent <= 100 => Ok(percent),
        _ => Err(format!("'{value}' is no share; write 0% to 100%")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shares() {
        assert_eq!(percent("5%"), Ok(5));
        assert_eq!(percent("0"), Ok(0));
        assert!(percent("101%").is_err() && percent("-1%").is_err() && percent("some").is_err());
        assert_eq!(check(Kind::Percent, RELEASE), Ok(()));
        assert!(check(Kind::Span, RELEASE).is_err());
    }

    #[test]
    fn rates() {
        assert_eq!(rate("none"), Ok(None));
        assert_eq!(rate("5MB"), Ok(Some(5_000_000)));
        assert_eq!(rate("5MB/s"), Ok(Some(5_000_000)));
        assert!(rate("0").is_err() && rate("fast").is_err());
    }

    #[test]
    fn hours_of_the_day() {
        assert_eq!(hours("none"), Ok(None));
        assert_eq!(hours(" "), Ok(None));
        assert_eq!(
            hours("22:00-07:00").map(|hours| hours.map(|h| h.to_string())),
            Ok(Some("22:00-07:00".into()))
        );
        assert!(check(Kind::Hours, "at night").is_err_and(|error| error.contains("22:00-07:00")));
    }

    #[test]
    fn addresses_to_announce() {
        assert_eq!(endpoints("none"), Ok(vec![]));
        assert_eq!(endpoints("studio.example.org, 192.0.2.7:99").map(|all| all.len()), Ok(2));
        assert!(endpoints("http://studio").is_err() && endpoints("a,b,c,d,e").is_err());
    }

    #[test]
    fn spans() {
        assert_eq!(span("30d"), Ok(Duration::from_secs(30 * 24 * 3600)));
        assert_eq!(span("1s"), Ok(Duration::from_secs(1)));
        assert!(span("soon").is_err() && span("900000y").is_err());
    }

    #[test]
    fn defaults_are_what_the_core_takes() {
        for setting in SETTINGS {
            assert_eq!(check(setting.kind, setting.default), Ok(()), "{}", setting.key);
        }
        let of = |key: &str| SETTINGS.iter().find(|setting| setting.key == key).expect("there").default;
        let millis = |key| span(of(key)).expect("a span").as_millis() as u64;
        assert_eq!(millis("grace.node"), Care::default().grace_node);
        assert_eq!(millis("grace.site"), Care::default().grace_site);
        assert_eq!(millis("scrub.period"), Care::default().scrub_period);
        assert_eq!(millis("audit.period"), Care::default().audit_period);
        assert_eq!(millis("drill.period"), Care::default().drill_period);
        assert_eq!(millis("quarantine"), Care::default().quarantine);
        assert_eq!(percent(of(BRAKE)), Ok(Care::default().brake_percent));
    }
}

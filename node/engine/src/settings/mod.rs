//! The node's settings: reads, validates and applies them. The `config` command changes them.

pub mod inbox;
pub mod list;
pub mod web;

use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use safelight_common::{Failure, Hours, NotHours, Pause, wall_millis};
use safelight_core::event::Event;
use safelight_core::settings::Settings as Care;
use safelight_drive::arg::parse_size;
use safelight_net::Endpoint;
use safelight_proto::id::ShootId;
use safelight_proto::record::Body;
use safelight_store::Store;

use self::list::{
    ANNOUNCE, BRAKE, GRACE_NODE, GRACE_SITE, HOURS, KEEP_LOCAL, Kind, NONE, OFF, ON, PHRASE_PERIOD,
    PHRASE_PERIOD_DEFAULT, QUARANTINE, RELEASE, SETTINGS, Setting, VOLUME_AGE, VOLUME_AGE_DEFAULT,
    WORKING_FOLDER, YIELD,
};
use crate::context::Engine;

/// Milliseconds of a day.
pub const DAY_MS: u64 = 86_400_000;

/// In place of a quarantine that cannot be read, which may have been longer than the default.
const UNKNOWN_QUARANTINE_MS: u64 = 365 * DAY_MS;

/// The longest span that may be set: a hundred years.
pub const MAX_SPAN: Duration = Duration::from_secs(100 * 365 * 24 * 3600);

/// The settings there are, for the help of `config`.
pub fn help() -> String {
    let width = SETTINGS.iter().map(|setting| setting.key.len()).max().unwrap_or_default();
    let line = |setting: &Setting| {
        format!("  {:width$}  {} [default: {}]\n", setting.key, setting.about, setting.default)
    };
    format!("Settings:\n{}", SETTINGS.iter().map(line).collect::<String>())
}

/// Says how long silent nodes are waited for, where no studio has said it yet: all nodes judge by it.
pub(crate) async fn tell_grace(engine: &Engine) -> Result<(), Failure> {
    if !engine.has_reading_key() {
        return Ok(());
    }
    let (said, own) = engine.core.ask(|node| (node.manifest().grace(), node.grace())).await?;
    if said.is_none() {
        engine.core.tell(Event::Say(vec![Body::Grace(own)])).await;
    }
    Ok(())
}

/// Puts all settings to work. Those of a computer hold for the buckets that it tends, too.
pub async fn apply(engine: &Engine) {
    apply_to(engine).await;
    for (node, _) in engine.buckets() {
        apply_to(&node).await;
    }
}

/// Has the store note the settings whose values make no sense.
pub fn check_stored(store: &Store) {
    for setting in SETTINGS {
        store.parsed(setting.key, |value| check(setting.kind, value).ok());
    }
}

async fn apply_to(engine: &Engine) {
    let store = &engine.computer().store;
    check_stored(store);
    let set = |key| store.setting(key);
    let rate_of = |key| set(key).and_then(|value| parse_rate(&value).ok()).flatten();
    engine.pace.down.set(rate_of("limit.down"));
    if engine.pace.up.set(rate_of("limit.up")) {
        engine.pace.uplink.measure_anew();
    }
    engine.pace.lines.set_yields(set(YIELD).as_deref() != Some(OFF));
    let hours_set = set(HOURS).and_then(|value| hours(&value).ok()).flatten();
    let pause = set(list::PAUSE).and_then(|value| Pause::parse(&value, 0).ok()).unwrap_or_default();
    let within_hours = engine.gate.set(hours_set, pause);
    let span_of = |key, default| {
        set(key).and_then(|value| parse_span(&value).ok()).map_or(default, |span| span.as_millis() as u64)
    };
    engine.net.announce(announced(&engine.store));
    let default = Care::default();
    let brake = set(BRAKE).and_then(|value| parse_percent(&value).ok());
    let quarantine = if store.is_unreadable(QUARANTINE) { UNKNOWN_QUARANTINE_MS } else { default.quarantine };
    let care = Care {
        grace_node: span_of(GRACE_NODE, default.grace_node),
        grace_site: span_of(GRACE_SITE, default.grace_site),
        own_grace: set(GRACE_NODE).is_some() || set(GRACE_SITE).is_some(),
        scrub_period: span_of("scrub.period", default.scrub_period),
        audit_period: span_of("audit.period", default.audit_period),
        drill_period: span_of("drill.period", default.drill_period),
        quarantine: span_of(QUARANTINE, quarantine),
        brake_percent: brake.unwrap_or(default.brake_percent),
        within_hours,
        longest_gap: default.longest_gap,
    };
    engine.scrubs.set_period(Duration::from_millis(care.scrub_period));
    // Nothing of it is to be written down, so it waits for no disk.
    engine.core.tell(Event::Configure(care)).await;
}

/// The ids of the shoot that the owner has put first.
pub(crate) fn first_shoot(store: &Store) -> Vec<ShootId> {
    store.document::<Vec<String>>(list::SEND_FIRST_IDS).iter().filter_map(|id| id.parse().ok()).collect()
}

pub fn working_folder(store: &Store) -> Option<PathBuf> {
    store.setting(WORKING_FOLDER).filter(|folder| folder != NONE).map(PathBuf::from)
}

/// Maximum age of the shoots that are fetched into the working folder; zero for none.
pub fn keep_local(store: &Store) -> Duration {
    let set = working_folder(store).and(store.setting(KEEP_LOCAL));
    set.and_then(|value| parse_span(&value).ok()).unwrap_or_default()
}

/// How long edits are gathered at most.
pub fn gather(store: &Store) -> Duration {
    span_or(store, list::GATHER, list::GATHER_DEFAULT)
}

fn span_or(store: &Store, key: &str, default: &str) -> Duration {
    let set = store.setting(key).and_then(|value| parse_span(&value).ok());
    set.or_else(|| parse_span(default).ok()).unwrap_or(MAX_SPAN)
}

/// Age at which a drive should be replaced.
pub fn volume_age(store: &Store) -> Duration {
    span_or(store, VOLUME_AGE, VOLUME_AGE_DEFAULT)
}

/// How often people are asked for the recovery phrase; zero for never.
pub(crate) fn phrase_period(store: &Store) -> Duration {
    span_or(store, PHRASE_PERIOD, PHRASE_PERIOD_DEFAULT)
}

pub fn check(kind: Kind, value: &str) -> Result<(), String> {
    match kind {
        Kind::Inbox => inbox::limit(value).map(drop),
        Kind::Hours => hours(value).map(drop),
        Kind::Rate => parse_rate(value).map(drop),
        Kind::Span => parse_span(value).map(drop),
        Kind::Endpoints => endpoints(value).map(drop),
        Kind::Endpoint => value.parse::<Endpoint>().map(drop),
        Kind::Socket if value == NONE || value.parse::<SocketAddr>().is_ok() => Ok(()),
        Kind::Socket => {
            Err(format!("'{value}' is not an address to listen on. Write one such as 0.0.0.0:3212, or none"))
        }
        Kind::Acme => web::directory(value).map(drop),
        Kind::Member | Kind::Shoot => Ok(()),
        Kind::Pause => Pause::parse(value, wall_millis()).map(drop),
        Kind::Room => web::room(value).map(drop),
        Kind::Proxy if value == NONE => Ok(()),
        Kind::Proxy => value.parse::<web::Proxy>().map(drop),
        Kind::Folder | Kind::File if value == NONE || std::path::Path::new(value).is_absolute() => Ok(()),
        Kind::File => {
            Err(format!("'{value}' is not a full path. Write one such as /etc/ssl/photos.pem, or none"))
        }
        Kind::Folder => Err(format!("'{value}' is not a full path. Write one such as /photos/work, or none")),
        Kind::Switch if matches!(value, ON | OFF) => Ok(()),
        Kind::Switch => Err(format!("'{value}' is neither {ON} nor {OFF}")),
        Kind::Percent if value == RELEASE => Ok(()),
        Kind::Percent => parse_percent(value).map(drop),
    }
}

/// A rate in bytes a second; nothing for no limit.
pub fn parse_rate(value: &str) -> Result<Option<u64>, String> {
    match value {
        NONE => Ok(None),
        size => match parse_size(size.trim_end_matches("/s")) {
            Ok(0) | Err(_) => {
                Err(format!("'{value}' is not a speed. Write bytes a second, such as 5MB, or none"))
            }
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

/// Additional addresses of this computer, set by its owner.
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
pub fn parse_span(value: &str) -> Result<Duration, String> {
    match humantime::parse_duration(value) {
        Ok(span) if span <= MAX_SPAN => Ok(span),
        _ => Err(format!("'{value}' is not a length of time. Write one such as 30d, 24h or 90s")),
    }
}

/// A share of a whole, in percent.
pub fn parse_percent(value: &str) -> Result<u8, String> {
    match value.strip_suffix('%').unwrap_or(value).parse() {
        Ok(parse_percent) if parse_percent <= 100 => Ok(parse_percent),
        _ => Err(format!("'{value}' is not a percentage. Write 0% to 100%")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shares() {
        assert_eq!(parse_percent("5%"), Ok(5));
        assert_eq!(parse_percent("0"), Ok(0));
        assert!(
            parse_percent("101%").is_err() && parse_percent("-1%").is_err() && parse_percent("some").is_err()
        );
        assert_eq!(check(Kind::Percent, RELEASE), Ok(()));
        assert!(check(Kind::Span, RELEASE).is_err());
    }

    #[test]
    fn rates() {
        assert_eq!(parse_rate("none"), Ok(None));
        assert_eq!(parse_rate("5MB"), Ok(Some(5_000_000)));
        assert_eq!(parse_rate("5MB/s"), Ok(Some(5_000_000)));
        assert!(parse_rate("0").is_err() && parse_rate("fast").is_err());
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
        assert_eq!(parse_span("30d"), Ok(Duration::from_secs(30 * 24 * 3600)));
        assert_eq!(parse_span("1s"), Ok(Duration::from_secs(1)));
        assert!(parse_span("soon").is_err() && parse_span("900000y").is_err());
    }

    #[test]
    fn defaults_are_what_the_core_takes() {
        for setting in SETTINGS {
            assert_eq!(check(setting.kind, setting.default), Ok(()), "{}", setting.key);
        }
        let of = |key: &str| SETTINGS.iter().find(|setting| setting.key == key).expect("there").default;
        let millis = |key| parse_span(of(key)).expect("a span").as_millis() as u64;
        assert_eq!(millis("grace.node"), Care::default().grace_node);
        assert_eq!(millis("grace.site"), Care::default().grace_site);
        assert_eq!(millis("scrub.period"), Care::default().scrub_period);
        assert_eq!(millis("audit.period"), Care::default().audit_period);
        assert_eq!(millis("drill.period"), Care::default().drill_period);
        assert_eq!(millis("quarantine"), Care::default().quarantine);
        assert_eq!(parse_percent(of(BRAKE)), Ok(Care::default().brake_percent));
    }
}

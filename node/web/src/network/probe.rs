//! Opens a link as its client will: over the public address, trusting what browsers trust. It downloads nothing.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use axum::http::header::{CONTENT_TYPE, COOKIE, LOCATION};
use parking_lot::Mutex;
use reqwest::{RequestBuilder, Response, StatusCode, Url};
use safelight_commands::alerts::send::web::{client, explain};
use safelight_commands::serving::deliveries::Link;
use safelight_commands::serving::facts;
use safelight_common::notice::public;
use safelight_common::{Notice, blocking, notice};

use super::addresses::url_of;
use super::{Network, certificate};
use crate::pass;

const PROBE_TIME: Duration = Duration::from_secs(15);
/// Pauses until a link is tried again after a failure, which double; and after a success.
const FIRST_PAUSE: Duration = Duration::from_secs(5);
const LAST_PAUSE: Duration = Duration::from_secs(600);
const SUCCESS_PAUSE: Duration = Duration::from_secs(6 * 3600);

/// The last try of each link, by its id.
#[derive(Default)]
pub struct Probes(Mutex<BTreeMap<String, Probe>>);

#[derive(Clone)]
struct Probe {
    /// It holds for this address, and for whoever served the link then.
    of: (String, bool),
    result: Result<(), Notice>,
    at: Instant,
    pause: Duration,
}

impl Probes {
    /// Nothing if the link was not tried as it is now.
    pub fn result(&self, link: &Link, url: &str) -> Option<Result<(), Notice>> {
        self.last(link, url).map(|probe| probe.result)
    }

    fn last(&self, link: &Link, url: &str) -> Option<Probe> {
        self.0.lock().get(&link.id).filter(|probe| probe.of.0 == url && probe.of.1 == link.is_left).cloned()
    }
}

/// Tries those of the working `links` that are due, and forgets all others.
pub async fn try_again(network: &Network, links: &[Link]) {
    let begun = Instant::now();
    network
        .probes
        .0
        .lock()
        .retain(|id, probe| probe.at.elapsed() < LAST_PAUSE || links.iter().any(|link| link.id == *id));
    for link in links {
        let last = network.probes.last(link, &url_of(network, link).0);
        // A new link does not wait behind many old ones that time out.
        if last.is_none_or(|last| last.at.elapsed() >= last.pause) && begun.elapsed() < PROBE_TIME {
            try_link(network, link).await;
        }
    }
}

/// A link without TLS is not tried: its secret would travel in plain, and no browser opens it without a warning.
pub async fn try_link(network: &Network, link: &Link) {
    let (url, _) = url_of(network, link);
    if !url.starts_with("https:") {
        return;
    }
    let opened = tokio::time::timeout(PROBE_TIME, open(network, link, &url)).await;
    let result = opened.unwrap_or_else(|_| Err("no answer came in time".into()));
    let pause = match (&result, network.probes.last(link, &url)) {
        (Ok(()), _) => SUCCESS_PAUSE,
        (_, Some(Probe { result: Err(_), pause, .. })) => (pause * 2).min(LAST_PAUSE),
        _ => FIRST_PAUSE,
    };
    let probe = Probe { of: (url, link.is_left), result, at: Instant::now(), pause };
    network.probes.0.lock().insert(link.id.clone(), probe);
}

async fn open(network: &Network, link: &Link, url: &str) -> Result<(), Notice> {
    // An owner who runs an authority has clients who trust it.
    let own = facts::web_settings(&network.engine).acme_trust;
    let own = blocking(move || certificate::read(own)).await.map_err(|reason| Notice::of_error(&*reason))?;
    let browser = client(Some(&own))?;
    let mut page: Url =
        url.split('#').next().unwrap_or_default().parse().map_err(|_| "it is not a valid address")?;
    let mut door = send(browser.get(page.clone())).await?;
    if let Some(behind) = door.headers().get(LOCATION).and_then(|to| page.join(to.to_str().ok()?).ok()) {
        page = Some(behind)
            .filter(|behind| behind.scheme() == "https")
            .ok_or("it redirects to an unencrypted address")?;
        door = send(browser.get(page.clone())).await?;
    }
    drop(door);
    let form = format!("link={}", link.secret);
    send(browser.post(page.clone()).header(CONTENT_TYPE, "application/x-www-form-urlencoded").body(form))
        .await?;
    // The password is not known here. The cookie that it would give is.
    let cookies = pass::cookies(link, 0).join("; ");
    page.set_query(None);
    let entered = send(browser.get(format!("{page}/in")).header(COOKIE, &cookies)).await?;
    if entered.headers().get(LOCATION).is_none_or(|to| !to.as_bytes().ends_with(link.secret.as_bytes())) {
        return Err("a different server answers there".into());
    }
    send(browser.get(page).header(COOKIE, cookies)).await.map(drop)
}

async fn send(request: RequestBuilder) -> Result<Response, Notice> {
    let answer = request.send().await.map_err(|error| explain(&error.without_url()))?;
    match answer.status() {
        status if status.is_success() || status.is_redirection() => Ok(answer),
        StatusCode::GONE => Err("none of its files is left".into()),
        StatusCode::SERVICE_UNAVAILABLE | StatusCode::BAD_GATEWAY => {
            Err("this computer cannot be reached".into())
        }
        status => Err(notice!("the answer was {}", public(&status))),
    }
}

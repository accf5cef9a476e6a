//! `run`: Safelight at work.

use std::net::{IpAddr, SocketAddr};

use clap::Args;
use safelight_common::{Failure, container};
use safelight_store::home::Home;
use safelight_web::api::server::DEFAULT_PORT;
use safelight_web::http::address::Loopback;
use serde_json::Value;

use super::args::GlobalArgs;
use super::here::block_on;
use super::output::Shown;
use super::values::{self, HostPort};
use crate::run::serve;

/// `run`
#[derive(Debug, Args)]
pub struct RunArgs {
    /// Where other computers reach this one; port 0 takes a free one [default: port 3210]
    #[arg(long, value_name = "HOST:PORT", value_parser = values::host_port)]
    listen: Option<HostPort>,
    /// Where commands and the dashboard reach it on this computer; port 0 takes a free one [default: 127.0.0.1:3211]
    #[arg(long, value_name = "HOST:PORT", value_parser = values::host_port)]
    dashboard: Option<HostPort>,
}

/// `run`, until a signal stops it.
pub fn run(args: &RunArgs, global: &GlobalArgs) -> Result<Shown, Failure> {
    // The address first: one that is refused leaves the home untouched.
    let dashboard = args.dashboard()?;
    let home = match container::is_container() {
        false => Home::open(&global.home()?)?,
        true => match block_on(crate::run::container::home(&global.home()?, global.patience()))? {
            Some(home) => home,
            None => return Ok(Shown::same(String::new())),
        },
    };
    args.serve(&home, dashboard)
}

impl RunArgs {
    /// Nothing is asked for that a service would do in another way.
    pub(super) fn is_usual(&self) -> bool {
        self.listen.is_none() && self.dashboard.is_none()
    }

    pub(super) fn dashboard(&self) -> Result<Option<Loopback>, Failure> {
        self.dashboard.as_ref().map(loopback).transpose()
    }

    pub(super) fn serve(&self, home: &Home, dashboard: Option<Loopback>) -> Result<Shown, Failure> {
        let _lock = home.lock()?;
        let listen = self.listen.as_ref().map(resolve).transpose()?;
        // A name stays a name for the others: its address may change.
        let name = self.listen.as_ref().filter(|asked| asked.host.parse::<IpAddr>().is_err());
        let name = name.and_then(|asked| asked.to_string().parse().ok());
        let outcome = block_on(serve(home, listen, name, dashboard))?;
        Ok(Shown::new(outcome, |_: &Value| String::new()))
    }
}

/// Where the dashboard was asked to be. An address that other computers reach is refused.
fn loopback(asked: &HostPort) -> Result<Loopback, Failure> {
    let address = resolve(asked)?[0];
    Loopback::new(address).ok_or_else(|| {
        let port = if address.port() == 0 { DEFAULT_PORT } else { address.port() };
        Failure::usage(format!(
            "other computers would reach the dashboard on {asked} without encryption. Safelight was not started, \
             and your photos are not affected"
        ))
        .next(format!(
            "start it with --dashboard 127.0.0.1:{port}, then on the other computer: \
             ssh -L {port}:127.0.0.1:{port} HOST, where HOST is this computer. Or let other devices in over TLS: \
             safelight config web.listen 0.0.0.0:3212"
        ))
    })
}

fn resolve(address: &HostPort) -> Result<Vec<SocketAddr>, Failure> {
    address.resolve().map_err(|error| Failure::usage(format!("{address} cannot be used: {error}")))
}

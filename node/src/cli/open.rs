//! `open`: the dashboard in a browser.

use std::net::SocketAddr;
use std::sync::Arc;

use clap::Args;
use safelight_commands::open::{Open, OpenDoc};
use safelight_common::Failure;
use safelight_common::screen::tell;
use safelight_common::units::plain;
use safelight_platform::desktop::open_browser;
use safelight_store::home::{Home, HomeError};
use safelight_web::api::server::Server;
use safelight_web::http::address::Loopback;
use safelight_web::setup::Setup;

use super::args::GlobalArgs;
use super::client::read;
use super::here::block_on;
use super::output::{self, Shown};
use super::run::RunArgs;
use crate::run::bind;
use crate::service::{Scope, Service};

const RUNS_HERE: &str = "Safelight runs here until you press Ctrl-C. To start it automatically from now on: safelight service install";

/// `open`
#[derive(Debug, Args)]
pub struct OpenArgs {
    /// Only print the link
    #[arg(long)]
    print: bool,
    /// As for `run`.
    #[command(flatten, next_help_heading = "If Safelight is not running yet")]
    run: RunArgs,
}

pub fn open(args: &OpenArgs, global: &GlobalArgs) -> Result<Shown, Failure> {
    match Home::open(&global.home()?) {
        Err(HomeError::HomeMissing { .. }) if !global.json => set_up(args, global),
        Ok(home) if !global.json && !args.print && global.client().is_err() => std::thread::scope(|scope| {
            // Its client waits for the node that starts here.
            scope.spawn(|| show(args.print, global, "").and_then(|shown| output::show(shown, false)).is_ok());
            tell(RUNS_HERE);
            args.run.serve(&home, args.run.dashboard()?)
        }),
        _ => show(args.print, global, ""),
    }
}

/// A browser that is at the dashboard's address `already` needs no other window.
pub(super) fn show(is_printed_only: bool, global: &GlobalArgs, already: &str) -> Result<Shown, Failure> {
    let opened = global.perform(Open {}.into())?;
    let OpenDoc { url, web } = read(opened.clone())?;
    if !is_printed_only && !global.json && web.local != already {
        start_browser(&url);
    }
    Ok(Shown::new(opened, page))
}

/// Serves the first pages. Then Safelight starts: as a service, or else right here.
fn set_up(args: &OpenArgs, global: &GlobalArgs) -> Result<Shown, Failure> {
    let dir = global.home()?;
    Home::check_vacant(&dir)?;
    let service = Service::new(Scope::Session, &dir)?;
    let setup = Setup::new(&dir, args.run.is_usual() && service.check().is_ok())?;
    let (address, starts_by_itself) = block_on(serve_set_up(setup, args.run.dashboard()?, |url| {
        tell(&format!("Set Safelight up in your browser, and leave this running meanwhile:\n  {url}"));
        if !args.print {
            start_browser(url);
        }
    }))?;
    if starts_by_itself && service.install().inspect_err(|failure| tell(&failure.told())).is_ok() {
        return show(args.print, global, &format!("http://{address}"));
    }
    tell(RUNS_HERE);
    args.run.serve(&Home::open(&dir)?, Loopback::new(address))
}

/// Serves the first pages until there is a library; `announce` gets their link. Gives their address, and whether Safelight is to
/// start by itself.
pub(super) async fn serve_set_up(
    setup: Arc<Setup>,
    dashboard: Option<Loopback>,
    announce: impl FnOnce(&str),
) -> Result<(SocketAddr, bool), Failure> {
    let Server { listener, address, .. } = bind(dashboard).await?;
    announce(&format!("http://{address}/enter?code={}", setup.code));
    Ok((address, setup.here(listener).await?))
}

/// The link is printed too, for computers without a browser.
pub(super) fn start_browser(url: &str) {
    if let Err(error) = open_browser(url) {
        tracing::debug!(%error, "no browser was started");
    }
}

fn page(OpenDoc { url, web }: &OpenDoc) -> String {
    let mut text = format!(
        "This link opens the dashboard on this computer, once, within five minutes:\n  {}\n",
        plain(url)
    );
    text.extend(web.network.iter().map(|url| format!("On other devices, with a password: {}\n", plain(url))));
    text.extend(web.trouble.iter().map(|trouble| format!("- {}\n", plain(trouble))));
    text
}

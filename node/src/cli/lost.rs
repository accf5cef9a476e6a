//! `lost`: a computer or a place is gone for good.

use clap::Args;
use safelight_commands::lost::{DeclareLost, LostDoc};
use safelight_common::units::plain;
use safelight_common::{Failure, Verdict};
use safelight_engine::resolve::LostSubject;
use safelight_proto::vocabulary::Site;

use super::args::GlobalArgs;
use super::output::Shown;
use super::values;

/// `lost`
#[derive(Debug, Args)]
#[group(multiple = false)]
#[command(after_help = "Examples:\n  safelight lost old-laptop\n  safelight lost --site studio")]
pub struct LostArgs {
    /// One computer, by name or id
    #[arg(value_parser = values::name)]
    node: Option<String>,
    /// A whole place with all its computers
    #[arg(long, visible_alias = "place", value_parser = values::site)]
    site: Option<Site>,
}

pub fn lost(args: LostArgs, global: &GlobalArgs) -> Result<Shown, Failure> {
    let site = args.site.map(|site| LostSubject::Site(site.name().to_owned()));
    let what = args.node.map(LostSubject::Node).or(site);
    let what = what
        .ok_or_else(|| Failure::usage("say which computer or which place is gone").next("safelight nodes"))?;
    global.ask(DeclareLost { what }, page)
}

pub(super) fn page(document: &LostDoc) -> String {
    let names: Vec<_> =
        document.lost.iter().map(|node| format!("{} ({})", plain(&node.name), plain(&node.site))).collect();
    let verdict = match document.verdict {
        Verdict::Safe { .. } => "Everything is safe without it.",
        Verdict::CatchingUp => "Its backup is being rebuilt at your other places.\nNext: safelight status",
        Verdict::AtRisk => "Some photos do not have enough backups now.\nNext: safelight status",
        Verdict::Lost => "Some photos are not on any other known drive.\nNext: safelight status",
    };
    format!("Gone for good: {}.\n{verdict}\n", names.join(", "))
}

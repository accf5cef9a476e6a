//! `thin`: old versions.

use std::time::Duration;

use clap::Args;
use safelight_commands::thin::{Thin, ThinDoc};
use safelight_common::Failure;
use safelight_common::units::understood::span_in_words;
use safelight_common::units::{bytes, counted};

use super::args::GlobalArgs;
use super::output::Shown;
use super::values;

/// `thin`
#[derive(Debug, Args)]
#[command(
    after_help = "Without --apply, this only shows how much space you would gain. An old version of a picture is \
     removed only if a later one contains nearly all of it. Originals, latest versions, pinned snapshots and \
     files in client links are always kept."
)]
pub struct ThinArgs {
    /// Keep every version this long [default: 30d]
    #[arg(long, value_name = "TIME", value_parser = values::duration)]
    all: Option<Duration>,
    /// Keep the last version of each day this long [default: 90d]
    #[arg(long, value_name = "TIME", value_parser = values::duration)]
    daily: Option<Duration>,
    /// Keep the last version of each week this long; the last of each month is always kept [default: 365d]
    #[arg(long, value_name = "TIME", value_parser = values::duration)]
    weekly: Option<Duration>,
    /// Put the other versions into the trash, now and every day
    #[arg(long)]
    apply: bool,
    /// Keep all versions from now on
    #[arg(long, conflicts_with_all = ["all", "daily", "weekly", "apply"])]
    off: bool,
}

pub fn thin(args: ThinArgs, global: &GlobalArgs) -> Result<Shown, Failure> {
    let [all_seconds, daily_seconds, weekly_seconds] =
        [args.all, args.daily, args.weekly].map(|span| span.map(|span| span.as_secs()));
    let request = Thin {
        all_seconds,
        daily_seconds,
        weekly_seconds,
        apply: (args.apply || args.off).then_some(args.apply),
    };
    global.ask(request, if args.off { off } else { page })
}

fn off(_: &ThinDoc) -> String {
    "All versions are kept from now on. To restore those in the trash: safelight undelete SHOOT\n".into()
}

fn page(document: &ThinDoc) -> String {
    let ThinDoc { keep, .. } = document;
    let [all, daily, weekly] = [keep.all_seconds, keep.daily_seconds, keep.weekly_seconds]
        .map(|seconds| span_in_words(Duration::from_secs(seconds)));
    let mut text = format!(
        "Kept: every version for {all}, one a day for {daily}, one a week for {weekly}, and one a month for good.\n"
    );
    let (versions, size) =
        (counted(document.versions, "earlier version", "earlier versions"), bytes(document.bytes));
    if !document.applied {
        let state =
            if document.is_on { "Thinning is on" } else { "Thinning is off, so all versions are kept" };
        return text
            + &format!(
                "{versions} could be removed, which frees up to {size} in each copy of your library.\n{state}. \
                 To remove them, now and every day, add --apply.\n"
            );
    }
    text += &format!(
        "Moved to the trash: {versions}. That will free up to {size} in each copy of your library.\n"
    );
    if document.versions_later > 0 {
        let later = counted(document.versions_later, "more goes", "more go");
        text += &format!("{later} on later days, in small batches and only from safe shoots.\n");
    }
    text + "This is done every day from now on. To end it: safelight thin --off\n"
}

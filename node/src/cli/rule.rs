//! `rule`: how well photos are to be protected.

use clap::{Args, Subcommand, ValueEnum};
use safelight_commands::rule::{RuleDoc, RuleSet, RuleShow};
use safelight_common::Failure;
use safelight_common::units::{odds, plain};
use safelight_proto::vocabulary::Rule;

use super::args::GlobalArgs;
use super::output::Shown;
use super::status::risk::NOT_IN_IT;
use super::{complete, values};

/// `rule`
#[derive(Debug, Subcommand)]
pub enum RuleVerb {
    /// Show the rule, the storage that it needs, and the protection that it gives
    Show {
        /// The rule of one shoot
        #[arg(long, value_parser = values::shoot, add = complete::shoots())]
        shoot: Option<String>,
    },
    /// Change the rule
    #[command(after_help = "3-2-1 means 3 copies, on 2 types of storage, with 1 of them off-site.\n\
         \n\
         Example: safelight rule set 3-2-1 --shoot \"Smith wedding\"")]
    Set(RuleSetArgs),
}

/// `rule set`
#[derive(Debug, Args)]
pub struct RuleSetArgs {
    /// Copies, types of storage, off-site places: such as 3-2-1
    #[arg(value_name = "C-M-S", value_parser = values::rule)]
    pub rule: Rule,
    /// Keep complete copies instead of pieces
    pub full: Option<FullWord>,
    /// Count the files in your working and watched folders as one of the copies
    #[arg(long)]
    pub originals: bool,
    /// Use spare space for extra protection, up to this multiple of your photos' size
    #[arg(long, value_name = "FACTOR", value_parser = values::spend_percent)]
    pub spend: Option<u32>,
    /// For one shoot only
    #[arg(long, value_parser = values::shoot, add = complete::shoots())]
    pub shoot: Option<String>,
}

/// The word `full` after a rule.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum FullWord {
    /// Whole copies.
    Full,
}

pub fn rule(verb: RuleVerb, global: &GlobalArgs) -> Result<Shown, Failure> {
    match verb {
        RuleVerb::Show { shoot } => global.ask(RuleShow { shoot }, page),
        RuleVerb::Set(RuleSetArgs { mut rule, full, originals, spend, shoot }) => {
            rule.full |= full.is_some();
            if originals {
                rule = rule.with_originals().ok_or_else(|| {
                    Failure::usage(format!(
                        "{rule} has too few copies for the originals to be one of them; nothing was changed"
                    ))
                    .next("use 3-2-1, or more copies")
                })?;
            }
            global.ask(RuleSet { rule, spend_percent: spend, shoot }, page)
        }
    }
}

pub(super) fn page(document: &RuleDoc) -> String {
    let whose = document.shoot.as_deref().map_or_else(|| "your library".to_owned(), plain);
    let mut text = format!("The rule of {whose} is {}", plain(&document.rule));
    match document.spend_percent {
        Some(percent) => {
            text += &format!(
                "; spare space is used for extra protection, up to {}x.\n",
                f64::from(percent) / 100.0
            )
        }
        None => text.push_str(", using as little storage as possible.\n"),
    }
    if let Some(chance) = document.yearly_loss {
        let chance = odds(chance);
        text +=
            &format!("Chance of losing photos within a year, with drives of 5 TB: {chance}. {NOT_IN_IT}\n");
    }
    text.extend(document.advice.as_deref().map(|advice| format!("{}\n", plain(advice))));
    text
}

//! The program's own `--help`, with its commands under headings.

use std::fmt::Write;

use clap::{Command, CommandFactory};

use super::args::Cli;

/// Every command under its heading, the daily ones first.
const GROUPS: [(&str, &str); 7] = [
    ("Every day", "open ingest eject status shoots files find send restore working delete undelete"),
    ("Setting up", "demo setup init run service invite invite-answer join joining-id kit"),
    ("More about photos", "shoot versions history thin previews links trash inbox watch landing naming"),
    ("Computers and drives", "nodes volumes volume bucket plan moved retire guests"),
    ("Checks", "doctor verify drill phrase support-bundle"),
    ("After a loss or theft", "recover takeover salvage lost remove rekey lockout"),
    ("Settings and help", "config rule notify people completions man help"),
];

/// The command line, with a help page that lists [`GROUPS`]. Clap itself has one heading for all commands.
pub fn grouped() -> Command {
    let mut program = Cli::command();
    program.build();
    let style = *program.get_styles().get_header();
    let mut page = String::from("{about-with-newline}\n{usage-heading} {usage}\n");
    for (heading, names) in GROUPS {
        let commands = names.split(' ').filter_map(|name| program.find_subcommand(name)).cloned();
        let mut list = Command::default()
            .subcommands(commands.enumerate().map(|(order, command)| command.display_order(order)))
            .disable_help_subcommand(true)
            .max_term_width(100)
            .help_template("{tab}{subcommands}");
        let list = list.render_help().ansi().to_string();
        let _ = write!(page, "\n{style}{heading}:{style:#}\n  {}\n", list.trim());
    }
    let _ = write!(page, "\n{style}Options:{style:#}\n{{options}}{{after-help}}");
    Cli::command().help_template(page)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_command_is_under_one_heading() {
        let mut program = Cli::command();
        program.build();
        let mut all: Vec<&str> = program
            .get_subcommands()
            .filter(|command| !command.is_hide_set())
            .map(Command::get_name)
            .collect();
        let mut listed: Vec<&str> = GROUPS.iter().flat_map(|(_, names)| names.split(' ')).collect();
        all.sort_unstable();
        listed.sort_unstable();
        assert_eq!(listed, all);
    }

    #[test]
    fn the_daily_dozen_comes_first() {
        let page = grouped().render_help().to_string();
        let first = page.split("\n\n").find(|part| part.contains("\n  ")).expect("a list");
        let commands = first.lines().filter(|line| line.starts_with("  ") && !line.starts_with("   "));
        assert!(first.starts_with("Every day:\n  open "), "{page}");
        assert_eq!(commands.count(), 12, "{page}");
    }
}

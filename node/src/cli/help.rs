//! The program's own help: `-h` lists the daily commands, and `--help` lists all of them under headings.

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

const SHORT_FOOTER: &str = "\
New here? `safelight open` sets Safelight up in your browser.
To see all commands: safelight --help
To learn about one:  safelight COMMAND --help
";

/// The command line, with a help page that lists all [`GROUPS`].
pub fn grouped() -> Command {
    let style = *Cli::command().get_styles().get_header();
    let page = format!("{}\n{style}Options:{style:#}\n{{options}}{{after-help}}", list(&GROUPS));
    Cli::command().help_template(page)
}

/// The command line, with a help page that fits a screen of 80 by 24 characters.
pub fn short() -> Command {
    Cli::command().help_template(format!("{}\n{SHORT_FOOTER}", list(&GROUPS[..1])))
}

/// The start of a help template. Clap itself has one heading for all commands.
fn list(groups: &[(&str, &str)]) -> String {
    let mut program = Cli::command();
    program.build();
    let style = *program.get_styles().get_header();
    let mut page = String::from("{about-with-newline}\n{usage-heading} {usage}\n");
    for (heading, names) in groups {
        let commands = names.split(' ').filter_map(|name| program.find_subcommand(name)).cloned();
        let mut list = Command::default()
            .subcommands(commands.enumerate().map(|(order, command)| command.display_order(order)))
            .disable_help_subcommand(true)
            .max_term_width(100)
            .help_template("{tab}{subcommands}");
        let list = list.render_help().ansi().to_string();
        let _ = write!(page, "\n{style}{heading}:{style:#}\n  {}\n", list.trim());
    }
    page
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
    fn the_short_help_fits_one_screen() {
        let page = short().render_help().to_string();
        assert!(page.lines().count() < 24 && page.lines().all(|line| line.chars().count() <= 80), "{page}");
        assert!(page.contains("\n  status ") && page.contains("safelight --help"), "{page}");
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

//! The manual page and the completion scripts, made from the definition of the command line.

use clap::{Args, CommandFactory};
use clap_complete::env::Shells;
use safelight_common::Failure;

use super::args::Cli;

/// `completions`
#[derive(Debug, Args)]
#[command(
    after_help = "Examples:\n  source <(safelight completions bash)\n  safelight completions fish | source"
)]
pub struct CompletionsArgs {
    /// The shell
    pub shell: clap_complete::Shell,
}

/// A script that has a shell ask this program what could come next.
pub fn completions(shell: clap_complete::Shell) -> Result<String, Failure> {
    let failed = |why: String| Failure::new(format!("the completion script cannot be made: {why}"));
    let shells = Shells::builtins();
    let script =
        shells.completer(&shell.to_string()).ok_or_else(|| failed(format!("{shell} is not known")))?;
    let mut text = Vec::new();
    script
        .write_registration("COMPLETE", "safelight", "safelight", "safelight", &mut text)
        .map_err(|error| failed(error.to_string()))?;
    Ok(String::from_utf8_lossy(&text).into_owned())
}

/// The manual in roff: the program, then each of its commands.
pub fn page() -> Result<String, Failure> {
    let mut program = Cli::command();
    program.build();
    let mut page = Vec::new();
    let commands = program.get_subcommands().filter(|command| command.get_name() != "help").cloned();
    for command in std::iter::once(program.clone()).chain(commands) {
        let rendered = clap_mangen::Man::new(command.disable_help_subcommand(true)).render(&mut page);
        rendered.map_err(|error| Failure::new(format!("the manual page cannot be made: {error}")))?;
    }
    Ok(String::from_utf8_lossy(&page).into_owned())
}

#[cfg(test)]
mod tests {
    use clap::ValueEnum;

    use super::*;

    #[test]
    fn every_command_is_in_the_manual() {
        let page = page().expect("made");
        for command in Cli::command().get_subcommands() {
            assert!(page.contains(command.get_name()), "{}", command.get_name());
        }
        assert!(page.contains("phrase"));
    }

    #[test]
    fn every_shell_gets_a_script() {
        for shell in clap_complete::Shell::value_variants() {
            let script = completions(*shell).expect("made");
            assert!(script.contains("COMPLETE") && script.contains("safelight"), "{shell}: {script}");
        }
    }
}

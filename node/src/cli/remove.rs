//! `remove`: a stolen computer is shut out. A person sees first what it means, and is asked. Nothing is asked where standard input is
//! no terminal, and nothing with `--json`.

use std::collections::BTreeSet;
use std::path::PathBuf;

use clap::{Args, ValueHint};
use safelight_commands::remove::Remove;
use safelight_commands::remove::document::{RemovalDoc, SetRuleDoc};
use safelight_common::units::{counted, plain, short};
use safelight_common::{Failure, Verdict};

use super::args::GlobalArgs;
use super::client::read;
use super::output::{self, Shown};
use super::question::{ask, say};
use super::{phrase, values};

/// Names that are told one by one; all of them are in the JSON.
const MAX_TOLD: usize = 10;

/// `remove`
#[derive(Debug, Args)]
pub struct RemoveArgs {
    /// The computer, by name or id
    #[arg(value_parser = values::name)]
    node: String,
    /// The recovery phrase, needed to remove a studio and sometimes after a recovery; - reads standard input
    #[arg(long, value_name = "FILE|-", value_hint = ValueHint::FilePath)]
    phrase_file: Option<PathBuf>,
    /// A computer that it had invited or removed, and that is not yours; may be given several times
    #[arg(long, value_name = "COMPUTER")]
    stranger: Vec<String>,
    /// Keep the deletions that were made there; otherwise those files are restored if possible
    #[arg(long)]
    keep_deleted: bool,
}

pub fn remove(args: RemoveArgs, global: &GlobalArgs) -> Result<Shown, Failure> {
    let RemoveArgs { node, phrase_file, stranger: mut strangers, mut keep_deleted } = args;
    let mut phrase = phrase_file.as_deref().map(phrase::read).transpose()?;
    let client = global.client()?;
    let from_stdin = phrase_file.as_deref().is_some_and(|file| file.as_os_str() == "-");
    if global.asks() && !from_stdin {
        let (node, phrase_then) = (node.clone(), phrase.clone());
        let request =
            Remove { node, phrase: phrase_then, preview: true, strangers: strangers.clone(), keep_deleted };
        let preview = client.perform(request.into(), |_| {})?;
        output::show(Shown::new(preview.clone(), page), false)?;
        let preview: RemovalDoc = read(preview)?;
        let question = format!("Remove {} at {}?", preview.removed.name, preview.removed.site);
        if !ask("This cannot be undone.", &plain(&question))? {
            return Err(Failure::new("nothing was changed"));
        }
        if strangers.is_empty() {
            strangers = strangers_among(&preview)?;
        }
        if preview.undeleted > 0 && !keep_deleted {
            let situation = "Photos that were deleted on that computer can still be restored.";
            keep_deleted = ask(situation, "Did you delete them yourself?")?;
        }
        if phrase.is_none() && preview.removed.role == "studio" {
            say(
                "It is a studio, so the recovery phrase is needed. Type your 24 words. They are not stored.",
            )?;
            phrase = Some(phrase::ask()?);
        }
    }
    let request = Remove { node, phrase, preview: false, strangers, keep_deleted };
    Ok(Shown::new(client.perform(request.into(), |_| {})?, page))
}

/// Who of those that it had let in or removed does not belong to the library: a thief may have done either.
fn strangers_among(preview: &RemovalDoc) -> Result<Vec<String>, Failure> {
    let mut strangers = Vec::new();
    for (names, done) in [(&preview.let_in, "let in"), (&preview.back, "removed")] {
        for name in names {
            let situation = format!("It had {done} {}.", plain(name));
            if ask(&situation, "Is that a computer you do NOT know, which should be removed too?")? {
                strangers.push(name.clone());
            }
        }
    }
    Ok(strangers)
}

/// What the computer can still do and cannot, what stays, and what happens next.
pub(super) fn page(document: &RemovalDoc) -> String {
    let who = format!("{} at {}", plain(&document.removed.name), plain(&document.removed.site));
    let mut text = match document.preview {
        true => format!("Removing {who} locks it out of your library permanently.\n"),
        false => format!("{who} is removed from your library, for good.\n"),
    };
    text.push_str("Whoever has it can still:\n");
    document.can.iter().for_each(|what| text.push_str(&format!("  - {}\n", plain(what))));
    text.push_str("It can no longer:\n");
    document.cannot.iter().for_each(|what| text.push_str(&format!("  - {}\n", plain(what))));
    if document.removed.role == "studio" {
        text.push_str("Safelight cannot change the library's reading key yet, so keep your other drives away from strangers.\n");
    }
    text += &(stays(document) + &next(document));
    if document.removed.role == "studio" && !document.preview {
        text += "If somebody else has it, end the client links and sign-ins of all your studios now: safelight lockout\n";
    }
    text
}

fn stays(document: &RemovalDoc) -> String {
    let mut text =
        "Photos from that computer stay in your library. Its drives no longer count as backups.\n".to_owned();
    if !document.let_in.is_empty() {
        let names = some(&document.let_in);
        text.push_str(&format!(
            "It had invited {names}, and they stay in your library. Remove any that you do not know.\n"
        ));
    }
    text.extend(document.unheard().into_iter().flat_map(|line| [line, "\n"]));
    if !document.back.is_empty() {
        let names = some(&document.back);
        text.push_str(&format!("It had removed {names}. They belong to your library again.\n"));
    }
    if !document.had_removed.is_empty() {
        let count = counted(document.had_removed.len() as u64, "computer", "computers");
        text.push_str(&format!("Also removed: {count} that you did not know.\n"));
    }
    if !document.had_lost.is_empty() {
        let names = some(&document.had_lost);
        text.push_str(&format!(
            "It had reported {names} as lost. That applies until they are online again.\n"
        ));
    }
    if !document.rules.is_empty() {
        let rules = rules_of(&document.rules);
        text += &format!(
            "It had set these rules, which still apply: {rules}. To change them: safelight rule set\n"
        );
    }
    if !document.rules_undone.is_empty() {
        let rules = rules_of(&document.rules_undone);
        let of_library = document.rules_undone.iter().find(|set| set.shoot.is_none());
        let again = of_library
            .map_or("RULE --shoot SHOOT".into(), |set| set.rule.replace("originals", "--originals"));
        text += &format!(
            "These weaker rules are cancelled, because a thief may have set them: {rules}. If they were yours, \
             set them again: safelight rule set {again}\n"
        );
    }
    if document.undeleted > 0 {
        text.push_str("Photos that were deleted on that computer are restored. Delete any again that you did not want.\n");
    }
    if document.deletions > 0 {
        text.push_str("Other photos that were deleted there stay deleted.\n");
    }
    if document.studios == 1 {
        text +=
            "This computer is then your only studio: only it and the recovery phrase can open your photos.\n";
    }
    text
}

fn rules_of(rules: &[SetRuleDoc]) -> String {
    // A shoot's rule is said for each of its ids.
    let distinct: BTreeSet<String> = rules.iter().map(set_rule).collect();
    some(&Vec::from_iter(distinct))
}

fn set_rule(set: &SetRuleDoc) -> String {
    let of = match (&set.name, &set.shoot) {
        (Some(name), _) => name.clone(),
        (None, Some(id)) => format!("shoot {}", short(id)),
        (None, None) => "the library".to_owned(),
    };
    format!("{} for {of}", set.rule)
}

fn next(document: &RemovalDoc) -> String {
    if let Some(warning) = document.warning() {
        return format!("{warning}\nNext: safelight status\n");
    }
    if document.preview {
        return String::new();
    }
    let safety = match document.verdict {
        Verdict::Safe { .. } => return "Everything is safe without it.\n".to_owned(),
        Verdict::CatchingUp => "All photos can be read, and are being copied to other drives.",
        Verdict::AtRisk => "Some photos do not have enough backups now.",
        Verdict::Lost => "Some photos are not on any other known drive.",
    };
    let name = |name: &Option<String>| name.clone().unwrap_or_else(|| "(encrypted)".to_owned());
    let names: Vec<String> = document.shoots.iter().map(|shoot| name(&shoot.name)).collect();
    let fallen =
        if names.is_empty() { String::new() } else { format!(" Not safe without it: {}.", some(&names)) };
    format!("{safety}{fallen}\nNext: safelight status\n")
}

fn some(names: &[String]) -> String {
    let mut told: Vec<String> = names.iter().take(MAX_TOLD).map(|name| plain(name)).collect();
    if names.len() > MAX_TOLD {
        told.push(format!("{} more", names.len() - MAX_TOLD));
    }
    told.join(", ")
}

#[cfg(test)]
mod tests {
    use super::*;
    use safelight_commands::overview::nodes::NodeDoc;
    use safelight_commands::overview::nodes::NodeState;
    use safelight_commands::remove::document::FallenShootDoc;

    #[test]
    fn it_says_what_can_be_done_and_whether_the_photos_are_safe() {
        let removed = NodeDoc {
            id: "00".into(),
            name: "lap\u{1b}top".into(),
            site: "studio".into(),
            role: "studio".into(),
            state: NodeState::Removed,
            leaving: false,
            addresses: vec![],
            way: None,
            version: None,
        };
        let fallen = FallenShootDoc { name: Some("Smith".into()), verdict: Verdict::CatchingUp };
        let mut document = RemovalDoc {
            needs_phrase: true,
            removed,
            preview: false,
            adopted: 3,
            shards: 4,
            bytes: 5,
            can: vec!["read what it has".into()],
            cannot: vec!["come back".into()],
            let_in: vec!["nas".into()],
            had_removed: vec![],
            back: vec!["barn".into()],
            had_lost: vec!["attic".into()],
            rules: vec![SetRuleDoc { shoot: None, name: None, rule: "4-2-1".into() }],
            rules_undone: vec![SetRuleDoc { shoot: None, name: None, rule: "3-2-1 originals".into() }],
            deletions: 1,
            undeleted: 2,
            studios: 1,
            may_hold_unknown_work: false,
            may_miss_changes: true,
            verdict: Verdict::CatchingUp,
            shoots: vec![fallen; 12],
        };
        let text = page(&document);
        for words in [
            "is removed",
            "read what it has",
            "come back",
            "Check the trash",
            "had invited nas",
            "attic as lost",
            "barn. They belong",
            "stay deleted",
            "4-2-1 for the library",
            "rule set 3-2-1 --originals",
            "only studio",
            "Smith",
            "2 more",
            "status",
        ] {
            assert!(text.contains(words), "no '{words}' in: {text}");
        }
        assert!(!text.contains('\u{1b}'), "{text}");
        document.preview = true;
        assert!(page(&document).starts_with("Removing"));
    }
}

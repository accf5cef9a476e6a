//! The recovery plan in a terminal: the questions that are open, the plan, one confirmation, and its outcome.

use std::path::Path;

use safelight_commands::recovery_plan::RecoveryPlan;
use safelight_commands::recovery_plan::document::{ComputerDoc, FolderState, RecoveryDoc};
use safelight_common::screen::tell;
use safelight_common::units::plain;
use safelight_common::{Exit, Failure, Outcome, Step};
use serde::Deserialize;

use super::args::GlobalArgs;
use super::client::read;
use super::home::absolute;
use super::question::{ask, ask_for, say};
use super::values;

/// A command's document after [`add_outcome`].
#[derive(Deserialize)]
pub struct WithPlan {
    pub plan: RecoveryDoc,
}

/// Shows the plan, and has the node start on it once the owner agrees. `None` if she does not, or there is nothing to do.
pub fn agree(
    global: &GlobalArgs,
    replaces: Option<String>,
    yes: bool,
) -> Result<Option<RecoveryPlan>, Failure> {
    let mut request = RecoveryPlan { replaces, ..RecoveryPlan::default() };
    let mut plan = show(global, &request)?;
    if !yes {
        if !plan.candidates.is_empty() {
            let Some(chosen) = ask_which(&plan.candidates)? else { return Ok(None) };
            request.replaces = Some(chosen);
            plan = show(global, &request)?;
        }
        if ask_open_questions(&plan, &mut request)? {
            plan = show(global, &request)?;
        }
    }
    if plan.replaces.is_none() && (!yes || plan.candidates.is_empty()) {
        return Ok(None);
    }
    // The node must carry out this very plan, even if another computer falls silent meanwhile.
    request.replaces = plan.replaces.as_ref().map(|old| old.id.clone());
    if yes {
        plan_text(&plan).lines().for_each(tell);
    } else if !ask(&plan_text(&plan), "Go ahead?")? {
        return Ok(None);
    }
    global.perform(RecoveryPlan { confirm: true, ..request.clone() }.into())?;
    Ok(Some(RecoveryPlan { replaces: request.replaces, wait: true, ..RecoveryPlan::default() }))
}

fn show(global: &GlobalArgs, request: &RecoveryPlan) -> Result<RecoveryDoc, Failure> {
    read(global.perform(request.clone().into())?)
}

/// Adds the outcome of the plan to that of the command which showed it.
pub fn add_outcome(outcome: &mut Outcome, of_plan: Outcome) {
    outcome.document["plan"] = of_plan.document;
    if outcome.exit == Exit::Done {
        outcome.exit = of_plan.exit;
    }
}

fn ask_which(candidates: &[ComputerDoc]) -> Result<Option<String>, Failure> {
    say("Which computer does this one replace?")?;
    for (at, candidate) in candidates.iter().enumerate() {
        say(&format!("  {}  {}", at + 1, candidate.describe()))?;
    }
    ask_for("Type its number, or 0 for none:", None, |typed| match typed.parse::<usize>() {
        Ok(0) => Ok(None),
        Ok(number) if number <= candidates.len() => Ok(Some(candidates[number - 1].id.clone())),
        _ => Err(format!("Type a number from 0 to {}", candidates.len())),
    })
}

/// Asks about the silent computers at the place that was lost, and the folders that have no place yet. Returns whether an answer
/// changes the plan.
fn ask_open_questions(plan: &RecoveryDoc, request: &mut RecoveryPlan) -> Result<bool, Failure> {
    let lost_place = plan.replaces.as_ref().filter(|old| plan.gives_up.contains(old)).map(|old| &old.site);
    for neighbour in plan.waits_for.iter().filter(|one| Some(&one.site) == lost_place) {
        if ask(&format!("{} does not answer either.", neighbour.describe()), "Is it gone for good too?")? {
            request.gone.push(neighbour.id.clone());
        }
    }
    let unplaced =
        plan.folders.iter().filter(|one| matches!(one.state, FolderState::NoDrive | FolderState::NoRoom));
    for folder in unplaced.filter(|folder| !folder.is_protected) {
        say(&format!("\n{}: {}", plain(&folder.path), folder.describe()))?;
        let typed = ask_for("Type another folder for it, or press Enter to wait:", None, |typed| {
            if typed.is_empty() {
                return Ok(None);
            }
            let folder = values::folder(typed)?;
            match Path::new(&folder).is_absolute() {
                true => Ok(Some(folder)),
                false => Err("Type the folder's full path".into()),
            }
        })?;
        if let Some(typed) = typed {
            request.folders.push((folder.path.clone(), absolute(typed.as_ref())?));
        }
    }
    Ok(!request.gone.is_empty() || !request.folders.is_empty())
}

fn plan_text(plan: &RecoveryDoc) -> String {
    let mut text = "The plan:\n".to_owned();
    text.extend(plan.summary().iter().map(|sentence| format!("  {sentence}\n")));
    for folder in &plan.folders {
        let to =
            folder.to.as_ref().filter(|to| **to != folder.path).map(|to| format!(" goes to {}", plain(to)));
        text += &format!("  {}{}: {}\n", plain(&folder.path), to.unwrap_or_default(), folder.describe());
    }
    text.extend(plan.cautions.iter().map(|caution| format!("  {}\n", plain(caution))));
    text
}

/// The outcome of a plan that was carried out, by a command that `has_copy` if it has also restored all shoots into one folder.
pub fn page(done: &RecoveryDoc, has_copy: bool) -> String {
    let mut text = done
        .set_up
        .as_ref()
        .filter(|done| !done.taken.is_empty() || !done.to_do.is_empty())
        .map(super::takeover::page)
        .unwrap_or_default();
    for folder in &done.folders {
        text += &format!("{}: {}\n", plain(folder.to.as_ref().unwrap_or(&folder.path)), folder.describe());
    }
    if done.folders.is_empty() {
        text += "The old computer protected no folders.\n";
        if !has_copy {
            text += &format!("For a copy of your shoots: {}\n", Step::RestoreAll);
        }
    }
    text += if done.verdict.is_safe() && !done.has_all_folders() {
        "Your backup is safe, but not all of your folders are back.\n"
    } else if done.verdict.is_safe() {
        "Your library is safe again.\n"
    } else {
        "Your library is NOT safe yet.\n"
    };
    text.extend(done.next.iter().map(|next| format!("Next: {}\n", plain(next))));
    text
}

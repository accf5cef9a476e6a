//! The first question of a new library: what should be protected?

use maud::{Markup, html};
use safelight_commands::serving::setup::Protection;
use safelight_common::blocking;
use safelight_common::units::bytes;
use safelight_engine::provision::make::NodePlan;
use safelight_library::proposals::Proposal;
use safelight_platform::device::Space;
use safelight_platform::path::existing;

use crate::fields::Fields;
use crate::forms::Form;
use crate::picker::proposals::{proposals, size_and_path, upload_time};
use crate::widgets::item;

fn is_ticked(typed: &Fields, name: &str, value: &str) -> bool {
    !typed.has("name") || typed.contains(name, value)
}

pub fn fieldset(form: &Form, found: &[Proposal], typed: &Fields) -> Markup {
    html! {
        fieldset.stack {
            legend { "What should be protected?" }
            @for one in found {
                @let path = one.path.display().to_string();
                (form.hidden("proposed", &path))
                (form.checkbox(item(&one.name, size_and_path(one)), "protect", &path, is_ticked(typed, "protect", &path)))
            }
            @if found.is_empty() {
                small { "No photos were found. Plug in your photo drives and " a href="/setup/create" { "look again" } ", or add folders later." }
            }
        }
    }
}

pub fn count_originals(form: &Form, typed: &Fields) -> Markup {
    let label = item(
        "Count my originals as one of three copies",
        "One backup drive and one off-site copy are then enough.",
    );
    form.checkbox(label, "originals", "yes", is_ticked(typed, "originals", "yes"))
}

/// The answer, and a sentence on whether that fits and how long it takes.
pub async fn chosen(fields: &Fields, plan: &NodePlan) -> (Protection, Option<String>) {
    let (ticked, declined): (Vec<_>, _) =
        fields.all("proposed").into_iter().partition(|path| fields.contains("protect", path));
    let folders =
        Vec::from_iter(ticked.into_iter().map(std::path::PathBuf::from).filter(|path| path.is_absolute()));
    let mut measured = proposals(|_| false, Vec::new()).await;
    measured.retain(|one| folders.contains(&one.path));
    let size: u64 = measured.iter().map(|one| one.bytes).sum();
    let (more, fits) = if measured.iter().all(|one| one.is_exact) {
        ("", "That fits")
    } else {
        ("more than ", "It may fit")
    };
    let drives = plan.volumes.clone();
    let rooms = drives.into_iter().filter_map(|drive| {
        Some(Space::of(existing(&drive.path)).ok()?.free.min(drive.capacity.unwrap_or(u64::MAX)))
    });
    let room = blocking(move || rooms.max().unwrap_or(0)).await;
    let fits = if size < room { fits } else { "That does not fit, so you will need another drive" };
    let outlook = format!(
        "You protect {more}{}, and your largest backup drive has {} free. {fits}. {}",
        bytes(size),
        bytes(room),
        upload_time(size)
    );
    let outlook = (!folders.is_empty()).then_some(outlook);
    (Protection { folders, declined, counts_originals: fields.has("originals") }, outlook)
}

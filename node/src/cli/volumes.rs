//! `volumes`: the drives of the library.

use safelight_commands::overview::volumes::{VolumeDoc, VolumeState};
use safelight_commands::volumes::{Volumes, VolumesDoc};
use safelight_common::Failure;
use safelight_common::units::{age, bytes, plain, short};

use super::args::GlobalArgs;
use super::output::Shown;
use super::table::Align::{Left, Right};
use super::table::table;

pub fn volumes(global: &GlobalArgs) -> Result<Shown, Failure> {
    global.ask(Volumes {}, page)
}

pub(super) fn page(document: &VolumesDoc) -> String {
    let mut text = volumes_table(&document.volumes);
    for problem in document.volumes.iter().filter_map(|volume| volume.problem.as_ref()) {
        text += &format!("\n{}\n", plain(problem));
    }
    let surplus: u64 = document.volumes.iter().filter_map(|volume| volume.surplus_bytes).sum();
    if surplus > 0 {
        let size = bytes(surplus);
        text += &format!("{size} on this computer's drives are no longer needed, and will be freed later.\n");
    }
    if document.volumes.iter().any(|volume| volume.state == VolumeState::Leaving) {
        text.push_str(
            "\nA drive that is being retired is emptied first. Leave it plugged in until it says \
             \"retired\".\nNext: safelight status --details\n",
        );
    }
    if document.volumes.iter().any(|volume| volume.state == VolumeState::Retired) {
        text.push_str(
            "\nYour backup no longer needs a retired drive. Before you erase it, look for other files on it: \
             Safelight cannot tell whether you need those. If it is in another computer, run `safelight status` there first.\n",
        );
    }
    for reason in document.volumes.iter().flat_map(|volume| &volume.kept_for) {
        text += &format!("\n{}\n", plain(reason));
    }
    for volume in document.volumes.iter().filter(|volume| volume.replace) {
        let (id, days) = (short(&volume.id), volume.age_days.unwrap_or(0));
        text += &format!(
            "\n{} at {} is {} old: plan its replacement.\n\
             Next: add the new one with `safelight volume add`, then `safelight plan retire {id}` and `safelight volume \
             retire {id}`\n",
            plain(&volume.title()),
            plain(&volume.site),
            age(days)
        );
    }
    text
}

pub(super) fn volumes_table(volumes: &[VolumeDoc]) -> String {
    let row = |volume: &VolumeDoc| {
        let state = match volume.state {
            VolumeState::Ok | VolumeState::Full | VolumeState::Unavailable if volume.problem.is_some() => {
                "UNREADABLE"
            }
            VolumeState::Ok => "ok",
            VolumeState::Full => "FULL",
            VolumeState::ReadOnly => "READ-ONLY",
            VolumeState::Unavailable => "not there",
            VolumeState::Lost => "LOST",
            VolumeState::Leaving => "leaving",
            VolumeState::Retired => "retired",
        };
        vec![
            short(&volume.id),
            volume.node_name.clone().unwrap_or_else(|| short(&volume.node)),
            volume.site.clone(),
            volume.media.clone(),
            bytes(volume.used_bytes),
            bytes(volume.capacity_bytes),
            volume.age_days.map(age).unwrap_or_default(),
            state.to_owned(),
            volume.path.clone().unwrap_or_default(),
        ]
    };
    let head = [
        ("drive", Left),
        ("computer", Left),
        ("place", Left),
        ("kind", Left),
        ("used", Right),
        ("of", Right),
        ("age", Left),
        ("", Left),
        ("", Left),
    ];
    table(&head, volumes.iter().map(row))
}

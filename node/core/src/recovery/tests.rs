use rand_chacha::ChaCha8Rng;
use rand_core::{Rng, SeedableRng};

use super::*;

fn id(number: u8) -> NodeId {
    NodeId([number; 32])
}

fn site(name: &str) -> Site {
    Site::new(name).unwrap()
}

/// A silent studio that was last used at `last_used_ms`.
fn studio(number: u8, name: &str, place: &str, last_used_ms: u64) -> Computer {
    Computer {
        id: id(number),
        name: name.into(),
        site: site(place),
        is_studio: true,
        answers: false,
        is_lost: false,
        has_left: false,
        last_used_ms: Some(last_used_ms),
        has_folders: true,
        has_folder_here: false,
        replaced: Vec::new(),
    }
}

fn found(name: &str, place: &str, computers: &[Computer]) -> Predecessor {
    find_predecessor(name, &site(place), computers)
}

fn situation(computers: Vec<Computer>, folders: Vec<Folder>, free: &[u64]) -> Situation {
    Situation {
        name: "new".into(),
        site: site("studio"),
        computers,
        folders,
        free_bytes: free.iter().enumerate().map(|(disk, free)| (Disk(disk), *free)).collect(),
        shared_disks: [Disk(0)].into(),
        download_bytes: 1001,
        download_bytes_per_second: 100,
    }
}

fn folder(missing_bytes: u64, changed_ms: u64, disk: Option<usize>) -> Folder {
    let disk = disk.map(Disk);
    Folder {
        studio: id(1),
        missing_bytes,
        has_catalog: false,
        changed_ms,
        disk,
        is_placed: true,
        is_filling: false,
    }
}

#[test]
fn a_trial_of_the_kit_is_not_replaced_even_if_it_took_the_studios_name_and_place() {
    let trial =
        Computer { has_folders: false, replaced: vec![(id(1), 20)], ..studio(2, "new", "studio", 21) };
    assert_eq!(found("new", "studio", &[studio(1, "desk", "atelier", 30), trial]), Predecessor::Known(id(1)));
}

#[test]
fn a_second_fire_replaces_the_second_computer_and_gives_up_both() {
    let second = Computer { replaced: vec![(id(1), 20)], ..studio(2, "second", "studio", 21) };
    let plan =
        plan(&situation(vec![studio(1, "desk", "studio", 10), second], vec![], &[]), &Choices::default());
    assert_eq!(plan.replaces, Predecessor::Known(id(2)));
    assert_eq!(plan.gives_up, [id(1), id(2)].into());
    assert_eq!(plan.download_seconds, 11);
}

#[test]
fn names_places_and_drives_tell_studios_apart_unless_they_disagree() {
    let all =
        [studio(1, "desk", "studio", 10), studio(2, "retouch", "studio", 30), studio(3, "desk", "home", 20)];
    assert_eq!(found("Retouch", "studio", &all), Predecessor::Known(id(2)));
    assert_eq!(found("desk", "studio", &all), Predecessor::Known(id(1)));
    assert_eq!(found("new", "home", &all), Predecessor::Known(id(3)));
    for (name, place) in [("new", "studio"), ("retouch", "home"), ("new", "elsewhere")] {
        assert_eq!(found(name, place, &all), Predecessor::Unclear(vec![id(2), id(3), id(1)]));
    }
    let with_drive = [all[0].clone(), Computer { has_folder_here: true, ..all[1].clone() }];
    assert_eq!(found("new", "studio", &with_drive), Predecessor::Known(id(2)));
}

#[test]
fn a_closed_laptop_is_not_replaced_while_the_desk_works() {
    let desk = Computer { answers: true, ..studio(1, "desk", "studio", 10) };
    assert_eq!(found("new", "studio", std::slice::from_ref(&desk)), Predecessor::None);
    assert_eq!(
        found("new", "studio", &[desk, studio(2, "laptop", "home", 30)]),
        Predecessor::Unclear(vec![id(2)])
    );
}

#[test]
fn a_folder_that_does_not_fit_leaves_its_room_to_the_others() {
    let catalog = Folder { has_catalog: true, ..folder(30, 1, Some(0)) };
    let folders = vec![folder(60, 2, Some(0)), folder(80, 3, Some(0)), catalog, folder(5, 4, None)];
    let plan = plan(&situation(vec![studio(1, "desk", "studio", 10)], folders, &[100]), &Choices::default());
    let steps = Vec::from_iter(plan.folders.iter().map(|step| (step.folder, step.fit)));
    assert_eq!(steps, [(2, Fit::Fits), (3, Fit::NoDrive), (1, Fit::Lacks(10)), (0, Fit::Fits)]);
    assert_eq!(plan.reserved_bytes, [(Disk(0), 90)].into());
}

#[test]
fn room_is_kept_on_the_built_in_disk_until_the_owner_has_placed_a_folder() {
    for (is_placed, reserved) in [(false, vec![(Disk(0), 30), (Disk(1), 30)]), (true, vec![(Disk(1), 30)])] {
        let folders = vec![Folder { is_placed, ..folder(30, 1, Some(1)) }];
        let situation = situation(vec![studio(1, "desk", "studio", 10)], folders, &[50, 1000]);
        assert_eq!(Vec::from_iter(plan(&situation, &Choices::default()).reserved_bytes), reserved);
    }
}

#[test]
fn a_folder_keeps_its_room_while_staged_files_make_it_seem_too_large() {
    for (is_filling, reserved) in [(true, vec![(Disk(0), 22)]), (false, vec![])] {
        let folders = vec![Folder { is_filling, ..folder(30, 1, Some(0)) }];
        let situation = situation(vec![studio(1, "desk", "studio", 10)], folders, &[22]);
        assert_eq!(Vec::from_iter(plan(&situation, &Choices::default()).reserved_bytes), reserved);
    }
}

#[test]
fn drawn_plans_keep_the_laws() {
    for seed in 0..2000 {
        let mut random = ChaCha8Rng::seed_from_u64(seed);
        let mut below = |end: u64| random.next_u64() % end;
        let mut computers = Vec::new();
        for number in 1..=1 + below(5) as u8 {
            let name = ["new", "desk", "laptop"][below(3) as usize];
            let place = ["studio", "home"][below(2) as usize];
            let replaced =
                (number > 1 && below(3) == 0).then(|| (id(1 + below(u64::from(number) - 1) as u8), below(9)));
            computers.push(Computer {
                is_studio: number == 1 || below(4) > 0,
                answers: below(4) == 0,
                has_folders: below(2) == 0,
                replaced: Vec::from_iter(replaced),
                ..studio(number, name, place, below(9))
            });
        }
        let mut folders = Vec::new();
        for _ in 0..below(5) {
            let disk = (below(4) > 0).then(|| below(2) as usize);
            folders.push(Folder { is_placed: below(2) == 0, ..folder(below(70), below(9), disk) });
        }
        let mut situation = situation(computers, folders, &[below(100), below(100)]);
        let first = plan(&situation, &Choices::default());

        let replaced = situation.computers.iter().find(|one| Some(one.id) == first.replaces.id());
        assert!(replaced.is_none_or(|one| one.is_studio && !one.answers), "{seed}");
        for computer in situation.computers.iter().filter(|one| first.gives_up.contains(&one.id)) {
            let is_accounted_for = replaced.is_some_and(|replaced| {
                replaced.id == computer.id || replaced.replaced.iter().any(|(id, _)| *id == computer.id)
            });
            assert!(is_accounted_for && !computer.answers, "{seed}");
        }
        for (disk, free) in &situation.free_bytes {
            let fitting = first.folders.iter().filter(|step| step.fit == Fit::Fits);
            let here =
                fitting.map(|step| &situation.folders[step.folder]).filter(|one| one.disk == Some(*disk));
            let needed: u64 = here.map(|one| one.missing_bytes).sum();
            let reserved = first.reserved_bytes.get(disk).copied().unwrap_or(0);
            assert!(needed <= reserved && reserved <= *free, "{seed}");
        }

        situation.computers.reverse();
        let second = plan(&situation, &Choices::default());
        assert_eq!((first.replaces.id(), first.gives_up), (second.replaces.id(), second.gives_up), "{seed}");
    }
}

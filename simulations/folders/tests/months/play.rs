//! Plays a story, and compares what is recorded and what comes back with plain copies of the drives.

use std::collections::{BTreeMap, BTreeSet};

use folder_simulations::disk::Stat;
use folder_simulations::merge::inherit;
use folder_simulations::scan::Keep;
use folder_simulations::tree::{Path, Tree, apply, files, is_frame, is_within, package, path_of};
use folder_simulations::view::as_it_lay;
use folder_simulations::wanted::{Job, Source, accept, follow, go_back, take_out};
use safelight_proto::id::HistoryId;
use safelight_proto::journal::{FileItem, Item, Presence};

use crate::drive::{Content, Drive, LOCK, Node, content_of, item_of, new_file};
use crate::merges::{sort, take_over_from};
use crate::story::{Act, Change, Mishap, Story};
use crate::studio::{ROUNDS, Studio, World, contents, restorable};
use crate::{Verdict, law};

const RESTLESS: &str = "render.mov";

/// All that has to come back of a folder.
type Copy = BTreeMap<Path, Node>;

fn plain(content: Content, is_tagged: bool, modified_ns: i64) -> Node {
    Node::File { content, is_tagged, stat: Stat { modified_ns, ..Stat::default() } }
}

fn copy_of_drive(drive: &Drive) -> Copy {
    let node = |node: &Node| match *node {
        Node::File { content, is_tagged, stat } => plain(content, is_tagged, stat.modified_ns),
        _ => node.clone(),
    };
    drive
        .nodes
        .iter()
        .filter(|(path, _)| *path != LOCK)
        .map(|(path, own)| (path.clone(), node(own)))
        .collect()
}

fn copy_of_tree(tree: Tree, has_tags: bool) -> Copy {
    let node = |item| match item {
        Item::File(file) if file.presence == Presence::There => {
            Some(plain(content_of(&file), has_tags && !file.tags.is_empty(), file.modified_ns))
        }
        Item::Folder(_) => Some(Node::Folder),
        Item::Link(_) => Some(Node::Link),
        _ => None,
    };
    as_it_lay(tree).into_iter().filter_map(|(path, item)| Some((path, node(item)?))).collect()
}

fn compare<T: PartialEq + std::fmt::Debug>(
    number: u8,
    wanted: &BTreeMap<Path, T>,
    found: &BTreeMap<Path, T>,
    counts: impl Fn(&Path) -> bool,
) -> Verdict {
    wanted.keys().chain(found.keys()).filter(|path| counts(path)).try_for_each(|path| {
        law(number, wanted.get(path) == found.get(path), || {
            format!("{} is {:?}, and not {:?}", path.escape_ascii(), found.get(path), wanted.get(path))
        })
    })
}

/// One place, through its computers.
struct Desk {
    studio: Studio,
    image: Option<Studio>,
    /// History, time and truth.
    moments: Vec<(HistoryId, u64, Copy)>,
}

pub fn play(story: &Story) -> Verdict {
    let mut world = World::default();
    let mut desks = story.drives.map(|drive| Desk {
        studio: Studio::new(drive, &mut world),
        image: None,
        moments: Vec::new(),
    });
    for (at, act) in &story.acts {
        let [desk, other] = desks.get_disjoint_mut([*at, 1 - at]).expect("two desks");
        desk.act(act, &other.studio, &mut world)?;
    }
    for desk in &mut desks {
        desk.fire(&mut world)?;
        for (history, time_ms, truth) in &desk.moments {
            compare(
                5,
                truth,
                &copy_of_tree(tree_at(&world, *history, *time_ms), !desk.studio.drive.is_coarse),
                |_| true,
            )?;
        }
    }
    Ok(())
}

fn tree_at(world: &World, id: HistoryId, time_ms: u64) -> Tree {
    let mark = world.journal.all().find(|history| history.id == id).and_then(|history| history.at(time_ms));
    mark.map(|mark| world.journal.tree(id, mark.id)).unwrap_or_default()
}

impl Desk {
    fn act(&mut self, act: &Act, other: &Studio, world: &mut World) -> Verdict {
        let studio = &mut self.studio;
        match act {
            Act::Change(change) => _ = studio.drive.change(change, &mut world.truth),
            Act::Round(mishap) => _ = studio.round(true, mishap, world)?,
            Act::Rest(is_busy) => self.rest(*is_busy, world)?,
            Act::Card(mishap) => self.card(mishap, world)?,
            Act::Fetch(is_asked, mishap) => {
                if *is_asked {
                    studio.merge_with(other.home.history.id, other.home.head, sort, world);
                    studio.restore(mishap, world)?;
                }
                self.fetch(tree_at(world, other.home.history.id, u64::MAX), *is_asked, mishap, world)?
            }
            Act::TakeOver(mishap) => {
                take_over_from(studio, other, world)?;
                studio.restore(mishap, world)?;
            }
            Act::Free(folder, mishap) => {
                let chosen = |path: &[u8], _: &Item| is_within(path, folder.as_bytes());
                studio.check_out(|scan, _| take_out(scan, &chosen), true, mishap, world)?;
            }
            Act::Restore(mishap) => _ = studio.restore(mishap, world)?,
            Act::GoBack(moment, folder, mishap) => self.go_back(*moment, folder.as_bytes(), mishap, world)?,
            Act::Accept => {
                let edits = accept(&studio.home.tree);
                apply(&mut studio.home.tree, edits);
                studio.is_trusted = true;
            }
            Act::InUse(file) => studio.drive.in_use.extend(studio.drive.pick(*file).map(|(path, _)| path)),
            Act::Close(folder) => _ = studio.drive.closed.insert(folder.as_bytes().to_vec()),
            Act::Unreadable(file) => {
                world.unreadable.extend(studio.drive.pick(*file).map(|(_, file)| content_of(&file)))
            }
            Act::Relief => self.relief(world),
            Act::Clock(years) => studio.years_ahead = *years,
            Act::Unplug => {
                let (drive, before) = (std::mem::take(&mut studio.drive), studio.home.tree.clone());
                (0..2).try_for_each(|_| studio.round(false, &Mishap::None, world).map(drop))?;
                studio.drive = drive;
                law(6, studio.home.tree == before, || "an absent drive changed the records".into())?;
            }
            Act::SwapDrive => self.survives(6, world, |studio, world| {
                (studio.drive.nodes, studio.drive.born_ns) = (BTreeMap::new(), world.truth.tick().into());
                studio.drive.change(&Change::Save("Smith/a.jpg".into()), &mut world.truth);
            })?,
            Act::Ransomware(renames) => {
                self.survives(7, world, |studio, world| scramble(studio, *renames, world))?
            }
            Act::Rot(file) => self.rot(*file, world)?,
            Act::TakeImage => self.image = Some(studio.clone()),
            Act::PutImageBack(with_home) => self.put_image_back(*with_home, world)?,
            Act::Fire => self.fire(world)?,
        }
        Ok(())
    }

    fn relief(&mut self, world: &mut World) {
        (self.studio.drive.in_use, self.studio.drive.closed, world.unreadable) = Default::default();
        self.studio.drive.nodes.remove(LOCK);
    }

    fn rest(&mut self, is_busy: bool, world: &mut World) -> Verdict {
        let studio = &mut self.studio;
        studio.catch_up(world);
        for _ in 0..ROUNDS {
            if is_busy {
                studio.drive.change(&Change::Save(RESTLESS.into()), &mut world.truth);
            }
            if !studio.round(true, &Mishap::None, world)? {
                break;
            }
        }
        let (drive, history) = (&studio.drive, &studio.home.history);
        let (truth, recorded) =
            (copy_of_drive(drive), copy_of_tree(tree_at(world, history.id, u64::MAX), !drive.is_coarse));
        let is_package_stuck = studio.held.iter().any(|path| package(path).is_some());
        let troubled = Vec::from_iter(drive.closed.iter().chain(&drive.in_use).chain(&studio.held));
        let waits = |path: &Path| {
            // A damaged file waits for those that change with it.
            let is_noise = drive.file(path).is_some_and(|file| !content_of(&file).is_multiple_of(2));
            (is_busy && (path == RESTLESS.as_bytes() || is_noise))
                || (is_package_stuck && package(path).is_some())
                || troubled.iter().any(|own| is_within(path, own))
        };
        let number = if is_busy {
            4
        } else if troubled.is_empty() {
            1
        } else {
            9
        };
        compare(number, &truth, &recorded, |path| !waits(path))?;
        self.moments.extend(
            history
                .moments
                .last()
                .filter(|_| truth == recorded)
                .map(|mark| (history.id, mark.time_ms, truth)),
        );
        Ok(())
    }

    /// Gives what a restore would give, once all is recorded.
    fn calm(&mut self, world: &mut World) -> Verdict<BTreeMap<Path, Content>> {
        self.relief(world);
        self.rest(false, world).map(|()| restorable(&self.studio.home.tree))
    }

    /// Whatever was good before a disaster is what a restore gives after it.
    fn survives(
        &mut self,
        number: u8,
        world: &mut World,
        disaster: impl FnOnce(&mut Studio, &mut World),
    ) -> Verdict {
        let mut before = self.calm(world)?;
        before.retain(|path, content| {
            content.is_multiple_of(2)
                && self.studio.home.tree.get(path).and_then(Item::file).is_none_or(|file| {
                    file.doubt.is_none() && file.other.as_ref().is_none_or(|other| other.doubt.is_none())
                })
        });
        disaster(&mut self.studio, world);
        let after = BTreeSet::from_iter(self.calm(world)?.into_values());
        before.iter().try_for_each(|(path, content)| {
            law(number, after.contains(content), || format!("no restore gives {}", path.escape_ascii()))
        })
    }

    fn rot(&mut self, number: usize, world: &mut World) -> Verdict {
        self.calm(world)?;
        let Some((path, good)) = self.studio.rot(number, world) else { return Ok(()) };
        let latest = self.calm(world)?;
        law(7, latest.get(&path) == Some(&good) && self.studio.held.contains(&path), || {
            "rot was taken for an edit".into()
        })?;
        self.studio.restore(&Mishap::None, world)?;
        law(11, self.studio.drive.contents().get(&path) == Some(&good), || "rot was not mended".into())
    }

    fn put_image_back(&mut self, with_home: bool, world: &mut World) -> Verdict {
        let Some(image) = self.image.clone() else { return Ok(()) };
        if with_home {
            self.studio = image;
            self.studio.restart(world);
            return Ok(());
        }
        self.survives(7, world, |studio, world| {
            studio.drive =
                Drive { born_ns: world.truth.tick().into(), held: studio.drive.held.clone(), ..image.drive };
        })
    }

    fn card(&mut self, mishap: &Mishap, world: &mut World) -> Verdict {
        let file = |name: &str| {
            (
                format!("Smith/{name}").into_bytes(),
                Item::File(FileItem { name: name.into(), ..new_file(&mut world.truth) }),
            )
        };
        let card = Tree::from(["a.nef", "a.xmp", "b.nef"].map(file));
        let photos = BTreeSet::from_iter(restorable(&card).into_values());
        world.stored.extend(&photos);
        let job = Job {
            own: self.studio.home.tree.clone(),
            sources: vec![Source { is_folder: false, ..Source::of(card) }],
            is_asked: false,
        };
        let is_done = bring(&mut self.studio, &job, mishap, world)?;
        law(3, !is_done || photos.is_subset(&self.studio.drive.contents().into_values().collect()), || {
            "a photo of the card was left out".into()
        })
    }

    fn fetch(&mut self, theirs: Tree, is_asked: bool, mishap: &Mishap, world: &mut World) -> Verdict {
        let job = Job::new(self.studio.home.tree.clone(), vec![theirs.clone()], is_asked);
        bring(&mut self.studio, &job, mishap, world)?;
        let truth = restorable(&theirs);
        if !is_asked || truth.is_empty() || files(&theirs).any(|(_, file)| file.doubt.is_some()) {
            return Ok(());
        }
        let is_photo = |path: &Vec<u8>| is_frame(path_of(path));
        let is_put_away = !truth.keys().any(is_photo) && files(&theirs).any(|(key, _)| is_photo(key));
        let mut laptop = Studio::new((false, false), world);
        let is_done = bring(&mut laptop, &Job::new(Tree::new(), vec![theirs], true), &Mishap::None, world)?;
        let mut fetched = laptop.drive.contents();
        if is_put_away {
            // Removing all photos of a job is no culling, so they come along with what was left behind.
            fetched.retain(|path, _| truth.contains_key(path));
        }
        compare(12, &truth, &fetched, |_| is_done)
    }

    fn go_back(&mut self, moment: usize, folder: &[u8], mishap: &Mishap, world: &mut World) -> Verdict {
        let Some((history, time_ms, truth)) = self.moments.get(moment % self.moments.len().max(1)) else {
            return Ok(());
        };
        let then = as_it_lay(tree_at(world, *history, *time_ms));
        let (rules, author) = (self.studio.rules(), self.studio.author(world));
        let chosen = |path: &[u8], _: &Item| is_within(path, folder);
        let is_done = self.studio.check_out(
            |scan, _| go_back(scan, &then, &chosen, rules, author),
            true,
            mishap,
            world,
        )?;
        // What was freed then may stay. A folder that stays keeps its spelling.
        let freed =
            Vec::from_iter(contents(&then, &[Presence::Freed]).into_keys().map(|path| rules.key(&path)));
        let [truth, now] = [truth, &copy_of_drive(&self.studio.drive)]
            .map(|copy| Copy::from_iter(copy.iter().map(|(path, node)| (rules.key(path), node.clone()))));
        let is_meant = |path: &Path| folder.is_empty() || (!rules.folds && is_within(path, folder));
        let is_done = is_done
            && self.studio.drive.in_use.is_empty()
            && !self.studio.drive.closed.iter().any(|closed| is_within(folder, closed));
        compare(1, &truth, &now, |path| {
            is_done && is_meant(path) && !freed.iter().any(|own| is_within(own, path))
        })
    }

    fn fire(&mut self, world: &mut World) -> Verdict {
        let good = self.calm(world)?;
        let Drive { folds, is_coarse, .. } = self.studio.drive;
        let old = std::mem::replace(&mut self.studio, Studio::new((folds, is_coarse), world));
        self.image = None;
        self.studio.merge_with(old.home.history.id, u64::MAX, inherit, world);
        self.studio.drive.held.clone_from(&old.drive.held);
        self.studio.restore(&Mishap::None, world)?;
        let there = BTreeSet::from_iter(self.studio.drive.contents().into_values());
        good.iter().try_for_each(|(path, content)| {
            law(1, there.contains(content), || format!("{} did not come back", path.escape_ascii()))
        })?;
        let is_plain = old.held.is_empty()
            && old.home.tree.values().all(|item| !matches!(item, Item::Awaited(_)))
            && contents(&old.home.tree, &[Presence::Missing, Presence::Freed]).is_empty();
        compare(1, &copy_of_drive(&old.drive), &copy_of_drive(&self.studio.drive), |_| is_plain)
    }
}

pub fn bring(studio: &mut Studio, job: &Job, mishap: &Mishap, world: &mut World) -> Verdict<bool> {
    let rules = studio.rules();
    studio.check_out_keeping(
        Keep::Needed(&job.needs()),
        |scan, facts| follow(scan, job, rules, facts),
        false,
        mishap,
        world,
    )
}

/// Turns all files into noise, if they are many.
fn scramble(studio: &mut Studio, renames: bool, world: &mut World) {
    let all = studio.drive.contents();
    let sound = contents(&studio.home.tree, &[Presence::There])
        .into_iter()
        .filter(|(path, content)| content.is_multiple_of(2) && package(path).is_none());
    if sound.count() < 5.max(restorable(&studio.home.tree).len() / 2) {
        return;
    }
    for path in all.keys() {
        let new = new_file(&mut world.truth);
        let noise = item_of(
            content_of(&new) + 1,
            false,
            Stat { bytes: new.bytes, modified_ns: new.modified_ns, ..Stat::default() },
        );
        studio.drive.nodes.remove(path);
        studio.drive.save(
            &[&path[..], if renames { &b".locked"[..] } else { b"" }].concat(),
            &noise,
            &mut world.truth,
        );
    }
}

//! `working free`: takes the files of safe shoots out of a folder.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::{Duration, Instant};

use safelight_common::units::quoted;
use safelight_common::{Failure, Reporter};
use safelight_core::safety::{self, Action, Cause, DriveCheck, Release};
use safelight_engine::workers::drives;
use safelight_folders::jobs::shoots::Members;
use safelight_library::Library;
use safelight_library::checkout::account::text;
use safelight_library::checkout::error::WorkingError;
use safelight_library::checkout::folder::Folder;
use safelight_library::checkout::{Checkout, Manner};
use safelight_library::folders::back::Chosen;
use safelight_library::folders::free::{FreedDoc, free};
use safelight_library::folders::other_jobs::guests_in;
use safelight_library::ingest::card::{needed_silent, reliance};
use safelight_library::layout::members_of;
use safelight_library::listing::Listing;
use safelight_library::shoots::{ShootView, find_shoot, list_shoots, title};
use safelight_proto::journal::Presence;

pub(super) async fn members(library: &Library, shoot: &ShootView) -> Result<Members, Failure> {
    members_of(&library.engine, shoot, &Listing::of(&library.engine, shoot, Vec::new()).await?).await
}

const CATCHING_UP: Duration = Duration::from_secs(10);

/// Frees nothing unless every one of the shoots is safe on drives that answered lately.
pub(super) async fn free_shoots(
    folder: &Folder,
    shoots: &[String],
    dry_run: bool,
    fewer_copies: bool,
    reporter: &Reporter,
) -> Result<FreedDoc, Failure> {
    let safe = safe_shoots(folder, shoots, fewer_copies, reporter).await?;
    let own = safe.clone();
    let mut guests = BTreeSet::new();
    for shoot in &safe {
        let found = guests_in(folder, shoot).await?.into_iter();
        guests.extend(found.filter(|guest| guest.file.presence == Presence::There).map(|guest| guest.path));
    }
    let staying: Vec<String> =
        guests.iter().map(|path| format!("{}: it is in another job's folder", text(path))).collect();
    let chosen: Chosen = Arc::new(move |path, item| {
        !guests.contains(path) && item.file().is_some_and(|file| own.iter().any(|shoot| shoot.has(file)))
    });
    // With no copy to spare, damage that only reading shows has to count before anything goes.
    if fewer_copies && !dry_run {
        free(&Checkout::begin(folder, Manner::Rehearsal, reporter).await?, Arc::clone(&chosen)).await?;
        safe_shoots(folder, shoots, fewer_copies, reporter).await?;
    }
    let checkout =
        Checkout::begin(folder, if dry_run { Manner::Rehearsal } else { Manner::Asked }, reporter).await?;
    let strays = folder
        .with(move |folder| {
            folder.recorded(|_, item| {
                item.file().is_some_and(|file| {
                    file.presence == Presence::There
                        && safe.iter().any(|shoot| shoot.is_named_by(file) && !shoot.has(file))
                })
            })
        })
        .await?;
    let mut freed = free(&checkout, chosen).await?;
    freed.kept.extend(strays.keys().map(|path| format!("{}: the shoot does not have it", text(path))));
    freed.kept.extend(staying);
    Ok(freed)
}

async fn safe_shoots(
    folder: &Folder,
    shoots: &[String],
    fewer_copies: bool,
    reporter: &Reporter,
) -> Result<Vec<Members>, Failure> {
    let (engine, mut safe) = (&folder.library.engine, Vec::new());
    let all = list_shoots(engine).await?;
    // A computer that has just come back has not told yet what it knows.
    let patience = Instant::now() + CATCHING_UP;
    while Instant::now() < patience && engine.core.ask(|node| node.is_behind()).await? {
        tokio::time::sleep(CATCHING_UP / 50).await;
    }
    let check = drives::refresh_fully(engine).await;
    for text in shoots {
        let shoot = find_shoot(&all, text)?;
        let name = title(&shoot);
        safe.push(members(&folder.library, &shoot).await?);
        let check = check.clone();
        let health = engine.health();
        let asked = engine.core.ask(move |node| {
            let clear = |check: &DriveCheck| {
                let release =
                    Release { ids: &shoot.ids, rule: shoot.rule, check, accepts_fewer_copies: fewer_copies };
                safety::clear(node, health, Action::Free(&release))
            };
            clear(&check).map(|_| needed_silent(node, &check, |check| clear(check).is_ok()))
        });
        let relies_on = asked.await?.map_err(|refusal| {
            if refusal.causes().all(|cause| cause == Cause::OriginalsAreACopy) {
                WorkingError::OriginalsCount { shoot: name.clone(), folder: quoted(&folder.path) }
            } else {
                WorkingError::NotSafeYet { shoot: name.clone() }
            }
        })?;
        // Unlike formatting a card, freeing can wait, so every computer that the rule needs must answer now.
        if let Some(warning) = reliance(&relies_on) {
            reporter.notice(warning);
            return Err(WorkingError::NotSafeYet { shoot: name }.into());
        }
    }
    Ok(safe)
}

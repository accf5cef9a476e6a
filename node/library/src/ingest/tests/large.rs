//! Shoots and snapshots that are too large to be in memory at once.

use safelight_folders::tree::Edits;
use safelight_proto::journal::Item;

use super::*;
use crate::browse::index::Builder;
use crate::checkout::folder::Folder;
use crate::checkout::staging::mark;
use crate::checkout::unfinished::UnfinishedCopy;
use crate::checkout::{Checkout, Manner};
use crate::folders::refill::count;
use crate::layout::Today;
use crate::listing::sections::Sections;
use crate::listing::{Listing, shown};
use crate::shoots::{ShootView, shoot_called};
use crate::workers::publish::CHANGES_AT_A_TIME;

fn fill_card(lab: &Lab, camera: u8) {
    for folder in 0..6 {
        for file in 0..3 {
            let content = format!("camera {camera}, folder {folder}, file {file}");
            lab.put(format!("DCIM/10{folder}/IMG_{file}.CR3"), content.as_bytes());
            lab.put(format!("DCIM/10{folder}/IMG_{file}.xmp"), format!("sidecar of {content}").as_bytes());
        }
    }
}

async fn listing_of(lab: &Lab, name: &str) -> (ShootView, Listing) {
    let engine = &lab.library().engine;
    let shoot = shoot_called(engine, name).await.unwrap().unwrap();
    let listing = Listing::of(engine, &shoot, Vec::new()).await.unwrap();
    (shoot, listing)
}

#[tokio::test(flavor = "multi_thread")]
async fn an_ingest_in_sections_gives_the_same_names_numbers_and_index() {
    let lab = Lab::with(&["ssd"]).await;
    // The second camera has the names of the first, and its card comes twice.
    for camera in [1, 2, 2] {
        fill_card(&lab, camera);
        lab.run("whole", Settings::default()).await;
        lab.run("divided", Settings { roll_files: 4, ..Settings::default() }).await;
    }
    let mut names = Vec::new();
    for name in ["whole", "divided"] {
        let (shoot, listing) = listing_of(&lab, name).await;
        let files = listing.files(shown(&shoot));
        names.push(Vec::from_iter(files.map(|file| (file.name.clone(), file.number, file.entry().hash))));
    }
    assert_eq!(names[0].len(), 72);
    assert_eq!(names[0], names[1]);

    let (shoot, listing) = listing_of(&lab, "divided").await;
    let places = |listing: &Listing| {
        let files = listing.files(shown(&shoot));
        Vec::from_iter(files.map(|file| (file.name, file.places[0].roll, file.places[0].number)))
    };
    let mut sections = Sections::with_size(&lab.library().engine, &shoot, 2).await.unwrap();
    let mut in_sections = Vec::new();
    let mut builder = Builder::default();
    while let Some(lists) = sections.next().await.unwrap() {
        let section = lists.listing();
        in_sections.push(places(&section));
        builder.add_files(&Vec::from_iter(section.files(shown(&shoot))), &Today::default());
    }
    assert_eq!(in_sections.len(), 6);
    assert_eq!(in_sections.concat(), places(&listing));

    let mut whole = Builder::default();
    whole.add_files(&Vec::from_iter(listing.files(shown(&shoot))), &Today::default());
    let paths = |builder: Builder| {
        let bytes = builder.finish();
        let index = crate::browse::index::Index::read(&bytes).unwrap();
        Vec::from_iter(index.rows().map(|row| index.path(&row)))
    };
    assert_eq!(paths(builder), paths(whole));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_snapshot_that_is_written_in_steps_counts_once() {
    let lab = Lab::with(&["ssd"]).await;
    let folder = Folder::at(lab.library(), &lab.card());
    for jobs in [1, CHANGES_AT_A_TIME + 2] {
        let edits =
            Edits::from_iter((0..jobs).map(|at| (format!("job {at}").into(), Some(Item::folder(0o755)))));
        folder.with(move |folder| folder.state().and_then(|_| folder.record(&edits))).await.unwrap();
        crate::moments::written(lab.library()).await;
    }
    let store = folder.store();
    let history = store.histories(|history| history.subject.is_folder(), usize::MAX).unwrap().remove(0);
    assert_eq!(Vec::from_iter(history.moments.iter().map(|mark| mark.continued)), [false, true, false]);
    let last = history.at(u64::MAX).unwrap();
    assert_eq!(store.tree(history.id, last.id).unwrap().len(), CHANGES_AT_A_TIME + 2);
    assert!(!store.has_unpublished().unwrap());
}

#[tokio::test(flavor = "multi_thread")]
async fn a_working_copy_that_was_noted_and_never_made_is_finished() {
    let lab = Lab::with(&["ssd"]).await;
    fill_card(&lab, 1);
    lab.run("Jones", Settings::default()).await;
    let engine = &lab.library().engine;
    let working = lab.dir.path().join("working");
    mark(&working).unwrap();
    engine.store.set("working.folder", working.to_str().unwrap()).unwrap();

    let (shoot, listing) = listing_of(&lab, "Jones").await;
    let card =
        listing.files(shown(&shoot)).map(|file| (file.places[0].roll, file.places[0].number)).collect();
    let (reporter, _reports) = Reporter::new(Duration::from_secs(5));
    let folder = Folder::working(lab.library()).unwrap();
    let checkout = Checkout::begin(&folder, Manner::Asked, &reporter).await.unwrap();
    let ingest = engine.scrubs.busy();
    UnfinishedCopy::note(&checkout, "Jones", &card, None).await;
    drop(ingest);

    let is_complete = async {
        while folder.with(count).await.unwrap().files < 36 {
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(120), is_complete).await.expect("all files are copied");
}

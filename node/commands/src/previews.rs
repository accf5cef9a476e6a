//! `previews`: a shoot as small JPEGs, to look through before its photos are here.

use std::sync::Arc;

use safelight_common::failure::Cause;
use safelight_common::{Failure, Outcome, RawPath, Reporter, Wanted, blocking};
use safelight_library::browse::thumbnails::sheets;
use safelight_library::destination::RestoreTarget;
use safelight_library::listing::{Listed, shown};
use safelight_library::restore::error::RestoringError;
use safelight_library::restore::files::parts;
use safelight_library::restore::slices::Slice;
use safelight_library::restore::target::Target;
use safelight_library::restore::work::Work;
use safelight_proto::id::Hash;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::action::Action;
use crate::app::App;
use crate::files::listing_of;

/// No camera puts a longer JPEG into a RAW.
const MAX_EMBEDDED_BYTES: u64 = 64 << 20;

/// Writes a JPEG for each photo of a shoot that has a thumbnail: `IMG_1.CR3.jpg`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Previews {
    /// The shoot.
    pub shoot: String,
    /// The folder to fill, absolute.
    pub to: RawPath,
    /// Of a RAW the camera's own preview rather than the thumbnail. These are read from the pieces.
    #[serde(default)]
    pub large: bool,
}

/// `previews`.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct PreviewsDoc {
    /// JPEGs in the folder now.
    pub files: u64,
    /// Their bytes.
    pub bytes: u64,
    /// Files of the shoot that have none, such as sidecars and films.
    pub without: u64,
}

impl Action for Previews {
    type Document = PreviewsDoc;
    const MEMBERS_ONLY: bool = false;

    async fn perform(self, app: &Arc<App>, reporter: &Reporter) -> Result<Outcome<PreviewsDoc>, Failure> {
        let (shoot, listing) = listing_of(&app.engine, &self.shoot, None, reporter).await?;
        let (large, small): (Vec<_>, Vec<_>) =
            listing.files(shown(&shoot)).partition(|file| self.large && embedded(file).is_some());
        let mut done = PreviewsDoc { without: (large.len() + small.len()) as u64, ..PreviewsDoc::default() };
        let target =
            Arc::new(blocking(move || RestoreTarget::new(self.to.as_path())).await.map_err(unwritten)?);
        let mut work = Work::new(&app.engine, Target::Nowhere, Vec::new(), reporter, "previews");
        let sheets = sheets(small.into_iter());
        let thumbnails: usize = sheets.iter().map(|sheet| sheet.thumbnails.len()).sum();
        work.tally.expect((large.len() + thumbnails) as u64, 0);
        for sheet in sheets {
            let jpegs = sheet.read(&app.library, &mut work).await?;
            for (jpeg, (_, path)) in jpegs.into_iter().zip(&sheet.thumbnails) {
                write(&target, path, jpeg, &mut done).await?;
                work.tally.file();
            }
        }
        for file in &large {
            let Some(slice) = embedded(file) else { continue };
            write(&target, file.path, work.slice(slice).await?, &mut done).await?;
            work.tally.file();
        }
        blocking(move || target.finish()).await.map_err(unwritten)?;
        Ok(Outcome::done(done))
    }
}

/// Where the preview inside a RAW lies.
fn embedded(file: &Listed<'_>) -> Option<Slice> {
    let (offset, len) = file.entry().details.embedded.filter(|(_, len)| *len <= MAX_EMBEDDED_BYTES)?;
    let places = file.places.iter().map(|place| parts(place.roll, place.entry)).collect();
    Some(Slice { places, range: offset..offset + len, hash: None })
}

async fn write(
    target: &Arc<RestoreTarget>,
    photo: &[u8],
    jpeg: Vec<u8>,
    done: &mut PreviewsDoc,
) -> Result<(), Failure> {
    let (target, path, len) = (Arc::clone(target), [photo, b".jpg"].concat(), jpeg.len() as u64);
    let written = blocking(move || {
        let mut file =
            target.create(&path, 0, Wanted { len, hash: Hash::of(&jpeg), modified: None, rights: None })?;
        file.write(&jpeg)?;
        file.finish()
    });
    written.await.map_err(unwritten)?;
    *done = PreviewsDoc { files: done.files + 1, bytes: done.bytes + len, without: done.without - 1 };
    Ok(())
}

fn unwritten(error: impl Into<Cause>) -> Failure {
    Failure::caused(error, |reason| RestoringError::Target { reason })
}

//! Writes down how an archive lay when it was taken in.

use std::path::PathBuf;
use std::sync::Arc;

use safelight_common::{Failure, blocking};
use safelight_engine::Engine;
use safelight_platform::path::real;
use safelight_proto::journal::Subject;

use super::look::{Scope, look};
use super::record::{log_of, record};
use crate::ingest::listed::Listed;
use crate::lookup::custody::Custody;

/// `shoots` are the folders in the archive `top` that became shoots, with the names of these.
pub async fn record_import(
    engine: &Arc<Engine>,
    top: PathBuf,
    shoots: &[(PathBuf, String)],
) -> Result<(), Failure> {
    let (log, mut shoots) = (log_of(Subject::Imported, &top), shoots.to_vec());
    let (mut look, shoots) = blocking(move || {
        let mut scope = Scope::default();
        scope.takes_all = true;
        shoots.iter_mut().for_each(|(folder, _)| *folder = real(folder));
        (look(&real(&top), &scope, None), shoots)
    })
    .await;
    look.files.sort_by(|a, b| a.source.path.cmp(&b.source.path));
    let mut records = Vec::new();
    for (folder, shoot) in shoots.iter().filter(|(folder, _)| folder.starts_with(&look.folder)) {
        let listed = Listed::of(engine, shoot).await?;
        let from = look.files.partition_point(|file| file.source.path < *folder);
        for (file, name) in look.files[from..]
            .iter()
            .map_while(|file| Some((file, file.source.path.strip_prefix(folder).ok()?)))
        {
            let like = listed
                .like(&file.source.clone().called(name), file.times.modified_ns)
                .filter(|like| like.custody > Custody::Deleted);
            records.extend(like.map(|like| file.record(like.content, shoot)));
        }
    }
    if records.is_empty() { Ok(()) } else { record(engine, &log, &look, records).await }
}

//! How the library stands, for all pages that show it.

use std::cmp::Reverse;
use std::collections::HashMap;
use std::sync::Arc;

use safelight_commands::overview::document::StatusDoc;
use safelight_commands::overview::summary::{self as overview, Circumstances};
use safelight_commands::serving::facts::{self, ShootStamp};
use safelight_commands::{App, status};
use safelight_common::{Failure, blocking};
use safelight_engine::workers::drives;
use safelight_library::browse::index::Summary;
use safelight_library::shoots::ShootDoc;

pub struct Glance {
    /// Without its shoots, and without risks.
    pub status: StatusDoc,
    pub summary: overview::Summary,
    /// The latest first.
    pub shoots: Vec<Shoot>,
}

pub struct Shoot {
    pub doc: Arc<ShootDoc>,
    /// The index in the cache that the summary is from.
    index: Arc<str>,
    /// When it last got files.
    pub added_ms: u64,
    /// `None` until the shoot is first indexed. After files are added, the previous summary is used until the new index is ready.
    pub summary: Option<Arc<Summary>>,
}

impl Shoot {
    pub fn name(&self) -> &str {
        self.doc.name.as_deref().unwrap_or("Unnamed shoot")
    }

    /// When it was taken, as far as that is known.
    pub fn date_ms(&self) -> i64 {
        self.summary.as_ref().and_then(|summary| summary.middle_ms).unwrap_or(self.added_ms as i64)
    }
}

/// The last glance, for the summaries in it: reading thousands from the cache takes a while.
#[derive(Default)]
pub struct Glances(tokio::sync::Mutex<Option<Arc<Glance>>>);

impl Glances {
    pub async fn now(&self, app: &Arc<App>) -> Result<Arc<Glance>, Failure> {
        let before = self.0.lock().await.clone();
        let glance = Arc::new(look(app, before).await?);
        *self.0.lock().await = Some(Arc::clone(&glance));
        Ok(glance)
    }
}

async fn look(app: &Arc<App>, before: Option<Arc<Glance>>) -> Result<Glance, Failure> {
    drives::refresh(app.engine()).await;
    let mut status = status::snapshot(app, status::Shoots::AllWithoutRisks).await?;
    let summary =
        status.summary.take().unwrap_or_else(|| overview::Summary::of(&status, &Circumstances::now()));
    let app = Arc::clone(app);
    let glance = blocking(move || {
        let stamps = facts::shoot_stamps(&app);
        let known = before.iter().flat_map(|glance| &glance.shoots).filter(|shoot| shoot.summary.is_some());
        let known: HashMap<_, _> = known.map(|shoot| (shoot.doc.name.as_deref(), shoot)).collect();
        let mut buffer = Vec::new();
        let shoot = |doc: Arc<ShootDoc>| {
            let ShootStamp { index, added_ms } = stamps.get(&doc.id).cloned().unwrap_or_default();
            let known = known.get(&doc.name.as_deref());
            let of = |known: &&Shoot| (known.index.clone(), known.summary.clone());
            // No index is made here: after a recovery the verdict would have to wait for all of them.
            let cached =
                || Some((index.clone(), Some(facts::cached_summary(&app, &index, &mut buffer)?.into())));
            let found = known.filter(|known| known.index == index).map(of).or_else(cached);
            let (index, summary) = found
                .or_else(|| known.filter(|known| known.doc.files <= doc.files).map(of))
                .unwrap_or_default();
            Shoot { doc, index, added_ms, summary }
        };
        let mut shoots: Vec<Shoot> = std::mem::take(&mut status.shoots).into_iter().map(shoot).collect();
        shoots.sort_by_cached_key(|shoot| Reverse(shoot.date_ms()));
        Glance { status, summary, shoots }
    });
    Ok(glance.await)
}

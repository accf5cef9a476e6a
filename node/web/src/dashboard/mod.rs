//! The dashboard: pages that show what commands answer, and forms that give commands.
//!
//! ```text
//! GET  ─▶ page ─▶ glance, or a command that only reads ─▶ HTML
//! POST ─▶ task ─▶ rights ─▶ job ─▶ back to the page, or to the job's own
//! ```

mod api;
mod glance;
mod jobs;
mod page;
mod pages;
mod reader;
mod retry;
mod rights;
mod task;

use std::sync::Arc;

use axum::Router;
use axum::extract::Request;
use axum::middleware::{Next, from_fn, from_fn_with_state};
use axum::response::Response;
use safelight_commands::App;
use safelight_engine::workers::drives;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use self::glance::Glances;
use self::jobs::Jobs;
use self::retry::Retries;

pub struct Dashboard {
    app: Arc<App>,
    jobs: Jobs,
    glances: Glances,
    retries: Retries,
}

type Routes = Router<Arc<Dashboard>>;

/// For people who are signed in. `stop` ends their jobs, and `jobs` waits for that.
pub fn routes(app: &Arc<App>, stop: &CancellationToken, jobs: &TaskTracker) -> Router {
    let (glances, retries) = Default::default();
    let dashboard =
        Arc::new(Dashboard { app: Arc::clone(app), jobs: Jobs::new(stop, jobs), glances, retries });
    let pages = pages::routes().route_layer(from_fn_with_state(Arc::clone(&dashboard), retry::lead_back));
    pages.route_layer(from_fn(mark_refresh)).merge(api::routes()).with_state(dashboard)
}

/// An open page refreshes itself every few seconds. That repeats the question of its first load, and must not list a bucket each time.
async fn mark_refresh(request: Request, next: Next) -> Response {
    if request.headers().contains_key("safelight-refresh") {
        drives::asked_at(0, next.run(request)).await
    } else {
        next.run(request).await
    }
}

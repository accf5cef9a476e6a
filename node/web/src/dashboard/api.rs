//! Jobs for programs: the commands of `/api/v1/command`, from anywhere, with a person's rights, and without waiting.

use axum::body::Body;
use axum::extract::Path;
use axum::http::StatusCode;
use axum::http::header::LOCATION;
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post};
use axum::{Json, Router};

use super::Routes;
use super::page::Page;
use super::task::Task;
use crate::fields::FORM_TIME;
use crate::frame::Refusal;
use crate::http::body;
use crate::job::JobDoc;

pub fn routes() -> Routes {
    Router::new()
        .route("/api/v1/jobs", post(start))
        .route("/api/v1/jobs/{id}", get(look).delete(stop))
        .route("/api/v1/jobs/{id}/events", get(events))
}

async fn start(page: Page, body: Body) -> Result<Response, Refusal> {
    let request = body::command(body, FORM_TIME).await?;
    let timeout = request.patience();
    let task = Task::new("Running a command from another program", "/activity", request.command);
    let begun = page.dashboard.jobs.start(&page, task, timeout).await?;
    Ok((StatusCode::CREATED, [(LOCATION, format!("/api/v1{}", begun.url()))], Json(begun.job.now()))
        .into_response())
}

async fn look(page: Page, Path(id): Path<String>) -> Result<Json<JobDoc>, Refusal> {
    Ok(Json(page.job(&id)?.job.now()))
}

async fn stop(page: Page, Path(id): Path<String>) -> Result<StatusCode, Refusal> {
    page.job(&id)?.job.stop();
    Ok(StatusCode::ACCEPTED)
}

async fn events(page: Page, Path(id): Path<String>) -> Result<Response, Refusal> {
    Ok(page.job(&id)?.job.events())
}

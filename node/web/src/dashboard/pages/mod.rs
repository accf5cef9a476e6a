//! One module for each page, with its forms and what they lead to.

mod activity;
mod add;
mod card;
mod history;
mod job;
mod line;
mod links;
mod moving;
mod overview;
mod places;
mod protect;
mod recover;
mod recovery_plan;
mod room;
mod settings;
mod shoot;
mod shoots;
mod trash;
mod way_back;
mod working;

use axum::Router;
use axum::response::IntoResponse;
use axum::routing::get;
use safelight_commands::accounts::Role;

use super::Routes;
use super::page::Page;
use super::task::act;
use crate::frame::Refusal;
use crate::picker;

pub fn routes() -> Routes {
    Router::new()
        .route("/", get(overview::overview))
        .route("/shoots", get(shoots::shoots))
        .route("/activity", get(activity::activity))
        .route(overview::concerns::LEAVE_OUT, act(overview::concerns::leave_out))
        .route(picker::FOLDERS, get(folders))
        .merge(working::routes())
        .merge(shoot::routes())
        .merge(add::routes())
        .merge(places::routes())
        .merge(line::routes())
        .merge(links::routes())
        .merge(recover::routes())
        .merge(history::routes())
        .merge(trash::routes())
        .merge(settings::routes())
        .merge(job::routes())
        .merge(moving::routes())
        .merge(recovery_plan::routes())
        .merge(protect::routes())
        .merge(room::routes())
        .merge(way_back::routes())
}

async fn folders(page: Page) -> Result<impl IntoResponse, Refusal> {
    page.visitor.must_be(Role::Owner)?;
    Ok(picker::list(page.query).await)
}

//! One module for each page, with its forms and what they lead to.

mod activity;
mod add;
mod card;
mod history;
mod job;
mod links;
mod overview;
mod places;
mod recover;
mod settings;
mod shoot;
mod shoots;
mod to_do;
mod trash;

use axum::Router;
use axum::routing::get;

use super::Routes;
use super::task::act;

pub fn routes() -> Routes {
    Router::new()
        .route("/", get(overview::overview))
        .route("/shoots", get(shoots::shoots))
        .route("/activity", get(activity::activity))
        .route(to_do::LEAVE_OUT, act(to_do::leave_out))
        .merge(shoot::routes())
        .merge(add::routes())
        .merge(places::routes())
        .merge(links::routes())
        .merge(recover::routes())
        .merge(history::routes())
        .merge(trash::routes())
        .merge(settings::routes())
        .merge(job::routes())
}

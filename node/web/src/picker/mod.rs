//! The folder picker: a text field, and a dialog that fills it. Without a script the field is typed.

mod listing;
pub mod mounts;
pub mod probe;
pub mod proposals;

use axum::Router;
use maud::{Markup, html};

pub use self::listing::list;
use crate::assets::{CSS, SCRIPT, asset};
use crate::forms::Input;

/// Where the script asks for folders. Whoever serves [`list`] there admits owners only.
pub const FOLDERS: &str = "/folders";

pub fn assets() -> Router {
    Router::new()
        .route("/assets/picker.css", asset(CSS, include_str!("picker.css")))
        .route("/assets/picker.js", asset(SCRIPT, include_str!("picker.js")))
}

/// A field for a folder on this computer. Browsers run a module once, however many fields name it.
pub fn folder(field: Input<'_>) -> Markup {
    html! {
        div.picker {
            link rel="stylesheet" href="/assets/picker.css";
            script type="module" src="/assets/picker.js" {}
            (field)
            button.button type="button" data-pick=(FOLDERS) aria-haspopup="dialog" { "Choose a folder" }
        }
    }
}

//! From the first pages to the node that follows them.

use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;

use safelight_common::{Failure, Notice, Token, blocking};
use safelight_engine::settings::web::keep_setup;
use safelight_store::Store;
use safelight_store::home::Home;

use crate::accounts::{People, Person};
use crate::recover::notes;

pub fn has_home(dir: &Path) -> bool {
    Home::open(dir).is_ok()
}

/// What the first pages leave for the node.
pub struct Handover {
    /// Who signs in from another computer.
    pub owner: Option<Person>,
    /// What a recovery said.
    pub notes: Vec<Notice>,
    /// Where the pages listened for another computer.
    pub listen: Option<SocketAddr>,
    /// What the browser calls this computer.
    pub host: Option<String>,
}

impl Handover {
    /// Writes it into the home, and signs in the browser that has `cookie`.
    pub async fn keep(self, dir: &Path, cookie: &Token) -> Result<(), Failure> {
        let Self { owner, notes, listen, host } = self;
        let database = Home::open(dir)?.database();
        let store = blocking(move || {
            let store = Store::open(&database)?;
            notes::keep(&store, notes)?;
            listen.map_or(Ok(()), |address| keep_setup(&store, address, host.as_deref())).map(|()| store)
        });
        let people = People::new(Arc::new(store.await?));
        let signed_in = people.change(|roster| {
            if let Some(owner) = &owner {
                roster.remove(&owner.name);
            }
            roster.sign_in(cookie.as_str(), owner.as_ref().map(|owner| owner.name.clone()));
            roster.people.extend(owner);
            Ok(())
        });
        signed_in.await
    }
}

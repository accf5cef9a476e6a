//! `cards`: the camera cards that are plugged in.

use std::sync::Arc;

use safelight_common::{Failure, Outcome, Reporter, blocking};
use safelight_library::cards::{CardDoc, card_at, plugged_in};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::action::Action;
use crate::app::App;

/// Lists the memory cards that are plugged in.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Cards {}

impl Action for Cards {
    type Document = CardsDoc;
    const MEMBERS_ONLY: bool = false;

    async fn perform(self, app: &Arc<App>, reporter: &Reporter) -> Result<Outcome<CardsDoc>, Failure> {
        let mut cards = Vec::new();
        for (folder, _) in blocking(plugged_in).await {
            cards.extend(card_at(&app.engine, &folder, reporter).await);
        }
        Ok(Outcome::done(CardsDoc { cards }))
    }
}

/// `cards`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct CardsDoc {
    /// The cards, by where they are.
    pub cards: Vec<CardDoc>,
}

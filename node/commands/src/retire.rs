//! `retire`: empties a node before it leaves.

use std::collections::BTreeSet;
use std::sync::Arc;

use safelight_common::{Failure, Outcome, Reporter};
use safelight_core::event::Event;
use safelight_engine::Engine;
use safelight_engine::resolve::node_named;
use safelight_engine::rights::RightsError;
use safelight_proto::id::VolumeId;
use safelight_proto::record::{Body, Leaver, Retired};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::action::Action;
use crate::app::App;
use crate::status::{Shoots, snapshot};
use crate::volumes::VolumesDoc;

/// Lets a node leave, once it is emptied.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Retire {
    /// By name or id.
    pub node: String,
}

impl Action for Retire {
    type Document = VolumesDoc;

    async fn perform(self, app: &Arc<App>, _reporter: &Reporter) -> Result<Outcome<VolumesDoc>, Failure> {
        let id = node_named(&app.engine, &self.node).await?;
        if app.reading_key.is_none() && id != app.me {
            return Err(RightsError::StudioOnly { what: "let another computer leave".into() }.into());
        }
        say_retired(&app.engine, Leaver::Node(id), true).await?;
        let own = app.core.ask(move |node| {
            let all = node.manifest().volumes().into_iter();
            all.filter(|(_, (host, _))| *host == id).map(|(volume, _)| volume).collect()
        });
        chosen(app, &own.await?).await
    }
}

pub(crate) async fn say_retired(engine: &Arc<Engine>, what: Leaver, retired: bool) -> Result<(), Failure> {
    if engine.core.ask(move |node| node.manifest().is_retired(&what)).await? != retired {
        engine.core.settle(Event::Say(vec![Body::Retired(Retired { what, retired })])).await?;
    }
    Ok(())
}

pub async fn chosen(app: &Arc<App>, chosen: &BTreeSet<VolumeId>) -> Result<Outcome<VolumesDoc>, Failure> {
    let mut volumes = snapshot(app, Shoots::None).await?.volumes;
    volumes.retain(|volume| chosen.iter().any(|id| id.to_string() == volume.id));
    Ok(Outcome::done(VolumesDoc { volumes }))
}

//! `rule`: the protection that is asked for, and what it buys.

use std::sync::Arc;

use safelight_common::typed::as_text;
use safelight_common::{Failure, Outcome, Reporter, units};
use safelight_core::event::Event;
use safelight_core::place::{LossRates, Planner, VolumeView};
use safelight_engine::Engine;
use safelight_engine::rights::studio_only;
use safelight_library::shoots::shoot_of;
use safelight_proto::id::{NodeId, VolumeId};
use safelight_proto::record::{Body, RuleInfo};
use safelight_proto::vocabulary::{Media, Role, Rule, Site};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::action::Action;
use crate::app::App;

/// Shows the rule, of the library or of one shoot.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RuleShow {
    /// One shoot only.
    pub shoot: Option<String>,
}

impl Action for RuleShow {
    type Document = RuleDoc;
    const MEMBERS_ONLY: bool = false;

    async fn perform(self, app: &Arc<App>, _reporter: &Reporter) -> Result<Outcome<RuleDoc>, Failure> {
        show_rule(&app.engine, self.shoot).await
    }
}

/// Asks for another rule.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RuleSet {
    /// The rule; its `spend` travels beside it.
    #[serde(with = "as_text")]
    #[schemars(with = "String")]
    pub rule: Rule,
    /// Most storage to spend, in percent of the data.
    pub spend_percent: Option<u32>,
    /// One shoot only.
    pub shoot: Option<String>,
}

impl Action for RuleSet {
    type Document = RuleDoc;

    async fn perform(self, app: &Arc<App>, _reporter: &Reporter) -> Result<Outcome<RuleDoc>, Failure> {
        let rule = Rule { spend: self.spend_percent, ..self.rule };
        studio_only(&app.engine, "change the rule")?;
        if rule.originals
            && self.shoot.is_some()
            && !app.engine.core.ask(|node| node.manifest().rule(None).originals).await?
        {
            return Err(Failure::usage(
                "originals count for a shoot only if they count for the library; nothing was changed",
            ));
        }
        let ids: Vec<_> = match self.shoot.clone() {
            Some(text) => shoot_of(&app.engine, text).await?.ids.into_iter().map(Some).collect(),
            None => vec![None],
        };
        let bodies = ids.into_iter().map(|shoot| Body::Rule(RuleInfo { shoot, rule })).collect();
        app.engine.core.settle(Event::Say(bodies)).await?;
        show_rule(&app.engine, self.shoot).await
    }
}

/// `rule show` and `rule set`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct RuleDoc {
    /// The rule, `C-M-S` with an optional `full`.
    pub rule: String,
    /// Most storage to spend, in percent of the data; null for the cheapest that meets the rule.
    pub spend_percent: Option<u32>,
    /// The shoot asked for; null for the library.
    pub shoot: Option<String>,
    /// Estimated chance to lose something within a year, 0 to 1; null when it cannot be told.
    pub yearly_loss: Option<f64>,
    /// What would change it: "a fourth site makes it ten times less likely".
    pub advice: Option<String>,
}

/// A roll of this size is planned to show what a rule comes to.
const EXAMPLE_ROLL: u64 = 1_000_000_000;

async fn show_rule(engine: &Arc<Engine>, shoot: Option<String>) -> Result<Outcome<RuleDoc>, Failure> {
    let (rule, shoot) = match shoot {
        Some(text) => {
            let found = shoot_of(engine, text).await?;
            (found.rule, found.name)
        }
        None => (engine.core.ask(|node| node.manifest().rule(None)).await?, None),
    };
    let here = engine.site.clone();
    let asked = engine.core.ask(move |node| {
        let topology = node.topology();
        let rates = LossRates::default();
        let plan = |topology| Planner::new(topology, rule, &rates, Some(&here)).plan(EXAMPLE_ROLL).ok();
        let now = plan(&topology);
        let more = plan(&topology.with_volume(another_site(&topology)));
        let better = now.as_ref().zip(more).filter(|(now, more)| more.yearly_loss < now.yearly_loss * 0.9);
        let odds = better.map(|(_, more)| units::odds(more.yearly_loss));
        let advice = odds.map(|odds| format!("One more place with a drive would make that {odds}."));
        (now.map(|plan| plan.yearly_loss), advice)
    });
    let (yearly_loss, advice) = asked.await?;
    let (rule, spend_percent) = (rule.to_string(), rule.spend);
    Ok(Outcome::done(RuleDoc { rule, spend_percent, shoot, yearly_loss, advice }))
}

/// A volume at a site that is not there yet, for what-if questions.
fn another_site(topology: &safelight_core::place::Topology) -> VolumeView {
    let mut name = String::from("another site");
    while topology.volumes().iter().any(|volume| Site::new(&name).as_ref() == Some(&volume.site)) {
        name.push('\'');
    }
    VolumeView {
        id: VolumeId([0xff; 16]),
        name: name.clone(),
        node: NodeId([0xff; 32]),
        role: Role::Vault,
        site: Site::new(&name).unwrap_or_else(|| topology.volumes()[0].site.clone()),
        media: Media::Nas,
        free: u64::MAX / 4,
        used: 0,
        also_at: Default::default(),
        same_drive_as: Default::default(),
        maybe_same_drive_as: Default::default(),
        domain: None,
        host: None,
        trust_declared: true,
    }
}

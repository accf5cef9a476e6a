//! The chance, per year, that photos are lost.

use safelight_core::place::{COMMON_CAUSE_PER_YEAR, Risk, Risks, UPLINK_MBIT, WORRYING_RISK_PER_YEAR};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The chance, per year and from 0 to 1, that anything of a shoot or of the library is lost, by cause.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct RiskDoc {
    /// Drives die, sites are lost, sectors cannot be read.
    pub hardware_and_sites: f64,
    /// What is added by sites without a studio that vanish unannounced.
    pub departure: f64,
    /// Both together. Software faults, ransomware and a lost phrase are in none of the three.
    pub total: f64,
    /// The total is more than 1 in 1,000.
    pub amber: bool,
    /// What is assumed; said once, for the library.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub assumptions: Option<AssumptionsDoc>,
}

/// What a [`RiskDoc`] rests on.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct AssumptionsDoc {
    /// Chance per year that a drive dies.
    pub drive_per_year: f64,
    /// Chance per year that a site is lost.
    pub site_per_year: f64,
    /// Chance per year that a site without a studio vanishes unannounced.
    pub departure_per_year: f64,
    /// Chance per year that a drive has a sector that cannot be read.
    pub unreadable_per_year: f64,
    /// Days until the fullest drive would be made up for, once it died.
    pub drive_repair_days: f64,
    /// Days until the fullest site would be made up for, once it was lost.
    pub site_repair_days: f64,
    /// Megabit per second, four fifths of which repairs use.
    pub uplink_mbit: f64,
    /// Days within which every shard is read once.
    pub scrub_days: f64,
    /// Not in the figures: the chance per year of what no layout helps against, software faults, ransomware and a lost
    /// phrase. An assumption.
    pub common_cause_per_year: f64,
}

/// The risk before and after what a plan is about; null where something cannot be read then.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct PlanRiskDoc {
    /// As things stand.
    pub before: Option<RiskDoc>,
    /// When all is done.
    pub after: Option<RiskDoc>,
}

/// One shoot's.
pub fn of_shoot(risk: Risk) -> RiskDoc {
    RiskDoc {
        hardware_and_sites: risk.hardware_and_sites,
        departure: risk.departure,
        total: risk.total(),
        amber: risk.total() > WORRYING_RISK_PER_YEAR,
        assumptions: None,
    }
}

/// That of all shoots together, with what is assumed for any of them.
pub fn of_library(risk: Risk, risks: &Risks) -> RiskDoc {
    let rates = risks.rates();
    let assumptions = AssumptionsDoc {
        drive_per_year: rates.drive,
        site_per_year: rates.site,
        departure_per_year: rates.departure,
        unreadable_per_year: rates.unreadable,
        drive_repair_days: rates.drive_repair_days,
        site_repair_days: rates.site_repair_days,
        uplink_mbit: UPLINK_MBIT,
        scrub_days: rates.scrub_days,
        common_cause_per_year: COMMON_CAUSE_PER_YEAR,
    };
    RiskDoc { assumptions: Some(assumptions), ..of_shoot(risk) }
}

//! The chance, per year, that photos are lost, for people who are no statisticians.

use safelight_common::units::odds;
use safelight_library::risk::{AssumptionsDoc, PlanRiskDoc, RiskDoc};

use crate::cli::table::Align::Left;
use crate::cli::table::table;

/// Beside every such figure.
pub const NOT_IN_IT: &str = "Not included: software faults, ransomware, a lost phrase.";

const HARDWARE: &str = "drives and places that fail";
const DEPARTURE: &str = "a friend or service that vanishes";

/// In `status`: by cause, what is assumed, and what is not covered. `settled` when all is safe.
pub fn risk(risk: &RiskDoc, settled: bool) -> String {
    let mut rows = vec![line(HARDWARE, risk.hardware_and_sites)];
    if risk.departure > 0.0 {
        rows.push(line(DEPARTURE, risk.departure));
        rows.push(line("together", risk.total));
    }
    let mut text =
        format!("\nChance of losing any shoot within a year\n{}", table(&[("", Left), ("", Left)], rows));
    text.extend(risk.assumptions.as_ref().map(assumptions));
    if risk.amber && settled {
        text +=
            "  That is more than 1 in 1,000. One more place or a stricter rule helps: safelight rule show\n";
    }
    text
}

/// In `plan`: how it would change.
pub fn change(risk: &PlanRiskDoc) -> String {
    let together = |risk: &RiskDoc| odds(risk.total);
    let what = "The chance of losing any shoot within a year";
    let sentence = match (&risk.before, &risk.after) {
        (None, None) => return String::new(),
        (Some(now), None) => format!("{what} is {} now; afterwards some cannot be read.", together(now)),
        (None, Some(then)) => format!("{what} would be {}; now some cannot be read.", together(then)),
        (Some(now), Some(then)) if together(now) == together(then) => {
            format!("{what} would stay {}.", together(now))
        }
        (Some(now), Some(then)) => format!("{what} would go from {} to {}.", together(now), together(then)),
    };
    let by_cause = |risk: &RiskDoc| {
        let rows = [line(HARDWARE, risk.hardware_and_sites), line(DEPARTURE, risk.departure)];
        table(&[("", Left), ("", Left)], rows)
    };
    let then = risk.after.as_ref().filter(|risk| risk.departure > 0.0).map(by_cause).unwrap_or_default();
    format!("{sentence}\n{then}{NOT_IN_IT}\n")
}

fn line(what: &str, chance: f64) -> Vec<String> {
    vec![what.to_owned(), odds(chance)]
}

fn assumptions(of: &AssumptionsDoc) -> String {
    let percent = |chance: f64| format!("{} %", (chance * 1000.0).round() / 10.0);
    format!(
        "  Assumed for a year: {} of drives die, {} of places are lost, {} of places without a studio vanish; what is lost\n  \
         is copied again within {:.0} days (a drive) or {:.0} (a place).\n  {NOT_IN_IT} Those happen to {}, whatever the drives.\n",
        percent(of.drive_per_year),
        percent(of.site_per_year),
        percent(of.departure_per_year),
        of.drive_repair_days.ceil(),
        of.site_repair_days.ceil(),
        odds(of.common_cause_per_year),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of(hardware: f64, departure: f64) -> RiskDoc {
        let total = hardware + departure;
        RiskDoc { hardware_and_sites: hardware, departure, total, amber: total > 1e-3, assumptions: None }
    }

    #[test]
    fn causes_stand_apart() {
        let assumed = AssumptionsDoc {
            drive_per_year: 0.014,
            site_per_year: 0.003,
            departure_per_year: 0.05,
            unreadable_per_year: 0.013,
            drive_repair_days: 2.2,
            site_repair_days: 16.0,
            uplink_mbit: 20.0,
            scrub_days: 30.0,
            common_cause_per_year: 1e-3,
        };
        let text = risk(&RiskDoc { assumptions: Some(assumed), ..of(1e-5, 1e-3) }, true);
        for part in [
            "drives and places that fail",
            "about 1 in 100,000\n",
            "vanishes  about 1 in 1,000\n",
            "together",
            "1.4 % of drives",
            "0.3 % of places",
            "5 % of places",
            "within 3 days (a drive) or 16",
            "Not included: software faults, ransomware, a lost phrase. Those happen to about 1 in 1,000",
            "rule show",
        ] {
            assert!(text.contains(part), "{part}: {text}");
        }
        assert!(
            !risk(&of(1e-5, 1e-3), false).contains("rule show"),
            "the remedies say more while something is unsafe"
        );
        let text = risk(&of(1e-5, 0.0), true);
        assert!(!text.contains("vanishes") && !text.contains("together") && !text.contains("Note"), "{text}");
    }

    #[test]
    fn a_change_is_one_sentence() {
        let plan = |before, after| change(&PlanRiskDoc { before, after });
        let text = plan(Some(of(1e-3, 1e-3)), Some(of(1e-6, 1e-5)));
        assert!(text.contains("from about 1 in 500 to about 1 in 90,000."), "{text}");
        for part in ["fail        about 1 in 1,000,000\n", "vanishes  about 1 in 100,000\n"] {
            assert!(text.contains(part), "{part}: {text}");
        }
        assert!(plan(Some(of(1e-3, 0.0)), Some(of(1.01e-3, 0.0))).contains("stay about 1 in 1,000."));
        assert!(plan(Some(of(1e-3, 0.0)), None).contains("afterwards some cannot be read"));
        assert!(plan(None, Some(of(1e-3, 0.0))).contains("now some cannot be read"));
        assert_eq!(plan(None, None), "");
    }
}

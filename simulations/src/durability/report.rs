//! What the command says: a table for people, a document for scripts, a drawing.

use std::path::PathBuf;

use safelight_core::place::COMMON_CAUSE_PER_YEAR;
use serde_json::{Value, json};

use super::case::{Assumptions, Case};
use super::{Estimate, Manner, drawing, formula, markov, monte_carlo, standard};

/// What is asked for.
#[derive(Debug, Clone)]
pub struct Request {
    /// A topology file; without one the standard cases are worked out.
    pub topology: Option<PathBuf>,
    /// Where to put the drawing.
    pub svg: Option<PathBuf>,
    /// A document and no table.
    pub json: bool,
    /// Of the Monte Carlo.
    pub seed: u64,
    /// Cycles of the Monte Carlo for each case.
    pub cycles: u32,
}

impl Default for Request {
    fn default() -> Self {
        Self { topology: None, svg: None, json: false, seed: 1, cycles: 100_000 }
    }
}

/// Works out what is asked for, and what to print. An error is a sentence for the user.
pub fn run(request: &Request) -> Result<String, String> {
    let cases = match &request.topology {
        None => standard_cases(),
        Some(path) => {
            let file = path.display().to_string();
            let text = std::fs::read_to_string(path).map_err(|e| format!("{file}: {e}"))?;
            vec![(Case::parse(&file, &text).map_err(|e| e.to_string())?, None)]
        }
    };
    let rows: Vec<Row> =
        cases.into_iter().map(|(case, expected)| Row::new(case, expected, request)).collect();
    if let Some(path) = &request.svg {
        let yours = request.topology.as_ref().and(rows.first()).map(|row| &row.case);
        std::fs::write(path, drawing(yours)).map_err(|e| format!("{}: {e}", path.display()))?;
    }
    Ok(match request.json {
        true => format!("{:#}\n", document(&rows, request)),
        false => page(&rows, request),
    })
}

/// Each with its reference figure.
pub(super) fn standard_cases() -> Vec<(Case, Option<f64>)> {
    let mut cases = Vec::new();
    for (column, site) in [0.003, 0.05].into_iter().enumerate() {
        for anchor in standard::anchors() {
            let name = format!("{}, sites {} %", anchor.case.name, site * 100.0);
            let assumptions = Assumptions { site, ..anchor.case.assumptions };
            cases.push((Case { name, assumptions, ..anchor.case }, Some(anchor.expected[column])));
        }
    }
    let spread = [(3, 2), (3, 1), (4, 2), (5, 2), (6, 2)];
    cases.extend(spread.map(|(sites, k)| (standard::spread(sites, k, Assumptions::default()), None)));
    cases
}

struct Row {
    case: Case,
    expected: Option<f64>,
    /// Nobody vanishes; and with departures.
    markov: [super::Markov; 2],
    formula: f64,
    played: Estimate,
}

impl Row {
    fn new(case: Case, expected: Option<f64>, request: &Request) -> Self {
        let mut staying = case.clone();
        staying.assumptions.departure = 0.0;
        Self {
            markov: [markov(&staying), markov(&case)],
            formula: formula(&case),
            played: monte_carlo(&case, request.seed, request.cycles, Manner::default()),
            case,
            expected,
        }
    }

    fn hardware(&self) -> f64 {
        self.markov[0].per_year
    }

    fn departure(&self) -> f64 {
        (self.markov[1].per_year - self.markov[0].per_year).max(0.0)
    }
}

fn page(rows: &[Row], request: &Request) -> String {
    let mut text = String::from("Chance per year to lose a shoot\n\n");
    let wide = rows.iter().map(|row| row.case.name.chars().count()).max().unwrap_or(0).max(6);
    text.push_str(&format!(
        "  {:wide$}  {:>7}  {:>9}  {:>9}  {:>9}  {:>9}  {:>19}  {:>10}  {:>8}\n",
        "layout",
        "storage",
        "hardware",
        "departure",
        "total",
        "formula",
        "Monte Carlo, 95 %",
        "first year",
        "reference"
    ));
    for row in rows {
        let expected = row.expected.map_or_else(|| "-".to_owned(), |chance| format!("{chance:.1e}"));
        text.push_str(&format!(
            "  {:wide$}  {:>6.2}x  {:>9.2e}  {:>9.2e}  {:>9.2e}  {:>9.2e}  {:>9.2e} ± {:>7.1e}  {:>10.2e}  {expected:>8}\n",
            row.case.name,
            row.case.stretch(),
            row.hardware(),
            row.departure(),
            row.markov[1].per_year,
            row.formula,
            row.played.per_year,
            (row.played.high - row.played.low) / 2.0,
            row.markov[1].first_year,
        ));
    }
    if let [row] = rows {
        let total = row.markov[1].per_year;
        text.push_str(&format!("\nThat is about 1 in {} per year; {}.\n", one_in(total), drives(&row.case)));
    }
    let common = one_in(COMMON_CAUSE_PER_YEAR);
    text.push_str(&format!(
        "\nHardware: drives die, sites are lost, sectors cannot be read. Departure: what vaults add that vanish unannounced.\n\
         Total and Monte Carlo (seed {}, {} cycles) are of the same process; the formula is what `status` uses. These are\n\
         the chances in any year of many; in the first one, in which nothing is broken at first, it is less.\n\
         Not covered: software faults, ransomware, a lost phrase; assumed to be about 1 in {common} per year whatever the\n\
         layout, and in none of the figures.\n",
        request.seed, request.cycles
    ));
    text
}

/// The layout in words.
fn drives(case: &Case) -> String {
    let place = |place: &super::Place| {
        let shards: Vec<String> = place.drives.iter().map(|drive| drive.shards.to_string()).collect();
        format!("{} {}", place.name, shards.join("+"))
    };
    let places: Vec<String> = case.places.iter().map(place).collect();
    format!("any {} of {} shards rebuild it, which lie at {}", case.k, case.n(), places.join(", "))
}

/// One digit and its noughts.
fn one_in(chance: f64) -> String {
    if chance <= 1e-15 {
        return "more than 1,000,000,000,000,000".into();
    }
    let digits = 10f64.powf((1.0 / chance).log10().floor());
    let number = (((1.0 / chance) / digits).round() * digits) as u64;
    let text = number.to_string();
    let apart = |(at, digit): (usize, char)| {
        let comma = at > 0 && (text.len() - at).is_multiple_of(3);
        comma.then_some(',').into_iter().chain([digit])
    };
    text.chars().enumerate().flat_map(apart).collect()
}

fn document(rows: &[Row], request: &Request) -> Value {
    let estimate = |of: &Estimate| {
        json!({
            "per_year": of.per_year, "low": of.low, "high": of.high, "cycles": of.cycles, "losses": of.losses,
            "seed": request.seed,
        })
    };
    let case = |row: &Row| {
        json!({
            "name": row.case.name,
            "k": row.case.k,
            "n": row.case.n(),
            "stretch": row.case.stretch(),
            "sites": row.case.places.iter().map(|place| json!({
                "name": place.name,
                "vanishes": place.vanishes,
                "drives": place.drives.iter().map(|drive| json!({
                    "media": drive.media.word(), "shards": drive.shards,
                })).collect::<Vec<_>>(),
            })).collect::<Vec<_>>(),
            "hardware_and_sites": row.hardware(),
            "departure": row.departure(),
            "total": row.markov[1].per_year,
            "markov": {
                "per_year": row.markov[1].per_year, "at_least": row.markov[1].at_least,
                "first_year": row.markov[1].first_year, "states": row.markov[1].states,
            },
            "monte_carlo": estimate(&row.played),
            "formula": row.formula,
            "research": row.expected,
            "assumptions": assumptions(&row.case.assumptions),
        })
    };
    json!({
        "cases": rows.iter().map(case).collect::<Vec<_>>(),
        "common_cause_per_year": COMMON_CAUSE_PER_YEAR,
    })
}

fn assumptions(of: &Assumptions) -> Value {
    json!({
        "drive": of.drive, "site": of.site, "departure": of.departure, "unreadable": of.unreadable,
        "data_tb": of.data_tb, "uplink_mbit": of.uplink_mbit, "notice_drive_days": of.notice_drive_days,
        "notice_site_days": of.notice_site_days, "scrub_days": of.scrub_days,
        "drive_repair_days": of.drive_repair_days, "site_repair_days": of.site_repair_days,
    })
}

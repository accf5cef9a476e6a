//! The demonstration: three sites on this machine, the studio destroyed, everything back from the phrase.
//!
//! It uses this program as a person would, by its public commands alone. `photos` makes a shoot, `stage` holds processes
//! and folders, `play` has the steps, and `compare` looks at every byte.

mod compare;
mod photos;
mod play;
mod stage;

use std::path::PathBuf;
use std::time::Instant;

use safelight_common::screen::tell;
use safelight_common::{Exit, Failure, Outcome};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use self::stage::{Interrupt, Stage};

/// `demo`.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct DemoDoc {
    /// What was done, in order.
    pub steps: Vec<StepDoc>,
    /// Photos in the demonstration shoot.
    pub files: u64,
    /// Their bytes.
    pub bytes: u64,
    /// Every byte came back.
    pub identical: bool,
    /// Every step went well.
    pub passed: bool,
    /// Bytes on all volumes over bytes of photos; null if it did not come so far.
    pub storage_factor: Option<f64>,
}

/// One step of the demonstration.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct StepDoc {
    /// What was done.
    pub name: String,
    /// It went well.
    pub ok: bool,
    /// How long it took.
    pub seconds: f64,
}

/// Plays the demonstration to its end and clears everything away, also when it fails or is interrupted.
///
/// Without `photos` a shoot is made up; `quiet` says nothing on the way.
pub fn run(photos: Option<PathBuf>, quiet: bool) -> Result<Outcome<DemoDoc>, Failure> {
    let interrupt = Interrupt::watch()
        .map_err(|error| Failure::new(format!("the demonstration cannot watch for Ctrl-C: {error}")))?;
    let mut stage = Stage::set(interrupt)?;
    let mut script = Script { document: DemoDoc::default(), quiet };
    let played = play::play(&mut stage, &mut script, photos);
    if let Err(failure) = &played {
        tell(&failure.told());
        stage.show_logs();
    }
    let cleared = script.step("clear everything away", || stage.clear());
    if let Err(failure) = &cleared {
        tell(&failure.told());
    }
    let mut document = script.document;
    document.passed = played.is_ok() && cleared.is_ok() && document.identical;
    let exit = if document.passed { Exit::Done } else { Exit::Failed };
    Ok(Outcome { exit, ..Outcome::done(document) })
}

/// What was done so far.
#[derive(Debug)]
struct Script {
    document: DemoDoc,
    quiet: bool,
}

impl Script {
    /// Does one step and notes how it went and how long it took.
    fn step<T>(&mut self, name: &str, work: impl FnOnce() -> Result<T, Failure>) -> Result<T, Failure> {
        if !self.quiet {
            tell(&format!("- {name}"));
        }
        let begun = Instant::now();
        let done = work();
        let seconds = begun.elapsed().as_secs_f64();
        self.document.steps.push(StepDoc { name: name.to_owned(), ok: done.is_ok(), seconds });
        done
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_document_keeps_its_keys() {
        let steps = vec![StepDoc { name: "ingest".into(), ok: true, seconds: 0.5 }];
        let demo =
            DemoDoc { steps, files: 1, bytes: 2, identical: true, passed: true, storage_factor: Some(2.0) };
        let expected = json!({"steps": [{"name": "ingest", "ok": true, "seconds": 0.5}], "files": 1, "bytes": 2,
            "identical": true, "passed": true, "storage_factor": 2.0});
        assert_eq!(serde_json::to_value(&demo).expect("JSON"), expected);
        assert_eq!(serde_json::from_value::<DemoDoc>(expected).expect("a document"), demo);
    }
}

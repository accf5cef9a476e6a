//! Restores the files that are put together in memory, window by window: compressed ones, and versions that share bytes with others.

use std::sync::Arc;

use safelight_common::{Failure, blocking};
use safelight_engine::fetch::Obstacle;

use super::passes::Job;
use super::slices::Slice;
use super::work::Work;
use super::writer::Writer;

const WINDOW_BYTES: u64 = 16 << 20;
const WINDOW_FILES: usize = 1024;

impl Work<'_> {
    pub(super) async fn assemble(&mut self, jobs: &mut [Job], writer: &Writer) -> Result<(), Failure> {
        let mut waiting: Vec<usize> = (0..jobs.len()).collect();
        while !waiting.is_empty() {
            let mut later = Vec::new();
            for together in windows(&waiting, jobs) {
                if together.len() == 1 || self.write_windows(jobs, &together, writer).await?.is_some() {
                    // One by one, to find out which of them it is.
                    for number in together {
                        later.extend(
                            self.write_windows(jobs, &[number], writer)
                                .await?
                                .map(|obstacle| (number, obstacle)),
                        );
                    }
                }
            }
            self.tally.note(later.first().map(|(_, obstacle)| format!("waiting: {}", obstacle.why)));
            let has_patience = later.iter().any(|(_, obstacle)| obstacle.hope)
                && self.pause(later.iter().any(|(_, obstacle)| obstacle.is_outage)).await?;
            for (number, obstacle) in later.extract_if(.., |(_, obstacle)| !(obstacle.hope && has_patience)) {
                if !std::mem::replace(&mut jobs[number].over, true) {
                    self.cannot_read(&jobs[number].file, &obstacle.why);
                }
            }
            waiting = later.into_iter().map(|(number, _)| number).collect();
        }
        self.tally.note(None);
        Ok(())
    }

    /// Writes files that fit into one window, or one of any length. Gives what is in the way.
    async fn write_windows(
        &mut self,
        jobs: &mut [Job],
        numbers: &[usize],
        writer: &Writer,
    ) -> Result<Option<Obstacle>, Failure> {
        let longest = numbers.iter().map(|number| jobs[*number].file.wanted.len).max().unwrap_or(0);
        for start in (0..longest).step_by(WINDOW_BYTES as usize) {
            self.give_way().await?;
            let slice = |number: &usize| {
                let file = &jobs[*number].file;
                let places: Arc<[_]> = [&file.parts].into_iter().chain(&file.elsewhere).cloned().collect();
                (
                    *number,
                    Slice { places, range: start..file.wanted.len.min(start + WINDOW_BYTES), hash: None },
                )
            };
            let (open, slices): (Vec<_>, Vec<_>) =
                numbers.iter().filter(|number| !jobs[**number].over).map(slice).unzip();
            let (read, hand) = (self.slices(&slices).await?, writer.clone());
            let obstacle = blocking(move || {
                let mut chunks =
                    read.inspect_err(|_| open.iter().for_each(|number| _ = hand.forget(*number)))?;
                for (number, mut slice) in open.into_iter().zip(slices) {
                    while !slice.range.is_empty()
                        && let Some(chunk) = chunks.pop_front()
                    {
                        slice.range.start += chunk.len() as u64;
                        hand.bytes(number, chunk);
                    }
                }
                Ok(())
            });
            if let Err(obstacle) = obstacle.await {
                return Ok(Some(obstacle));
            }
            self.take_results(jobs, writer).await?;
        }
        Ok(None)
    }
}

/// Neighbours that fit into one window.
fn windows(numbers: &[usize], jobs: &[Job]) -> Vec<Vec<usize>> {
    let (mut windows, mut bytes) = (Vec::<Vec<usize>>::new(), 0);
    for number in numbers.iter().copied() {
        let len = jobs[number].file.wanted.len;
        match windows.last_mut().filter(|last| last.len() < WINDOW_FILES && bytes + len <= WINDOW_BYTES) {
            Some(last) => {
                last.push(number);
                bytes += len;
            }
            None => {
                windows.push(vec![number]);
                bytes = len;
            }
        }
    }
    windows
}

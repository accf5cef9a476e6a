//! Draws what a photographer does.

use crate::support::Seeded;

#[derive(Debug, Clone, Copy)]
pub enum Act {
    /// Another card of the job. The camera counts from 1 again.
    Card,
    /// New pictures beside the RAWs and with their stems, over any that are there. They may be moved to a subfolder then.
    Export {
        is_sorted: bool,
    },
    /// So many films, each numbered from 1 in one folder that is cleared after it.
    Scans(u64),
    /// Saves the catalog, a sidecar and one of the exports in place.
    Edit,
    Thin,
    /// Frees the job's room in the working folder, and asks for it again.
    Free,
    /// The other computer takes the bucket over.
    Handover,
}

/// Who goes on after the studio's fire.
#[derive(Debug, Clone, Copy)]
pub enum Heir {
    /// It was away for the last card.
    Laptop,
    /// It has the words and the bucket's keys.
    NewComputer,
}

pub fn draw(seed: u64) -> (Vec<Act>, Heir) {
    let mut random = Seeded::new(seed);
    let mut acts = vec![Act::Card];
    let mut deck = vec![Act::Edit, Act::Handover, Act::Scans(2 + random.below(3))];
    deck.extend([(); 3].map(|()| Act::Export { is_sorted: random.below(3) > 0 }));
    let more = [Act::Card, Act::Edit, Act::Thin, Act::Free, Act::Scans(1)];
    deck.extend([(); 2].map(|()| more[random.below(more.len() as u64) as usize]));
    for mut deck in [deck, vec![Act::Thin, Act::Free]] {
        while !deck.is_empty() {
            acts.push(deck.swap_remove(random.below(deck.len() as u64) as usize));
        }
    }
    (acts, if seed.is_multiple_of(2) { Heir::NewComputer } else { Heir::Laptop })
}

//! Memory cards that were taken in and may not be formatted yet. Names are not kept.

use std::collections::{BTreeMap, BTreeSet};

use safelight_common::{Places, ReadingId, Sources};
use safelight_proto::id::ShootId;
use serde::{Deserialize, Serialize};

/// Most cards that are waited for; the oldest are forgotten first.
const MAX_CARDS: usize = 32;
/// A card that may be formatted is news for so long, milliseconds.
const NEWS: u64 = 86_400_000;
/// Nobody waits longer for a card, milliseconds.
const FORGOTTEN: u64 = 60 * NEWS;

/// The files of one ingest, tracked until their card may be formatted.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Card {
    /// By this it is told from others: random.
    pub number: u64,
    /// The shoot that its files went to.
    pub shoot: BTreeSet<[u8; 16]>,
    pub files: u64,
    /// Where they are listed; None if an earlier version noted the card.
    #[serde(default)]
    pub places: Option<Places>,
    /// The readings that looked damaged.
    #[serde(default)]
    pub suspects: Vec<ReadingId>,
    #[serde(default)]
    pub sources: Sources,
    /// When it was taken in, milliseconds since 1970.
    pub taken_in: u64,
    /// When it was first safe to format.
    pub safe_since: Option<u64>,
}

impl Card {
    pub fn shoot_ids(&self) -> BTreeSet<ShootId> {
        self.shoot.iter().copied().map(ShootId).collect()
    }
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Cards(Vec<Card>);

impl Cards {
    pub fn add(&mut self, card: Card) {
        if self.0.len() >= MAX_CARDS {
            self.0.remove(0);
        }
        self.0.push(card);
    }

    pub fn all(&self) -> &[Card] {
        &self.0
    }

    /// Those that may be formatted, as they were last judged.
    pub fn safe(&self) -> impl Iterator<Item = &Card> {
        self.0.iter().filter(|card| card.safe_since.is_some())
    }

    /// Takes note of whether the cards with these numbers may be formatted, and forgets old ones.
    pub fn settle(&mut self, judged: &BTreeMap<u64, bool>, now: u64) {
        for card in &mut self.0 {
            if let Some(may_format) = judged.get(&card.number) {
                card.safe_since = may_format.then(|| card.safe_since.unwrap_or(now));
            }
        }
        self.0.retain(|card| match card.safe_since {
            Some(since) => now < since.saturating_add(NEWS),
            None => now < card.taken_in.saturating_add(FORGOTTEN),
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_card_is_news_for_a_day_and_waited_for_no_longer_than_two_months() {
        let mut cards = Cards::default();
        for number in 0..40 {
            cards.add(Card { number, files: 1, ..Card::default() });
        }
        assert_eq!(cards.all().iter().map(|card| card.number).min(), Some(8), "the oldest made room");
        cards.settle(&[(9, true)].into(), NEWS);
        assert_eq!((cards.safe().count(), cards.all().len()), (1, 32));
        cards.settle(&[(9, true)].into(), 2 * NEWS);
        assert_eq!((cards.safe().count(), cards.all().len()), (0, 31));
        cards.settle(&BTreeMap::new(), FORGOTTEN);
        assert_eq!(cards.all().len(), 0);
    }
}

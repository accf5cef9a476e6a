//! Draws a story from a seed, without asking the program anything.

use std::collections::BTreeSet;

use crate::support::Seeded;

/// A computer. Each stands at a place of its own name.
pub type Node = &'static str;

pub const NODES: [Node; 4] = ["studio", "laptop", "friend", "cloud"];
pub const STUDIOS: [Node; 2] = ["studio", "laptop"];

/// Days after the first, on which all are together and one card comes in.
const DAYS: usize = 4;

/// Who is in touch on a day.
#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Day {
    Together,
    /// All are on, but it is outside their hours for copying.
    NoCopying,
    Without(Node),
    Alone(Node),
}

impl Day {
    pub fn has(self, node: Node) -> bool {
        match self {
            Self::Together | Self::NoCopying => true,
            Self::Without(away) => node != away,
            Self::Alone(alone) => node == alone,
        }
    }
}

/// What a person does at a computer. Cards and shoots go by numbers.
#[derive(Debug, Clone)]
pub enum Act {
    Card {
        card: usize,
        shoot: usize,
    },
    /// Cards as folders, each with its shoot.
    Archive([(usize, usize); 2]),
    Edit {
        card: usize,
        shoot: usize,
    },
    /// One more version of a sidecar of the first card, always from the same folder.
    Save,
    /// Only the latest versions are kept from now on.
    Thin,
    Rename {
        shoot: usize,
        into: usize,
    },
    Merge {
        shoot: usize,
        into: usize,
    },
    Split {
        card: usize,
        only_keepers: bool,
        shoot: usize,
        into: usize,
    },
    DeleteRejects {
        card: usize,
        shoot: usize,
    },
    /// With all cards that may be in it.
    DeleteShoot {
        shoot: usize,
        cards: BTreeSet<usize>,
    },
    Refuse {
        shoot: usize,
        cards: BTreeSet<usize>,
    },
    Accept,
}

#[derive(Debug)]
pub struct Step {
    pub at: Node,
    pub act: Act,
    /// Who loses power, and how many milliseconds into the act.
    pub power_cut: Option<(Node, u64)>,
}

pub struct Story {
    pub days: Vec<(Day, Vec<Step>)>,
    /// Burns down at the end of the last day.
    pub fire: Node,
}

pub fn draw(seed: u64) -> Story {
    let mut author = Author {
        dice: Seeded::new(seed),
        shoots: 0,
        cards: vec![],
        put: vec![],
        moves: vec![],
        parcel: None,
        has_fresh_card: false,
    };
    let mut day = Day::Together;
    let mut days = vec![(day, vec![Step { at: "studio", act: author.new_card(0), power_cut: None }])];
    for _ in 0..DAYS {
        day = author.day_after(day);
        days.push((day, (0..author.pick(&[2, 3, 4])).map(|_| author.step(day)).collect()));
    }
    let fire = author.pick(&["studio", "studio", "laptop", "friend", "cloud"]);
    if seed % 4 == 1 {
        author.add_editing(&mut days);
    }
    Story { days, fire }
}

#[derive(Clone, Copy)]
enum Kind {
    Card,
    CardAgain,
    Archive,
    Edit,
    Cull,
    Delete,
    Move,
}

const KINDS: [Kind; 10] = {
    use Kind::*;
    [Card, CardAgain, Archive, Edit, Edit, Cull, Delete, Move, Move, Move]
};

struct Author {
    dice: Seeded,
    /// The highest number of a shoot.
    shoots: usize,
    /// The shoot of each card, if every command worked.
    cards: Vec<usize>,
    /// Every card and shoot of an ingest, and the two shoots of every move.
    put: Vec<(usize, usize)>,
    moves: Vec<(usize, usize)>,
    /// The card that waits in the inbox.
    parcel: Option<usize>,
    has_fresh_card: bool,
}

impl Author {
    fn pick<T: Copy>(&mut self, among: &[T]) -> T {
        among[self.dice.below(among.len() as u64) as usize]
    }

    fn one_in(&mut self, times: u64) -> bool {
        self.dice.below(times) == 0
    }

    fn day_after(&mut self, before: Day) -> Day {
        match before {
            // A studio that is away is worked on, too.
            Day::Without(away) if STUDIOS.contains(&away) && !self.one_in(4) => Day::Alone(away),
            _ => {
                let (studio, any) = (self.pick(&STUDIOS), self.pick(&NODES));
                self.pick(&[Day::Together, Day::NoCopying, Day::Without(studio), Day::Without(any)])
            }
        }
    }

    fn step(&mut self, day: Day) -> Step {
        let on = |nodes: &[Node]| nodes.iter().copied().filter(|node| day.has(node)).collect::<Vec<_>>();
        let (at, act) = if day.has("friend") && self.parcel.is_none() && self.one_in(7) {
            self.parcel = Some(self.cards.len());
            let shoot = self.any_shoot();
            ("friend", self.new_card(shoot))
        } else {
            (self.pick(&on(&STUDIOS)), self.act(day))
        };
        let other = self.pick(&on(&NODES));
        let power_cut = self.one_in(8).then(|| (self.pick(&[at, other]), self.dice.below(600)));
        Step { at, act, power_cut }
    }

    fn act(&mut self, day: Day) -> Act {
        if let Some(card) = self.parcel.filter(|_| self.one_in(2)) {
            return self.see_to_parcel(card);
        }
        // People mostly work on their latest card.
        let any = self.dice.below(self.cards.len() as u64) as usize;
        let card = self.pick(&[any, self.cards.len() - 1]);
        let (shoot, other) = (self.cards[card], self.any_shoot());
        // Faults hide where acts meet: a card moves while it waits, or one studio culls what the other one then moves.
        let is_fresh = std::mem::take(&mut self.has_fresh_card);
        let kind = match day {
            _ if self.one_in(2) => self.pick(&KINDS),
            _ if is_fresh => Kind::Move,
            Day::Together | Day::NoCopying => Kind::Card,
            Day::Without(_) => Kind::Cull,
            Day::Alone(_) => Kind::Move,
        };
        match kind {
            Kind::Card => {
                self.has_fresh_card = true;
                self.new_card(other)
            }
            Kind::CardAgain => self.card(card, other),
            Kind::Archive => Act::Archive([(); 2].map(|()| {
                let shoot = self.new_shoot();
                self.new_card(shoot);
                (self.cards.len() - 1, shoot)
            })),
            Kind::Edit => {
                self.put.push((card, shoot));
                Act::Edit { card, shoot }
            }
            Kind::Cull => Act::DeleteRejects { card, shoot },
            Kind::Delete => Act::DeleteShoot { shoot, cards: self.may_be_in(shoot) },
            Kind::Move => self.move_from(card, other),
        }
    }

    /// Enough saves for their rolls to be joined and forgotten in the nights, and a day on which they are thinned out.
    fn add_editing(&mut self, days: &mut [(Day, Vec<Step>)]) {
        days[0].1.extend((0..8).map(|_| Step { at: "studio", act: Act::Save, power_cut: None }));
        let thinning = 1 + self.dice.below(DAYS as u64) as usize;
        for (number, (day, steps)) in days.iter_mut().enumerate().skip(1) {
            let at = self.pick(&Vec::from_iter(STUDIOS.into_iter().filter(|studio| day.has(studio))));
            let power_cut = self.one_in(3).then(|| (at, self.dice.below(300)));
            steps.insert(
                0,
                Step { at, act: if number == thinning { Act::Thin } else { Act::Save }, power_cut },
            );
        }
    }

    fn see_to_parcel(&mut self, card: usize) -> Act {
        let shoot = self.cards[card];
        if self.one_in(2) {
            return self.card(card, shoot);
        }
        self.parcel = None;
        if self.one_in(4) { Act::Accept } else { Act::Refuse { shoot, cards: self.may_be_in(shoot) } }
    }

    fn move_from(&mut self, card: usize, other: usize) -> Act {
        let shoot = self.cards[card];
        let into = if other == shoot { self.new_shoot() } else { other };
        self.moves.push((shoot, into));
        if self.one_in(2) {
            self.cards[card] = into;
            return Act::Split { card, only_keepers: self.one_in(3), shoot, into };
        }
        let is_known = self.cards.contains(&into);
        self.cards.iter_mut().filter(|of| **of == shoot).for_each(|of| *of = into);
        if is_known { Act::Merge { shoot, into } } else { Act::Rename { shoot, into } }
    }

    fn new_shoot(&mut self) -> usize {
        self.shoots += 1;
        self.shoots
    }

    fn any_shoot(&mut self) -> usize {
        if self.one_in(3) { self.new_shoot() } else { self.pick(&self.cards.clone()) }
    }

    fn new_card(&mut self, shoot: usize) -> Act {
        self.cards.push(shoot);
        self.card(self.cards.len() - 1, shoot)
    }

    fn card(&mut self, card: usize, shoot: usize) -> Act {
        self.put.push((card, shoot));
        Act::Card { card, shoot }
    }

    /// Any move may have been refused or may happen late, so every way into the shoot counts.
    fn may_be_in(&self, shoot: usize) -> BTreeSet<usize> {
        let mut sources = BTreeSet::from([shoot]);
        while let Some((from, _)) =
            self.moves.iter().find(|(from, into)| sources.contains(into) && !sources.contains(from))
        {
            sources.insert(*from);
        }
        self.put.iter().filter(|(_, shoot)| sources.contains(shoot)).map(|(card, _)| *card).collect()
    }
}

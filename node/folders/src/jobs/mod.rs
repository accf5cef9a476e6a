//! Decides which shoot a file belongs to, and follows jobs between folders, drives and computers.
//!
//! A *job* is the folder of one shoot, wherever it lies now.
//!
//! | question | module |
//! |---|---|
//! | Which shoot does a new file belong to? | [`arrivals`] |
//! | Did a job that left this folder move to another? | [`departures`] |
//! | Must a shoot be renamed, split or merged to match its folders? | [`regrouping`], [`reunion`] |
//! | Which files does a job have now? | [`layout`] |
//! | Which photos of a card are new, and of how many jobs? | [`cards`] |

pub mod arrivals;
pub mod cards;
pub mod departures;
pub mod guests;
mod labels;
pub mod layout;
pub mod names;
mod parts;
mod recognition;
pub mod records;
pub mod regrouping;
pub mod reunion;
pub mod shoots;

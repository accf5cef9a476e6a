//! The owner's answers: where a computer really is, and whether a new drive replaces a silent one.

use axum::Router;
use maud::{Markup, html};
use safelight_commands::moved::{Moved, NotMoved};
use safelight_commands::overview::questions::{
    Computer, LaptopQuestion, PlaceQuestion, Questions, ReplacementQuestion,
};
use safelight_commands::volume::VolumeKeep;

use super::member::by_id;
use crate::dashboard::Routes;
use crate::dashboard::page::Page;
use crate::dashboard::task::{Asked, Task, act};
use crate::fields::Fields;

const MOVED: &str = "/places/moved";
const KEEP: &str = "/places/keep";

pub fn routes() -> Routes {
    Router::new().route(MOVED, act(moved)).route(KEEP, act(keep))
}

fn moved(fields: &Fields) -> Asked {
    let answers = [("travels", NotMoved::Travels), ("not-yet", NotMoved::NotYet), ("vpn", NotMoved::Vpn)];
    let instead = answers.into_iter().find_map(|(field, answer)| fields.has(field).then_some(answer));
    Ok(Task::new("Saving its location", "/places", Moved { node: fields.required("computer")?, instead }))
}

fn keep(fields: &Fields) -> Asked {
    Ok(Task::new("Saving your answer", "/places", VolumeKeep { volume: by_id(fields.required("drive")?) }))
}

pub fn cards(page: &Page, questions: &Questions) -> Markup {
    html! {
        @for question in &questions.replacements { (replacement(page, question)) }
        @for question in &questions.places { (place(page, question)) }
        @for question in &questions.laptops { (laptop(page, question)) }
    }
}

fn laptop(page: &Page, question: &LaptopQuestion) -> Markup {
    let id = question.laptop.id.to_string();
    html! {
        section.card.stack.hint {
            p { (question.text) }
            div.row {
                (page.button("No, never", MOVED, &[("computer", &id)]))
                @if let Some(studios) = &question.studios {
                    (page.button(&format!("Only to {studios}"), MOVED, &[("computer", &id), ("travels", "yes")]))
                }
                a.button href="/places/add" { "Yes, add another place" }
            }
        }
    }
}

fn replacement(page: &Page, question: &ReplacementQuestion) -> Markup {
    let drive = question.silent.to_string();
    let subject = question.computer.map_or(format!("drive={drive}"), |id| format!("computer={id}"));
    html! {
        section.card.stack.risk {
            p { (question.text) }
            div.row {
                a.button href={ "/places/plan?" (subject) } { "Yes, the old one is gone" }
                (page.button("No, the old one will be back", KEEP, &[("drive", &drive)]))
            }
        }
    }
}

fn place(page: &Page, question: &PlaceQuestion) -> Markup {
    let answer = |label: &str, computer: &Computer, field: &str| {
        page.button(label, MOVED, &[("computer", &computer.id.to_string()), (field, "yes")])
    };
    let PlaceQuestion { text, visitor, or_visitor, newer } = question;
    html! {
        section.card.stack.hint {
            p { (text) }
            div.row {
                (answer("Yes, it is used at both", visitor, "travels"))
                @if let Some(other) = or_visitor { (answer(&format!("No, {} is", other.name), other, "travels")) }
                (answer("No, not any more", visitor, "arrived"))
                (answer(&format!("{} will be moved to its place", newer.name), newer, "not-yet"))
                (answer("The network is a VPN", visitor, "vpn"))
            }
        }
    }
}

//! Puts a failed form's error beside its field, and what was typed back in. It edits the rendered page, so it
//! serves every form, however that is built.

use maud::{Markup, PreEscaped, Render, html};
use safelight_common::Failure;

use super::retry::{Retry, Sent};
use crate::advice::is_bare;
use crate::fields::{Fields, is_secret};
use crate::frame::explained;
use crate::tags::{Tag, edited, tags};
use crate::text::sentence;

const ERROR_ID: &str = "form-error";

/// Byte range of the page, and its replacement.
type Edit = (usize, usize, String);

/// The page with the error at its field, else at the top of its form, else at the top of the page.
pub fn refilled(page: Markup, retry: &Retry, may_decide: bool) -> Markup {
    let (page, Retry { sent, failure, .. }) = (page.into_string(), retry);
    let all: Vec<_> = tags(&page).collect();
    let error = |body: Markup, has_focus: bool| {
        let error = html! { div.error.stack id=(ERROR_ID) role="alert" tabindex=[has_focus.then_some("-1")] autofocus[has_focus] { (body) } };
        error.into_string()
    };
    let mut forms = all
        .split_inclusive(|tag| tag.name() == "/form")
        .filter_map(|part| Some(&part[part.iter().position(|tag| tag.name() == "form")?..]));
    let Some(form) = forms.find(|form| is_sent(form, sent)).filter(|form| form.iter().any(Tag::is_control))
    else {
        return PreEscaped(error(explained(failure, may_decide), true) + &page);
    };
    let field = culprit(form, &sent.fields, failure);
    let mut edits = typed_values(form, &sent.fields, field);
    edits.extend(unfolded(&all, form[field.unwrap_or(0)].start));
    let (at, body) =
        match (field, failure.details["reason"].as_str().filter(|_| failure.code == "wrong-field")) {
            (Some(field), Some(reason)) => (end_of_field(form, field), html! { p { (sentence(reason)) } }),
            (Some(field), None) => {
                // The next step is to correct the field; a bare button would only lead away from it.
                let next = failure.next.clone().filter(|next| !is_bare(next));
                (end_of_field(form, field), explained(&Failure { next, ..failure.clone() }, may_decide))
            }
            (None, _) => (form[0].end(), explained(failure, may_decide)),
        };
    edits.push((at, at, error(body, field.is_none())));
    PreEscaped(edited(&page, edits))
}

/// Forms with one action differ in their hidden fields.
fn is_sent(form: &[Tag], sent: &Sent) -> bool {
    let leads_there = |url: String| url.split(['?', '#']).next() == Some(&sent.action);
    let agrees = |tag: &Tag| {
        let (name, value) = (tag.get("name"), tag.get("value"));
        is_secret(&name) || value.is_empty() || sent.fields.contains(&name, &value)
    };
    form.iter().any(|tag| leads_there(tag.get("action")) || leads_there(tag.get("formaction")))
        && form.iter().filter(|tag| tag.get("type") == "hidden").all(agrees)
}

/// The index of the field that the failure names, whose value it quotes, or that is the only one.
fn culprit(form: &[Tag], typed: &Fields, failure: &Failure) -> Option<usize> {
    let controls: Vec<_> = form
        .iter()
        .enumerate()
        .filter(|(_, tag)| tag.is_control())
        .map(|(at, tag)| (at, tag.get("name")))
        .collect();
    let named = failure.details["field"].as_str().map(|field| field.replace(' ', "_"));
    let says = |words: &str| {
        let is_edge = |letter: Option<char>| !letter.is_some_and(char::is_alphanumeric);
        let message = &failure.message;
        !words.is_empty()
            && message.match_indices(words).any(|(at, _)| {
                is_edge(message[..at].chars().next_back())
                    && is_edge(message[at + words.len()..].chars().next())
            })
    };
    let value = |name: &str| typed.exact(name).trim().trim_start_matches('~');
    let is_typed =
        |at: usize| form[at].name() != "select" && !matches!(&*form[at].get("type"), "checkbox" | "radio");
    let quoted = controls.iter().filter(|(at, name)| is_typed(*at) && says(value(name)));
    let found = (controls.iter().find(|(_, name)| Some(name) == named.as_ref()))
        .or_else(|| quoted.rev().max_by_key(|(_, name)| value(name).len()))
        .or_else(|| {
            controls
                .iter()
                .find(|(at, name)| (is_secret(name) || form[*at].name() == "textarea") && says(name))
        })
        .or_else(|| controls.first().filter(|_| controls.len() == 1));
    found.map(|(at, _)| *at)
}

/// Gives each control its typed value, and marks the one at `culprit`.
fn typed_values(form: &[Tag], typed: &Fields, culprit: Option<usize>) -> Vec<Edit> {
    let (mut edits, mut select) = (Vec::new(), String::new());
    let flag = |is_set: bool| is_set.then(String::new);
    for (at, tag) in form.iter().enumerate().filter(|(_, tag)| tag.is_control() || tag.name() == "option") {
        let (name, mut changes) = (tag.get("name"), Vec::new());
        match (tag.name(), &*tag.get("type")) {
            ("select", _) => select = name,
            ("option", _) => changes.push(("selected", flag(typed.contains(&select, &tag.get("value"))))),
            (_, "checkbox" | "radio") => {
                changes.push(("checked", flag(typed.contains(&name, &tag.get("value")))))
            }
            (_, "password" | "file") => {}
            _ if is_secret(&name) => {}
            ("textarea", _) => {
                let end = form.get(at + 1).map_or(tag.end(), |closing| closing.start);
                edits.push((tag.end(), end, typed.exact(&name).render().into_string()));
            }
            _ => changes.push(("value", Some(typed.exact(&name).to_owned()))),
        }
        if culprit == Some(at) {
            let marks = [("aria-invalid", "true"), ("aria-describedby", ERROR_ID), ("autofocus", "")];
            changes.extend(marks.map(|(name, value)| (name, Some(value.to_owned()))));
        }
        edits.push((tag.start, tag.end(), tag.with(&changes)));
    }
    edits
}

/// Opens the folds around a byte offset.
fn unfolded(all: &[Tag], offset: usize) -> Vec<Edit> {
    let mut around = Vec::new();
    for tag in all.iter().take_while(|tag| tag.start < offset) {
        match tag.name() {
            "details" => around.push(tag),
            "/details" => drop(around.pop()),
            _ => {}
        }
    }
    around.iter().map(|tag| (tag.start, tag.end(), tag.with(&[("open", Some(String::new()))]))).collect()
}

/// The offset behind a control's label, or the top of the form where it is in none.
fn end_of_field(form: &[Tag], control: usize) -> usize {
    let next = form[control..].iter().find(|tag| matches!(tag.name(), "label" | "/label"));
    next.filter(|tag| tag.name() == "/label").unwrap_or(&form[0]).end()
}

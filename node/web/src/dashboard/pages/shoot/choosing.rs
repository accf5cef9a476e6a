//! Choosing photos. The search, the boxes and the actions are one form, so no tick is lost without a script either.
//!
//! Forms name the chosen photos. Addresses carry them as `pick`, a bitmap, so that reloading and going back keep them.

use std::collections::BTreeSet;

use axum::extract::Path;
use axum::response::Redirect;
use maud::{Markup, html};
use safelight_commands::accounts::Role;
use safelight_common::units::number;

use super::search::Search;
use super::sheet::{PHOTOS_ON_A_PAGE, sheet};
use super::{Group, Opened, file_url};
use crate::dashboard::page::Page;
use crate::fields::Fields;
use crate::forms::Form;
use crate::frame::Refusal;
use crate::text::in_url;

/// Chosen photos, by their [`Group::at`].
pub struct Pick {
    /// Fingerprint of the shoot's photos and their order. A bitmap means nothing under another.
    tag: String,
    pub chosen: BTreeSet<usize>,
    is_outdated: bool,
}

impl Pick {
    /// Reads `TAG.BITMAP`, in which each hex digit stands for four photos, the lowest bit first.
    pub(super) fn parse(text: &str, groups: &[Group<'_>]) -> Self {
        let mut hasher = blake3::Hasher::new();
        for group in groups {
            hasher.update(group.photo.name.as_bytes()).update(&[0]);
        }
        let tag = hasher.finalize().to_hex()[..12].to_owned();
        let (its_tag, digits) = text.split_once('.').unwrap_or_default();
        let is_set = |at: &usize| {
            let digit = digits.as_bytes().get(at / 4).and_then(|digit| char::from(*digit).to_digit(16));
            its_tag == tag && digit.is_some_and(|digit| digit & (1 << (at % 4)) != 0)
        };
        let chosen = (0..groups.len()).filter(is_set).collect();
        Self { is_outdated: its_tag != tag && !digits.is_empty(), tag, chosen }
    }

    /// The part of a query that keeps this choice.
    pub fn query(&self) -> String {
        let mut digits = vec![0_u8; self.chosen.last().map_or(0, |last| last / 4 + 1)];
        self.chosen.iter().for_each(|at| digits[at / 4] |= 1 << (at % 4));
        let digits: String =
            digits.iter().filter_map(|digit| char::from_digit((*digit).into(), 16)).collect();
        format!("choose=yes&pick={}.{digits}", self.tag)
    }
}

/// Takes the form when it searches, turns the page, selects all or none, or opens a photo.
pub async fn choose(page: Page, Path(id): Path<String>, fields: Fields) -> Result<Redirect, Refusal> {
    page.visitor.must_be(Role::Owner)?;
    let shoot = Opened::of(&page, &id).await?;
    let (groups, search) = (shoot.groups(), Search::of(&fields));
    let ticked = BTreeSet::from_iter(fields.all("photo"));
    let is_chosen = |group: &&Group<'_>| match fields.exact("select") {
        "none" => false,
        "all" if search.fits(group) => true,
        _ => group.files.iter().any(|file| ticked.contains(&in_url(&file.name))),
    };
    let chosen = groups.iter().filter(is_chosen).map(|group| group.at).collect();
    let query = search.query(&Pick { chosen, ..Pick::parse("", &groups) }.query());
    let large = groups.iter().find(|group| in_url(&group.photo.name) == fields.exact("look"));
    Ok(Redirect::to(&match large {
        Some(group) => format!("{}&{query}", file_url(&shoot.id, "photo", &group.photo.name)),
        None => format!("{}?{query}&page={}", shoot.url(), fields.exact("page").parse().unwrap_or(1_usize)),
    }))
}

pub(super) fn form(page: &Page, shoot: &Opened, groups: &[Group<'_>], search: &Search) -> Markup {
    let (url, pick) = (shoot.url(), Pick::parse(page.query.exact("pick"), groups));
    let found: Vec<&Group<'_>> = groups.iter().filter(|group| search.fits(group)).collect();
    let pages = found.len().div_ceil(PHOTOS_ON_A_PAGE).max(1);
    let page_at = page.query.exact("page").parse().unwrap_or(1).clamp(1, pages);
    let shown = found.chunks(PHOTOS_ON_A_PAGE).nth(page_at - 1).unwrap_or_default();
    let unseen = &pick.chosen - &shown.iter().map(|group| group.at).collect::<BTreeSet<_>>();
    let tile = |group: &Group<'_>, picture: Markup| {
        let name = in_url(&group.photo.name);
        html! {
            div id={ "p" (group.at) } {
                label { (picture) input type="checkbox" name="photo" value=(name) data-at=(group.at) checked[pick.chosen.contains(&group.at)]; }
                button name="look" value=(name) aria-label={ "View " (group.photo.short_name()) } { "View" }
            }
        }
    };
    let body = |form: &Form| {
        html! {
            (form.hidden("chosen", "yes"))
            @for at in &unseen { input type="hidden" name="photo" value=(in_url(&groups[*at].photo.name)) data-at=(at); }
            div.row.search role="search" { (search.fields(form)) }
            @if pick.is_outdated { p.card.hint { "Photos were added to this shoot or removed from it. Please choose again." } }
            div.row {
                @if found.is_empty() { p.soft { "No photos match." } } @else {
                    button.button name="select" value="all" { "Select all " (number(found.len() as u64)) }
                }
                button.button name="select" value="none" { "Select none" }
                small.range-hint { "Hold Shift to tick a range." }
            }
            (sheet(shoot, shown, tile))
            @if pages > 1 {
                nav.row aria-label="Pages" {
                    @if page_at > 1 { button.button name="page" value=(page_at - 1) { "Previous" } }
                    small { "Page " (page_at) " of " (pages) }
                    @if page_at < pages { button.button name="page" value=(page_at + 1) { "Next" } }
                }
            }
            div.card.row.chosen {
                p role="status" {
                    strong { span data-pick=(pick.tag) { (pick.chosen.len()) } " chosen" }
                    @if !unseen.is_empty() { small { ", " (unseen.len()) " not shown here" } }
                }
                button.button.main formaction={ (url) "/send" } { "Send these" }
                button.button formaction={ (url) "/restore" } { "Restore these" }
                button.button formaction={ (url) "/change" } { "Move or delete" }
                a.end href=(url) { "Cancel" }
            }
        }
    };
    page.form(&format!("{url}/choose"), &body)
}

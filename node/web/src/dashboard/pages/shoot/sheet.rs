//! The contact sheet: one tile for each photo.

use maud::{Markup, html};
use safelight_common::units::counted;

use super::{Group, Opened, file_url};
use crate::files::film_type;

pub const PHOTOS_ON_A_PAGE: usize = 4200;
/// Browsers lay out only the blocks in sight. With so many, the rows of a block are full for one to seven columns.
const PHOTOS_IN_A_BLOCK: usize = 420;
/// These pictures are asked for while the rest of the page still comes.
const FIRST_PHOTOS: usize = 14;

pub(super) fn sheet(
    shoot: &Opened,
    groups: &[&Group<'_>],
    around: impl Fn(&Group<'_>, Markup) -> Markup,
) -> Markup {
    html! {
        div {
            @for (number, block) in groups.chunks(PHOTOS_IN_A_BLOCK).enumerate() {
                div.sheet {
                    @for (at, group) in block.iter().enumerate() {
                        (around(group, tile(shoot, group, number > 0 || at >= FIRST_PHOTOS)))
                    }
                }
            }
        }
    }
}

fn tile(shoot: &Opened, group: &Group<'_>, is_lazy: bool) -> Markup {
    html! {
        @match group.pictured() {
            Some(file) => {
                img loading=[is_lazy.then_some("lazy")] src=(file_url(&shoot.id, "thumbnail", &file.name)) alt=(group.photo.short_name());
            }
            None => { (group.photo.short_name()) }
        }
        (stars(group.stars()))
        @if film_type(&group.photo.name).is_some() { b { "Film" } }
        @else if group.files.len() > 1 { b { (group.files.len()) " files" } }
    }
}

/// A rating; nothing for none.
pub fn stars(count: u8) -> Markup {
    html! {
        @if count > 0 { b.stars role="img" aria-label=(counted(count.into(), "star", "stars")) { ("★".repeat(count.into())) } }
    }
}

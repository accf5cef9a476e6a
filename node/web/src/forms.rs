//! Forms and their fields, each with its label.

use maud::{Markup, Render, html};

use crate::fields::Fields;
use crate::tags::tags;

/// A hidden field of forms with something to fill in. Their errors are shown at the form.
pub const HAS_FIELDS: &str = "has_fields";

/// A form that changes something.
pub fn form(csrf: &str, action: &str, body: Markup) -> Markup {
    let has_fields = tags(&body.0).any(|tag| tag.is_control());
    html! {
        form.stack method="post" action=(action) { (hidden("csrf", csrf)) @if has_fields { (hidden(HAS_FIELDS, "yes")) } (body) }
    }
}

pub fn hidden(name: &str, value: &str) -> Markup {
    html! { input type="hidden" name=(name) value=(value); }
}

/// One line to type.
#[derive(Default)]
pub struct Input<'a> {
    label: &'a str,
    name: &'a str,
    kind: Option<&'a str>,
    value: String,
    hint: Option<&'a str>,
    list: Option<&'a str>,
    is_optional: bool,
}

pub fn input<'a>(label: &'a str, name: &'a str) -> Input<'a> {
    Input { label, name, ..Input::default() }
}

impl<'a> Input<'a> {
    pub fn kind(self, kind: &'a str) -> Self {
        Self { kind: Some(kind), ..self }
    }

    pub fn value(self, value: impl ToString) -> Self {
        Self { value: value.to_string(), ..self }
    }

    /// What was typed the last time goes before its value.
    pub fn typed(self, typed: &Fields) -> Self {
        Self { value: typed.text(self.name).unwrap_or(self.value), ..self }
    }

    pub fn hint(self, hint: &'a str) -> Self {
        Self { hint: Some(hint), ..self }
    }

    /// It suggests the names of shoots, where the page has their list.
    pub fn of_shoots(self) -> Self {
        Self { list: Some("shoots"), ..self }
    }

    pub fn optional(self) -> Self {
        Self { is_optional: true, ..self }
    }
}

impl Render for Input<'_> {
    fn render(&self) -> Markup {
        let autocomplete = if self.kind == Some("password") { "new-password" } else { "off" };
        html! {
            label.field {
                (self.label)
                input type=[self.kind] name=(self.name) value=(self.value) list=[self.list]
                    required[!self.is_optional] autocomplete=(autocomplete) spellcheck="false";
                @if let Some(hint) = self.hint { small { (hint) } }
            }
        }
    }
}

/// Each option is a value and its words.
pub fn select(label: &str, name: &str, options: &[(impl AsRef<str>, impl Render)], chosen: &str) -> Markup {
    html! {
        label.field {
            (label)
            select name=(name) {
                @for (value, words) in options {
                    option value=(value.as_ref()) selected[value.as_ref() == chosen] { (words) }
                }
            }
        }
    }
}

pub fn checkbox(label: impl Render, name: &str, value: &str, is_checked: bool) -> Markup {
    html! { label.choice { input type="checkbox" name=(name) value=(value) checked[is_checked]; div { (label) } } }
}

/// Browsers are told neither to remember the words nor to send them to a spell checker.
pub fn phrase(typed: &str) -> Markup {
    html! {
        label.field {
            "Your 24 words"
            textarea name="phrase" rows="4" required autocomplete="off" autocapitalize="none" spellcheck="false" { (typed) }
            small { "In their order, with spaces between them. They are not stored." }
        }
    }
}

/// What kind of drive it is, and how much of it may be used; read by [`Fields::drive`].
pub fn drive_options(typed: &Fields) -> Markup {
    let kinds = [
        ("", "Automatic"),
        ("ssd", "SSD"),
        ("hdd", "Hard disk"),
        ("usb", "USB drive"),
        ("nas", "NAS"),
        ("cloud", "Cloud disk"),
    ];
    html! {
        div.row {
            (select("Kind of drive", "media", &kinds, typed.exact("media")))
            (input("Limit, such as 2TB", "capacity").optional().typed(typed))
        }
    }
}

/// The keys of a bucket; read by [`Fields::bucket_keys`]. They are never filled in again.
pub fn bucket_keys(is_optional: bool) -> Markup {
    html! {
        (Input { is_optional, ..input("Key id", "key_id") })
        (Input { is_optional, ..input("Secret key", "secret_key").kind("password") })
    }
}

/// The address and keys of a bucket; read by [`Fields::bucket_access`].
pub fn bucket_access(typed: &Fields, is_optional: bool) -> Markup {
    let hint = "The provider's S3 endpoint, a slash and the bucket's name, such as s3.eu-central-003.backblazeb2.com/my-photos";
    html! { (Input { is_optional, ..input("Address of the bucket", "bucket").typed(typed).hint(hint) }) (bucket_keys(is_optional)) }
}

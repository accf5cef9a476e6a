//! Forms and their fields, each with its label.

use std::cell::RefCell;

use maud::{Markup, Render, html};

use crate::fields::{Fields, escape_line_breaks, is_secret};
use crate::mistake::{self, ERROR_ID, Mistake};

/// A hidden field of forms with something to fill in. Their errors are shown at the form.
pub const HAS_FIELDS: &str = "has_fields";

/// A form that changes something. If it is the one of the `mistake`, its fields show what was typed, and the error.
pub fn form(csrf: &str, action: &str, mistake: Option<&Mistake>, fields: &dyn Fn(&Form) -> Markup) -> Markup {
    // Rendering it once tells which fields it has.
    let blank = Form::default();
    let mut body = fields(&blank);
    let controls = blank.controls.take();
    // Forms with one action differ in their hidden fields.
    let is_sent = |mistake: &&Mistake| {
        mistake.action == action
            && blank
                .hidden
                .borrow()
                .iter()
                .all(|(name, value)| value.is_empty() || mistake.typed.contains(name, value))
    };
    if let Some(mistake) =
        mistake.filter(|mistake| !mistake.is_shown() && !controls.is_empty()).filter(is_sent)
    {
        let filled =
            fields(&Form { mistake: Some(mistake), culprit: mistake.culprit(&controls), ..Form::default() });
        body = html! { (mistake.error(false)) (filled) };
    }
    html! {
        form.stack method="post" action=(action) {
            (blank.hidden("csrf", csrf))
            @if !controls.is_empty() { (blank.hidden(HAS_FIELDS, "yes")) }
            (body)
        }
    }
}

/// Renders the fields of one form.
#[derive(Default)]
pub struct Form<'a> {
    mistake: Option<&'a Mistake>,
    culprit: Option<&'a String>,
    /// The names of the fields so far that people fill in.
    controls: RefCell<Vec<String>>,
    hidden: RefCell<Vec<(String, String)>>,
}

impl Form<'_> {
    /// Registers a field, and gives the value to show in it. Fields of one name get their values in order.
    fn value(&self, name: &str, usual: &str) -> String {
        let mut controls = self.controls.borrow_mut();
        let typed = self.mistake.filter(|_| !is_secret(name)).map(|mistake| {
            let earlier = controls.iter().filter(|other| *other == name).count();
            mistake.typed.all(name).into_iter().nth(earlier).unwrap_or_default()
        });
        controls.push(name.to_owned());
        typed.unwrap_or_else(|| usual.to_owned())
    }

    /// Labels a control and puts its error beside it. `control` gets the error's id, if there is one.
    fn field(
        &self,
        label: &str,
        name: &str,
        hint: Option<&str>,
        control: &dyn Fn(Option<&str>) -> Markup,
    ) -> Markup {
        let own =
            self.mistake.filter(|mistake| !mistake.is_shown() && self.culprit.is_some_and(|it| it == name));
        html! {
            label.field { (label) (control(own.map(|_| ERROR_ID))) @if let Some(hint) = hint { small { (hint) } } }
            @if let Some(mistake) = own { (mistake.error(true)) }
        }
    }

    pub fn hidden(&self, name: &str, value: &str) -> Markup {
        self.hidden.borrow_mut().push((name.to_owned(), value.to_owned()));
        html! { input type="hidden" name=(name) value=(escape_line_breaks(value)); }
    }

    pub fn input<'a>(&'a self, label: &'a str, name: &'a str) -> Input<'a> {
        Input {
            form: self,
            label,
            name,
            kind: None,
            value: String::new(),
            hint: None,
            list: None,
            rows: None,
            most_chars: None,
            is_optional: false,
        }
    }

    /// Each option is a value and its words.
    pub fn select(
        &self,
        label: &str,
        name: &str,
        options: &[(impl AsRef<str>, impl Render)],
        chosen: &str,
    ) -> Markup {
        let chosen = self.value(name, chosen);
        self.field(label, name, None, &|error| html! {
            select name=(name) aria-invalid=[error.map(|_| "true")] aria-describedby=[error] autofocus[error.is_some()] {
                @for (value, words) in options { option value=(value.as_ref()) selected[value.as_ref() == chosen] { (words) } }
            }
        })
    }

    /// Registers a checkbox or radio button, and tells whether it is ticked.
    pub fn is_ticked(&self, name: &str, value: &str, usually: bool) -> bool {
        self.controls.borrow_mut().push(name.to_owned());
        self.mistake.map_or(usually, |mistake| mistake.typed.contains(name, value))
    }

    pub fn checkbox(&self, label: impl Render, name: &str, value: &str, is_checked: bool) -> Markup {
        let is_checked = self.is_ticked(name, value, is_checked);
        html! { label.choice { input type="checkbox" name=(name) value=(escape_line_breaks(value)) checked[is_checked]; div { (label) } } }
    }

    pub fn radio(&self, label: impl Render, name: &str, value: &str, is_checked: bool) -> Markup {
        let is_checked = self.is_ticked(name, value, is_checked);
        html! { label.choice { input type="radio" name=(name) value=(value) checked[is_checked]; div { (label) } } }
    }

    pub fn phrase(&self, typed: &str) -> Markup {
        let hint = "Enter them in order, separated by spaces. They are not stored.";
        self.input("Your 24 words", "phrase").rows(4).value(typed).hint(hint).render()
    }

    pub fn fold(&self, id: &str, title: &str, body: &dyn Fn() -> Markup) -> Markup {
        mistake::fold(self.mistake, id, title, body)
    }
}

/// Text to type.
pub struct Input<'a> {
    form: &'a Form<'a>,
    label: &'a str,
    name: &'a str,
    kind: Option<&'a str>,
    value: String,
    hint: Option<&'a str>,
    list: Option<&'a str>,
    rows: Option<u8>,
    most_chars: Option<usize>,
    is_optional: bool,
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
        Self { value: typed.name(self.name).unwrap_or(self.value), ..self }
    }

    pub fn hint(self, hint: &'a str) -> Self {
        Self { hint: Some(hint), ..self }
    }

    /// It suggests the names of shoots, where the page has their list.
    pub fn of_shoots(self) -> Self {
        Self { list: Some("shoots"), ..self }
    }

    /// It takes several lines.
    pub fn rows(self, rows: u8) -> Self {
        Self { rows: Some(rows), ..self }
    }

    /// It takes a message, which browsers may check for spelling. Nothing else is sent to a spell checker.
    pub fn message(self, most_chars: usize) -> Self {
        Self { most_chars: Some(most_chars), ..self.rows(3) }
    }

    pub fn optional(self) -> Self {
        Self { is_optional: true, ..self }
    }
}

impl Render for Input<'_> {
    fn render(&self) -> Markup {
        let autocomplete = if self.kind == Some("password") { "new-password" } else { "off" };
        let value = self.form.value(self.name, &self.value);
        let is_message = self.most_chars.is_some();
        self.form.field(self.label, self.name, self.hint, &|error| html! {
            @if let Some(rows) = self.rows {
                textarea name=(self.name) rows=(rows) maxlength=[self.most_chars] required[!self.is_optional]
                    autocomplete=(autocomplete) autocapitalize=[(!is_message).then_some("none")] spellcheck=(is_message)
                    aria-invalid=[error.map(|_| "true")] aria-describedby=[error] autofocus[error.is_some()] { (value) }
            } @else {
                input type=[self.kind] name=(self.name) value=(escape_line_breaks(&value)) list=[self.list] required[!self.is_optional]
                    autocomplete=(autocomplete) spellcheck="false"
                    aria-invalid=[error.map(|_| "true")] aria-describedby=[error] autofocus[error.is_some()];
            }
        })
    }
}

/// What kind of drive it is, and how much of it may be used; read by [`Fields::drive`].
pub fn drive_options(form: &Form, typed: &Fields) -> Markup {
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
            (form.select("Type of drive", "media", &kinds, typed.exact("media")))
            (form.input("Limit, such as 2TB", "capacity").optional().typed(typed))
        }
    }
}

/// The keys of a bucket; read by [`Fields::bucket_keys`]. They are never filled in again.
pub fn bucket_keys(form: &Form, is_optional: bool) -> Markup {
    html! {
        (Input { is_optional, ..form.input("Key id", "key_id") })
        (Input { is_optional, ..form.input("Secret key", "secret_key").kind("password") })
    }
}

/// The address and keys of a bucket; read by [`Fields::bucket_access`].
pub fn bucket_access(form: &Form, typed: &Fields, is_optional: bool) -> Markup {
    let hint = "The provider's S3 endpoint, a slash and the bucket's name, such as s3.eu-central-003.backblazeb2.com/my-photos";
    html! { (Input { is_optional, ..form.input("Address of the bucket", "bucket").typed(typed).hint(hint) }) (bucket_keys(form, is_optional)) }
}

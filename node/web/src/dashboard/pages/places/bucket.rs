//! Storage buckets: adding one, and what it holds and costs.

use axum::Router;
use axum::extract::Path;
use axum::routing::get;
use maud::{Markup, html};
use safelight_commands::bucket::add::BucketAdd;
use safelight_commands::bucket::{BucketCheck, BucketCheckDoc, BucketSet, BucketsDoc, LOCK_DAYS, NewTerms};
use safelight_commands::overview::buckets::BucketDoc;
use safelight_commands::volumes::BucketList;
use safelight_common::units::{bytes, counted};
use safelight_engine::settings::parse_percent;

use super::member::{case, retire};
use crate::dashboard::Routes;
use crate::dashboard::page::{Page, Shown};
use crate::dashboard::task::{Asked, Task, act};
use crate::error::WebError;
use crate::fields::{Fields, wrong};
use crate::forms::{Form, bucket_access, bucket_keys};
use crate::frame::Refusal;
use crate::notice::advised;
use crate::widgets::{Tone, answer, heading, item, list};

const RECONNECT: &str = "/places/bucket-again";
const DAY_SECONDS: u64 = 86_400;

pub fn routes() -> Routes {
    Router::new()
        .route("/places/bucket", get(new).merge(act(add)))
        .route(RECONNECT, act(add))
        .route("/places/bucket/{id}", get(one))
        .route("/places/bucket-terms", act(change))
        .route(
            "/places/bucket-check",
            act(|_| Ok(Task::shown("Checking the buckets", "/places", BucketCheck {}, checked))),
        )
}

/// The card on "Add a place".
pub fn offer() -> Markup {
    html! {
        div.card.stack {
            h2 { "Cloud storage" }
            p.soft { "Cloud storage at Backblaze B2, Wasabi, Cloudflare R2, Hetzner or Amazon S3. You need no second computer." }
            a.button href="/places/bucket" { "Add a bucket" }
        }
    }
}

fn choices(form: &Form, bucket: &BucketDoc) -> Markup {
    let seconds = if bucket.lock_seconds > 0 { bucket.lock_seconds } else { LOCK_DAYS * DAY_SECONDS };
    let days = counted(seconds.div_ceil(DAY_SECONDS), "day", "days");
    let lock = item(
        "Lock it against thieves",
        format!(
            "Nobody can erase it for {days}, not even you, and the lock is renewed. You pay for deleted photos up to {days} longer. Turn on Object Lock at your provider first."
        ),
    );
    let whole = item(
        "Keep a whole copy there",
        "With one off-site place, the bucket gets a whole copy anyway. Tick this to keep it so when you add more places.",
    );
    html! { (form.checkbox(lock, "lock", &seconds.to_string(), bucket.lock_seconds > 0)) (form.checkbox(whole, "whole", "yes", bucket.whole)) }
}

/// A form for each bucket that no running computer manages, as after a fire. Its limit and lock stay as they are.
async fn reconnect(page: &Page) -> Shown {
    let glance = page.glance().await?;
    let is_unread = |bucket: &&BucketDoc| !bucket.retired && !bucket.tended_here && !bucket.tender_answers;
    Ok(html! {
        @for bucket in glance.status.buckets.iter().filter(|_| !page.is_vault()).filter(is_unread) {
            section.card.narrow {
                (page.form(RECONNECT, &|form| html! {
                    h2 { "Connect to " (bucket.name) " again" }
                    p.soft { "Enter the keys of " (bucket.address) ". This computer then manages that bucket." }
                    (form.hidden("bucket", &bucket.address))
                    (bucket_keys(form, false))
                    button.button.main { "Connect to the bucket" }
                }))
            }
        }
    })
}

async fn new(page: Page) -> Shown {
    let reconnect = reconnect(&page).await?;
    let fields = |form: &Form| {
        html! {
            (bucket_access(form, &Fields::default(), false))
            (form.input("Storage limit, such as 2TB", "capacity").hint("Required. Safelight never stores more than this. You pay only for what it uses."))
            @if page.is_vault() { (form.input("Invite", "invite").hint("Create an invite for a friend on the studio's Places page.")) }
            (choices(form, &BucketDoc::default()))
            (form.fold("more", "Advanced", &|| html! { div.row { (form.input("Place", "place").value("cloud")) (form.input("Name", "name").optional()) (form.input("Region", "region").optional()) } }))
            button.button.main { "Test and add the bucket" }
        }
    };
    let about = "At your provider, create a private bucket and keys for it. Your photos are encrypted, so the provider cannot see them.";
    let form = || page.form("/places/bucket", &fields);
    let body = html! {
        @if reconnect.0.is_empty() {
            (heading("Add a bucket", about))
            section.card.narrow { (form()) }
        } @else {
            (heading("Add a bucket", "Your library has a bucket that no running computer manages."))
            (reconnect)
            section.card.narrow { (page.fold("new", "Add a different bucket", &|| html! { p.soft { (about) } (form()) })) }
        }
        p { a href="/" { "Do this later" } }
    };
    page.show("Add a bucket", body)
}

/// What is not ticked is left as it is.
fn terms(fields: &Fields) -> Result<NewTerms, Refusal> {
    Ok(NewTerms {
        capacity: fields.size("capacity")?,
        lock_seconds: fields.optional("lock")?,
        whole: fields.has("whole").then_some(true),
        checks_percent: fields
            .text("checks")
            .map(|text| parse_percent(&text).map_err(|error| wrong("checks", error)))
            .transpose()?,
    })
}

fn add(fields: &Fields) -> Asked {
    let (access, invite) =
        (Box::new(fields.bucket_access()?), fields.has("invite").then(|| fields.secret("invite")));
    let request = BucketAdd {
        access,
        site: fields.text("place"),
        name: fields.text("name"),
        invite,
        terms: terms(fields)?,
    };
    Ok(Task::shown("Adding a bucket", "/", request, |done: &BucketsDoc, page| {
        html! {
            @for bucket in &done.buckets {
                (answer(Tone::Busy, &bucket.name, "is now your off-site copy", format!("Photos are copied there while this computer is on. {}", bucket.about_lock())))
            }
            section.card.stack {
                p { "After a fire you need the bucket's address and keys. Keep them with your 24 words, away from this computer." }
                @if page.may_decide() { a.button.main href="/settings/phrase#kit" { "Make the recovery kit" } }
            }
        }
    }))
}

async fn one(page: Page, Path(id): Path<String>) -> Shown {
    let buckets = page.ask(BucketList {}).await?.buckets;
    let bucket = buckets.iter().find(|bucket| bucket.volume == id).ok_or(WebError::NoSuchPage)?;
    let query = format!("computer={}", bucket.node);
    let body = html! {
        (heading(&bucket.name, html! { (bucket.about_alone()) " " (bucket.about_lock()) }))
        @if let Some(trouble) = bucket.trouble() { section.card.stack.hint { (advised(&trouble, page.may_decide(), false)) } }
        section.card.stack {
            p { "Its place is " (bucket.site) ", and " (bucket.tender) " manages it." }
            p { code { (bucket.address) } }
            @if bucket.tended_here && page.is_owner() { (page.button("Check it now", "/places/bucket-check", &[])) }
        }
        (list("What the provider charges for", &bucket.figures(), |(label, figure)| item(figure, label)))
        @if bucket.tended_here && page.is_owner() {
            section.card { (page.form("/places/bucket-terms", &|form| html! {
                h2 { "Change it" }
                (form.hidden("bucket", &bucket.node))
                (choices(form, bucket))
                div.row { (form.input("Storage limit, such as 2TB", "capacity").optional()) (form.input("Checked each month, such as 1%", "checks").optional()) }
                (form.fold("keys", "New keys", &|| bucket_keys(form, true)))
                button.button.main { "Save" }
            })) }
        }
        @if page.may_decide() {
            section.cards {
                @if !bucket.tended_here { (case("/places/bucket".into(), "Manage it from this computer", "Give this computer its address and keys. Nothing is uploaded again.")) }
                (retire(&query))
                (case(format!("/places/stolen?{query}"), "Remove it", "Safelight stops using it and forgets its keys. Nothing in it is deleted."))
            }
        }
    };
    page.show(&bucket.name, body)
}

fn change(fields: &Fields) -> Asked {
    let keys =
        (fields.has("key_id") || fields.has("secret_key")).then(|| fields.bucket_keys()).transpose()?;
    let terms = terms(fields)?;
    let terms = NewTerms {
        lock_seconds: terms.lock_seconds.or(Some(0)),
        whole: terms.whole.or(Some(false)),
        ..terms
    };
    Ok(Task::new(
        "Changing a bucket",
        "/places",
        BucketSet { bucket: fields.required("bucket")?, keys, terms },
    ))
}

fn checked(done: &BucketCheckDoc, _: &Page) -> Markup {
    let (tone, state) = if done.bad == 0 && done.failures.is_empty() {
        (Tone::Safe, "found nothing wrong")
    } else {
        (Tone::Risk, "found a problem")
    };
    let about = html! {
        "It read a sample of " (bytes(done.bytes)) "."
        @if done.bad > 0 { " Damaged or missing: " (counted(done.bad, "piece", "pieces")) ". Repairs have begun." }
    };
    html! { (answer(tone, "The check", state, about)) (list("Problems", &done.failures, |failure| html! { p { (failure) } })) }
}

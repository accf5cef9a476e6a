//! What the forms of the first pages do.

use std::sync::Arc;
use std::time::Duration;

use axum::Extension;
use axum::extract::State;
use axum::response::Redirect;
use safelight_commands::accounts::{Person, Role};
use safelight_commands::join::Joining;
use safelight_commands::people::PeopleAdd;
use safelight_commands::phrase::{new_phrase, parse_phrase, places_to_ask};
use safelight_commands::recover::{self, FromBucket, Recovery};
use safelight_commands::serving::setup::{Protection, has_home};
use safelight_common::{
    DEFAULT_TIMEOUT, Document, Failure, NodeError, Outcome, PhraseText, Reporter, blocking,
};
use safelight_engine::provision::init::{check_founding, found_library};
use safelight_engine::provision::make::NodePlan;
use safelight_proto::vocabulary::Site;
use tokio::runtime::Handle;

use super::{OFF_SITE, RECOVERING, REPLACE, Setup, WORKING, drives, off_site_choice, protect};
use crate::caller::{Caller, Via};
use crate::error::WebError;
use crate::fields::{Fields, wrong};
use crate::frame::Refusal;
use crate::job::Job;

/// Somebody may have to do something at the inviting computer.
const JOIN_PATIENCE: Duration = Duration::from_secs(600);

type Next = Result<Redirect, Refusal>;

/// A library that is made once its words are on paper.
#[derive(Clone)]
pub struct Draft {
    pub plan: NodePlan,
    wishes: Wishes,
    pub phrase: PhraseText,
    /// The words that are asked for, from 0.
    pub asked: Vec<usize>,
    /// Whether the photos fit, and how long they take.
    pub outlook: Option<String>,
    /// The answer to where the off-site copy goes.
    off_site: Option<&'static str>,
}

/// What is done once the home stands.
#[derive(Clone, Default)]
pub struct Wishes {
    pub starts_by_itself: bool,
    /// Who signs in from another computer.
    pub owner: Option<Person>,
    pub is_recovery: bool,
    pub protection: Protection,
    pub has_made_home: bool,
}

async fn read(setup: &Setup, fields: &Fields, caller: Caller) -> Result<(NodePlan, Wishes), Refusal> {
    setup.course().typed = fields.clone();
    let site = Site::new(fields.exact("place")).ok_or_else(|| wrong("place", "it is empty or too long"))?;
    let drives = drives::chosen(fields)?;
    let plan =
        NodePlan { seeding: fields.has("seeding"), ..NodePlan::parse(fields.exact("name"), &site, &drives)? };
    let owner = PeopleAdd {
        name: fields.exact("owner").into(),
        role: Role::Owner,
        password: fields.secret("password"),
    };
    let owner = if caller.via == Via::Loopback { None } else { Some(owner.person().await?) };
    Ok((plan, Wishes { starts_by_itself: fields.has("start"), owner, ..Wishes::default() }))
}

/// Begins the work, unless a first click has done so.
fn begin<T, F>(
    setup: &Arc<Setup>,
    form: &'static str,
    wishes: Wishes,
    patience: Duration,
    work: impl FnOnce(Reporter) -> F + Send + 'static,
) where
    F: Future<Output = Result<T, Failure>>,
{
    let (mut course, worker) = (setup.course(), Arc::clone(setup));
    if course.is_working() || has_home(&setup.dir) {
        return;
    }
    course.form = form;
    course.job = Some(Job::start(&setup.stop, patience, |reporter| {
        // Making a home blocks on the disk in between.
        blocking(move || {
            let done = Handle::current()
                .block_on(Box::pin(work(reporter)))
                .map(|_| Outcome::done(Document::new(())));
            // A recovery that breaks off late leaves a good home, whose node learns the rest.
            worker.course().wishes = Wishes { has_made_home: has_home(&worker.dir), ..wishes };
            done
        })
    }));
}

pub async fn draft(
    State(setup): State<Arc<Setup>>,
    Extension(caller): Extension<Caller>,
    fields: Fields,
) -> Next {
    let ((plan, wishes), dir) = (read(&setup, &fields, caller).await?, setup.dir.clone());
    let plan = blocking(move || check_founding(&dir, &plan).map(|()| plan)).await?;
    let (protection, outlook) = protect::chosen(&fields, &plan).await;
    let mut course = setup.course();
    // Whoever goes back to change a folder may have written the words down already.
    let phrase = course.draft.take().map_or_else(new_phrase, |draft| Ok(draft.phrase))?;
    let asked = places_to_ask(phrase.words().count());
    let asked = asked.map_err(|error| Failure::caused(error, |reason| NodeError::System { reason }))?;
    let off_site = off_site_choice(&fields).map(|choice| choice.value);
    course.draft =
        Some(Draft { plan, wishes: Wishes { protection, ..wishes }, phrase, asked, outlook, off_site });
    Ok(Redirect::to("/setup/words"))
}

pub async fn create(State(setup): State<Arc<Setup>>, fields: Fields) -> Next {
    let Draft { plan, wishes, phrase, asked, off_site, .. } =
        setup.course().draft.clone().ok_or(WebError::StaleForm)?;
    for (at, word) in phrase.words().enumerate().filter(|(at, _)| asked.contains(at)) {
        if !fields.exact(&format!("word_{}", at + 1)).trim().eq_ignore_ascii_case(word) {
            return Err(wrong(&format!("word_{}", at + 1), "it does not match the word that was shown"));
        }
    }
    let (phrase, dir) = (parse_phrase(&phrase)?, setup.dir.clone());
    begin(&setup, "/setup/create", wishes, DEFAULT_TIMEOUT, |_| async move {
        found_library(&dir, &plan, &phrase).await
    });
    Ok(Redirect::to(&off_site.map_or(WORKING.into(), |choice| format!("{WORKING}?{OFF_SITE}={choice}"))))
}

pub async fn join(
    State(setup): State<Arc<Setup>>,
    Extension(caller): Extension<Caller>,
    fields: Fields,
) -> Next {
    let ((plan, wishes), dir) = (read(&setup, &fields, caller).await?, setup.dir.clone());
    begin(&setup, "/setup/join", wishes, JOIN_PATIENCE, |reporter| async move {
        plan.limits().for_each(|limit| reporter.notice(limit));
        let joining = Joining::begin(dir, plan, fields.exact("code").trim(), &reporter).await?;
        if let Some(compare) = joining.knock(&reporter).await? {
            reporter.notice(format!("Tell these six digits to the person who invited you: {}", compare.code));
        }
        joining.finish(&reporter).await
    });
    Ok(Redirect::to(WORKING))
}

pub async fn recover(
    State(setup): State<Arc<Setup>>,
    Extension(caller): Extension<Caller>,
    fields: Fields,
) -> Next {
    let (plan, wishes) = read(&setup, &fields, caller).await?;
    let (phrase, peers) = (parse_phrase(&fields.secret("phrase"))?, Vec::from_iter(fields.text("address")));
    let buckets = match fields.has("bucket") {
        true => vec![FromBucket { access: fields.bucket_access()?, as_of: fields.optional("time")? }],
        false => Vec::new(),
    };
    let recovery = Recovery {
        home: setup.dir.clone(),
        plan,
        peers,
        buckets,
        to: None,
        name_template: None,
        stolen: fields.has("stolen"),
        has_plan: true,
    };
    let (form, next) =
        if fields.has("replaces") { (REPLACE, WORKING) } else { ("/setup/recover", RECOVERING) };
    begin(&setup, form, Wishes { is_recovery: true, ..wishes }, DEFAULT_TIMEOUT, |reporter| async move {
        recovery.plan.limits().for_each(|limit| reporter.notice(limit));
        blocking(move || recover::recover(recovery, &phrase, &reporter)).await
    });
    Ok(Redirect::to(next))
}

pub async fn give_up(State(setup): State<Arc<Setup>>) -> Redirect {
    setup.course().job.iter().for_each(Job::stop);
    Redirect::to(WORKING)
}

//! Takes over what lets somebody in: people, links and the certificate authority. What was withdrawn stays out.

use std::collections::BTreeSet;
use std::sync::Arc;

use safelight_common::notice::public;
use safelight_common::units::{counted, plain};
use safelight_common::{Failure, Notice, Step, notice};
use safelight_library::store::with_store;
use safelight_store::Store;
use safelight_store::sealed::{AUTHORITY, AUTHORITY_FOUNDER, Sealed};

use super::copy::{Parts, WAYS};
use super::{Heir, TakeoverDoc};
use crate::accounts::Person;
use crate::alerts::ways::Way;
use crate::links::recall::{self, Recall};
use crate::withdrawn::Mark;

pub async fn take(
    heir: Heir<'_>,
    parts: Parts,
    withdrawn: BTreeSet<Mark>,
    done: &mut TakeoverDoc,
) -> Result<(), Failure> {
    let mut roster = parts.roster();
    let people = roster.people.clone();
    roster.withdraw(&withdrawn);
    heir.people
        .change(|own| {
            own.adopt(roster);
            Ok(())
        })
        .await?;
    let own = heir.people.now().await;
    let (taken, out): (Vec<_>, Vec<_>) =
        people.into_iter().partition(|person| own.person(&person.name).is_some());
    if !taken.is_empty() {
        done.taken.push(format!("people who can sign in: {}", names(&taken)));
    }
    if !out.is_empty() {
        done.to_do.push(notice!(
            "access for {} had been ended, and was not restored. To give access again: {}",
            names(&out),
            Step::People
        ));
    }
    let store = Arc::clone(&heir.library.engine.store);
    let (links, ended, has_authority) = with_store(&heir.library.engine, move |_| {
        let mut links = 0;
        let mut ended = 0;
        for link in parts.links() {
            if store.link(&link.id)?.is_some() {
                links += 1;
            } else if withdrawn.contains(&Mark::of(&link.id)) {
                ended += 1;
            } else {
                store.add_link(&link, &parts.link_files(&link.id))?;
                links += 1;
            }
        }
        let authority = parts.authority().filter(|(_, pem)| !withdrawn.contains(&Mark::of(pem)));
        if let Some((founder, pem)) = &authority {
            store.set(AUTHORITY_FOUNDER, founder)?;
            Sealed::open(&store)?.put(AUTHORITY, "", pem)?;
        }
        Ok((links, ended, authority.is_some()))
    })
    .await?;
    done.taken.extend((links > 0).then(|| counted(links, "client link", "client links")));
    done.taken.extend(has_authority.then(|| "the certificate that your phones trust".to_owned()));
    if ended > 0 {
        done.to_do.push(
            counted(ended, "client link that had been ended", "client links that had been ended").into(),
        );
    }
    Ok(())
}

/// Goes on telling gateways what the studio could not tell them any more.
pub async fn take_recalls(heir: Heir<'_>, parts: &Parts) -> Result<(), Failure> {
    let recalls: Vec<Recall> = parts.get(recall::KEY).unwrap_or_default();
    with_store(&heir.library.engine, move |store| recall::record(store, recalls)).await
}

/// What the owner has to do about a stolen set-up. An earlier takeover may have put some of it to work here.
pub async fn after_theft(heir: Heir<'_>, parts: &Parts) -> Result<Vec<Notice>, Failure> {
    let own_links = with_store(&heir.library.engine, Store::links).await?;
    let ended = parts.links().iter().filter(|link| own_links.iter().all(|own| own.id != link.id)).count();
    let roster = heir.people.now().await;
    let mut out = parts.roster().people;
    out.retain(|person| roster.person(&person.name).is_none());
    let had_alerts = parts.get::<Vec<Way>>(WAYS).is_some_and(|ways| !ways.is_empty());
    let to_do = [
        (
            ended > 0,
            notice!(
                "{} ended, because a thief may know them. Send new ones",
                public(&counted(ended as u64, "client link has", "client links have"))
            ),
        ),
        (
            !out.is_empty(),
            notice!("{} cannot sign in any more. Give them new passwords: `{}`", names(&out), Step::People),
        ),
        (
            had_alerts && !heir.notifier.has_ways(),
            notice!(
                "alerts are off. Change their passwords and topics, then set them up again: {}",
                Step::AddAlert
            ),
        ),
        (
            parts.authority().is_some(),
            "remove the old Safelight certificate from every phone, and install this computer's".into(),
        ),
        (
            true,
            notice!(
                "the thief may also know the links and sign-ins of your other studios, and any that this computer had \
                 before. Remove the stolen computer, then end them all with `{}`",
                Step::Lockout
            ),
        ),
    ];
    Ok(to_do.into_iter().filter(|(is_due, _)| *is_due).map(|(_, advice)| advice).collect())
}

fn names(people: &[Person]) -> String {
    plain(&people.iter().map(|person| person.name.as_str()).collect::<Vec<_>>().join(", "))
}

//! `bucket add`: a new bucket, one that this computer takes over, or new keys and terms for its own.

use std::sync::Arc;

use ed25519_dalek::SigningKey;
use safelight_bucket::access::Access;
use safelight_bucket::marker::{FORMAT, Marker, Terms};
use safelight_bucket::probe::probe;
use safelight_bucket::s3::Client;
use safelight_common::units::{moment, rfc3339};
use safelight_common::{Failure, Outcome, PhraseText, Progress, Reporter, random, wall_millis};
use safelight_core::node::Node;
use safelight_engine::Engine;
use safelight_engine::provision::make::NodePlan;
use safelight_engine::provision::node_id;
use safelight_engine::resolve::nodes_named;
use safelight_engine::tending::{MAX_BUCKETS, Tending};
use safelight_library::store::with_store;
use safelight_proto::id::{NodeId, VolumeId};
use safelight_proto::record::{Admit, Body, Hlc, Leaver, Record};
use safelight_proto::vocabulary::{Role, Site};
use safelight_store::{Identity, Store};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::error::TendingError;
use super::{BucketsDoc, NewTerms, open};
use crate::action::Action;
use crate::app::App;
use crate::departure::say_retired;
use crate::overview::buckets;
use crate::{join, last_kit};

/// Has this computer look after a bucket. What is not given stays as it was for a bucket of this library.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct BucketAdd {
    #[serde(flatten)]
    pub access: Box<Access>,
    /// Its place.
    #[serde(default)]
    pub site: Option<String>,
    /// What lists call it, if not by the name in its address.
    #[serde(default)]
    pub name: Option<String>,
    /// A studio's invite for a vault, where this computer is no studio.
    #[serde(default)]
    pub invite: Option<PhraseText>,
    #[serde(flatten)]
    pub terms: NewTerms,
}

impl Action for BucketAdd {
    type Document = BucketsDoc;

    async fn perform(self, app: &Arc<App>, reporter: &Reporter) -> Result<Outcome<BucketsDoc>, Failure> {
        reporter.progress(Progress { phase: "testing access to the bucket".into(), ..Progress::default() });
        let client = Client::new((*self.access).clone(), Arc::clone(&app.engine.pace))?;
        let probed = probe(&client, app.engine.library_id).await?;
        let address = self.access.address.to_string();
        let known = app.engine.core.ask(move |node| recorded_marker(node, &address)).await?;
        // Anybody with the keys can write a marker, so what the library knows goes first. It only has to say whom to replace.
        let old = match (known, probed.marker) {
            (Some(known), Some(found)) => Some(Marker {
                node: found.node,
                ignored: found.ignored,
                terms: Terms { checks_percent: found.terms.checks_percent, ..known.terms },
                ..known
            }),
            (known, found) => known.or(found),
        };
        let marker = self.marker(&app.engine, old.clone()).await?;
        match probed.lock {
            Err(error) if marker.terms.lock_ms > 0 => return Err(error.into()),
            Ok(()) if old.is_none() && marker.terms.lock_ms == 0 => reporter.notice(
                "This bucket supports locking, which stops a thief from erasing it. You can turn that on.",
            ),
            _ => {}
        }
        probed.advice.into_iter().for_each(|sentence| reporter.notice(sentence));
        let is_same = |node: &Engine| {
            node.me == marker.node && node.name == marker.name && node.site.name() == marker.site
        };
        let volume = marker.volume;
        let was_leaving = app.engine.core.ask(move |node| node.is_leaving(&volume)).await?;
        // A removed node runs on for a moment.
        let is_removed =
            app.engine.core.ask(move |node| node.manifest().members().is_removed(&marker.node)).await?;
        match app.engine.buckets().into_iter().find(|(node, _)| is_same(node) && !is_removed) {
            Some((node, tended)) => {
                if tended.bucket.client.access().keys != self.access.keys {
                    last_kit::outdate(app, node.me).await?;
                    reporter.notice(
                        "The keys have changed. If your recovery kit has the old ones, make a new kit.",
                    );
                }
                app.tending
                    .change(&tended, client, Marker { ignored: tended.bucket.marker().ignored, ..marker })
                    .await?;
                let speaker = if app.engine.has_reading_key() { &app.engine } else { &node };
                for leaver in [Leaver::Node(node.me), Leaver::Volume(volume)] {
                    say_retired(speaker, leaver, false).await?;
                }
                open(&app.engine, &node, &tended, reporter).await?;
            }
            None => {
                if self.access.address.is_private() {
                    reporter.notice(format!("This server is on your local network. It counts as the place {}, but protects you from a fire only if it is in another building.", marker.site));
                }
                if let Some((from, _)) = marker.ignored {
                    reporter.notice(format!(
                        "A recovery went back to {}. Anything that it skipped in the bucket is still ignored.",
                        moment(&rfc3339(from))
                    ));
                }
                enrol(&app.engine, &app.tending, client, marker, self.invite.as_ref(), reporter).await?;
            }
        }
        if was_leaving {
            reporter.notice("This bucket was being retired, and is in use again. Do not delete it.");
        }
        let buckets =
            buckets::all(&app.engine).await?.into_iter().filter(|bucket| bucket.volume == volume.to_string());
        Ok(Outcome::done(BucketsDoc { buckets: buckets.collect() }))
    }
}

impl BucketAdd {
    /// The marker that the request makes of the `old` one.
    async fn marker(&self, engine: &Engine, old: Option<Marker>) -> Result<Marker, Failure> {
        let old = match (old, &self.site, self.terms.capacity) {
            (Some(old), ..) => old,
            (None, Some(site), Some(capacity)) => new_marker(engine, &self.access, site, capacity)?,
            _ => return Err(TendingError::PlaceOrCapacityMissing.into()),
        };
        let marker = Marker {
            name: self.name.clone().unwrap_or(old.name),
            site: self.site.clone().unwrap_or(old.site),
            terms: self.terms.applied_to(old.terms)?,
            ..old
        };
        let (NodePlan { name, site, .. }, volume) = (plan(&marker)?, marker.volume);
        if self.site.is_some() && site == engine.site && !self.access.address.is_private() {
            return Err(TendingError::SamePlace { site: marker.site }.into());
        }
        if engine.buckets().iter().filter(|(_, tended)| tended.volume != volume).count() >= MAX_BUCKETS {
            return Err(TendingError::TooManyBuckets { most: MAX_BUCKETS }.into());
        }
        let is_taken = move |node: &Node| {
            let ran_it = |id: &NodeId| node.manifest().volume_claimants(volume).any(|by| by == *id);
            !nodes_named(node, &name).iter().all(ran_it)
        };
        if engine.core.ask(is_taken).await? {
            Err(TendingError::NameTaken { name: marker.name }.into())
        } else {
            Ok(marker)
        }
    }
}

fn plan(marker: &Marker) -> Result<NodePlan, Failure> {
    let site = Site::new(&marker.site).ok_or(TendingError::BadTerms {
        reason: "the name of a place must have 1 to 64 bytes and no control characters",
    })?;
    NodePlan::parse(&marker.name, &site, &[])
}

/// The marker of a bucket that no member has run yet.
pub(crate) fn new_marker(
    engine: &Engine,
    access: &Access,
    site: &str,
    capacity: u64,
) -> Result<Marker, Failure> {
    let (library, volume, nobody) = (engine.library_id, VolumeId(random()?), NodeId([0; 32]));
    let (name, site) = (access.address.bucket().to_owned(), site.to_owned());
    Ok(Marker {
        format: FORMAT,
        library,
        volume,
        node: nobody,
        replaces: nobody,
        name,
        site,
        ignored: None,
        terms: Terms::new(capacity),
    })
}

/// What the manifest knows of the bucket at `address`.
pub(crate) fn recorded_marker(node: &Node, address: &str) -> Option<Marker> {
    node.manifest().each_volume().find_map(|(host, info)| {
        let bucket = info.bucket.as_ref().filter(|bucket| bucket.address == address)?;
        // Straight after a takeover, the name of the new node may not have arrived.
        let mut nodes = [host].into_iter().chain(node.manifest().volume_claimants(info.volume));
        let named = nodes.find(|id| node.manifest().node(id).is_some()).unwrap_or(host);
        Some(Marker {
            format: FORMAT,
            library: node.manifest().library(),
            volume: info.volume,
            node: host,
            replaces: host,
            name: node.name_of(&named),
            site: node.manifest().members().get(&host)?.site.name().to_owned(),
            ignored: None,
            terms: Terms { lock_ms: bucket.lock_ms, whole: bucket.whole, ..Terms::new(info.capacity) },
        })
    })
}

/// Lets in and starts a new member, which takes the bucket over from the one that `old` names.
pub(crate) async fn enrol(
    engine: &Engine,
    tending: &Tending,
    client: Client,
    old: Marker,
    invite: Option<&PhraseText>,
    reporter: &Reporter,
) -> Result<NodeId, Failure> {
    let (secret, plan, library) = (random()?, plan(&old)?, engine.library_id);
    let node = node_id(&secret);
    let admission = if engine.core.ask(|node| node.may_invite(Role::Vault)).await? {
        let key = SigningKey::from_bytes(&with_store(engine, Store::identity).await?.secret);
        vec![Record::sign(
            library,
            Hlc::at(wall_millis()),
            Body::Admit(Admit { node, role: Role::Vault, site: plan.site.clone() }),
            &key,
        )]
    } else {
        let code = invite.ok_or(TendingError::NeedsInvite)?.as_str();
        join::admit_vault(library, secret, &plan, code, reporter).await?.ok_or(TendingError::NeedsInvite)?
    };
    let identity = Identity {
        secret,
        library,
        reading_key: None,
        name: plan.name,
        site: plan.site,
        hints: with_store(engine, Store::hints).await?,
    };
    tending.add(client, Marker { node, replaces: old.node, ..old }, identity, admission).await?;
    let (started, tended) = engine
        .buckets()
        .into_iter()
        .find(|(started, _)| started.me == node)
        .ok_or(TendingError::NotTendedHere)?;
    open(engine, &started, &tended, reporter).await.map(|()| node)
}

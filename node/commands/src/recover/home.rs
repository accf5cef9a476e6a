//! The new studio's home: made, or found as an earlier run of the same recovery left it.

use std::path::Path;

use safelight_common::{Failure, Reporter, Step, blocking, notice, random};
use safelight_core::seal::RecoveryPhrase;
use safelight_engine::provision::folders::{Reusable, check};
use safelight_engine::provision::make::{Keys, NodePlan, add_volumes, make};
use safelight_proto::record::Record;
use safelight_store::Store;
use safelight_store::home::{Home, HomeLock};

use super::remainder;

pub(super) struct NewHome {
    pub secret: [u8; 32],
    pub plan: NodePlan,
    earlier: Option<(Home, HomeLock)>,
}

impl NewHome {
    pub async fn find(
        dir: &Path,
        plan: NodePlan,
        phrase: &RecoveryPhrase,
        reporter: &Reporter,
    ) -> Result<Self, Failure> {
        if let Ok(home) = Home::open(dir) {
            let next = notice!("stop it first, unless `{}` says that the recovery is running", Step::Status);
            let (lock, database) =
                (home.lock().map_err(|error| Failure::from(error).next(next))?, home.database());
            let recovered = blocking(move || {
                Store::open(&database).ok().filter(remainder::is_recovered)?.identity().ok()
            });
            if let Some(identity) =
                recovered.await.filter(|it| it.library == phrase.library() && it.name == plan.name)
            {
                reporter.notice("Continuing the earlier recovery.");
                let plan = NodePlan { site: identity.site.clone(), ..plan };
                return Ok(Self { secret: identity.secret, plan, earlier: Some((home, lock)) });
            }
        }
        // An attempt that broke off made the home first, then its volumes.
        check(dir, &plan, &Reusable::Joined(phrase.library()))?;
        Ok(Self { secret: random()?, plan, earlier: None })
    }

    /// A new home takes the `records`; those that are left have to be told to the node. `hints` are the survivors' addresses.
    pub async fn open(
        self,
        dir: &Path,
        phrase: &RecoveryPhrase,
        records: &mut Vec<Record>,
        hints: Vec<String>,
    ) -> Result<(Home, HomeLock), Failure> {
        if let Some((home, lock)) = self.earlier {
            let database = home.database();
            let store = blocking(move || Store::open(&database)).await?;
            add_volumes(&store, &self.plan.volumes, phrase.library()).await?;
            blocking(move || {
                let others = store.hints()?.into_iter().filter(|hint| !hints.contains(hint));
                store.set_hints(&Vec::from_iter(hints.iter().cloned().chain(others)))
            })
            .await?;
            return Ok((home, lock));
        }
        let keys = Keys {
            secret: self.secret,
            library: phrase.library(),
            reading_key: Some(*phrase.reading_key().to_secret()),
        };
        let home = make(dir, &self.plan, keys, &std::mem::take(records), hints).await?;
        let (lock, database) = (home.lock()?, home.database());
        blocking(move || remainder::note(&Store::open(&database)?, false)).await?;
        Ok((home, lock))
    }
}

//! Starts and stops a node: the engine, then the library, then alerts.

use std::net::SocketAddr;
use std::sync::Arc;

use safelight_common::blocking;
use safelight_engine::Engine;
use safelight_engine::hosting::{GuestNodes, Hosting};
use safelight_engine::startup::{End, Loaded, Running, StartError};
use safelight_engine::tasks::Job;
use safelight_engine::tending::{BucketNodes, Tending};
use safelight_library::{Library, workers};
use safelight_net::Endpoint;
use safelight_store::home::Home;

use crate::accounts::People;
use crate::alerts::event::Marker;
use crate::alerts::notifier::Notifier;
use crate::app::App;
use crate::serving::setup::Protection;
use crate::web_server::WebServer;
use crate::{
    alerting, backlog_report, departure_check, lockout, moving, recover, recovery_plan, takeover, thin,
    trash, working,
};

/// A node that runs, with all its layers.
pub struct RunningApp {
    pub app: Arc<App>,
    running: Running,
}

impl RunningApp {
    /// Starts the node of `home`. `web` makes its web server, which is returned, too.
    pub async fn start<W: WebServer + 'static>(
        home: &Home,
        listen: Vec<SocketAddr>,
        name: Option<Endpoint>,
        web: impl FnOnce(&Arc<Engine>) -> Arc<W>,
    ) -> Result<(Self, Arc<W>), StartError> {
        let mut loaded = Loaded::load(home).await?;
        loaded.reports_erasable = true;
        let dir = home.dir().to_owned();
        let marker = Marker::new(&loaded.identity.library, loaded.identity.reading_key.as_ref());
        let notifier = Arc::new(blocking(move || Notifier::open(&dir, marker)).await);
        let sender = Arc::clone(&notifier);
        let mut running =
            Running::start(loaded, listen.clone(), name, Box::new(move || sender.said())).await?;
        let (sender, store) = (Arc::clone(&notifier), Arc::clone(&running.engine.store));
        let on_card_stored = move |card| alerting::expect_card(&sender, &store, card);
        let library = Library::open(&running.engine, home, on_card_stored).await?;
        takeover::damage::find_and_mend(&library).await;
        let web = web(&running.engine);
        let people = People::new(Arc::clone(&library.engine.store));
        let tending = Tending::start(&running.engine, home).await;
        running.tasks.start(BucketNodes(Arc::clone(&tending)));
        let hosting = Hosting::new(&running.engine, home, listen);
        running.tasks.start(GuestNodes(Arc::clone(&hosting)));
        let arrivals = thin::ages::load(&library.engine.store).into();
        let app = Arc::new(App {
            engine: Arc::clone(&running.engine),
            library,
            tending,
            hosting,
            moving: Default::default(),
            notifier,
            people,
            board: Default::default(),
            arrivals,
            setup_problem: Default::default(),
            started: std::time::Instant::now(),
            recovery: Default::default(),
            recovering: Default::default(),
            moving_files: Default::default(),
            stopping: Default::default(),
            web: web.clone(),
        });
        if let Err(failure) = Protection::set_rule(&app.engine).await {
            tracing::warn!(%failure, "the rule is set at the next start");
        }
        workers::spawn(&mut running.tasks, &app.library);
        let tasks = &mut running.tasks;
        tasks.start(alerting::Alerts::new(&app));
        tasks.start(departure_check::Departure::new(&app));
        tasks.start(departure_check::ErasableDrives(Arc::clone(&app)));
        // A vault reads neither catalogs nor the journal.
        if running.engine.has_reading_key() {
            tasks.start(backlog_report::BacklogReport::new(&app.library));
            tasks.start(thin::ages::AgeCounter::new(&app));
            tasks.start(thin::Thinner::new(&app));
            tasks.start(trash::doubles::Doubles::new(&app));
            tasks.start(takeover::copy::SetupBackup::new(&app));
            tasks.start(takeover::returned::ReturnedFolders(Arc::clone(&app.library)));
            tasks.start(takeover::visiting::VisitingFolders::new(&app.library));
            tasks.start(takeover::bequests::LateMoments(Arc::clone(&app.library)));
            tasks.start(crate::shoot::following::ShootsFollowFolders(Arc::clone(&app)));
            tasks.start(moving::Mover::new(&app));
            tasks.start(recovery_plan::worker::RecoveryWorker(Arc::clone(&app)));
            tasks.start(lockout::Withdrawals::new(&app));
            if let Some(recovery) = recover::job::resume(&app) {
                tasks.spawn(Job { name: "recovery", activity: "bringing your photos back" }, recovery);
            }
            if let Some(filling) = working::resume::resume(&app) {
                tasks.spawn(Job { name: "refill", activity: "putting your folders back" }, filling);
            }
        }
        Ok((Self { app, running }, web))
    }

    /// Returns when the node has to end by itself, with the reason.
    pub async fn ends(&mut self) -> End {
        self.running.ends().await
    }

    pub async fn stop(self) {
        self.app.stopping.cancel();
        if self.app.engine.has_reading_key() {
            backlog_report::report_before_stop(&self.app.library).await;
        }
        self.app.tending.stop().await;
        let hosting = Arc::clone(&self.app.hosting);
        // Else what was told in the last moment would be told again after the next start.
        self.running.stop(move || drop(self.app.notifier.keep_notes())).await;
        hosting.stop().await;
    }
}

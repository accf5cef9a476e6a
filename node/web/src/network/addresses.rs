//! The addresses under which the pages are served.

use std::sync::Arc;

use futures::future::BoxFuture;
use safelight_commands::{Reach, WebDoc, WebServer};

use super::Network;

impl WebServer for Network {
    fn addresses(&self) -> WebDoc {
        let state = self.state();
        let dashboard = state.dashboard.as_ref();
        let to_install = dashboard.filter(|dashboard| !dashboard.is_public);
        let welcome = state.behind.as_ref().and_then(|behind| behind.welcome.as_ref());
        let front = welcome.map(|welcome| &welcome.front).or(state.gateway.as_ref().map(|own| &own.front));
        WebDoc {
            local: format!("http://{}", self.local),
            network: dashboard.map(|dashboard| dashboard.origin.to_string()),
            certificate_page: to_install.map(|dashboard| format!("{}/certificate", dashboard.origin.plain())),
            fingerprint: to_install.map(|dashboard| dashboard.authority.fingerprint()),
            gateway: front.map(ToString::to_string),
            public_certificate: dashboard.is_some_and(|dashboard| dashboard.is_public),
            trouble: state.troubles.first().map(|trouble| trouble.told()),
        }
    }

    fn caveat(&self, url: &str, reach: Reach) -> Option<String> {
        let lack = match (reach, self.state().public.is_some()) {
            (Reach::ThisComputer, _) => return None,
            (_, false) => "This computer has no public certificate, so browsers show a warning",
            _ if url.starts_with("http:") => "The gateway has no public certificate",
            _ => return None,
        };
        Some(format!("{lack}. Somebody who tampers with your client's connection could see the photos."))
    }

    fn reload(self: Arc<Self>) -> BoxFuture<'static, ()> {
        Box::pin(async move { super::apply(&self).await })
    }

    fn client_link(&self, path: &str) -> (String, Reach) {
        self.state().link(path).unwrap_or_else(|| (self.addresses().local + path, Reach::ThisComputer))
    }
}

//! The certificate that every browser trusts: from files that the owner named, or from an authority.

use std::sync::Arc;

use safelight_commands::serving::secrets::Secrets;
use safelight_common::{Notice, blocking};
use safelight_engine::settings::web::WebSettings;

use super::Network;
use super::acme::{Order, Wish};
use super::certificate::{self, Certificate, Pem};
use super::error::{Reason, Trouble};

#[derive(Default)]
pub struct Public {
    /// The last one that could be read. Files are replaced one after the other, and meanwhile it serves.
    known: Option<(Pem, Certificate)>,
    order: Option<Order>,
    /// What is to be ordered now.
    due: Option<(Wish, Secrets)>,
}

impl Public {
    /// Returns the certificate for `name`, and what is wrong with it.
    pub async fn look(
        &mut self,
        settings: &WebSettings,
        name: String,
        sealed: Secrets,
    ) -> (Option<Certificate>, Option<Trouble>) {
        self.known.take_if(|(_, known)| !known.covers(&name));
        let Some(directory) = settings.acme.clone().filter(|_| settings.certificate.is_none()) else {
            (self.order, self.due) = (None, None);
            let files = [settings.certificate.clone(), settings.key.clone()];
            let read = blocking(move || certificate::read(files.iter().flatten())).await;
            let trouble = match read.and_then(|pem| self.take(pem, &name)) {
                Err(reason) => Some(Trouble::BadCertificate { name, reason: Notice::of_error(&*reason) }),
                Ok(found) if found.has_expired() => Some(Trouble::Expired { name }),
                Ok(found) => found.runs_out().then(|| Trouble::RunsOut { name, until: found.end() }),
            };
            return (self.known.as_ref().map(|(_, known)| known.clone()), trouble);
        };
        let wish = Wish { name: name.clone(), directory, trust: settings.acme_trust.clone() };
        let issued = wish.issued(&sealed).and_then(|pem| self.take(pem, &name).ok());
        self.due = issued.as_ref().is_none_or(Certificate::is_due).then_some((wish, sealed));
        self.order.take_if(|order| self.due.as_ref().is_none_or(|(wish, _)| *wish != order.wish));
        let failure = self.order.as_ref().and_then(|order| order.failure.borrow().clone());
        let trouble = match (&issued, failure) {
            (None, Some(reason)) => Some(Trouble::NotIssued { name, reason }),
            (Some(old), Some(reason)) => Some(Trouble::NotRenewed { name, until: old.end(), reason }),
            (Some(old), None) if old.has_expired() => Some(Trouble::NotRenewed {
                name,
                until: old.end(),
                reason: "a new one has not arrived yet".into(),
            }),
            _ => None,
        };
        (issued, trouble)
    }

    /// Orders what is due. The authority has to be able to reach this node.
    pub fn order(&mut self, network: &Arc<Network>) {
        if let Some((wish, sealed)) = self.due.clone() {
            self.order.get_or_insert_with(|| Order::place(Arc::clone(network), sealed, wish));
        }
    }

    fn take(&mut self, pem: Pem, name: &str) -> Result<Certificate, Reason> {
        if let Some((_, known)) = self.known.as_ref().filter(|(known, _)| *known == pem) {
            return Ok(known.clone());
        }
        let found = Certificate::parse(&pem)?;
        if !found.covers(name) {
            return Err("it is for another name".into());
        }
        Ok(self.known.insert((pem, found)).1.clone())
    }
}

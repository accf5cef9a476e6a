//! Certificates from a public authority, which checks the name by a handshake on port 443 (TLS-ALPN-01). That handshake passes
//! through a gateway like any other, so the key is made here and stays here.

use safelight_store::sealed::Sealed;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use axum::body::Body;
use axum::http::{Request, Response};
use bytes::Bytes;
use futures::future::BoxFuture;
use instant_acme::{
    Account, AuthorizationStatus, BodyWrapper, BytesResponse, ChallengeType, HttpClient, Identifier,
    NewAccount, NewOrder, OrderStatus, RetryPolicy,
};
use safelight_commands::alerts::send::web::{client, explain};
use safelight_common::blocking;
use tokio::sync::watch;
use tokio_util::task::AbortOnDropHandle;
use zeroize::Zeroizing;

use super::certificate::{self, ACME_PROTOCOL, Certificate, Pem};
use super::error::{Reason, Trouble};

use super::{Network, authority};

/// Slots in the store.
const ACCOUNT: &str = "sealed.web.account";
const ISSUED: &str = "sealed.web.issued";

/// Time for one try.
const ORDER_TIME: Duration = Duration::from_secs(300);
/// Pauses between tries, which double: authorities allow only a few failures an hour.
const FIRST_PAUSE: Duration = Duration::from_secs(300);
const LAST_PAUSE: Duration = Duration::from_secs(6 * 3600);
/// Longest answer of an authority, in bytes.
const MAX_ANSWER: usize = 1 << 20;

/// Which certificate is wanted, and from whom.
#[derive(Clone, PartialEq, Eq)]
pub struct Wish {
    pub name: String,
    pub directory: String,
    pub trust: Option<PathBuf>,
}

/// An order that is tried until the certificate is in the store, or this is dropped.
pub struct Order {
    pub wish: Wish,
    pub trouble: watch::Receiver<Option<Trouble>>,
    _task: AbortOnDropHandle<()>,
}

impl Order {
    pub fn place(network: Arc<Network>, sealed: Sealed, wish: Wish) -> Self {
        let (tell, trouble) = watch::channel(None);
        let wanted = wish.clone();
        let task = tokio::spawn(async move {
            let mut pause = FIRST_PAUSE;
            loop {
                let tried = tokio::time::timeout(ORDER_TIME, Box::pin(wanted.order(&network, &sealed))).await;
                network.proof.send_replace(None);
                let Err(reason) = tried.unwrap_or_else(|_| Err("it took too long".into())) else { return };
                tell.send_replace(Some(Trouble::NotIssued {
                    name: wanted.name.clone(),
                    reason: reason.to_string(),
                }));
                tokio::time::sleep(pause).await;
                pause = (pause * 2).min(LAST_PAUSE);
            }
        });
        Self { wish, trouble, _task: AbortOnDropHandle::new(task) }
    }
}

impl Wish {
    /// The certificate that was last issued for it.
    pub fn issued(&self, sealed: &Sealed) -> Option<Pem> {
        sealed.get(ISSUED, &self.purpose())
    }

    fn purpose(&self) -> String {
        format!("{} {}", self.name, self.directory)
    }

    async fn order(&self, network: &Network, sealed: &Sealed) -> Result<(), Reason> {
        let names = [Identifier::Dns(self.name.clone())];
        let mut order = self.account(sealed).await?.new_order(&NewOrder::new(&names)).await?;
        if let Some(mut check) = order.authorizations().next().await.transpose()?
            && check.status == AuthorizationStatus::Pending
        {
            let mut challenge = check
                .challenge(ChallengeType::TlsAlpn01)
                .ok_or("the authority does not offer TLS-ALPN-01")?;
            let proof = authority::proof(&self.name, challenge.key_authorization().digest().as_ref())?;
            network.proof.send_replace(Some(Certificate::speaking(&proof, ACME_PROTOCOL)?));
            challenge.set_ready().await?;
        }
        let patience = RetryPolicy::new().timeout(ORDER_TIME);
        if order.poll_ready(&patience).await? != OrderStatus::Ready {
            return Err("the authority did not find this computer under the name".into());
        }
        let key = Pem::new(order.finalize().await?);
        let pem = Pem::new(order.poll_certificate(&patience).await? + "\n" + &key);
        if !Certificate::parse(&pem)?.covers(&self.name) {
            return Err("the authority sent one for another name".into());
        }
        let (sealed, purpose) = (sealed.clone(), self.purpose());
        Ok(blocking(move || sealed.put(ISSUED, &purpose, &pem)).await?)
    }

    async fn account(&self, sealed: &Sealed) -> Result<Account, Reason> {
        let trust = self.trust.clone();
        let trusted = blocking(move || certificate::read(trust)).await?;
        let builder = Account::builder_with_http(Box::new(Client(client(Some(&trusted))?)));
        let account = match sealed.get(ACCOUNT, &self.directory) {
            Some(kept) => builder.from_credentials(serde_json::from_str(&kept)?).await?,
            None => {
                let new =
                    NewAccount { contact: &[], terms_of_service_agreed: true, only_return_existing: false };
                let (account, credentials) = builder.create(&new, self.directory.clone(), None).await?;
                let text = Zeroizing::new(serde_json::to_string(&credentials)?);
                let (sealed, directory) = (sealed.clone(), self.directory.clone());
                blocking(move || sealed.put(ACCOUNT, &directory, &text)).await?;
                account
            }
        };
        tracing::info!("ordering a certificate for {} as the account {:?}", self.name, account.id());
        Ok(account)
    }
}

/// The node's own web client, which needs no certificates of the system: a container has none.
struct Client(reqwest::Client);

impl HttpClient for Client {
    fn request(
        &self,
        request: Request<BodyWrapper<Bytes>>,
    ) -> BoxFuture<'static, Result<BytesResponse, instant_acme::Error>> {
        let client = self.0.clone();
        let answer = async move {
            let request = request.map(reqwest::Body::wrap).try_into()?;
            let answer = client.execute(request).await.map_err(|error| explain(&error))?;
            let (parts, body) = Response::<reqwest::Body>::from(answer).into_parts();
            let body = axum::body::to_bytes(Body::new(body), MAX_ANSWER).await?;
            Ok::<_, Reason>(BytesResponse { parts, body: Box::new(body) })
        };
        Box::pin(async { answer.await.map_err(instant_acme::Error::Other) })
    }
}

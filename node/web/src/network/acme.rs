//! Certificates from a public authority, which checks the name by a handshake on port 443 (TLS-ALPN-01). That handshake passes
//! through a gateway like any other, so the key is made here and stays here.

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
use safelight_commands::serving::secrets::{Secrets, Slot};
use safelight_common::{Notice, blocking};
use tokio::sync::watch;
use tokio_util::task::AbortOnDropHandle;
use zeroize::Zeroizing;

use super::certificate::{self, ACME_PROTOCOL, Certificate, Pem};
use super::error::Reason;
use super::{Network, authority};

/// The only profile under which Let's Encrypt certifies an IP address. Its certificates last 160 hours.
const IP_PROFILE: &str = "shortlived";
/// How an authority says that it has forgotten or closed an account (RFC 8555, 7.3.1 and 7.3.6).
const ACCOUNT_GONE: [&str; 2] =
    ["urn:ietf:params:acme:error:accountDoesNotExist", "urn:ietf:params:acme:error:unauthorized"];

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
    /// A domain name or an IP address.
    pub name: String,
    pub directory: String,
    pub trust: Option<PathBuf>,
}

/// An order that is tried until the certificate is in the store, or this is dropped.
pub struct Order {
    pub wish: Wish,
    /// Why the last try failed.
    pub failure: watch::Receiver<Option<Notice>>,
    _task: AbortOnDropHandle<()>,
}

impl Order {
    pub fn place(network: Arc<Network>, sealed: Secrets, wish: Wish) -> Self {
        let (tell, failure) = watch::channel(None);
        let wanted = wish.clone();
        let task = tokio::spawn(async move {
            let mut pause = FIRST_PAUSE;
            loop {
                let tried = tokio::time::timeout(ORDER_TIME, Box::pin(wanted.order(&network, &sealed))).await;
                network.proof.send_replace(None);
                let Err(reason) = tried.unwrap_or_else(|_| Err("it took too long".into())) else { return };
                tell.send_replace(Some(Notice::of_error(&*reason)));
                tokio::time::sleep(pause).await;
                pause = (pause * 2).min(LAST_PAUSE);
            }
        });
        Self { wish, failure, _task: AbortOnDropHandle::new(task) }
    }
}

impl Wish {
    /// The certificate that was last issued for it.
    pub fn issued(&self, sealed: &Secrets) -> Option<Pem> {
        sealed.get(Slot::Issued, &self.purpose())
    }

    fn purpose(&self) -> String {
        format!("{} {}", self.name, self.directory)
    }

    async fn order(&self, network: &Network, sealed: &Secrets) -> Result<(), Reason> {
        let mut order = self.begin(sealed).await?;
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
            return Err("the certificate authority could not reach this computer under that name".into());
        }
        let key = Pem::new(order.finalize().await?);
        let pem = Pem::new(order.poll_certificate(&patience).await? + "\n" + &key);
        if !Certificate::parse(&pem)?.covers(&self.name) {
            return Err("the certificate authority sent a certificate for another name".into());
        }
        let (sealed, purpose) = (sealed.clone(), self.purpose());
        Ok(blocking(move || sealed.put(Slot::Issued, &purpose, &pem)).await?)
    }

    /// Places the order with the account that is kept, or with a new one if that is gone.
    async fn begin(&self, sealed: &Secrets) -> Result<instant_acme::Order, Reason> {
        let trust = self.trust.clone();
        let http = client(Some(&blocking(move || certificate::read(trust)).await?))?;
        let builder = || Account::builder_with_http(Box::new(Client(http.clone())));
        if let Some(kept) = sealed.get(Slot::Account, &self.directory) {
            match self.begin_as(builder().from_credentials(serde_json::from_str(&kept)?).await?).await {
                Err(instant_acme::Error::Api(problem))
                    if problem.r#type.as_deref().is_some_and(|kind| ACCOUNT_GONE.contains(&kind)) =>
                {
                    tracing::info!(
                        "the account with the certificate authority is gone, so a new one is made"
                    );
                }
                begun => return Ok(begun?),
            }
        }
        let new = NewAccount { contact: &[], terms_of_service_agreed: true, only_return_existing: false };
        let (account, credentials) = builder().create(&new, self.directory.clone(), None).await?;
        let text = Zeroizing::new(serde_json::to_string(&credentials)?);
        let (sealed, directory) = (sealed.clone(), self.directory.clone());
        blocking(move || sealed.put(Slot::Account, &directory, &text)).await?;
        Ok(self.begin_as(account).await?)
    }

    async fn begin_as(&self, account: Account) -> Result<instant_acme::Order, instant_acme::Error> {
        tracing::info!("ordering a certificate for {} as the account {:?}", self.name, account.id());
        let ip = self.name.parse().ok();
        let names = [ip.map_or_else(|| Identifier::Dns(self.name.clone()), Identifier::Ip)];
        let order = NewOrder::new(&names);
        // An authority refuses a profile that it does not list.
        let needs_profile = ip.is_some() && account.profiles().any(|profile| profile.name == IP_PROFILE);
        account.new_order(&if needs_profile { order.profile(IP_PROFILE) } else { order }).await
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

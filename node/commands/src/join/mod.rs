//! `join`: into a library by an invite.

pub(crate) mod ask;
mod error;
mod short;

use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use bytes::Bytes;
use ed25519_dalek::SigningKey;
use safelight_common::units::plain;
use safelight_common::{Failure, Reporter, Step, blocking, wall_millis};
use safelight_engine::provision::folders::{Reusable, check};
use safelight_engine::provision::make::{Keys, NodePlan, make};
use safelight_engine::provision::{MemberDoc, key, node_id};
use safelight_net::{Channel, NetEvent, NetHandle, everywhere};
use safelight_proto::id::LibraryId;
use safelight_proto::invite::{Invite, ShortCode};
use safelight_proto::message::{Comparison, JoinReply, JoinRequest, Proof};
use safelight_proto::record::{Body, Hlc, Record, Seeding};
use safelight_proto::vocabulary::{Role, Site};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use tokio::runtime::Handle;
use tokio::sync::mpsc::Receiver;
use tokio_util::task::AbortOnDropHandle;

use self::ask::{checked, converse, network, network_at, usable, welcomed};
use self::error::{refused, unexpected};
use self::short::{Code, UNKNOWN_LIBRARY, which_library};

/// Between two requests that keep the connection open: well below the time after which a stranger's idle one is closed.
const KEEP_ALIVE: Duration = Duration::from_secs(10);

/// `joining-id`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct JoiningDoc {
    /// Id of the node that this machine will be.
    pub node: String,
}

/// A machine on its way into the library that an invite opens.
///
/// All steps use one key and one network, and so need one runtime: a connection that the inviter made by `nodes call` cannot be
/// made again from this side, and the inviter remembers the address for the key that answered.
pub struct Joining {
    home: PathBuf,
    plan: NodePlan,
    invite: Invite,
    secret: [u8; 32],
    /// The home was not there before.
    fresh: bool,
    net: NetHandle,
    /// The network ends when this is dropped.
    _events: Receiver<NetEvent>,
    _keep_alive: AbortOnDropHandle<()>,
}

/// The code that people compare before a studio is admitted.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Compare {
    /// What both screens show.
    pub code: ShortCode,
    /// Whether somebody waits at the inviting screen, and is asked, too.
    pub attended: bool,
    /// Where the inviting node stands.
    pub site: Site,
}

impl Compare {
    /// What is said where nobody can be asked.
    pub fn told(&self) -> String {
        let Self { code, site, .. } = self;
        format!(
            "The short code is {code}. Tell it to the person who made the invite at {}. This computer waits \
             until they approve it, or run `{}`.",
            plain(site.name()),
            Step::ConfirmInvite { code: code.to_string() }
        )
    }
}

impl Joining {
    /// Ready to join with a short or long code: nothing but the key of this attempt is written.
    pub async fn begin(
        home: PathBuf,
        plan: NodePlan,
        code: &str,
        reporter: &Reporter,
    ) -> Result<Self, Failure> {
        Self::begin_at(everywhere(), home, plan, code, reporter).await
    }

    /// The same for a node that will `listen` elsewhere than on the usual port.
    pub(crate) async fn begin_at(
        listen: Vec<SocketAddr>,
        home: PathBuf,
        plan: NodePlan,
        code: &str,
        reporter: &Reporter,
    ) -> Result<Self, Failure> {
        let code = Code::read(code)?;
        let secret = key::joining_key(&home, &code.secret())?;
        // A node that listens on loopback alone cannot call other computers.
        let listen =
            if listen.iter().all(|address| address.ip().is_loopback()) { everywhere() } else { listen };
        let (net, _events) = network_at(listen, secret, UNKNOWN_LIBRARY, false).await?;
        let invite = code.open(&net, reporter).await?;
        // Without a key no attempt has come so far as to make a volume.
        check(&home, &plan, &Reusable::Joined(invite.library))?;
        let fresh = !home.exists();
        key::save(&home, &invite.secret, secret)?;
        let _keep_alive = AbortOnDropHandle::new(tokio::spawn(keep_alive(net.clone(), invite.clone())));
        Ok(Self { home, plan, invite, secret, fresh, net, _events, _keep_alive })
    }

    /// Into which library the invite leads, and as what.
    pub(crate) fn invited(&self) -> (LibraryId, Role) {
        (self.invite.library, self.invite.role)
    }

    /// Comes to the inviting node's door. A studio is sent back with a short code to compare; a vault need not knock.
    pub async fn knock(&self, reporter: &Reporter) -> Result<Option<Compare>, Failure> {
        if self.invite.role != Role::Studio {
            return Ok(None);
        }
        match self.call(Comparison::Open, reporter).await? {
            JoinReply::Confirm { attended, site } => {
                Ok(Some(Compare { code: self.short_code(), attended, site }))
            }
            JoinReply::Refused(reason) => Err(refused(&reason)),
            JoinReply::Welcome { .. } | JoinReply::Library(_) => {
                Err(unexpected("it did not wait for the short code to be compared"))
            }
        }
    }

    /// Wants nothing more to do with the invite, because the other screen shows another short code: nothing is left
    /// here, and the inviting side hears of it if it can be reached.
    pub async fn decline(self, reporter: &Reporter) {
        if let Err(failure) = self.call(Comparison::Different, reporter).await {
            reporter.notice(format!("the inviting computer was not notified: {failure}"));
        }
        self.net.shutdown().await;
        key::forget(&self.home);
        if self.fresh {
            // Fails if the folder is not empty, and then it is to stay.
            let _ = std::fs::remove_dir(&self.home);
        }
    }

    /// Goes in and makes the home; for a studio, after its people found the short code to be the same. Waits for those
    /// on the inviting side.
    pub async fn finish(self, reporter: &Reporter) -> Result<MemberDoc, Failure> {
        let Self { home, plan, invite, secret, .. } = &self;
        let reply = self.call(Comparison::Equal, reporter).await;
        self.net.shutdown().await;
        let (mut records, reading_key) = welcomed(invite.library, reply?)?;
        let manifest = checked(invite.library, &records)?;
        let role = manifest.members().get(&node_id(secret)).map(|member| member.role);
        if role != Some(invite.role) || manifest.members().get(&invite.inviter).is_none() {
            return Err(unexpected("it admitted this computer with other rights than the code says"));
        }
        if invite.role == Role::Studio && reading_key.is_none() {
            return Err(unexpected("it did not hand over the library's reading key"));
        }
        let keys = Keys { secret: *secret, library: invite.library, reading_key };
        let inviter = manifest.members().get(&invite.inviter).map(|member| member.site.clone());
        if plan.seeding {
            let standing = Body::Seeding(Seeding::new(node_id(secret), inviter));
            let key = SigningKey::from_bytes(secret);
            records.push(Record::sign(invite.library, Hlc::at(wall_millis()), standing, &key));
        }
        make(home, plan, keys, &records, invite.addresses.clone()).await?;
        key::forget(home);
        Ok(MemberDoc { library: invite.library.to_string(), node: node_id(secret).to_string() })
    }

    /// What both screens show. The channel proves the ids that it hangs on: this node's is its own key's, and whoever
    /// answers as another than the inviter is not talked to.
    fn short_code(&self) -> ShortCode {
        let Invite { library, secret, inviter, .. } = &self.invite;
        ShortCode::of(library, secret, inviter, &node_id(&self.secret))
    }

    async fn call(&self, comparison: Comparison, reporter: &Reporter) -> Result<JoinReply, Failure> {
        call(&self.net, &self.invite, &self.plan, comparison, reporter).await
    }
}

/// Has the vault with the key `secret` let into `library`, and returns the records that prove it. Nothing is used
/// up if `code` invites a studio, or into another library.
pub(crate) async fn admit_vault(
    library: LibraryId,
    secret: [u8; 32],
    plan: &NodePlan,
    code: &str,
    reporter: &Reporter,
) -> Result<Option<Vec<Record>>, Failure> {
    let (code, plan, reporter) = (Code::read(code)?, plan.clone(), reporter.clone());
    // The compiler cannot show that the async closures of joining are `Send`, so they stay on one thread.
    blocking(move || Handle::current().block_on(redeem(library, secret, &plan, code, &reporter))).await
}

async fn redeem(
    library: LibraryId,
    secret: [u8; 32],
    plan: &NodePlan,
    code: Code,
    reporter: &Reporter,
) -> Result<Option<Vec<Record>>, Failure> {
    let (net, _events) = network(secret, UNKNOWN_LIBRARY, false).await?;
    let invite = code.open(&net, reporter).await?;
    if invite.role != Role::Vault || invite.library != library {
        return Ok(None);
    }
    let reply = call(&net, &invite, plan, Comparison::Equal, reporter).await;
    net.shutdown().await;
    Ok(Some(welcomed(invite.library, reply?)?.0))
}

async fn call(
    net: &NetHandle,
    invite: &Invite,
    plan: &NodePlan,
    comparison: Comparison,
    reporter: &Reporter,
) -> Result<JoinReply, Failure> {
    let (proof, site, name) = (Proof::Invite(invite.secret), plan.site.clone(), plan.name.clone());
    let request = JoinRequest { library: invite.library, proof, site, name, comparison, records: Vec::new() };
    converse(net, &usable(&invite.addresses)?, Some(invite.inviter), &request, reporter).await
}

/// Keeps the connection to the inviter in use while a person here compares the short code.
async fn keep_alive(net: NetHandle, invite: Invite) {
    let question = Bytes::from(which_library(invite.secret).encode());
    loop {
        tokio::time::sleep(KEEP_ALIVE).await;
        // The next step of joining reports a connection that is gone.
        let _ = net.request(invite.inviter, Channel::Join, question.clone(), KEEP_ALIVE).await;
    }
}

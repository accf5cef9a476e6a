//! Why other devices do not get to this node's pages as its settings say.

use std::net::SocketAddr;

use safelight_common::units::moment;
use safelight_common::{Explain, Notice, Step, notice};
use serde::Serialize;

/// What a library or the system said: only ever shown, as part of a [`Trouble`].
pub type Reason = Box<dyn std::error::Error + Send + Sync>;

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, Serialize)]
#[serde(tag = "code", rename_all = "kebab-case")]
pub enum Trouble {
    #[error("Safelight cannot listen on {address}: {reason}")]
    CannotListen {
        setting: &'static str,
        address: SocketAddr,
        #[source]
        reason: Notice,
    },
    #[error("This computer cannot make its certificate: {reason}")]
    NoCertificate {
        #[source]
        reason: Notice,
    },
    #[error("A public certificate needs a name")]
    NoName,
    #[error("The certificate for {name} cannot be used: {reason}")]
    BadCertificate {
        name: String,
        #[source]
        reason: Notice,
    },
    #[error("The certificate for {name} has expired, so clients' browsers refuse your links")]
    Expired { name: String },
    #[error(
        "The certificate for {name} expires on {}. After that, clients' browsers refuse your links",
        moment(until)
    )]
    RunsOut { name: String, until: String },
    #[error(
        "The gateway's certificate has expired, or it cannot get a new one, so clients' browsers may refuse your links"
    )]
    GatewayCertificate,
    #[error("No certificate for {name} was issued: {reason}. Safelight will try again later")]
    NotIssued {
        name: String,
        #[source]
        reason: Notice,
    },
    #[error(
        "The certificate for {name} could not be renewed, and clients' browsers refuse your links from {}: {reason}",
        moment(until)
    )]
    NotRenewed {
        name: String,
        until: String,
        #[source]
        reason: Notice,
    },
    #[error("The gateway does not answer, so clients cannot open links now")]
    GatewayAway,
    #[error("The computer that you chose as the gateway does not forward clients")]
    NoGateway,
    #[error("The gateway does not know its public IP address")]
    NoGatewayAddress,
    #[error("The gateway cannot tell this studio from another computer")]
    NameTaken,
}

impl Trouble {
    /// Whether it concerns the certificate that clients are shown.
    pub fn is_of_certificate(&self) -> bool {
        use Trouble::*;
        matches!(
            self,
            NoName
                | BadCertificate { .. }
                | Expired { .. }
                | RunsOut { .. }
                | GatewayCertificate
                | NotIssued { .. }
                | NotRenewed { .. }
        )
    }

    /// All that people are told of it.
    pub fn told(&self) -> Notice {
        notice!(
            "web-trouble",
            "{}. Your photos are not affected. Next: {}.",
            Notice::of_error(self).disclosed(),
            self.next().unwrap_or_default().disclosed()
        )
    }
}

impl Explain for Trouble {
    fn next(&self) -> Option<Notice> {
        Some(match self {
            Self::CannotListen { setting, .. } => {
                notice!("choose another port with `{}`", Step::Setting { key: (*setting).into() })
            }
            Self::NoCertificate { .. } => notice!("`{}`", Step::Doctor),
            Self::NoName | Self::NameTaken => {
                notice!(
                    "give this computer a name of its own with `{}`",
                    Step::Setting { key: "web.name".into() }
                )
            }
            Self::BadCertificate { .. } => "check the files of the certificate and its key".into(),
            Self::Expired { .. } | Self::RunsOut { .. } => "renew it, and replace its files".into(),
            Self::GatewayCertificate => {
                "check that port 443 of the gateway is open. Its dashboard has the details".into()
            }
            Self::NotIssued { name, .. } | Self::NotRenewed { name, .. } => {
                format!("check that port 443 of {name} leads to this computer or its gateway").into()
            }
            Self::GatewayAway => notice!("check that it is online: {}", Step::Nodes),
            Self::NoGateway => notice!(
                "update Safelight there, and set `{}`",
                Step::Setting { key: "gateway.listen".into() }.there()
            ),
            Self::NoGatewayAddress => {
                notice!("set it there: {}", Step::Setting { key: "gateway.address".into() }.there())
            }
        })
    }
}

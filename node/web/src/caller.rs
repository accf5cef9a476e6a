//! Where a request comes from. The listener puts it on every request; no header can change it.

use std::net::{IpAddr, Ipv4Addr};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Caller {
    pub ip: IpAddr,
    pub via: Via,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Via {
    /// Plain HTTP on this computer.
    Loopback,
    /// TLS on `web.listen`.
    Network,
    /// TLS that another member passed through.
    Gateway,
}

impl Caller {
    pub const LOOPBACK: Self = Self { ip: IpAddr::V4(Ipv4Addr::LOCALHOST), via: Via::Loopback };
}

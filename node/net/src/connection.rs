//! A connected node, as everybody may see it.

use crate::address::Address;

/// One connected node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Connection {
    /// Where the connection in use leads.
    pub address: Address,
    /// Whether it leads through another node.
    pub relayed: bool,
    /// Whether both sides dialled at once, to open the way through their routers.
    pub punched: bool,
    /// Whether a connection carries the member protocols.
    pub member: bool,
    /// The process at the other end, as far as it said: `safelight/VERSION run/NUMBER`.
    pub agent: Option<String>,
}

/// The kind of route to a connected node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Way {
    /// Within one home or office.
    Near,
    /// From one place to another.
    Direct,
    /// The same, through routers that let nobody in: both sides dialled at once.
    Punched,
    /// Another member passes everything on.
    Relayed,
}

impl Connection {
    pub fn way(&self) -> Way {
        match () {
            () if self.relayed => Way::Relayed,
            () if self.address.is_near() => Way::Near,
            () if self.punched => Way::Punched,
            () => Way::Direct,
        }
    }

    /// The version of Safelight at the other end.
    pub fn version(&self) -> Option<&str> {
        self.agent.as_deref()?.strip_prefix("safelight/")?.split(' ').next()
    }
}

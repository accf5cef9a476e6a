//! The fault that a node reports for one of its volumes.

use crate::schema;

/// Why a node cannot use all of a volume that is plugged in.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum VolumeFault {
    /// No permission to open its folder. The volume is absent, and is not trusted meanwhile.
    AccessDenied,
    /// No permission to write there. Its shards still count.
    WriteDenied,
    /// No permission to read some shards. Their holdings are withdrawn.
    ReadDenied,
    /// Some shards cannot be read for another reason. Their holdings are withdrawn.
    ReadFailed,
}

pub(super) fn to_schema(fault: Option<VolumeFault>) -> schema::VolumeFault {
    match fault {
        None => schema::VolumeFault::None,
        Some(VolumeFault::AccessDenied) => schema::VolumeFault::AccessDenied,
        Some(VolumeFault::WriteDenied) => schema::VolumeFault::WriteDenied,
        Some(VolumeFault::ReadDenied) => schema::VolumeFault::ReadDenied,
        Some(VolumeFault::ReadFailed) => schema::VolumeFault::ReadFailed,
    }
}

pub(super) fn from_schema(fault: i32) -> Option<VolumeFault> {
    match schema::VolumeFault::try_from(fault) {
        Ok(schema::VolumeFault::None) => None,
        Ok(schema::VolumeFault::AccessDenied) => Some(VolumeFault::AccessDenied),
        Ok(schema::VolumeFault::WriteDenied) => Some(VolumeFault::WriteDenied),
        Ok(schema::VolumeFault::ReadDenied) => Some(VolumeFault::ReadDenied),
        // A fault of a later version is still a fault.
        Ok(schema::VolumeFault::ReadFailed) | Err(_) => Some(VolumeFault::ReadFailed),
    }
}

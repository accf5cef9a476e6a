//! Local knowledge beside the records. Each fact has private fields, changes through its own methods, and knows nothing of
//! [`State`](super::State).

pub(crate) mod dirty;
pub(crate) mod inbox;
pub(crate) mod ledger;
pub(crate) mod memory;
pub(crate) mod pool;
pub(crate) mod presence;
pub(crate) mod process;
pub(crate) mod replacements;
pub(crate) mod room;
pub(crate) mod shoots;
pub(crate) mod trouble;

//! Slows down whoever guesses passwords or codes: ten tries, then one a minute.

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv6Addr};
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use tokio::sync::OwnedMutexGuard;

use crate::error::WebError;
use crate::frame::Refusal;

const FREE_TRIES: u32 = 10;
const PAUSE: Duration = Duration::from_secs(60);
/// Addresses that are told apart. All further ones share one count.
const MAX_ADDRESSES: usize = 256;
const OTHERS: IpAddr = IpAddr::V6(Ipv6Addr::UNSPECIFIED);

type Queue = tokio::sync::Mutex<()>;

#[derive(Default)]
pub struct Attempts {
    /// For each address, when all its wrong tries are forgiven.
    forgiven: Mutex<BTreeMap<IpAddr, Instant>>,
    /// Addresses with a try under way. Each holds a connection, and those are bounded.
    queues: Mutex<BTreeMap<IpAddr, Weak<Queue>>>,
}

impl Attempts {
    /// Waits for the earlier tries from `ip`, then [begins](Self::begin) one; keep the guard until it is decided.
    /// So right passwords never count against each other, however many come at once.
    pub async fn begin_in_turn(&self, ip: IpAddr) -> Result<OwnedMutexGuard<()>, Refusal> {
        let turn = self.queue(network(ip)).lock_owned().await;
        self.begin(ip).map(|()| turn)
    }

    fn queue(&self, network: IpAddr) -> Arc<Queue> {
        let mut queues = self.queues.lock();
        queues.retain(|_, queue| queue.strong_count() > 0);
        let queue = queues.get(&network).and_then(Weak::upgrade).unwrap_or_default();
        queues.insert(network, Arc::downgrade(&queue));
        queue
    }

    /// Counts a try before it is checked, so that many at once gain nothing.
    pub fn begin(&self, ip: IpAddr) -> Result<(), Refusal> {
        if self.count(ip, Instant::now()) { Ok(()) } else { Err(WebError::TooManyTries.into()) }
    }

    /// Takes that one try back.
    pub fn succeeded(&self, ip: IpAddr) {
        let mut all = self.forgiven.lock();
        let key = if all.contains_key(&network(ip)) { network(ip) } else { OTHERS };
        all.entry(key).and_modify(|forgiven| *forgiven -= PAUSE);
    }

    fn count(&self, ip: IpAddr, now: Instant) -> bool {
        let mut all = self.forgiven.lock();
        all.retain(|_, forgiven| *forgiven > now);
        let is_apart = all.len() < MAX_ADDRESSES || all.contains_key(&network(ip));
        let forgiven = all.entry(if is_apart { network(ip) } else { OTHERS }).or_insert(now);
        let may = *forgiven - now <= PAUSE * (FREE_TRIES - 1);
        *forgiven += if may { PAUSE } else { Duration::ZERO };
        may
    }
}

/// Whoever has one IPv6 address has all that begin with the same 64 bits.
fn network(ip: IpAddr) -> IpAddr {
    match ip.to_canonical() {
        IpAddr::V6(ip) => Ipv6Addr::from_bits(ip.to_bits() >> 64 << 64).into(),
        ip => ip,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ten_tries_then_one_a_minute_from_however_many_addresses() {
        let (attempts, now) = (Attempts::default(), Instant::now());
        let passed =
            |ip: fn(u16) -> [u16; 8], at| (0..1000).filter(|n| attempts.count(ip(*n).into(), at)).count();
        let one_home = |n| [0x2001, 0xdb8, 0, 0, 0, 0, 0, n];
        assert_eq!((passed(one_home, now), passed(one_home, now + PAUSE)), (10, 1));
        assert_eq!(passed(|n| [0x2001, 0xdb8, 1, n, 0, 0, 0, 1], now + PAUSE), MAX_ADDRESSES - 1 + 10);
    }
}

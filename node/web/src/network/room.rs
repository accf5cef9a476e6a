//! How many connections there are at once, and which one has to go when another comes.
//!
//! To refuse newcomers would leave the room to whoever fills it first and then sits still. So a connection earns its seat by
//! moving bytes, and the one that has been slow for longest makes way.

use std::collections::BTreeMap;
use std::io;
use std::net::{IpAddr, Ipv6Addr};
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use safelight_common::Flow;
use safelight_net::is_local_network;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio_util::sync::CancellationToken;

use super::wire::Wire;

/// Bytes a second below which a connection is slow.
const SLOW: f64 = 8192.0;
/// Most time that can be earned ahead: the system takes a download's bytes in bursts.
const MOST_EARNED: Duration = Duration::from_secs(30);

/// Seats for connections.
pub struct Room {
    most: usize,
    guests: Mutex<Vec<Weak<Guest>>>,
    /// Also counts those that were told to go and are not closed yet.
    open: Arc<Semaphore>,
}

struct Guest {
    from: IpAddr,
    slow_from: Mutex<Instant>,
    go: CancellationToken,
}

/// One connection's seat; free again when it is dropped.
pub struct Seat {
    guest: Arc<Guest>,
    _open: OwnedSemaphorePermit,
}

impl Room {
    /// For so many connections in all.
    pub fn new(most: usize) -> Self {
        Self { most, guests: Mutex::default(), open: Arc::new(Semaphore::new(most)) }
    }

    /// A seat, unless all are earned and fairly shared. An address has `share` seats at most.
    pub async fn enter(&self, ip: IpAddr, share: usize) -> Option<Seat> {
        let guest = self.admit(household(ip), share)?;
        let open = guest.go.run_until_cancelled(Arc::clone(&self.open).acquire_owned()).await?.ok()?;
        Some(Seat { guest, _open: open })
    }

    fn admit(&self, from: IpAddr, share: usize) -> Option<Arc<Guest>> {
        let mut guests = self.guests.lock();
        let mut seated: Vec<_> = guests.iter().filter_map(Weak::upgrade).collect();
        seated.sort_by_cached_key(|guest| guest.slow_from());
        let mut held = BTreeMap::from([(from, 0)]);
        seated.iter().for_each(|guest| *held.entry(guest.from).or_default() += 1);
        let (now, has_its_share) = (Instant::now(), held[&from] >= share);
        if has_its_share || seated.len() >= self.most {
            let slow = seated
                .iter()
                .position(|guest| guest.slow_from() <= now && (!has_its_share || guest.from == from));
            let greedy = || seated.iter().position(|guest| held[&guest.from] > held[&from] + 1);
            seated.swap_remove(slow.or_else(greedy)?).go.cancel();
        }
        let guest = Arc::new(Guest { from, slow_from: Mutex::new(now), go: CancellationToken::new() });
        *guests = seated.iter().chain([&guest]).map(Arc::downgrade).collect();
        Some(guest)
    }
}

impl Guest {
    fn slow_from(&self) -> Instant {
        *self.slow_from.lock()
    }

    fn moved(&self, bytes: u64) {
        let mut slow_from = self.slow_from.lock();
        let (now, earned) = (Instant::now(), Duration::from_secs_f64(bytes as f64 / SLOW));
        *slow_from = (now.max(*slow_from) + earned).min(now + MOST_EARNED);
    }
}

impl Seat {
    /// Does `work` with a connection, until it is done or has to make way.
    pub async fn hold<F: Future<Output = io::Result<()>>>(self, wire: Wire, work: impl FnOnce(Wire) -> F) {
        let guest = Arc::clone(&self.guest);
        let counted = Flow::new(wire, move |bytes| {
            guest.moved(bytes);
            None
        });
        if let Some(Err(error)) = self.guest.go.run_until_cancelled(Box::pin(work(Box::new(counted)))).await {
            tracing::debug!(%error, "a browser's connection broke off");
        }
    }
}

/// What counts as one address: with IPv6 every household has 2^64 of them.
fn household(ip: IpAddr) -> IpAddr {
    match ip {
        IpAddr::V6(v6) if !is_local_network(ip) => {
            Ipv6Addr::from_bits(v6.to_bits() & (u128::MAX << 64)).into()
        }
        _ => ip,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn enter(room: &Room, address: u8) -> Option<Arc<Guest>> {
        room.admit([192, 0, 2, address].into(), 2)
    }

    fn download(room: &Room, address: u8) -> Arc<Guest> {
        let guest = enter(room, address).expect("a seat");
        guest.moved(1 << 20);
        guest
    }

    #[test]
    fn a_download_outlasts_a_crowd() {
        let room = Room::new(4);
        let download = download(&room, 0);
        let crowd: Vec<_> = (0..200).map(|address| enter(&room, address).expect("a seat")).collect();
        assert!(!download.go.is_cancelled());
        assert_eq!(crowd.iter().filter(|guest| !guest.go.is_cancelled()).count(), 3);
    }

    #[test]
    fn earned_seats_are_shared_fairly() {
        let room = Room::new(3);
        let seated = [download(&room, 1), download(&room, 2), download(&room, 2)];
        assert!(enter(&room, 1).is_none() && enter(&room, 2).is_none());
        assert!(enter(&room, 3).is_some());
        assert_eq!(seated.map(|guest| guest.go.is_cancelled()), [false, true, false]);
    }
}

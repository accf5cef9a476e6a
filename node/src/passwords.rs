//! Passwords are kept as Argon2id hashes.

use argon2::Argon2;
use argon2::password_hash::phc::PasswordHash;
use argon2::password_hash::{PasswordHasher, PasswordVerifier};
use tokio::sync::Semaphore;
use zeroize::Zeroizing;

use crate::blobs::blocking;
use crate::commands::failure::{Failure, NodeError};

/// A hash takes 19 MiB and a whole core, so one is made at a time. Whoever waits holds a connection, and those are bounded.
static TURN: Semaphore = Semaphore::const_new(1);

/// What is kept in place of a password.
pub async fn hash(password: String) -> Result<String, Failure> {
    let made = in_turn(password, |bytes| Argon2::default().hash_password(bytes).map(|hash| hash.to_string()));
    made.await.map_err(|error| NodeError::System { reason: error.to_string() }.into())
}

/// Whether `hash` was made of this password.
pub async fn matches(hash: String, password: String) -> bool {
    let Ok(hash) = PasswordHash::new(&hash) else { return false };
    in_turn(password, move |bytes| Argon2::default().verify_password(bytes, &hash).is_ok()).await
}

async fn in_turn<T: Send + 'static>(password: String, work: impl FnOnce(&[u8]) -> T + Send + 'static) -> T {
    let (password, turn) = (Zeroizing::new(password), TURN.acquire().await);
    blocking(move || {
        // Held in here, since the work goes on when the caller hangs up.
        let _turn = turn;
        work(password.as_bytes())
    })
    .await
}

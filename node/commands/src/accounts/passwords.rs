//! Passwords are kept as Argon2id hashes.

use argon2::Argon2;
use argon2::password_hash::phc::PasswordHash;
use argon2::password_hash::{PasswordHasher, PasswordVerifier};
use safelight_common::{Failure, NodeError, blocking};
use safelight_platform::secrets::BYTE_ORDER_MARK;
use tokio::sync::Semaphore;
use unicode_normalization::UnicodeNormalization;
use zeroize::Zeroizing;

/// A hash takes 19 MiB and a whole core, so one is made at a time. Whoever waits holds a connection, and those are bounded.
static TURN: Semaphore = Semaphore::const_new(1);

/// Hashes a password for storage.
pub async fn hash(password: String) -> Result<String, Failure> {
    let made = in_turn(password, |typed| {
        Argon2::default().hash_password(normal(typed).as_bytes()).map(|hash| hash.to_string())
    });
    made.await.map_err(|error| Failure::caused(error, |reason| NodeError::System { reason }))
}

/// Whether `hash` was made of this password.
pub async fn matches(hash: String, password: String) -> bool {
    let Ok(hash) = PasswordHash::new(&hash) else { return false };
    let is_right =
        move |form: &Zeroizing<String>| Argon2::default().verify_password(form.as_bytes(), &hash).is_ok();
    in_turn(password, move |typed| forms(typed).iter().any(is_right)).await
}

/// Takes as long as [`matches()`] does for a wrong password.
pub async fn verify_dummy(password: String) {
    in_turn(password, |typed| {
        for form in forms(typed) {
            let _ = std::hint::black_box(Argon2::default().hash_password(form.as_bytes()));
        }
    })
    .await;
}

/// Without the mark that a file may begin with, and with é as one character.
fn normal(typed: &str) -> Zeroizing<String> {
    let mut normal = Zeroizing::new(String::with_capacity(3 * typed.len()));
    normal.extend(typed.trim_start_matches(BYTE_ORDER_MARK).trim_start().nfc());
    normal
}

/// What a stored hash may have been made of. Earlier versions hashed a password as it came, also with its file's byte order mark.
fn forms(typed: &str) -> Vec<Zeroizing<String>> {
    let mut forms = vec![normal(typed), Zeroizing::new(typed.to_owned())];
    // A file with the mark alone on its first line must not let an empty password in.
    if !forms[0].is_empty() {
        forms.push(Zeroizing::new(format!("{BYTE_ORDER_MARK}{}", forms[0].as_str())));
    }
    forms.dedup();
    forms
}

async fn in_turn<T: Send + 'static>(password: String, work: impl FnOnce(&str) -> T + Send + 'static) -> T {
    let (password, turn) = (Zeroizing::new(password), TURN.acquire().await);
    blocking(move || {
        // Held in here, since the work goes on when the caller hangs up.
        let _turn = turn;
        work(&password)
    })
    .await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn hashes_of_earlier_versions_still_match() {
        let stored =
            |password: &str| Argon2::default().hash_password(password.as_bytes()).unwrap().to_string();
        for (hashed, typed, is_right) in [
            ("\u{feff}heron", "\u{feff}heron", true),
            ("\u{feff}heron", "heron", true),
            ("\u{feff}heron", "egret", false),
            ("\u{feff}", "", false),
            ("he\u{301}ron", "he\u{301}ron", true),
        ] {
            assert_eq!(matches(stored(hashed), typed.into()).await, is_right, "{hashed:?} {typed:?}");
        }
    }
}

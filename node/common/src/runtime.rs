//! Blocking work on the async runtime.

use std::any::Any;
use std::panic::AssertUnwindSafe;

use futures::FutureExt;

use crate::failure::{Failure, NodeError};

/// A result on its way through code that is compiled once, and not for each of its several hundred callers.
pub type Erased = Box<dyn Any + Send>;

/// Gives an [`Erased`] result its type back.
pub fn unerase<T: 'static>(result: Erased) -> T {
    *result.downcast().expect("the type that went in")
}

/// Runs work that blocks where it may.
pub async fn blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> T {
    unerase(run_blocking(Box::new(|| Box::new(work()))).await)
}

async fn run_blocking(work: Box<dyn FnOnce() -> Erased + Send>) -> Erased {
    match tokio::task::spawn_blocking(work).await {
        Ok(value) => value,
        Err(error) => match error.try_into_panic() {
            Ok(panic) => std::panic::resume_unwind(panic),
            // Only a runtime that is shutting down cancels blocking work, and then nobody is waiting for us.
            Err(_) => std::future::pending().await,
        },
    }
}

/// Turns a panic in `work` into a failure, so that a worker can go on with its next job.
pub async fn catch_panic<T>(what: &str, work: impl Future<Output = T>) -> Result<T, Failure> {
    let caught = AssertUnwindSafe(work).catch_unwind().await;
    caught.map_err(|_| NodeError::broke_off(what, "a bug in Safelight").into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_panic_on_a_blocking_thread_becomes_a_failure() {
        let failure = catch_panic("packing", blocking(|| panic!("a bug"))).await.unwrap_err();
        assert_eq!(failure.code, "broke-off");
        assert_eq!(catch_panic("packing", blocking(|| 7)).await.ok(), Some(7));
    }
}

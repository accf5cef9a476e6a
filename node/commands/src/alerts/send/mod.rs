//! Carries one message in one way. Each attempt ends within [`SEND_TIMEOUT`], whatever the other side does.

mod mail;
pub mod web;

use std::time::Duration;

use safelight_common::notice::public;
use safelight_common::{Notice, notice};
use safelight_platform::desktop;

use super::message::Message;
use super::ways::How;

/// An attempt that takes longer has failed.
const SEND_TIMEOUT: Duration = Duration::from_secs(30);

/// Sends a message; a failure says in a sentence what is wrong.
pub async fn send(how: &How, message: &Message) -> Result<(), Notice> {
    let sent = async {
        match how {
            How::Desktop => {
                desktop::notify(&message.title, &message.text, message.urgent).await.map_err(Notice::from)
            }
            How::Mail { .. } => mail::send(how, message).await,
            How::Ntfy { .. } | How::Webhook { .. } | How::Ping { .. } => web::send(how, message).await,
        }
    };
    let late = |_| notice!("the server did not answer within {} seconds", public(&SEND_TIMEOUT.as_secs()));
    tokio::time::timeout(SEND_TIMEOUT, sent).await.map_err(late)?
}

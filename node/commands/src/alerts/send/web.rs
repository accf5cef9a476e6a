//! ntfy, signed webhooks and pings.
//!
//! A webhook is signed with HMAC-SHA256 over the time, a full stop and the body, so that its receiver knows who sent it, and that it
//! is no copy of an old one: `Safelight-Signature: v1=HEX`, `Safelight-Time: SECONDS`.

use std::time::{SystemTime, UNIX_EPOCH};

use data_encoding::HEXLOWER;
use reqwest::redirect::Policy;
use reqwest::{Client, RequestBuilder, StatusCode};
use ring::hmac;
use safelight_common::notice::public;
use safelight_common::{Notice, notice};
use safelight_net::tls;
use serde_json::json;

use crate::alerts::message::Message;
use crate::alerts::ways::{How, Secret};

/// Longest text that ntfy takes as a message, in bytes, with room to spare.
const MAX_NTFY: usize = 3_500;

/// Makes the request, once there is a client for it.
type Prepare<'a> = Box<dyn Fn(&Client) -> RequestBuilder + Send + 'a>;

pub async fn send(how: &How, message: &Message) -> Result<(), Notice> {
    let (certificate, request): (_, Prepare<'_>) = match how {
        How::Ntfy { server, topic, token, certificate } => {
            let body = ntfy(topic, message).to_string();
            (
                certificate,
                Box::new(move |client| {
                    let post =
                        client.post(server).header("Content-Type", "application/json").body(body.clone());
                    token.iter().fold(post, |post, token| post.bearer_auth(token.as_str()))
                }),
            )
        }
        How::Webhook { url, key, certificate } => {
            let body = serde_json::to_string(message).map_err(|error| error.to_string())?;
            let time = SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_secs());
            let signature = signature(key, time, &body);
            (
                certificate,
                Box::new(move |client| {
                    let post = client.post(url).header("Content-Type", "application/json");
                    let post = post.header("Safelight-Time", time).header("Safelight-Signature", &signature);
                    post.body(body.clone())
                }),
            )
        }
        How::Ping { url, certificate, .. } => (certificate, Box::new(|client| client.get(url.as_str()))),
        How::Desktop | How::Mail { .. } => return Err(notice!("this is not a valid web address")),
    };
    let client = client(certificate.as_deref())?;
    // An error must not show the address: it may be all that keeps strangers out.
    let answer = request(&client).send().await.map_err(|error| explain(&error.without_url()))?;
    judge(answer.status())
}

/// Over no proxy and to nowhere else than the owner said.
pub fn client(certificate: Option<&str>) -> Result<Client, Notice> {
    let client = Client::builder().no_proxy().redirect(Policy::none()).user_agent("Safelight");
    client.tls_backend_preconfigured(tls::config(certificate)?).build().map_err(|error| explain(&error))
}

fn ntfy(topic: &Secret, message: &Message) -> serde_json::Value {
    let text = message.signed_text();
    let end = (0..=MAX_NTFY.min(text.len())).rev().find(|at| text.is_char_boundary(*at)).unwrap_or_default();
    let priority = if message.urgent { 4 } else { 3 };
    json!({"topic": topic.as_str(), "title": message.title, "message": text[..end], "priority": priority})
}

fn signature(key: &Secret, time: u64, body: &str) -> String {
    let key = hmac::Key::new(hmac::HMAC_SHA256, key.as_str().as_bytes());
    let tag = hmac::sign(&key, format!("{time}.{body}").as_bytes());
    format!("v1={}", HEXLOWER.encode(tag.as_ref()))
}

fn judge(status: StatusCode) -> Result<(), Notice> {
    match status {
        status if status.is_success() => Ok(()),
        StatusCode::UNAUTHORIZED | StatusCode::FORBIDDEN => {
            Err(notice!("the server refuses the password or token ({})", public(&status.as_u16())))
        }
        StatusCode::NOT_FOUND => Err(notice!("the server did not find this address (404)")),
        status if status.is_redirection() => Err(notice!(
            "the server redirects to another address ({}). Use that address instead",
            public(&status.as_u16())
        )),
        status => Err(notice!("the server answers with error {}", public(&status.as_u16()))),
    }
}

/// The innermost reason says most.
pub fn explain(error: &reqwest::Error) -> Notice {
    let mut reason: &(dyn std::error::Error + 'static) = error;
    while let Some(source) = reason.source() {
        reason = source;
    }
    let what = if error.is_connect() {
        "the server cannot be reached"
    } else {
        "the server did not accept the message"
    };
    notice!("{}: {}", Notice::from(what), Notice::of_error(reason))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::alerts::book::Phase;
    use crate::alerts::event::Kind;
    use crate::alerts::message::Line;

    #[test]
    fn a_long_message_is_cut_between_letters() {
        let text = "ü".repeat(5_000);
        let line = Line { event: Kind::DriveOld, about: String::new(), phase: Phase::Begins, text };
        let sent = ntfy(&Secret::new("topic"), &Message::new(1, 0, "nas", vec![line], 0));
        let text = sent["message"].as_str().expect("text");
        assert!(text.len() <= MAX_NTFY && text.len() > MAX_NTFY - 2, "{}", text.len());
    }

    #[test]
    fn signed_as_documented() {
        // By `printf '17.{}' | openssl dgst -sha256 -hmac key`.
        let signed = "v1=e66392eac42eafc68c35a01c712811e016386c12456975fc3af80c9268568e3a";
        assert_eq!(signature(&Secret::new("key"), 17, "{}"), signed);
    }
}

//! E-mail, over the owner's own mail server.

use std::time::Duration;

use lettre::Address;
use lettre::message::Mailbox;
use lettre::message::header::ContentType;
use lettre::transport::smtp::Error;
use lettre::transport::smtp::authentication::{Credentials, DEFAULT_MECHANISMS};
use lettre::transport::smtp::client::{AsyncSmtpConnection, TlsParameters};
use lettre::transport::smtp::extension::ClientId;
use safelight_common::notice::public;
use safelight_common::{Notice, notice};
use safelight_net::tls;
use safelight_platform::host;

use crate::alerts::message::Message;
use crate::alerts::ways::{Encryption, How};

/// What a mail server answers when it does not know the user or the password.
const REFUSED: u16 = 535;
const QUIT_TIMEOUT: Duration = Duration::from_secs(2);

pub async fn send(how: &How, message: &Message) -> Result<(), Notice> {
    let How::Mail { to, from, server, port, encryption, user, password, certificate } = how else {
        return Err(notice!("this is not an e-mail address"));
    };
    let address =
        |text: &str| text.parse::<Address>().map_err(|_| format!("'{text}' is not a valid e-mail address"));
    let sender = address(from)?;
    let mail = lettre::Message::builder()
        .from(Mailbox::new(Some("Safelight".to_owned()), sender.clone()))
        .to(Mailbox::new(None, address(to)?))
        .subject(&message.title)
        .message_id(Some(format!("<{}@{}>", message.id, sender.domain())))
        .header(ContentType::TEXT_PLAIN)
        .body(message.signed_text())
        .map_err(|error| error.to_string())?;
    let mut connection = connect(server, *port, *encryption).await.map_err(explain)?;
    tls::verify(certificate.as_deref(), server, connection.certificate_chain().map_err(explain)?).map_err(|reason| {
        format!("the mail server's certificate is not trusted ({reason}). If the server is your own, add the alert again with its certificate")
    })?;
    let credentials = Credentials::new(user.clone(), password.as_str().to_owned());
    connection.auth(DEFAULT_MECHANISMS, &credentials).await.map_err(explain)?;
    connection.send(mail.envelope(), &mail.formatted()).await.map_err(explain)?;
    // The server has taken the mail, however it answers the goodbye.
    drop(tokio::time::timeout(QUIT_TIMEOUT, connection.quit()).await);
    Ok(())
}

/// Opens an encrypted connection. The handshake proves that the server holds its certificate's key; the caller
/// must check that certificate before it sends anything, since lettre takes no verifier of ours.
async fn connect(server: &str, port: u16, encryption: Encryption) -> Result<AsyncSmtpConnection, Error> {
    let tls = TlsParameters::builder(server.to_owned())
        .dangerous_accept_invalid_certs(true)
        .dangerous_accept_invalid_hostnames(true)
        .build_rustls()?;
    let (name, implicit) =
        (ClientId::Domain(greeting(&host::name())), (encryption == Encryption::Tls).then(|| tls.clone()));
    let mut connection =
        AsyncSmtpConnection::connect_tokio1((server, port), None, &name, implicit, None).await?;
    if encryption == Encryption::Starttls {
        connection.starttls(tls, &name).await?;
    }
    Ok(connection)
}

/// The name for EHLO. Relays refuse `localhost`, names without a dot, and characters that no domain has.
fn greeting(host: &str) -> String {
    let host = host.replace(|letter: char| !letter.is_ascii_alphanumeric() && letter != '.', "-");
    let labels: Vec<_> =
        host.split('.').map(|label| label.trim_matches('-')).filter(|label| !label.is_empty()).collect();
    match labels[..] {
        [] | ["localhost", ..] => "safelight.local".to_owned(),
        [name] => format!("{name}.local"),
        _ => labels.join("."),
    }
}

fn explain(error: Error) -> Notice {
    if error.status().map(u16::from) == Some(REFUSED) {
        return notice!("the mail server refuses the user name or the password ({})", public(&REFUSED));
    }
    let mut reason: &(dyn std::error::Error + 'static) = &error;
    while let Some(source) = reason.source() {
        reason = source;
    }
    match error.is_permanent() || error.is_transient() {
        true => notice!("the mail server refuses the message: {}", Notice::of_error(reason)),
        false => notice!("the mail server cannot be used: {}", Notice::of_error(reason)),
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_greeting_is_a_domain_name() {
        let hosts = ["nas.example.org", "Anna's Mac", "localhost.localdomain", ""];
        assert_eq!(
            hosts.map(super::greeting),
            ["nas.example.org", "Anna-s-Mac.local", "safelight.local", "safelight.local"]
        );
    }
}

//! E-mail, over the owner's own mail server.

use lettre::message::Mailbox;
use lettre::message::header::ContentType;
use lettre::transport::smtp::AsyncSmtpTransportBuilder;
use lettre::transport::smtp::authentication::Credentials;
use lettre::transport::smtp::client::{Certificate, Tls, TlsParameters};
use lettre::{Address, AsyncSmtpTransport, AsyncTransport, Tokio1Executor};

use crate::alerts::message::Message;
use crate::alerts::ways::{Encryption, How};

/// What a mail server answers when it does not know the user or the password.
const REFUSED: u16 = 535;

pub async fn send(how: &How, message: &Message) -> Result<(), String> {
    let How::Mail { to, from, server, port, encryption, user, password, certificate } = how else {
        return Err("this is no mail address".to_owned());
    };
    let address = |text: &str| text.parse::<Address>().map_err(|_| format!("'{text}' is no e-mail address"));
    let sender = address(from)?;
    let mail = lettre::Message::builder()
        .from(Mailbox::new(Some("Safelight".to_owned()), sender.clone()))
        .to(Mailbox::new(None, address(to)?))
        .subject(&message.title)
        .message_id(Some(format!("<{}@{}>", message.id, sender.domain())))
        .header(ContentType::TEXT_PLAIN)
        .body(message.signed_text())
        .map_err(|error| error.to_string())?;
    let mut trusted = TlsParameters::builder(server.clone());
    if let Some(pem) = certificate {
        let own = Certificate::from_pem(pem.as_bytes()).map_err(|error| error.to_string())?;
        trusted = trusted.add_root_certificate(own);
    }
    let trusted = trusted.build_rustls().map_err(|error| error.to_string())?;
    let tls = match encryption {
        Encryption::Starttls => Tls::Required(trusted),
        Encryption::Tls => Tls::Wrapper(trusted),
    };
    let builder: AsyncSmtpTransportBuilder = AsyncSmtpTransport::<Tokio1Executor>::builder_dangerous(server);
    let transport: AsyncSmtpTransport<Tokio1Executor> = builder
        .port(*port)
        .tls(tls)
        .credentials(Credentials::new(user.clone(), password.as_str().to_owned()))
        .build();
    transport.send(mail).await.map(drop).map_err(|error| explain(&error))
}

fn explain(error: &lettre::transport::smtp::Error) -> String {
    if error.status().map(u16::from) == Some(REFUSED) {
        return format!("the mail server refuses the user name or the password ({REFUSED})");
    }
    let mut reason: &dyn std::error::Error = error;
    while let Some(source) = reason.source() {
        reason = source;
    }
    match error.is_permanent() || error.is_transient() {
        true => format!("the mail server refuses the message: {reason}"),
        false => format!("the mail server cannot be used: {reason}"),
    }
}

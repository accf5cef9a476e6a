//! `notify`: how you are told when something needs you.

use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::{Args, Subcommand, ValueHint};
use safelight_commands::alerts::ways::{Encryption, How, Secret};
use safelight_commands::notify::{
    NotifyAdd, NotifyDoc, NotifyList, NotifyRemove, NotifyTest, NotifyTestDoc, TestDoc, WayDoc,
};
use safelight_common::Failure;
use safelight_common::screen::tell;
use safelight_common::units::understood::{DAY, Interpretation};
use safelight_common::units::{moment, plain, quoted};
use safelight_platform::secrets::decode_text;

use super::args::GlobalArgs;
use super::output::Shown;
use super::table::Align::{Left, Right};
use super::table::table;
use super::{secret, values};

/// `notify`
#[derive(Debug, Subcommand)]
pub enum NotifyVerb {
    /// Add an alert
    #[command(subcommand)]
    Add(AddVerb),
    /// List your alerts, and whether they arrive
    List,
    /// Remove an alert
    Remove {
        /// Its name, as `notify list` shows it
        #[arg(value_parser = values::name)]
        name: String,
    },
    /// Send a test message now
    Test {
        /// Only this alert
        #[arg(value_parser = values::name)]
        name: Option<String>,
    },
}

/// `notify add`
#[derive(Debug, Subcommand)]
pub enum AddVerb {
    /// Notifications on this computer's screen
    Desktop {
        #[command(flatten)]
        named: NameArg,
    },
    /// E-mail through your mail server, always encrypted
    #[command(
        after_help = "Example:\n  safelight notify add mail --to anna@example.com --server smtp.example.com \
                            --user anna@example.com --secret-file -"
    )]
    Mail(MailArgs),
    /// Messages to your phone, through an ntfy server
    #[command(
        after_help = "Example:\n  safelight notify add ntfy https://ntfy.example.com --secret-file topic.txt"
    )]
    Ntfy {
        /// The server's web address, without a topic
        #[arg(value_name = "URL", value_hint = ValueHint::Url)]
        server: String,
        /// File with the topic, and the access token in a second line if the server asks for one; - reads standard input
        #[arg(long, value_name = "FILE|-", value_hint = ValueHint::FilePath)]
        secret_file: PathBuf,
        #[command(flatten)]
        web: WebArgs,
    },
    /// Signed requests to your own program
    Webhook {
        /// The address to send them to
        #[arg(value_hint = ValueHint::Url)]
        url: String,
        /// File with the key that signs them; - reads standard input
        #[arg(long, value_name = "FILE|-", value_hint = ValueHint::FilePath)]
        secret_file: PathBuf,
        #[command(flatten)]
        web: WebArgs,
    },
    /// Regular requests to a monitoring service while all photos are safe; the service alerts you when they stop
    Ping {
        /// File with the web address to call; - reads standard input
        #[arg(long, value_name = "FILE|-", value_hint = ValueHint::FilePath)]
        secret_file: PathBuf,
        /// Time between two calls
        #[arg(long, value_name = "TIME", default_value = "1h", value_parser = |text: &str| values::explained_duration(text, DAY / 24))]
        every: (Duration, Interpretation),
        #[command(flatten)]
        web: WebArgs,
    },
}

/// What a way is called.
#[derive(Debug, Args)]
pub struct NameArg {
    /// A name for the alert [default: its type]
    #[arg(long, value_parser = values::name)]
    name: Option<String>,
}

/// What all ways over the network take.
#[derive(Debug, Args)]
pub struct WebArgs {
    #[command(flatten)]
    named: NameArg,
    /// A certificate to trust, for a server of your own (PEM)
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    certificate: Option<PathBuf>,
}

/// `notify add mail`
#[derive(Debug, Args)]
pub struct MailArgs {
    /// Who gets the messages
    #[arg(long, value_name = "ADDRESS", value_hint = ValueHint::EmailAddress)]
    to: String,
    /// Who sends them [default: --user, if that is an address, else --to]
    #[arg(long, value_name = "ADDRESS", value_hint = ValueHint::EmailAddress)]
    from: Option<String>,
    /// Your mail server: HOST or HOST:PORT
    #[arg(long, value_name = "SERVER", value_hint = ValueHint::Hostname)]
    server: String,
    /// How the connection is encrypted: `starttls` (port 587) or `tls` (port 465) [default: by the port]
    #[arg(long, value_enum, hide_possible_values = true)]
    encryption: Option<Encryption>,
    /// Your user name there
    #[arg(long)]
    user: String,
    /// File with your password there; - reads standard input
    #[arg(long, value_name = "FILE|-", value_hint = ValueHint::FilePath)]
    secret_file: PathBuf,
    #[command(flatten)]
    web: WebArgs,
}

pub fn notify(verb: NotifyVerb, global: &GlobalArgs) -> Result<Shown, Failure> {
    match verb {
        NotifyVerb::Add(verb) => global.ask(add(verb)?, added),
        NotifyVerb::List => global.ask(NotifyList {}, listed),
        NotifyVerb::Remove { name } => global.ask(NotifyRemove { name }, listed),
        NotifyVerb::Test { name } => global.ask(NotifyTest { name }, tested),
    }
}

fn add(verb: AddVerb) -> Result<NotifyAdd, Failure> {
    let (name, how) = match verb {
        AddVerb::Desktop { named } => (named.name, How::Desktop),
        AddVerb::Mail(mail) => return mail.request(),
        AddVerb::Ntfy { server, secret_file, web } => {
            let mut lines = secret::read(&secret_file, "the topic")?.into_iter();
            let (topic, token) = (lines.next().unwrap_or(Secret::new("")), lines.next());
            (web.named.name, How::Ntfy { server, topic, token, certificate: certificate(web.certificate)? })
        }
        AddVerb::Webhook { url, secret_file, web } => {
            let key = one(&secret_file, "the key")?;
            (web.named.name, How::Webhook { url, key, certificate: certificate(web.certificate)? })
        }
        AddVerb::Ping { secret_file, every: (every, understood), web } => {
            let url = one(&secret_file, "the web address")?;
            let certificate = certificate(web.certificate)?;
            tell(&understood.after("The time between two pings is"));
            (web.named.name, How::Ping { url, every_seconds: every.as_secs(), certificate })
        }
    };
    Ok(NotifyAdd { name, how })
}

impl MailArgs {
    fn request(self) -> Result<NotifyAdd, Failure> {
        let (server, port) = match self.server.contains(':') {
            true => values::host_port(&self.server).map(|at| (at.host, at.port)).map_err(Failure::usage)?,
            false => (self.server, self.encryption.unwrap_or_default().port()),
        };
        let by_user = Some(&self.user).filter(|user| user.contains('@'));
        let from = self.from.unwrap_or_else(|| by_user.unwrap_or(&self.to).clone());
        let how = How::Mail {
            from,
            to: self.to,
            server,
            port,
            encryption: self.encryption.unwrap_or(Encryption::on_port(port)),
            user: self.user,
            password: one(&self.secret_file, "the password")?,
            certificate: certificate(self.web.certificate)?,
        };
        Ok(NotifyAdd { name: self.web.named.name, how })
    }
}

/// A secret of one line.
fn one(source: &Path, what: &str) -> Result<Secret, Failure> {
    match secret::read(source, what)?.as_slice() {
        [one] => Ok(one.clone()),
        _ => Err(Failure::usage(format!("{what} must be the only text in {}", source.display()))),
    }
}

fn certificate(path: Option<PathBuf>) -> Result<Option<String>, Failure> {
    let read = |path: PathBuf| {
        std::fs::read(&path).map(|bytes| decode_text(&bytes).to_string()).map_err(|error| {
            Failure::new(format!("the certificate {} cannot be read: {error}", path.display()))
        })
    };
    path.map(read).transpose()
}

fn added(document: &NotifyDoc) -> String {
    let name = document.ways.first().map_or("", |way| &way.name);
    format!("{}Next: safelight notify test {}\n", listed(document), quoted(Path::new(name)))
}

pub(super) fn listed(document: &NotifyDoc) -> String {
    if document.ways.is_empty() {
        return "No alerts are set up. To add one: safelight notify add --help\n".to_owned();
    }
    let row = |way: &WayDoc| {
        let state = match (&way.failing_since, &way.arrived) {
            (Some(since), _) => format!("FAILED since {}", moment(since)),
            (None, Some(arrived)) => format!("arrived {}", moment(arrived)),
            (None, None) => "nothing sent yet".to_owned(),
        };
        let waiting = if way.waiting > 0 { way.waiting.to_string() } else { String::new() };
        vec![way.name.clone(), way.to.clone(), state, waiting]
    };
    let head = [("name", Left), ("to", Left), ("last message", Left), ("waiting", Right)];
    let mut text = table(&head, document.ways.iter().map(row));
    for (way, reason) in document.ways.iter().filter_map(|way| Some((way, way.reason.as_ref()?))) {
        text.push_str(&format!(
            "{}: {}. Safelight retries automatically.\n",
            plain(&way.name),
            plain(reason)
        ));
    }
    text
}

fn tested(document: &NotifyTestDoc) -> String {
    let line = |test: &TestDoc| match &test.reason {
        None => format!("{}: sent to {}. Check that it arrived.\n", plain(&test.name), plain(&test.to)),
        Some(reason) => format!("{}: FAILED: {}.\n", plain(&test.name), plain(reason)),
    };
    document.tests.iter().map(line).collect()
}

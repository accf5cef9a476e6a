//! `send` and `links`: photos for clients.

use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, Subcommand, ValueHint};
use safelight_commands::Reach;
use safelight_commands::links::{ClientLinkDoc, ClientLinksDoc, LinkAdd, LinkEnd, LinkList, LinkUpdate};
use safelight_common::Failure;
use safelight_common::screen::tell;
use safelight_common::units::understood::{DAY, Interpretation};
use safelight_common::units::{bytes, counted, moment, number, plain};

use super::args::GlobalArgs;
use super::output::Shown;
use super::table::Align::{Left, Right};
use super::table::table;
use super::{complete, secret, values};

/// `send`
#[derive(Debug, Args)]
#[command(after_help = "Example: safelight send \"Smith wedding\" \"*.jpg\" --expires 14d")]
pub struct SendArgs {
    /// The shoot, by name or id
    #[arg(value_parser = values::shoot, add = complete::shoots())]
    shoot: String,
    /// Names or patterns, as `files` lists them [default: all that the shoot has now]
    #[arg(value_name = "FILE")]
    files: Vec<String>,
    /// How long the link works
    #[arg(long, value_name = "TIME", default_value = "30d", value_parser = |text: &str| values::explained_duration(text, 30 * DAY))]
    expires: (Duration, Interpretation),
    /// A file with a password that the client has to type; - asks for it
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    password_file: Option<PathBuf>,
    /// How often the photos can be downloaded [default: without a limit]
    #[arg(long, value_name = "COUNT")]
    max_downloads: Option<u64>,
    /// Your studio's name, above the gallery [default: that of the last link]
    #[arg(long, value_name = "NAME")]
    from: Option<String>,
    /// A message for the client
    #[arg(long, value_name = "TEXT")]
    message: Option<String>,
    /// The picture that heads the gallery, as `files` lists it [default: the first]
    #[arg(long, value_name = "FILE")]
    cover: Option<String>,
    /// Store the files on your gateway, so that the link works while this computer is off. The gateway can then see them
    #[arg(long)]
    leave: bool,
}

/// `links`
#[derive(Debug, Args)]
pub struct LinksArgs {
    #[command(subcommand)]
    verb: Option<LinksVerb>,
}

#[derive(Debug, Subcommand)]
enum LinksVerb {
    /// Update a link to the latest versions of its files
    Update {
        /// The link, as `links` lists it
        id: String,
    },
    /// End a link at once; the photos stay in the library
    End {
        /// The link, as `links` lists it
        id: String,
    },
}

pub fn send(args: SendArgs, global: &GlobalArgs) -> Result<Shown, Failure> {
    let SendArgs {
        shoot,
        files,
        expires: (expires, understood),
        password_file,
        max_downloads,
        from,
        message,
        cover,
        leave,
    } = args;
    let password = password_file.as_deref().map(secret::password).transpose()?;
    let request = LinkAdd {
        shoot,
        files,
        password,
        expires_seconds: expires.as_secs(),
        max_downloads,
        from,
        message,
        cover,
        leave,
    };
    global.ask(request, sent).inspect(|_| tell(&understood.after("The link works for")))
}

pub fn links(args: LinksArgs, global: &GlobalArgs) -> Result<Shown, Failure> {
    match args.verb {
        None => global.ask(LinkList {}, list),
        Some(LinksVerb::Update { id }) => global.ask(LinkUpdate { id }, |link: &ClientLinkDoc| {
            format!("The link shows the latest versions of its {}.\n", counted(link.files, "file", "files"))
        }),
        Some(LinksVerb::End { id }) => {
            global.ask(LinkEnd { id }, |_: &ClientLinksDoc| "The link does not work any more.\n".into())
        }
    }
}

fn sent(link: &ClientLinkDoc) -> String {
    let told: String = link.way.told().iter().map(|sentence| plain(sentence) + "\n").collect();
    let next = match link.way.reach {
        Reach::Anywhere => "",
        Reach::ThisComputer | Reach::ThisNetwork => {
            "To reach clients, name your gateway or your reverse proxy: safelight config web.gateway, or web.proxy\n"
        }
    };
    let who = if link.has_password { "this link and its password" } else { "this link" };
    format!(
        "{}\n\nAnybody with {who} can see {} ({}) of \"{}\" until {}.\n{told}{next}To end it sooner: safelight \
         links end {}\n",
        plain(&link.way.url),
        counted(link.files, "file", "files"),
        bytes(link.bytes),
        plain(&link.shoot),
        moment(&link.expires),
        plain(&link.id),
    )
}

fn list(document: &ClientLinksDoc) -> String {
    let warnings: String = document.warnings.iter().map(|warning| plain(warning) + "\n").collect();
    if document.links.is_empty() {
        return if warnings.is_empty() {
            "There are no links. Next: safelight send SHOOT\n".into()
        } else {
            warnings
        };
    }
    let row = |link: &ClientLinkDoc| {
        let most = link.max_downloads.map(|most| format!(" of {}", number(most))).unwrap_or_default();
        let url = link.way.url.clone() + if link.has_password { " (with password)" } else { "" };
        let downloads = number(link.downloads) + &most;
        vec![link.id.clone(), link.shoot.clone(), number(link.files), downloads, moment(&link.expires), url]
    };
    let head = [
        ("id", Left),
        ("shoot", Left),
        ("files", Right),
        ("downloads", Right),
        ("until", Left),
        ("link", Left),
    ];
    let outdated = |link: &ClientLinkDoc| {
        format!(
            "{} a newer version than the client sees. To show it: safelight links update {}\n",
            counted(link.outdated, "file has", "files have"),
            plain(&link.id)
        )
    };
    let told = |link: &ClientLinkDoc| {
        format!(
            "{}: {}\n",
            plain(&link.id),
            plain(&Vec::from_iter(link.way.told().into_iter().map(String::from)).join(" "))
        )
    };
    table(&head, document.links.iter().map(row))
        + &document.links.iter().map(told).collect::<String>()
        + &document.links.iter().filter(|link| link.outdated > 0).map(outdated).collect::<String>()
        + &warnings
}

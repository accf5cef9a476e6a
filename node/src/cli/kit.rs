//! `kit`: one page of plain text for the drawer, with all that is needed to come back after the worst.

use std::fmt::Write;
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::{Args, ValueHint};
use safelight_commands::kit::{
    self, BUCKET_BLANKS, BUCKET_INSTRUCTIONS, Block, INSTRUCTIONS, KitDoc, KitMade, ONLY_LOCAL, WARNING,
};
use safelight_commands::overview::buckets::BucketDoc;
use safelight_commands::overview::document::StatusDoc;
use safelight_commands::overview::nodes::NodeDoc;
use safelight_commands::status::Status;
use safelight_common::units::plain;
use safelight_common::{Failure, PhraseText};
use safelight_store::Store;
use safelight_store::home::Home;
use zeroize::Zeroizing;

use super::args::GlobalArgs;
use super::client::{Client, read};
use super::output::Shown;
use super::{phrase, qr};

/// `kit`
#[derive(Debug, Args)]
pub struct KitArgs {
    /// The recovery phrase; - reads standard input
    #[arg(long, value_name = "FILE|-", value_hint = ValueHint::FilePath)]
    phrase_file: PathBuf,
    /// Write the page to a new file instead of printing it
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    out: Option<PathBuf>,
}

/// Bytes of the page, beyond the phrase, the addresses and the pictures, at most.
const PAGE: usize = 4096;

/// Makes the page; asks the node on `home` for addresses, if one runs there. The phrase has to be that of its library.
pub fn kit(args: KitArgs, global: &GlobalArgs) -> Result<Shown, Failure> {
    let home = global.home().ok();
    let home = home.as_deref();
    let phrase = phrase::read(&args.phrase_file)?;
    let library = safelight_commands::phrase::library_of(&phrase)?;
    let known = home.and_then(|home| known(home, global.patience()));
    if let (Some(known), Some(home)) = (&known, home)
        && known.library != library
    {
        return Err(Failure::new(format!(
            "this recovery phrase belongs to another library ({}…) than the one in {} ({}…); no page was created",
            short(&library),
            home.display(),
            short(&known.library)
        ))
        .next("use the phrase that you wrote down when this library was created. For the other library, give its folder with --home"));
    }
    // A page without addresses does not count as made.
    let listed = home.filter(|_| known.as_ref().is_some_and(|known| !known.nodes.is_empty()));
    let note_made = || listed.into_iter().for_each(|home| note_made(home, global.patience()));
    let text = written(&phrase, &known.unwrap_or_else(|| Known::of(library.clone())));
    let Some(out) = args.out else {
        note_made();
        return Ok(Shown::done(KitDoc { library, text: Some(text.to_string()), out: None }, page));
    };
    phrase::write_new(&out, text.as_bytes()).map_err(|error| match error.kind() {
        io::ErrorKind::AlreadyExists => {
            Failure::new(format!("{} already exists, and was not overwritten", out.display()))
                .next("choose a new file")
        }
        _ => Failure::new(format!("the page cannot be written to {}: {error}", out.display())),
    })?;
    note_made();
    Ok(Shown::done(KitDoc { library, text: None, out: Some(out.display().to_string()) }, page))
}

/// The kit is good even if the node, which may be of an older version, does not take note of it.
fn note_made(home: &Path, timeout: Duration) {
    if let Err(failure) =
        Client::find(home, timeout).and_then(|client| client.perform(KitMade {}.into(), |_| ()))
    {
        tracing::info!(%failure, "the node has not noted the kit");
    }
}

/// Computers whose address is in the picture.
const PICTURED: usize = 8;

/// What a home tells.
struct Known {
    /// The id of its library.
    library: String,
    /// The nodes of the library, where its own node runs.
    nodes: Vec<NodeDoc>,
    buckets: Vec<BucketDoc>,
}

impl Known {
    fn of(library: String) -> Self {
        Self { library, nodes: Vec::new(), buckets: Vec::new() }
    }
}

/// What the home in `dir` tells; nothing where there is none. The page is worth having without addresses, so a node that does
/// not answer costs them only.
fn known(dir: &Path, timeout: Duration) -> Option<Known> {
    let home = Home::open(dir).ok()?;
    let asked = Client::find(dir, timeout)
        .and_then(|client| read::<StatusDoc>(client.perform(Status { shoot: None }.into(), |_| ())?));
    match asked {
        Ok(status) => {
            Some(Known { nodes: kit::computers(&status), library: status.library, buckets: status.buckets })
        }
        Err(failure) => {
            tracing::info!(%failure, "the page has no addresses");
            // Nobody else may use the database meanwhile.
            let _lock = home.lock().ok()?;
            let library = Store::open(&home.database()).and_then(|store| store.library()).ok()?;
            Some(Known::of(library.to_string()))
        }
    }
}

fn short(library: &str) -> &str {
    library.get(..8).unwrap_or(library)
}

fn written(phrase: &PhraseText, Known { library, nodes, buckets }: &Known) -> Zeroizing<String> {
    let words = phrase::page(phrase);
    let words = words.as_str();
    let for_a_phone = Zeroizing::new(qr::on_paper(phrase.as_str()).unwrap_or_default());
    let for_a_phone = for_a_phone.as_str();
    let nodes = addresses(nodes) + &about_buckets(buckets);
    // Room for all of it, so that no copy stays behind. Then there is nothing that could fail.
    let mut page =
        Zeroizing::new(String::with_capacity(PAGE + words.len() + for_a_phone.len() + nodes.len()));
    let _ = write!(
        page,
        "\
SAFELIGHT RECOVERY KIT
======================

Library {library}

{WARNING}

THE PHRASE (24 words, in this order)

{words}
The same words for a phone's camera, so that nobody has to type them:

{for_a_phone}

YOUR COMPUTERS when this page was made

{nodes}"
    );
    page.extend(INSTRUCTIONS.map(as_text));
    page
}

fn as_text(block: Block) -> String {
    match block {
        Block::Heading(text) => format!("\n{}\n", text.to_uppercase()),
        Block::Text(text) => format!("\n{text}\n"),
        Block::Command(text) => format!("\n   {}\n", text.replace('\n', "\n   ")),
    }
}

fn about_buckets(buckets: &[BucketDoc]) -> String {
    let one = |bucket: &BucketDoc| {
        format!(
            "\n   {}\n   {}\n\n   {}\n",
            plain(&bucket.address),
            bucket.about_alone(),
            BUCKET_BLANKS.join("\n\n   ")
        )
    };
    let all: String = buckets.iter().map(one).chain(BUCKET_INSTRUCTIONS.map(as_text)).collect();
    if buckets.is_empty() { String::new() } else { format!("\nYOUR BUCKETS when this page was made\n{all}") }
}

fn addresses(nodes: &[NodeDoc]) -> String {
    if nodes.is_empty() {
        return "\
   No computer answered, so fill this in by hand (`safelight nodes` lists the addresses):

   ______________________________________________________________

   ______________________________________________________________
"
        .to_owned();
    }
    let (mut text, mut from_elsewhere) = (String::new(), Vec::new());
    for node in nodes {
        text.push_str(&format!("   {} at {} ({})\n", plain(&node.name), plain(&node.site), node.role));
        let typed = kit::addresses(node);
        for (address, is_near) in &typed {
            let only = if *is_near { format!("   {ONLY_LOCAL}") } else { String::new() };
            text.push_str(&format!("      {}{only}\n", plain(address)));
        }
        if typed.iter().all(|(_, is_near)| *is_near) {
            text.push_str("      reachable from elsewhere only through your other computers\n");
        }
        from_elsewhere.extend(typed.into_iter().find(|(_, is_near)| !is_near).map(|(address, _)| address));
    }
    from_elsewhere.truncate(PICTURED);
    if let Some(picture) = qr::on_paper(&from_elsewhere.join("\n")).filter(|_| !from_elsewhere.is_empty()) {
        text +=
            &format!("\nScan this with a phone for the addresses that work from anywhere:\n\n{picture}\n");
    }
    text
}

fn page(document: &KitDoc) -> String {
    match (&document.text, &document.out) {
        (Some(text), _) => text.clone(),
        (None, Some(out)) => {
            format!("The recovery kit is in {}. Print it, and delete the file.\n", plain(out))
        }
        (None, None) => String::new(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use safelight_commands::overview::nodes::NodeState;

    fn phrase() -> PhraseText {
        PhraseText::new(&["abandon"; 23].join(" ").replacen("abandon", "zoo", 1))
    }

    #[test]
    fn all_that_is_needed_is_on_the_page() {
        let node = NodeDoc {
            id: "0a".into(),
            name: "tom-nas\n".into(),
            site: "friend".into(),
            role: "vault".into(),
            state: NodeState::Online,
            leaving: false,
            addresses: vec!["/ip4/203.0.113.7/udp/3210/quic-v1/p2p/12D3".into()],
            way: None,
            version: None,
        };
        let page = written(&phrase(), &Known { nodes: vec![node], ..Known::of("1122".into()) });
        let page = page.as_str();
        for needed in [
            "Library 1122",
            "   1 zoo",
            "tom-nas\u{fffd} at friend (vault)",
            "      203.0.113.7\n",
            "safelight recover --phrase-file",
            "each may hold part of the backup",
            "safelight salvage",
            "It shows a plan and asks once",
        ] {
            assert!(page.contains(needed), "{needed}\n{page}");
        }
        assert!(page.lines().all(|line| line.chars().count() <= 84), "it is printed on paper\n{page}");
        assert_eq!(page.matches(" a phone").count(), 2, "{page}");
    }

    #[test]
    fn without_a_node_there_is_room_for_a_pen() {
        assert!(written(&phrase(), &Known::of("1122".into())).contains("____"));
        assert!(known(Path::new("/nowhere/at/all"), Duration::ZERO).is_none());
    }
}

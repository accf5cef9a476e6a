//! The recovery phrase is taken as people keep it and type it, and never shown.

use std::fs;

use crate::support::Cluster;
#[cfg(unix)]
use crate::support::terminal::Terminal;
use crate::words;

#[test]
fn a_phrase_is_read_as_people_save_it() {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["hdd"]);
    let phrase = fs::read_to_string(cluster.phrase()).expect("written by init");
    let words: Vec<&str> = phrase.split_whitespace().collect();
    let page = cluster.place("page.txt");
    cluster.ask("studio", &words!["kit", "--phrase-file", cluster.phrase(), "--out", page]).done();
    let numbered: Vec<String> = (1..).zip(&words).map(|(number, word)| format!("{number}.{word}")).collect();
    let utf16 =
        |text: &str| [0xfeff].into_iter().chain(text.encode_utf16()).flat_map(u16::to_le_bytes).collect();
    let files: [(&str, Vec<u8>); 5] = [
        ("the page of kit", fs::read(&page).expect("written")),
        ("a byte order mark", format!("\u{feff}{phrase}").into_bytes()),
        ("UTF-16", utf16(&phrase.replace('\n', "\r\n"))),
        ("commas and quotes", format!("\u{201c}{}\u{201d}", words.join(", ")).into_bytes()),
        ("numbers", numbered.join("\n").into_bytes()),
    ];
    let salvage =
        |file| words!["salvage", cluster.place("logs"), "--phrase-file", file, "--to", cluster.place("to")];
    for (what, bytes) in files {
        let file = cluster.place(what);
        fs::write(&file, bytes).expect("a file");
        cluster.ask("studio", &words!["kit", "--phrase-file", file]).done();
        cluster.ask("studio", &words!["invite", "--role", "studio", "--phrase-file", file]).done();
        // The phrase was understood, and there is nothing to salvage.
        cluster.homeless(&salvage(file)).refused(&["no safelight photos"]);
    }
}

#[test]
fn kit_refuses_the_phrase_of_another_library() {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["hdd"]);
    let other = cluster.place("other phrase");
    let mut args = words!["init", "--name", "b", "--site", "b", "--phrase-out", other].to_vec();
    args.extend(cluster.volume_words("b", &["hdd"]));
    cluster.ask("b", &args).done();
    let page = cluster.place("page.txt");
    let kit = words!["kit", "--phrase-file", other, "--out", page];
    cluster.ask("studio", &kit).refused(&["another library", "no page was created"]);
    cluster.stop("studio");
    cluster.ask("studio", &kit).refused(&["another library"]);
    assert!(!page.exists());
    cluster.ask("b", &kit).done();
}

#[cfg(unix)]
#[test]
fn a_person_types_the_phrase_and_it_does_not_show() {
    let mut cluster = Cluster::new();
    cluster.found("studio", &["hdd"]);
    let phrase = fs::read_to_string(cluster.phrase()).expect("written by init");
    let (first, last) = phrase.trim().split_at(phrase.match_indices(' ').nth(11).expect("24 words").0);
    let page = cluster.place("page.txt");
    let begin =
        || Terminal::start(&cluster.home("studio"), &words!["kit", "--phrase-file", "-", "--out", page]);
    let mut terminal = begin();
    terminal.until("They are not shown");
    terminal.enter(first);
    terminal.until("12 of 24 words");
    terminal.enter(last);
    let (exit, screen) = terminal.finish();
    assert!(exit == Some(0) && screen.contains("The recovery kit is in"), "{screen}");
    assert!(!screen.contains(first) && !screen.contains(last.trim()), "{screen}");
    assert!(fs::read_to_string(&page).expect("written").contains(&format!(
        "{:>4} {}",
        24,
        last.rsplit(' ').next().expect("a word")
    )));

    // Ctrl-C ends it, and nothing comes of it.
    let mut terminal = begin();
    terminal.until("They are not shown");
    terminal.enter("\u{3}");
    let (exit, screen) = terminal.finish();
    assert!(exit == Some(1) && screen.contains("nothing was changed"), "{screen}");
}

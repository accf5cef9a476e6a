//! The recovery phrase coming in and going out: read from a file, written to one, shown and checked back.

mod exposed;

use std::fmt::Write as _;
use std::io::{self, BufRead, Read, Write};
use std::path::Path;

use safelight_commands::phrase::places_to_ask;
use safelight_common::screen::tell;
use safelight_common::{Failure, PhraseText};
use safelight_core::seal::phrase::{WORDS, phrase_words};
use safelight_platform::fs::{durable, file};
use safelight_platform::terminal::{HiddenInput, INTERRUPT, unbuffered_stdin};
use zeroize::Zeroizing;

use super::secret::{self, LINE, MAX_FILE};

/// Most that a word takes on the page beyond its letters, in bytes.
const WIDTH: usize = 16;

/// The phrase in `source`, or on standard input where that is `-`; a person at a terminal is asked for it.
pub fn read(source: &Path) -> Result<PhraseText, Failure> {
    if secret::is_typed(source) {
        tell(&format!("Type or paste the {WORDS} words of the recovery phrase."));
        return ask();
    }
    let text = secret::text(source, "the recovery phrase", |file| exposed::point_out(source, file));
    parse(&text.map_err(|failure| {
        failure.next("write the 24 words into a plain text file, and name it with --phrase-file")
    })?)
}

/// The phrase as a person types it on the terminal, in one line or in many. It does not show.
pub fn ask() -> Result<PhraseText, Failure> {
    let broke = |error: io::Error| {
        Failure::new(format!("the recovery phrase cannot be read: {error}; nothing was changed"))
            .next("write the 24 words into a text file, and name it with --phrase-file")
    };
    let silence = HiddenInput::begin().map_err(broke)?;
    tell("They are not shown on the screen. Press Enter after each line.");
    let mut text = Zeroizing::new(String::with_capacity(MAX_FILE as usize + 3 * LINE));
    let mut line = Zeroizing::new([0; LINE]);
    loop {
        // A terminal gives one line at a time. Past the buffer of the standard library, which is never wiped.
        let read = unbuffered_stdin().and_then(|mut input| input.read(&mut line[..])).map_err(broke)?;
        if line[..read].ends_with(&[INTERRUPT]) {
            return Err(Failure::new("nothing was changed"));
        }
        let typed = Zeroizing::new(String::from_utf8_lossy(&line[..read]).into_owned());
        text.push_str(&typed);
        let words = text.split_whitespace().filter(|word| word.chars().any(char::is_alphabetic)).count();
        if words >= WORDS || typed.trim().is_empty() || text.len() >= MAX_FILE as usize {
            break;
        }
        tell(&format!("{words} of {WORDS} words so far."));
    }
    drop(silence);
    parse(&text)
}

/// The words of the phrase in `text`; they may be wrong, and whoever needs their keys says which.
fn parse(text: &str) -> Result<PhraseText, Failure> {
    let words = phrase_words(text).map_err(|error| {
        Failure::new(error.to_string()).next("compare it with the paper it was written on")
    })?;
    Ok(PhraseText::new(&words))
}

/// Writes the phrase to a new file that only its owner can read.
pub fn write(phrase: &PhraseText, file: &Path) -> Result<(), Failure> {
    let mut text = Zeroizing::new(String::with_capacity(phrase.as_str().len() + 1));
    text.push_str(phrase.as_str());
    text.push('\n');
    write_new(file, text.as_bytes()).map_err(|error| match error.kind() {
        io::ErrorKind::AlreadyExists => {
            Failure::new(format!("{} already exists, and was not overwritten", file.display()))
                .next("choose a new file, because the existing one may hold another library's phrase")
        }
        _ => Failure::new(format!("the recovery phrase cannot be written to {}: {error}", file.display()))
            .next("choose a file on a drive that can be written to"),
    })
}

/// Writes a new file with the phrase in it: private, and there for good when this returns.
pub fn write_new(path: &Path, bytes: &[u8]) -> io::Result<()> {
    let mut file = file::create_private_to_carry(path)?;
    let written = file.write_all(bytes).and_then(|()| durable::sync(&file)).and_then(|()| sync_parent(path));
    if written.is_err() {
        // Half a phrase is worse than none.
        file::remove(path)?;
    }
    written.map(|()| exposed::point_out(path, &file))
}

fn sync_parent(path: &Path) -> io::Result<()> {
    let parent = path.parent().filter(|parent| !parent.as_os_str().is_empty());
    durable::sync_dir(parent.unwrap_or(Path::new(".")))
}

/// The phrase as it is copied to paper: numbered, four words a line.
pub fn page(phrase: &PhraseText) -> Zeroizing<String> {
    let words = phrase.words().count();
    let mut page = Zeroizing::new(String::with_capacity(phrase.as_str().len() + WIDTH * words));
    for (place, word) in phrase.words().enumerate() {
        // A text takes all that has room in it.
        let _ = write!(page, "{:>4} {word:<10}", place + 1);
        if place % 4 == 3 {
            let end = page.trim_end().len();
            page.truncate(end);
            page.push('\n');
        }
    }
    page
}

/// Shows the phrase to a person and goes on only when three of its words come back.
pub fn show_and_check(
    phrase: &PhraseText,
    input: &mut dyn BufRead,
    screen: &mut dyn Write,
) -> Result<(), Failure> {
    let broke = |error: io::Error| {
        Failure::new(format!("the recovery phrase was not confirmed: {error}; nothing was created"))
            .next("run init again to get a new phrase")
    };
    loop {
        show(phrase, input, screen).map_err(broke)?;
        if check(phrase, input, screen).map_err(broke)? {
            return Ok(());
        }
        writeln!(screen, "That is not right. Here is the phrase once more.\n").map_err(broke)?;
    }
}

fn show(phrase: &PhraseText, input: &mut dyn BufRead, screen: &mut dyn Write) -> io::Result<()> {
    writeln!(
        screen,
        "This is your recovery phrase. Anybody with these {WORDS} words can read and control your library."
    )?;
    writeln!(
        screen,
        "Without them, you cannot recover anything. They are shown only once, so write them on paper.\n"
    )?;
    writeln!(screen, "{}", page(phrase).as_str())?;
    write!(screen, "Press Enter when it is written down. ")?;
    screen.flush()?;
    answer(input)?;
    // Off the screen and out of its memory: what is asked next shall come from the paper.
    write!(screen, "\x1b[2J\x1b[3J\x1b[H")
}

fn check(phrase: &PhraseText, input: &mut dyn BufRead, screen: &mut dyn Write) -> io::Result<bool> {
    let words: Vec<_> = phrase.words().collect();
    for place in places_to_ask(words.len())? {
        write!(screen, "Word {}: ", place + 1)?;
        screen.flush()?;
        if !answer(input)?.trim().eq_ignore_ascii_case(words[place]) {
            return Ok(false);
        }
    }
    Ok(true)
}

fn answer(input: &mut dyn BufRead) -> io::Result<Zeroizing<String>> {
    let mut line = Zeroizing::new(String::new());
    match input.take(MAX_FILE).read_line(&mut line)? {
        0 => Err(io::Error::new(io::ErrorKind::UnexpectedEof, "the input ended")),
        _ => Ok(line),
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use safelight_core::seal::RecoveryPhrase;
    use safelight_platform::fs::rights::mode;

    use super::*;

    fn phrase() -> PhraseText {
        PhraseText::new(&RecoveryPhrase::from_entropy([5; 32]).words())
    }

    #[test]
    fn written_once_privately_and_read_back() {
        let temp = tempfile::tempdir().expect("temp");
        let file = temp.path().join("phrase");
        write(&phrase(), &file).expect("new");
        assert_eq!(mode(&fs::metadata(&file).expect("there")) & 0o777, 0o600);
        assert_eq!(read(&file).expect("readable"), phrase());
        let refused = write(&PhraseText::new("other"), &file).expect_err("there already");
        assert!(refused.message.contains("not overwritten"), "{refused}");
        assert_eq!(read(&file).expect("untouched"), phrase());
        assert!(read(&temp.path().join("none")).is_err());
    }

    #[test]
    fn numbered_pages_and_capitals_are_read() {
        let page = page(&phrase()).to_uppercase();
        assert_eq!(parse(&page).expect("as it was printed"), phrase());
        assert_eq!(page.lines().count(), 6);
        let short = parse("only three words").expect_err("too few");
        assert!(short.message.contains("24 words; this one has 3"), "{short}");
    }

    #[test]
    fn files_of_any_editor_are_read() {
        let temp = tempfile::tempdir().expect("temp");
        let text = format!("My phrase \u{2013} keep it!\r\n{}\r\n", phrase().as_str());
        let wide = |bytes: fn(u16) -> [u8; 2]| text.encode_utf16().flat_map(bytes).collect::<Vec<u8>>();
        let (little, big) = (wide(u16::to_le_bytes), wide(u16::to_be_bytes));
        let latin: Vec<u8> = text.chars().map(|c| if c.is_ascii() { c as u8 } else { 0x96 }).collect();
        let files = [
            [b"\xef\xbb\xbf", text.as_bytes()].concat(),
            [b"\xff\xfe", little.as_slice()].concat(),
            [b"\xfe\xff", big.as_slice()].concat(),
            little,
            big,
            latin,
        ];
        for (number, bytes) in files.iter().enumerate() {
            let file = temp.path().join(format!("phrase {number}.txt"));
            fs::write(&file, bytes).expect("written");
            assert_eq!(read(&file).expect("readable"), phrase(), "file {number}");
        }
        let document = temp.path().join("phrase.docx");
        fs::write(&document, b"PK\x03\x04 and so on").expect("written");
        assert!(read(&document).expect_err("no text").message.contains("not plain text"));
    }

    /// A person who reads the words off the screen and types what is asked for.
    fn person(wrong_first: bool) -> (Result<(), Failure>, String) {
        struct Typist(std::rc::Rc<std::cell::RefCell<Vec<u8>>>, bool);
        impl Read for Typist {
            fn read(&mut self, buf: &mut [u8]) -> io::Result<usize> {
                let screen = String::from_utf8(self.0.borrow().clone()).expect("text");
                let asked =
                    screen.rsplit("Word ").next().and_then(|s| s.strip_suffix(": ")?.parse::<usize>().ok());
                let line = match asked {
                    Some(_) if std::mem::take(&mut self.1) => "nonsense\n".to_owned(),
                    Some(place) => format!("{}\n", phrase().words().nth(place - 1).expect("a place")),
                    None => "\n".to_owned(),
                };
                buf[..line.len()].copy_from_slice(line.as_bytes());
                Ok(line.len())
            }
        }
        struct Screen(std::rc::Rc<std::cell::RefCell<Vec<u8>>>);
        impl Write for Screen {
            fn write(&mut self, buf: &[u8]) -> io::Result<usize> {
                self.0.borrow_mut().extend_from_slice(buf);
                Ok(buf.len())
            }
            fn flush(&mut self) -> io::Result<()> {
                Ok(())
            }
        }
        let seen = std::rc::Rc::<std::cell::RefCell<Vec<u8>>>::default();
        let mut input = io::BufReader::new(Typist(seen.clone(), wrong_first));
        let result = show_and_check(&phrase(), &mut input, &mut Screen(seen.clone()));
        let text = String::from_utf8(seen.borrow().clone()).expect("text");
        (result, text)
    }

    #[test]
    fn the_words_are_asked_back() {
        let (result, screen) = person(false);
        assert!(result.is_ok());
        assert_eq!(screen.matches("Word ").count(), 3);
        let (result, screen) = person(true);
        assert!(result.is_ok());
        assert!(screen.contains("not right") && screen.matches("Press Enter").count() == 2);
    }

    #[test]
    fn nobody_there_means_nothing_made() {
        let failure = show_and_check(&phrase(), &mut io::empty(), &mut io::sink()).expect_err("no input");
        assert!(failure.message.contains("nothing was created"), "{failure}");
    }

    #[test]
    fn three_different_places() {
        for _ in 0..200 {
            let places = places_to_ask(24).expect("randomness");
            assert!(places.len() == 3 && places[0] < places[1] && places[1] < places[2] && places[2] < 24);
        }
    }
}

//! Columns that line up.

use safelight_core::shown::plain;
use unicode_width::UnicodeWidthStr;

/// Where a cell stands in its column.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Align {
    /// Words.
    Left,
    /// Figures.
    Right,
}

/// A table with a head, unless all of its titles are empty; each line starts with two spaces. Cells are made safe for a terminal.
pub fn table(head: &[(&str, Align)], rows: impl IntoIterator<Item = impl AsRef<[String]>>) -> String {
    let titles: Vec<String> = head.iter().map(|(title, _)| plain(title)).collect();
    let titles = titles.iter().any(|title| !title.is_empty()).then_some(titles);
    let rows = rows.into_iter().map(|row| row.as_ref().iter().map(|cell| plain(cell)).collect());
    let rows: Vec<Vec<String>> = titles.into_iter().chain(rows).collect();
    let width =
        |column: usize| rows.iter().filter_map(|row| row.get(column)).map(|c| c.width()).max().unwrap_or(0);
    let widths: Vec<usize> = (0..head.len()).map(width).collect();
    let mut text = String::new();
    for row in &rows {
        let mut line = String::new();
        for ((cell, (_, align)), width) in row.iter().zip(head).zip(&widths) {
            let gap = " ".repeat(width - cell.width());
            line.push_str("  ");
            match align {
                Align::Left => line.extend([cell.as_str(), &gap]),
                Align::Right => line.extend([&gap, cell.as_str()]),
            }
        }
        text.push_str(line.trim_end());
        text.push('\n');
    }
    text
}

/// The line below a list of `all` things that was cut after `most`; nothing where it was not cut.
pub fn untold(all: usize, most: usize) -> Option<String> {
    (all > most).then(|| format!("  and {} more; --json lists them all\n", all - most))
}

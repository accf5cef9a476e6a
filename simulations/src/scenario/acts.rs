//! The acts of a scenario: which there are, and what each needs to be told.

use std::ops::Range;

use safelight_proto::id::ShootId;
use safelight_proto::vocabulary::Role;
use toml::Spanned;

use super::check::{Context, moment};
use super::schema::ActPart;
use super::units::{Kind, SpanOrNever};
use crate::story::What;
use crate::story::script::{Aftermath, Deed, When};
use crate::textfile::BadFile;

/// Every act, and which keys it takes beside `at` and `what`; those that it needs come before the bar.
const ACTS: &[(&str, &str)] = &[
    ("join", "machine |"),
    ("moved", "machine |"),
    ("ingest", "| machine rolls files file_bytes shoot"),
    ("import", "| machine rolls files file_bytes shoot"),
    ("asleep", "machine for |"),
    ("rule", "rule |"),
    ("delete", "|"),
    ("undelete", "|"),
    ("join-rolls", "machine |"),
    ("thin", "machine for |"),
    ("entomb", "machine |"),
    ("retire-drive", "|"),
    ("backup", "|"),
    ("lost", "machine |"),
    ("remove", "machine |"),
    ("replace", "machine |"),
    ("off", "machine for |"),
    ("offline", "machine for |"),
    ("take-away", "machine site for |"),
    ("burn", "site | declared replaced"),
    ("vanish", "machine | declared replaced"),
    ("drive-dies", "machine | drive replaced silently"),
    ("thief", "machine for |"),
    ("recover", "machine | as_of"),
];

/// Rolls that come in at once, at the most.
const ROLLS_MOST: u64 = 1_000_000;

/// Checks an act: when, and what.
pub(super) fn act(context: &Context, span: Range<usize>, act: ActPart) -> Result<(u64, What), BadFile> {
    let at = moment(context.file, &act.at, context.span)?;
    let word = act.what.get_ref().as_str();
    let Some((_, keys)) = ACTS.iter().find(|(name, _)| *name == word) else {
        let Ok(Kind(fault)) = word.parse::<Kind>() else {
            let known = ACTS.iter().map(|(name, _)| *name).collect::<Vec<_>>().join(", ");
            let what =
                format!("'{word}' is neither an act nor a fault; say one of {known}, or a kind of fault");
            return Err(context.file.bad(act.what.span(), what));
        };
        check_keys(context, &span, &act, "|")?;
        return Ok((at, What::Fault(fault)));
    };
    check_keys(context, &span, &act, keys)?;
    let name = act.machine.as_ref();
    let machine = name.map(|name| context.machine(name)).transpose()?;
    // Those that need a machine have one: their keys were checked.
    let one = machine.unwrap_or(0);
    let lasts = act.span.as_ref().map_or(0, |span| span.get_ref().0);
    let after = Aftermath { declared: when(act.declared.as_ref()), replaced: when(act.replaced.as_ref()) };
    let what = match word {
        "join" => What::Join(one),
        "moved" => moved(context, &span, one)?,
        "asleep" => What::Deed(Deed::Asleep { machine: one, span: lasts }),
        "ingest" | "import" => ingest(context, &act, machine)?,
        "rule" => What::Deed(Deed::Rule(act.rule.as_ref().expect("its keys were checked").get_ref().0)),
        "delete" => What::Delete,
        "undelete" => What::Undelete,
        "join-rolls" => What::Deed(Deed::JoinRolls { machine: one }),
        "thin" => What::Deed(Deed::Thin { machine: one, span: lasts }),
        "entomb" => What::Deed(Deed::Entomb { machine: one }),
        "retire-drive" => What::RetireDrive,
        "backup" => What::Backup,
        "lost" => What::DeclareLost(one),
        "remove" => What::Remove(one),
        "replace" => What::Replace(one),
        "off" => What::Deed(Deed::Off { machine: one, span: lasts }),
        "take-away" => {
            let site = act.site.as_ref().expect("its keys were checked");
            What::Deed(Deed::TakeAway { machine: one, to: site.get_ref().0.clone(), span: lasts })
        }
        "offline" => What::Deed(Deed::Offline { machine: one, span: lasts }),
        "burn" => What::Deed(Deed::Burn { site: burnt(context, &act)?, after }),
        "vanish" => What::Deed(Deed::Vanish { machine: one, after }),
        "thief" => {
            What::Deed(Deed::Thief { machine: one_of(Role::Studio, context, &act, one)?, span: lasts })
        }
        "recover" => What::Deed(recover(context, &act, one)?),
        _ => {
            let silently = act.silently.as_ref().is_some_and(|silently| *silently.get_ref());
            What::Deed(Deed::DriveDies { machine: one, drive: drive(context, &act, one)?, silently, after })
        }
    };
    Ok((at, what))
}

fn check_keys(context: &Context, span: &Range<usize>, act: &ActPart, keys: &str) -> Result<(), BadFile> {
    let (needed, may) = keys.split_once('|').unwrap_or((keys, ""));
    let said: [(&str, Option<Range<usize>>); 13] = [
        ("machine", act.machine.as_ref().map(Spanned::span)),
        ("site", act.site.as_ref().map(Spanned::span)),
        ("drive", act.drive.as_ref().map(Spanned::span)),
        ("rolls", act.rolls.as_ref().map(Spanned::span)),
        ("files", act.files.as_ref().map(Spanned::span)),
        ("file_bytes", act.file_bytes.as_ref().map(Spanned::span)),
        ("rule", act.rule.as_ref().map(Spanned::span)),
        ("shoot", act.shoot.as_ref().map(Spanned::span)),
        ("silently", act.silently.as_ref().map(Spanned::span)),
        ("as_of", act.as_of.as_ref().map(Spanned::span)),
        ("for", act.span.as_ref().map(Spanned::span)),
        ("declared", act.declared.as_ref().map(Spanned::span)),
        ("replaced", act.replaced.as_ref().map(Spanned::span)),
    ];
    let word = act.what.get_ref();
    for (key, place) in said {
        let has = |keys: &str| keys.split_whitespace().any(|word| word == key);
        match place {
            Some(place) if !has(needed) && !has(may) => {
                return Err(context.file.bad(place, format!("'{word}' takes no '{key}'")));
            }
            None if has(needed) => {
                return Err(context.file.bad(span.clone(), format!("'{word}' needs '{key}'")));
            }
            _ => {}
        }
    }
    Ok(())
}

fn when(said: Option<&Spanned<SpanOrNever>>) -> When {
    match said.map(|said| said.get_ref().0) {
        None => When::Drawn,
        Some(None) => When::Never,
        Some(Some(span)) => When::After(span),
    }
}

fn moved(context: &Context, span: &Range<usize>, machine: usize) -> Result<What, BadFile> {
    let planned = &context.places[machine];
    let to = safelight_proto::vocabulary::Site::new(&planned.place.site);
    match (to, &planned.seeding_at) {
        (Some(to), Some(_)) => Ok(What::Deed(Deed::Moved { machine, to })),
        _ => Err(context
            .file
            .bad(span.clone(), format!("'{}' has no seeding_at to be moved from", planned.name))),
    }
}

fn ingest(context: &Context, act: &ActPart, machine: Option<usize>) -> Result<What, BadFile> {
    let rolls = act.rolls.as_ref().map_or(1, |rolls| *rolls.get_ref());
    if !(1..=ROLLS_MOST).contains(&rolls) {
        let span = act.rolls.as_ref().map(Spanned::span).unwrap_or_default();
        return Err(context.file.bad(span, format!("{rolls} is out of range; say 1 to {ROLLS_MOST}")));
    }
    let mut load = context.load(act.files.as_ref(), act.file_bytes.as_ref())?;
    load.is_archive = act.what.get_ref() == "import";
    let named = |name: &Spanned<String>| blake3::hash(name.get_ref().as_bytes());
    let shoot =
        act.shoot.as_ref().and_then(|name| named(name).as_bytes().first_chunk().copied().map(ShootId));
    Ok(What::Deed(Deed::Ingest { machine, rolls, load, shoot }))
}

fn recover(context: &Context, act: &ActPart, machine: usize) -> Result<Deed, BadFile> {
    if context.places[machine].place.bucket.is_some() {
        let as_of = act.as_of.as_ref().map(|at| moment(context.file, at, context.span)).transpose()?;
        return Ok(Deed::RecoverFromBucket { machine, as_of });
    }
    match &act.as_of {
        Some(as_of) => Err(context.file.bad(as_of.span(), "'as_of' is for buckets alone")),
        None => Ok(Deed::Recover { machine: one_of(Role::Vault, context, act, machine)? }),
    }
}

/// A thief has something to say at a studio alone, and what survives him is a vault.
fn one_of(role: Role, context: &Context, act: &ActPart, machine: usize) -> Result<usize, BadFile> {
    let planned = &context.places[machine];
    if planned.place.role == role {
        return Ok(machine);
    }
    let span = act.machine.as_ref().map(Spanned::span).unwrap_or_default();
    Err(context.file.bad(span, format!("'{}' is no {role}", planned.name)))
}

fn burnt(context: &Context, act: &ActPart) -> Result<safelight_proto::vocabulary::Site, BadFile> {
    let site = act.site.as_ref().expect("its keys were checked");
    context.site(site)
}

fn drive(context: &Context, act: &ActPart, machine: usize) -> Result<usize, BadFile> {
    let Some(drive) = &act.drive else { return Ok(0) };
    let drives = context.places[machine].place.drives.len();
    let number = *drive.get_ref();
    match usize::try_from(number).ok().filter(|number| *number < drives) {
        Some(number) => Ok(number),
        None => {
            let what = format!("'{}' has {drives} drives; the first is 0", context.places[machine].name);
            Err(context.file.bad(drive.span(), what))
        }
    }
}

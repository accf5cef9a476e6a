//! `bucket`: storage buckets as places.

use std::path::{Path, PathBuf};

use clap::builder::BoolishValueParser;
use clap::{Args, Subcommand, ValueHint};
use safelight_bucket::access::{Access, Keys};
use safelight_commands::bucket::add::BucketAdd;
use safelight_commands::bucket::{BucketCheck, BucketCheckDoc, BucketSet, BucketsDoc, LOCK_DAYS, NewTerms};
use safelight_commands::overview::buckets::BucketDoc;
use safelight_commands::volumes::BucketList;
use safelight_common::units::{bytes, counted, plain};
use safelight_common::{Failure, PhraseText};
use safelight_core::shown::last_word;
use safelight_drive::arg::parse_capacity;
use safelight_engine::settings::{parse_percent, parse_span};

use super::args::GlobalArgs;
use super::output::Shown;
use super::{secret, values};

/// `bucket`
#[derive(Debug, Subcommand)]
pub enum BucketVerb {
    /// Add a bucket as an off-site place, or take one over from another computer
    #[command(
        after_help = "Example: safelight bucket add https://s3.eu-central-003.backblazeb2.com/my-photos \\\n           \
                            --site cloud --capacity 2TB --keys-file keys.txt --lock"
    )]
    Add {
        /// The provider's S3 endpoint and the bucket's name
        #[arg(value_name = "https://HOST/BUCKET")]
        address: String,
        /// The name of its place, such as cloud
        #[arg(long, visible_alias = "place", value_name = "PLACE", value_parser = values::name)]
        site: Option<String>,
        /// Its name in lists [default: the name in its address]
        #[arg(long, value_parser = values::name)]
        name: Option<String>,
        /// On a vault: a code from `safelight invite` on a studio
        #[arg(long, value_name = "CODE")]
        invite: Option<String>,
        #[command(flatten)]
        access: AccessArgs,
        #[command(flatten)]
        terms: TermsArgs,
    },
    /// Change a bucket's keys, capacity, lock or checks
    #[command(after_help = "Example: safelight bucket set my-photos --whole")]
    Set {
        /// Its name
        bucket: String,
        /// New keys; - reads standard input or asks
        #[arg(long, value_name = "FILE|-", value_hint = ValueHint::FilePath)]
        keys_file: Option<PathBuf>,
        #[command(flatten)]
        terms: TermsArgs,
    },
    /// Show what each bucket holds, and its downloads and requests this month
    List,
    /// Check this computer's buckets now: list their files and read a sample
    Check,
}

#[derive(Debug, Args)]
pub struct AccessArgs {
    /// The bucket's key id and secret on two lines, or an AWS credentials file; without it you are asked
    #[arg(long, value_name = "FILE|-", value_hint = ValueHint::FilePath, requires = "address")]
    keys_file: Vec<PathBuf>,
    /// The bucket's region, if Safelight cannot detect it
    #[arg(long, requires = "address")]
    region: Vec<String>,
    /// The certificate authority of your own S3 server, as a PEM file
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath, requires = "address")]
    certificate: Vec<PathBuf>,
}

#[derive(Debug, Args)]
pub struct TermsArgs {
    /// The storage limit, such as 2TB
    #[arg(long, value_name = "SIZE", value_parser = parse_capacity)]
    capacity: Option<u64>,
    /// Lock its files for 90 days or TIME, renewed automatically, so that a thief cannot erase them. You pay for deleted photos
    /// until their locks expire
    #[arg(long, value_name = "TIME|off", num_args = 0..=1, require_equals = true, default_missing_value = "on", value_parser = lock_seconds)]
    lock: Option<u64>,
    /// Keep a complete copy there, so that the bucket alone can restore everything
    #[arg(long, value_name = "on|off", num_args = 0..=1, require_equals = true, default_missing_value = "on", value_parser = BoolishValueParser::new(), hide_possible_values = true)]
    whole: Option<bool>,
    /// How much of it is downloaded and checked each month [default: 1%]
    #[arg(long, value_name = "PERCENT", value_parser = parse_percent)]
    checks: Option<u8>,
}

fn lock_seconds(text: &str) -> Result<u64, String> {
    match text {
        "on" => Ok(LOCK_DAYS * 86_400),
        "off" => Ok(0),
        _ if text.ends_with('m') => Err("m means minutes. Write days, such as 90d".into()),
        _ => parse_span(text).map(|span| span.as_secs()),
    }
}

impl From<TermsArgs> for NewTerms {
    fn from(TermsArgs { capacity, lock, whole, checks }: TermsArgs) -> Self {
        Self { capacity, lock_seconds: lock, whole, checks_percent: checks }
    }
}

impl AccessArgs {
    pub fn read(&self, address: &str, global: &GlobalArgs) -> Result<Access, Failure> {
        self.read_nth(address, (0, 1), global)
    }

    /// For one of so many buckets. Clap does not parse the address, because its error would repeat any keys in it.
    pub fn read_nth(
        &self,
        address: &str,
        (number, of): (usize, usize),
        global: &GlobalArgs,
    ) -> Result<Access, Failure> {
        fn nth<T: Clone>(all: &[T], number: usize) -> Option<T> {
            all.get(number).or(all.first()).cloned()
        }
        if [self.keys_file.len(), self.region.len(), self.certificate.len()]
            .iter()
            .any(|given| *given > 1 && *given != of)
        {
            return Err(Failure::usage(
                "give --keys-file, --region and --certificate once, or once for each bucket",
            ));
        }
        let address = address.parse()?;
        let source = nth(&self.keys_file, number).or_else(|| global.asks().then(|| "-".into()));
        let source = source.ok_or_else(|| {
            Failure::usage("this needs the bucket's keys").next("choose a file with --keys-file")
        })?;
        let certificate = nth(&self.certificate, number)
            .map(|file| secret::text(&file, "the certificate", |_| {}))
            .transpose()?;
        Ok(Access {
            address,
            keys: keys(&source)?,
            region: nth(&self.region, number),
            certificate: certificate.map(|pem| pem.to_string()),
        })
    }
}

fn keys(source: &Path) -> Result<Keys, Failure> {
    Ok(match secret::is_typed(source) {
        true => Keys::new(
            secret::read(source, "the key id")?[0].as_str(),
            secret::read(source, "the secret key")?[0].as_str(),
        )?,
        false => secret::text(source, "the bucket's keys", |_| {})?.parse()?,
    })
}

pub fn bucket(verb: BucketVerb, global: &GlobalArgs) -> Result<Shown, Failure> {
    match verb {
        BucketVerb::Add { address, site, name, invite, access, terms } => {
            let (access, invite) =
                (Box::new(access.read(&address, global)?), invite.as_deref().map(PhraseText::new));
            global.ask(BucketAdd { access, site, name, invite, terms: terms.into() }, added)
        }
        BucketVerb::Set { bucket, keys_file, terms } => global.ask(
            BucketSet { bucket, keys: keys_file.as_deref().map(keys).transpose()?, terms: terms.into() },
            page,
        ),
        BucketVerb::List => global.ask(BucketList {}, page),
        BucketVerb::Check => global.ask(BucketCheck {}, checked),
    }
}

fn added(document: &BucketsDoc) -> String {
    format!(
        "{}\nPhotos are copied there while this computer is on.\n\
         After a fire you need the address and keys, so keep them with your 24 words.\nNext: safelight kit --phrase-file FILE\n",
        page(document)
    )
}

fn page(document: &BucketsDoc) -> String {
    match document.buckets.is_empty() {
        true => "This library has no bucket. To add one: safelight bucket add --help\n".into(),
        false => document.buckets.iter().map(in_full).collect::<Vec<_>>().join("\n"),
    }
}

/// One line for `status`.
pub(super) fn in_short(bucket: &BucketDoc) -> String {
    format!("Bucket {}: {} {}\n", plain(&bucket.name), bucket.about_alone(), bucket.about_lock())
}

fn in_full(bucket: &BucketDoc) -> String {
    let offer = |is_off: bool, aim: &str, option: &str| match is_off && bucket.tended_here && !bucket.retired
    {
        true => format!(" {aim}: safelight bucket set {option} {}", last_word(&bucket.name)),
        false => String::new(),
    };
    let mut lines = vec![
        bucket.address.clone(),
        bucket.about_alone().to_owned()
            + &offer(!bucket.whole && !bucket.enough_alone, "To make sure that it can", "--whole"),
        bucket.about_lock() + &offer(bucket.lock_seconds == 0, "To lock it", "--lock"),
    ];
    lines.extend(bucket.figures().map(|(label, figure)| format!("{label:22} {figure}")));
    lines.extend(bucket.trouble().map(String::from));
    let lines: String = lines.iter().map(|line| format!("  {}\n", plain(line))).collect();
    format!(
        "{} at {}, managed by {}\n{lines}",
        plain(&bucket.name),
        plain(&bucket.site),
        plain(&bucket.tender)
    )
}

fn checked(document: &BucketCheckDoc) -> String {
    let failures: String =
        document.failures.iter().map(|failure| format!("FAILED: {}\n", plain(failure))).collect();
    let found = match document.bad {
        0 if !failures.is_empty() => String::new(),
        0 if document.bytes == 0 => {
            "Every piece is listed. This month's download budget for samples is used up.\n".into()
        }
        0 => format!("Every piece is listed, and a sample of {} is intact.\n", bytes(document.bytes)),
        bad => format!(
            "DAMAGED or missing: {}. Repairs have begun; `safelight status` says how safe your photos are.\n",
            counted(bad, "piece", "pieces")
        ),
    };
    format!("{failures}{found}\n{}", page(&BucketsDoc { buckets: document.buckets.clone() }))
}

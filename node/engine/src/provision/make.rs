//! The making of a home: volumes, identity and first records.

use std::path::{Path, PathBuf};

use safelight_common::{Failure, blocking};
use safelight_drive::arg::VolumeArg;
use safelight_drive::folder::marker::Marker;
use safelight_drive::{DriveError, FsVolume, Unavailable, VolumeSpec};
use safelight_proto::id::{LibraryId, VolumeId};
use safelight_proto::limit;
use safelight_proto::record::Record;
use safelight_proto::vocabulary::Site;
use safelight_store::home::Home;
use safelight_store::keys::place::Places;
use safelight_store::{Identity, Store};
use zeroize::ZeroizeOnDrop;

use super::error::NewNodeError;
use crate::workers::drives::origin;

/// Name, site and volumes of a node that is to be created.
#[derive(Debug, Clone)]
pub struct NodePlan {
    pub name: String,
    pub site: Site,
    pub volumes: Vec<VolumeArg>,
    /// It stands where the inviting node stands until it is moved to its site.
    pub seeding: bool,
}

impl NodePlan {
    /// The plan that was typed.
    pub fn parse(name: &str, site: &Site, volumes: &[String]) -> Result<Self, Failure> {
        let name = name.trim();
        if name.is_empty() || name.len() > limit::NAME_BYTES || name.chars().any(char::is_control) {
            return Err(
                NewNodeError::NotAName { name: name.to_owned(), most_bytes: limit::NAME_BYTES }.into()
            );
        }
        let parse = |text: &String| {
            text.parse::<VolumeArg>().map_err(|error| {
                Failure::caused(error, |reason| NewNodeError::NotADrive { typed: text.clone(), reason })
            })
        };
        let volumes = volumes.iter().map(parse).collect::<Result<Vec<_>, _>>()?;
        Ok(Self { name: name.to_owned(), site: site.clone(), volumes, seeding: false })
    }

    /// How the limits of its drives were understood.
    pub fn limits(&self) -> impl Iterator<Item = String> {
        self.volumes.iter().filter_map(VolumeArg::limit)
    }
}

/// The keys of a new node.
#[derive(ZeroizeOnDrop)]
pub struct Keys {
    /// Seed of its own key.
    pub secret: [u8; 32],
    /// The library it belongs to.
    #[zeroize(skip)]
    pub library: LibraryId,
    /// The reading key, for a studio.
    pub reading_key: Option<[u8; 32]>,
}

/// Makes the home and its volumes; `hints` are addresses to find other members at. The home is complete when this
/// returns, and not before.
pub async fn make(
    home: &Path,
    plan: &NodePlan,
    keys: Keys,
    records: &[Record],
    hints: Vec<String>,
) -> Result<Home, Failure> {
    let Keys { secret, library, reading_key } = keys;
    let made = Home::create(home)?;
    let volumes = make_volumes(&plan.volumes, library).await?;
    let (name, site) = (plan.name.clone(), plan.site.clone());
    let identity = Identity { secret, library, reading_key, name, site, hints };
    let places = Vec::from_iter(volumes.iter().map(|volume| (volume.id, volume.path.clone())));
    Store::create(&made.database(), &identity, records, &places)?;
    for volume in volumes.iter().filter(|volume| volume.is_brought) {
        origin::note_brought(&Store::open(&made.database())?, volume.id)?;
    }
    if let Some(notice) = Places::of(home, None).notice(&identity.keys().node()) {
        tracing::warn!("{notice}");
    }
    Ok(made)
}

/// Adds those of the `wanted` volumes that `store` lacks. Its node must not be running.
pub async fn add_volumes(store: &Store, wanted: &[VolumeArg], library: LibraryId) -> Result<(), Failure> {
    let known = store.volumes()?;
    let is_known = |volume: &VolumeArg| match Marker::read(&volume.path) {
        Ok(Some(marker)) => known.contains_key(&marker.volume),
        // A known drive that is unplugged must not be made anew below its mount point.
        _ => std::path::absolute(&volume.path).is_ok_and(|path| known.values().any(|other| *other == path)),
    };
    let new = Vec::from_iter(wanted.iter().filter(|volume| !is_known(volume)).cloned());
    for volume in make_volumes(&new, library).await? {
        if volume.is_brought {
            origin::note_brought(store, volume.id)?;
        }
        store.add_volume(volume.id, &volume.path)?;
    }
    Ok(())
}

struct MadeVolume {
    id: VolumeId,
    path: PathBuf,
    /// True if it existed before.
    is_brought: bool,
}

async fn make_volumes(wanted: &[VolumeArg], library: LibraryId) -> Result<Vec<MadeVolume>, Failure> {
    let mut volumes = Vec::new();
    for volume in wanted {
        let path = std::path::absolute(&volume.path)
            .map_err(|error| Failure::caused(error, |reason| NewNodeError::Drive { reason }))?;
        let is_brought = matches!(Marker::read(&path), Ok(Some(_)));
        let id = make_volume(volume, library).await?;
        if let Some(drive) = &volume.drive {
            Marker::set_drive(&path, drive.as_ref())
                .map_err(|error| Failure::caused(error, |reason| NewNodeError::Drive { reason }))?;
        }
        volumes.push(MadeVolume { id, path, is_brought });
    }
    Ok(volumes)
}

/// Makes a volume; takes over one of this library, such as an old drive. What it brings along is read when the node runs.
async fn make_volume(volume: &VolumeArg, library: LibraryId) -> Result<VolumeId, Failure> {
    let VolumeArg { media, capacity, site, .. } = volume.clone();
    let spec = VolumeSpec { library, media, capacity, site };
    let failed = |error: DriveError| Failure::caused(error, |reason| NewNodeError::Drive { reason });
    match FsVolume::create(&volume.path, spec).await {
        Ok(made) => {
            tracing::info!(volume = %made.id(), media = %made.marker().media, "volume made");
            let id = made.id();
            made.shutdown().await;
            Ok(id)
        }
        Err(DriveError::Unavailable(Unavailable::Taken { found, path })) => {
            // One that is in use on this machine does not open.
            let (open, _) = FsVolume::open(&path, found, library, &[]).await.map_err(failed)?;
            open.shutdown().await;
            blocking(move || Marker::set_terms(&path, media, capacity)).await.map_err(failed)?;
            Ok(found)
        }
        Err(error) => Err(failed(error)),
    }
}

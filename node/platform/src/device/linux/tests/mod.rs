//! Layouts of drives, each described by a made-up sysfs and table of mounts.

mod real;
mod tree;

use std::fs;
use std::path::Path;

use safelight_proto::limit;
use safelight_proto::vocabulary::Media;

use self::tree::{SATA, Tree, USB};
use super::mounts::Mounts;
use super::{has_rights, is_container};
use crate::device::{Device, DriveName, Space};

/// Whether two volumes would count as one: their texts have a part in common, as `Topology` compares them.
fn joined(one: &Device, other: &Device) -> bool {
    let parts = |device: &Device| -> Vec<String> {
        let text = device.identity(None);
        assert!(text.len() <= limit::DEVICE_BYTES, "{text}");
        text.strip_prefix("disk ").expect("the form of texts").split('+').map(str::to_owned).collect()
    };
    let others = parts(other);
    parts(one).iter().any(|part| others.contains(part))
}

#[test]
fn partitions_are_on_their_disk() {
    let mut tree = Tree::new();
    tree.disk("sda", "8:0", SATA, &[("device/wwid", "naa.5000c500a1b2c3d4"), ("queue/rotational", "1")]);
    tree.disk("sdb", "8:16", SATA, &[("device/wwid", "naa.5000c500ffffffff"), ("queue/rotational", "0")]);
    tree.partition("sda", "sda1", "8:1").partition("sda", "sda2", "8:2").partition("sdb", "sdb1", "8:17");
    tree.mount("8:1", "/a", "ext4 /dev/sda1").mount("8:2", "/b", "ext4 /dev/sda2").mount(
        "8:17",
        "/c",
        "xfs /dev/sdb1",
    );
    let [a, b, c] = ["/a/x", "/b", "/c"].map(|path| tree.look(path));
    assert_eq!(a.identity(None), b.identity(None), "released nodes compare whole texts");
    assert!(!joined(&a, &c) && a.shares_a_drive(&b) && !a.shares_a_drive(&c));
    assert_eq!((a.media, c.media), (Some(Media::Hdd), Some(Media::Ssd)));
}

#[test]
fn subvolumes_are_on_all_disks_of_their_btrfs() {
    let mut tree = Tree::new();
    for (name, number) in [("sda", "8:0"), ("sdb", "8:16"), ("sdc", "8:32")] {
        tree.disk(name, number, SATA, &[("device/wwid", name)]);
    }
    tree.link("sys/fs/btrfs/8a1c/devices/sda", "sys/class/block/sda");
    tree.link("sys/fs/btrfs/8a1c/devices/sdb", "sys/class/block/sdb");
    tree.link("sys/fs/btrfs/77f0/devices/sdc", "sys/class/block/sdc");
    // The numbers of subvolumes, 0:43 and 0:44, are in no table.
    tree.mount("0:40", "/", "btrfs /dev/sda").mount("0:40", "/home", "btrfs /dev/sda").mount(
        "0:50",
        "/c",
        "btrfs /dev/sdc",
    );
    let (root, home) = (tree.look_at("0:43", "/photos"), tree.look_at("0:44", "/home/photos"));
    assert_eq!(root.identity(None), home.identity(None));
    assert!(!joined(&root, &tree.look_at("0:51", "/c")));
    tree.mount("8:16", "/b", "ext4 /dev/sdb");
    assert!(joined(&root, &tree.look("/b")) && root.shares_a_drive(&tree.look("/b")));
}

#[test]
fn datasets_are_on_their_pool() {
    let mut tree = Tree::new();
    tree.mount("0:60", "/tank/a", "zfs tank/a").mount("0:61", "/tank/b", "zfs tank/b").mount(
        "0:62",
        "/o",
        "zfs other",
    );
    let look = |tree: &Tree| ["/tank/a", "/tank/b", "/o"].map(|path| tree.look(path));
    let [a, b, other] = look(&tree);
    assert!(joined(&a, &b) && a.shares_a_drive(&b) && !joined(&a, &other));

    // Where udev tells which disks a pool has, these count.
    tree.disk("sda", "8:0", SATA, &[("device/wwid", "one"), ("queue/rotational", "1")]);
    tree.partition("sda", "sda1", "8:1").partition("sda", "sda2", "8:2");
    tree.file("run/udev/data/b8:1", "E:ID_FS_LABEL=tank\nE:ID_FS_TYPE=zfs_member\n");
    tree.mount("8:2", "/boot", "ext4 /dev/sda2");
    let [a, b, other] = look(&tree);
    let boot = tree.look("/boot");
    assert!(joined(&a, &b) && joined(&a, &boot) && !joined(&other, &boot));
    assert_eq!(a.media, Some(Media::Hdd));
}

#[test]
fn stacks_are_followed_to_the_disks() {
    let mut tree = Tree::new();
    tree.disk("sda", "8:0", SATA, &[("device/wwid", "one"), ("queue/rotational", "0")]);
    tree.disk("sdb", "8:16", SATA, &[("device/wwid", "two"), ("queue/rotational", "1")]);
    tree.disk("sdc", "8:32", SATA, &[("device/wwid", "three"), ("queue/rotational", "0")]);
    tree.partition("sda", "sda1", "8:1").partition("sda", "sda2", "8:2");
    // LVM on encryption on a mirror; a second logical volume; one on a disk of its own.
    tree.mapped("md0", "9:0", &["sda1", "sdb"]).mapped("dm-0", "253:0", &["md0"]);
    tree.mapped("dm-1", "253:1", &["dm-0"]).mapped("dm-2", "253:2", &["dm-0"]).mapped(
        "dm-3",
        "253:3",
        &["sdc"],
    );
    tree.file("sys/devices/virtual/block/dm-3/dm/name", "vg-alone\n");
    tree.mount("253:1", "/a", "ext4 /dev/mapper/vg-a").mount("253:2", "/b", "ext4 /dev/mapper/vg-b");
    tree.mount("0:70", "/c", "btrfs /dev/mapper/vg-alone").mount("8:2", "/d", "ext4 /dev/sda2");
    let [a, b, c, d] = ["/a", "/b", "/c", "/d"].map(|path| tree.look(path));
    assert_eq!(a.identity(None), b.identity(None));
    assert!(
        !joined(&a, &c) && joined(&a, &d),
        "the mirror has a disk in common with the partition beside it"
    );
    assert_eq!(
        (a.media, c.media),
        (Some(Media::Hdd), Some(Media::Ssd)),
        "a mirror is as good as its weakest disk"
    );
}

#[test]
fn images_are_where_their_files_are() {
    let mut tree = Tree::with_two_disks();
    tree.mount("8:0", "/", "ext4 /dev/sda").mount("8:16", "/big disk", "ext4 /dev/sdb");
    for (image, name, number, point) in [
        ("/one.img", "loop0", "7:0", "/m0"),
        ("/big disk/two.img", "loop1", "7:1", "/m1"),
        ("/gone", "loop2", "7:2", "/m2"),
    ] {
        tree.mapped(name, number, &[]).mount(number, point, &format!("ext4 /dev/{name}"));
        tree.file(&format!("sys/devices/virtual/block/{name}/loop/backing_file"), &format!("{image}\n"));
    }
    tree.file("one.img", "").file("big disk/two.img", "");
    let [root, big, first, second, lost] =
        ["/x", "/big disk", "/m0", "/m1", "/m2"].map(|path| tree.look(path));
    assert!(joined(&root, &first) && joined(&big, &second) && !joined(&first, &second));
    assert!(lost.identity(None).contains('?'));
}

#[test]
fn a_server_is_one_however_it_is_mounted() {
    let mut tree = Tree::new();
    for (number, point, what) in [
        ("0:81", "/a", "nfs4 nas.local:/photos rw,addr=192.168.1.5"),
        ("0:82", "/b", "nfs4 192.168.1.5:/backup rw,addr=192.168.1.5"),
        ("0:83", "/c", "cifs //NAS.local/share rw"),
        ("0:84", "/d", "fuse.sshfs lena@nas.local:backup rw"),
        ("0:85", "/e", "nfs [fd00::2]:/x rw,addr=fd00::2"),
    ] {
        tree.mount(number, point, what);
    }
    let [a, b, c, d, other] = ["/a", "/b", "/c", "/d", "/e"].map(|path| tree.look(path));
    assert!(joined(&a, &b) && joined(&a, &c) && joined(&c, &d));
    assert!(!joined(&a, &other) && a.shares_a_drive(&b) && !b.shares_a_drive(&other));
    assert!([a, b, c, d, other].iter().all(|device| device.media == Some(Media::Nas)));
}

#[test]
fn another_usb_drive_in_the_same_port_is_another_drive() {
    let plugged = |serial: &str, table: &str, number: &str| {
        let mut tree = Tree::new();
        tree.disk("sdb", number, USB, &[("removable", "0"), ("queue/rotational", "0")]);
        tree.partition("sdb", "sdb1", "8:17").mount("8:17", "/usb", "exfat /dev/sdb1");
        tree.usb(serial);
        tree.file(&format!("run/udev/data/b{number}"), &format!("E:ID_PART_TABLE_UUID={table}\n"));
        tree.look("/usb")
    };
    let first = plugged("0123", "aa", "8:16");
    assert!(joined(&first, &plugged("0123", "aa", "8:16")));
    assert!(!joined(&first, &plugged("4567", "aa", "8:16")));
    assert!(
        !joined(&first, &plugged("0123", "bb", "8:16")),
        "a dock tells its own number, whatever is in it"
    );
    assert!(joined(&first, &plugged("0123", "aa", "8:32")), "the number is the kernel's, not the drive's");
    assert_eq!(first.media, Some(Media::Usb));
}

#[test]
fn cards_are_no_ssds_and_emmc_is() {
    let medium = |kind: &str| {
        let mut tree = Tree::new();
        let card = [("device/type", kind), ("device/cid", "035344"), ("queue/rotational", "0")];
        tree.disk("mmcblk0", "179:0", "pci0/mmc0", &card).mount("179:0", "/card", "exfat /dev/mmcblk0");
        tree.look("/card").media
    };
    assert_eq!((medium("SD"), medium("MMC")), (Some(Media::Usb), Some(Media::Ssd)));
}

#[test]
fn disks_behind_one_nvme_controller_may_be_one() {
    let mut tree = Tree::new();
    for (name, number, point) in [("nvme0n1", "259:0", "/a"), ("nvme0n2", "259:1", "/b")] {
        tree.disk(name, number, "pci0/nvme0", &[("device/serial", "S4EV"), ("wwid", name)]);
        tree.mount(number, point, &format!("ext4 /dev/{name}"));
    }
    let (a, b) = (tree.look("/a"), tree.look("/b"));
    assert!(joined(&a, &b) && a.identity(None).contains('?') && !a.shares_a_drive(&b));
}

#[test]
fn containers_see_enough() {
    // /dev is hidden, the volume is a bind mount, and the container's own files are an overlay.
    let mut tree = Tree::with_two_disks();
    tree.mount("0:90", "/", "overlay overlay rw,lowerdir=/l,upperdir=/var/lib/docker/overlay2/u,workdir=/w");
    tree.mount("8:0", "/etc/hosts", "ext4 /dev/sda").mount("8:16", "/volumes/disk", "ext4 /dev/sdb");
    tree.size("/", 500).size("/etc/hosts", 500).size("/volumes/disk", 800);
    let (own, bound) = (tree.look("/inside"), tree.look("/volumes/disk"));
    assert!(!joined(&own, &bound) && !own.identity(None).contains('?'));
    tree.mount("8:0", "/volumes/same", "ext4 /dev/sda").size("/volumes/same", 500);
    assert!(joined(&own, &tree.look("/volumes/same")));
}

#[test]
fn a_container_is_known_by_what_it_leaves_and_by_its_first_process() {
    let root = tempfile::tempdir().expect("temp");
    assert!(!is_container(root.path(), 2) && is_container(root.path(), 1));
    for mark in [".dockerenv", "run/.containerenv"] {
        let mark = root.path().join(mark);
        fs::create_dir_all(mark.parent().expect("a folder")).expect("made");
        fs::write(&mark, b"").expect("written");
        assert!(is_container(root.path(), 2));
        fs::remove_file(&mark).expect("removed");
    }
}

#[test]
fn where_nothing_is_seen_names_tell_drives_apart() {
    let mut tree = Tree::new();
    tree.mount("8:1", "/a", "ext4 /dev/sda1").mount("8:17", "/b", "ext4 /dev/sdb1").mount(
        "0:9",
        "/c",
        "fuse.pool pool",
    );
    let [a, b, c] = ["/a", "/b", "/c"].map(|path| tree.look(path));
    assert!(joined(&a, &b) && joined(&b, &c) && !a.shares_a_drive(&b));
    assert_eq!(a.media, None);
    let (red, blue) = (DriveName::new("Red").unwrap(), DriveName::new("blue").unwrap());
    let name = |device: &Device, name: &DriveName| {
        let text = device.identity(Some(name));
        text.strip_prefix("disk ").and_then(|text| text.split('+').next()).expect("a part").to_owned()
    };
    assert!(name(&a, &red).starts_with('=') && name(&a, &red) == name(&b, &DriveName::new(" r ed").unwrap()));
    assert_ne!(name(&a, &red), name(&b, &blue));
}

#[test]
fn large_arrays_fit_into_the_record() {
    let mut tree = Tree::new();
    let names: Vec<String> = (0..40).map(|at| format!("d{at}")).collect();
    for (at, name) in names.iter().enumerate() {
        tree.disk(name, &format!("66:{at}"), SATA, &[("device/wwid", name)]);
    }
    tree.mapped("md0", "9:0", &names.iter().map(String::as_str).collect::<Vec<_>>()).mount(
        "9:0",
        "/a",
        "xfs /dev/md0",
    );
    let array = tree.look("/a");
    assert!(
        array.identity(DriveName::new("n").as_ref()).len() <= limit::DEVICE_BYTES && joined(&array, &array)
    );
}

#[test]
fn a_path_leads_through_the_mount_that_covers_others() {
    let mut tree = Tree::with_two_disks();
    tree.mount("8:0", "/a/b", "btrfs /dev/sda").mount("8:16", "/a", "btrfs /dev/sdb");
    let covered = tree.look_at("0:99", "/a/b/c");
    assert!(joined(&covered, &tree.look("/a")));
}

#[test]
fn rights_are_taken_where_files_have_any() {
    let (ext4, btrfs, nfs, fat, exfat, fuse) =
        (0xef53, 0x9123_683e, 0x6969, 0x4d44, 0x2011_bab0, 0x6573_5546);
    let kept = [(ext4, true), (btrfs, false), (nfs, false), (fuse, false)];
    assert!(kept.iter().all(|(kind, on_disk)| has_rights(*kind, *on_disk)));
    let made_up = [(fat, true), (exfat, true), (fuse, true)];
    assert!(!made_up.iter().any(|(kind, on_disk)| has_rights(*kind, *on_disk)));
}

#[test]
fn one_place_has_one_identity() {
    let dir = tempfile::tempdir().unwrap();
    let here = Device::of(dir.path()).unwrap();
    assert_eq!(here.identity(None), Device::of(dir.path()).unwrap().identity(None));
    assert!(here.shares_a_drive(&here) && joined(&here, &here));
    let space = Space::of(dir.path()).unwrap();
    assert!(space.free <= space.total && space.total > 0);
}

#[test]
fn memory_is_known_as_volatile() {
    match Device::of(Path::new("/dev/shm")) {
        Ok(device) if Path::new("/proc/mounts").exists() => {
            let table = fs::read_to_string("/proc/mounts").unwrap();
            let tmpfs = table.lines().any(|l| l.contains(" /dev/shm tmpfs "));
            assert_eq!(device.volatile, tmpfs);
        }
        _ => crate::skip::skip(&["shm"], "no /dev/shm"),
    }
}

#[test]
fn a_missing_path_is_an_error() {
    assert!(Device::of(Path::new("/no/such/place")).is_err());
    assert!(Space::of(Path::new("/no/such/place")).is_err());
}

#[test]
fn people_are_offered_their_drives_and_shares_once_each() {
    let mounts = [
        "22 1 8:1 / / rw - ext4 /dev/sda1 rw",
        "23 22 0:5 / /proc rw - proc proc rw",
        "24 22 8:2 / /boot rw - ext4 /dev/sda2 rw",
        "25 22 7:0 / /snap/core ro - squashfs /dev/loop0 ro",
        "26 22 8:17 / /media/lena/MY\\040CARD rw - exfat /dev/sdb1 rw",
        "27 22 8:1 /srv /srv/again rw - ext4 /dev/sda1 rw",
        "28 22 0:50 / /mnt/nas rw - nfs4 nas:/photos rw",
        "29 22 0:51 / /run rw - tmpfs tmpfs rw",
    ];
    let mut offered =
        Mounts::parse(&mounts.join("\n")).of_people().into_iter().map(Path::to_owned).collect::<Vec<_>>();
    offered.sort();
    assert_eq!(offered, ["/", "/media/lena/MY CARD", "/mnt/nas"].map(Path::new));
}

//! A real S3 server on loopback: MinIO, or SeaweedFS with `SAFELIGHT_TEST_S3=weed`.

use std::ffi::OsString;
use std::fs;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output, Stdio};
use std::sync::atomic::{AtomicU16, Ordering};

use safelight_bucket::access::{Access, Keys};
use safelight_bucket::s3::{Client, Listed, Method, Request};
use tempfile::TempDir;
use tokio::runtime::Runtime;

use super::proxy::Proxy;
use crate::skip::skip;
use crate::support::eventually;
use crate::words;

pub const KEY_ID: &str = "TESTKEYID4711";
pub const SECRET: &str = "hush/hush+secret0815";

pub struct Server {
    process: Child,
    folder: TempDir,
    origin: String,
    /// Nodes reach the server through it.
    pub proxy: Proxy,
    /// For whoever else has the keys of the bucket `photos`.
    pub client: Client,
    pub runtime: Runtime,
}

fn is_weed() -> bool {
    std::env::var("SAFELIGHT_TEST_S3").is_ok_and(|server| server == "weed")
}

/// Ten ports for one server, below those that the system hands out.
fn own_ports() -> u16 {
    static SERVERS: AtomicU16 = AtomicU16::new(0);
    12_000 + (std::process::id() % 20) as u16 * 400 + SERVERS.fetch_add(1, Ordering::Relaxed) % 40 * 10
}

fn command(folder: &Path, port: u16) -> Command {
    let line = match is_weed() {
        true => format!(
            "weed server -dir=. -ip=127.0.0.1 -ip.bind=127.0.0.1 -master.telemetry=false -s3 -s3.port={port} -s3.port.iceberg=0 -master.port={} \
             -volume.port={} -filer.port={} -volume.max=100 -master.volumeSizeLimitMB=200",
            port + 1,
            port + 2,
            port + 3
        ),
        false => format!("minio server data --certs-dir certs --address 127.0.0.1:{port}"),
    };
    let mut words = line.split(' ');
    let mut command = Command::new(words.next().expect("a program"));
    command.args(words).current_dir(folder).env("HOME", folder).stdout(Stdio::null()).stderr(Stdio::null());
    command.envs([
        ("MINIO_ROOT_USER", KEY_ID),
        ("MINIO_ROOT_PASSWORD", SECRET),
        ("AWS_ACCESS_KEY_ID", KEY_ID),
        ("AWS_SECRET_ACCESS_KEY", SECRET),
    ]);
    command.envs([("MINIO_BROWSER", "off"), ("MINIO_UPDATE", "off")]);
    command
}

pub fn client(address: &str, certificate: Option<String>) -> Client {
    let access = Access {
        address: address.parse().unwrap(),
        keys: Keys::new(KEY_ID, SECRET).unwrap(),
        region: None,
        certificate,
    };
    Client::new(access, Default::default()).unwrap()
}

impl Server {
    /// With the bucket `photos`, which has Object Lock, and `plain`, which has no versions. Reports a skip if there is no server.
    pub fn start() -> Option<Self> {
        Self::start_as(false)
    }

    /// MinIO behind TLS with a certificate of its own, in the region `eu-test-1`.
    pub fn start_far() -> Option<Self> {
        Self::start_as(true)
    }

    fn start_as(is_far: bool) -> Option<Self> {
        let (folder, port) = (tempfile::tempdir().unwrap(), own_ports());
        let mut command = command(folder.path(), port);
        let certificate = is_far.then(|| {
            let made = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).unwrap();
            fs::create_dir(folder.path().join("certs")).unwrap();
            fs::write(folder.path().join("certs/private.key"), made.signing_key.serialize_pem()).unwrap();
            fs::write(folder.path().join("certs/public.crt"), made.cert.pem()).unwrap();
            command.env("MINIO_SITE_REGION", "eu-test-1");
            made.cert.pem()
        });
        let Ok(process) = command.spawn() else {
            skip(&["micromamba"], format!("the S3 server {:?} is not installed", command.get_program()));
            return None;
        };
        fs::write(folder.path().join("keys.txt"), format!("{KEY_ID}\n{SECRET}\n")).unwrap();
        let origin = format!("{}://127.0.0.1:{port}", if is_far { "https" } else { "http" });
        let [photos, plain] =
            ["photos", "plain"].map(|name| client(&format!("{origin}/{name}"), certificate.clone()));
        let proxy = Proxy::start(SocketAddr::from((Ipv4Addr::LOCALHOST, port)));
        let server =
            Self { process, folder, origin, proxy, client: photos, runtime: Runtime::new().unwrap() };
        for (client, has_lock) in [(&server.client, true), (&plain, false)] {
            let create = Request::new("create a bucket", Method::PUT, "")
                .header("x-amz-bucket-object-lock-enabled", has_lock);
            eventually(|| server.runtime.block_on(client.call(&create)).map_err(|error| error.to_string()));
        }
        if is_weed() {
            // Writes hang while its master warms up, which S3 does not show.
            std::thread::sleep(std::time::Duration::from_secs(20));
        }
        Some(server)
    }

    /// MinIO takes only this secret from now on, which the file with the keys has.
    pub fn change_secret(&mut self, secret: &str) {
        self.process.kill().and_then(|()| self.process.wait()).unwrap();
        let port = self.origin.rsplit(':').next().unwrap().parse().unwrap();
        self.process = command(self.folder.path(), port).env("MINIO_ROOT_PASSWORD", secret).spawn().unwrap();
        fs::write(self.file("keys.txt"), format!("{KEY_ID}\n{secret}\n")).unwrap();
    }

    pub fn file(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    pub fn address(&self, bucket: &str) -> String {
        format!("http://{}/{bucket}", self.proxy.address)
    }

    pub fn direct_address(&self, bucket: &str) -> String {
        format!("{}/{bucket}", self.origin)
    }

    /// `bucket add`, without place and capacity.
    pub fn add_words(&self, bucket: &str, more: &[&str]) -> Vec<OsString> {
        let words = words!["bucket", "add", self.address(bucket), "--keys-file", self.file("keys.txt")];
        words.into_iter().chain(more.iter().map(OsString::from)).collect()
    }

    /// All versions in `photos`.
    pub fn list(&self, prefix: &str) -> Vec<Listed> {
        self.runtime.block_on(self.client.list(prefix)).unwrap()
    }

    /// Deletes all versions that can be deleted, and counts them.
    pub fn erase(&self, prefix: &str) -> usize {
        self.list(prefix)
            .iter()
            .filter(|object| self.runtime.block_on(self.client.delete(&object.key, &object.version)).is_ok())
            .count()
    }

    /// Overwrites every object with junk of its length, and hides it.
    pub fn vandalise(&self) {
        for object in self.list("") {
            self.runtime
                .block_on(self.client.put(&object.key, vec![7; object.bytes as usize].into(), 0, None))
                .unwrap();
            self.runtime
                .block_on(self.client.call(&Request::new("hide", Method::DELETE, &object.key)))
                .unwrap();
        }
    }

    /// Downloads `photos` as its owner would. Reports a skip if rclone is not installed.
    pub fn rclone(&self, to: &Path) -> Option<Output> {
        let mut rclone = Command::new("rclone");
        rclone.args([
            "sync",
            "--config=",
            "--s3-provider=Other",
            "--s3-endpoint",
            &self.origin,
            "--s3-access-key-id",
            KEY_ID,
        ]);
        rclone.args(["--s3-secret-access-key", SECRET, ":s3:photos"]).arg(to).env_remove("AWS_CA_BUNDLE");
        rclone.output().map_err(|_| skip(&[], "rclone is not installed")).ok()
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        let _ = (self.process.kill(), self.process.wait());
    }
}

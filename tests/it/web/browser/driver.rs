//! Headless Chromium, driven as a person would: by the words on the page.

use std::net::{TcpListener, TcpStream};
use std::path::Path;
use std::process::Command;
use std::{env, fs};

use data_encoding::BASE64;
use serde_json::{Value, json};

use crate::support::http::Http;
use crate::support::process::Job;
use crate::support::{Cluster, eventually};
use crate::web::access::between;
use crate::web::wording::setting_keys;

pub const PHONE: u32 = 390;
pub const DESKTOP: u32 = 1280;
/// `tests/web/run` gives it to the loopback device of its own network.
pub const PUBLIC_IP: &str = "203.0.113.7";

/// The first visible control with these words; one that has no others goes before one that only begins with them.
const FIND: &str = "const [selector, words] = arguments, text = (one) => one.ariaLabel ?? (one.querySelector('img')?.alt || one.innerText.trim());
    const all = [...document.querySelectorAll(selector)].filter((one) => one.checkVisibility());
    const found = all.find((one) => text(one) === words) ?? all.find((one) => text(one).startsWith(words));
    found?.scrollIntoView({ block: 'center' });
    return selector === 'label' ? found?.control : found";

pub struct Browser {
    session: Http,
    width: u32,
    has_script: bool,
    /// Links, buttons, boxes and folds that were pressed.
    pub clicks: std::cell::Cell<u32>,
    _driver: Job,
}

impl Browser {
    pub fn start(cluster: &Cluster, width: u32, has_script: bool) -> Self {
        Self::chromium(cluster, width, has_script, None)
    }

    /// A client's Chromium. It trusts the authority in the PEM file `root`, passes no warning, and saves into "downloads".
    pub fn of_client(cluster: &Cluster, root: &Path) -> Self {
        Self::chromium(cluster, PHONE, true, Some(root))
    }

    /// The same in WebKit, the engine of every iPhone. It has no [`Self::devtools`].
    pub fn of_client_in_webkit(cluster: &Cluster, root: &Path) -> Self {
        let address = TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
        // The mount is this browser's own, and its processes end with the first.
        let script = "mount --bind \"$0\" /etc/ssl/certs/ca-certificates.crt && xvfb-run --auto-servernum WebKitWebDriver --port=$1";
        let mut command = Command::new("unshare");
        command
            .args(["--mount", "--pid", "--fork", "--kill-child", "--mount-proc", "sh", "-c", script])
            .arg(root)
            .arg(address.port().to_string());
        command.env("HOME", cluster.place("webkit")).env("WEBKIT_DISABLE_SANDBOX_THIS_IS_DANGEROUS", "1");
        command.env("GIO_USE_PROXY_RESOLVER", "dummy");
        let driver = Job::spawn(&cluster.place("logs"), command);
        eventually(|| TcpStream::connect(address).map_err(|_| driver.said()));
        let browser = Self::connect(driver, &address.port().to_string(), json!({}), PHONE, true);
        browser.call("/window/rect", json!({"width": PHONE, "height": 900})).unwrap();
        browser
    }

    fn chromium(cluster: &Cluster, width: u32, has_script: bool, root: Option<&Path>) -> Self {
        let mut command = Command::new("sh");
        let trust =
            "db=$HOME/.pki/nssdb && mkdir -p $db && certutil -d sql:$db -A -t C,, -n root -i \"$0\" &&";
        command
            .arg("-c")
            .arg(format!("{} exec chromedriver --port=0 >&2", root.map_or("", |_| trust)))
            .args(root);
        command.envs(root.map(|_| ("HOME", cluster.place("chromium"))));
        let driver = Job::spawn(&cluster.place("logs"), command);
        let said = eventually(|| {
            Some(driver.said()).filter(|said| said.contains("successfully on port")).ok_or(driver.said())
        });
        let options = json!({
            "args": ["--headless", "--no-sandbox", "--disable-dev-shm-usage", "--hide-scrollbars", "--no-proxy-server",
                format!("--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE {PUBLIC_IP}")],
            "prefs": {
                "profile.managed_default_content_settings.javascript": if has_script { 1 } else { 2 },
                "download.default_directory": cluster.place("downloads"),
            },
        });
        let wishes = json!({"acceptInsecureCerts": root.is_none(), "goog:chromeOptions": options, "timeouts": {"script": 100_000}});
        let browser =
            Self::connect(driver, between(&said, "successfully on port ", "."), wishes, width, has_script);
        browser.screen(width, 844, "light");
        browser
    }

    fn connect(driver: Job, port: &str, wishes: Value, width: u32, has_script: bool) -> Self {
        let session = Http::at(&format!("http://127.0.0.1:{port}/session"));
        let mut browser = Self { session, width, has_script, clicks: 0.into(), _driver: driver };
        let made = browser.call("", json!({"capabilities": {"alwaysMatch": wishes}})).unwrap();
        browser.session.base += &format!("/{}", made["sessionId"].as_str().unwrap());
        browser
    }

    fn call(&self, path: &str, body: Value) -> Result<Value, String> {
        let answer = self.session.send("POST", path, body.to_string().as_bytes());
        let value = serde_json::from_slice::<Value>(&answer.body).unwrap()["value"].take();
        if answer.status == 200 { Ok(value) } else { Err(value["message"].to_string()) }
    }

    pub fn devtools(&self, command: &str, parameters: Value) -> Value {
        eventually(|| self.call("/goog/cdp/execute", json!({"cmd": command, "params": parameters})))
    }

    pub fn screen(&self, width: u32, height: u64, scheme: &str) {
        self.devtools(
            "Emulation.setDeviceMetricsOverride",
            json!({"width": width, "height": height, "deviceScaleFactor": 1, "mobile": false}),
        );
        self.prefer("prefers-color-scheme", scheme);
    }

    pub fn prefer(&self, name: &str, value: &str) {
        self.devtools("Emulation.setEmulatedMedia", json!({"features": [{"name": name, "value": value}]}));
    }

    #[track_caller]
    pub fn run(&self, script: &str) -> Value {
        eventually(|| self.call("/execute/sync", json!({"script": script, "args": []})))
    }

    pub fn text(&self, selector: &str) -> String {
        self.run(&format!("return document.querySelector('{selector}').innerText"))
            .as_str()
            .unwrap()
            .to_owned()
    }

    pub fn go(&self, url: &str) -> &Self {
        self.call("/url", json!({"url": url})).unwrap();
        self
    }

    #[track_caller]
    pub fn see(&self, words: &str) -> &Self {
        eventually(|| {
            let text = self.text("body");
            // On a very busy machine a node starts later than the page of its setup expects.
            if text.contains("ERR_CONNECTION") {
                self.call("/refresh", json!({}))?;
            }
            if text.contains(words) { Ok(self) } else { Err(text) }
        })
    }

    #[track_caller]
    fn with(&self, selector: &str, words: &str, act: impl Fn(&str) -> Result<Value, String>) -> &Self {
        eventually(|| {
            let found = self.call("/execute/sync", json!({"script": FIND, "args": [selector, words]}))?;
            let id = found.as_object().and_then(|found| found.values().next()?.as_str());
            act(&format!("/element/{}", id.ok_or_else(|| format!("no '{words}' in {}", self.text("body")))?))
        });
        self
    }

    /// Follows a link or sends a form, and waits until the next page is there.
    #[track_caller]
    pub fn click(&self, words: &str) -> &Self {
        self.clicks.update(|count| count + 1);
        self.with("a, button", words, |element| {
            self.run("document.wasLeft = true");
            self.call(&format!("{element}/click"), json!({}))
        });
        let is_next = || self.run("return !document.wasLeft && document.readyState === 'complete'") == true;
        eventually(|| is_next().then_some(self).ok_or(format!("'{words}' leads nowhere")))
    }

    /// Unfolds, ticks or presses something that stays on the page.
    #[track_caller]
    pub fn tap(&self, words: &str) -> &Self {
        self.clicks.update(|count| count + 1);
        self.with("summary, label, button", words, |element| {
            self.call(&format!("{element}/click"), json!({}))
        })
    }

    #[track_caller]
    pub fn fill(&self, label: &str, text: impl AsRef<Path>) -> &Self {
        self.with("label", label, |element| {
            // A list to choose from cannot be cleared.
            drop(self.call(&format!("{element}/clear"), json!({})));
            self.call(&format!("{element}/value"), json!({"text": text.as_ref()}))
        })
    }

    pub fn press(&self, keys: &str) -> &Self {
        let strokes: Vec<_> = keys
            .chars()
            .flat_map(|key| ["keyDown", "keyUp"].map(|kind| json!({"type": kind, "value": key})))
            .collect();
        self.call("/actions", json!({"actions": [{"type": "key", "id": "keys", "actions": strokes}]}))
            .unwrap();
        self
    }

    /// Saves the screen as `NAME.png`.
    pub fn screenshot(&self, name: &str) {
        let picture = serde_json::from_slice::<Value>(&self.session.get("/screenshot").body).unwrap();
        let picture = BASE64.decode(picture["value"].as_str().unwrap().as_bytes()).unwrap();
        fs::write(format!("{}/{name}.png", setting("SAFELIGHT_SCREENSHOTS")), picture).unwrap();
    }

    /// Keeps screenshots, and checks the page as a dark phone and a light desktop show it: axe-core finds nothing, its pictures
    /// load, and nothing sticks out at the side, even with text of twice the size.
    #[track_caller]
    pub fn look(&self, name: &str) -> &Self {
        self.audit(name, &[(PHONE, "dark", ""), (DESKTOP, "light", "")])
    }

    /// The same, with both colour schemes at both widths.
    #[track_caller]
    pub fn look_in_every_theme(&self, name: &str) -> &Self {
        let screens = [
            (PHONE, "dark", ""),
            (PHONE, "light", "-light"),
            (DESKTOP, "dark", "-dark"),
            (DESKTOP, "light", ""),
        ];
        self.audit(name, &screens)
    }

    /// Opens the folds of the overview, and the advanced options of the set-up.
    pub fn unfold(&self) -> &Self {
        self.run("document.querySelectorAll('#top details:not(.technical), #advanced').forEach((one) => one.open = true)");
        self
    }

    /// Each screen is a width, a colour scheme and the end of the screenshot's name.
    #[track_caller]
    fn audit(&self, name: &str, screens: &[(u32, &str, &str)]) -> &Self {
        if !self.has_script {
            return self;
        }
        self.run(&format!(
            "if (!window.axe) {{ {} }}",
            fs::read_to_string(setting("SAFELIGHT_AXE")).unwrap()
        ));
        for &(width, scheme, suffix) in screens {
            self.screen(width, 700, scheme);
            self.screen(
                width,
                self.run("return document.body.scrollHeight").as_u64().unwrap().clamp(700, 2400),
                scheme,
            );
            let findings = self.run(&format!(
                "const SETTING_KEYS = {};\n{}",
                json!(setting_keys()),
                include_str!("audit.js")
            ));
            self.screenshot(&format!("{name}-{width}{suffix}"));
            assert_eq!(findings, json!([]), "{name} at {width} pixels");
        }
        let log = self.call("/se/log", json!({"type": "browser"})).unwrap().to_string();
        assert!(!log.contains("Content Security Policy") && !log.contains("Uncaught"), "{name}: {log}");
        self.screen(self.width, 844, "light");
        self
    }
}

fn setting(name: &str) -> String {
    env::var(name).expect("tests/web/run sets it")
}

impl Drop for Browser {
    fn drop(&mut self) {
        self.session.send("DELETE", "", &[]);
    }
}

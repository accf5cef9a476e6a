//! What pages call each setting, and how they explain it.

/// Key, label, and a sentence about it.
const LABELS: &[(&str, &str, &str)] = &[
    ("limit.up", "Upload speed limit", "Such as 2MB for 2 megabytes a second, or none."),
    (
        "limit.down",
        "Download speed limit",
        "Such as 5MB for 5 megabytes a second, or none. Restores are not limited.",
    ),
    (
        "limit.hours",
        "Hours for copying",
        "Such as 22:00-07:00, or none for all day. Restores and photos in danger do not wait.",
    ),
    ("limit.yield", "Leave room for calls", "Uploads slow down while something else uses the connection."),
    ("pause", "Pause copying", "Restores and photos in danger do not wait."),
    ("send.first", "Send this shoot first", "The name of a shoot to upload before all others, or none."),
    ("edits.gather", "Collect small edits for", "They are then uploaded together."),
    (
        "working.folder",
        "Working folder",
        "New photos are also put there for Lightroom. What you add or edit there is backed up.",
    ),
    (
        "keep.local",
        "Keep recent shoots on this computer",
        "Shoots taken within this time are fetched into the working folder.",
    ),
    (
        "quarantine",
        "Keep deleted photos for",
        "You can restore them from the trash for this long. Only time in which Safelight runs counts.",
    ),
    (
        "brake",
        "Ask before erasing more than",
        "A share of the library deleted within a day, such as 5%. With 0% it never asks.",
    ),
    ("notify.at-risk", "Alert when a shoot is at risk for", "Shorter problems do not send an alert."),
    ("notify.silent", "Alert when a place or drive is offline for", "Shorter outages do not send an alert."),
    ("notify.repeat", "Repeat an alert after", "Further reminders come less and less often."),
    ("grace.node", "Wait for an offline computer", "After that, its backup is rebuilt elsewhere."),
    ("grace.site", "Wait for an offline place", "This applies when all computers at a place are offline."),
    ("scrub.period", "Check this computer's drives every", "Everything on them is read and checked."),
    ("audit.period", "Check your other places every", "They must prove that they still have your photos."),
    (
        "drill.period",
        "Test a restore every",
        "Safelight restores a sample of files without each place in turn.",
    ),
    (
        "phrase.period",
        "Ask for the recovery words every",
        "Safelight asks for three of your 24 words, to check that you still have them.",
    ),
    ("volume.age", "Suggest replacing a drive after", "Old drives fail more often."),
    (
        "limit.inbox",
        "Room for photos added at a friend's",
        "The limit on each drive until you accept them: a size such as 300GB, quarter, or none.",
    ),
    (
        "keyring",
        "Lock this computer's key in the keyring",
        "Safelight then starts only while you are logged in.",
    ),
    (
        "announce",
        "Public address of this computer",
        "A name or forwarded port, such as studio.example.org:3210, or none. Separate several with commas.",
    ),
    (
        "web.listen",
        "Address for phones and other computers",
        "The address at which they open these pages, such as 0.0.0.0:3212, or none.",
    ),
    (
        "web.name",
        "Domain name",
        "The name that browsers use for this computer, such as photos.example.org, or none.",
    ),
    (
        "web.proxy",
        "Reverse proxy in front of this computer",
        "Its HTTPS name, such as photos.example.org, or none. If it runs on another computer, add its address: photos.example.org,from=192.168.1.5.",
    ),
    ("web.acme", "Get certificates automatically", "Switching this on accepts the terms of Let's Encrypt."),
    ("web.acme.trust", "Certificate of your own ACME server", "The path of a PEM file, or none."),
    (
        "web.certificate",
        "Your own certificate",
        "The path of a PEM file with the domain's certificate and its chain, or none.",
    ),
    ("web.key", "Key of your own certificate", "The path of the key file, if it is separate, or none."),
    ("web.gateway", "This studio's gateway", "The computer through which clients anywhere open your links."),
    (
        "gateway.listen",
        "Where this gateway listens",
        "The address on which it accepts clients, such as 0.0.0.0:443, or none.",
    ),
    (
        "gateway.address",
        "Public address of this gateway",
        "Only needed if clients find it under another address or port.",
    ),
    (
        "gateway.room",
        "Space for deliveries stored here",
        "How much studios may store on this gateway for their clients, such as 20GB, or off.",
    ),
];

fn find(key: &str) -> Option<&'static (&'static str, &'static str, &'static str)> {
    LABELS.iter().find(|(known, ..)| *known == key)
}

pub fn label(key: &str) -> Option<&'static str> {
    find(key).map(|(_, label, _)| *label)
}

pub fn hint(key: &str) -> Option<&'static str> {
    find(key).map(|(.., hint)| *hint)
}

/// Sorts settings by subject.
pub fn position(key: &str) -> Option<usize> {
    LABELS.iter().position(|(known, ..)| *known == key)
}

#[cfg(test)]
mod tests {
    #[test]
    fn every_setting_has_a_label() {
        for setting in safelight_engine::settings::list::SETTINGS {
            assert!(super::label(setting.key).is_some(), "{}", setting.key);
        }
    }
}

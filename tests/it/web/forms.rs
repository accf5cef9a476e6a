//! A form's error stands beside its field, and what was typed is still there.

use super::access::{between, signed_in};
use crate::support::Cluster;
use crate::support::http::Http;

/// Sends a form as a browser on `page` does; returns the address and the text of the page that follows.
#[track_caller]
pub fn send(http: &Http, page: &str, action: &str, fields: &[(&str, &str)]) -> (String, String) {
    let csrf = between(&http.get("/places").text(), "name=\"csrf\" content=\"", "\"").to_owned();
    // The token is in the form, not in a header.
    let browser = http.with("x-csrf-token", "").with("referer", &format!("{}{page}", http.base));
    let (mut url, mut answer) =
        (action.to_owned(), browser.post(action, &[&[("csrf", &*csrf)], fields].concat()));
    while answer.status == 303 {
        url = answer.header("location").to_owned();
        if url.starts_with("/jobs/") {
            http.get(&format!("/api/v1{url}/events"));
        }
        answer = browser.get(&url);
    }
    (url, answer.text())
}

/// The tag of the one field that is marked as wrong.
#[track_caller]
fn marked(page: &str) -> &str {
    let marked: Vec<_> = page.split('<').filter(|tag| tag.contains("aria-invalid")).collect();
    assert!(marked.len() == 1 && marked[0].contains("aria-describedby=\"form-error\" autofocus"), "{page}");
    marked[0]
}

#[test]
fn a_wrong_value_leads_back_to_its_field_and_secrets_are_not_kept() {
    let cluster = Cluster::easily_safe();
    let (owner, assistant) = (signed_in(&cluster, "owner"), signed_in(&cluster, "assistant"));
    let filled = ("has_fields", "yes");

    let fields = [filled, ("subject", "all"), ("key", "limit.down"), ("value", "\"><b>fast")];
    let (url, page) = send(&owner, "/settings/all?done=0", "/settings", &fields);
    assert!(url.starts_with("/settings/all?retry=") && !page.contains("<b>fast"), "{url}");
    assert!(marked(&page).contains("value=\"&quot;&gt;&lt;b&gt;fast\""));
    assert!(between(&page, "value=\"limit.down\"", "</form>").contains("id=\"form-error\""));

    let mail =
        [("kind", "mail"), ("to", "anna"), ("from", "b@example.com"), ("server", "127.0.0.1"), ("user", "b")];
    for (port, field) in [("many", "port"), ("465", "to")] {
        let fields = [&mail[..], &[filled, ("port", port), ("secret", "hunter2")]].concat();
        let (url, page) = send(&owner, "/settings/alerts", "/settings/alerts", &fields);
        assert!(marked(&page).contains(&format!("name=\"{field}\"")), "{page}");
        assert!(
            page.contains("<details id=\"mail\" open") && page.contains("value=\"b@example.com\""),
            "{page}"
        );
        assert_eq!(page.contains("Write a whole number"), field == "port", "{page}");
        assert!(!page.contains("hunter2") && !url.contains("hunter2"));
    }

    let url = "http://127.0.0.1:9/";
    for (field, typed) in [
        ("certificate", [("kind", "webhook"), ("address", url), ("certificate", "junk")]),
        ("secret", [("kind", "webhook"), ("address", url), ("secret", "")]),
        ("secret", [("kind", "ntfy"), ("server", url), ("secret", "two words")]),
        ("minutes", [("kind", "ping"), ("secret", url), ("minutes", "0")]),
    ] {
        let (_, page) =
            send(&owner, "/settings/alerts", "/settings/alerts", &[&typed[..], &[filled]].concat());
        assert!(marked(&page).contains(&format!("name=\"{field}\"")), "{page}");
    }

    let fields = [filled, ("name", "Ada"), ("role", "owner"), ("password", "heron")];
    let (url, page) = send(&owner, "/settings/access", "/settings/access", &fields);
    assert!(
        marked(&page).contains("type=\"password\"") && page.contains("value=\"owner\" selected"),
        "{page}"
    );
    let elsewhere = url.replace("/settings/access", "/places");
    assert_eq!(
        [&owner, &assistant].map(|who| who.get(&elsewhere).text().contains("form-error")),
        [true, false]
    );

    let (url, _) = send(&owner, "//a.example/", "/settings", &[filled, ("key", "limit.up")]);
    assert_eq!(url, "/settings", "nobody is led to another site");
}

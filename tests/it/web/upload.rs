//! Uploads by tus and by the plain form.

use data_encoding::BASE64;

use super::phones::{begin, cut, power_cut, staged, status_of, studio, taken_in};
use crate::support::http::{Answer, Http};
use crate::support::photos::noise;

const FORM: &str = "multipart/form-data; boundary=BOUNDARY";

pub fn tus(http: &Http) -> Http {
    http.with("tus-resumable", "1.0.0").with("content-type", "application/offset+octet-stream")
}

pub fn create(http: &Http, name: &str, bytes: u64) -> Answer {
    let about = format!("filename {},shoot {}", BASE64.encode(name.as_bytes()), BASE64.encode(b"Phone"));
    tus(http).with("upload-metadata", &about).with("upload-length", &bytes.to_string()).send(
        "POST",
        "/api/v1/uploads",
        b"",
    )
}

fn patch(http: &Http, url: &str, offset: usize, bytes: &[u8]) -> u16 {
    tus(http).with("upload-offset", &offset.to_string()).send("PATCH", url, bytes).status
}

fn offset(http: &Http, url: &str) -> usize {
    tus(http).send("HEAD", url, b"").header("upload-offset").parse().expect("a number")
}

fn form(files: &[(&str, &[u8])]) -> Vec<u8> {
    let part = |name: &str, bytes: &[u8]| {
        [
            format!("--BOUNDARY\r\nContent-Disposition: form-data; name={name}\r\n\r\n").as_bytes(),
            bytes,
            b"\r\n",
        ]
        .concat()
    };
    let files =
        files.iter().flat_map(|(name, bytes)| part(&format!("\"files\"; filename=\"{name}\""), bytes));
    [part("\"shoot\"", b"Phone"), files.collect(), b"--BOUNDARY--\r\n".to_vec()].concat()
}

#[test]
fn an_upload_goes_on_after_a_cut_a_dead_connection_and_a_power_cut() {
    let (mut cluster, http) = studio();
    let film = noise(1, 1, 3_000_000);
    let created = create(&http, "film.mov", 3_000_000);
    assert!(
        created.status == 201 && created.header("upload-expires").ends_with(" GMT"),
        "{}",
        created.text()
    );
    let url = created.header("location");
    let a_part = |from: usize| {
        let (offset, length) =
            (format!("Upload-Offset: {from}"), format!("Content-Length: {}", film.len() - from));
        let headers =
            ["Tus-Resumable: 1.0.0", "Content-Type: application/offset+octet-stream", &offset, &length];
        let stream = begin(&cluster, &format!("PATCH {url}"), &headers, &film[from..from + 900_000]);
        cluster.until("studio", "some of it is written", |_| staged(&cluster)[0] > from as u64);
        stream
    };
    cut(a_part(0));
    cluster.until("studio", "what came is kept", |_| offset(&http, url) > 0);

    let before = offset(&http, url);
    let _dead = a_part(before);
    assert_eq!(patch(&http, url, before, b""), 409, "the dead request gave way, and its bytes count");
    let durable = offset(&http, url);
    assert!(durable > before);

    let _under_way = a_part(durable);
    let http = power_cut(&mut cluster);
    let durable =
        Some(offset(&http, url)).filter(|now| *now >= durable).expect("nothing acknowledged is lost");
    assert_eq!(taken_in(&cluster), [""; 0]);
    assert_eq!(patch(&http, url, durable, &film[durable..]), 204);
    let http = power_cut(&mut cluster);
    assert_eq!(taken_in(&cluster), ["film.mov"]);
    assert!(http.get("/dav/library/Phone/film.mov").body == film);
    assert_eq!(staged(&cluster), [0; 0]);
}

#[test]
fn bad_uploads_are_refused_and_hostile_names_are_only_names() {
    let (cluster, http) = studio();
    assert_eq!(
        http.send("OPTIONS", "/api/v1/uploads", b"").header("tus-extension"),
        "creation,termination,expiration"
    );
    assert_eq!(http.send("POST", "/api/v1/uploads", b"").status, 412);
    assert_eq!(tus(&http).send("POST", "/api/v1/uploads", b"").status, 400);
    assert_eq!(create(&http, "huge.mov", u64::MAX).status, 413);
    assert_eq!(create(&http, &"x".repeat(2000), 1).status, 400);
    assert_eq!(patch(&http, "/api/v1/uploads/..%2Fnode.redb", 0, b""), 404);

    let created = create(&http, "given-up.jpg", 4);
    let url = created.header("location");
    assert_eq!(
        [patch(&http, url, 0, b"12345"), patch(&http, url, 1, b""), patch(&http, url, 0, b"12")],
        [413, 409, 204]
    );
    assert_eq!(tus(&http).with("content-type", "text/plain").send("PATCH", url, b"").status, 415);
    assert_eq!(tus(&http).with("x-http-method-override", "DELETE").get(url).status, 405);
    assert_eq!(tus(&http).send("DELETE", url, b"").status, 204);
    assert_eq!((patch(&http, url, 2, b""), staged(&cluster)), (404, vec![]));

    let urls = ["../../up.jpg", "/etc/up.jpg", "..", "<b>\0\r\n.jpg"].map(|name| {
        let url = create(&http, name, name.len() as u64).header("location").to_owned();
        assert_eq!(
            [patch(&http, &url, 0, &name.as_bytes()[..1]), patch(&http, &url, 1, &name.as_bytes()[1..])],
            [204; 2]
        );
        assert_eq!(tus(&http).send("DELETE", &url, b"").status, 204, "too late to lose it");
        url
    });
    assert_eq!(taken_in(&cluster), ["(up)", "<b>_\r\n.jpg", "up (2).jpg", "up.jpg"]);
    assert_eq!(offset(&http, &urls[2]), 2, "who missed the last answer need not send it again");
    assert!(http.get("/api/v1/uploads").text().contains("\"trouble\":null"));
}

#[test]
fn the_plain_form_keeps_whole_files_alone() {
    let (cluster, http) = studio();
    let large = noise(1, 1, 5_000_000);
    let page = http.with("content-type", FORM).send(
        "POST",
        "/upload",
        &form(&[("a.NEF", &large), ("../b.jpg", b"b")]),
    );
    assert!(page.text().contains("2 files <em>received") && !page.text().contains("safe"), "{}", page.text());
    assert_eq!(http.with("content-type", FORM).send("POST", "/upload", &form(&[("", b"")])).status, 400);

    let broken = form(&[("c.jpg", b"c"), ("cut.NEF", &large)]);
    let page = http.with("content-type", FORM).send("POST", "/upload", &broken[..1_000_000]);
    assert!(page.status == 408 && page.text().contains("1 file arrived before"), "{}", page.text());
    let headers = [&format!("Content-Type: {FORM}"), "Content-Length: 9000000000"];
    assert_eq!(status_of(begin(&cluster, "POST /upload", &headers, &[b'x'; (64 << 10) + 1])), "400");

    assert_eq!(taken_in(&cluster), ["a.NEF", "b.jpg", "c.jpg"]);
    assert!(http.get("/dav/library/Phone/a.NEF").body == large);
    cluster.until("studio", "nothing is left", |_| staged(&cluster).is_empty());
}

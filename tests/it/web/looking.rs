//! Searching, choosing and looking, as a browser without a script does it.

use serde_json::{Value, json};

use super::access::between;
use super::client::{Client, listed};
use crate::support::http::Http;
use crate::support::{Cluster, camera, eventually, photos};
use crate::words;

/// Photo N has N stars and was taken on N June, at a quarter past. The fifth exists only as RAW.
fn wedding() -> (Cluster, Http, String) {
    let cluster = Cluster::easily_safe();
    let card = cluster.place("card");
    for (n, stem) in (1..).zip(["A", "B", "C", "D", "E"]) {
        camera::shoot(&card, stem, "Nikon Z 9", &format!("2024:06:0{n} 14:15:03"));
        let keywords: &[&str] = if n == 2 { &["Gr&#xFC;n &amp; &lt;marquee>", "first dance"] } else { &[] };
        photos::write(
            &card,
            &format!("DCIM/{stem}.xmp"),
            &camera::xmp(n, if n == 3 { "Red" } else { "" }, keywords),
        );
    }
    std::fs::remove_file(card.join("DCIM/E.JPG")).unwrap();
    cluster.ingest("studio", &card, "Wedding");
    let id = cluster.ask("studio", &words!["shoots"]).done()["shoots"][0]["id"].clone();
    let http = Http::of(&cluster, "studio");
    (cluster, http, format!("/shoots/{}", id.as_str().unwrap()))
}

/// The first letters of the photos that a page has pictures of.
fn pictured(page: &str) -> String {
    page.split("thumbnail?file=DCIM%2F").skip(1).map(|rest| &rest[..1]).collect()
}

fn found(cluster: &Cluster, args: &[&str]) -> Vec<Value> {
    let words: Vec<_> = ["find", "--kind", "raw"].iter().chain(args).map(Into::into).collect();
    cluster.ask("studio", &words).done()["files"].as_array().unwrap().clone()
}

#[test]
fn marks_and_written_dates_are_searched_and_the_latest_sidecar_counts() {
    let (cluster, http, shoot) = wedding();
    for (query, photos) in [
        ("stars=4", "DE"),
        ("q=red", "C"),
        ("q=gruen+dance", "B"),
        ("q=3+June+2024", "C"),
        ("q=Jun+4,+2024", "D"),
        ("q=2024-06-05", "E"),
        ("q=june+2024&stars=5", "E"),
        ("q=15+June+2024", ""),
    ] {
        assert_eq!(pictured(&http.get(&format!("{shoot}?{query}")).text()), photos, "{query}");
        eventually(|| {
            Some(pictured(&http.get(&format!("/shoots?{query}")).text()))
                .filter(|all| all != photos)
                .map_or(Ok(()), Err)
        });
    }
    let page = http.get(&format!("{shoot}/photo?file=DCIM/B.NEF")).text();
    assert!(page.contains("2 stars") && page.contains("Grün &amp; &lt;marquee&gt;, first dance"), "{page}");
    assert_eq!(found(&cluster, &["dance"])[0]["keywords"], json!(["Grün & <marquee>", "first dance"]));
    assert_eq!(found(&cluster, &["3 June 2024"])[0]["label"], "Red");

    photos::write(&cluster.place("card"), "DCIM/A.xmp", &camera::xmp(5, "", &["later"]));
    photos::write(&cluster.place("card"), "DCIM/E.xmp", &camera::xmp(0, "", &["later"]));
    cluster.ingest("studio", &cluster.place("card"), "Wedding");
    assert_eq!(pictured(&http.get(&format!("{shoot}?stars=4")).text()), "AD");
    let best = found(&cluster, &["--stars", "5"]);
    assert_eq!((best.len(), &best[0]["path"]), (1, &json!("DCIM/A.NEF")));
}

#[test]
fn a_choice_survives_a_search_and_the_client_gets_every_photo_of_it() {
    let (cluster, http, shoot) = wedding();
    let choose =
        |fields: &[(&str, &str)]| http.post(&format!("{shoot}/choose"), fields).header("location").to_owned();
    let address = choose(&[("photo", "DCIM%2FA.NEF"), ("stars", "5"), ("select", "all")]);
    let page = http.get(&address).text();
    assert!(page.contains(">2</span> chosen") && page.contains("1 not shown here"), "{page}");
    assert!(page.contains("type=\"hidden\" name=\"photo\" value=\"DCIM%2FA.NEF\""), "{page}");

    let form = http.get(&format!("{shoot}/send?stars=4&results=yes")).text();
    assert!(form.contains("2 photos of") && form.contains("1 photo exists only as RAW"), "{form}");
    assert_eq!(between(&form, "name=\"cover\" value=\"", "\""), "DCIM%2FE.NEF");
    assert_eq!(http.get(&format!("{shoot}/send?q=nothing&results=yes")).status, 400);
    let fields = [("photo", "DCIM%2FD.NEF"), ("photo", "DCIM%2FE.NEF"), ("finished", "yes"), ("days", "7")];
    http.post(&format!("{shoot}/do/send"), &fields);
    eventually(|| {
        Some(listed(&cluster)).filter(|link| link["files"] != 2).map_or(Ok(()), |link| Err(link.to_string()))
    });

    // The same bitmap would now mean other photos.
    cluster.ask("studio", &words!["delete", "Wedding", "DCIM/B.NEF", "DCIM/B.JPG", "DCIM/B.xmp"]).done();
    let page = http.get(&address).text();
    assert!(page.contains(">0</span> chosen") && page.contains("choose again"), "{page}");
}

#[test]
fn a_client_gets_no_master_and_only_what_the_form_named() {
    let (cluster, http, shoot) = wedding();
    let add = |names: &[&str]| {
        names.iter().for_each(|name| photos::write(&cluster.place("card"), name, name.as_bytes()));
        cluster.ingest("studio", &cluster.place("card"), "Wedding");
    };
    let submit = |form: &str| {
        let named = between(form, "name=\"named\" value=\"", "\"");
        http.post(&format!("{shoot}/do/send"), &[("named", named), ("finished", "yes"), ("days", "7")]).status
    };
    let outdated = http.get(&format!("{shoot}/send")).text();
    add(&["DCIM/A.psd", "DCIM/A.tif", "DCIM/E.PSB", "Masters/B-Edit.psd", "Print.tif"]);
    assert_eq!(submit(&outdated), 400);
    // A mistake in the form does not widen the choice.
    let mistaken = [("photo", "DCIM%2FA.JPG"), ("days", "many")];
    let owner = super::access::signed_in(&cluster, "owner");
    let (_, ticked) =
        super::forms::send(&owner, &format!("{shoot}/send"), &format!("{shoot}/do/send"), &mistaken);
    assert_eq!(between(&ticked, "Your client gets ", "</p>"), "1 JPG file (A.JPG).");

    let form = http.get(&format!("{shoot}/send")).text();
    let named = "4 JPG files (A.JPG, B.JPG, C.JPG, D.JPG), 1 NEF file (E.NEF), 1 TIF file (Print.tif).";
    assert_eq!(between(&form, "Your client gets ", "</p>"), named);
    assert_eq!(submit(&form), 303);
    let link = eventually(|| Some(listed(&cluster)).filter(Value::is_object).ok_or("no link".into()));
    assert_eq!(link["files"], 6);
    let zip = Client::open(&cluster, &link).get("/zip").text();
    assert!(
        zip.contains("Print.tif") && [".psd", ".PSB", "A.tif"].iter().all(|master| !zip.contains(master))
    );
}

#[test]
fn the_trash_shows_pictures_of_deleted_photos_and_shoots() {
    let (cluster, http, _) = wedding();
    let check = |photos: &str| {
        let page = http.get("/trash").text();
        assert_eq!(pictured(&page), photos, "{page}");
        let picture = http.get(&format!("/trash/{}", between(&page, "src=\"/trash/", "\"")));
        assert_eq!((picture.status, picture.header("content-type")), (200, "image/jpeg"));
    };
    cluster.ask("studio", &words!["delete", "Wedding", "DCIM/E.NEF", "DCIM/E.xmp"]).done();
    check("EE");
    cluster.ask("studio", &words!["delete", "Wedding"]).done();
    check("ABCDE");
}

#[test]
fn the_large_view_is_screen_sized_and_only_films_are_served_inline() {
    let (cluster, http, shoot) = wedding();
    let mut encoder = mozjpeg::Compress::new(mozjpeg::ColorSpace::JCS_GRAYSCALE);
    encoder.set_fastest_defaults();
    encoder.set_size(3072, 600);
    let mut encoder = encoder.start_compress(Vec::new()).unwrap();
    encoder.write_scanlines(&photos::noise(1, 1, 3072 * 600)).unwrap();
    photos::write(&cluster.place("more"), "wide.jpg", &encoder.finish().unwrap());
    photos::write(&cluster.place("more"), "clip.MOV", b"<html>0123456789");
    cluster.ingest("studio", &cluster.place("more"), "Wedding");
    for (file, size) in [("wide.jpg", (2048, 400)), ("DCIM/E.NEF", (640, 480))] {
        let jpeg = http.get(&format!("{shoot}/preview?file={file}")).body;
        assert_eq!(mozjpeg::Decompress::new_mem(&jpeg).unwrap().size(), size);
    }
    assert!(http.get(&format!("{shoot}/photo?file=clip.MOV")).text().contains("<video"));
    let part = http.with("range", "bytes=6-8").get(&format!("{shoot}/film?file=clip.MOV"));
    assert_eq!((part.status, part.text().as_str()), (206, "012"));
    assert_eq!((part.header("content-type"), part.header("content-disposition")), ("video/mp4", ""));
    assert_eq!(http.get(&format!("{shoot}/film?file=DCIM/A.xmp")).status, 404);
}

#[test]
fn a_sidecar_whose_entry_has_no_marks_is_read_in_the_background() {
    let (cluster, http, shoot) = wedding();
    // Earlier versions recorded no marks. Neither does this one for a sidecar that it did not recognise by its start.
    let sidecar = [&b"<?xml version='1.0'?>"[..], &[b' '; 600], &camera::xmp(5, "", &[])].concat();
    photos::write(&cluster.place("card"), "DCIM/A.xmp", &sidecar);
    cluster.ingest("studio", &cluster.place("card"), "Wedding");
    eventually(|| {
        Some(pictured(&http.get(&format!("{shoot}?stars=5")).text()))
            .filter(|all| all != "AE")
            .map_or(Ok(()), Err)
    });
    assert_eq!(found(&cluster, &["--stars", "5"]).len(), 2);
}

"""What phones, clients and other programs ask over HTTP, and the set-up that a released library keeps for them.

All of this holds for the release itself: give `run` the released program to see that.
"""

import base64
import hashlib
import io
import json
import re
import zipfile
from urllib.parse import unquote, urlencode, urlsplit
from xml.etree import ElementTree

from asks import missing, shape
from nodes import came_back, has_all, http, must

# Names of metrics without `safelight_`, by their labels.
METRICS = {
    "": "all_safe files bytes transfer_left_bytes warnings yearly_loss_chance home_free_bytes",
    "version": "info",
    "verdict": "shoots",
    "node site id": "node_online",
    "drive node site media": "drive_ok drive_capacity_bytes drive_used_bytes drive_age_days "
                             "drive_checked_timestamp_seconds",
    "without": "drill_passed drill_age_seconds",
}

JOB = {"progress": None, "seconds_left": None, "notices": [], "done": None, "error": None}
FORM = {"Content-Type": "application/x-www-form-urlencoded"}
LOCK = b'<lockinfo xmlns="DAV:"><lockscope><exclusive/></lockscope><locktype><write/></locktype></lockinfo>'
DATE = b"""<propertyupdate xmlns="DAV:" xmlns:Z="urn:schemas-microsoft-com:"><set><prop>
<Z:Win32LastModifiedTime>Sun, 21 Nov 2021 14:30:05 GMT</Z:Win32LastModifiedTime></prop></set></propertyupdate>"""


def check(studio, kept):
    """Checks the running studio of a library that has a `setup.json`. What is uploaded is added to `kept.expected`."""
    setup = json.loads((kept.folder / "setup.json").read_text())
    name, password = setup["people"]["people"][0]["name"], (kept.folder / "password.txt").read_text().strip()
    landing = setup["landing"]["landings"][0]
    person = client(studio, {"Authorization": f"Basic {encoded(f'{name}:{password}')}"})
    settings(studio, setup)
    sign_in(studio, name, password)
    link(studio, setup["send"], kept.shoots[setup["send"]["shoot"]])
    metrics(studio)
    jobs(studio, person)
    library(person, kept)
    sent = drop(person, landing["folder"]) | tus(person, landing["shoot"])

    def has_arrived():
        files = studio.ask("files", landing["shoot"], exits=(0, 1)).get("files", [])
        return {file["path"] for file in files} == set(sent)
    studio.until("what was uploaded is in the library", has_arrived)
    studio.until_safe([landing["shoot"]], len(kept.status["nodes"]))
    kept.expected |= {f"{landing['shoot']}/{path}": sha256(content) for path, content in sent.items()}
    back = kept.folder / "back" / "uploaded"
    came_back(studio.ask("restore", "--all", "--to", back), back, kept.expected, "restore of uploads")


def client(node, always):
    """Sends requests with these headers. Each names the status and the headers that its answer must have."""
    def ask(status, method, path, body=b"", headers=None, answers=None):
        reply, content = http(node.home, method, path, body, always | (headers or {}))
        must(reply.status == status, f"{method} {path} answers {reply.status}, not {status}: {content[:300]}")
        for header, part in (answers or {}).items():
            found = reply.headers[header]
            has_it = found is not None and set(re.findall(r"[^,; ]+", part)) <= set(re.split("[,; ]", found))
            must(has_it, f"{method} {path}: {header} is {found!r}, which lacks {part!r}")
        return reply.headers, content
    return ask


def encoded(text):
    return base64.b64encode(text.encode()).decode()


def sha256(content):
    return hashlib.sha256(content).hexdigest()


def with_cookie(node, headers):
    return client(node, {"Cookie": headers["Set-Cookie"].split(";")[0]})


def settings(studio, setup):
    for command in ("people", "landing", "naming"):
        found = studio.ask(command)
        must(has_all(found, setup[command]), f"`{command}` says {found}, not {setup[command]}")

    def links(document):
        # The port is another one now, and the caveat is a sentence.
        return [one | {"url": urlsplit(one["url"])[2:], "caveat": None} for one in document["links"]]
    found = links(studio.ask("links"))
    must(has_all(found, links(setup["links"])), f"the links are other ones: {found}")
    values = {setting["key"]: setting["value"] for setting in studio.ask("config")["settings"]}
    for setting in setup["config"]["settings"]:
        key = setting["key"]
        must(key in values and (setting["default"] or values[key] == setting["value"]), f"{key} is {values.get(key)}")


def sign_in(studio, name, password):
    stranger = client(studio, {})
    stranger(401, "PROPFIND", "/dav/", answers={"WWW-Authenticate": "Basic"})
    form = urlencode({"name": name, "password": password})
    headers, _ = stranger(303, "POST", "/sign-in", form, FORM, {"Set-Cookie": ""})
    with_cookie(studio, headers)(200, "GET", "/shoots")


def link(studio, sent, shoot):
    stranger, door = client(studio, {}), urlsplit(sent["url"]).path
    stranger(200, "GET", door)
    headers, _ = stranger(303, "POST", door, urlencode({"link": sent["url"]}), FORM, {"Set-Cookie": ""})
    guest = with_cookie(studio, headers)
    guest(303, "GET", f"{door}/in")
    shown = re.findall(rf"{door}/small/([\w-]+)", guest(200, "GET", door)[1].decode())
    must(shown, "the gallery shows no photo")
    for route, kind in {"view": "text/html", "small": "image/jpeg", "large": "image/jpeg"}.items():
        guest(200, "GET", f"{door}/{route}/{shown[0]}", answers={"Content-Type": kind})
    must(sha256(guest(200, "GET", f"{door}/file/{shown[0]}")[1]) in shoot.values(), "a link gives another file")
    _, whole = guest(200, "GET", f"{door}/zip", answers={"Content-Type": "application/zip"})
    with zipfile.ZipFile(io.BytesIO(whole)) as archive:
        found = sorted(sha256(archive.read(name)) for name in archive.namelist())
    latest = sorted(content for path, content in shoot.items() if "(earlier " not in path)
    must(found == latest, "the ZIP has other files than the shoot")
    must(guest(206, "GET", f"{door}/zip", headers={"Range": "bytes=100-"})[1] == whole[100:], "the ZIP resumes wrongly")


def metrics(studio):
    studio.ask("verify")
    studio.ask("drill", "--without", "friend", "--sample", "1")
    prometheus = client(studio, {"Authorization": f"Bearer {(studio.home / 'api.token').read_text().strip()}"})
    page = prometheus(200, "GET", "/metrics", answers={"Content-Type": "text/plain"})[1].decode()
    series = re.findall(r"^safelight_(\w+)(.*) \S+$", page, re.MULTILINE)
    found = {name: set(re.findall(r'(\w+)="', labels)) for name, labels in series}
    gone = [name for labels, names in METRICS.items() for name in names.split()
            if name not in found or not found[name] >= set(labels.split())]
    must(not gone, f"metrics or their labels are gone: {gone}")


def jobs(studio, person):
    must("/api/v1/jobs" in json.loads(person(200, "GET", "/api/v1/openapi.json")[1])["paths"], "jobs are not described")
    ends = [({"command": "shoots"}, {"done": {"exit": 0, "document": {"shoots": [{"name": "text"}]}}}),
            ({"command": "files", "shoot": "Nothing"}, {"error": {"code": "text", "message": "text"}})]
    for command, end in ends:
        headers, begun = person(201, "POST", "/api/v1/jobs", json.dumps(command), answers={"Location": ""})
        job = headers["Location"]
        # The stream ends when the job does.
        _, events = person(200, "GET", f"{job}/events", answers={"Content-Type": "text/event-stream"})
        last = events.rpartition(b"data:")[2]
        for wanted, said in ((JOB, begun), (JOB | end, last), (JOB | end, person(200, "GET", job)[1])):
            lacks = missing(wanted, shape(json.loads(said)))
            must(not lacks, f"the job {command}: {lacks}")
        person(202, "DELETE", job)
    client(studio, {})(401, "POST", "/api/v1/jobs", '{"command": "shoots"}')


def listed(person, folder):
    """The addresses of all files below a WebDAV folder."""
    for entry in ElementTree.fromstring(person(207, "PROPFIND", folder, headers={"Depth": "1"})[1]):
        address = entry.findtext("{DAV:}href")
        if entry.find(".//{DAV:}collection") is None:
            for fact in ("getcontentlength", "getlastmodified"):
                must(entry.findtext(f".//{{DAV:}}{fact}"), f"{address} has no {fact}")
            yield address
        elif address.rstrip("/") != folder.rstrip("/"):
            yield from listed(person, address)


def library(person, kept):
    top = "/dav/library/"
    person(200, "OPTIONS", top, answers={"DAV": "1", "Allow": "GET, HEAD, PROPFIND"})
    files = {address: person(200, "GET", address)[1] for address in listed(person, top)}
    found = {unquote(address).removeprefix(top): sha256(content) for address, content in files.items()}
    must(found == kept.expected, f"WebDAV shows other files: {sorted(found.items() ^ kept.expected.items())}")
    address, content = min(files.items())
    person(200, "HEAD", address, answers={"Content-Length": str(len(content))})
    must(person(206, "GET", address, headers={"Range": "bytes=2-5"})[1] == content[2:6], "WebDAV gives another range")
    person(403, "DELETE", address)


def drop(person, landing):
    """Sends a file as sync apps do; gives its content by its name in the shoot."""
    folder, content = f"/dav/drop/{landing}/Camera", b"sent by a sync app"
    file = f"{folder}/synced.jpg"
    person(200, "OPTIONS", folder, answers={"DAV": "1, 2", "Allow": "PUT, MKCOL, MOVE, DELETE, LOCK"})
    person(201, "MKCOL", folder)
    person(201, "PUT", f"{file}.part", content)
    person(201, "MOVE", f"{file}.part", headers={"Destination": file})
    headers, _ = person(200, "LOCK", file, LOCK, answers={"Lock-Token": ""})
    person(204, "UNLOCK", file, headers={"Lock-Token": headers["Lock-Token"]})
    person(207, "PROPPATCH", file, DATE)
    must(list(listed(person, folder)) == [file], "the landing folder does not list what it got")
    # That changes the list alone.
    person(204, "DELETE", file)
    return {"Camera/synced.jpg": content}


def tus(person, shoot):
    """Sends a file in two pieces and gives another up; gives the first one's content by its name."""
    uploads, version = "/api/v1/uploads", {"Tus-Resumable": "1.0.0"}
    person(204, "OPTIONS", uploads,
           answers={"Tus-Version": "1.0.0", "Tus-Extension": "creation,termination,expiration", "Tus-Max-Size": ""})
    person(412, "POST", uploads)

    def create(name):
        about = {"Upload-Length": "10", "Upload-Metadata": f"filename {encoded(name)},shoot {encoded(shoot)}"}
        return person(201, "POST", uploads, b"", version | about, {"Location": "", "Upload-Expires": ""})[0]["Location"]

    def at(offset):
        return version | {"Content-Type": "application/offset+octet-stream", "Upload-Offset": str(offset)}
    upload, given_up = create("uploaded.jpg"), create("given up.jpg")
    person(204, "PATCH", upload, b"two ", at(0), {"Upload-Offset": "4"})
    person(409, "PATCH", upload, b"two ", at(0))
    person(200, "HEAD", upload, b"", version, version | {"Upload-Offset": "4", "Upload-Length": "10"})
    person(204, "PATCH", upload, b"pieces", at(4), {"Upload-Offset": "10"})
    person(204, "DELETE", given_up, b"", version)
    person(404, "HEAD", given_up, b"", version)
    lacks = missing({"waiting_files": "number", "trouble": None}, shape(json.loads(person(200, "GET", uploads)[1])))
    must(not lacks, f"GET {uploads}: {lacks}")
    return {"uploaded.jpg": b"two pieces"}

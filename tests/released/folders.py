"""The folders of a released library come back as they were: on its laptop, from its drives, and from its bucket."""

import json
import shutil
import subprocess
from contextlib import contextmanager, suppress
from pathlib import Path

import s3
from nodes import ENVIRONMENT, Nodes, files_in, must, run
from opens import alone

# The laptop knows its folders and its bucket by these.
FOLDER = Path("/tmp/safelight-released-folders")
PORT = 27304
PHRASE = ("--phrase-file", FOLDER / "phrase.txt")
DRIVES = {"laptop-ssd": "ssd", "laptop-usb": "usb"}


@contextmanager
def unpacked(archive):
    """Gives the address of the bucket, and a list for nodes."""
    with alone():
        must(not FOLDER.exists(), f"{FOLDER} is in the way")
        FOLDER.mkdir(mode=0o700)
        try:
            subprocess.run(["tar", "--zstd", "-xf", archive, "-C", FOLDER, "--strip-components=1"], check=True)
            with s3.serve(FOLDER, PORT) as bucket, Nodes() as nodes:
                yield bucket, nodes
        finally:
            shutil.rmtree(FOLDER)


def check(old, new, archive):
    with unpacked(archive) as (bucket, nodes):
        every_moment("salvage", new, ["salvage", *(FOLDER / drive for drive in DRIVES), *PHRASE])
        recover(new, bucket, nodes)
    # The bucket as today's version has tended it must serve both versions.
    for heir in (new, old):
        with unpacked(archive) as (bucket, nodes):
            update(new, nodes)
            recover(heir, bucket, nodes)


def moments():
    return json.loads((FOLDER / "moments.json").read_text())


def every_moment(by, program, words):
    for number, (time, folders) in enumerate(moments().items()):
        for name, expected in folders.items():
            to = FOLDER / "back" / f"{by} {name} {number}"
            code, document, said = run(program, *words, "--folder", name, "--as-of", time, "--to", to)
            must(code == 0, f"{by}: {name} as of {time} ends with {code}: {document} {said}")
            wrong = sorted({path for path, _ in files_in(to).items() ^ expected.items()})
            must(not wrong, f"{by}: {name} as of {time} differs in {wrong}")


def update(program, nodes):
    """The laptop goes on with this program, which changes no file in its folders."""
    laptop = nodes.add(program, FOLDER, "laptop", DRIVES)
    # The records are migrated as the node starts.
    for tenths in range(1, 12):
        with suppress(subprocess.TimeoutExpired):
            words = [program, "--home", laptop.home, "run", "--listen", "127.0.0.1:0", "--dashboard", "127.0.0.1:0"]
            subprocess.run(words, env=ENVIRONMENT, capture_output=True, timeout=tenths**2 / 100)
    laptop.start()
    (FOLDER / "Exports/new.txt").write_text("after the update")
    laptop.until("a new file is in the history", lambda: "new.txt" in str(laptop.ask("files", "--folder", "Exports")))
    laptop.until("all is safe", lambda: laptop.ask("status", exits=(0, 3))["verdict"] == "safe")
    every_moment("laptop", program, ["--home", laptop.home, "restore"])
    laptop.ask("bucket", "check")
    for name, expected in max(moments().items())[1].items():
        changed = expected.items() - files_in(FOLDER / name).items()
        must(not changed, f"the update has changed files in {name}: {sorted(changed)}")
    laptop.stop()


def recover(program, bucket, nodes):
    for burnt in ("laptop", "Photos", "Exports", *DRIVES):
        shutil.rmtree(FOLDER / burnt)
    new = nodes.add(program, FOLDER, "new", {"new-ssd": "ssd"})
    new.ask("recover", *PHRASE, "--bucket", bucket, "--keys-file", FOLDER / "keys.txt", *new.words())
    new.start()
    every_moment("recovered", program, ["--home", new.home, "restore"])

"""A library that a released version left behind opens whole."""

import json
import socket
import time
from pathlib import Path

import web
from nodes import Node, Nodes, came_back, files_in, has_all, must, run


def alone():
    """Waits until no other run on this machine has the ports of released libraries; they are free when it is closed."""
    lock = socket.socket(socket.AF_UNIX)
    while True:
        try:
            # A name of the network's own: it is gone when this process is, and known as far as the ports are.
            lock.bind("\0safelight released libraries")
            return lock
        except OSError:
            time.sleep(1)


class Kept:
    """A library as it was kept: homes, drives, the phrase, the cards, and what must come back."""

    def __init__(self, folder):
        self.folder = Path(folder)
        self.phrase = self.folder / "phrase.txt"
        self.shoots = json.loads((self.folder / "expected.json").read_text())
        self.lists = json.loads((self.folder / "files.json").read_text())
        self.status = json.loads((self.folder / "status.json").read_text())
        self.expected = {f"{shoot}/{path}": sha256
                         for shoot, files in self.shoots.items() for path, sha256 in files.items()}
        self.photos = {sha256 for card in self.folder.glob("card*") for sha256 in files_in(card).values()}

    def nodes(self, program):
        """Its nodes with their drives, and where each was reached."""
        drives = {json.loads(marker.read_text())["volume"]: marker.parent.parent.name
                  for marker in self.folder.glob("*/safelight/volume.json")}
        for node in self.status["nodes"]:
            volumes = {drives[volume["id"]]: volume["media"]
                       for volume in self.status["volumes"] if volume["node"] == node["id"]}
            place = next(address for address in node["addresses"] if "/tcp/" in address).split("/")
            yield Node(program, self.folder, node["name"], volumes), f"{place[2]}:{place[4]}"


def check(program, folder):
    """Opens the library in `folder`, which is used up, and brings everything back in every way there is."""
    kept = Kept(folder)
    back = kept.folder / "back"
    with alone(), Nodes() as nodes:
        salvage(program, kept, back)
        places = {}
        for node, listen in kept.nodes(program):
            nodes.append(node)
            places[node] = listen
            # The drives are elsewhere now. Each node hears of it before the others ask for proofs of what it holds.
            node.start()
            for volume in node.volumes:
                node.ask("volume", "add", volume)
            node.stop()
        for node, listen in places.items():
            node.start(listen)
        studio, *vaults = sorted(nodes, key=lambda node: len(node.volumes), reverse=True)
        studio.until_safe(kept.shoots, len(nodes))
        restore(studio, kept, back)
        if (kept.folder / "setup.json").exists():
            web.check(studio, kept)
        undelete(studio, kept, back)
        studio.burn()
        recover(program, kept, nodes, vaults[0], back)


def salvage(program, kept, back):
    drives = [marker.parent.parent for marker in kept.folder.glob("*/safelight/volume.json")]
    code, document, said = run(program, "salvage", *drives, "--phrase-file", kept.phrase, "--to", back / "salvaged")
    must(code == 0, f"salvage ends with {code}: {document} {said}")
    came_back(document, back / "salvaged", kept.expected, "salvage")


def restore(studio, kept, back):
    for shoot, files in kept.lists.items():
        must(has_all(studio.ask("files", shoot), files), f"{shoot}: the list of files is another one")
    document = studio.ask("restore", "--all", "--to", back / "restored")
    found = came_back(document, back / "restored", kept.expected, "restore")
    must(found == kept.expected, f"restore brings what was deleted: {sorted(found.keys() - kept.expected.keys())}")


def undelete(studio, kept, back):
    deleted = studio.ask("trash")["trash"]
    must(deleted, "the trash is empty")
    for entry in deleted:
        studio.ask("undelete", entry["shoot"], *filter(None, [entry.get("path")]))
    must(studio.ask("trash")["trash"] == [], "something stays in the trash")
    document = studio.ask("restore", "--all", "--to", back / "undeleted")
    found = came_back(document, back / "undeleted", kept.expected, "undelete")
    more = found.keys() - kept.expected.keys()
    must(len(more) == sum(entry["files"] for entry in deleted), f"undelete brings {sorted(more)}")
    must(all(found[path] in kept.photos for path in more), "an undeleted file is not the one that was deleted")
    kept.expected = found


def recover(program, kept, nodes, vault, back):
    new = nodes.add(program, kept.folder, "new", {"new-ssd": "ssd"})
    document = new.ask("recover", "--phrase-file", kept.phrase, "--peer", vault.address(), *new.words(),
                       "--to", back / "recovered")
    came_back(document, back / "recovered", kept.expected, "recover")

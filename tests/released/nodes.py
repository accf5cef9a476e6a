"""Nodes of any version of the program, on this machine: started, asked, killed."""

import hashlib
import json
import os
import shutil
import subprocess
import time
from http.client import HTTPConnection
from pathlib import Path

# Longest wait for anything that has to come true, in seconds.
PATIENCE = 120

ENVIRONMENT = {key: value for key, value in os.environ.items() if key not in ("SAFELIGHT_HOME", "RUST_LOG")}
# Sites and drives are all on this machine. A command that forgets its --home must not find somebody's library.
ENVIRONMENT |= {"SAFELIGHT_TRUST_DECLARED": "1", "HOME": "/nonexistent", "TZ": "UTC", "LC_ALL": "C"}


class Broken(Exception):
    """A promise that did not hold."""


def must(holds, sentence):
    if not holds:
        raise Broken(sentence)


def run(program, *words, home=None):
    """Exit code, document and standard error of a command with --json. A few commands print text all the same."""
    place = ["--home", home] if home else []
    command = [str(word) for word in (program, *words, *place, "--json")]
    done = subprocess.run(command, env=ENVIRONMENT, stdin=subprocess.DEVNULL, capture_output=True, text=True,
                          timeout=PATIENCE)
    return done.returncode, json.loads(done.stdout) if done.stdout.startswith("{") else "text", done.stderr


def api_of(home):
    """Address and token of a running node's HTTP API."""
    return json.loads((home / "api.json").read_text())


def http(home, method, path, body, headers):
    """A node's answer to a request, and its body."""
    connection = HTTPConnection(api_of(home)["address"], timeout=PATIENCE)
    connection.request(method, path, body, headers)
    reply = connection.getresponse()
    content = reply.read()
    connection.close()
    return reply, content


def words_of_help(program, command):
    """What `--help` says of a command."""
    done = subprocess.run([program, *command, "--help"], env=ENVIRONMENT, capture_output=True, text=True, check=True)
    return done.stdout


class Node:
    """A node with its home, and its volumes `{folder: medium}` beside it; its site has its name."""

    def __init__(self, program, folder, name, volumes=None):
        self.program, self.folder, self.name = program, Path(folder), name
        self.home, self.process = self.folder / name, None
        self.volumes = {self.folder / volume: medium for volume, medium in (volumes or {}).items()}

    def words(self):
        """How a new node is described on a command line."""
        volumes = [("--volume", f"{path},media={medium}") for path, medium in self.volumes.items()]
        return ["--name", self.name, "--site", self.name, *(word for pair in volumes for word in pair)]

    def ask(self, *words, exits=(0,)):
        """The document of a command, which must end with one of these exit codes."""
        code, document, said = run(self.program, *words, home=self.home)
        is_good = code in exits and isinstance(document, dict)
        must(is_good, f"{self.name}: `{' '.join(map(str, words))}` ends with {code}: {document} {said}")
        return document

    def start(self, listen="127.0.0.1:0"):
        """Runs the node, and returns when it answers."""
        with open(self.folder / f"{self.name}.run.log", "ab") as log:
            command = [self.program, "--home", self.home, "run", "--listen", listen, "--dashboard", "127.0.0.1:0"]
            self.process = subprocess.Popen(command, env=ENVIRONMENT, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.until("it answers", lambda: run(self.program, "nodes", home=self.home)[0] == 0)

    def until(self, what, holds, pause=0.2):
        """Waits until `holds()`, and gives what it gives."""
        deadline = time.monotonic() + PATIENCE
        while not (held := holds()):
            must(self.process.poll() is None, f"{self.name} ended before {what}: {self.last_words()}")
            must(time.monotonic() < deadline, f"{self.name}: not within {PATIENCE} s: {what}; {self.last_words()}")
            time.sleep(pause)
        return held

    def until_safe(self, shoots, nodes):
        """Waits until so many nodes are online with their drives, and these shoots are safe whatever site is lost."""
        def is_safe():
            status = self.ask("status", exits=(0, 3))
            safe = {shoot["name"] for shoot in status["shoots"]
                    if shoot["verdict"] == "safe" and all(site["survives"] for site in shoot["sites"])}
            online = {node["id"] for node in status["nodes"] if node["state"] == "online"}
            with_drives = online & {volume["node"] for volume in status["volumes"] if volume["state"] == "ok"}
            return set(shoots) <= safe and len(with_drives) >= nodes
        self.until(f"{nodes} nodes are online and all is safe", is_safe)

    def address(self):
        """Where others reach it."""
        own = [node for node in self.ask("nodes")["nodes"] if node["name"] == self.name]
        return own[0]["addresses"][0]

    def last_words(self):
        log = self.folder / f"{self.name}.run.log"
        return "\n".join(["its last words:", *log.read_text(errors="replace").splitlines()[-15:]])

    def kill(self):
        if self.process:
            self.process.kill()
            self.process.wait()

    def stop(self):
        """Asks the node to stop, and waits until it has."""
        self.process.terminate()
        must(self.process.wait(PATIENCE) == 0, f"{self.name} does not stop well: {self.last_words()}")

    def burn(self):
        """The node is gone, with all that it had."""
        self.kill()
        for folder in (self.home, *self.volumes):
            shutil.rmtree(folder)


class Nodes(list):
    """Nodes that end with the block that they are in."""

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for node in self:
            node.kill()

    def add(self, *about):
        self.append(Node(*about))
        return self[-1]


def has_all(found, kept):
    """Whether a document has all that it had; later versions may say more."""
    if isinstance(kept, dict):
        return isinstance(found, dict) and all(key in found and has_all(found[key], kept[key]) for key in kept)
    if isinstance(kept, list):
        return isinstance(found, list) and len(found) == len(kept) and all(map(has_all, found, kept))
    return found == kept


def files_in(folder):
    """SHA-256 of every file in a folder, by path."""
    files = (path for path in Path(folder).rglob("*") if path.is_file())
    return {str(path.relative_to(folder)): hashlib.sha256(path.read_bytes()).hexdigest() for path in files}


def came_back(document, folder, expected, by):
    """Every expected file is in the folder, byte for byte, and nothing failed."""
    must(document["files_failed"] == [], f"{by}: files failed: {document['files_failed']}")
    found = files_in(folder)
    wrong = sorted(path for path, sha256 in expected.items() if found.get(path) != sha256)
    must(expected and not wrong, f"{by}: {len(wrong)} of {len(expected)} files are missing or differ: {wrong[:5]}")
    return found

"""A studio at work, and what its owner has been promised."""

import itertools
import os
import shutil
import signal
import statistics
import time
from pathlib import Path

from nodes import Nodes, files_in, must

# `status` has to know of a file that has lain in a folder for so many seconds.
NOTICED = 45
# Seconds without work that edits get to leave, and in which pieces must not multiply after that.
REST = 90
# Far enough apart for guests, and below those of outgoing connections.
PORTS = itertools.count(21000, 100)


class Studio:
    def __init__(self, folder, stack, program, dice):
        self.folder, self.stack, self.program, self.dice = folder, stack, program, dice
        self.nodes, self.desks = stack.enter_context(Nodes()), []
        self.phrase, self.numbers = folder / "phrase.txt", itertools.count(1)
        self.way_back = lambda: ["--peer", self.nodes[1].address()]
        self.after_update = lambda: None
        # The path of each content that was called safe, by its hash.
        self.promised = {}
        self.away, self.kills, self.samples = None, 0, []

    def node(self, program, name, *media):
        node = self.nodes.add(program, self.folder, name, {f"{name}-{medium}": medium for medium in media})
        node.listen = f"127.0.0.1:{next(PORTS)}"
        return node

    def found(self, program, *media):
        node = self.node(program, "studio", *media)
        node.ask("init", *node.words(), "--phrase-out", self.phrase)
        return self.open_desk(node)

    def open_desk(self, node):
        node.work, node.since = self.folder / f"{node.name}-work", {}
        node.work.mkdir()
        node.start(node.listen)
        node.ask("config", "working.folder", node.work)
        self.desks.append(node)
        return node

    def invite(self, program, name, *media):
        node = self.node(program, name, *media)
        node.ask("join", self.desks[0].ask("invite")["code"], *node.words())
        node.start(node.listen)

    def play(self, seconds):
        """Nobody is killed in the longest stretch, so that leaks add up."""
        self.work(seconds / 10, self.kill)
        for node in self.nodes:
            node.program = self.program
            self.restart(node)
        self.after_update()
        self.work(seconds * 0.3, self.kill, self.outage)
        self.samples.clear()
        self.work(seconds * 0.6, self.outage)
        levels = self.levels()
        counts = self.rest()
        self.work(NOTICED, self.kill)
        self.burn()
        return f"{len(self.promised)} files called safe came back; {self.kills} kills; {counts}; {levels}"

    def work(self, seconds, *mishaps):
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            desk = self.dice.choice([desk for desk in self.desks if desk is not self.away])
            photos = sorted(desk.work.rglob("IMG*.CR3"))
            acts = [self.card, self.export, self.cull, self.rename, self.take_along, *mishaps, *4 * [self.edit]]
            act = self.dice.choice(acts) if photos else self.card
            act(desk, self.dice.choice(photos) if photos else None)
            time.sleep(self.dice.choices([0, 1, 5, NOTICED], [12, 8, 4, 1])[0])
            self.look(desk)
            self.samples.append([usage(node) for node in self.nodes])
        if self.away:
            self.outage()

    def card(self, desk, _):
        number, card = next(self.numbers), self.folder / "card"
        card.mkdir()
        for frame in range(self.dice.randint(1, 8)):
            (card / f"IMG_{frame}.CR3").write_bytes(self.picture())
        wait = [] if self.away else ["--wait", "safe", "--timeout", "20s"]
        if desk.ask("ingest", card, "--shoot", f"Job {number}", *wait, exits=(0, 1, 3)).get("safe_to_format"):
            self.promised |= {content: f"card {number}: {path}" for path, content in files_in(card).items()}
        shutil.rmtree(card)

    def picture(self):
        return b"II*\0" + self.dice.randbytes(self.dice.randint(400_000, 500_000))

    def edit(self, _, photo):
        photo.with_suffix(".xmp").write_text(f"<x:xmpmeta xmp:Label='{next(self.numbers)}'></x:xmpmeta>\n")

    def export(self, _, photo):
        photo.with_suffix(".tif").write_bytes(self.picture())

    def cull(self, _, photo):
        photo.unlink()

    def rename(self, _, photo):
        photo.parent.rename(photo.parent.with_name(f"Renamed {next(self.numbers)}"))

    def take_along(self, desk, _):
        if not self.away:
            shoot = self.dice.choice(desk.ask("shoots", exits=(0, 3))["shoots"])
            desk.ask("working", "restore", shoot["id"], "--timeout", "20s", exits=(0, 1, 3))

    def kill(self, *_):
        self.restart(self.dice.choice([node for node in self.nodes if node is not self.away]))

    def restart(self, node):
        node.kill()
        node.start(node.listen)
        node.since, self.kills = {}, self.kills + 1

    def outage(self, desk=None, _=None):
        """Another computer freezes until the next time. One that is alone has its lid shut for a while."""
        others = [node for node in self.nodes if node is not desk]
        if not self.away:
            self.away = self.dice.choice(others or [desk])
            self.away.process.send_signal(signal.SIGSTOP)
            if others:
                return
            time.sleep(10)
        self.away.process.send_signal(signal.SIGCONT)
        self.away.since, self.away = {}, None

    def look(self, desk):
        """Notes what `status` promises now. Returns whether that is everything."""
        now = time.monotonic()
        files = [file for file in files_in(desk.work).items() if not file[0].startswith(".")]
        desk.since = {file: desk.since.get(file, now) for file in files}
        status = desk.ask("status", exits=(0, 3))
        if desk.program != self.program or status["verdict"] != "safe":
            return False
        self.promised |= {content: path for (path, content), since in desk.since.items() if now - since > NOTICED}
        return all(content in self.promised for _, content in files)

    def levels(self):
        """Compares the last third of the samples with the one before."""
        third, told = len(self.samples) // 3, []
        for index, node in enumerate(self.nodes):
            for kind, unit in enumerate(("MiB", "open files")):
                values = [sample[index][kind] for sample in self.samples]
                before, after = (statistics.median_low(part) for part in (values[third:-third], values[-third:]))
                told.append(f"{node.name} {before} to {after} {unit}")
                must(after <= before * 1.15 + 5, f"it keeps growing: {told[-1]}")
        return ", ".join(told)

    def rest(self):
        time.sleep(REST)
        for desk in self.desks:
            desk.until("all is safe", lambda desk=desk: self.look(desk), pause=2)
        time.sleep(REST / 2)
        before = self.counts()
        time.sleep(REST / 2)
        after = self.counts()
        must(all(after[kind] <= before[kind] * 1.02 + 2 for kind in after), f"it grows at rest: {before} to {after}")
        return ", ".join(f"{before[kind]} to {after[kind]} {kind}" for kind in after)

    def counts(self):
        """MinIO keeps one xl.meta for each object."""
        pieces, objects = (sum(1 for _ in self.folder.rglob(name)) for name in ("*.shard", "photos/**/xl.meta"))
        return {"pieces": pieces, "objects": objects, "records": self.desks[0].ask("status", exits=(0, 3))["records"]}

    def burn(self):
        way_back, back = self.way_back(), self.folder / "back"
        self.desks[0].burn()
        shutil.rmtree(self.desks[0].work)
        new = self.node(self.program, "phoenix", "ssd", "usb")
        words = ["--phrase-file", self.phrase, *way_back, *new.words(), "--to", back, "--timeout", "20s"]
        new.ask("recover", *words, exits=(0, 3))
        lost = [self.promised[content] for content in self.promised.keys() - set(files_in(back).values())]
        must(self.promised and not lost, f"{len(lost)} of {len(self.promised)} were called safe and are lost: {lost}")


def usage(node):
    """MiB of its own memory, and open files."""
    must(node.process.poll() is None, f"{node.name} has ended with {node.process.returncode}")
    process = Path(f"/proc/{node.process.pid}")
    kib = (process / "status").read_text().split("RssAnon:")[1].split()[0]
    return int(kib) // 1024, len(os.listdir(process / "fd"))

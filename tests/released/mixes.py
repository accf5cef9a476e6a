"""Nodes of two versions keep one library together."""

import contextlib
import random
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from nodes import Nodes, came_back, files_in, must, run

SHOOTS = {"Card at the studio": 5, "Card at the friend": 3}


def card(folder, files):
    """Photos that are the same in every run."""
    folder.mkdir(parents=True)
    numbers = random.Random(str(folder.name))
    for number in range(files):
        (folder / f"IMG_{number}.CR3").write_bytes(numbers.randbytes(70_000 * (number + 1) + number))


def check(one, other, folder):
    """A studio and a cloud of version `one` and a friend's vault of `other`, from the first invite to the recovery."""
    folder = Path(folder)
    two_studios(one, other, folder / "studios")
    if run(one, "thin", "--help")[0] == 0:
        years(one, other, folder / "years")
    cards = {shoot: folder / "cards" / shoot for shoot in SHOOTS}
    for shoot, files in SHOOTS.items():
        card(cards[shoot], files)
    expected = files_in(folder / "cards")
    with Nodes() as nodes:
        studio = nodes.add(one, folder, "studio", {"studio-ssd": "ssd", "studio-hdd": "hdd"})
        studio.ask("init", *studio.words(), "--phrase-out", folder / "phrase")
        studio.start()
        friend = nodes.add(other, folder, "friend", {"friend-nas": "nas"})
        cloud = nodes.add(one, folder, "cloud", {"cloud-disk": "cloud"})
        join(friend, studio)
        join(cloud, studio)
        studio.until_safe([], 3)

        for node, (shoot, folder_of_card) in zip((studio, friend), cards.items()):
            taken = node.ask("ingest", folder_of_card, "--shoot", shoot)
            must(taken["stored"], f"{node.name} does not store: {taken}")
        studio.until_safe(cards, 3)
        back = folder / "restored"
        came_back(studio.ask("restore", "--all", "--to", back), back, expected, "restore")
        drill = studio.ask("drill", "--without", "studio", "--all")
        must(drill["passed"], f"a drill without the studio fails: {drill}")

        cloud.burn()
        # One that seems to be online cannot be lost.
        studio.until("the cloud is lost", lambda: "lost" in studio.ask("lost", "cloud", exits=(0, 1)))
        # Until what the cloud held was made again, the studio's loss would take files along.
        studio.until_safe(cards, 2)

        studio.burn()
        new = nodes.add(one, folder, "new", {"new-ssd": "ssd"})
        document = new.ask("recover", "--phrase-file", folder / "phrase", "--peer", friend.address(), *new.words(),
                           "--to", folder / "recovered")
        came_back(document, folder / "recovered", expected, "recover")


def years(today, release, folder):
    """Vaults of a release free what was joined or thinned out, and keep what later versions share with it."""
    (folder / "job").mkdir(parents=True)
    with Nodes() as nodes:
        studio = nodes.add(today, folder, "studio", {"studio-ssd": "ssd", "studio-hdd": "hdd"})
        studio.ask("init", *studio.words(), "--phrase-out", folder / "phrase")
        studio.start()
        for name, medium in (("friend", "nas"), ("cloud", "cloud")):
            join(nodes.add(release, folder, name, {name + "-disk": medium}), studio)
        studio.until_safe([], 3)
        pixels = random.Random(1).randbytes(18_000_000)
        for save in range(8):
            (folder / "job/cover.psd").write_bytes(b"keyword;" * save + pixels)
            (folder / "job/cover.xmp").write_text(f"edit {save}" * 500)
            studio.ask("ingest", folder / "job", "--shoot", "Job", "--wait", "safe")
        for node in nodes:
            node.ask("config", "brake", "0%")
            node.ask("config", "quarantine", "2s")
        disks = [folder / "friend-disk", folder / "cloud-disk"]
        studio.until("small rolls are joined", lambda: all(len(list(disk.rglob("*.shard"))) == 2 for disk in disks))
        joined = {shard for disk in disks for shard in disk.rglob("*.shard")}
        thinned = studio.ask("thin", "--all", "0s", "--daily", "0s", "--weekly", "0s", "--apply")
        must(thinned["versions"] == 12, f"other versions are thinned out: {thinned}")
        studio.until("their room is free", lambda: sum(shard.exists() for shard in joined) <= 2)
        studio.until_safe(["Job"], 3)
        document = studio.ask("restore", "Job", "--without", "studio", "--to", folder / "back")
        came_back(document, folder / "back", files_in(folder / "job"), "restore after thinning")


def join(newcomer, host):
    code = host.ask("invite")["code"]
    newcomer.ask("join", code, *newcomer.words())
    newcomer.start()


def two_studios(one, other, folder):
    with studios(one, other, folder) as (host, _):
        host.until("both are studios", lambda: [node["role"] for node in host.ask("nodes")["nodes"]] == ["studio"] * 2)


@contextlib.contextmanager
def studios(one, other, folder):
    """A studio of version `other` comes in at one of `one`, whose owner says yes where that is asked for."""
    folder.mkdir(parents=True)
    with Nodes() as nodes:
        host = nodes.add(one, folder, "host", {"host-ssd": "ssd"})
        host.ask("init", *host.words(), "--phrase-out", folder / "phrase")
        host.start()
        newcomer = nodes.add(other, folder, "newcomer", {"newcomer-ssd": "ssd"})
        code = host.ask("invite", "--role", "studio", "--phrase-file", folder / "phrase")["code"]
        with ThreadPoolExecutor() as meanwhile:
            joined = meanwhile.submit(newcomer.ask, "join", code, *newcomer.words())
            while not joined.done():
                # A release without this command lets in whoever has the code.
                waiting = run(one, "invite-answer", home=host.home)[1]
                for studio in waiting.get("newcomers", []):
                    run(one, "invite-answer", studio["short_code"], home=host.home)
                time.sleep(0.2)
            joined.result()
        newcomer.start()
        yield host, newcomer


def edits(one, other, folder):
    """Studios of two versions take turns at one sidecar, and each restores the other's folder."""
    with studios(one, other, folder) as both:
        both[0].ask("rule", "set", "1-1-0")
        for studio in both:
            studio.ask("config", "working.folder", folder / f"{studio.name} work")
            studio.ask("naming", "set", "{shoot}/{stem}{ext}")
            studio.ask("config", "keep.local", "20000d")
        (folder / "card").mkdir()
        for name in ("1.CR3", "1.xmp"):
            (folder / "card" / name).write_text(name)
        both[0].ask("ingest", folder / "card", "--shoot", "Smith")
        jobs = [folder / f"{studio.name} work/Smith" for studio in both]
        for turn in range(5):
            if turn:
                (jobs[turn % 2] / "1.xmp").write_text(f"edit {turn}")
            wanted = files_in(jobs[turn % 2])
            both[0].until(f"both have edit {turn}", lambda wanted=wanted: all(files_in(job) == wanted for job in jobs))
        time.sleep(10)
        for studio, job in zip(both, reversed(jobs), strict=True):
            studio.ask("restore", "--folder", job.parent, "--to", folder / f"{studio.name} back")
            must(files_in(folder / f"{studio.name} back/Smith") == wanted, f"{studio.name} restores another folder")

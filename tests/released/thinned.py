"""What a release thinned out because of its name alone comes back with the update. What a person deleted does not."""

import random

from nodes import Nodes, files_in, must

# The releases that thinned by names.
RELEASES = {"39fd017"}


def check(release, today, folder):
    scans = folder / "scans"
    scans.mkdir(parents=True)
    with Nodes() as nodes:
        studio = nodes.add(release, folder, "studio", {"studio-ssd": "ssd"})
        studio.ask("init", *studio.words(), "--phrase-out", folder / "phrase")
        studio.start()
        studio.ask("rule", "set", "1-1-0")
        studio.ask("config", "brake", "0%")
        wanted = set()
        for film in range(4):
            (scans / "scan1.tif").write_bytes(random.Random(film).randbytes(50_000))
            (scans / "preset.xmp").write_text(f"edit {film}")
            (scans / f"dust {film}.tif").write_text(f"dust {film}")
            studio.ask("ingest", scans, "--shoot", "Negatives", "--wait", "safe")
            made = files_in(scans)
            wanted |= {made["scan1.tif"]} | ({made["preset.xmp"]} if film in (0, 3) else set())
        thinned = studio.ask("thin", "--all", "0s", "--daily", "0s", "--weekly", "0s", "--apply")
        must(thinned["versions"] == 4, f"the release thins two scans and two sidecars: {thinned}")
        studio.ask("delete", "Negatives", "dust*")
        studio.ask("thin", "--all", "30d", "--apply")
        studio.ask("ingest", scans / "preset.xmp", "--shoot", "Family", "--wait", "safe")
        studio.ask("shoot", "merge", "Negatives", "--into", "Family")
        studio.stop()

        studio.program = today
        studio.start()
        told = "taken 2 files of Negatives back out of the trash"
        studio.until("the owner is told", lambda: told in str(studio.ask("status", exits=(0, 3))["warnings"]))
        must(studio.ask("thin", "--all", "0s", "--apply")["versions"] == 0, "they are thinned out again")
        studio.ask("restore", "--all", "--to", folder / "back")
        back = files_in(folder / "back")
        must(set(back.values()) == wanted, f"other files came back: {sorted(back)}")

"""What the benchmarks share: a scratch folder, running libraries, and what their processes cost.

SAFELIGHT_PROGRAM names the program (default: the release build), SAFELIGHT_BENCH_DIR a folder with room.
"""

import contextlib
import os
import re
import signal
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests/released"))
import nodes  # noqa: E402

SITES = {"studio": {"ssd": "ssd", "hdd": "hdd"}, "friend": {"nas": "nas"}, "cloud": {"disk": "cloud"}}
ONE_DRIVE = {"studio": {"ssd": "ssd"}}
nodes.PATIENCE = 3600


def main(bench):
    """Calls `bench(scratch folder, *arguments)`, and says why if it stops early."""
    name = Path(sys.argv[0]).name
    sys.stdout.reconfigure(line_buffering=True)
    for stop in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(stop, lambda number, _: sys.exit(f"{name}: stopped by {signal.Signals(number).name}"))
    try:
        with tempfile.TemporaryDirectory(prefix=f"safelight-{name}.", dir=os.getenv("SAFELIGHT_BENCH_DIR")) as work:
            bench(Path(work).resolve(), *(int(word) if word.isdigit() else word for word in sys.argv[1:]))
    except (nodes.Broken, OSError, subprocess.SubprocessError) as error:
        sys.exit(f"{name}: FAILED: {error}")


def find_program(named=None):
    if named := named or os.getenv("SAFELIGHT_PROGRAM"):
        return Path(named).resolve()
    built = ROOT / os.getenv("CARGO_TARGET_DIR", "target") / "release/safelight"
    if not built.exists():
        call("cargo", "build", "--release", cwd=ROOT)
    return built


def call(*words, exits=(0,), **options):
    """The output of a command that has to succeed."""
    words = [str(word) for word in words]
    done = subprocess.run(words, stdin=subprocess.DEVNULL, capture_output=True, errors="replace", **options)
    said = (done.stdout + done.stderr)[-2000:]
    nodes.must(done.returncode in exits, f"`{' '.join(words)}` ends with {done.returncode}: {said}")
    return done.stdout


@contextlib.contextmanager
def background(*words, **options):
    with subprocess.Popen(words, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, **options) as process:
        try:
            yield process
        finally:
            process.terminate()


def put(path, content):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(content)


def client(number):
    """The name of a job. Names must differ in their letters, since numbers do not tell jobs apart."""
    return "Client " + "".join(chr(ord("a") + int(digit)) for digit in f"{number:04}")


def make_card(folder, kind, size):
    """The sizes of the files that `shoot` makes there."""
    call(ROOT / "tests/bench/shoot", folder, kind, size)
    return [file.stat().st_size for file in folder.rglob("*") if file.is_file()]


def start(node, address="127.0.0.1"):
    """On a free port at first, and then on the same one, so that nodes find each other after all were off."""
    port = node.folder / f"{node.name}.port"
    node.start(f"{address}:{port.read_text() if port.exists() else 0}")
    port.write_text(node.address().split("/")[4])


@contextlib.contextmanager
def library(folder, sites, address="127.0.0.1", program=None):
    """Running nodes, the studio first. They are made unless the folder has them."""
    folder.mkdir(parents=True, exist_ok=True)
    with nodes.Nodes() as running:
        for name, volumes in sites.items():
            node = running.add(find_program(program), folder, name, volumes)
            if not running[0].home.exists():
                node.ask("init", "--phrase-out", folder / "phrase", *node.words())
            elif not node.home.exists():
                node.ask("join", running[0].ask("invite")["code"], *node.words())
            start(node, address)
        running[0].until_safe([], len(sites))
        yield running


@contextlib.contextmanager
def lone_studio(folder, program=None):
    """One node whose only drive meets its rule."""
    with library(folder, ONE_DRIVE, program=program) as (studio,):
        studio.ask("rule", "set", "1-1-0")
        yield studio


def command(node, *words):
    """For timing: unlike `Node.ask`, this neither adds --json nor parses the answer."""
    return call(node.program, "--home", node.home, *words, exits=(0, 3), env=nodes.ENVIRONMENT)


def page(node, path):
    token = nodes.api_of(node.home)["token"]
    reply, content = nodes.http(node.home, "GET", path, None, {"Authorization": f"Bearer {token}"})
    nodes.must(reply.status == 200, f"{path} answers {reply.status}")
    return content


def until_indexed(node, shoots):
    """The cache's database has one tag for each shoot that is indexed."""
    tags = node.home / "cache/blobs.db"

    def is_indexed():
        return tags.exists() and len(set(re.findall(rb"[0-9a-f]{32}-whole", tags.read_bytes()))) >= shoots

    node.until("every shoot is indexed", is_indexed, pause=1)


def counters(path):
    """The numbers in a file of /proc with lines like `name: 12`."""
    return {name: int(value) for name, value in re.findall(r"^(\w+):\s+(\d+)", Path(path).read_text(), re.M)}


def cpu_seconds(pid, with_children=False):
    """Children count once they have ended."""
    stat = Path(f"/proc/{pid}/stat").read_text().rsplit(")")[-1].split()
    return sum(map(int, stat[11 : 15 if with_children else 13])) / os.sysconf("SC_CLK_TCK")


def until_quiet(node, seconds):
    """Waits until the node uses under 3 % of a core for so long. Returns its CPU seconds before that."""
    while True:
        before = cpu_seconds(node.process.pid)
        time.sleep(seconds)
        if cpu_seconds(node.process.pid) - before < 0.03 * seconds:
            return before


def commands_cpu_seconds():
    """Of all commands that this script has run to their end."""
    return os.times().children_user + os.times().children_system


def memory_mib(node, kind="VmRSS"):
    return counters(f"/proc/{node.process.pid}/status")[kind] // 1024


def seconds_of(work, *arguments):
    begun = time.monotonic()
    work(*arguments)
    return time.monotonic() - begun


def median_seconds(runs, work, *arguments):
    return statistics.median(seconds_of(work, *arguments) for _ in range(runs))

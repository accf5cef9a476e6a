"""The commands of a program as scripts know them: words, exit codes, the keys of documents, HTTP requests."""

import json
import re
import shlex
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path

import s3
from nodes import PATIENCE, Nodes, api_of, http, must, run, words_of_help

COMMANDS = Path(__file__).parent.parent / "testdata" / "released" / "commands"

# The photos that the steps speak of, with their lengths.
FILES = {"card/IMG_0.CR3": 5000, "card/IMG_1.CR3": 5001, "card/IMG_2.CR3": 5002, "more/IMG_3.CR3": 300_000,
         "other/IMG_0.CR3": 10}

# Lines of it that were answered wrongly, and are refused now.
CORRECTED = COMMANDS.with_name("corrected").read_text().splitlines()

# Exit code and HTTP status of what a program does not know.
NOT_UNDERSTOOD = (2, 400)


def words(program):
    """Every command with its flags; one that takes a value has a `=` after it."""
    found, left = {}, [()]
    while left:
        command = left.pop()
        text = words_of_help(program, command)
        # An example may name a flag again, without its `<VALUE>`.
        flags = dict(sorted(re.findall(r"^ {2,6}(?:-\w, )?(--[a-z-]+)( <)?", text, re.MULTILINE))).items()
        found[" ".join(command)] = sorted(flag + ("=" if value else "") for flag, value in flags)
        # The program's own help has its commands under several headings.
        listed = text.partition("\nCommands:\n")[2].partition("\n\n")[0]
        listed += text.partition("\nEvery day:\n")[2].partition("\nOptions:\n")[0]
        left += [(*command, name) for name in re.findall(r"^  ([a-z-]+)", listed, re.MULTILINE) if name != "help"]
    return dict(sorted(found.items()))


def steps():
    """The lines of the list of commands."""
    for line in COMMANDS.read_text().splitlines():
        if line and not line.startswith("#"):
            until = None
            if line.startswith("until "):
                _, until, line = line.split(" ", 2)
            node, _, said = line.partition(" ")
            # JSON has quotes of its own.
            words = said.split(" ", 3) if said.startswith("http ") else shlex.split(said)
            yield {"node": node, "words": words, "until": until}


def answers(program, folder, asked, files, client):
    """What nodes of `program` answer when the program `client` asks them so, in a library made for it in `folder`."""
    folder = Path(folder)
    for number, (path, length) in enumerate(files.items()):
        (folder / path).parent.mkdir(parents=True, exist_ok=True)
        (folder / path).write_bytes(bytes([number + 1]) * length)
    known, given = {"$here": str(folder)}, []
    with ExitStack() as servers, Nodes() as nodes:
        for step in asked:
            step = {key: step[key] for key in ("node", "words", "until")}
            said = [replace(word, known) for word in step["words"]]
            node = next((node for node in nodes if node.name == step["node"]), None)
            node = node or nodes.add(program, folder, step["node"])
            if said[0] == "damage":
                damage(Path(said[1]))
            elif said[0] == "write":
                (folder / said[1]).parent.mkdir(parents=True, exist_ok=True)
                (folder / said[1]).write_text(said[2])
            elif said[0] == "s3":
                known |= {"$bucket": servers.enter_context(s3.new_bucket(folder)), "$keys": str(folder / "keys.txt")}
            elif said[0] == "start":
                node.start()
            elif said[0] == "stop":
                node.kill()
            elif said[0] == "run":
                node.start()
                nodes[0].until_safe([], sum(1 for node in nodes if node.process))
            else:
                ends, document = answer(client, node, said, step["until"])
                known |= learned(node, said, document)
                step |= {"ends": ends, "document": shape(document)}
            given.append(step)
    return given


def answer(client, node, said, until):
    home = node.home if node.name != "-" else None
    deadline = time.monotonic() + PATIENCE
    while True:
        ends, document = request(home, *said[1:]) if said[0] == "http" else run(client, *said, home=home)[:2]
        # What is not understood now never will be.
        if until is None or ends in NOT_UNDERSTOOD or (ends == 0 if until == "done" else document.get(until)):
            return ends, document
        must(time.monotonic() < deadline, f"{node.name}: `{' '.join(said)}` is never {until}: {document}")
        time.sleep(0.2)


def damage(volume):
    shard = min(volume.glob("safelight/shards/*.shard"))
    content = bytearray(shard.read_bytes())
    content[len(content) // 2] ^= 0x10
    shard.chmod(0o600)
    shard.write_bytes(content)


def request(home, method, path, body=""):
    """Status of an answer of a node's HTTP API, and its last line."""
    reply, content = http(home, method, path, body.encode(), {"Authorization": f"Bearer {api_of(home)['token']}"})
    last = content.decode().strip().rpartition("\n")[2]
    return reply.status, json.loads(last) if last.startswith("{") else last


def replace(word, known):
    for name, value in known.items():
        word = word.replace(name, value)
    return word


def learned(node, said, document):
    """What later steps refer to."""
    if said[0] == "invite" and "code" in document:
        return {"$code": document["code"]}
    if said[0] == "nodes" and "nodes" in document:
        peer = next(other["addresses"][0] for other in document["nodes"] if other["name"] == node.name)
        return {"$peer": peer, "$port": peer.split("/")[4]}
    if said[0] == "send" and "id" in document:
        return {"$link": document["id"]}
    if said[0] == "open" and "local" in document:
        return {"$web": document["local"].removeprefix("http://")}
    return {}


def shape(value):
    """A document with the kinds of its values in their place, but for exit codes; of a list, all that entries have."""
    if isinstance(value, dict):
        return {key: inner if key == "exit" else shape(inner) for key, inner in sorted(value.items())}
    if isinstance(value, list):
        whole = None
        for entry in value:
            whole = union(whole, shape(entry))
        return [] if whole is None else [whole]
    kinds = {type(None): None, bool: "boolean", int: "number", float: "number", str: "text"}
    return kinds[type(value)]


def union(one, other):
    """All that one of two shapes has."""
    if isinstance(one, dict) and isinstance(other, dict):
        return {key: union(one.get(key), other.get(key)) for key in sorted(one | other)}
    if isinstance(one, list) and isinstance(other, list):
        return [union(one[0], other[0])] if one and other else one or other
    return other if one is None else one


def common(one, other):
    """All that both of two shapes have."""
    if isinstance(one, dict) and isinstance(other, dict):
        return {key: common(one[key], other[key]) for key in one if key in other}
    if isinstance(one, list) and isinstance(other, list):
        return [common(one[0], other[0])] if one and other else []
    return one if one == other else None


def missing(old, new, at=""):
    """What is in the old shape and not in the new one."""
    if isinstance(old, dict) and isinstance(new, dict):
        gone = [f"{at}.{key}" for key in old if key not in new]
        return gone + [lack for key in old if key in new for lack in missing(old[key], new[key], f"{at}.{key}")]
    if isinstance(old, list) and isinstance(new, list):
        return [] if not old else missing(old[0], new[0], f"{at}[]") if new else [f"{at}[] is empty"]
    return [] if old is None or old == new else [f"{at} is {new}, not {old}"]


def check(old, new, release, folder):
    """The new program has every word of the release and answers like it; so do its nodes when the old one asks them."""
    frozen = COMMANDS.parent / release / "answers.json"
    must(frozen.exists(), f"its answers are not kept yet: tests/testdata/released/freeze PROGRAM {release}")
    kept, has = json.loads(frozen.read_text()), words(new)
    gone = [f"{known['command']} {flag}" for known in kept["words"] for flag in known["flags"]
            if flag not in has.get(known["command"], [])]
    must(not gone, f"no more: {gone}")
    with ThreadPoolExecutor() as both:
        plays = [both.submit(answers, new, Path(folder) / name, kept["answers"], kept["files"], client)
                 for name, client in (("today", new), ("asked-by-the-release", old))]
    for play in plays:
        pairs = [(then, now) for then, now in zip(kept["answers"], play.result())
                 if " ".join([then["node"], *then["words"]]) not in CORRECTED or "error" not in now["document"]]
        wrong = [f"{' '.join(then['words'])}: ends with {now['ends']}, not {then['ends']}"
                 for then, now in pairs if then.get("ends") != now.get("ends")]
        wrong += [f"{' '.join(then['words'])}: {lack}"
                  for then, now in pairs for lack in missing(then["document"], now.get("document"))]
        must(not wrong, "answers are not what they were:\n" + "\n".join(wrong))

"""inventory_commands.py: inventory lines of qresd, and of the commands added in 0.3."""

import json
import re
import shutil
from contextlib import suppress

from released_recorder import STORED, WRITTEN_S, Recorder, members, run

KINDS = {bool: "truth", int: "number", float: "number", str: "text",
         type(None): "nothing"}

# Run in order in a copy of STORED; later commands read the output of earlier ones.
PROOF = "proofs/a.proof --parent proofs/before.txt --bound 0.2 --round"
CALLS = f"""\
qres --version
qres decompress files/fleet.csv-1.qres -o fleet.csv
qres decompress files/stations.csv-1.qres -o stations.csv
qres decompress files/i2.npy-1.qres -o i2.npy
qres decompress files/named.qres -o named.csv
qres compress --json --max-error 0.5 stations.csv -o b.qres
qres compress --json --join sources/north.csv sources/south.csv -o c.qres
qres info --json files/jena.csv-3.qres files/i2.npy-3.qres files/bound.csv.qres
qres info --json files/lines.jsonl-3.qres files/jena.csv-prior.qres
qres cat files/fleet.csv-1.qres --columns none
qres neuron --json --summary fleet.csv
qres watch --json files/stations.csv-3.qres
qres stream send --json i2.npy -o s.qst
qres gene asm still.asm -o g.gene
qres gene import g.gene --store g
qres gene list --json --store g
qres proof make --json proofs/after.txt --bound 3 -o n.proof
qres proof check --json {PROOF} 7 --opening proofs/a.opening
qres proof check --json {PROOF} 8
qres proof check fleet.csv
qres privacy plan --json --nodes 64
qres privacy plan --json --nodes 16 --epsilon 1
qres swarm init s --nodes 6 --contacts 127.0.0.1:7300
qres swarm roster s
qres swarm init h --nodes 3 --neighbours t
qres swarm replace h/node-02.join
qres cert revoke s 2
qres node status --json --state state
qres node leave --state state
qres query none --state state
qres query air --state state --columns none
qres query air --state state --last 1h
qresd --version
qresd --nonsense
qresd --config wrong.ini
qresd --test --follow a=fleet.csv
qresd --test --follow a=none.csv
qres-sim nonsense
qres-sim run wrong.ini
qres-sim replay none
qres-sim replay member/node.events --json -
""".splitlines()

SAMPLES = "/api/v1/streams/{}/samples"
REQUESTS = [
    *(("GET", path) for path in (
        "/health", "/api", "/api/status", "/api/status?since=1", "/api/stats",
        "/api/analytics", "/api/config", "/api/brain/wisdom", "/api/v1/streams",
        "/api/v1/peers", "/api/v1/rounds", "/api/v1/reputation", "/api/v1/genes",
        "/api/none", "/metrics", "/metrics?fleet=yes", "/api/v1/events",
        "/api/swarm/stop")),
    *(("GET", SAMPLES.format("air") + query) for query in (
        "", "?form=jsonl&to=2016-04-20T00:01", "?form=none", "?from=none")),
    ("GET", SAMPLES.format("none")),
    ("POST", SAMPLES.format("box")),
    ("POST", SAMPLES.format("air")),
    ("POST", "/api/swarm/stop"),
    ("POST", "/api/swarm/start"),
]


def keys(value, path=""):
    """Each key of a JSON value, alone and with the type of its value."""
    if path:
        yield path
    if isinstance(value, dict):
        for name, inner in value.items():
            yield from keys(inner, f"{path}.{name}")
    elif isinstance(value, list):
        for inner in value:
            yield from keys(inner, path + "[]")
    else:
        yield f"{path} {KINDS[type(value)]}"


def key_lines(prefix, value):
    """A null promises only its key: it may be a value that is not measured yet."""
    return (f"{prefix} {key}" for key in keys(value) if not key.endswith(" nothing"))


def json_values(text):
    """One JSON value, or one a line."""
    text = text.strip()
    while text.startswith(("[", "{")):
        value, end = json.JSONDecoder().raw_decode(text)
        text = text[end:].strip()
        yield value


def calls(build, work):
    """Exit codes and JSON keys."""
    shutil.copytree(STORED, work)
    (work / "proofs/a.opening").chmod(0o600)
    (work / "wrong.ini").write_text("nonsense = 1\n")
    (work / "still.asm").write_text("predict r0\n")
    for line in CALLS:
        program, command, *words = line.split()
        done = run(build / program, command, *words, cwd=work)
        if "node.events" not in line:  # a later node may act differently
            yield f"call {done.returncode} {line}"
        for value in json_values(done.stdout.decode()):
            yield from key_lines(f"report {program} {command}", value)
    attacks = run(build / "qres-sim", "attack", "list").stdout.decode()
    for name in re.findall(r"^([a-z][a-z0-9_-]+)  ", attacks, re.MULTILINE):
        yield f"attack {name}"


def setting_keys(qresd, file):
    """The keys of a configuration file, if qresd accepts it."""
    if run(qresd, "--config", file, "--show").returncode != 0:
        return
    section = "[]"
    for heading, key in re.findall(r"^(\[\w+)|^([a-z-]+) =", file.read_text(),
                                   re.MULTILINE):
        if heading:
            section = heading + "]"
        else:
            yield f"setting {section} {key}"


def settings(qresd):
    """The options in the help, and the keys that work in a file and as options."""
    usage = run(qresd, "--help").stdout.decode()
    for option in re.findall(r"(?:^ |[;,]) (--[a-z-]+)", usage, re.MULTILINE):
        yield f"setting {option}"
    for file in sorted((STORED / "settings").iterdir()):
        yield from setting_keys(qresd, file)
    top = (STORED / "settings/all.ini").read_text().split("[")[0]
    pairs = re.findall(r"^([a-z-]+) = (.*)", top, re.MULTILINE)
    options = [f"--{key}={value}" for key, value in pairs]
    if run(qresd, "--stdin", "oven", *options, "--show").returncode == 0:
        yield from (f"setting --{key}" for key, _ in pairs)


def metrics(text):
    for name, kind in re.findall(r"^# TYPE (\S+) (\w+)", text, re.MULTILINE):
        yield f"metric {name} {kind}"
    for name, labels in re.findall(r"^(\w+)\{(.*)\}", text, re.MULTILINE):
        for label in re.findall(r'(\w+)="(?:[^"\\]|\\.)*"', labels):
            yield f"metric {name} label {label}"


def routes(recorder):
    for method, path in REQUESTS:
        has_rows = method == "POST" and path.endswith("/samples")
        status, body = recorder.request(
            path, method, "time,v\n2016-04-20T00:00:00Z,1\n" if has_rows else None,
            {"Content-Type": "text/csv"} if has_rows else None)
        yield f"http {method} {path} {status}"
        if path.startswith("/metrics"):
            yield from metrics(body.decode())
        with suppress(json.JSONDecodeError):
            value = json.loads(body)
            yield from key_lines(f"http {method} {path}", value)
            if status >= 400:
                yield f"http {method} {path} code {value['code']}"


def served(build, work):
    """The status, routes and metrics of a recorder that is member and neighbour."""
    words = ["--stdin", "air", "--post", "box", "--privacy", 8, "--http", 0]
    with (members(work, "trial", "hill") as join,
          Recorder(build, work, words + join, WRITTEN_S + 3600) as recorder):
        recorder.process.stdin.write(b"time,temp\n" + b"".join(
            b"2016-04-20T00:%02d:00Z,%d.5\n" % (i, i * i % 7) for i in range(40)))
        # The rows are compressed after their sync.
        recorder.wait_for(
            lambda: b"qres_stream_ratio{" in recorder.request("/metrics")[1])
        status = recorder.status(lambda status: status["streams"][0]["rows_safe"] == 40)
        yield from key_lines("report qres node status", status)
        yield from key_lines("report qres node peers", recorder.report("peers"))
        yield from routes(recorder)


def offered(build, work):
    yield from calls(build, work / "calls")
    yield from settings(build / "qresd")
    yield from served(build, work / "served")

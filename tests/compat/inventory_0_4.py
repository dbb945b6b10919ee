"""inventory_0_4.py: inventory lines of the commands and routes that 0.4 added."""

import json
import shlex
import socket
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, suppress
from urllib.parse import quote

from features_0_4 import start_vector_swarm
from inventory_commands import json_values, key_lines, metrics, setting_keys
from released_recorder import run
from site_0_4 import (
    HANG_LIMIT_S,
    SAMPLES,
    STORED,
    WRITTEN_S,
    Plant,
    Site,
    Target,
    free_ports,
    load,
)

LAST = "SELECT last(temp) FROM climate GROUP BY room"
# Run in order beside the stored state; later commands read the output of earlier ones.
CALLS = f"""\
decompress stored/files/series.csv-3.qres -o series.csv
decompress stored/files/preamble.csv-3.qres -o preamble.csv
decompress stored/files/utf-16le.tsv-3.qres -o utf-16le.tsv
anomalies --json spike.csv
anomalies none.csv
forecast --json oven --state state
forecast --json climate --state state --column temp{{room=hall,sensor=a}} --hours 2
forecast preamble.csv
uplink plan --json preamble.csv --trials 1
uplink formatter '60s temp'
uplink decode frames.txt --schema '60s+3 temp/100 hum'
uplink send preamble.csv
query --state state --json --influxql '{LAST}'
query --state state --influxql SELECT
query climate --state state --where room=hall
info --json stored/python/arrow-3.qres stored/python/pandas-3.qres \
stored/files/large.qres
info --json stored/files/preamble.csv-3.qres stored/files/utf-16le.tsv-3.qres
compress --json utf-16le.tsv --encoding utf-16le --header 1
node status --check --state state
swarm init v --vector 4 --nodes 3 --aggregation clipped --validity 365d
swarm add v
cert revoke v 99
swarm init f --forecast
swarm init d --nodes 9 --daily-bytes 1M --contacts 127.0.0.1:7300
swarm init r --nodes 16 --contacts 127.0.0.1:7300
swarm roster r --epsilon 1
""".splitlines()

TEXT, FORM = "text/plain", "application/x-www-form-urlencoded"
# A path to get, or a path, a body and its content type to post.
REQUESTS = (
    ("/write?precision=s", "air,room=a temp=1 1772539800", TEXT),
    ("/write?db=wrong", "air,room=a temp=", TEXT),
    ("/api/v2/write?org=o&bucket=b&precision=ms", "air,room=a temp=2 1772539801000",
     TEXT),
    ("/api/v2/write?bucket=wrong", "air,room=a temp=", TEXT),
    (SAMPLES.format("pump"), '{"id": "p1", "bar": 4}', "application/json"),
    ("/query", f"q={quote(LAST)}", FORM),
    ("/api/v1/query", f"q={quote(LAST)}", FORM),
    "/ping", "/ping?verbose=true", "/ready", "/health",
    f"/query?db=x&epoch=ms&q={LAST}", f"/api/v1/query?q={LAST}",
    "/query?q=SELECT", "/query?q=CREATE DATABASE x",
    "/api/v1/alerts", "/api/v1/alerts?stream=boiler&from=0&to=1772539200000",
    "/api/v1/alerts?from=none",
    SAMPLES.format("climate") + "?where=room=hall&columns=time,temp&form=jsonl",
    "/api/v1/streams/oven/forecast?column=temp&hours=2",
    "/api/v1/streams/none/forecast", "/api/v1/streams/oven/estimates?column=temp",
    "/api/v1/model", "/api/v1/streams", "/api/status", "/api/config", "/metrics",
)


def calls(build, work):
    """Exit codes and JSON keys."""
    plant = Plant(build, work)
    (work / "stored").symlink_to(STORED)
    (work / "frames.txt").write_text(plant.more["field"])
    (work / "spike.csv").write_text(
        "v\n" + "".join(f"{90 if i == 600 else i * i % 7}\n" for i in range(700)))
    for line in CALLS:
        command, *words = shlex.split(line)
        done = run(build / "qres", command, *words, cwd=work)
        yield f"call {done.returncode} qres {line}"
        if "--json" in words:
            for value in json_values(done.stdout.decode()):
                yield from key_lines(f"report qres {command}", value)
    yield from setting_keys(build / "qresd", STORED / "settings/added.ini")


def routes(site, requests):
    for request in requests:
        is_get = isinstance(request, str)
        path, body, kind = (request, None, None) if is_get else request
        method, path = "GET" if is_get else "POST", quote(path, "/?&=(),")
        response = site.request(method, path, body, kind and {"Content-Type": kind})
        yield f"http {method} {path} {response.status}"
        if path == "/metrics":
            yield from metrics(response.text)
        elif "form=jsonl" not in path:
            with suppress(json.JSONDecodeError):
                yield from key_lines(f"http {method} {path}", response.json())


def served(build, work):
    """A recorder with series, uplinks, a sender, and a target that fails."""
    with Target() as target, Plant(build, work) as plant:
        plant.resume(target, WRITTEN_S + 600)
        plant.feed()
        plant.relay("new batch")
        plant.until(lambda: plant.forwarding()["problem"], "a forwarding failure")
        yield from routes(plant, REQUESTS)


def vector(build, work):
    """A member of a vector swarm that also records a predictive stream."""
    models = load("vector/models.json.gz")
    port = free_ports(1)[0]

    def average(site, weights):
        file = work / f"{site.state.name}.json"
        file.write_text(json.dumps(weights))
        return site.qres("swarm", "average", file, "--json", "--error", "0.5", "--url",
                         f"http://127.0.0.1:{site.port}", "--timeout",
                         str(HANG_LIMIT_S - 10))

    with ExitStack() as stack:
        pool = stack.enter_context(ThreadPoolExecutor(5))
        sender = stack.enter_context(socket.socket(type=socket.SOCK_DGRAM))
        sites = start_vector_swarm(stack, build, work, "--udp", f"roof={port}",
                                   "--link", f"roof={STORED}/predictive/links")
        for datagram in load("predictive/streams.json.gz")["before"][:50]:
            sender.sendto(bytes.fromhex(datagram), ("127.0.0.1", port))
        for done in pool.map(average, sites, models["submitted"]):
            assert done.returncode == 0, done.stderr
            yield from key_lines("report qres swarm average", json.loads(done.stdout))
        yield from routes(sites[-1], ("/api/v1/model", "/api/v1/streams", "/metrics"))


def mqtt(build, work):
    """An MQTT client whose broker is a socket that never responds."""
    (work / "secret").touch(0o600)
    (work / "secret").write_text("0123456789abcdef\n")
    with socket.create_server(("127.0.0.1", 0)) as broker, Site(build, work) as site:
        site.serve("--mqtt", f"mqtt://127.0.0.1:{broker.getsockname()[1]}",
                   "--topic", "plugs=tele/+device", "--mqtt-events", "events",
                   "--receive", "qres", "--receive-secret-file", "secret")
        yield from routes(site, ("/api/status", "/api/config", "/metrics"))


def offered(build, work):
    """The parts run in parallel, because they mostly wait."""
    def collect(part):
        (directory := work / f"{part.__name__}-0.4").mkdir()
        return list(part(build, directory))

    with ThreadPoolExecutor(4) as pool:
        for lines in pool.map(collect, (vector, served, calls, mqtt)):
            yield from lines

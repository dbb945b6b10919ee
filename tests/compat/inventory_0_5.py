"""inventory_0_5.py: inventory lines of the commands and routes that 0.5 added."""

import re
import shlex
import shutil
import struct

from features_0_5 import DETECTORS
from inventory_0_4 import TEXT, routes
from inventory_commands import json_values, key_lines, setting_keys
from released_recorder import run
from site_0_4 import SAMPLES, Site, Target, unpack
from site_0_5 import FORM, STORED, WRITTEN_S, House
from swarms_0_5 import MODEL, StoredSwarm

# Run in order beside the stored state; later commands read the output of earlier ones.
CALLS = """\
decompress stored/files/merged.csv.qres -o merged.csv
decompress stored/files/added.csv.qres -o added.csv
compress --json merged.csv --level quick -o a.qres
compress merged.csv --level 4 -o b.qres
append a.qres added.csv
append --json -f a.qres added.csv --add-columns
merge --json a.qres b.qres --sort --unique
merge a.qres -o b.qres
merge none.qres
merge --json a.qres --delete --from 2026-01-01T01:00 --to 2026-01-01T02:00
merge --json a.qres added.csv --replace --from 2026-01-01 --to 2026-01-02
merge a.qres --delete
info --json stored/files/signals.csv.qres stored/files/typed.csv.qres
cat stored/files/sites --filename --partitions none
cat a.qres --column-types hum=text
anomalies merged.csv --summary --no-shape
privacy plan --json --nodes 64 --coefficients 32
check --json --state state
check --json --state full
check --json --state damaged
check --state none
backup --state state new
backup --state state new --verify
backup --state state state/inner
restore --state state full
restore --state a damaged
restore --state b damaged --force
check --json --state b --repair
check --json --state b --accept-loss
query --state state --database house --json --influxql 'SHOW SERIES CARDINALITY'
swarm init m --nodes 16 --masked --contacts 127.0.0.1:7300
swarm init c --nodes 4 --model stored/python/weights.npz
swarm add c
""".splitlines()

CHOICES = {"notify": "incidents findings all", "late-after": "off 2h",
           "forward-kind": "auto influxdb victoriametrics qresd generic"}
REQUESTS = (
    "/api/v1/alerts", "/api/v1/storage", "/api/v1/pins", f"{MODEL}/policy",
    "/api/v1/streams/oven/checks", SAMPLES.format("oven") + "?form=spreadsheet",
    "/query?db=house&rp=week&q=SELECT last(temp) FROM climate WHERE room = $r"
    '&params={"r":"hall"}',
    "/api/v1/streams", "/api/status", "/api/config", "/metrics",
    ("/write?db=house&rp=week", "air v=1", TEXT),
    ("/api/v2/write?bucket=house/week", "air v=2", TEXT),
    ("/query?db=house&q=SELECT * INTO copy FROM rain GROUP BY *", "", FORM),
    ("/api/v1/pins", "view=stream%3Drain&title=Rain", FORM),
    ("/api/v1/pins/remove", "view=stream%3Drain", FORM),
    ("/api/v1/alerts/0000000000000000/acknowledge", "", None),
)
ACTIONS = ("unacknowledge", "acknowledge", "silence?for=2h", "silence?for=none",
           "unsilence")
STATEMENTS = """\
SHOW MEASUREMENT EXACT CARDINALITY
ALTER RETENTION POLICY week ON house DURATION 8d DEFAULT
DELETE FROM rain WHERE time < '2026-03-01'
DROP SERIES FROM meter WHERE id = 'm2'
DROP MEASUREMENT copy
DROP CONTINUOUS QUERY hours ON house
CREATE CONTINUOUS QUERY q ON house RESAMPLE EVERY 10m FOR 2h \
BEGIN SELECT mean(v) INTO b FROM a GROUP BY time(1h), * END
CREATE DATABASE d WITH DURATION 3d NAME p
DROP RETENTION POLICY p ON d
DROP DATABASE d
""".splitlines()


def calls(build, work):
    """Exit codes and JSON keys."""
    house = House(build, work)
    house.unpack_backups()
    (work / "stored").symlink_to(STORED)
    shutil.copytree(work / "full", work / "damaged")
    min(work.glob("damaged/archive/climate/series/*.qres")).write_bytes(b"QRES")
    yield from run_calls(house, CALLS)


def run_calls(site, lines):
    for line in lines:
        command, *words = shlex.split(line)
        done = site.qres(command, *words)
        yield f"call {done.returncode} qres {line}"
        if "--json" in words:
            if command == "swarm":  # each action has its own report
                command += f" {words[0]}"
            for value in json_values(done.stdout):
                yield from key_lines(f"report qres {command}", value)


def settings(build, work):
    file = STORED / "settings/added.ini"
    yield from setting_keys(build / "qresd", file)
    for key, values in CHOICES.items():
        for line in (f"{key} = {value}" for value in values.split()):
            changed = work / "choice.ini"
            changed.write_text(re.sub(rf"(?m)^{key} = .*", line, file.read_text()))
            if run(build / "qresd", "--config", changed, "--show").returncode == 0:
                yield f"setting [] {line}"


def remote_write(house):
    """Sends up{job="a"} as a protocol buffer, in a Snappy block with one literal."""
    def field(number, data):
        return bytes([number << 3 | 2, len(data)]) + data

    time_ms = bytes(WRITTEN_S * 1000 >> 7 * i & 127 | 128 * (i < 5) for i in range(6))
    labels = b"".join(field(1, field(1, name) + field(2, value))
                      for name, value in ((b"__name__", b"up"), (b"job", b"a")))
    body = field(1, labels + field(2, struct.pack("<BdB", 9, 1.5, 16) + time_ms))
    path = "/api/v1/prom/write?db=house"
    response = house.request(
        "POST", path, bytes([len(body), (len(body) - 1) << 2]) + body,
        {"Content-Type": "application/x-protobuf", "Content-Encoding": "snappy"})
    return f"http POST {path} {response.status} stores {house.values('up')}"


def served(build, work):
    """A recorder with databases, rules, incidents and pins."""
    with Target() as target, House(build, work) as house:
        house.resume(target, WRITTEN_S + 300)
        house.feed()
        house.until(lambda: house.forwarding()["problem"], "a forwarding failure")
        # Background work adds these metrics after the recorder starts to listen.
        for name in "qres_storage_compression_ratio", "qres_continuous_queries":
            house.until(lambda name=name: name in house.request("GET", "/metrics").text,
                        f"the metric {name}")
        yield remote_write(house)
        yield from routes(house, REQUESTS)
        alert = next(each["id"] for each in house.get("/api/v1/alerts")["alerts"]
                     if each.get("rule") == "warm")
        for line in routes(house, [(f"/api/v1/alerts/{alert}/{action}", "", None)
                                   for action in ACTIONS]):
            yield line.replace(alert, "ID")
        for statement in STATEMENTS:
            house.execute(statement)
            yield f"influxql {statement}"


def incidents(build, work):
    """Some metrics exist only while an incident is active."""
    unpack(STORED / "alerts/incidents.tar.xz", work)
    with Site(build, work) as site:
        site.set_clock(WRITTEN_S + 600)
        site.serve(*DETECTORS)
        yield from routes(site, ("/api/v1/alerts", "/metrics"))


def committee(build, work):
    """One member of a swarm with a projection, and one of a masked swarm."""
    for name in "projected", "masked":
        (work / name[0]).mkdir()
        with StoredSwarm(build, work / name[0], name) as swarm:
            swarm.start(1)
            member = swarm.recorders[1]
            yield from key_lines("report qres node status", member.status())
            yield from routes(member, (MODEL, f"{MODEL}/policy", "/metrics"))


def offered(build, work):
    # The names are short, because the path of a socket has at most 107 bytes.
    for index, part in enumerate((calls, settings, served, incidents, committee)):
        (directory := work / str(index)).mkdir()
        yield from part(build, directory)

#!/usr/bin/env python3
"""test_migration.py: an installation of InfluxDB moves to the recorder.

Usage: test_migration.py BUILD [CASE...]. LONG_CASES run only if they are named.
"""

import gzip
import json
import os
import random
import re
import resource
import shlex
import shutil
import subprocess
import sys
import time
from urllib.parse import urlencode

from forward_peers import Site, forward, launch
from harness import (
    BUILD,
    HANG_LIMIT_S,
    NAMES,
    NORMAL_PRIORITY,
    ROOT,
    compile_library,
    free_ports,
    main,
    preload_variables,
    temporary_node,
)
from influx_recorder import T0, Influx, column, rollups, segments, table
from reference_databases import InfluxDB

sys.path.insert(0, str(ROOT / "spec/reference"))

from recorded_series import read_stream

DAY_S = 86400
FILES = ROOT / "tests/daemon/migration"
INSPECT = "github.com/influxdata/influxdb/cmd/influx_inspect@v1.8.10"
os.environ["PATH"] = f"{BUILD}:{os.environ['PATH']}:{FILES}"
SCRIPT = ROOT / "examples/recorder/migrate_influxdb.py"
SCHEMA = """CREATE DATABASE house; CREATE DATABASE "my shed";
    CREATE DATABASE solar;
    CREATE RETENTION POLICY raw ON solar DURATION 4000w REPLICATION 1 DEFAULT;
    CREATE RETENTION POLICY kwh ON solar DURATION 5200w REPLICATION 1"""
POINTS = {
    ("house", "autogen"): "".join(
        f"power grid={i}.5,solar={i % 7} {T0 - i * 3600}\n" for i in range(200)
    )
    + f'°C\\ in,room=a\\ b\\,c on\\ off=t,n=-5i,s="x \\"y\\" \\\\" {T0}\n',
    ("my shed", "autogen"): f"power grid=1,ack=t {T0}\npower,id=a grid=2 {T0}",
    ("solar", "raw"): f"meter,id=a home=2000 {T0}\nmeter home=9 {T0 + 1}",
    ("solar", "kwh"): f"meter,id=a home=2 {T0}\nmeter home=3 {T0 + 1}",
}


class Client(Influx):
    """For either kind of server."""

    def __init__(self, port, **login):
        self.port, self.login = port, login

    def put(self, text, **target):
        words = urlencode({"precision": "s", **target, **self.login})
        response = self.write(text, "/write?" + words)
        assert response.status == 204, response.text

    def query(self, text, database=""):
        words = urlencode({"q": text, "db": database, "epoch": "s", **self.login})
        response = self.ask("POST", "/query?" + words)
        assert response.status == 200 and '"error"' not in response.text, response.text
        return json.loads(response.text)["results"][0].get("series", [])

    def values(self, text, database=""):
        return [row[1:] for row in self.query(text, database)[0]["values"]]


def points_without_tags_merge_everywhere(node):
    central = Site(node, "central").start()
    north = Site(node, "north", *forward(central.url)).start()
    for field in "grid=5", "solar=1", "grid=5":
        north.put("".join(f"m {field} {T0 + i}\n" for i in range(100)))
    north.wait(sent=300)
    north.stop()
    north.node.tend("x")
    north.start().put(f"m grid=7 {T0}")
    north.wait(sent=1)

    def check(site):
        client = Client(site.port)
        assert client.values("SELECT grid - solar FROM m") == [[6]] + 99 * [[4]]
        assert client.values("SELECT sum(grid), count(solar) FROM m") == [[502, 100]]

    assert rollups(north.node)
    check(north)
    check(central)
    north.kill()
    north.node.tend("x")
    check(north.start())


def a_point_corrects_the_last_old_row_without_tags(node):
    """The files predate points: two rows at T0 in a segment, and two in the log."""

    def read_classes():
        return [row.row_class for row in read_stream(node.state, "m")]

    shutil.copytree(FILES / "untagged", node.state)
    assert column(node, "m", "v") == ["1", "2", "3", "4"]
    for value in "567":
        server = Influx(node)
        assert server.write(f"m v=0 {T0}\nm v={value} {T0}").status == 204
        assert column(node, "m", "v") == ["1", "2", "3", value]
        node.crash(server.process)
        assert read_classes() == [1, 1, 1, 1]
        node.tend("x")
    assert len(segments(node, "m")) < 3
    assert column(node, "m", "v") == ["1", "2", "3", "7"]


def limit_files(server, count):
    resource.prlimit(server.process.pid, resource.RLIMIT_NOFILE, (count, count))


def streams_outnumber_the_descriptors(node):
    first, second = Influx(node), Influx(node)
    limit_files(first, 64)
    assert first.write("".join(f"m{i} v=1 {T0}\n" for i in range(70))).status == 204
    refused = second.ask("POST", "/write?precision=s", f"m69 v=2 {T0 + 1}")
    assert refused.status == 503 and "another recorder" in refused.text
    assert second.write("other v=1").status == 204
    shutil.rmtree(node.state / "archive/m68")
    assert first.write(f"m68 v=2 {T0 + 1}").status == 204
    assert table(node, "m68")[-1]["v"] == "2"
    node.crash(first.process)
    assert second.write(f"m69 v=2 {T0 + 1}").status == 204
    assert column(node, "m69", "v") == ["1", "2"]


def start_influxdb(node, *more):
    """Returns once the points are in files that will not change."""
    server = InfluxDB(node.folder / "influxdb", BUILD)
    launch(node, server)
    old = Client(server.port)
    old.query(SCHEMA)
    for (database, policy), text in (*POINTS.items(), *more):
        old.put(text, db=database, rp=policy)
    node.wait_for(server.is_compacted)
    return old, server.state


def expect_same_points(old, new):
    for database, policy in POINTS:
        for query in (
            f"SELECT * FROM {policy}./.*/ GROUP BY *",
            "SELECT count(*) FROM /.*/",
            f'SHOW RETENTION POLICIES ON "{database}"',
        ):
            expected, actual = old.query(query, database), new.query(query, database)
            assert expected and actual == expected, (query, expected, actual)


def import_command(server, path):
    return f"influx -host 127.0.0.1 -port {server.port} -import -path {path}".split()


def run(node, command):
    done = subprocess.run(
        command,
        cwd=node.folder,
        text=True,
        timeout=HANG_LIMIT_S,
        check=False,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
    )
    return done.returncode, done.stdout


def check_replay(export):
    """The stand-in for influx_inspect has the same points as this export."""

    def read_points(path):
        lines = gzip.decompress(path.read_bytes()).splitlines()
        return sorted(line for line in lines if not line.startswith(b"#"))

    if os.environ.get("QRES_UPDATE_EXPORTS"):
        shutil.copy(export, FILES)
    assert read_points(export) == read_points(FILES / export.name)


def export_is_imported_twice(node):
    old, files = start_influxdb(node)
    export = [
        "-datadir",
        files / "data",
        "-waldir",
        files / "wal",
        "-compress",
        "-out",
        "points.gz",
    ]
    assert run(node, ["influx_inspect", "export", *export])[0] == 0
    check_replay(node.folder / "points.gz")
    for _ in range(2):
        server = Influx(node)
        new = Client(server.port)
        new.query(SCHEMA)
        status, output = run(node, import_command(server, "points.gz -compressed"))
        assert status == 0 and "Failed 0 inserts" in output, output
        expect_same_points(old, new)
        server.stop()


def guide_works_as_written(node):
    text = 'a\n\n# CONTEXT-DATABASE:x\nb=\\"\n' + 60000 * "c" + "\n"
    notes = "".join(f'notes,q="a text="{text}" {T0 + i}\n' for i in range(20))
    old, files = start_influxdb(node, (("house", "autogen"), notes))
    old.query(
        "CREATE CONTINUOUS QUERY energy ON solar RESAMPLE FOR 2h BEGIN SELECT "
        "mean(home) / 1000 AS home INTO kwh.meter FROM meter GROUP BY time(1h), * END"
    )
    (port,) = free_ports(1)
    own = {"8086": old.port, "8087": port, "/var/lib/influxdb": files}
    guide = (ROOT / "docs/guides/migrate-from-influxdb.md").read_text()
    guide = re.sub("|".join(own), lambda match: str(own[match[0]]), guide)
    start, *steps = re.findall(r"```sh\n(.*?)```", guide, re.DOTALL)
    shutil.copy(SCRIPT, node.folder)
    # In the foreground, the recorder is a child that ends with the test.
    start = start.replace("\nqresd", "\nexec qresd").rstrip("&\n")
    preload = preload_variables(compile_library(NORMAL_PRIORITY))
    words = shlex.join(f"{name}={value}" for name, value in preload.items())
    start = start.replace("exec ", f"exec env {words} ")
    node.started.append(subprocess.Popen(["sh", "-ec", start], cwd=node.folder))
    log = node.folder / "qresd.log"
    node.wait_for(lambda: log.exists() and "listening on" in log.read_text())
    writer, reader = (
        Client(port, p=(node.folder / name).read_text().strip())
        for name in ("write-token", "read-token")
    )
    for _ in range(2):
        status, output = run(node, ["sh", "-ec", "".join(steps)])
        shown = re.findall(r"```text\n(.*?)```", guide, re.DOTALL)[0].splitlines()
        assert status == 0 and {*shown} <= {*output.splitlines()}, output
        check_replay(node.folder / "export.gz")
        expect_same_points(old, reader)
    for query in "SHOW DATABASES", "SHOW CONTINUOUS QUERIES":
        assert reader.query(query) == old.query(query), reader.query(query)
    old.put(f"power solar=1 {T0 + 5}", db="house")
    writer.put(f"meter home=1 {T0 + 5}", db="solar")
    status, output = run(node, ["sh", "-ec", steps[0] + steps[3]])
    assert status == 1 and "problems: 2" in output, output
    assert "house.autogen.power: solar has 201 values in InfluxDB and 200" in output


def a_bucket_of_version_2_is_imported_as_written(node):
    """A shell function stands in for the export, which is plain line protocol."""
    server = Influx(node)
    guide = (ROOT / "docs/guides/migrate-from-influxdb.md").read_text()
    (steps,) = re.findall(r"```bash\n(.*?)```", guide, re.DOTALL)
    shutil.copy(SCRIPT, node.folder)
    (node.folder / "token").write_text("unused")
    export = f"influxd() {{ echo 'power,room=a w=5 {T0}000000000'; }}\n"
    steps = export + steps.replace("8087", str(server.port))
    status, output = run(node, ["sh", "-ec", steps])
    assert status == 0, output
    query = "/query?db=BUCKET&epoch=s&q=SELECT+w+FROM+autogen.power"
    (result,) = node.request("GET", query).json()["results"]
    assert result["series"][0]["values"] == [[T0, 5]], result
    assert "BUCKET" in node.request("GET", "/query?q=SHOW+DATABASES").text


def real_exports_are_imported(_):
    if shutil.which("influx_inspect") == str(FILES / "influx_inspect"):
        variables = {**os.environ, "GOBIN": str(BUILD), "CGO_ENABLED": "0"}
        subprocess.run(["go", "install", INSPECT], env=variables, check=True)
    for case in export_is_imported_twice, guide_works_as_written:
        with temporary_node() as node:
            case(node)


def write_items(path, item_count, day_count):
    """One value a day, shard by shard like an export. Returns each count and sum."""
    dice, sums = random.Random(1), [0] * item_count
    with path.open("w") as file:
        file.write(
            "# DML\n# CONTEXT-DATABASE:items\n# CONTEXT-RETENTION-POLICY:autogen\n"
        )
        for week in range(T0 - day_count * DAY_S, T0, 7 * DAY_S):
            for item in range(item_count):
                head = f"Item{item}" + (f",item=Item{item}" if item % 2 else "")
                for time_s in range(week + item, min(T0, week + 7 * DAY_S), DAY_S):
                    value = dice.randrange(300) / 2
                    sums[item] += value
                    time_ms = time_s * 1000 + dice.randrange(1000)
                    file.write(f"{head} value={value} {time_ms}000000\n")
    return {f"Item{item}": [day_count, total] for item, total in enumerate(sums)}


def large_import_loses_and_refuses_nothing(node):
    expected = write_items(node.folder / "items", 2000, 5 * 365)
    server = Influx(node)
    limit_files(server, 1024)
    importer = subprocess.Popen(
        import_command(server, "items"), cwd=node.folder, stdout=sys.stderr
    )
    node.started.append(importer)
    delays, began = [], time.monotonic()
    while importer.poll() is None:
        sent = time.monotonic()
        response = server.ask("POST", "/write?db=live", f"live n={len(delays)}i")
        assert response.status == 204, response.text
        delays.append(time.monotonic() - sent)
        time.sleep(0.2)
    assert importer.returncode == 0
    delays.sort()
    print(
        f"# import {time.monotonic() - began:.0f} s; {len(delays)} live writes: "
        f"median {delays[len(delays) // 2]:.3f} s, longest {delays[-1]:.3f} s"
    )

    def check(when):
        client = Client(server.port)
        found = client.query("SELECT count(value), sum(value) FROM /^Item/", "items")
        assert {each["name"]: each["values"][0][1:] for each in found} == expected
        assert client.values("SELECT count(n) FROM live", "live") == [[len(delays)]]
        assert len(client.query("SHOW TAG VALUES WITH KEY = item", "items")) == 1000
        server.stop()
        paths = list(node.state.rglob("*"))
        count = sum(path.suffix == ".qres" for path in paths)
        size = sum(path.stat().st_blocks * 512 for path in paths)
        files = sum(path.is_file() for path in paths)
        print(f"# {when}: {count} segments, {files} files, {size / 1e6:.0f} MB")
        return count

    check("imported")
    tend = [BUILD / "qresd", "--state", node.state, "--tend"]
    subprocess.run([*tend, "--stdin", "x"], input=b"", capture_output=True, check=True)
    server = Influx(node)
    limit_files(server, 1024)
    assert check("compacted") <= 4 * len(expected)


CASES = (
    points_without_tags_merge_everywhere,
    a_point_corrects_the_last_old_row_without_tags,
    streams_outnumber_the_descriptors,
    export_is_imported_twice,
    guide_works_as_written,
    a_bucket_of_version_2_is_imported_as_written,
)
LONG_CASES = real_exports_are_imported, large_import_loses_and_refuses_nothing

if __name__ == "__main__":
    if not (shutil.which("influxd") and shutil.which("influx")):
        print("SKIPPED: requires influxd and influx")
        sys.exit(77)
    sys.exit(main(CASES + LONG_CASES if NAMES else CASES))

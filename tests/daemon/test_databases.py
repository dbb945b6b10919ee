#!/usr/bin/env python3
"""test_databases.py: the streams, retention and files of databases and policies.

Usage: test_databases.py BUILD [STRIDE] [CASE...]. Prints TAP. Each kind of fault
hits every STRIDE-th I/O call.
"""

import http.client
import json
import shutil
import sys
import tarfile
from contextlib import suppress
from urllib.parse import urlencode

from command_faults import sweep
from forward_peers import Mock, Site, forward
from harness import COUNT, DAY_S, ROOT, clock, main, trust_clock
from influx_recorder import T0, Influx, column, rollups, run_at, segments, table
from influxql_command import QUIET, command, values

STRIDE = COUNT or 12
STATE_0_4 = ROOT / "tests/compat/released/0.4/stored/recorder/state.tar.gz"
END_0_4_S = 1772582400  # 2026-03-04, after its last row


def put(server, parameters, value, time_s=T0, name="m"):
    route = "/api/v2/write" if "bucket" in parameters else "/write"
    # The parser remembers the stream of a repeated line.
    text = f"{name},id=a v={value} {time_s}\n" * 3
    response = server.write(text, f"{route}?precision=s&{parameters}")
    assert response.status == 204, response.text


def ask(server, text, route="/query?"):
    response = server.ask("POST", route + urlencode({"q": text}))
    results = json.loads(response.text)["results"]
    assert not any("error" in each for each in results), results
    return [row for each in results[0].get("series", []) for row in each["values"]]


def execute(state, text):
    done = command(state, text)
    assert done.returncode == 0, done.stderr


def read(state, source):
    return sorted(row[0] for row in values(state, f"SELECT v FROM {source}"))


def streams(node):
    return sorted(path.name for path in (node.state / "archive").iterdir())


def each_policy_has_its_own_stream(node):
    server = Influx(node, *QUIET)
    for round_ in (0, 10):
        for value, parameters in enumerate(("db=a", "bucket=b", "bucket=a/K%C3%BC")):
            put(server, parameters, round_ + value)
    ask(server, 'ALTER RETENTION POLICY "Kü" ON a DEFAULT')
    put(server, "db=a", 13, T0 + 1)
    put(server, "", 14, T0 + 2)
    put(server, "db=a", 15, name="x@y@z")
    assert server.write("m v=1", "/write?db=" + "d" * 241).status == 400
    assert ask(server, "SHOW DATABASES") == [["a"], ["b"]]
    assert 'stream="m@a@Kü"' in server.ask("GET", "/metrics").text
    for name, value in ("m%40a%40autogen", "10"), ("m@a@K%C3%BC", "13"):
        text = server.ask("GET", f"/api/v1/streams/{name}/samples").text
        assert text.endswith(f",{value}\n"), text
    node.crash(server.process)
    server = Influx(node, *QUIET)
    put(server, "db=b", 21)
    put(server, "db=a&rp=autogen", 20)
    server.stop()
    assert streams(node) == ["m", "m@@", "m@a@K%C3%BC", "m@b@autogen", "x%40y%40z"]
    assert column(node, "m", "v") == column(node, "m@a@autogen", "v") == ["20"]
    assert column(node, "m@a@Kü", "v") == ["12", "13"]
    assert column(node, "x@y@z", "v") == ["15"]
    assert table(node, "m@c@autogen") == []
    assert read(node.state, "b..m") == [14, 21]
    assert read(node.state, "m") == [12, 13, 14, 20, 21]


def listed_names_select_one_stream(node):
    server = Influx(node, *QUIET)
    names = ["m", "m@b@Kü", "m%40b%40K%C3%BC", "a@b@c", "z", "z@@"]
    put(server, "db=a", 0)
    put(server, "db=b&rp=K%C3%BC", 1)
    for value, name in enumerate(["m@b@Kü", *names[3:]], 2):
        put(server, "", value, name=name)
    metrics = server.ask("GET", "/metrics").text
    dashboard = "/api/v1/query?names=streams&"
    assert ask(server, "SHOW MEASUREMENTS", dashboard) == sorted([n] for n in names)
    for value, name in enumerate(names):
        assert f'stream="{name}"' in metrics, name
        assert column(node, name, "v") == [str(value)], name
        (row,) = ask(server, f'SELECT v FROM "{name}"', dashboard)
        assert row[1] == value, name
    assert server.ask("POST", dashboard + "q=DELETE+FROM+m").status == 403
    server.stop()


def dropping_spares_other_sources(node):
    server = Influx(node, *QUIET)
    put(server, "", 1, name="shared")
    for name in ("m", "shared", "x", "y"):
        put(server, "db=a", 2, T0 + 1, name)
    put(server, "db=b", 3, name="other")
    server.stop()
    assert node.record(f"time,v\n{T0},4\n", *QUIET) == 0
    assert "x is a measurement of the database a" in node.said
    lines = f"m,id=a v=5 {T0}\ny,id=a v=6 {T0}\n"
    assert node.end(node.start("--stdin", "y", *QUIET), lines) == 0
    server = Influx(node, *QUIET)
    ask(server, "DROP DATABASE a; CREATE DATABASE a")
    kept = [read(node.state, "a.." + name) for name in ("shared", "m", "other")]
    assert kept == [[1], [5], []], kept
    assert 4 in read(node.state, "x") and 6 in read(node.state, "y")
    put(server, "db=a", 7, T0 + 2)
    assert ask(server, "SHOW DATABASES") == [["b"], ["a"]]
    node.crash(server.process)
    assert read(node.state, "a..m") == [5, 7]


def write_policies(node, *options):
    node.state.mkdir()
    execute(
        node.state,
        "CREATE DATABASE a WITH DURATION 10d NAME days;"
        "CREATE RETENTION POLICY hour ON a DURATION 1h REPLICATION 1",
    )
    server = Influx(node, *QUIET, *options, QRES_CLOCK=clock(T0))
    put(server, "db=a", 1)
    put(server, "db=a", 2, T0 - 400 * DAY_S)
    put(server, "db=a&rp=hour", 3)
    put(server, "db=a&rp=autogen", 4)
    put(server, "", 5)
    server.stop()


def a_duration_is_the_retention(node):
    write_policies(node)
    Influx(node, QRES_CLOCK=clock(T0 + 900 * DAY_S)).stop()
    assert "retention waits" in node.said
    for days, kept in (1, [1, 2, 3, 4, 5]), (10, [1, 2, 4, 5]), (11, [4, 5]):
        run_at(node, T0 + days * DAY_S, "")
        assert read(node.state, "m") == kept, days


def rollups_end_with_their_policy(node):
    limits = ("--keep-days", "3", "--keep-hours-days", "100")
    write_policies(node, *limits)
    trust_clock(node, T0 + DAY_S)
    assert node.end(node.start("--tend", *limits, QRES_CLOCK=clock(T0 + DAY_S))) == 0
    for days, kept in (5, {"m"}), (11, set()):
        run_at(node, T0 + days * DAY_S, "", *limits)
        assert not any(segments(node, name) for name in streams(node))
        names = {path.parent.name for path in rollups(node)}
        assert names == kept | {"m@@", "m@a@autogen"}, names


def damage_deletes_nothing(node):
    write_policies(node)
    catalog = node.state / "databases/catalog"
    intact = catalog.read_bytes()
    catalog.write_bytes(intact.replace(b"days 8", b"days 1"))
    run_at(node, T0 + 20 * DAY_S, "")
    assert "databases/catalog is damaged" in node.said
    assert read(node.state, "a..m") == [1, 2, 5]
    shutil.rmtree(catalog.parent)
    server = Influx(node, QRES_CLOCK=clock(T0 + 20 * DAY_S))
    put(server, "db=b", 6)
    server.stop()
    assert "databases/catalog is missing" in node.said
    assert read(node.state, "a.hour.m") == [3, 5]
    assert read(node.state, "b..m") == [5, 6]
    catalog.write_bytes(intact)
    (node.state / "archive/m/owner").write_text("qres owner 1 a@hour\n00000000\n")
    run_at(node, T0 + 20 * DAY_S, "")
    assert "owner is damaged" in command(node.state, "SELECT v FROM b..m").stderr
    assert command(node.state, "SELECT v INTO b..n FROM b..m").returncode != 0
    execute(node.state, "DROP DATABASE a")
    assert read(node.state, "m") == [1, 2, 5, 6]


def start_iobroker(server):
    """The requests of its InfluxDB 1 adapter, with a retention of one day."""
    if ["iobroker"] not in ask(server, "show databases"):
        ask(server, 'create database "iobroker"')
    policies = ask(server, 'SHOW RETENTION POLICIES ON "iobroker"')
    (name,) = (row[0] for row in policies if row[4])
    ask(
        server,
        f'ALTER RETENTION POLICY "{name}" ON "iobroker" DURATION 86400s '
        "REPLICATION 1 SHARD DURATION 3600s DEFAULT",
    )


def release_0_4_keeps_its_rows(node):
    with tarfile.open(STATE_0_4) as archive:
        archive.extraction_filter = getattr(tarfile, "data_filter", None)
        archive.extractall(node.state.parent)
    before = {name: table(node, name) for name in streams(node)}
    retained = set(rollups(node))
    server = Influx(node, *QUIET, QRES_CLOCK=clock(END_0_4_S))
    start_iobroker(server)
    for value, database in enumerate(("iobroker", "b")):
        put(server, f"db={database}", value, name="climate")
    server.stop()
    for value, database in enumerate(("iobroker", "b")):
        assert read(node.state, f"{database}..climate WHERE id = 'a'") == [value]
    run_at(node, END_0_4_S + 5 * DAY_S, "", *QUIET)
    assert read(node.state, "climate WHERE id = 'a'") == [1]
    execute(node.state, "DROP DATABASE iobroker")
    for name, rows in before.items():
        assert table(node, name) == rows, name
    assert retained & set(rollups(node))


def idle_durations_stay_without_effect(node):
    """Up to release 0.7, no policy of a single namespace expired rows."""
    text = "qres databases 1 shared\nd a p\np p 86400000000000 0 1\n98b14541\n"
    catalog = node.state / "databases/catalog"
    catalog.parent.mkdir(parents=True)
    catalog.write_text(text)
    server = Influx(node, *QUIET, QRES_CLOCK=clock(T0))
    put(server, "db=a", 1)
    server.stop()
    assert "are now unlimited" in node.said, node.said
    run_at(node, T0 + 5 * DAY_S, "", *QUIET)
    assert read(node.state, "a..m") == [1] and "unlimited" not in node.said


def forwarding_keeps_databases_apart(node):
    target, hub = Mock(), Site(node, "hub").start()
    north = Site(node, "north").start(*forward(hub.url), "--forward", target.url)
    put(north, "db=a", 1)
    put(north, "db=b", 2)
    node.wait_for(lambda: hub.table("m") and hub.table("m@b@autogen"))
    assert column(hub.node, "m", "v") == ["1"]
    assert column(hub.node, "m@b@autogen", "v") == ["2"]
    names = {"m", "m@b@autogen"}
    node.wait_for(lambda: {line.split(",")[0] for line in target.lines} == names)


def statements_survive_faults(node):
    write_policies(node)
    prepared = node.folder / "prepared"
    shutil.copytree(node.state, prepared / "state")
    old = (node.state / "databases/catalog").read_text()
    for text, kept in (
        ("ALTER RETENTION POLICY days ON a DURATION 20d", [1, 2, 3, 4, 5]),
        ("DROP RETENTION POLICY days ON a", [3, 4, 5]),
        ("DROP DATABASE a", [5]),
    ):
        new = None
        words = ("query", "--state", "state", "--influxql", text)
        for run in sweep(prepared, *words, stride=STRIDE):
            state = run.root / "state"
            catalog = (state / "databases/catalog").read_text()
            new = new or catalog
            if catalog != new:
                rows = read(state, "m")
                assert run.status != 0 and catalog == old, run
                assert set(kept) <= set(rows) and (1 in rows) == (2 in rows), run
                execute(state, text)
            assert new != old and read(state, "m") == kept, run


def first_writes_survive_faults(node):
    """Rows that were acknowledged, or are sent again, stay in their database."""

    def attempt(fault, number):
        shutil.rmtree(node.state, ignore_errors=True)
        server = Influx(node, *QUIET, preload=node.note_synced())
        first = len(node.disk.calls())
        node.disk.plan(**{fault: number and first + number})
        unsent = {"a": 1, "b": 2}
        with suppress(OSError, http.client.HTTPException):
            for name, value in list(unsent.items()):
                body = f"m,id=a v={value} {T0}".encode()
                response = server.ask("POST", f"/write?precision=s&db={name}", body)
                assert response.status in (204, 503), response.text
                if response.status == 204:
                    del unsent[name]
        count = len(node.disk.calls()) - first
        node.crash(server.process)
        node.disk.cut_power(keep_names=number // STRIDE % 2 == 1)
        server = Influx(node, *QUIET)
        for name, value in unsent.items():
            put(server, f"db={name}", value)
        node.crash(server.process)
        rows = [read(node.state, f"{name}..m") for name in "ab"]
        assert rows == [[1], [2]], (fault, number, rows)
        return count

    count = attempt("fail", 0)
    for first, fault in (1, "fail"), (1 + STRIDE // 2, "crash"):
        for number in range(first, count + 1, STRIDE):
            attempt(fault, number)


CASES = (
    each_policy_has_its_own_stream,
    listed_names_select_one_stream,
    dropping_spares_other_sources,
    a_duration_is_the_retention,
    rollups_end_with_their_policy,
    damage_deletes_nothing,
    release_0_4_keeps_its_rows,
    idle_durations_stay_without_effect,
    forwarding_keeps_databases_apart,
    statements_survive_faults,
    first_writes_survive_faults,
)

if __name__ == "__main__":
    sys.exit(main(CASES))

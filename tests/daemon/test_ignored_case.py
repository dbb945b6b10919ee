#!/usr/bin/env python3
"""test_ignored_case.py: names that differ only in case, on a file system like exFAT.

Usage: test_ignored_case.py BUILD [CASE...]. Prints TAP. A preloaded library imitates
such a file system in the state directory.
"""

import os
import shutil
import signal
import sys

from forward_peers import Mock, forward
from harness import main, named_library, preload_variables, run_program
from influx_recorder import Influx, column
from influxql_command import QUIET, T0, values
from test_influxql_databases import cells, write

LIBRARY = named_library("ignored_case")
os.environ.update(preload_variables(LIBRARY))


def start(node, *options):
    return Influx(node, *QUIET, *options, preload=LIBRARY)


def qres(*words):
    done = run_program("qres", *words)
    assert done.returncode == 0, done
    return done.stdout


def directories(node):
    return {path.name for path in (node.state / "archive").iterdir()}


def measurements_stay_apart(node):
    names = ["mW", "MW", "mw", "°C", "°c", "mW.TEXT", "mW."]
    lines = [f"{name},id=a v={i}" for i, name in enumerate(names)]
    server = start(node)
    write(server, [f"{line} {T0}" for line in lines])
    node.crash(server.process)
    server = start(node)
    write(server, [f"{line} {T0 + 1}" for line in reversed(lines)])
    assert cells(server, "SHOW MEASUREMENTS") == sorted(names)
    assert 'stream="MW"' in server.ask("GET", "/metrics").text
    assert server.ask("GET", "/api/v1/streams/MW/samples").text.endswith(",1\n")
    server.stop()
    assert directories(node) == {
        *("mW", "%4D%57", "%6Dw", "%C2%B0C", "%C2%B0%63"),
        *("%6D%57.%54%45%58%54", "%6D%57%2E"),
    }
    backup = node.folder / "backup"  # here, case matters
    qres("backup", "--state", node.state, backup)
    shutil.rmtree(node.state)
    qres("restore", "--state", node.state, backup)
    qres("check", "--state", node.state)
    for state in node.state, backup:
        assert sorted(qres("query", "--state", state).split()) == sorted(names)
        for i, name in enumerate(names):
            assert qres("query", "--state", state, name).count(f",a,{i}\n") == 2, name
    assert column(node, "Mw", "v") == []
    values(node.state, "SELECT v + 8 INTO Mw FROM MW; DROP MEASUREMENT MW")
    assert values(node.state, "SELECT sum(v) FROM MW, Mw, mW, mw") == [[18], [0], [4]]


def databases_and_policies_stay_apart(node):
    places = [(db, rp, name) for db in "aA" for rp in "pP" for name in "mM"]
    for time_s, order in (T0, 1), (T0 + 1, -1):
        server = start(node)
        for i, (db, rp, name) in list(enumerate(places))[::order]:
            write(server, [f"{name} v={i} {time_s}"], f"db={db}&rp={rp}")
        server.stop()
    for i, (db, rp, name) in enumerate(places):
        assert values(node.state, f"SELECT v FROM {db}.{rp}.{name}") == [[i], [i]]
        assert column(node, f"{name}@{db}@{rp}", "v") == [str(i)] * 2
    values(node.state, "DROP DATABASE A; DROP RETENTION POLICY p ON a")
    assert values(node.state, "SELECT sum(v) FROM M, m") == [[6], [4]]


def aliases_are_forwarded_and_restored_by_name(node):
    mock = Mock()
    server = start(node, *forward(mock.url))
    write(server, [f"mW v=1 {T0}", f"MW v=2 {T0}"], "db=a")
    node.wait_for(lambda: {line[:2] for line in mock.lines} == {"mW", "MW"})
    backup = node.folder / "backup"
    qres("backup", "--state", node.state, backup)
    server.stop()
    shutil.rmtree(node.state)
    server = start(node)
    for name, wanted in ("MW", [2]), ("mW", [2, 1]):  # the alias changes hands
        qres("restore", "--state", node.state, backup, name)
        assert cells(server, "SELECT v FROM MW, mW", db="a") == wanted
    server.stop()


def one_namespace_deletes_only_the_typed_name(node):
    (node.state / "archive").mkdir(parents=True)
    server = start(node)
    write(server, ["mW v=1 1", f"{'L' * 100} v=1 1"], "db=a")
    assert cells(server, "SELECT v FROM MW") == []
    assert cells(server, "DROP MEASUREMENT MW; SELECT v FROM mW") == [1]
    response = server.write(f"l{'L' * 99} v=2 1")
    assert response.status == 400 and "ignores case" in response.text, response.text
    server.stop()


def configured_streams_keep_their_names(node):
    config = node.folder / "qres.ini"
    config.write_text("rule = hot: OVEN:v > 1\n")
    server = start(node, "--config", str(config), "--post", "oven")
    write(server, ["OVEN v=2"])
    node.hear(server.process, "OVEN: rule hot is firing")
    config.write_text("[stream Oven]\npost = yes\n")
    server.process.send_signal(signal.SIGHUP)
    node.hear(server.process, "ignores case")
    write(server, ["OVEN v=3"])
    server.stop()
    for name, status in ("oven", 0), ("Oven", 3), ("OVEN", 3):
        process = node.start("--stdin", name, *QUIET, preload=LIBRARY)
        assert node.end(process, f"time,v\n{T0},1\n") == status, node.said
    assert column(node, "oven", "v") == ["1"]
    assert column(node, "OVEN", "v") == ["2", "3"]


CASES = (
    measurements_stay_apart,
    databases_and_policies_stay_apart,
    aliases_are_forwarded_and_restored_by_name,
    one_namespace_deletes_only_the_typed_name,
    configured_streams_keep_their_names,
)

if __name__ == "__main__":
    sys.exit(main(CASES))

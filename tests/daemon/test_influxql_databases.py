#!/usr/bin/env python3
"""test_influxql_databases.py: what statements see and change, unlike in InfluxDB.

Usage: test_influxql_databases.py BUILD. Prints TAP.
"""

import json
import sys
from urllib.parse import urlencode

from harness import main, run_program
from influx_recorder import Influx
from influxql_command import QUIET, T0


def send(server, text, method="POST", headers=None, **parameters):
    path = "/query?" + urlencode({"q": text, "epoch": "s", **parameters})
    return server.ask(method, path, None, headers)


def result(server, text, **parameters):
    response = send(server, text, **parameters)
    assert response.status == 200, response.text
    return json.loads(response.text)["results"][-1]


def cells(server, text, **parameters):
    """The last column."""
    found = result(server, text, **parameters)
    assert "error" not in found, found
    return [row[-1] for one in found.get("series", []) for row in one.get("values", [])]


def write(server, lines, parameters=""):
    response = server.write("\n".join(lines), f"/write?precision=s&{parameters}")
    assert response.status == 204, response.text


def a_union_answers_as_one_stream(node):
    rows = [
        f",id={i % 4} v={i * 37 % 1009},f{i % 3}={i}i {T0 + i * 20 + i // 900 * 2**22}"
        for i in range(2700)
    ]
    server = Influx(node, *QUIET)
    write(server, ["whole" + row for row in rows])
    for part, parameters in (
        (rows[:900:2], "db=a"),
        (rows[1:1800:2], ""),
        (rows[900::2], "db=b&rp=p"),
    ):
        write(server, ["parts" + row for row in part], parameters)
    server.stop()
    node.tend("x", *QUIET)
    assert any(path.stat().st_size for path in node.state.glob("rollups/parts@*/*"))
    server = Influx(node, *QUIET)
    write(server, ["parts" + row for row in rows[1801::2]], "db=b")
    for text in (
        "SELECT * FROM {}",
        "SELECT v FROM {} GROUP BY id ORDER BY time DESC LIMIT 3 OFFSET 2",
        "SELECT v FROM {} LIMIT 5 OFFSET 898",
        "SELECT difference(v) FROM {} GROUP BY *",
        "SELECT first(v) FROM {} GROUP BY id",
        "SELECT last(*) FROM {}",
        "SELECT integral(v), median(v) FROM {}",
        "SELECT sum(v), count(f1), max(v) FROM {} GROUP BY time(2h) fill(none)",
        "SELECT sum(v) FROM {} GROUP BY time(5m) fill(none) ORDER BY time DESC LIMIT 3",
        "SHOW FIELD KEYS FROM {}",
        "SHOW TAG VALUES FROM {} WITH KEY = id",
    ):
        expected = send(server, text.format("whole")).text.replace("whole", "parts")
        assert '"values"' in expected, expected
        assert send(server, text.format("parts")).text == expected, text
    count = "SELECT count(v) FROM parts"
    assert cells(server, count, db="unknown", rp="any") == [900]
    assert cells(server, count, db="a", rp="any") == [900]
    assert cells(server, f"{count}, b.p.parts", db="a") == [2250]
    options = ("--state", node.state, "--database", "a")
    done = run_program("qres", "query", *options, "--influxql", count)
    assert done.stdout.endswith(",1350\n"), done
    assert run_program("qres", "query", *options, "parts").returncode == 2
    assert "name required" in result(server, "DELETE FROM parts")["error"]
    assert "not found" in result(server, "DELETE FROM parts", db="typo")["error"]
    assert cells(server, f"DROP DATABASE a; {count}", db="a") == [900]
    assert cells(server, count) == [2250]
    server.stop()


def many_measurements_share_the_log(node):
    server = Influx(node, *QUIET)
    write(server, [f"m{i},id={i} v={i} {T0}" for i in range(10, 30)])
    assert cells(server, "SELECT v FROM /m/") == list(range(10, 30))
    assert len(cells(server, "SHOW TAG VALUES WITH KEY = id")) == 20
    assert cells(server, "SHOW DATABASES") == ["qres"]
    server.stop()


def named_streams(server, text, verb, **parameters):
    (message,) = result(server, text, **parameters)["messages"]
    assert verb in message["text"], message
    return message["text"].split(": ")[-1].split(", ")


def a_database_deletes_its_own_measurement(node):
    assert node.record(f"time,v\n{T0},1\n", *QUIET) == 0
    server = Influx(node, *QUIET)
    write(server, ["m,id=a v=2 2"], "db=a&rp=p")
    write(server, ["m,id=a v=1 1", "n,id=a v=1 1"])
    for name, stream in ("m", "m@@"), ("n", "n"):
        for text in (
            f"DROP MEASUREMENT {name}",
            f"DELETE FROM {name} WHERE time > 0",
            f"DROP SERIES FROM /{name}/ WHERE id = 'a'",
        ):
            write(server, [f"{name},id=a v=2 2"], "db=a&rp=p")
            for _ in range(2):
                assert named_streams(server, text, "skipped", db="a") == [stream]
                assert cells(server, f"SELECT v FROM {name}") == [1], text
    write(server, ["m v=3 3"], "db=a")
    text = "CREATE DATABASE b; DELETE FROM m, x"
    assert named_streams(server, text, "applied", db="b") == ["m@@", "x"]
    assert cells(server, "SELECT v FROM m, x") == [3]
    server.stop()


def replies_name_all_shared_streams(node):
    server = Influx(node, *QUIET)
    names = [f"{'m' * 80}{i}" for i in range(10, 30)]
    write(server, [f"{name},id=a v=1 1" for name in names])
    cells(server, "CREATE DATABASE a")
    assert named_streams(server, "DELETE FROM /m/", "skipped", db="a") == names
    assert named_streams(server, "DELETE WHERE id = 'a'", "applied", db="a") == names
    assert cells(server, "SELECT v FROM /m/") == []
    server.stop()


def an_unknown_database_has_only_shared_streams(node):
    server = Influx(node, *QUIET)
    write(server, ["m v=1 1", "one v=1 1", "two v=1 1"], "db=a")
    write(server, ["m v=10 1", "two v=10 1"], "db=a&rp=long")
    write(server, ["m v=100 1", "both v=100 1"], "db=b")
    write(server, ["both v=5 1", "shared v=5 1"])
    for source, database, error in (
        ("typo..m", "a", "not found: typo"),
        ("typo..both", "a", "not found: typo"),
        ("typo..absent", "a", "not found: typo"),
        ("shared, typo.././", "a", "not found: typo"),
        ("(SELECT v FROM typo..m)", "a", "not found: typo"),
        ("m", "A", "not found: A"),
        ("m", "", "name required"),
    ):
        found = result(server, f"SELECT v INTO a..m FROM {source}", db=database)
        assert error in found.get("error", ""), (source, found)
    for source, database, total in (("m", "a", 1), ("both", "A", 5), ("/./", "A", 5)):
        text = f"SELECT v INTO a..c FROM qres..shared; SELECT sum(v) FROM {source}"
        found = result(server, text, db=database)
        assert found["series"][0]["values"] == [[0, total]], found
    for text in (
        "SELECT sum(v) FROM m",
        "SELECT sum(v) FROM (SELECT v FROM A..m)",
        "SELECT sum(v) FROM /^one$/",
        "DROP MEASUREMENT both",
    ):
        assert result(server, text, db="A")["error"] == "database not found: A", text
    assert cells(server, "SELECT v FROM absent", db="A") == []
    assert cells(server, "SHOW SERIES ON A") == ["both", "shared"]
    assert cells(server, "SHOW MEASUREMENTS ON A") == ["both", "shared"]
    server.stop()


def only_writers_change_databases(node):
    changes = (
        "DROP DATABASE a",
        "DROP RETENTION POLICY autogen ON a",
        "ALTER RETENTION POLICY autogen ON a DURATION 1w",
        "CREATE RETENTION POLICY p ON a DURATION 1h REPLICATION 1 DEFAULT",
        "SHOW DATABASES; DELETE FROM m",
        "SELECT v * 2 INTO m FROM m",
    )

    def expect_refusals(method, headers=None):
        for text in changes:
            assert send(server, text, method, headers, db="a").status == 403, text
        status = send(server, "CREATE DATABASE b", method, headers).status
        assert status == (403 if method == "POST" else 200)
        assert cells(server, "SHOW DATABASES") == ["a"]

    server = Influx(node, *QUIET)
    assert cells(server, "CREATE DATABASE a; SHOW DATABASES", method="GET") == ["a"]
    expect_refusals("GET", {"User-Agent": "Mozilla/5.0"})
    expect_refusals("GET", {"Sec-Fetch-Site": "cross-site"})
    expect_refusals("POST", {"Origin": "null"})
    expect_refusals("HEAD")
    server.stop()
    server = Influx(node, *QUIET, "--http-read-only", "yes")
    expect_refusals("GET")
    expect_refusals("POST")
    server.stop()


if __name__ == "__main__":
    sys.exit(
        main(
            [
                a_union_answers_as_one_stream,
                many_measurements_share_the_log,
                a_database_deletes_its_own_measurement,
                replies_name_all_shared_streams,
                an_unknown_database_has_only_shared_streams,
                only_writers_change_databases,
            ]
        )
    )

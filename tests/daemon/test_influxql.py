#!/usr/bin/env python3
"""test_influxql.py: InfluxQL's limits, access rules, command and large inputs.

Usage: test_influxql.py BUILD [CASE...]. Prints TAP. The language itself is tested in
test_influxql_reference.py.
"""

import base64
import json
import math
import random
import select
import socket
import sys
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from pathlib import Path
from urllib.parse import urlencode

from harness import main, wait_until
from influx_recorder import TOKEN, Influx, segments
from influxql_command import QUIET, T0, command, result, values

FORM = {"Content-Type": "application/x-www-form-urlencoded;charset=UTF-8"}


def post(server, text, path="/query?epoch=s", headers=None):
    form = urlencode({"q": text})
    response = server.ask("POST", path, form, {**FORM, **(headers or {})})
    body = json.loads(response.text)
    return response.status, body.get("results", [body])[0]


def record(node, lines):
    assert node.record("".join(f"{line}\n" for line in lines), *QUIET) == 0, node.said


def errors_name_the_construct_or_limit(node):
    server = Influx(node, "--max-query-points", "500")
    server.write("\n".join(f"m,id={'a' * 40}! v={i} {T0 + i}" for i in range(600)))
    server.write("\n".join(f"long v=1 {T0 + i}" for i in range(9000)))
    for status, text, words in (
        (400, "DROP SHARD 1", "unsupported statement DROP SHARD"),
        (400, "SHOW TAG KEY", "expected EXACT or CARDINALITY"),
        (400, "EXPLAIN SELECT v FROM m", "unsupported statement EXPLAIN"),
        (400, "SELECT v FROM (SELECT v INTO n FROM m)", "found INTO"),
        (400, "SELECT v FROM m WHERE v > $low", "variable $low"),
        (400, "SELECT v\nFORM m", "found FORM, expected FROM at line 2, char 1"),
        (400, "SELECT v FROM m tz('../passwd')", "unknown time zone"),
        (400, "SELECT v FROM m" + " " * 65536, "length limit"),
        (400, "SELECT " + "(" * 9000, "nesting limit of 64"),
        (400, "SELECT " + "v+" * 9000, "limit of 1000 terms"),
        (400, "SELECT v FROM (" * 900, "nesting limit of 8"),
        (400, "SELECT " + "/v/," * 1001, "1000 regular expressions"),
        (200, "SELECT holt_winters(v, 1, 1) FROM m", "function holt_winters()"),
        (200, "SELECT meen(v) FROM m", 'did you mean "mean"'),
        (200, "SELECT v FROM m WHERE time < 5 OR time > 9", "OR of time ranges"),
        (200, "SELECT v FROM m WHERE id =~ /^(a+)+$/", "match limit"),
        (200, "SELECT v FROM m WHERE _name = 'm'", "condition on _name"),
        (200, "SELECT " + "v," * 99 + "v FROM long GROUP BY id", "rows to sort"),
        (200, "SELECT median(v) FROM m", "limit of 500 points"),
        (200, "SELECT sum(v) FROM m GROUP BY time(1s) fill(none)", "500 points"),
        (200, "SELECT sum(v) FROM m WHERE v = 1 GROUP BY time(1ns)", "500 points"),
    ):
        found, answer = post(server, text)
        assert found == status and words in answer["error"], (text[:60], answer)
        assert "series" not in answer
    assert post(server, "SELECT v FROM m", "/query?epoch=week")[0] == 400
    assert post(server, 'SELECT v FROM "../archive/m"') == (200, {"statement_id": 0})
    assert len(post(server, "SELECT v FROM m")[1]["series"][0]["values"]) == 600
    server.stop()


def slow_query(server):
    """Each of a million matches stays just within its limit."""
    server.write("\n".join(f'slow s="{"a" * 14}!" {T0 + i}' for i in range(2000)))
    return "SELECT count(s) FROM slow WHERE " + " OR ".join(["s =~ /^(a+)+$/"] * 500)


def queries_time_out(node):
    server = Influx(node, "--max-query-seconds", "1")
    assert "query timeout" in post(server, slow_query(server))[1]["error"]
    server.stop()


def queries_wait_while_recording_continues(node):
    server = Influx(node, "--max-query-seconds", "9999")
    form = urlencode({"q": slow_query(server)})
    request = (
        f"POST /query HTTP/1.1\r\nHost: localhost\r\nContent-Length: {len(form)}\r\n"
        f"Content-Type: {FORM['Content-Type']}\r\n\r\n{form}"
    )

    def is_occupied():
        with socket.create_connection(("127.0.0.1", server.port)) as probe:
            probe.sendall(b"GET /api/v1/streams/n/samples HTTP/1.1\r\n")
            probe.sendall(b"Host: localhost\r\n\r\n")
            return not select.select([probe], [], [], 1)[0]

    def occupy():
        peers = [socket.create_connection(("127.0.0.1", server.port)) for _ in "123456"]
        for peer in peers:
            peer.sendall(request.encode())
        node.wait_for(is_occupied)
        return peers

    peers = occupy()
    assert server.write(f"m v=7 {T0}").status == 204
    with ThreadPoolExecutor(24) as pool:
        panels = pool.map(post, [server] * 24, ["SELECT v FROM m"] * 24)
        for peer in reversed(peers):  # which cancels waiting and running queries
            peer.close()
        assert all(body["series"][0]["values"] == [[T0, 7]] for _, body in panels)
    peers = occupy()
    server.stop()


def read_token_changes_nothing(node):
    reader = "another-token-for-reading"
    for name, token in (("write", TOKEN), ("read", reader)):
        (node.folder / name).write_text(token)
        (node.folder / name).chmod(0o600)
    server = Influx(node, "--token-file", "write", "--read-token-file", "read")
    assert server.write(f"m v=1 {T0}", f"/write?precision=s&p={TOKEN}").status == 204
    basic = "Basic " + base64.b64encode(f"grafana:{reader}".encode()).decode()
    for scheme in (f"Token {reader}", f"Bearer {reader}", basic):
        header = {"Authorization": scheme}
        assert "series" in post(server, "SELECT v FROM m", headers=header)[1]
        assert post(server, "CREATE DATABASE d", headers=header)[0] == 403
        assert server.ask("GET", "/query?q=DROP+DATABASE+d", None, header).status == 403
        assert server.write("m v=2", headers=header).status == 403
    assert "series" in post(server, "SELECT v FROM m", f"/query?u=g&p={reader}")[1]
    assert post(server, "SELECT v FROM m")[0] == 401
    assert reader not in server.ask("GET", "/api/config", None, header).text
    queries = "/query", "/api/v1/spans", "/api/v1/names"
    for route in json.loads(server.ask("GET", "/api", None, header).text)["routes"]:
        if route.startswith("POST") and not route.endswith(queries):
            path = route.split()[1].replace("{name}", "m")
            assert server.ask("POST", path, "m v=3", header).status == 403, route
    server.stop()
    assert values(node.state, "SELECT v FROM m") == [[1]]
    for more, status, words in (
        ([], 2, "requires token-file"),
        (["--token-file", "read"], 0, "same"),  # it has rows, so it starts
    ):
        options = "--http", "0", "--read-token-file", "read", *more
        assert node.record("", *options) == status
        assert words in node.said, node.said
    server = Influx(node, "--http-read-only", "yes")
    assert "series" in post(server, "SELECT v FROM m", "/api/v1/query")[1]
    server.stop()


def command_prints_tables(node):
    record(node, [f'm,id=a\\,1 v=1.5,s="x" {T0}', f"m,id=b v=2 {T0}", f"n v=3 {T0}"])
    text = "SELECT v, s FROM m GROUP BY id; SELECT sum(v) FROM /./"
    assert command(node.state, text).stdout.splitlines() == [
        "time,id,v,s",
        '2025-06-01T00:00:00Z,"a,1",1.5,x',
        "2025-06-01T00:00:00Z,b,2,",
        "",
        "time,measurement,sum",
        "1970-01-01T00:00:00Z,m,3.5",
        "1970-01-01T00:00:00Z,n,3",
    ]
    assert command(node.state, "SHOW MEASUREMENTS").stdout == "name\nm\nn\n"
    output = node.folder / "out.jsonl"
    assert command(node.state, text + "; SELECT f(v) FROM m", "-o", output).returncode
    assert not output.exists()
    assert command(node.state, "SELECT v FROM n", "-o", output).returncode == 0
    assert json.loads(output.read_text()) == {"time": "2025-06-01T00:00:00Z", "v": 3}
    assert "no rows" in command(node.state, "SELECT v FROM none").stderr
    for options in (["m"], ["--last", "1h"], ["--npy"], ["--json", "--csv"]):
        assert command(node.state, text, *options).returncode == 2
    assert "state directory" in command(node.folder / "none", text).stderr
    (segment,) = node.state.glob("archive/m/series/*.qres")
    segment.write_bytes(segment.read_bytes()[:-40])
    done = command(node.state, text)
    assert done.returncode != 0 and segment.name in done.stderr
    assert done.stdout == ""


def plain_rows_are_fields(node):
    text = (
        "when,T (degC),note,n\n"
        '2025-06-01 02:30:00,21.50,"a, ""b""",9007199254740993\n'
        "2025-06-01 01:30:00,20.50,ok,1\n"
        "2025-06-02 02:00:00,NA,ok,2\n"
    )
    record(node, [f"x,id=a n=5 {T0}"])
    assert node.record(text, "--time-zone", "x=Europe/Berlin") == 0
    server = Influx(node)
    (series,) = post(server, 'SELECT "T (degC)", note, n FROM x')[1]["series"]
    assert series["values"] == [
        [T0 - 1800, 20.5, "ok", 1],
        [T0, None, None, 5],
        [T0 + 1800, 21.5, 'a, "b"', 9007199254740993],
        [T0 + 86400, None, "ok", 2],
    ]
    server.stop()
    assert values(node.state, "SELECT mean(/^T/), count(n) FROM x") == [[21, 4]]
    assert values(node.state, "SELECT sum(n) FROM x WHERE note = 'ok'") == [[3]]


def one_word_does_not_hide_the_readings_of_a_day(node):
    cells = ["about 1003.5", *["1003.25"] * 47]
    record(node, ["time,p", *(f"{T0 + 3600 * i},{p}" for i, p in enumerate(cells))])
    assert values(node.state, "SELECT sum(p) FROM x") == [[47 * 1003.25]]


def mixed_columns_get_a_warning(node):
    cells = ['v="ERR",n=1i,on=t', 'v=21.5,n=2.5,on="?"', "v=22"]
    server = Influx(node)
    post(server, "CREATE DATABASE home")
    server.write("\n".join(f"mix,d=a {x} {T0 + i}" for i, x in enumerate(cells)))
    server.write(f'two,d=a v=1 {T0}\ntwo,d=b v="off" {T0}')
    mixed, buckets = ["ERR", 21.5, 22], "FROM mix GROUP BY time(1s) fill(none)"
    for text, expected, cast in (
        ("v FROM mix", mixed, "v::float"),
        (f"last(v) AS t {buckets}", mixed, "v::float"),
        ("* FROM (SELECT v FROM mix)", mixed, "v::float"),
        ('"on" FROM mix', [True, "?"], '"on"::boolean'),
        (f"last(v::float) {buckets}", [21.5, 22], None),
        (f"v FROM mix WHERE time > {T0}s", [21.5, 22], None),
        ("n FROM mix", [1, 2.5], None),
        ("v FROM two GROUP BY d", [1, "off"], None),
        ("v INTO copy FROM mix", [3], None),
    ):
        answer = post(server, f"SELECT {text}", "/query?db=home")[1]
        assert [x[1] for each in answer["series"] for x in each["values"]] == expected
        warnings = [each["text"] for each in answer.get("messages", [])]
        assert len(warnings) == bool(cast) and all(cast in x for x in warnings), answer
    server.stop()


def long_lists_match_as_sets(node):
    names = ["room_0000_temp", "room_3999_temp", "room_4000_temp", "a.b", "axb", "ü/|"]
    record(node, [f"m,d={name} v={2**i} {T0}000000000" for i, name in enumerate(names)])
    rooms = [f"room_{i:04}_temp" for i in range(4000)]
    listed = "|".join(rooms)
    for condition, total in (
        (f"d =~ /^({listed})$/", 3),
        (f"d !~ /^({listed})$/", 60),
        (rf"d =~ /^(?:{listed}|a\.b|ü\/\||ax)$/", 43),
        (f"d =~ /^{'$|^'.join(rooms[1000:])}$/", 2),
        (f"absent =~ /^({listed}|)$/", 63),
        (r"d =~ /^(a\.b)$/", 8),
        ("d =~ /^(a.b|c)$/", 24),
        (r"d =~ /^(a\wb|c)$/", 16),
        ("d =~ /^ax|temp$/", 23),
        ("d =~ /^axb$|/", 63),
    ):
        found = values(node.state, f"SELECT sum(v) FROM m WHERE {condition}")
        assert found == [[total]], (condition[-40:], found)
    refused = command(node.state, f"SELECT v FROM m WHERE d =~ /{listed}/")
    assert "/^(a|b)$/, with punctuation escaped" in refused.stderr


def tag_values_are_filtered_by_value(node):
    keys = ["k,r=east,h=a", "k,r=west,h=east", "own,r=north,value=east", "own,r=east"]
    record(node, [f"{key} value=1 {T0}000000000" for key in keys])
    for rest, expected in (
        ("k WITH KEY = r WHERE value = 'east'", ["r=east"]),
        ("k WITH KEY = r WHERE value !~ /^east$/", ["r=west"]),
        ("k WITH KEY IN (r, h) WHERE value =~ /^east$/", ["h=east", "r=east"]),
        ("k WITH KEY = r WHERE value =~ /st/ AND h = 'a'", ["r=east"]),
        ("k WITH KEY = r WHERE 'west' = value OR h = 'a'", ["r=east", "r=west"]),
        ("k WITH KEY = r WHERE value::tag = 'east'", []),
        ("k, own WITH KEY = r WHERE value = 'east'", ["r=east", "r=north"]),
    ):
        series = result(node.state, f"SHOW TAG VALUES FROM {rest}").get("series", [])
        found = ["=".join(row) for each in series for row in each["values"]]
        assert found == expected, (rest, found)


def count_repeated_reads(server, query):
    """The bytes and calls with which a query process repeats a query."""

    def count_reads():
        query()
        pid, counts = server.process.pid, {}
        for child in Path(f"/proc/{pid}/task/{pid}/children").read_text().split():
            with suppress(OSError):
                if "influxql" in Path(f"/proc/{child}/cmdline").read_text():
                    words = Path(f"/proc/{child}/io").read_text().split()
                    counts[child] = int(words[1]), int(words[5])
        return counts

    def measure():
        before, after = count_reads(), count_reads()
        if len(before) != 1 or before.keys() != after.keys():
            return None
        return [b - a for a, b in zip(*before.values(), *after.values())]

    return wait_until(measure, "two queries in one process")


def one_of_many_series_is_read_alone(node):
    """The keys take 1 MB in the segment, and the rows 5 MB in the log."""
    chance = random.Random(128)
    ids = [f"{chance.getrandbits(160):x}" for _ in range(20_000)]
    record(node, [f"m,id={name} v=1 {T0}000000000" for name in ids])
    server = Influx(node, *QUIET)
    filler = json.dumps("a" * 200)
    for i in range(0, len(ids), 2000):
        lines = (f"m,id={name} v=2,s={filler} {T0 + 9}" for name in ids[i:][:2000])
        assert server.write("\n".join(lines)).status == 204
    one = f"FROM m WHERE id = '{ids[77]}'"

    def select():
        rows = post(server, f"SELECT v {one}")[1]["series"][0]["values"]
        assert [row[1] for row in rows] == expected, rows

    for change, expected in (
        (f"m,id={ids[77]} v=3 {T0 + 20}", [1, 2, 3]),
        (f"m,id={ids[77]} v=0 {T0 - 500_000}", [0, 1, 2, 3]),
        (f"m,id={ids[77]} v=5 {T0}", [0, 5, 2, 3]),
        (f"m,id={ids[77]} v=6 {T0 + 9}", [0, 5, 6, 3]),
        (f"DELETE {one} AND time = {T0}s", [0, 6, 3]),
    ):
        if change.startswith("DELETE"):
            assert "error" not in post(server, change)[1]
        else:
            assert server.write(change).status == 204
        size, _ = count_repeated_reads(server, select)
        assert size < 250_000, (change, expected, size)
    server.stop()


def repeated_queries_read_only_changes(node):
    """Gaps of two years keep the 20 segments apart."""
    record(node, [f"m,d=old v=1 {T0 - i * 63_000_000}000000000" for i in range(20)])
    server = Influx(node, *QUIET)
    for i in range(20):
        server.write(f'other{i},d=x s="{"a" * 30_000}" {T0}')
    show = "SHOW TAG VALUES FROM m WITH KEY = d"

    def ask(text):
        return [row[1] for row in post(server, text)[1]["series"][0]["values"]]

    def list_tags():
        assert ask(show) == ["old"]

    size, calls = count_repeated_reads(server, list_tags)
    assert size < 200_000 and calls < 60, (size, calls)
    for change, tags, total in (
        (f"m,d=new v=100 {T0}", ["new", "old"], 120),
        (f"m,d=old v=5 {T0}", ["new", "old"], 124),
        ("DELETE FROM m WHERE d = 'new'", ["old"], 24),
        (f"DELETE FROM m WHERE time = {T0}s", ["old"], 19),
        (f"m,d=new v=7 {T0}", ["new", "old"], 26),
    ):
        if change.startswith("DELETE"):
            assert "error" not in post(server, change)[1]
        else:
            assert server.write(change).status == 204
        assert ask(show) == ask(show.replace("FROM m", "")) == tags
        assert ask("SELECT sum(v) FROM m") == [total]
    oldest = segments(node, "m")[0]
    oldest.write_bytes(bytes(oldest.stat().st_size))
    assert oldest.name in post(server, show)[1]["error"]
    server.stop()


def results_beyond_influxdb(node):
    """The differences that docs/reference/influxql.md lists."""
    record(
        node,
        [
            f"m,id=a v=1i,n=-4i,u={2**63}u,f=1e16 {T0}",
            f'm,id=a v="broken",n=8i,u=5u,f=1 {T0 + 30}',
            f"m,id=a v=2.5,n=2i,f=-1e16 {T0 + 90}",
        ],
    )
    for text, expected in (
        ("count(v), sum(v), max(v), sum(f) FROM m", [[3, 3.5, 2.5, 1]]),
        ("sum(u), min(u) - 7 FROM m", [[2**63 + 5, -2]]),
        ("abs(n), exp(f) FROM m LIMIT 1", [[4, None]]),
        ("integral(n) FROM m GROUP BY time(1m)", [[255], [105]]),
        ("integral(n) FROM m ORDER BY time DESC", [[360]]),
        (
            f"sum(*) FROM (SELECT max(n) FROM m GROUP BY time(1m)) WHERE time > {T0}s",
            [[10]],
        ),
    ):
        assert values(node.state, "SELECT " + text) == expected, text


def rows_exceed_the_sort_buffers(node):
    """Two versions of every row overlap, in two months."""
    chance = random.Random(45)
    names = "abcdefghijklmnop"
    rows = {}
    for version in (names, names[:12]):
        lines = []
        for second in range(T0 - 1000, T0 + 35000):
            fields = {name: chance.randrange(90) for name in version}
            rows.setdefault(second, {}).update(fields)
            text = ",".join(f"{name}={value}" for name, value in fields.items())
            lines.append(f"m,id={second % 3} {text} {second}")
        record(node, lines)
    table = [list(fields.values()) for fields in rows.values()]
    sums = [math.fsum(column) for column in zip(*table)]
    assert values(node.state, "SELECT sum(*) FROM m") == [sums]
    assert (
        values(node.state, "SELECT *::field FROM m ORDER BY time DESC") == table[::-1]
    )
    by_id = [list(rows[at].values()) for at in sorted(rows, key=lambda at: at % 3)]
    assert values(node.state, "SELECT * FROM m GROUP BY id") == by_id


CASES = [
    rows_exceed_the_sort_buffers,
    errors_name_the_construct_or_limit,
    queries_time_out,
    queries_wait_while_recording_continues,
    read_token_changes_nothing,
    command_prints_tables,
    plain_rows_are_fields,
    one_word_does_not_hide_the_readings_of_a_day,
    mixed_columns_get_a_warning,
    long_lists_match_as_sets,
    tag_values_are_filtered_by_value,
    repeated_queries_read_only_changes,
    one_of_many_series_is_read_alone,
    results_beyond_influxdb,
]

if __name__ == "__main__":
    sys.exit(main(CASES))

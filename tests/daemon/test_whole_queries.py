#!/usr/bin/env python3
"""test_whole_queries.py: a range that touches lost rows fails, in every interface.

Usage: test_whole_queries.py BUILD [CASE...]. Prints TAP.
"""

import json
import os
import shutil
import sys
from urllib.parse import urlencode

from harness import DAY_S, main, run_program, stamp
from influx_recorder import Influx, segments
from influxql_command import QUIET, T0, command, values
from test_check import ask, check, spoil

REMEDY = "restore a backup, or run `qres check --accept-loss`"
HARMS = {
    "removed": os.unlink,
    "emptied": lambda path: os.truncate(path, 0),
    "truncated": lambda path: os.truncate(path, path.stat().st_size // 2),
    "spoiled": spoil,
}
COUNT = 1200  # rows of a day, which suffice for a compressed file


def value(day, i):
    return 1000 * day + i**5 % 997


def record_days(node, show=stamp, *options):
    """Three daily files of x. Returns the second."""
    rows = (f"{show(T0 + day * DAY_S + 72 * i)},{value(day, i)}\n"
            for day in range(3) for i in range(COUNT))
    assert node.record("time,v\n" + "".join(rows), *QUIET, *options) == 0
    return node.state / "archive/x/2025-06-02.qres"


def record_segments(node):
    """The same rows with a tag, in a segment for each day. Returns the second."""
    for day in range(3):
        rows = (f"x,id=a v={value(day, i)} {T0 + day * DAY_S + 72 * i}000000000\n"
                for i in range(COUNT))
        assert node.end(node.start("--stdin", "gate", *QUIET), "".join(rows)) == 0
    return segments(node, "x")[1]


def qres(node, name, *words):
    return run_program("qres", name, "--state", node.state, *words)


def read_everywhere(node, server, start_s, end_s):
    """The sum of v, or the error, from each interface."""
    def add_csv(text):
        return sum(int(line.split(",")[-1]) for line in text.splitlines()[1:])

    def take(result):
        assert "error" not in result or "series" not in result, result
        return result.get("error") or sum(r[1] for r in result["series"][0]["values"])

    bounds = {"from": stamp(start_s), "to": stamp(end_s)}
    done = qres(node, "query", "x", "--from", bounds["from"], "--to", bounds["to"])
    assert done.returncode in (0, 4), done
    yield done.stderr if done.returncode else add_csv(done.stdout)
    answer = server.ask("GET", "/api/v1/streams/x/samples?" + urlencode(bounds))
    assert answer.status in (200, 500), answer.text
    yield add_csv(answer.text) if answer.status == 200 else answer.json()["message"]
    where = f"WHERE time >= {start_s}s AND time < {end_s}s"
    for text in (f"SELECT sum(v) FROM x {where} AND v >= 0",
                 f"SELECT v FROM /x/ {where}",
                 f"SELECT v FROM x {where} ORDER BY time DESC"):
        done = command(node.state, text, "--json")
        result = take(json.loads(done.stdout)["results"][0])
        assert done.returncode == (4 if isinstance(result, str) else 0), done
        yield result
        yield take(ask(server, text)[0])


def read_spans(server, key, start_s, end_s):
    body = urlencode({"stream": "x", "field": "v", "key": key, "step": 1000 * DAY_S,
                      "from": 1000 * start_s, "to": 1000 * end_s})
    answer = server.ask("POST", "/api/v1/spans", body.encode()).json()
    return answer.get("error") or sum(s[3] for s in answer["series"][0]["spans"])


def harm_the_second_day(node, original, key):
    good = node.state
    name = str(original.relative_to(good))
    for label, harm in HARMS.items():
        node.state = shutil.copytree(good, node.folder / label)
        server = Influx(node, *QUIET)
        harm(node.state / name)
        for day in (0, 2):
            start_s = T0 + day * DAY_S
            found = set(read_everywhere(node, server, start_s, start_s + DAY_S))
            assert found == {sum(value(day, i) for i in range(COUNT))}, (label, found)
        third_s = T0 + 2 * DAY_S
        assert read_spans(server, key, T0, T0 + DAY_S) == COUNT, label
        assert read_spans(server, key, third_s + 72, third_s + DAY_S) == COUNT - 1
        lists = urlencode({"q": "SHOW FIELD KEYS; SHOW SERIES", "names": "streams"})
        fields, keys = server.ask("GET", "/api/v1/query?" + lists).json()["results"]
        assert fields["series"][0]["values"] == [["v", "float"]] and "series" in keys
        errors = [*read_everywhere(node, server, T0, third_s + DAY_S),
                  *read_everywhere(node, server, third_s - 72, third_s + DAY_S),
                  # The value at its start is that of the lost day.
                  read_spans(server, key, third_s, third_s + DAY_S),
                  qres(node, "forecast", "x").stderr]
        for error in errors:
            assert f"{name}: rows of 2025-06-02 are " in str(error), (label, errors)
            assert REMEDY in error, error
        assert check(node.state, "--accept-loss") == [], label
        (total,) = set(read_everywhere(node, server, T0, third_s + DAY_S))
        assert total == sum(value(day, i) for day in (0, 2) for i in range(COUNT))
        server.stop()


def a_daily_file_fails_only_its_day(node):
    harm_the_second_day(node, record_days(node), "")


def a_segment_fails_only_its_days(node):
    harm_the_second_day(node, record_segments(node), "id=a")


def a_bound_without_a_zone_meets_the_times_that_rows_show(node):
    record_days(node, lambda time_s: stamp(time_s - 5 * 3600)[:-1] + "-05:00").unlink()
    for end, status in (("2025-06-01T20:00:00", 4), ("2025-06-01T18:00:00", 0),
                        ("2025-06-02T00:00:00Z", 0)):
        assert qres(node, "query", "x", "--to", end).returncode == status, end


def a_lost_directory_is_no_empty_stream(node):
    good = node.folder
    for record in (record_days, record_segments):
        node.state = good / record.__name__
        record(node)
        shutil.rmtree(node.state / "archive/x")
        for done in (qres(node, "query", "x"), command(node.state, "SELECT * FROM x"),
                     command(node.state, "SELECT count(v) FROM /./")):
            assert done.returncode == 4 and REMEDY in done.stderr, done
        assert check(node.state, "--accept-loss") == []
        assert values(node.state, "SELECT * FROM x") == []


def file_readers_refuse_an_incomplete_stream(node):
    day = record_days(node)
    stream = day.parent
    assert run_program("qres", "cat", stream).stdout == qres(node, "query", "x").stdout
    day.unlink()
    for place in (stream, f"{stream}/", stream / "*.qres", stream / "2025-06*.qres"):
        done = run_program("qres", "cat", place)
        assert done.returncode != 0 and not done.stdout, done
        assert f"{day.name}: rows of 2025-06-02 are missing" in done.stderr, done
    assert run_program("qres", "cat", ".", cwd=stream).returncode != 0
    for words, days in (((stream, "--partial"), 2), ((stream / "2025-06-03*",), 1)):
        done = run_program("qres", "cat", *words, check=True)
        assert done.stdout.count("\n") == 1 + days * COUNT
    assert check(node.state, "--accept-loss") == []
    assert run_program("qres", "cat", stream).stdout == qres(node, "query", "x").stdout


def file_readers_name_the_command_for_series(node):
    segment = record_segments(node)
    archive = node.state / "archive"
    for place in (archive / "gate", archive / "x", segment.parent, segment):
        done = run_program("qres", "cat", place)
        assert done.returncode != 0 and not done.stdout, done
        assert "`qres query`" in done.stderr, done


CASES = (
    a_daily_file_fails_only_its_day,
    a_segment_fails_only_its_days,
    a_bound_without_a_zone_meets_the_times_that_rows_show,
    a_lost_directory_is_no_empty_stream,
    file_readers_refuse_an_incomplete_stream,
    file_readers_name_the_command_for_series,
)

if __name__ == "__main__":
    sys.exit(main(CASES))

#!/usr/bin/env python3
"""test_query.py: `qres query` and the HTTP API return the same rows.

Usage: test_query.py BUILD [CASE...]. Prints TAP.
"""

import http.client
import itertools
import json
import os
import sys
import urllib.parse
from contextlib import closing

from harness import main, run_program, send_request, wait_until


def day(number, header="time,temp"):
    cells = header.count(",")
    return (
        header
        + "\n"
        + "".join(
            f"2025-03-{number:02}T{hour:02}:00:00Z"
            + f",{number}.{hour:02}" * cells
            + "\n"
            for hour in range(24)
        )
    )


def serve(node):
    node.start("--http", "0", "--post", "live")
    return node.wait_for_http()


def request(port, stream, query="", body=None):
    """The status, the body, and whether the body is complete."""

    def attempt():
        method = "POST" if body else "GET"
        path = f"/api/v1/streams/{stream}/samples{query}"
        headers = {"Content-Type": "text/csv"} if body else {}
        with closing(send_request(port, method, path, body, headers)) as connection:
            response = connection.getresponse()
            try:
                result = response.status, response.read(), True
            except http.client.IncompleteRead as error:
                result = response.status, error.partial, False
        return response.status != 429 and result

    return wait_until(attempt, "the server's rate limit")


def command(node, stream, *words, **variables):
    return run_program("qres", "query", "-q", "--state", node.state, stream, *words,
                       text=False, env=dict(os.environ, **variables))


def ask_both(node, port, stream, start=None, stop=None, form="csv"):
    times = {name: text for name, text in (("from", start), ("to", stop)) if text}
    words = [word for name, text in times.items() for word in (f"--{name}", text)]
    return (
        command(node, stream, f"--{form}", *words),
        request(port, stream, "?" + urllib.parse.urlencode({**times, "form": form})),
    )


def same_rows_for_the_same_request(node):
    """Several days, changing columns, a counter like a time, the write-ahead log."""
    assert node.record(day(1) + day(2) + day(4, "time,temp,wind") + day(5)) == 0
    assert (
        node.end(
            node.start("--stdin", "counter"),
            "energy_wh,v\n" + "".join(f"{1500000000 + i},{i}\n" for i in range(20)),
        )
        == 0
    )
    port = serve(node)
    assert request(port, "live", body=day(2))[0] == 200
    ranges = (
        (None, None, 96),
        ("2025-03-02T06:00", None, 66),
        (None, "2025-03-02", 24),
        ("2025-03-02T23:00", "2025-03-04T01:00", 2),
        ("2025-03-02T01:00+02:00", "2025-03-02T03:00+02:00", 2),
        ("2025-03-03", "2025-03-04", 0),
        ("2001-01-01", "2001-01-02", 0),
    )
    for stream, (start, stop, count), form in itertools.product(
        ("x", "live", "counter", "x.hours"), ranges, ("csv", "jsonl")
    ):
        done, answer = ask_both(node, port, stream, start, stop, form)
        assert done.returncode == 0, done
        assert answer == (200, done.stdout, True), (done, answer)
        if stream == "x":
            assert done.stdout.count(b"2025-03-") == count, done
        assert form != "csv" or done.stdout.startswith(b"time,"), done
    assert request(port, "live")[1].decode() == day(2)


def same_requests_are_refused(node):
    assert node.record(day(1)) == 0
    port = serve(node)
    for stream, start, status, reason in (
        ("x", "yesterday", 400, b"value 'yesterday': expected a time"),
        ("none", None, 404, b"no such stream"),
    ):
        done, answer = ask_both(node, port, stream, start)
        assert done.returncode != 0 and done.stdout == b"" and reason in done.stderr, (
            done
        )
        assert answer[0] == status and reason in answer[1], answer


def damaged_day_does_not_hide_later_days(node):
    assert node.record(day(1) + day(2) + day(3)) == 0
    damaged = node.state / "archive/x/2025-03-02.qres"
    damaged.write_bytes(damaged.read_bytes()[:20] + b"damaged")
    done, answer = ask_both(node, serve(node), "x")
    assert done.returncode != 0 and b"2025-03-02.qres" in done.stderr, done
    assert not done.stdout and answer[0] == 500, (done, answer)
    assert node.query("x", "--from", "2025-03-03") == day(3).splitlines()


def parameters_select_columns_devices_and_unix_times(node):
    start = 1740787200  # 2025-03-01
    assert node.record("".join(
        f"Küche,device=d{i % 3},room={'a' if i < 30 else 'b'} "
        f"temp={i}.5,on=true {start + 60 * i}000000000\n" for i in range(60))) == 0
    port = serve(node)
    where = "columns=time,temp&where=device%3Dd1&where=room=b"
    wanted = b"time,temp\n2025-03-01T00:31:00Z,31.5\n2025-03-01T00:34:00Z,34.5\n"
    for stream, unit in itertools.product(
            ("K%C3%BCche", "K%25C3%25BCche", "x"), ("", "000")):
        times = f"from={start}{unit}&to={start + 37 * 60}{unit}"
        assert request(port, stream, f"?{where}&{times}") == (200, wanted, True)
    for query, code, reason in (
        ("columns=tmp", "column", 'columns: unknown column "tmp"'),
        ("where=devise=d1", "query", 'where: unknown tag "devise"'),
        ("where=device", "query", "invalid where value 'device'"),
        ("to=2025", "time", "invalid to value '2025'"),
        ("&".join(["where=a=b"] * 17), "word", "at most 16"),
    ):
        status, body, _ = request(port, "x", f"?{query}")
        assert status == 400 and f'"{code}"'.encode() in body, body
        assert json.dumps(reason)[1:-1].encode() in body, body


def array_of_several_days_uses_tmpdir(node):
    assert node.record(day(1) + day(2)) == 0
    done = command(node, "x", "--npy", "--columns", "temp")
    assert done.returncode == 0 and b"(48," in done.stdout[:128], done
    done = command(node, "x", "--npy", TMPDIR=str(node.folder / "none"))
    assert done.returncode != 0 and b"set TMPDIR" in done.stderr, done


def odd_cell_leaves_the_numbers_of_its_day(node):
    rows = [f"2025-03-01T{i // 60:02}:{i % 60:02}:00Z,{i} W,NA\n" for i in range(600)]
    rows[300] = rows[300].replace("300 W", "1.02 kW")
    assert node.record("time,power,spare\n" + "".join(rows)) == 0
    done = command(node, "x", "--jsonl")
    found = [json.loads(line) for line in done.stdout.splitlines()]
    assert [row["power"] for row in found[299:302]] == [299, "1.02 kW", 301], done
    assert {row["spare"] for row in found} == {None}


if __name__ == "__main__":
    sys.exit(
        main(
            (
                same_rows_for_the_same_request,
                same_requests_are_refused,
                damaged_day_does_not_hide_later_days,
                parameters_select_columns_devices_and_unix_times,
                array_of_several_days_uses_tmpdir,
                odd_cell_leaves_the_numbers_of_its_day,
            )
        )
    )

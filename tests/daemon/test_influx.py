#!/usr/bin/env python3
"""test_influx.py: InfluxDB line protocol over HTTP, UDP and standard input.

Usage: test_influx.py BUILD [KILLS] [CASE...]. Prints TAP.
"""

import errno
import gzip
import http.client
import itertools
import json
import random
import re
import select
import shutil
import signal
import socket
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime
from functools import partial
from urllib.parse import quote

from harness import (
    BUILD,
    HANG_LIMIT_S,
    KILLS,
    controlled_disk,
    free_ports,
    main,
    read_response,
    run_program,
    send_request,
    wait_until,
)
from influx_recorder import T0, TOKEN, Influx, column, table

KILLS_PER_STATE = 50


def partial_write(response):
    error = json.loads(response.text)
    assert response.status == 400 and error["code"] == "invalid", error
    assert error["error"] == error["message"], error
    assert error["error"].startswith("partial write: "), error
    return error["error"]


def acknowledged_rows_survive_a_power_cut(node):
    server = Influx(node, preload=node.note_synced())
    assert (
        server.write(
            f"m,room=hall,id=a t=0.30000000000000004,"
            f'n=-7i,u=7u,on=t,s="a,\n\\"b" {T0}\r\n'
            f"# comment\nm,id=a,room=hall t=0.30000000000000004 {T0}\n"
            f"other v=1 {T0}"
        ).status
        == 204
    )
    node.crash(server.process)
    node.disk.cut_power()
    (row,) = table(node, "m")
    assert datetime.fromisoformat(row.pop("time")).timestamp() == T0
    assert row == {
        "id": "a",
        "room": "hall",
        "t": "0.30000000000000004",
        "n": "-7",
        "u": "7",
        "on": "true",
        "s": 'a,\n"b',
    }, row
    assert column(node, "other", "v") == ["1"]


def every_precision(node):
    server = Influx(node)
    hour = T0 // 3600
    units = {
        "": 10**9,
        "n": 10**9,
        "ns": 10**9,
        "u": 10**6,
        "us": 10**6,
        "ms": 1000,
        "s": 1,
        "m": 1 / 60,
        "h": 1 / 3600,
    }
    for route in ("/write", "/api/v2/write"):
        for unit, per_second in units.items():
            stamp = round(hour * 3600 * per_second)
            assert (
                server.write(
                    f"m,unit=_{unit},route={route} v=1 {stamp}",
                    f"{route}?precision={unit}",
                ).status
                == 204
            )
        response = server.write("m v=1 1", f"{route}?precision=d")
        assert response.status == 400 and "precision 'd'" in response.text
    assert "timestamp" in partial_write(server.write(f"m v=1 {T0}000"))
    times = [
        datetime.fromisoformat(cell).timestamp() for cell in column(node, "m", "time")
    ]
    assert times == [hour * 3600] * 2 * len(units), times
    server.stop()


def requests_of_telegraf(node):
    """As plugins/outputs/influxdb/http.go makes them, on one connection."""
    server = Influx(node)
    connection = http.client.HTTPConnection("127.0.0.1", server.port, HANG_LIMIT_S)
    connection.request(
        "POST",
        "/query",
        "q=CREATE+DATABASE+%22telegraf%22",
        {"Content-Type": "application/x-www-form-urlencoded"},
    )
    response = connection.getresponse()
    assert (response.status, json.load(response)) == (
        200,
        {"results": [{"statement_id": 0}]},
    )
    for number, (path, encoding) in enumerate(
        itertools.product(
            ("/write?db=telegraf", "/api/v2/write?bucket=telegraf&org=o"),
            ({}, {"Content-Encoding": "gzip"}),
        )
    ):
        body = "".join(
            f"cpu,cpu=cpu{i},host=h{number} usage_idle={i}.5 {T0}000000000\n"
            for i in range(1000)
        ).encode()
        body = gzip.compress(body) if encoding else body
        status = 503
        while status == 503:
            connection.request(
                "POST",
                path,
                (body[at : at + 999] for at in range(0, len(body), 999)),
                {"Content-Type": "text/plain; charset=utf-8", **encoding},
            )
            response = connection.getresponse()
            status, text = response.status, response.read()
        assert (status, text) == (204, b""), (status, text)
    connection.close()
    assert sorted(column(node, "cpu", "usage_idle")) == sorted(
        [f"{i}.5" for i in range(1000)] * 4
    )
    server.stop()


def connection_tests_and_statements(node):
    server = Influx(node)
    for method in ("GET", "HEAD"):
        response = server.ask(method, "/ping")
        assert response.status == 204 and response.headers["X-Influxdb-Version"]
    assert server.write("").status == server.write("\n# none\n").status == 204
    text = quote('create database "a;b" WITH DURATION 1d; SHOW DATABASES;')
    for method in ("GET", "POST"):
        assert json.loads(server.ask(method, f"/query?db=d&q={text}").text) == {
            "results": [
                {"statement_id": 0},
                {
                    "statement_id": 1,
                    "series": [
                        {"name": "databases", "columns": ["name"], "values": [["a;b"]]}
                    ],
                },
            ]
        }
    for text in ("DROP SHARD 1", "CREATE DATABASE a; DROP USER a", "CREATE"):
        response = server.ask("GET", f"/query?q={quote(text)}")
        assert response.status == 400 and "unsupported statement" in response.text
    assert server.ask("GET", "/query?q=CREATE+DATABASE").status == 400
    assert server.ask("GET", "/query").status == 400
    settings = json.loads(server.ask("GET", "/api/config").text)["settings"]
    assert (settings["influx"], settings["max-streams"]) == (True, 10000)
    server.stop()
    assert node.end(node.start("--influx", "yes")) == 2
    assert "influx requires the HTTP server" in node.said, node.said


def partial_write_stores_the_valid_lines(node):
    server = Influx(node)
    error = partial_write(
        server.write(
            f'm,d=a v=1 {T0}\nm,d=b v=oops\nm,d=c s="open\n'
            f'm,d=d v=4,s="x" {T0}\n\0\xff\n'
        )
    )
    assert "point 2: invalid field value 'oops'" in error and "dropped=3" in error, (
        error
    )
    assert column(node, "m", "v") == ["1", "4"]
    assert server.metric("qres_influx_rejected_total") == 3
    server.stop()
    assert node.said.count("rejected line protocol") == 1, node.said


def large_body_is_stored_in_slices(node):
    server = Influx(node)
    lines = [f"m{i % 30},d=d{i % 7} v={i}i {T0 + i}\n" for i in range(24000)]
    lines[23000] = "m0 v=\n"
    assert "point 23001:" in partial_write(server.write("".join(lines)))
    assert column(node, "m29", "v") == [str(i) for i in range(29, 24000, 30)]
    assert "dropped=25000" in partial_write(server.write("x\n" * 25000))
    server.stop()
    assert re.search(r"30 measurements: \d+ rows synced", node.said), node.said


def names_cannot_address_other_streams(node):
    server = Influx(node, "--post", "oven")
    names = [
        "Küche",
        "K%C3%BCche",
        "../x",
        "..",
        "/etc/x",
        "oven.hours",
        "oven.text",
        "a b",
    ]
    for number, name in enumerate(names):
        escaped = name.replace(" ", "\\ ")
        assert server.write(f"{escaped},d=a v={number}i {T0}").status == 204
    assert "belongs to another source" in partial_write(server.write("oven v=1"))
    assert "exceeds 240 bytes" in partial_write(server.write("ü" * 41 + " v=1"))
    server.stop()
    stored = [
        "K%C3%BCche",
        "K%25C3%25BCche",
        "%2E.%2Fx",
        "%2E.",
        "%2Fetc%2Fx",
        "oven%2Ehours",
        "oven%2Etext",
        "a%20b",
    ]
    for number, name in enumerate(stored):
        assert column(node, name, "v") == [str(number)], name
    assert column(node, "Küche", "v") == ["0"] and column(node, "../x", "v") == ["2"]
    assert (
        table(node, "oven")
        == table(node, "oven.hours")
        == table(node, "oven.text")
        == []
    )
    assert [path.name for path in node.folder.iterdir()] == ["state"]
    assert not (node.state / "x").exists()


def longest_name_is_readable_over_http(node):
    server = Influx(node)
    name = "m" * 240
    assert server.write(f"{name},d=a v=7i {T0}").status == 204
    rows = server.ask("GET", f"/api/v1/streams/{name}/samples")
    assert rows.status == 200 and rows.text.endswith(",a,7\n"), rows.text
    hours = server.ask("GET", f"/api/v1/streams/{name}.hours/samples")
    assert hours.status == 200 and "v{d=a}" in hours.text, hours.text
    server.stop()


def limits_refuse_only_what_is_new(node):
    server = Influx(node, "--max-streams", "2", "--max-series", "3")
    assert server.write(f"a,d=1 v=1,w=1 {T0}\nb,d=1 v=1 {T0}").status == 204
    assert "max-streams" in partial_write(server.write(f"c v=1\na,d=1 v=2 {T0 + 1}"))
    assert "max-series" in partial_write(server.write(f"a,d=2 v=9\na,d=1 v=3 {T0 + 2}"))
    tags = ",".join(f"t{i}=x" for i in range(65))
    assert "more than 64 tags" in partial_write(server.write(f"a,{tags} v=1"))
    assert column(node, "a", "v") == ["1", "2", "3"] and table(node, "c") == []
    server.stop()


def version_3_route(node):
    server = Influx(node)
    route = "/api/v3/write_lp?db=home&no_sync=true&accept_partial=true"
    units = {"second": 1, "millisecond": 10**3, "microsecond": 10**6}
    for unit, per_second in (units | {"nanosecond": 10**9}).items():
        for name in (unit, "auto", ""):
            line = f"m,unit={unit},as=_{name} v=1 {T0 * per_second}"
            assert server.write(line, f"{route}&precision={name}").status == 204
    assert server.write(f"m v=1 {T0}000", f"{route}&precision=ms").status == 204
    lines = ["n v=1", "n v=", "n v=2", "n,room=large_hall_\u20ac v"]
    error = server.write("\n".join(lines), route).json()
    assert error["error"] == "partial write of line protocol occurred", error
    assert re.match("partial write: point 2: .* dropped=2$", error["message"]), error
    assert [(each["line_number"], each["original_line"][:18]) for each in error["data"]
            ] == [(2, lines[1]), (4, lines[3][:18])], error
    assert error["data"][0]["error_message"] in error["message"], error
    error = server.write("n v=\n" * 12000 + "n v=3", route).json()
    assert len(error["data"]) == 10000 and "dropped=12000" in error["message"]
    assert column(node, "n", "v")[-1] == "3"
    for path, status, text in (
        ("write_lp?precision=day", 400, "precision 'day': expected auto"),
        ("write_lp?accept_partial=false", 400, "only accept_partial=true"),
        ("query_sql", 404, "SQL is not supported"),
        ("query_influxql", 404, "send InfluxQL to /query"),
    ):
        response = server.write("m v=2", f"/api/v3/{path}")
        assert response.status == status and text in response.text, response.text
    times = [datetime.fromisoformat(t).timestamp() for t in column(node, "m", "time")]
    assert times == [T0] * 13, times
    assert '"home"' in server.ask("GET", "/query?q=SHOW+DATABASES").text
    with socket.create_connection(("127.0.0.1", server.port)) as client:
        client.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")
        assert client.recv(12) == b"HTTP/1.1 400"
    server.stop()
    assert "nor is SQL over Arrow Flight" in node.said


def long_strings_do_not_cost_the_row(node):
    server = Influx(node)
    text = '\\"a, b=\n' * 20000
    kept = "k" * 20000
    cases = (
        f'list="{text}",v=1,note="{kept}"',
        f'v=2,note="{kept}",list="{text * 30}"',
        f'v=3,list="{"x" * 60000}",note="{kept}",more="{"x" * 60000}"',
    )
    for i, fields in enumerate(cases):
        tags = "id=" + "ü" * 99  # the message truncates it within a character
        error = partial_write(server.write(f"m,{tags} {fields} {T0 + i}\nm v=0 {i}"))
        assert re.search("point 1: stored .* string list.* dropped=0$", error), error
    for line in (f'm list="{text}"', f'm v=x,list="{text}"', f'm v=9,s="{text}" x'):
        assert "stored" not in partial_write(server.write(line))
    assert "limit:row-size" in server.ask("GET", "/health").text
    node.crash(server.process)
    rows = [(row["v"], row["note"]) for row in table(node, "m")]
    assert rows == [("0", "")] * 3 + [(v, kept) for v in "123"]


def wrong_passwords_in_the_words_of_each_version(node):
    """Home Assistant chooses the text of its dialog by these words."""
    for name, token in (("token", TOKEN[::-1]), ("read-token", TOKEN)):
        (node.folder / name).touch(0o600)
        (node.folder / name).write_text(token)
    server = Influx(
        node,
        *("--token-file", str(node.folder / "token")),
        *("--read-token-file", str(node.folder / "read-token")),
    )
    for token, host in (("x", "localhost"), ("x", "nas.example"), (TOKEN, "nas")):
        headers = {"Authorization": f"Token {token}", "Host": host}
        for route in ("/write", "/api/v2/write", "/api/v3/write_lp"):
            text = server.write("", route, headers).text
            assert ("authorization failed" in text) == (route == "/write"), text
            assert "token" in text, text
    server.stop()


def access_rules_apply(node):
    path = node.folder / "token"
    path.touch(0o600)
    path.write_text(TOKEN)
    server = Influx(node, "--token-file", str(path), "--token-always", "yes")
    token = {"Authorization": f"Token {TOKEN}"}
    for route in ("/write", "/api/v2/write", "/query"):
        assert server.write("m v=0", route).status == 401
        assert server.write("m v=0", f"{route}?p=wrong").status == 401
        assert (
            server.write(
                "m v=0", route, {**token, "Origin": "http://other.example"}
            ).status
            == 403
        )
    assert server.write(f"m,d=a v=1 {T0}", "/api/v2/write", token).status == 204
    assert server.write(f"m,d=b v=2 {T0}", f"/write?u=any&p={TOKEN}").status == 204
    server.stop()
    assert TOKEN not in node.said
    server = Influx(node, "--http-read-only", "yes")
    assert server.write("m v=0").status == 403
    assert server.write("m v=0", "/api/v2/write").status == 403
    assert server.ask("GET", "/ping").status == 204
    server.stop()
    assert column(node, "m", "v") == ["1", "2"]


def full_disk_is_503_until_it_has_room(node):
    server = Influx(node, preload=node.note_synced())
    assert server.write(f"m,d=a v=1 {T0}").status == 204
    node.disk.plan(fail=1, count=10**9, error=errno.ENOSPC)
    for _ in range(2):
        response = server.ask("POST", "/write?precision=s", f"m,d=a v=2 {T0 + 1}\nbad")
        assert response.status == 503 and response.headers["Retry-After"], response.text
    node.disk.plan()
    assert server.write(f"m,d=a v=2 {T0 + 1}").status == 204
    assert column(node, "m", "v") == ["1", "2"]
    server.stop()


def bulk_writers_wait_while_live_ones_continue(node):
    """Together they send 96 MiB, and the recorder receives 8 MiB at once."""
    server = Influx(node, "--max-body", "4M")
    comment = "#" * (2**18 - 100)

    def send(writer):
        text = "".join(f"m,w={writer} v=1 {T0 + i}\n{comment}\n" for i in range(16))
        return server.ask("POST", "/write?precision=s", text.encode())

    with ThreadPoolExecutor(24) as pool:
        responses = pool.map(send, range(24))
        live = server.ask("POST", "/write", "live v=1")
        assert live.status == 204 or "did not sync" in live.text, live.text
        for response in responses:
            assert response.status == 204, response.text
    assert len(table(node, "m")) == 24 * 16
    server.stop()


def bodies_that_overtake_each_other_still_wait(node):
    """Each piece would make its body the largest, which is exempt from waiting."""
    server = Influx(node, "--max-body", "512K")
    size, unsent = 2**19, {}
    for writer in range(4):
        body = f"m,w={writer} v=1\n".ljust(size, "#").encode()
        connection = send_request(
            server.port, "POST", "/write", body[:writer], {"Content-Length": size}
        )
        unsent[connection] = body[writer:]
    for _ in range(40):
        for connection, rest in unsent.items():
            if select.select([], [connection.sock], [], 0)[1]:
                unsent[connection] = rest[connection.sock.send(rest[:8192]) :]
                server.ask("GET", "/ping")  # lets the recorder read the piece

    def finish(connection):
        connection.send(unsent[connection])
        return read_response(connection)

    with ThreadPoolExecutor(4) as pool:
        for response in pool.map(finish, unsent):
            assert response.status == 204, response.text
    assert len(table(node, "m")) == 4
    server.stop()


def stalled_disk_is_503(node):
    stall = node.folder / "slow"
    server = Influx(node, preload=controlled_disk(node))
    stall.touch()
    response = server.ask("POST", "/write?precision=s", f"m,d=a v=1 {T0}")
    assert response.status == 503 and "did not sync" in response.text, response.text
    server.process.terminate()
    node.wait_for(lambda: "stopping" in server.ask("POST", "/write", "").text)
    stall.unlink()
    assert node.end(server.process) == 0, node.said
    assert column(node, "m", "v") == ["1"]


def standard_input_feeds_measurements(node):
    """There is more input than the recorder buffers, from a pipe and from a file."""
    text = "".join(
        f'm{i % 3},d=a v={i}i,s="{"x" * 300}" {T0 + i}\n' for i in range(9000)
    )
    assert node.record(text) == 0, node.said
    assert "x: 9000 rows passed" in node.said and "m2: 3000 rows synced" in node.said
    (node.folder / "input").write_text(text.replace("m0,", "Küche,"))
    with (node.folder / "input").open() as file:
        run_program(
            "qresd",
            "--state",
            node.state,
            "--stdin",
            "x",
            text=False,
            stdin=file,
            check=True,
        )
    assert (node.state / "archive/x/measurements").read_text().split() == [
        "m0",
        "m1",
        "m2",
        "K%C3%BCche",
    ]
    assert column(node, "m1", "v") == [str(i) for i in range(1, 9000, 3)]
    assert len(table(node, "Küche")) == 3000


def test_option_prints_the_first_row(node):
    assert node.record(f"m,d=a v=1 {T0}\n", "--test") == 0, node.said
    assert "tags: d=a,measurement=m\nfields: v\n" in node.printed, node.printed
    assert not (node.state / "archive").exists()


def log_and_status_name_line_protocol(node):
    (port,) = free_ports(1)
    process = node.start("--udp", f"gate={port}")
    node.hear(process, "recording to")
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sender:

        def is_routed():
            sender.sendto("Küche,d=a v=1".encode(), ("127.0.0.1", port))
            return len(node.status().get("streams", ())) == 2

        node.wait_for(is_routed)
    node.hear(process, "gate: detected line protocol")
    status = subprocess.check_output(
        [BUILD / "qres", "node", "status", "--state", node.state], encoding="utf-8"
    )
    assert "gate         line protocol," in status, status
    assert "Küche        1 series," in status, status
    node.shut_down(process)


def collectd_sends_datagrams(node):
    (port,) = free_ports(1)
    process = node.start("--udp", f"collectd={port}")
    node.hear(process, "recording to")
    config = node.folder / "collectd.conf"
    config.write_text(
        f'Hostname "box"\nBaseDir "{node.folder}"\nPIDFile "{node.folder}/pid"\n'
        "Interval 0.1\nLoadPlugin load\nLoadPlugin memory\n"
        "LoadPlugin write_influxdb_udp\n"
        f'<Plugin write_influxdb_udp>\nServer "127.0.0.1" "{port}"\n</Plugin>\n'
    )
    start_s = time.time()
    collectd = subprocess.Popen(
        [shutil.which("collectd") or "/usr/sbin/collectd", "-f", "-C", config],
        stdout=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL,
    )
    node.started.append(collectd)
    node.wait_for(lambda: len(table(node, "load")) >= 2)
    collectd.terminate()
    collectd.wait()
    node.shut_down(process)
    for row in table(node, "load"):
        assert row["host"] == "box" and float(row["shortterm"]) >= 0, row
        assert (
            start_s - 1
            <= datetime.fromisoformat(row["time"]).timestamp()
            <= time.time()
        )
    assert {"used", "free"} <= set(column(node, "memory", "type_instance"))
    assert set(column(node, "collectd", "measurement")) == {"load", "memory"}
    assert table(node, "collectd.text") == []


# ---- crashes ----------------------------------------------------------------

BATCH_ROWS = 100


def batch(number):
    """Padded to fill the write-ahead log soon. Rows arrive out of order."""
    first = number * BATCH_ROWS
    return (
        "".join(
            f'm{i % 2},d=d{i % 7} n={i}i,pad="{"x" * 2000}" {T0 + (i ^ 0x155) * 60}\n'
            for i in range(first, first + BATCH_ROWS)
        )
        + f"untagged n={number}i\n"
    )


class Client:
    """Sends each batch until it is acknowledged."""

    def __init__(self, port, numbers):
        self.port = port
        self.numbers = numbers
        self.acknowledged = []
        self.is_done = False

    def post(self, body):
        try:
            request = send_request(self.port, "POST", "/write?precision=s", body)
            status = read_response(request).status
        except (OSError, http.client.HTTPException):
            return False
        assert status in (204, 503), status
        return status == 204

    def run(self):
        while not self.is_done:
            number = next(self.numbers)
            wait_until(partial(self.post, batch(number)), "an acknowledgement")
            self.acknowledged.append(number)


def crash_repeatedly(node, draws, kills):
    (port,) = free_ports(1)
    options = ("--http", str(port), "--influx", "yes")
    numbers = itertools.count()
    clients = [Client(port, numbers) for _ in range(2)]

    def progress():
        return sum(len(client.acknowledged) for client in clients)

    with ThreadPoolExecutor() as pool:
        runs = [pool.submit(client.run) for client in clients]
        try:
            for _ in range(kills):
                goal = progress() + draws.choice((0, 1, 4, 12))  # 0: during recovery
                process = node.start(*options)
                while progress() < goal and process.poll() is None:
                    assert not any(run.done() and run.result() for run in runs)
                    time.sleep(0.002)
                time.sleep(draws.uniform(0, 0.03))
                process.kill()
                assert node.end(process) == -signal.SIGKILL, node.said
            assert list(node.state.glob("archive/m0/series/*.qres")), "no checkpoint"
        finally:
            for client in clients:
                client.is_done = True
            process = node.start(*options)
        for run in runs:
            run.result()
    node.crash(process)
    return progress()


def kills_lose_and_duplicate_nothing(node):
    for seed, done in enumerate(range(0, KILLS, KILLS_PER_STATE)):
        shutil.rmtree(node.state, ignore_errors=True)
        batches = crash_repeatedly(
            node, random.Random(seed), min(KILLS_PER_STATE, KILLS - done)
        )
        for is_compacted in (False, True):
            if is_compacted:
                assert (
                    node.end(node.start("--tend", "--http", "0", "--influx", "yes"))
                    == 0
                )
            found = sorted(
                int(row["n"])
                for name in ("m0", "m1")
                for row in table(node, name, "--columns", "n")
            )
            assert found == list(range(batches * BATCH_ROWS)), (
                seed,
                batches,
                len(found),
            )
            assert set(map(int, column(node, "untagged", "n"))) == set(
                range(batches)
            ), seed


CASES = (
    kills_lose_and_duplicate_nothing,
    stalled_disk_is_503,
    bulk_writers_wait_while_live_ones_continue,
    bodies_that_overtake_each_other_still_wait,
    acknowledged_rows_survive_a_power_cut,
    every_precision,
    requests_of_telegraf,
    connection_tests_and_statements,
    partial_write_stores_the_valid_lines,
    large_body_is_stored_in_slices,
    names_cannot_address_other_streams,
    longest_name_is_readable_over_http,
    limits_refuse_only_what_is_new,
    version_3_route,
    long_strings_do_not_cost_the_row,
    wrong_passwords_in_the_words_of_each_version,
    access_rules_apply,
    full_disk_is_503_until_it_has_room,
    standard_input_feeds_measurements,
    test_option_prints_the_first_row,
    log_and_status_name_line_protocol,
    collectd_sends_datagrams,
)

if __name__ == "__main__":
    sys.exit(main(CASES))

#!/usr/bin/env python3
"""test_influx_clients.py: the InfluxDB client libraries write to qresd unmodified.

Usage: test_influx_clients.py BUILD [CASE...]. Prints TAP. in_venv.sh
installs the libraries.
"""

import os
import sys
import warnings
from datetime import datetime
from functools import partial

import influxdb
import influxdb_client
import influxdb_client_3
from forward_peers import secret_file
from harness import HANG_LIMIT_S, free_ports, main
from influx_recorder import T0, TOKEN, Influx, column, table
from influxdb.exceptions import InfluxDBClientError
from influxdb_client import Point, WriteOptions
from influxdb_client.client.write_api import SYNCHRONOUS
from influxdb_client.rest import ApiException
from influxdb_client_3.exceptions import InfluxDBPartialWriteError

TAGS = {"room name": "Küche, 1=a"}
FIELDS = {"t": 21.37, "count": 2**62 + 1, "open": False, "note": 'a "b" \\ c'}
ROW = {
    **TAGS,
    "t": "21.37",
    "count": str(2**62 + 1),
    "open": "false",
    "note": FIELDS["note"],
}


def start(node, *options, right="write"):
    """TOKEN is the write-only token, or with right="all" the full one."""
    full, other = (TOKEN, TOKEN[::-1]) if right == "all" else (TOKEN[::-1], TOKEN)
    return Influx(
        node,
        *("--token-file", secret_file(node, "token", full)),
        *("--write-token-file", secret_file(node, "write-token", other)),
        *options,
    )


def expect_row(node, stream):
    (row,) = table(node, stream)
    assert datetime.fromisoformat(row.pop("time")).timestamp() == T0
    assert row == ROW, row


def error_of(kind, call):
    try:
        call()
    except kind as error:
        return error
    raise AssertionError(f"no {kind.__name__}")


def points(name, count):
    return [
        {
            "measurement": name,
            "tags": {"d": f"d{i % 5}"},
            "time": T0 + i,
            "fields": {"n": i},
        }
        for i in range(count)
    ]


def version_1_client(node):
    server = start(node)
    for name, is_gzipped in (("plain", False), ("gzip", True)):
        client = influxdb.InfluxDBClient(
            "127.0.0.1", server.port, "any", TOKEN, "home", gzip=is_gzipped
        )
        assert client.ping().startswith("1.8")
        assert client.write_points([])  # Home Assistant tests its login so
        client.create_database("home")
        assert client.get_list_database() == [{"name": "home"}]
        assert client.write_points(
            [
                {
                    "measurement": f"{name} room",
                    "tags": TAGS,
                    "time": "2023-11-14T22:13:20Z",
                    "fields": FIELDS,
                }
            ]
        )
        expect_row(node, f"{name} room")
        assert client.write_points(points(name, 1200), "s", batch_size=500)
        assert column(node, name, "n") == [str(i) for i in range(1200)]
    error = error_of(
        InfluxDBClientError,
        lambda: client.write_points(["good v=1", "bad v="], protocol="line"),
    )
    assert error.code == 400 and "partial write" in error.content, error
    assert column(node, "good", "v") == ["1"]
    client.switch_user("any", "wrong")
    assert (
        error_of(InfluxDBClientError, lambda: client.write_points(points("m", 1))).code
        == 401
    )
    server.stop()


def version_1_client_queries(node):
    """DataFrameClient needs a ResultSet for a chunked query, not a generator."""
    server = start(node, right="all")
    client = influxdb.InfluxDBClient("127.0.0.1", server.port, "any", TOKEN, "home")
    fields = {"a": 21.0, "b": -21, "c": 1e300, "d": True, "e": 'é"\t' * 1000, "f": ""}
    point = {
        "measurement": "m",
        "tags": {"id": "it's"},
        "fields": {**fields, "time": 5},
    }
    assert client.write_points([{**point, "time": T0 + i} for i in range(700)], "s")
    for chunked, count in ((False, 1), (True, 1), (True, 700)):
        found = client.query(
            "SELECT *, z FROM m WHERE id = $id GROUP BY * LIMIT $count",
            bind_params={"id": "it's", "count": count},
            epoch="s",
            chunked=chunked,
        )
        rows = [{"time": T0 + i, **fields, "z": None} for i in range(count)]
        assert repr(list(found.get_points())) == repr(rows)
    for text in ("SELECT meen(a) FROM m", "meen"):
        query = partial(client.query, text, chunked=True)
        assert "meen" in error_of(InfluxDBClientError, query).content
    server.stop()


def version_1_client_over_udp(node):
    (port,) = free_ports(1)
    server = start(node, "--udp", f"devices={port}")
    client = influxdb.InfluxDBClient(
        "127.0.0.1", server.port, use_udp=True, udp_port=port
    )
    client.write_points(
        [{"measurement": "room", "tags": TAGS, "time": T0, "fields": FIELDS}],
        time_precision="s",
    )
    node.wait_for(lambda: table(node, "room"))
    expect_row(node, "room")
    server.stop()


def connect(server, token=TOKEN, **options):
    return influxdb_client.InfluxDBClient(
        f"http://127.0.0.1:{server.port}",
        token,
        org="o",
        timeout=HANG_LIMIT_S * 1000,
        **options,
    )


def version_2_client(node):
    server = start(node)
    with connect(server) as client:
        assert client.ping() and client.version().startswith("1.8")
        assert client.ready().status == "ready"
        assert client.health().status == "ok"
        writer = client.write_api(SYNCHRONOUS)
        for unit, per_second in (("s", 1), ("ms", 10**3), ("us", 10**6), ("ns", 10**9)):
            writer.write(
                "b",
                record=Point.from_dict(
                    {
                        "measurement": unit,
                        "tags": TAGS,
                        "fields": FIELDS,
                        "time": T0 * per_second,
                    },
                    unit,
                ),
            )
            expect_row(node, unit)
        error = error_of(
            ApiException, lambda: writer.write("b", record="good v=1\nbad v=")
        )
        assert error.status == 400 and error.message.startswith("partial write"), error
        assert column(node, "good", "v") == ["1"]
    with connect(server, "wrong") as client:
        assert (
            error_of(
                ApiException,
                lambda: client.write_api(SYNCHRONOUS).write("b", record="m v=1"),
            ).status
            == 401
        )
    server.stop()


def version_2_client_in_batches(node):
    server = start(node)
    errors = []
    with (
        connect(server, enable_gzip=True) as client,
        client.write_api(
            WriteOptions(batch_size=500),
            error_callback=lambda *words: errors.append(words[-1]),
        ) as writer,
    ):
        writer.write("b", record=points("m", 1200), write_precision="s")
    assert not errors, errors
    assert column(node, "m", "n") == [str(i) for i in range(1200)]
    server.stop()


def version_3_client(node):
    server = start(node)
    with influxdb_client_3.InfluxDBClient3(
        f"http://127.0.0.1:{server.port}",
        database="b",
        token=TOKEN,
        write_use_v2_api=False,
        write_timeout=HANG_LIMIT_S * 1000,
    ) as client:
        error = error_of(
            InfluxDBPartialWriteError,
            lambda: client.write(["bad v=", "good v=1", "worse"]),
        )
    lines = [(each.line_number, each.original_line) for each in error.line_errors]
    assert lines == [(1, "bad v="), (3, "worse")], error
    assert column(node, "good", "v") == ["1"]
    server.stop()


CASES = (
    version_1_client,
    version_1_client_queries,
    version_1_client_over_udp,
    version_2_client,
    version_2_client_in_batches,
    version_3_client,
)

if __name__ == "__main__":
    os.environ["no_proxy"] = "127.0.0.1"
    warnings.simplefilter("ignore", DeprecationWarning)  # of health()
    sys.exit(main(CASES))

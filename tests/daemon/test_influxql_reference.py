#!/usr/bin/env python3
"""test_influxql_reference.py: qresd and influxd answer the same queries alike.

Usage: test_influxql_reference.py BUILD. Prints TAP. Both servers receive the same
writes. The queries run with late rows in the log, and again after compaction.
"""

import http.client
import json
import math
import shutil
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path
from urllib.parse import quote, urlencode

from harness import BUILD, HANG_LIMIT_S, main
from influx_recorder import Influx
from influxql_queries import all_queries, climate_lines, late_lines, other_lines
from reference_databases import InfluxDB

FORM = {"Content-Type": "application/x-www-form-urlencoded"}
WRITE = "/write?db=bench&precision=ms"


def ask(port, numbered):
    """Alternates between Grafana's two request shapes and that of a plain client."""
    number, text = numbered
    form = urlencode({"q": text})
    connection = http.client.HTTPConnection("127.0.0.1", port, HANG_LIMIT_S)
    if number % 3 == 0:
        connection.request("GET", f"/query?db=bench&epoch=ms&{form}")
    elif number % 3 == 1:
        connection.request("POST", "/query?db=bench&epoch=ms&rp=autogen", form, FORM)
    else:
        connection.request("POST", "/query", f"db=bench&{form}", FORM)
    response = connection.getresponse()
    body = json.load(response)
    connection.close()
    return [response.status, body.get("results"), "error" in body]


def difference(ours, theirs):
    """Messages may differ, and floats by the order of their summation."""
    if ours == theirs:
        return None
    if isinstance(ours, dict) and isinstance(theirs, dict):
        # InfluxDB 1.6 marks every series of more than 10,000 rows as partial.
        has_same_shape = ours.keys() == theirs.keys() - {"partial"}
        places = ours.keys() & theirs.keys() - {"error"}
    elif isinstance(ours, list) and isinstance(theirs, list):
        has_same_shape = len(ours) == len(theirs)
        places = range(min(len(ours), len(theirs)))
    else:
        types = {type(ours), type(theirs)}
        has_same_shape = types in ({float}, {int, float}) and math.isclose(
            ours, theirs, rel_tol=1e-11, abs_tol=1e-9
        )
        places = ()
    for place in places:
        if found := difference(ours[place], theirs[place]):
            return f"[{place}]{found}"
    return None if has_same_shape else f" {ours!r:.200} instead of {theirs!r:.200}"


def ask_all(server, queries):
    with ThreadPoolExecutor(3) as pool:
        return list(pool.map(partial(ask, server.port), enumerate(queries)))


def compare(queries, answers, expected):
    wrong = [
        f"{text}\n    {found}"
        for text, ours, theirs in zip(queries, answers, expected)
        if (found := difference(ours, theirs))
    ]
    assert not wrong, f"{len(wrong)} answers differ:\n" + "\n".join(wrong)


def answers_match_influxdb(node):
    queries = all_queries()
    first = "\n".join([*climate_lines(), *other_lines()])
    late = "\n".join(late_lines())
    reference = InfluxDB(node.folder / "influxdb", BUILD)
    with reference.running():
        reference.write([])
        reference.request("POST", WRITE, first.encode())
        reference.request("POST", WRITE, late.encode())
        expected = ask_all(reference, queries)
    with_rows = sum("series" in (results or [{}])[0] for _, results, _ in expected)
    print(f"# {len(queries)} queries, {with_rows} of them with rows")
    assert with_rows > 400

    options = ("--watch-days", "0", "--anomaly-sensitivity", "off")
    server = Influx(node, *options)
    assert server.write(first, WRITE).status == 204
    for text in (late, ""):
        server.stop()
        node.tend("x", *options)
        rollups = node.state.glob("rollups/climate/*")
        assert any(path.stat().st_size for path in rollups)
        server = Influx(node, *options)
        assert server.write(text, WRITE).status == 204
        compare(queries, ask_all(server, queries), expected)
    server.stop()


def play(server, line):
    """Only the wording of a syntax error may differ."""
    parameters, text = line.split(": ", 1)
    parameters = quote(parameters, safe="=&+")
    connection = http.client.HTTPConnection("127.0.0.1", server.port, HANG_LIMIT_S)
    if text.startswith("write "):
        body = text.removeprefix("write ").replace(" | ", "\n")
        connection.request("POST", f"/write?{parameters}", body)
    else:
        connection.request("POST", f"/query?{parameters}", urlencode({"q": text}), FORM)
    response = connection.getresponse()
    answer = json.load(response) if response.status == 200 else response.status
    connection.close()
    return answer


def databases_match_influxdb(node):
    script = Path(__file__).with_name("influxql_databases.txt").read_text()
    lines = [line for line in script.splitlines() if line and line[0] != "#"]
    reference = InfluxDB(node.folder / "influxdb", BUILD)
    with reference.running():
        expected = [play(reference, line) for line in lines]
    server = Influx(node)
    wrong = [
        f"{line}\n    {ours}\n    {theirs}"
        for line, theirs in zip(lines, expected)
        if (ours := play(server, line)) != theirs
    ]
    assert not wrong, "\n".join(wrong)
    shell = [
        "influx",
        "-host",
        "127.0.0.1",
        "-port",
        str(server.port),
        "-format",
        "csv",
    ]
    text = subprocess.check_output(
        [*shell, "-execute", "use solar.autogen\nSELECT * FROM meter"],
        text=True,
        timeout=HANG_LIMIT_S,
    )
    assert text.endswith("name,time,fresh,id\nmeter,10,1,z\n"), text
    server.stop()


if __name__ == "__main__":
    if not shutil.which("influxd") or not shutil.which("influx"):
        print("influxd or influx is not installed")
        sys.exit(77)
    sys.exit(main([answers_match_influxdb, databases_match_influxdb]))

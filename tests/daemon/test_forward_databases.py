#!/usr/bin/env python3
"""test_forward_databases.py: line protocol to real servers, and error replies.

Usage: test_forward_databases.py BUILD [CASE...]. Prints TAP.
"""

import base64
import json
import shutil
import ssl
import sys
import threading
from pathlib import Path
from urllib.parse import quote

from forward_peers import (
    ACCEPT,
    T0,
    Mock,
    Site,
    forward,
    launch,
    lines,
    secret_file,
    select,
)
from harness import BUILD, main
from mqtt_peers import make_certificate
from reference_databases import InfluxDB, VictoriaMetrics


def create(node, kind):
    server = kind(node.folder / "server", BUILD)
    url = f"http://127.0.0.1:{server.port}/write?db=plant"
    return server, Site(node, "north", *forward(url)).start()


def points(first, end):
    return "".join(f"m,id={i % 7} v={i}.5 {T0 + i}\n" for i in range(first, end))


def influxdb_gets_each_row_once(node):
    server, north = create(node, InfluxDB)
    north.put(points(0, 100))
    north.put(f'a\\ b,k\\==x\\,y b=t,f\\ g=1e-7,i=-7i,s="a\n\\"b\\\\",u=7u {T0}')
    process = launch(node, server)
    north.wait(problem="database not found", backlog=101, rejected=0)
    select(server, "CREATE DATABASE plant")
    north.wait(sent=101)
    assert select(server, 'SELECT * FROM "a b"') == [
        [T0, True, 1e-7, -7, "x,y", 'a\n"b\\', "north", 7]
    ]
    process.kill()
    process.wait()
    north.put(points(100, 200))
    north.kill()
    launch(node, server)
    north.start()
    totals = "SELECT count(v), sum(v) FROM m"
    node.wait_for(lambda: select(server, totals) == [[0, 200, 20000]])

    north.put(points(200, 250) + f'm,id=3 v="broken" {T0 - 1}\n' + points(250, 300))
    north.wait(rejected=1, backlog=0)
    assert select(server, totals) == [[0, 300, 45000]]
    text = north.rejected_text()
    assert "field type conflict" in text.splitlines()[0]
    server.request("POST", "/write?db=plant", text.replace(" v=", " note=").encode())
    assert select(server, "SELECT note, site FROM m") == [[T0 - 1, "broken", "north"]]


def victoriametrics_gets_the_backlog(node):
    server, north = create(node, VictoriaMetrics)
    north.put(points(0, 100))
    north.wait(backlog=100, is_up=False)
    launch(node, server)
    north.wait(sent=100, backlog=0)

    def export():
        server.request("GET", "/internal/force_flush")
        path = "/api/v1/export?match[]=" + quote('m_v{site="north"}')
        series = map(json.loads, server.request("GET", path).splitlines())
        return sorted(x for s in series for x in zip(s["timestamps"], s["values"]))

    node.wait_for(lambda: len(export()) >= 100)
    assert export() == [(1000 * (T0 + i), i + 0.5) for i in range(100)]


def errors_of_the_target_reject_no_row(node):
    elsewhere, statuses = Mock(), (200, 307, 401, 403, 404, 429, 500)
    headers = {"Location": elsewhere.url}
    mocks = [
        Mock(lambda body, status=status: (status, b"page", headers) if body else ACCEPT)
        for status in statuses
    ] + [Mock(lambda _: (400, b"database is required", {}))]
    north = Site(node, "north", *(word for m in mocks for word in forward(m.url)))
    north.start().put(lines(0, 10))
    for index, status in enumerate((*statuses, 400)):
        north.wait(index, problem=f"status {status}", backlog=10, rejected=0)
        mocks[index].answer = lambda _: ACCEPT
    for index, mock in enumerate(mocks):
        north.wait(index, sent=10, is_up=True)
        assert len(mock.lines) == 10
    assert not elsewhere.requests


def retries_back_off(node):
    asking = Mock(lambda _: (503, b"", {"Retry-After": "1"}))
    failing = Mock(lambda _: (500, b"", {}))
    Site(node, "north", *forward(asking.url), *forward(failing.url)).start()
    node.wait_for(lambda: len(asking.requests) > 1 and len(failing.requests) > 5)
    assert asking.requests[1][2] - asking.requests[0][2] > 0.99
    assert failing.requests[5][2] - failing.requests[4][2] > 0.39


def large_and_invalid_rows_are_isolated(node):
    def answer(body):
        status = 413 if len(body) > 2000 else 400 if b"77i" in body else 204
        return status, b"", {}

    mock = Mock(answer)
    north = Site(node, "north", *forward(mock.url)).start()
    north.put(lines(0, 200) + f'm s="{"x" * 3000}"\n' + lines(200, 250))
    north.wait(sent=248, rejected=3, backlog=0, failures=0)
    assert len(set(mock.lines)) == len(mock.lines) == 248
    north.kill()
    north.start().wait(is_up=True, backlog=0, rejected=0)
    assert north.rejected_text().count("m,site=north ") == 3


def credentials_are_sent_and_never_shown(node):
    mock = Mock(lambda _: (403, b"no access for hunter2", {}))
    login = ("--forward-credentials-file", secret_file(node, text="me:hunter2"))
    north = Site(node, "north", *forward(mock.url, *login)).start()
    north.wait(problem="403")
    path, headers, _ = mock.requests[0]
    assert path == "/write?precision=ns"
    assert base64.b64decode(headers["Authorization"][6:]) == b"me:hunter2"
    Path(secret_file(node, "new", "hunter2")).replace(login[1])
    node.wait_for(lambda: mock.requests[-1][1]["Authorization"] == "Token hunter2")
    for path in "/metrics", "/api/status", "/api/config":
        text = north.ask("GET", path).text
        assert mock.url in text and "hunter2" not in text
    north.stop()
    assert "hunter2" not in north.node.said


def certificates_are_verified(node):
    make_certificate(node.folder, "ca")
    make_certificate(node.folder, "client", "ca")
    mocks = {}
    for name, host in ("right", "IP:127.0.0.1"), ("wrong", "DNS:other.invalid"):
        make_certificate(node.folder, name, "ca", host)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(node.folder / f"{name}.crt", node.folder / f"{name}.key")
        tls.load_verify_locations(node.folder / "ca.crt")
        tls.verify_mode = ssl.CERT_REQUIRED
        mocks[name] = Mock(tls=tls)
    client = "--forward-cert-file ../client.crt --forward-key-file ../client.key"
    trusting = f"--forward-ca-file ../ca.crt {client}".split()
    north = Site(node, "north").start(
        *forward(mocks["right"].url, *trusting),
        *forward(mocks["wrong"].url, *trusting),
        *forward(mocks["right"].url + "/untrusted", *client.split()),
    )
    north.put(lines(0, 3))
    north.wait(0, sent=3)
    north.wait(1, problem="forward-ca-file", backlog=3)
    north.wait(2, problem="forward-ca-file", backlog=3)


def hanging_target_delays_neither_recording_nor_exit(node):
    release = threading.Event()
    mock = Mock(lambda _: release.wait() and ACCEPT)
    north = Site(node, "north", *forward(mock.url)).start()
    node.wait_for(lambda: mock.requests)
    north.put(lines(0, 3))
    north.stop()
    release.set()
    assert "cannot forward" not in north.node.said
    north.start().wait(sent=3)


CASES = (
    influxdb_gets_each_row_once,
    victoriametrics_gets_the_backlog,
    errors_of_the_target_reject_no_row,
    retries_back_off,
    large_and_invalid_rows_are_isolated,
    credentials_are_sent_and_never_shown,
    certificates_are_verified,
    hanging_target_delays_neither_recording_nor_exit,
)

if __name__ == "__main__":
    if not (shutil.which("influxd") and shutil.which("victoria-metrics")):
        print("SKIPPED: requires influxd and victoria-metrics")
        sys.exit(77)
    sys.exit(main(CASES))

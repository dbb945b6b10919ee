#!/usr/bin/env python3
"""test_remote_write.py: Prometheus writes to the recorder.

Usage: test_remote_write.py BUILD [CASE...].
"""

import json
import math
import shutil
import struct
import subprocess
import sys
from urllib.parse import urlencode

from forward_peers import Site, launch, secret_file, select
from harness import (
    BUILD,
    controlled_disk,
    free_ports,
    main,
    read_response,
    send_request,
)
from influx_recorder import T0, TOKEN, Influx, column
from reference_databases import InfluxDB

ROUTE = "/api/v1/prom/write?db=plant"
HEADERS = {"Content-Encoding": "snappy", "Content-Type": "application/x-protobuf"}
STALE = struct.unpack("<d", struct.pack("<Q", 0x7FF0000000000002))[0]
MS = T0 * 1000


def varint(n):
    return bytes([n]) if n < 128 else bytes([n % 128 + 128]) + varint(n // 128)


def field(number, content):
    return varint(8 * number + 2) + varint(len(content)) + content


def series(name, samples, **labels):
    """Like Prometheus, it omits a value of zero."""
    parts = [
        field(1, field(1, key.encode()) + field(2, value.encode()))
        for key, value in {"__name__": name, **labels}.items()
    ]
    for time_ms, value in samples:
        number = struct.pack("<Bd", 9, value) if value else b""
        parts.append(field(2, number + b"\x10" + varint(time_ms % 2**64)))
    return field(1, b"".join(parts))


def snappy(content):
    """One literal."""
    return varint(len(content)) + struct.pack("<BI", 252, len(content) - 1) + content


def post(server, block, route=ROUTE):
    """Retries after 503, which a busy machine can cause."""
    while (response := server.ask("POST", route, block, HEADERS)).status == 503:
        assert "did not sync" in response.text, response.text
    return response


def query(server, text, **words):
    words = urlencode({"db": "plant", "epoch": "ms", "q": text, **words})
    (result,) = json.loads(server.ask("POST", "/query?" + words).text)["results"]
    assert "error" not in result, result
    return result.get("series", [])


def samples_are_stored_as_by_influxdb(node):
    server, reference = Influx(node), InfluxDB(node.folder / "influxdb", BUILD)
    launch(node, reference)
    select(reference, "CREATE DATABASE plant")
    block = snappy(
        series("job:rate", [(MS + 1, 0.1), (MS + 2, 0), (MS + 3, STALE)], a="x, y=ü")
        + field(3, b"")  # metadata
        + series("empty", [])
        + series("up", [(-5, 1e300), (MS, math.nan), (MS + 1, -1)], job="j")
    )
    assert post(server, block).status == post(server, block).status == 204
    reference.request("POST", ROUTE, block)
    text = "SELECT * FROM /.*/"
    answer = reference.request(
        "GET", "/query?db=plant&epoch=ms&" + urlencode({"q": text})
    )
    expected = json.loads(answer)["results"][0]["series"]
    assert query(server, text) == expected, (query(server, text), expected)


def large_request_reaches_its_policy(node):
    server = Influx(node)
    query(server, "CREATE DATABASE plant")
    query(server, "CREATE RETENTION POLICY b ON plant DURATION INF REPLICATION 1")
    samples = [(MS + i, i) for i in range(21000)] + [(0, math.inf), (1, -math.inf)]
    block = snappy(series("m", samples, path="C:\\\n") + series("", [(MS, 1)]))
    assert post(server, block, ROUTE + "&rp=b").status == 204
    node.crash(server.process)
    server = Influx(node)
    found = query(server, "SELECT count(value) FROM b./.*/ GROUP BY path")
    assert [(s["name"], s["tags"]["path"], s["values"][0][1]) for s in found] == [
        ("m", "C:\\\n", 21000),
        ("prom_metric_not_specified", "", 1),
    ]
    assert query(server, "SELECT * FROM m") == []


def bad_requests_are_refused(node):
    server = Influx(node, "--max-body", "4096")
    good = series("m", [(MS, 1)])
    for block, status, words in (
        (b"\0", 204, ""),
        (snappy(good)[:-1], 400, "Snappy"),
        (snappy(good) + b"\0", 400, "Snappy"),
        (b"\5\0a\1\2", 400, "Snappy"),  # a copy from before the start
        (b"\4\0a\1\1", 400, "Snappy"),  # and one beyond the end
        (varint(2**32 - 1), 400, "Snappy"),
        (varint(6401) + b"\0a" + 100 * b"\xfe\1\0", 413, "max-body"),
        (snappy(good + good[:-1]), 400, "WriteRequest"),
        (snappy(good + field(1, field(2, b"\x08\1"))), 400, "WriteRequest"),
        (snappy(field(4, b"") + field(5, b"")), 415, "2.0"),
        (snappy(series("m", [(2**62, 1)])), 400, "timestamp"),
    ):
        response = post(server, block)
        assert response.status == status and words in response.text, (block, response)
    assert column(node, "m", "value") == []
    response = post(server, snappy(series("m", [(1, 2), (2, 3)], a="\0") + good))
    assert response.status == 400 and "dropped=2" in response.text
    assert column(node, "m", "value") == ["1"]


def routes_check_the_token_first(node):
    reader = "another-token-for-reading"
    tokens = secret_file(node, "write", TOKEN), secret_file(node, "read", reader)
    server = Influx(node, "--token-file", tokens[0], "--read-token-file", tokens[1])
    for token, status in ("wrong", 401), (reader, 403), (TOKEN, 204):
        assert post(server, b"\0", f"{ROUTE}&u=a&p={token}").status == status
    for path in "v2/query", "v2/buckets", "v2/delete", "v2/orgs", "v1/prom/read":
        assert server.ask("POST", f"/api/{path}", "{}").status == 401
        response = server.ask(
            "POST", f"/api/{path}", "{}", {"Authorization": f"Token {TOKEN}"}
        )
        assert response.status == 404 and "not supported" in response.text


def prometheus_loses_nothing_while_the_disk_fails(node):
    site = Site(node, "central", "--token-file", secret_file(node, text=TOKEN))
    site.start(preload=controlled_disk(node))
    (port,) = free_ports(1)
    metrics = "go_goroutines|go_gc_duration_seconds|process_cpu_seconds_total"
    (node.folder / "prometheus.yml").write_text(f"""
global: {{scrape_interval: 1s}}
scrape_configs:
  - job_name: self
    static_configs: [targets: ["127.0.0.1:{port}"]]
    metric_relabel_configs:
      - {{source_labels: [__name__], regex: "{metrics}", action: keep}}
remote_write:
  - url: {site.url}{ROUTE}
    authorization:
      credentials: {TOKEN}
    queue_config: {{batch_send_deadline: 100ms, max_shards: 1}}
    metadata_config: {{send_interval: 1s}}
""")
    command = "prometheus --config.file=prometheus.yml --storage.tsdb.path=tsdb"
    with (node.folder / "prometheus.log").open("w") as log:
        words = [*command.split(), f"--web.listen-address=127.0.0.1:{port}"]
        node.started.append(subprocess.Popen(words, cwd=node.folder, stderr=log))

    def read_stored():
        return {
            (frozenset(tag for tag in each["tags"].items() if tag[1]), *row)
            for each in query(site, "SELECT value FROM /.*/ GROUP BY *", p=TOKEN)
            for row in each["values"]
        }

    def read_scraped():
        path = "/api/v1/query?" + urlencode({"query": '{job="self"}[1h]'})
        answer = json.loads(read_response(send_request(port, "GET", path)).text)
        return {
            (frozenset(each["metric"].items()), round(time_s * 1000), float(value))
            for each in answer["data"]["result"]
            for time_s, value in each["values"]
        }

    # GROUP BY * over several measurements misses tags that arrive during the query.
    node.wait_for(lambda: query(site, "SELECT value FROM /.*/", p=TOKEN))
    assert read_stored()
    (site.node.folder / "broken").touch()
    node.wait_for(lambda: "status 503" in (node.folder / "prometheus.log").read_text())
    before = read_scraped()
    node.wait_for(lambda: read_scraped() != before)
    scraped = read_scraped()
    (site.node.folder / "broken").unlink()
    node.wait_for(lambda: scraped <= read_stored())
    node.wait_for(lambda: read_stored() <= read_scraped())
    assert "non-recoverable" not in (node.folder / "prometheus.log").read_text()


CASES = (
    samples_are_stored_as_by_influxdb,
    large_request_reaches_its_policy,
    bad_requests_are_refused,
    routes_check_the_token_first,
    prometheus_loses_nothing_while_the_disk_fails,
)

if __name__ == "__main__":
    if not (shutil.which("influxd") and shutil.which("prometheus")):
        print("SKIPPED: requires influxd and prometheus")
        sys.exit(77)
    sys.exit(main(CASES))

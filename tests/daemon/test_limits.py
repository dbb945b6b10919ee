#!/usr/bin/env python3
"""test_limits.py: one client goes 20 % beyond a limit, and a sensor loses nothing.

Usage: test_limits.py BUILD [1] [CASE...]. Prints TAP. With 1, it runs the limits that
are expensive to reach instead of the others.
"""

import fcntl
import json
import os
import re
import select
import signal
import socket
import subprocess
import sys
import threading
import time
from collections import Counter
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from functools import partial
from typing import NamedTuple
from urllib.parse import urlencode

from forward_peers import ACCEPT, Mock, forward
from harness import (
    BUILD,
    CONTROLLED_DISK,
    COUNT,
    DAY_S,
    HANG_LIMIT_S,
    INSTANT_SYNC,
    NOON,
    ROOT,
    clock,
    compile_library,
    free_ports,
    main,
    read_response,
    run_program,
    send_request,
    wait_until,
)
from influx_recorder import Influx, column
from limit_inputs import (
    await_limit,
    beside_predictive_device,
    beside_quiet_device,
    full_socket,
    post_frames,
    predictive_devices,
    predictive_heartbeat,
    predictive_links,
    predictive_rows,
    predictive_stream,
    stalled_disk,
    udp_streams,
    uplink_log_lines,
    uplink_series,
    waiting_datagrams,
    waiting_frames,
    waiting_lines,
)
from uplink_devices import UPLINKS, devices, simulate

MANUAL = (ROOT / "docs/reference/limits.md").read_text()
WRITE = "/write?db=home&precision=s"
PEER = "127.0.0.1:#PORT"


def start(node, *options, disk=INSTANT_SYNC, **variables):
    rate = () if "--max-rate" in options else ("--max-rate", "1000000")
    return Influx(node, *rate, *options, preload=compile_library(disk), **variables)


def form(server, route, **values):
    return server.ask("POST", f"/api/v1/{route}?{urlencode(values)}").status


def get(server, path):
    return server.ask("GET", path).json()


def dropped(response):
    return int(re.search(r"dropped=(\d+)", response.text)[1])


def readings(count, text="k,d=d{} v=1"):
    return "\n".join(text.format(i) for i in range(count))


@contextmanager
def quiet_sensor(server):
    """Writes before, during and after the block. Yields the values that it sent."""
    sent, is_over = [], threading.Event()

    def report():
        value = len(sent)
        response = server.write(f"freezer,d=a t={value} {NOON + value}", WRITE)
        assert response.status == 204, response.text
        sent.append(str(value))

    def keep_reporting():
        while not is_over.wait(0.1):
            report()

    report()
    with ThreadPoolExecutor(1) as pool:
        reporting = pool.submit(keep_reporting)
        try:
            yield sent
        finally:
            is_over.set()
        reporting.result()
    report()


# ---- ways to exceed a limit: each gets the server, the limit and the amount ---------


def many_lines(text, own=0):
    """`own` places belong to the sensor."""

    def exceed(server, limit, count):
        response = server.write(readings(count, text), WRITE)
        assert dropped(response) == count - limit + own, response.text

    return exceed


def one_line(make):
    def exceed(server, limit, count):
        assert server.write(make(limit), WRITE).status == 204
        assert server.write(make(count), WRITE).status == 400

    return exceed


def refused_request(status, make):
    def exceed(server, _, count):
        assert server.ask(*make(count)).status == status

    return exceed


def many_requests(ask, refusal, own=0):
    def exceed(server, limit, count):
        statuses = [ask(server, i) for i in range(count)]
        assert set(statuses[: limit - own]) <= {200, 204}, Counter(statuses)
        assert set(statuses[limit - own :]) == {refusal}, Counter(statuses)

    return exceed


def refused_settings(make):
    """The limit itself is valid, and a reload with more is refused.

    `make` returns the configuration, or the texts of several files by name. PEER stands
    for the address of an idle server.
    """

    def write(folder, files, peer):
        files = files if isinstance(files, dict) else {"fixed.ini": files}
        for name, text in files.items():
            (folder / name).write_text(text.replace(PEER, peer))

    def exceed(server, limit, count):
        folder = server.node.folder
        with socket.create_server(("127.0.0.1", 0)) as idle:
            peer = f"127.0.0.1:{idle.getsockname()[1]}"
            write(folder, make(limit), peer)
            done = run_program("qresd", "--http", "0", "--influx", "yes", "--config",
                               "fixed.ini", "--show", cwd=folder)
            assert done.returncode == 0, done.stderr
            write(folder, make(count), peer)
            server.process.send_signal(signal.SIGHUP)
            server.process.wait_for_log("previous configuration stays in effect")

    return exceed


def repeated(text):
    return refused_settings(lambda count: readings(count, text) + "\n")


def new_fields(server, limit, count):
    assert server.write("k v=1", WRITE).status == 204
    many_lines("k v=1,f{}=1")(server, limit, count)


def create_continuous_query(server, number):
    text = (f"CREATE CONTINUOUS QUERY q{number} ON home BEGIN SELECT mean(t) INTO m "
            "FROM absent GROUP BY time(52w) END")
    (result,) = server.ask("POST", f"/query?{urlencode({'q': text})}").json()["results"]
    return 400 if "error" in result else 200


def past_alerts(server, limit, count):
    for value in 9, 1:
        assert server.write(readings(count, f"k,d=d{{}} v={value}")).status == 204
    assert count_alerts(server, is_active=False) == limit


def count_alerts(server, is_active):
    alerts = get(server, "/api/v1/alerts")["alerts"]
    return sum(each["kind"] == "rule" and (each["end_ms"] is None) == is_active
               for each in alerts)


def waiting_notifications(server, _, count):
    """Each series leaves an earlier state, or without a recovery its latest one."""
    for value in (9, 1) if count < 25000 else (9,):
        assert server.write(readings(count, f"k,d=d{{}} v={value}")).status == 204
    wait_until(lambda: re.search(r"^qres_notifications_dropped\S* [1-9]",
                                 server.ask("GET", "/metrics").text, re.MULTILINE))


def named_devices(server, limit, count):
    line = 'W,domain=sensor,entity_id=e{0} value=1,friendly_name_str="Lamp {0}"'
    assert server.write(readings(count, line), WRITE).status == 204
    asked = "".join(f"W\tvalue{{domain=sensor,entity_id=e{i}}}\n"
                    for i in (limit - 10, count - 1))
    names = server.ask("POST", "/api/v1/names", asked).json()["names"]
    assert [each["device"] for each in names] == [f"Lamp {limit - 10}", f"E{count - 1}"]


def uplink_devices(server, limit, count):
    frames = [frame for i in range(count) for frame in simulate(30, f"d{i}")]
    post_frames(server, frames)
    await_limit(server, "max-devices")
    assert len(devices(server.node)) == limit


def idle_connections(server, _, count):
    with ExitStack() as stack:
        address = "127.0.0.1", server.port
        idle = [stack.enter_context(socket.create_connection(address))
                for _ in range(count)]
        wait_until(lambda: select.select(idle[:1], [], [], 0)[0], "a closed connection")


def waiting_queries(server, _, count):
    path = f"/query?{urlencode({'db': 'home', 'q': 'SELECT last(t) FROM freezer'})}"
    sent = [send_request(server.port, "GET", path) for _ in range(count)]
    statuses = {read_response(each).status for each in sent}
    assert 200 in statuses and statuses <= {200, 503}, statuses


def long_text(route, field, make, **others):
    def exceed(server, limit, count):
        assert form(server, route, **others, **{field: make(limit)}) in (200, 204)
        assert form(server, route, **others, **{field: make(count)}) == 400

    return exceed


def long_line(server, limit, count):
    server.process.write("a" * count + "\n")
    stored = partial(column, server.node, "x.text", "line")
    wait_until(lambda: "".join(stored()) == "a" * count, stored)
    assert len(stored()) > 1 and max(map(len, stored())) <= limit


def undecided_dates(server, _, count):
    """Only the last row shows that the day comes first, which is too late."""
    note, row_count = "n" * 1000, count // 1000
    text = "".join(f"03/04/2020 10:00:00.{i:06},{i},{note}\n" for i in range(row_count))
    text = f"time,n,note\n{text}13/04/2020 10:00:00.000000,{row_count},last\n"
    (server.node.folder / "new").write_text(text)
    (server.node.folder / "new").replace(server.node.folder / "log")
    wait_until(lambda: "last" in column(server.node, "x", "note"))
    refused = [line.split(",")[1] for line in column(server.node, "x.text", "line")]
    stored = column(server.node, "x", "n")
    assert refused and refused + stored == [str(i) for i in range(row_count + 1)]


# ---- rules, alerts and notifications ------------------------------------------------


def refused_series(text):
    def exceed(server, limit, count):
        assert dropped(server.write(readings(count, text), WRITE)) == count
        (rule,) = get(server, "/api/v1/alerts")["rules"]
        assert rule["firing"] == limit, rule

    return exceed


def labelled_metrics(server, limit, count):
    assert server.write(readings(count, "k,d=d{} v=9"), WRITE).status == 204
    text = server.ask("GET", "/metrics").text
    labelled = Counter(re.findall(r"(?m)^(\w+){.*d=d", text))
    assert labelled["qres_rule_firing"] == max(labelled.values()) == limit, labelled


def waiting_samples(server, _, count):
    """The second condition has no reading yet for the time of the samples."""
    series, now = max(1, count // 128), int(time.time())
    each = -(-count // series)
    assert server.write(f"gate on=1 {now - each - 1}", WRITE).status == 204
    for first in range(0, series, 100):
        text = "".join(f"k,d=d{i} v={6 + age} {now - age}\n"
                       for age in range(each, 0, -1)
                       for i in range(first, min(series, first + 100)))
        assert server.write(text, WRITE).status == 204
    assert server.write(f"gate on=1 {now}", WRITE).status == 204
    wait_until(lambda: count_alerts(server, is_active=True) == series)
    assert len(column(server.node, "k", "v")) == series * each


def webhook(node):
    node.peer = Mock()
    return *HOT, "--notify", "rules", "--webhook", node.peer.url


def firings(server, limit, count):
    minute_ms = int(time.time()) // 60 * 60000
    text = "".join(f"k v={1 if i % 2 else 9} {minute_ms + i}\n"
                   for i in range(2 * count))
    assert server.write(text, "/write?precision=ms").status == 204
    assert len(column(server.node, "k", "v")) == 2 * count
    assert server.write("k,d=last v=9").status == 204
    posts = server.node.peer.lines
    wait_until(lambda: any("d=last" in each for each in posts)
               and len(posts) > 2 * limit)
    kinds = Counter(json.loads(each)["kind"] for each in posts if "d=last" not in each)
    # The next minute may have begun.
    assert limit <= kinds["firing"] <= limit + 1, kinds


def save_silences(node):
    node.silence("rule", "k", [f"hot{{d=old{i}}}" for i in range(29990)])
    return HOT


def silences(server, limit, count):
    saved = len(get(server, "/api/v1/alerts")["silences"])
    assert server.write(readings(20, "k,d=d{} v=9"), WRITE).status == 204
    ids = [each["id"] for each in get(server, "/api/v1/alerts")["alerts"]
           if each["kind"] == "rule"]

    def silence(server, number):
        return form(server, f"alerts/{ids[min(number, 19)]}/silence", **{"for": "1h"})

    many_requests(silence, 503)(server, limit - saved, count - saved)


def running_programs(server, limit, count):
    """Each program notes its start, and then waits for a lock."""
    folder = server.node.folder

    def count_starts():
        return len((folder / "starts").read_text().split())

    (folder / "starts").touch()
    with (folder / "lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        assert server.write(readings(count, "k,d=d{} v=9"), WRITE).status == 204
        wait_until(lambda: count_starts() >= limit, count_starts)
        assert server.write("k,d=calm v=1", WRITE).status == 204
        assert count_starts() == limit
    wait_until(lambda: count_starts() >= count, count_starts)


def webhook_body(node):
    (node.folder / "body.json").write_text('{"a":"' + "{{series}}" * 200 + '"}')
    return *webhook(node), "--webhook-template-file", "body.json"


def long_notification(server, _, count):
    assert server.write(f"k,d={'d' * (count // 200)} v=9", WRITE).status == 204
    server.process.wait_for_log("the body is too large")
    assert server.write("k,d=a v=9", WRITE).status == 204
    wait_until(lambda: any("v{d=a}" in line for line in server.node.peer.lines))


# ---- forwarding ---------------------------------------------------------------------


def forwarding_target(node):
    def accept(body):
        node.batches.append(body.count(b"\n"))
        return ACCEPT

    node.batches, node.peer = [], Mock(accept)
    return forward(node.peer.url)


def forwarded_batches(server, limit, count):
    assert server.write(readings(count, "k v=1 {}"), WRITE).status == 204
    received = server.node.peer.lines
    wait_until(lambda: sum(line.startswith("k,") for line in received) == count)
    wait_until(lambda: any(line.startswith("freezer,") for line in received))
    assert max(server.node.batches) == limit, server.node.batches


# ---- HTTP ---------------------------------------------------------------------------


def beyond_rate(refusal, *request):
    """The rate permits a burst of two seconds."""

    def exceed(server, _, count):
        def is_refused():
            sent = [send_request(server.port, *request) for _ in range(2 * count)]
            return refusal in [read_response(each).status for each in sent]

        wait_until(is_refused, "a refusal")

    return exceed


def open_requests(line, headers, admission):
    """Reads leave room for writes. Open writes make the sensor retry."""

    def exceed(server, limit, count):
        head = f"{line} HTTP/1.1\r\nHost: 127.0.0.1\r\n{headers}\r\n".encode()
        statuses = Counter()
        with ExitStack() as stack:
            for _ in range(count):
                client = stack.enter_context(
                    socket.create_connection(("127.0.0.1", server.port), HANG_LIMIT_S))
                client.sendall(head)
                statuses[int(client.recv(12)[9:])] += 1
            assert WRITE in line or server.ask("POST", WRITE, "k v=1").status == 204
        assert statuses.keys() == {admission, 503}, statuses
        assert limit - 1 <= statuses[admission] <= limit, statuses  # one is the sensor

    return exceed


def unfinished_bodies(server, _, count):
    size = 60000  # larger bodies would wait
    head = (f"POST {WRITE} HTTP/1.1\r\nHost: 127.0.0.1\r\n"
            f"Content-Length: {size}\r\n\r\n")
    with ExitStack() as stack:
        address = "127.0.0.1", server.port
        clients = [stack.enter_context(socket.create_connection(address, HANG_LIMIT_S))
                   for _ in range(-(-count // size))]
        for client in clients:
            client.sendall(head.encode() + b"#" * (size - 1))
        refused = select.select(clients, [], [], HANG_LIMIT_S)[0]
        assert refused[0].recv(12) == b"HTTP/1.1 503"


def waiting_writes(server, _, count):
    """Every write that is accepted is stored."""
    body = readings(100, f'k w=WRITE,n={{0}},s="{"a" * 4000}" {{0}}')
    with stalled_disk(server):
        sent = [send_request(server.port, "POST", WRITE,
                             body.replace("k w=WRITE,", f"k,w={i} "))
                for i in range(count // len(body))]
    statuses = [read_response(each).status for each in sent]
    stored = Counter(column(server.node, "k", "w"))
    assert 204 in statuses and set(statuses) <= {204, 503}, statuses
    assert all(stored[str(i)] == 100 for i, each in enumerate(statuses) if each == 204)


# ---- the limits ---------------------------------------------------------------------


class Limit(NamedTuple):
    name: str
    stated: str  # its words in the manual
    value: int
    exceed: Callable
    options: tuple[str, ...] | Callable = ()  # a function prepares the node first
    is_long: bool = False
    disk: str = INSTANT_SYNC
    exit_status: int = 0


def numbered(count, text):
    return readings(count, text).replace("\n", ",")


HOT = ("--rule", "hot: k:v > 5")
FAILING = (*HOT, "--exec", "/bin/false")
GATED = ("--rule", "hot: k:v > 5 and gate:on > 0")
RADIO = ("--post", "x", *UPLINKS)
UPGRADE = ("Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n"
           f"Sec-WebSocket-Key: {'A' * 22}==\r\n")
EXPECT = "Expect: 100-continue\r\nContent-Length: 10\r\n"
LIMITS = (
    Limit("series", "`max-series`", 100, many_lines("k,d=d{} v=1", own=1),
          ("--max-series", "100")),
    Limit("streams", "`max-streams`", 10, many_lines("m{} v=1", own=1),
          ("--max-streams", "10")),
    Limit("new_fields", "256 per stream", 256, new_fields, ("--max-series", "2")),
    Limit("tags", "64, with 4,096 bytes", 64,
          one_line(lambda n: f"k,{numbered(n, 't{}=a')} v=1")),
    Limit("tag_bytes", "64, with 4,096 bytes", 4096,
          one_line(lambda n: f"k,t={'a' * (n - 2)} v=1")),
    Limit("fields", "Fields of a row | 4,096", 4096,
          one_line(lambda n: f"k {numbered(n, 'f{}=1')}")),
    Limit("field_name", "255 bytes", 255, one_line(lambda n: f"k {'f' * n}=1")),
    Limit("measurement", "240 bytes", 240, one_line(lambda n: f"{'m' * n} v=1")),
    Limit("row_size", "96 KiB", 96 << 10,
          one_line(lambda n: f'k v=1,s="{"a" * (n - 16)}"')),
    Limit("line_size", "256 KiB", 256 << 10,
          one_line(lambda n: f"k v=1.{'0' * 9}".ljust(n - 1) + "1")),
    Limit("body", "`max-body`", 100000,
          refused_request(413, lambda n: ("POST", WRITE, "#" * n)),
          ("--max-body", "100000")),
    Limit("url", "8,192 bytes", 8192,
          refused_request(414, lambda n: ("GET", "/health?a=" + "a" * n))),
    Limit("parameters", "32 parameters", 32, refused_request(
        414, lambda n: ("GET", "/health?" + numbered(n, "a{}=1").replace(",", "&")))),
    Limit("headers", "16,384 bytes", 16384,
          refused_request(431, lambda n: ("GET", "/health", None, {"A": "a" * n}))),
    Limit("connections", "320", 320, idle_connections),
    Limit("queries", "128 requests", 132, waiting_queries),
    Limit("uplink_devices", "`max-devices`", 5, uplink_devices,
          (*RADIO, "--max-devices", "x=5")),
    Limit("configured_rules", "Rules | 1,000", 1000, repeated("rule = r{}: k:v > 1")),
    Limit("configured_streams", "Streams | 1,000", 1000,
          repeated("[stream s{}]\npost = yes")),
    Limit("targets", "14 in all", 14, repeated(f"webhook = http://{PEER}/{{}}")),
    Limit("forwarding", "Forwarding targets | 8", 8,
          repeated(f"forward = http://{PEER}/{{}}")),
    Limit("rule_name", "64 bytes", 64,
          refused_settings(lambda n: f"rule = {'r' * n}: k:v > 1\n")),
    Limit("rule_tags", "16 tags", 16,
          refused_settings(lambda n: f"rule = r: k:v{{{numbered(n, 't{}=a')}}} > 1\n")),
    Limit("dashboard_rules", "Rules | 200", 200, many_requests(
        lambda server, i: form(server, "rules", name=f"r{i}", expression="k:v > 1"),
        409)),
    Limit("pins", "Pinned charts | 24", 24, many_requests(
        lambda server, i: form(server, "pins", view=f"v{i}", title="t"), 409)),
    Limit("past_alerts", "Past alerts | 1,000", 1000, past_alerts, HOT),
    Limit("rule_hours", "32 ranges of hours", 32, refused_settings(
        lambda n: "rule = r: k:v > 1 during "
        + ",".join(f"{i // 2:02}:{i % 2 * 3}0-{i // 2:02}:{i % 2 * 3}5"
                   for i in range(n)) + "\n")),
    Limit("predictors", "Predictors | 64", 64, refused_settings(
        lambda n: readings(n, "predictor = x:c{}=g") + "\n[stream x]\npost = yes\n")),
    Limit("settings_line", "Line of the file | 1 MiB", 1 << 20,
          refused_settings(lambda n: "#" * (n - 1) + "\n")),
    Limit("template", "webhook | 8,192", 8192, refused_settings(lambda n: {
        "body": f'"{"a" * (n - 2)}"',
        "fixed.ini": f"webhook = http://{PEER}/\nwebhook-template-file = body\n"})),
    Limit("forward_url", "URLs of 512 bytes", 512, refused_settings(
        lambda n: "forward = " + f"http://{PEER}/".ljust(n, "a") + "\n")),
    Limit("site", "site names of 63", 63,
          refused_settings(lambda n: f"site = {'s' * n}\n")),
    Limit("topic_bytes", "1,024 bytes, 32 wildcards", 1024, refused_settings(
        lambda n: f"mqtt = mqtt://{PEER}\n[stream x]\ntopic = {'a' * n}\n")),
    Limit("wildcards", "1,024 bytes, 32 wildcards", 32, refused_settings(
        lambda n: f"mqtt = mqtt://{PEER}\n[stream x]\ntopic = a{'/+' * n}\n")),
    Limit("client_id", "Client ID | 64 bytes", 64, refused_settings(
        lambda n: f"mqtt = mqtt://{PEER}\nmqtt-client-id = {'c' * n}\n"
        "[stream x]\ntopic = a\n")),
    Limit("rule_text", "1,000 bytes each", 1000, long_text(
        "rules", "expression", lambda n: "k:v >".ljust(n - 1) + "1", name="r")),
    Limit("device_name", "100 bytes for a name", 100,
          long_text("devices", "name", lambda n: "n" * n, stream="k", key="d=a")),
    Limit("other_line", "65,536 bytes", 65536, long_line, ("--stdin", "x")),
    Limit("undecided_dates", "dates is open | 4 MiB", 4 << 20, undecided_dates,
          ("--follow", "x=log")),
    Limit("similar_series", "32 with the same stream", 32,
          refused_series("k,d=d{} v=9"), (*HOT, "--max-series", "1")),
    Limit("refused_series", "up to 256 others", 256, refused_series("k,t{}=a v=9"),
          (*HOT, "--max-series", "1")),
    Limit("metrics", "`/metrics` | 1,000 each", 1000, labelled_metrics, HOT),
    Limit("waiting_samples", "128 per series", 128, waiting_samples, GATED),
    Limit("firings", "30 per minute", 30, firings, webhook, True),
    Limit("programs", "`exec` programs | 16", 16, running_programs,
          (*HOT, "--notify", "rules", "--exec",
           "sh -c 'echo 1 >>starts; flock -s lock true' sh")),
    Limit("webhook_body", "Body of a webhook | 32,768", 32768, long_notification,
          webhook_body),
    Limit("batch", "5,000 rows of one stream", 5000, forwarded_batches,
          forwarding_target),
    Limit("write_rate", "`max-rate` per token", 20,
          beyond_rate(503, "POST", WRITE, "k v=1"), ("--max-rate", "20")),
    Limit("read_rate", "`max-rate` per token", 20, beyond_rate(429, "GET", "/api"),
          ("--max-rate", "20")),
    Limit("refusal_rate", "`Origin` | 100", 100,
          beyond_rate(429, "GET", "/api", None, {"Host": "wrong.invalid"})),
    Limit("other_body", "Other bodies | 256 KiB", 256 << 10,
          refused_request(413, lambda n: ("GET", "/health", "a" * n))),
    Limit("all_bodies", "Twice `max-body`", 2 << 20, unfinished_bodies,
          ("--max-body", "1M")),
    Limit("requests", "in progress | 256", 256,
          open_requests(f"POST {WRITE}", EXPECT, 100)),
    Limit("reads", "192 reads", 192, open_requests("POST /query", EXPECT, 100)),
    Limit("websockets", "128 WebSockets", 128,
          open_requests("GET /api/v1/events", UPGRADE, 101)),
    Limit("udp_buffer", "in the socket | 2 MiB", 2 << 20, full_socket, udp_streams,
          exit_status=3),
    Limit("waiting_lines", "1 MiB per source", 1 << 20, waiting_lines, ("--stdin", "x"),
          disk=CONTROLLED_DISK),
    Limit("uplink_series", "Uplink series | `max-series`", 20,
          beside_quiet_device(uplink_series), (*RADIO, "--max-series", "20")),
    Limit("uplink_log", "20 per minute", 20, beside_quiet_device(uplink_log_lines),
          RADIO),
    Limit("heartbeat", "heartbeats up to 65,536", 65536,
          beside_predictive_device(predictive_heartbeat), predictive_stream),
    Limit("links", "Predictive links | 64", 64,
          beside_predictive_device(predictive_links), predictive_stream, True),
    Limit("predictive_devices", "Predictive devices | 1,000", 1000,
          beside_predictive_device(predictive_devices), predictive_stream, True),
    Limit("predictive_rows", "digest | 32 MiB", 32 << 20,
          beside_predictive_device(predictive_rows), predictive_stream, True),
    Limit("device_frames", "2,048 per device", 2048, waiting_frames(1), RADIO, True),
    Limit("waiting_frames", "schema | 16,384", 16384, waiting_frames(20), RADIO, True),
    Limit("waiting_datagrams", "32 MiB for UDP", 32 << 20,
          waiting_datagrams("{}{}"), udp_streams, True, CONTROLLED_DISK, 3),
    Limit("measurement_datagrams", "for all measurements", 32 << 20,
          waiting_datagrams('m{},d=a s="{}"'), udp_streams, True, CONTROLLED_DISK, 3),
    Limit("waiting_writes", "for all measurements", 32 << 20, waiting_writes, (), True,
          CONTROLLED_DISK),
    Limit("all_samples", "65,536 in all", 65536, waiting_samples, GATED, True),
    Limit("silences", "silences | 30,000", 30000, silences, save_silences, True),
    Limit("names", "Device names | 5,000", 5000, many_requests(
        lambda server, i: form(server, "devices", stream="k", key=f"d={i}", name="n"),
        409), is_long=True),
    Limit("databases", "4,096", 4096, many_requests(
        lambda server, i: server.write("#", f"/write?db=d{i}").status, 400, own=1),
        is_long=True),
    Limit("continuous_queries", "Continuous queries | 1,000", 1000,
          many_requests(create_continuous_query, 400), is_long=True),
    Limit("default_series", "100,000", 100000, many_lines("k,d=d{} v=1", own=1),
          is_long=True),
    Limit("earlier_states", "states of alerts | 10,000", 10000, waiting_notifications,
          FAILING, True),
    Limit("queue", "25,000", 25000, waiting_notifications, FAILING, True),
    Limit("attributes", "20,000 devices", 20000, named_devices, is_long=True),
)


def go_beyond(limit, node):
    assert limit.stated in MANUAL, "the manual does not state this limit"
    (node.folder / "fixed.ini").write_text("")
    options = limit.options(node) if callable(limit.options) else limit.options
    server = start(node, "--config", "fixed.ini", *options, disk=limit.disk)
    with quiet_sensor(server) as sent:
        limit.exceed(server, limit.value, -(-limit.value * 6 // 5))
    server.process.terminate()
    assert node.end(server.process) == limit.exit_status, node.said
    assert column(node, "freezer", "t") == sent


# ---- established sensors ------------------------------------------------------------

LOW = ("--max-series", "20", "--max-streams", "5", "--post", "hook", "--key", "hook=d")


def flood(server, run):
    for text in f"junk,id={run}-{{}} v=1", f"junk{run}-{{}} v=1":
        assert server.write(readings(24, text), WRITE).status == 400


def post(server, **row):
    return server.ask("POST", "/api/v1/streams/hook/samples", json.dumps(row),
                      {"Content-Type": "application/json"}).status


def established_sensors_outlast_a_flood_in_each_run(node):
    server = start(node, *LOW, *node.restartable())
    events = "start", "reload", "restart", "kill", "stop", "kill"
    for run, event in enumerate(events):
        logged = len(server.process.log)
        if event == "reload":
            server.process.send_signal(signal.SIGHUP)
            node.wait_for_log("recording to", logged)
        elif event == "restart":
            node.reload_by_restart(server.process)
            server.port = int(node.wait_for_log(r"listening on \S+:(\d+)\s", logged)[1])
        elif event != "start":
            (node.crash if event == "kill" else node.shut_down)(server.process)
            server = start(node, *LOW, *node.restartable())
        if event != "start":
            flood(server, run)
            assert server.write("freezer,d=new t=1", WRITE).status == 400
            assert server.write("freezer,d=a other=1", WRITE).status == 400
            assert post(server, d="new", t=1) == 400
        response = server.write(f"freezer,d=a t={run},extra{run}=1", WRITE)
        assert response.status == 204, (event, response.text)
        assert post(server, d="a", t=run) == 200, event
    server.stop()
    sent = [str(run) for run in range(len(events))]
    assert column(node, "freezer", "t") == column(node, "hook", "t") == sent


def a_series_stays_established_for_a_week(node):
    """Its arrival counts, whatever its timestamp."""
    for day, status in (0, 204), (7, 204), (15, 400):
        server = start(node, *LOW, QRES_CLOCK=clock(NOON + day * DAY_S))
        if day != 0:
            flood(server, day)
        assert server.write(f"meter,d=a v=1 {day}", WRITE).status == status, day
        server.stop()


# ---- the log ------------------------------------------------------------------------


def a_log_that_nobody_reads_stops_nothing(node):
    (port,), (reader, writer) = free_ports(1), os.pipe()
    words = ("--state", node.state, "--http", str(port), "--influx", "yes", "--rule",
             "hot: k:v > 5", "--notify", "rules")
    node.started.append(subprocess.Popen([BUILD / "qresd", *words], stderr=writer))
    os.close(writer)

    def write(text):
        return read_response(send_request(port, "POST", "/write", text)).status

    with open(reader, "rb") as log:
        while b"listening on" not in log.readline():
            pass
        count, name = 1000, "d" * 150
        for value in 9, 1, 9, 1, 9, 1:
            assert write(readings(count, f"k,d={name}{{}} v={value}")) == 204
        assert write("freezer t=-18") == 204
        kept = 0
        while not (found := re.search(rb"(\d+) log lines were dropped",
                                      line := log.readline())):
            assert line.startswith(b"qresd: ") and line.endswith(b"\n"), line
            kept += b"rule hot" in line
        assert 6 * count <= kept + int(found[1]) < 6 * count + 10, (kept, found[1])
        assert write(readings(count, f"k,d={name}{{}} v=9")) == 204
        node.started[-1].terminate()
        assert node.started[-1].wait() == 0
    assert column(node, "freezer", "t") == ["-18"]


# ---- reloads and names --------------------------------------------------------------


def a_reload_keeps_connections_series_and_pending_rules(node):
    config, hook = node.folder / "q.ini", "exec = sh -c 'echo $QRES_RULE >>{}' sh\n"
    slow = "rule = slow: k:v > 5 for 1h\n"
    config.write_text(f"max-series = 3\n{slow}{hook.format('old')}")
    server = start(node, "--config", config)

    def reload(text):
        logged = len(server.process.log)
        config.write_text(text)
        server.process.send_signal(signal.SIGHUP)
        node.wait_for_log("recording to", logged)

    with quiet_sensor(server) as sent:
        assert dropped(server.write(readings(4, "k,d=d{} v=9"), WRITE)) == 2
        reload(f"max-series = 4\nrule = hot: k:v > 8\n{slow}{hook.format('new')}")
        assert server.metric("qres_series") == 3
        assert dropped(server.write(readings(4, "k,d=d{} v=9"), WRITE)) == 1
        wait_until((node.folder / "new").exists)
        reload(f"max-series = 1\n{slow}")
        assert dropped(server.write(readings(4, "k,d=d{} v=9"), WRITE)) == 1
        (rule,) = get(server, "/api/v1/alerts")["rules"]
        assert (rule["name"], rule["pending"]) == ("slow", 4), rule
    server.stop()
    assert server.process.log.count("listening on") == 1, server.process.log
    assert "hot" in (node.folder / "new").read_text()
    assert column(node, "freezer", "t") == sent


def a_removed_rule_ends_once_despite_a_crash(node):
    config, kept = node.folder / "q.ini", "rule = b: k:v > 6 and k:v < 50\n"
    config.write_text(f"rule = a: k:v > 5 and k:v < 99\n{kept}")
    server = start(node, "--config", config)
    assert server.write("k v=9").status == 204
    config.write_text(kept)
    server.process.send_signal(signal.SIGHUP)
    node.wait_for_log("(?s)rule a ended.*recording to")
    node.crash(server.process)
    server = start(node, "--config", config)
    (rule,) = get(server, "/api/v1/alerts")["rules"]
    server.stop()
    assert rule["firing"] == 1 and "rule a" not in node.log, node.log


def appended_names_survive_a_crash_and_a_torn_write(node):
    path, server = node.state / "dashboard/settings", start(node)
    names = {f"d={i}": f"Device {i} ".ljust(100, "x") for i in range(100)}

    def name(key, text):
        assert form(server, "devices", stream="k", key=key, name=text) == 204
        names[key] = text

    def listed():
        found = get(server, "/api/v1/dashboard")["devices"]
        return {each["key"]: each["name"] for each in found}

    for key, text in names.items():
        name(key, text)
    inode = path.stat().st_ino
    name("d=7", "Renamed")
    assert path.stat().st_ino == inode and listed() == names
    node.crash(server.process)
    with path.open("ab") as file:
        file.write(b"device\tstream=k\tkey=d=8\tname=Torn\tgroup=\n12ab")
    assert run_program("qres", "check", "--state", node.state).returncode == 0
    server = start(node)
    assert listed() == names
    for number in range(250):
        name("d=9", f"Name {number}")
    server.stop()
    assert path.read_text().count("key=d=9\t") < 110
    server = start(node)
    assert listed() == names
    server.stop()
    path.write_text(path.read_text().replace("Name 249", "Name 940"))
    assert run_program("qres", "check", "--state", node.state).returncode == 1


def list_cases():
    for limit in LIMITS:
        if limit.is_long == bool(COUNT):
            case = partial(go_beyond, limit)
            case.__name__ = f"beyond_{limit.name}"
            yield case
    if not COUNT:
        yield established_sensors_outlast_a_flood_in_each_run
        yield a_series_stays_established_for_a_week
        yield a_log_that_nobody_reads_stops_nothing
        yield a_reload_keeps_connections_series_and_pending_rules
        yield a_removed_rule_ends_once_despite_a_crash
        yield appended_names_survive_a_crash_and_a_torn_write


if __name__ == "__main__":
    sys.exit(main(list(list_cases())))

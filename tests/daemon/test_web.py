#!/usr/bin/env python3
"""test_web.py: the recorder by HTTP is what docs/openapi.json says, and no more.

Usage: test_web.py BUILD [CASE...]. Prints TAP. All sockets are of this machine, on
ports that the system chooses.
"""

from __future__ import annotations

import base64
import http.client
import io
import json
import os
import random
import re
import resource
import select
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
from collections.abc import Callable
from contextlib import ExitStack, suppress
from csv import DictReader
from functools import partial
from pathlib import Path

from harness import (
    BUILD,
    HANG_LIMIT_S,
    NAMES,
    ROOT,
    free_ports,
    run_program,
    tap,
    wait_until,
)
from http_api import (
    API,
    SAMPLES,
    HttpRecorder,
    Listener,
    check,
    check_answer,
    read_metrics,
    recorder,
)

ROWS = "time,temp,wind\n" + "".join(
    f"2026-12-20T10:{i // 60:02}:{i % 60:02}Z,{20 + i % 7 / 10:.1f},{i % 5}\n"
    for i in range(200))


# ---- the document ------------------------------------------------------------


OF_MEMBERS = [f"/api/v1/{what}" for what in ("peers", "rounds", "reputation", "genes")]
OF_INFLUX = ["/ping", "/ready", "/query"]


def has_all_routes() -> None:
    with recorder() as it:
        routes = it.ask("/api").json()["routes"]
    wanted = {f"{method.upper()} {path}" for path, item in API["paths"].items()
              for method in item if method != "parameters"}
    assert len(routes) == len(wanted) and set(routes) == wanted, \
        set(routes) ^ wanted


def says_what_is_documented() -> None:
    with recorder() as it:
        it.process.write(ROWS)
        it.wait_for("/api/status",
                    lambda said: said["streams"][0]["rows_safe"] == 200)
        models = it.ask("/api/analytics").json()["streams"][0]["columns"]
        assert [each["value"] for each in models] == [
            float(cell) for cell in ROWS.split()[-1].split(",")[1:]], models
        for path, item in API["paths"].items():
            if "get" in item and "{" not in path:
                answer = it.ask(path)
                check_answer("GET", path, answer)
                assert answer.status == {"/api/v1/events": 426, "/api/v1/model": 409,
                                         "/api/v1/model/policy": 409,
                                         "/api/v1/model/history": 409,
                                         "/api/v1/query": 400,
                                         "/api/v1/rules/preview": 400,
                                         **dict.fromkeys(OF_MEMBERS, 404),
                                         **dict.fromkeys(OF_INFLUX, 404)
                                         }.get(path, 200)
                head = it.ask(path, "HEAD")
                assert head.status == answer.status and not head.body, path


def says_each_documented_status() -> None:
    """Of the routes that take something, and no other."""
    csv = {"Content-Type": "text/csv"}
    row = b"time,a\n2026-12-20T10:00:00Z,1\n"
    seen = set()
    with recorder("--post", "box", "--follow", "file=none", "--max-body", "256K") as it:
        it.ask(SAMPLES.replace("{name}", "box"), "POST", row, csv)
        for method, path, name, words, body, headers, status in (
                ("GET", SAMPLES, "box", "", None, {}, 200),
                ("GET", SAMPLES, "box", "?form=jsonl", None, {}, 200),
                ("GET", SAMPLES, "box", "?form=xml", None, {}, 400),
                ("GET", SAMPLES, "box", "?since=1", None, {}, 400),
                ("GET", SAMPLES, "box", "?from=gestern", None, {}, 400),
                ("GET", SAMPLES, "none", "", None, {}, 404),
                ("GET", SAMPLES, "..", "", None, {}, 404),
                ("POST", SAMPLES, "box", "", row, csv, 200),
                ("POST", SAMPLES, "box", "", b"a,b\n1\n", csv, 400),
                ("POST", SAMPLES, "box", "", b"1,2\n3,4\n", csv, 400),
                ("POST", SAMPLES, "box", "", b"", csv, 400),
                ("POST", SAMPLES, "box", "", b"\0\xff\n", csv, 400),
                ("POST", SAMPLES, "none", "", row, csv, 404),
                ("POST", SAMPLES, "file", "", row, csv, 409),
                ("POST", SAMPLES, "box", "", row * 10000, csv, 413),
                ("POST", SAMPLES, "box", "", row, {}, 415),
                ("POST", SAMPLES, "box", "", None,
                 {**csv, "Content-Length": "many"}, 411),
                ("POST", "/api/swarm/start", "", "", None, {}, 409),
                ("POST", "/api/swarm/stop", "", "", None, {}, 409)):
            answer = it.ask(path.replace("{name}", name) + words, method, body,
                            headers)
            assert answer.status == status, (method, path, body, answer.body)
            if name != "..":
                check_answer(method, path, answer)
                seen.add((method, path, str(status)))
        rows = it.ask(SAMPLES.replace("{name}", "box")).body
    assert rows == row + row.split(b"\n")[1] + b"\n", rows
    # 202, 500 and 503 have cases of their own; members are those of another test.
    wanted = {(method.upper(), path, status) for path in (SAMPLES,)
              for method, item in API["paths"][path].items()
              if method != "parameters" for status in item["responses"]
              if status not in ("202", "500", "503", "4XX")}
    assert wanted == {each for each in seen if each[1] == SAMPLES}, wanted ^ seen


def forecast_is_as_documented() -> None:
    path = "/api/v1/streams/{name}/forecast"
    lines = (ROOT / "samples/jena.csv").read_text().splitlines(keepends=True)
    with recorder("--post", "box", "--post", "x") as it:
        for name, count in (("x", 400), ("box", 40)):
            it.ask(SAMPLES.replace("{name}", name), "POST",
                   "".join(lines[:count]).encode(), {"Content-Type": "text/csv"})
        for name, query, status, code in (
                ("x", "?hours=0", 400, "query"), ("x", "?hours=25", 400, "query"),
                ("x", "?hours=6h", 400, "query"), ("x", "?days=1", 400, "query"),
                ("x", "?column=none", 400, "column"), ("none", "", 404, "stream"),
                ("box", "", 409, "history"),
                ("x", "?column=T%20(degC)&hours=2", 200, "")):
            answer = it.ask(path.replace("{name}", name) + query)
            assert answer.status == status, (query, answer.body)
            assert answer.json().get("code", "") == code, answer.body
            check_answer("GET", path, answer)
        assert answer.json()["column"] == "T (degC)", answer.body
        assert [hour["hours"] for hour in answer.json()["forecast"]] == [1, 2]


def estimates_are_as_documented() -> None:
    path = "/api/v1/streams/{name}/estimates"
    table = subprocess.check_output(
        ["awk", "-f", "spoil_stations.awk", "stations.csv"], cwd=ROOT / "samples")
    lines = subprocess.check_output(
        ["awk", "-f", "line_protocol.awk"], input=table, cwd=ROOT / "samples")
    june = "&from=1464739200000&to=1467331200000"
    with recorder("--post", "x", "--influx", "yes") as it:
        assert it.ask("/write?precision=s", "POST", lines).status == 204
        for name, query, status, count in (
                ("air", "a", 400, 0), ("air", "a&from=2&to=1", 400, 0),
                ("air", "a&from=0&to=1h", 400, 0), ("air", f"a{june}&b=1", 400, 0),
                ("air", "a&from=0&to=1467331200000", 400, 0),
                ("none", "a" + june, 404, 0), ("air", "a&from=0&to=1", 200, 0),
                ("air", "a" + june, 200, 0),
                ("air", "temp%7Bstation=Dongsi%7D" + june, 200, 720)):
            answer = it.ask(path.replace("{name}", name) + "?column=" + query)
            assert answer.status == status, (query, answer.body)
            assert len(answer.json().get("estimates", [])) == count, query
            check_answer("GET", path, answer)
        assert [fault["kind"] for fault in answer.json()["faults"]] == ["suspect"]
        assert answer.json()["check"] == "neighbours"
        _, _, low, high = answer.json()["estimates"][-1]
        assert low < 27.9 < high < 37.9  # the true and the drifted reading


def checks_are_as_documented() -> None:
    path = "/api/v1/streams/{name}/checks"
    with recorder("--influx", "yes") as it:
        assert it.ask("/write", "POST", b"air v=1").status == 204
        assert it.ask("/api/status").json()["streams"][0]["input"] == "influx"
        cache = it.state / "watched/old:checks:last"
        cache.parent.mkdir(exist_ok=True)
        intact = b"4a\x000b\n\x00"
        sensors = [
            {"name": "a", "check": "neighbours"},
            {"name": "b\n", "check": "none", "unchecked": "too few complete days"}]
        cases = [(intact[:size], intact[:size].count(0)) for size in range(8)]
        cases += [(intact + damage, 2) for damage in (b"5c\0", b"/c\0", b"\0")]
        for content, count in cases:
            cache.write_bytes(content)
            answer = it.ask(path.replace("{name}", "old"))
            assert answer.json() == {"sensors": sensors[:count]}, content
            check_answer("GET", path, answer)
        assert it.ask(path.replace("{name}", "none")).json() == {"sensors": []}


def tells_events() -> None:
    still = "time,a\n" + "".join(f"2026-12-20T{i // 60:02}:{i % 60:02}:00Z,{i % 9}\n"
                                 for i in range(600))
    with recorder("--stdin", "x", "--late-after", "off") as it:
        listeners = [Listener(it) for _ in range(3)]
        assert [each.status for each in listeners] == [101] * 3
        listeners.pop().close()  # whoever goes disturbs nobody
        for path, headers in (("/health", {}), ("/api/v1/events", {
                "Origin": "http://site.example"}), ("/api/v1/events", {
                    "Host": "site.example"})):
            other = Listener(it, path, **headers)
            assert other.status in (403, 404), (path, headers, other.status)
            other.close()
        it.process.write(still + "".join(f"2026-12-21T{i // 60:02}:{i % 60:02}:00Z,5\n"
                               for i in range(1000)))
        for each in listeners:
            event = each.next()
            check({"$ref": "/Event"}, event, "event")
            assert (event["kind"], event["stream"]) == ("still", "x"), event
            each.close()


def leaves_a_swarm_and_joins_it() -> None:
    with tap.temporary_directory() as folder:
        place, absent = (f"127.0.0.1:{port}" for port in free_ports(2))
        run_program("qres", "swarm", "init", "fleet", "--nodes", "5", "--contacts",
                    absent, cwd=folder, check=True)
        with recorder("--stdin", "x", "--join", f"{folder}/fleet/node-01.join",
                      "--listen", place) as it:
            for verb, status in (("start", 409), ("stop", 202), ("stop", 409),
                                 ("start", 202), ("start", 409)):
                path = f"/api/swarm/{verb}"
                answer = it.ask(path, "POST")
                assert answer.status == status, (verb, answer.body)
                check_answer("POST", path, answer)
                if (verb, status) == ("start", 202):  # within a second
                    it.wait_for("/api/status", lambda said: "node" in said)
                assert ("node" in it.ask("/api/status").json()) == (verb == "start"), verb
            answer = it.ask("/api/v1/peers")
            check_answer("GET", "/api/v1/peers", answer)
            assert answer.json()["node"]["address"] == place, answer.body
            check_answer("GET", "/api/status", it.ask("/api/status"))
            values = read_metrics(it.ask("/metrics").body.decode())
            assert values["qres_peers", 'swarm="fleet"'] == 0
            assert values["qres_round", 'swarm="fleet"'] >= answer.json()["node"]["round"]
            assert values["qres_gossip_bytes_total", 'swarm="fleet",dir="in"'] == 0


def tells_of_its_swarm() -> None:
    """Five members of one kind, of which each judges the others."""
    with tap.temporary_directory() as folder, ExitStack() as stack:
        ports = free_ports(5)
        run_program("qres", "swarm", "init", "fleet", "--nodes", "5", "--kinds", "5",
                    "--round", "1", "--contacts", f"127.0.0.1:{ports[0]}", cwd=folder,
                    check=True)
        members = [stack.enter_context(recorder(
            "--stdin", "x", "--join", f"{folder}/fleet/node-0{number}.join",
            "--listen", f"127.0.0.1:{port}")) for number, port in enumerate(ports, 1)]
        for draws, each in enumerate(map(random.Random, range(5))):
            level = 0.0
            for _ in range(400):  # a sensor that goes back to 20 degrees
                level = 0.9 * level + each.gauss(0, 1)
                members[draws].process.write(f"{20 + level:.2f}\n")
        it = members[0]
        it.wait_for("/api/v1/rounds", lambda said: any(
            each["words"] == 5 and each["model"] and each["same"] >= 3
            for each in said["rounds"]))
        it.wait_for("/api/status", lambda said: {
            each["serial"] for each in said["node"]["speakers"]} == {1, 2, 3, 4, 5})
        said = it.wait_for("/api/v1/reputation", lambda said: len(said["reputation"]) == 4)
        assert all(each["trusted"] for each in said["reputation"]), said
        values = read_metrics(it.ask("/metrics").body.decode())
        assert 4 <= values["qres_slot_delivery_seconds_count", 'swarm="fleet"'] == values[
            "qres_slot_delivery_seconds_bucket", 'swarm="fleet",le="+Inf"'], values
        node = it.wait_for("/api/status", lambda said: len([
            each for each in said["node"]["members"] if each["sent_bytes"]]) == 5)["node"]
        assert node["fleet"]["members"] == 5 and node["fleet"]["left"] == 0, node["fleet"]
        it.wait_for("/api/status", lambda said: not it.ask(  # until nothing changes
            f"/api/status?since={said['node']['fleet']['stamp']}").json()["node"]["members"])
        values = read_metrics(it.ask("/metrics?fleet=yes").body.decode())
        assert sum(count for (name, _), count in values.items()
                   if name == "qres_members") == 5, values
        gene = it.ask("/api/v1/genes").json()["genes"][0]
        file = Path(folder) / "gene"
        file.write_bytes(bytes.fromhex(gene["bytes"]))
        shown = run_program("qres", "gene", "show", file, check=True).stdout
        assert gene["id"][:8] in shown, (gene, shown)
        for path in OF_MEMBERS:
            check_answer("GET", path, it.ask(path))


PAGES = ROOT / "web/dist"


def gives_its_pages() -> None:
    """To browsers, with types, for as long as they may keep them."""
    with recorder() as it:
        for path in (each for each in PAGES.rglob("*") if each.is_file()):
            name = path.relative_to(PAGES).as_posix()
            answer = it.ask(f"/{name}")
            assert (answer.status, answer.body) == (200, path.read_bytes()), name
            assert answer.type == {
                ".html": "text/html", ".js": "text/javascript", ".css": "text/css",
                ".wasm": "application/wasm", ".svg": "image/svg+xml",
                ".md": "text/plain", ".png": "image/png",
                ".webmanifest": "application/manifest+json",
            }.get(path.suffix, "application/octet-stream"), (name, answer.type)
            assert ("immutable" in answer.headers["cache-control"]) == (
                path.parent.name == "assets"), (name, answer.headers)
            assert answer.headers["x-content-type-options"] == "nosniff"
        page = it.ask("/")
        index = (PAGES / "index.html").read_text()
        assert page.body.decode() == index
        wanted = re.search(r'Content-Security-Policy"\s+content="([^"]+)"', index)
        assert wanted and page.headers["content-security-policy"].startswith(wanted[1])
        head = it.ask("/", "HEAD")
        assert (head.headers.items(), head.body) == (page.headers.items(), b""), head.headers
        assert it.ask("/", "POST").status == 404


def gives_no_other_files() -> None:
    """What lies beside the folder, links, folders, pipes, hidden files."""
    token = "0123456789abcdef0123"
    key = base64.b64encode(f"any:{token}".encode()).decode()
    with tap.temporary_directory() as folder:
        pages = Path(folder, "pages")
        (pages / "assets").mkdir(parents=True)
        for name in ("secret", "pages/index.html", "pages/assets/a.js", "pages/.hidden",
                     "pages/b c.js", "pages/b.js", "pages/b.js.gz", "token"):
            Path(folder, name).write_text(token if name == "token" else name)
        Path(folder, "token").chmod(0o600)
        (pages / "link").symlink_to("../secret")
        (pages / "up").symlink_to("..")
        os.mkfifo(pages / "pipe")
        with recorder("--stdin", "x", "--dashboard", str(pages), "--token-file",
                      f"{folder}/token") as it:
            assert it.ask("/").status == 401
            asked = {"Authorization": f"Basic {key}"}
            for path, status in (
                    ("/", 200), ("/assets/a.js", 200), ("/b%20c.js", 200),
                    ("/link", 404), ("/up/secret", 404), ("/pipe", 404),
                    ("/assets", 404), ("/assets/", 404), ("/.hidden", 404),
                    ("//secret", 404), (f"/{folder}/secret", 404),
                    ("/assets/a.js/x", 404), ("/" + "a" * 300, 404)):
                answer = it.ask(path, headers=asked)
                assert answer.status == status, (path, answer.body)
            for path in ("/../secret", "/assets/../../secret", "/%2e%2e/secret",
                         "/..%2fsecret", "/index.html%00"):
                with suppress(http.client.RemoteDisconnected):  # refused, too
                    answer = it.ask(path, headers=asked)
                    assert answer.status == 404, (path, answer.body)
            for accepted, wanted in (("gzip, br", b"pages/b.js.gz"), ("br", b"pages/b.js"),
                                     ("br, gzip;q=0", b"pages/b.js")):
                answer = it.ask("/b.js", headers={**asked, "Accept-Encoding": accepted})
                assert answer.body == wanted, (accepted, answer.body)
                assert (answer.headers.get("content-encoding") == "gzip") == (
                    accepted == "gzip, br"), answer.headers


def lists_all_settings() -> None:
    """Each option that is one, and of its files the names alone."""
    helped = run_program("qresd", "--help", "all", check=True).stdout
    options = set(re.findall(r"^  (?:-h, )?--([a-z-]+)", helped, re.MULTILINE))
    with tap.temporary_directory() as folder:
        token = Path(folder) / "token"
        token.write_text("0123456789abcdef0123\n")
        token.chmod(0o600)
        with recorder("--stdin", "x", "--token-file", str(token)) as it:
            answer = it.ask("/api/config", headers={
                "Authorization": "Bearer 0123456789abcdef0123"})
    assert b"0123456789abcdef" not in answer.body, answer.body
    assert set(answer.json()["settings"]) - {"streams"} == options - {
        "stdin", "follow", "udp", "post", "by-name",  # of streams
        "key", "time", "time-zone", "date-order", "topic",  # of streams
        "uplinks", "schema", "uplink-port", "max-devices",  # of streams
        "link", "arrival-time", "decimal-mark",  # of streams
        "forward-interval", "forward-credentials-file", "forward-ca-file",  # nested
        "forward-cert-file", "forward-key-file", "forward-secret-file",  # nested
        "forward-kind", "privacy-blocks",  # nested
        "ntfy-credentials-file", "ntfy-ca-file", "webhook-credentials-file",  # nested
        "webhook-ca-file", "smtp-credentials-file", "smtp-ca-file",  # nested
        "ntfy-name", "webhook-name", "webhook-group", "smtp-hello-name",  # nested
        "webhook-template-file", "webhook-accept-redirect",  # nested
        "heartbeat-credentials-file", "heartbeat-ca-file",  # nested
        "check-notifications",
        "privacy-delta", "privacy-releases", "privacy-bound", "privacy-days",  # nested
        "config", "show", "test", "tend", "trust-clock", "help", "version"}, options


def holds_what_its_preset_says() -> None:
    """The files that users begin with, but for their paths."""
    key = {"Authorization": "Bearer 0123456789abcdef0123"}
    for preset, epsilon, masked, stop in (("minimal", None, False, 409),
                                          ("production", 8, False, 202),
                                          ("high-security", 4, True, 403)):
        with tap.temporary_directory() as folder:
            run_program("qres", "swarm", "init", "fleet", "--nodes", "5", cwd=folder,
                        check=True)
            run_program("qres", "swarm", "roster", "fleet", cwd=folder, check=True)
            for name in ("node-01.join", "masked.roster"):
                Path(folder, "fleet", name).rename(Path(folder, name))
            token = Path(folder, "token")
            token.write_text("0123456789abcdef0123\n")
            token.chmod(0o600)
            text = (ROOT / f"examples/recorder/{preset}.ini").read_text()
            path = Path(folder, "qresd.ini")
            path.write_text(text.replace("/etc/qres", str(folder))
                            .replace("/var/log", str(folder))
                            .replace("http = 7380\n", ""))
            words = ["--config", str(path), "--listen", f"127.0.0.1:{free_ports(1)[0]}"]
            with recorder(*words) as it:
                settings = it.ask("/api/config", headers=key).json()["settings"]
                assert (settings["preset"], settings["masked"]) == (preset, masked), settings
                assert (settings["privacy"] or {}).get("epsilon") == epsilon, settings
                assert it.ask("/health").status == (200 if epsilon is None else 401)
                values = read_metrics(it.ask("/metrics", headers=key).body.decode())
                proofs = ("qres_masked_proofs_total", 'swarm="fleet",result="good"')
                assert values.get(proofs) == (0 if masked else None), values
                answer = it.ask("/api/swarm/stop", "POST", headers=key)
                assert answer.status == stop, (preset, answer.body)
                check_answer("POST", "/api/swarm/stop", answer)
            # What it shows is a file that means the same, and names who said it.
            shown = show_settings(*words)
            assert re.search(rf"^http-read-only = \w+ +; preset {preset}\n", shown,
                             re.MULTILINE), shown
            path.write_text(shown)
            again = show_settings("--config", str(path))
            assert re.sub(" *;.*", "", again) == re.sub(" *;.*", "", shown), (shown, again)
            # Alone, before there is anything to record.
            assert "[security]" in show_settings("--preset", preset)


def show_settings(*words: str) -> str:
    return run_program("qresd", "--show", *words, check=True).stdout


def refuses_what_its_preset_excludes() -> None:
    secure = ("--preset", "high-security", "--stdin", "x", "--http", "0")
    for words, wanted in ((("--preset", "safe", "--stdin", "x"), "invalid preset value"),
                          (secure, "token-always, so a token-file is required"),
                          ((*secure, "--token-always", "no", "--post", "box"),
                           "post cannot be combined with http-read-only"),
                          (("--masked", "yes", "--stdin", "x"), "require a swarm")):
        done = run_program("qresd", *words, input="")
        assert done.returncode == 2 and wanted in done.stderr, (words, done)


def tells_of_a_disk_that_is_full() -> None:
    """With a limit to the size of files, as a disk fills for all at a time."""
    path = SAMPLES.replace("{name}", "box")
    csv = {"Content-Type": "text/csv"}
    with recorder("--post", "box") as it:
        check_answer("GET", "/health", it.ask("/health"))
        resource.prlimit(it.process.pid, resource.RLIMIT_FSIZE,
                         (100, resource.RLIM_INFINITY))
        rows = b"time,a\n" + b"2026-12-20T10:00:00Z,1\n" * 100
        answer = it.ask(path, "POST", rows, csv)
        check_answer("POST", SAMPLES, answer)
        assert answer.status == 202 and not answer.json()["safe"], answer.body
        for method, where, asked in (
                ("GET", "/health", "/health"), ("POST", SAMPLES, path)):
            answer = it.ask(asked, method, rows if method == "POST" else None, csv)
            assert answer.status == 503, (asked, answer.body)
            check_answer(method, where, answer)
            assert answer.json()["code"] == "unwritten", answer.body
        resource.prlimit(it.process.pid, resource.RLIMIT_FSIZE,
                         (resource.RLIM_INFINITY, resource.RLIM_INFINITY))
        it.wait_for("/health", lambda said: said.get("status") == "ok")
        said = it.wait_for("/api/stats",
                           lambda said: said["stats"]["rows_safe"] == 100)
        assert said["stats"]["rows_read"] == 100, said


def connect_slowly(port: int) -> socket.socket:
    """For 0.1 MB of an answer. Else the system buffers 4 MB, and it is sent."""
    client = socket.socket()
    client.settimeout(HANG_LIMIT_S)
    client.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
    client.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, 536)
    client.connect(("127.0.0.1", port))
    return client


def gives_rows_as_fast_as_they_are_taken() -> None:
    """Years of rows neither hold up others nor stay in memory."""
    path = SAMPLES.replace("{name}", "x")
    day = "".join(f",{i % 97},{i * i % 1009}\n" for i in range(40000))
    text = "time,a,b\n" + "".join(
        f"2026-12-{10 + i // 20000}T{i % 20000 // 3600:02}:{i // 60 % 60:02}:"
        f"{i % 60:02}Z{line}\n" for i, line in enumerate(day.splitlines()))
    with recorder() as it:
        it.process.write(text)
        it.wait_for("/api/stats", lambda said: said["stats"]["rows_safe"] == 40000)
        before = it.ask("/api/status").json()["process"]["anonymous_bytes"]
        slow = [connect_slowly(it.port) for _ in range(4)]
        for each in slow:
            each.sendall(f"GET {path} HTTP/1.1\r\nHost: localhost\r\n\r\n".encode())
        for each in slow:
            assert each.recv(15) == b"HTTP/1.1 200 OK"
        answer = it.ask_while(503, path)  # displaces one of them
        assert answer.status == 200, answer.body[:200]
        check_answer("GET", SAMPLES, answer)
        after = it.ask("/api/status").json()["process"]["anonymous_bytes"]
        if b"__asan_init" not in (BUILD / "qresd").read_bytes():
            assert after < before + (1 << 20), (before, after)
        for each in slow:
            each.close()  # and the processes that read for them end
        answer = it.ask_while(503, path)
        header, *rows = text.splitlines(True)
        rows.sort(key=lambda row: row.split(",")[0])
        assert answer.body.decode() == "".join([header, *rows])


def tells_that_a_day_is_damaged() -> None:
    path = SAMPLES.replace("{name}", "x")
    with recorder() as it:
        it.process.write(ROWS)
        it.wait_for("/api/stats", lambda said: said["stats"]["rows_safe"] == 200)
        day = it.state / "archive/x/2026-12-20.qres"
        log = day.with_suffix(".qres-tail")  # has the same rows until it is emptied
        wait_until(lambda: day.exists() and not log.read_bytes(), "the day's file")
        day.write_bytes(day.read_bytes()[:20] + b"damaged")
        answer = it.ask(path)
        assert answer.status == 500, answer.body
        check_answer("GET", SAMPLES, answer)
        assert it.ask("/health").status == 200  # what comes is kept


def is_there_after_it_read_its_settings() -> None:
    """Its port is never closed: who asks meanwhile waits, or is cut off at worst."""
    with tap.temporary_directory() as folder:
        settings = Path(folder) / "qresd.ini"
        settings.write_text("[stream box]\npost = yes\n")
        with recorder("--config", str(settings)) as it:
            it.ask(SAMPLES.replace("{name}", "box"), "POST", b"a\n1\n",
                   {"Content-Type": "text/csv"})
            settings.write_text("[stream box]\npost = yes\n[stream other]\npost = 1\n")
            it.process.send_signal(signal.SIGHUP)

            def has_both_streams() -> bool:
                with suppress(http.client.RemoteDisconnected, ConnectionResetError):
                    streams = it.ask("/api/v1/streams").json()["streams"]
                    return [each["name"] for each in streams] == ["box", "other"]
                return False

            wait_until(has_both_streams, "the new stream")
            assert it.port == int(it.wait_for_log(
                r"(?s)reloading the configuration.*listening on http://\S*:(\d+)\n")[1])
            rows = it.ask(SAMPLES.replace("{name}", "box")).body
            assert rows.startswith(b"time,a\n") and rows.endswith(b",1\n"), rows


def outlives_an_upgrade() -> None:
    """Another program has its name: both the running one and the next go on."""
    with tap.temporary_directory() as folder:
        program = Path(folder) / "qresd"
        shutil.copy(BUILD / "qresd", program)
        with HttpRecorder(folder, "--post", "x", program=program) as it:
            path = SAMPLES.replace("{name}", "x")
            it.ask(path, "POST", b"a\n1\n", {"Content-Type": "text/csv"})
            for is_there in (True, False):
                program.unlink()
                if is_there:
                    shutil.copy(BUILD / "qresd", program)
                answer = it.ask(path)
                assert answer.status == 200 and answer.body.endswith(b",1\n"), \
                    answer.body
                start = len(it.log)
                it.process.send_signal(signal.SIGHUP)
                it.wait_for_log(rf"listening on http://\S*:{it.port}\n", start)
            it.stop()


def answers_each_request_once() -> None:
    """Also where more follows than its body, or a GET has one."""
    host = b" HTTP/1.1\r\nHost: localhost\r\n"
    health = b"GET /health" + host
    post = (b"POST " + SAMPLES.replace("{name}", "x").encode() + host +
            b"Content-Type: text/csv\r\nContent-Length: 4\r\n\r\na\n1\n")
    bad = post.replace(b"x/samples", b"y/samples")
    long = b"Content-Length: %d\r\n\r\n" % len(health + b"\r\n") + health + b"\r\n"
    end = b"Connection: close\r\n\r\n"
    with recorder("--post", "x") as it:
        for said, wanted in (
                (health + b"\r\n" + health + end, [b"status", b"status"]),
                (post + b"\r\n", [b"rows"]),  # as small devices print it
                (post + post + health + end, [b"rows", b"rows", b"status"]),
                (bad + b"\r\n", [b"code"]), (bad + post, [b"code", b"rows"]),
                (health + long + health + end, [b"status", b"status"]),
                (b"GET /none" + host + long + health + end, [b"code", b"status"])):
            with socket.create_connection(("127.0.0.1", it.port),
                                          HANG_LIMIT_S) as each:
                each.sendall(said)
                each.shutdown(socket.SHUT_WR)
                heard = b"".join(iter(partial(each.recv, 65536), b""))
                assert re.findall(rb'\n{"(\w+)"', heard) == wanted, (said, heard)
        it.wait_for("/api/stats", lambda told: told["stats"]["rows_safe"] == 4)


def holds_few_bodies_at_a_time() -> None:
    """All that come at once take a megabyte, also if each announced it before."""
    size = 262144
    head = (b"POST " + SAMPLES.replace("{name}", "x").encode() +
            b" HTTP/1.1\r\nHost: localhost\r\nContent-Type: text/csv\r\n"
            b"Content-Length: %d\r\n\r\n" % size)
    with recorder("--post", "x", "--max-body", "256K") as it, ExitStack() as stack:
        each = [stack.enter_context(socket.create_connection(
            ("127.0.0.1", it.port), HANG_LIMIT_S)) for _ in range(6)]
        for one in each:
            one.sendall(head + b"a\n")
        it.wait_for("/api/stats", lambda told: told["stats"]["connections"] == 7)
        for one in each:
            with suppress(ConnectionError):  # who is refused need not say all
                one.sendall(b"1\n" * (size // 2 - 2))
        said = [one.recv(12) for one in select.select(each, [], [], HANG_LIMIT_S)[0]]
        assert b"HTTP/1.1 503" in said, said


def refuses_a_crowd_for_now() -> None:
    """Who is not too large is not told so, but to come again."""
    path = SAMPLES.replace("{name}", "x")
    size = 262144
    csv = {"Content-Type": "text/csv"}
    head = (f"POST {path} HTTP/1.1\r\nHost: localhost\r\nContent-Type: text/csv\r\n"
            f"Content-Length: {size}\r\n\r\n").encode()
    with recorder("--post", "x", "--max-body", "256K") as it, ExitStack() as stack:
        for _ in range(4):  # all but the last byte of each
            one = stack.enter_context(socket.create_connection(
                ("127.0.0.1", it.port), HANG_LIMIT_S))
            one.sendall(head + b"a\n" + b"1\n" * (size // 2 - 2) + b"1")
        answer = it.ask_while(200, path, "POST", b"a\n1\n2\n", csv)
        check_answer("POST", SAMPLES, answer)
        assert (answer.status, answer.json()["code"]) == (503, "busy"), answer.body


def bears_any_request() -> None:
    """Seeded: pieces of requests, cut, repeated and mixed with other bytes."""
    draws = random.Random(18)
    pieces = [b"GET ", b"POST ", b"CONNECT ", b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n",
              b"/health", b"/api/v1/streams/x/samples", b"?from=", b"%2e%2e/", b"%",
              b"//../", b" HTTP/1.1\r\n", b" HTTP/1.0\r\n", b"\r\n", b"\r\n\r\n",
              b"Host: localhost\r\n", b"Content-Length: 5\r\n",
              b"Content-Length: -1\r\n", b"Content-Length: 99999999999999999999\r\n",
              b"Transfer-Encoding: chunked\r\n", b"Upgrade: websocket\r\n",
              b"Upgrade: h2c\r\n", b"Connection: Upgrade\r\n",
              b"Content-Type: text/csv\r\n", b"Sec-WebSocket-Key: x\r\n",
              b"a" * 5000, b"a,b\n1,2\n", b"\0", b"\xff\xfe"]
    with recorder("--post", "x") as it:
        for _ in range(300):
            said = b"".join(draws.choices(pieces, k=draws.randrange(1, 12)))
            if draws.random() < 0.7:
                said = (draws.choice(pieces[:2]) + draws.choice(pieces[4:6]) +
                        b" HTTP/1.1\r\nHost: localhost\r\n" + said + b"\r\n\r\n")
            try:
                with socket.create_connection(("127.0.0.1", it.port),
                                              HANG_LIMIT_S) as each:
                    each.sendall(said)
                    if draws.random() < 0.5:
                        each.shutdown(socket.SHUT_WR)
                        each.recv(100)
            except OSError as error:  # it need not listen to the end
                assert not isinstance(error, TimeoutError), said
        wait_until(lambda: it.ask("/health").status == 200, "the end of the overload")


def has_metrics() -> None:
    with recorder() as it:
        it.process.write(ROWS)
        it.wait_for("/api/status",
                    lambda said: said["streams"][0]["rows_safe"] == 200)
        values = read_metrics(it.ask("/metrics").body.decode())
    assert values["qres_stream_rows_safe_total", 'stream="x"'] == 200
    assert values["qres_regime", 'stream="x",column="wind"'] == 0
    assert values["process_resident_memory_bytes", ""] > 1 << 20


def names_are_unique_utf8() -> None:
    """In Windows-1252, repeated, or equal once they are decoded or numbered."""
    names = [(b"T \xb0C", "T °C"), (b"temp", "temp"), (b"temp", "temp_3_"),
             ("T °C".encode(), "T °C_4"), (b"temp_3", "temp_3"),
             (b"\x80 \x81", "€ \x81"), (b"cut \xc3", "cut Ã"),
             (b"n" * 300 + b"a", "n" * 300 + "a"), (b"n" * 300 + b"b", "n" * 300 + "b")]
    with recorder() as it:
        it.process.stdin.buffer.write(
            b"time," + b",".join(name for name, _ in names) + b"\n")
        it.process.write("".join(f"2026-12-20T10:00:{i:02}Z" + f",{i}.5" * len(names) + "\n"
                       for i in range(40)))
        it.wait_for("/api/status", lambda said: said["streams"][0]["rows_safe"] == 40)
        values = read_metrics(it.ask("/metrics").body.decode())
        answers = {path: json.loads(it.ask(path).body.decode()) for path in (
            "/api/status", "/api/stats", "/api/analytics", "/api/brain/wisdom",
            "/api/config", "/api/v1/streams")}
        rows = it.ask("/api/v1/streams/x/samples?form=jsonl").body.decode()
    expected = [name for _, name in names]
    assert [labels for name, labels in values if name == "qres_regime"] == [
        f'stream="x",column="{name}"' for name in expected], values
    columns = answers["/api/analytics"]["streams"][0]["columns"]
    assert [column["name"] for column in columns] == expected, columns
    assert len(json.loads(rows.split("\n")[0])) == len(names) + 1, rows


def swarm_labels_are_unique_utf8() -> None:
    """A swarm named in Windows-1252, and one named as its neighbourhood."""
    for name, expected in (b"caf\xe9", {"café", "hill"}), (b"hill", {"hill", "hill_1"}):
        with tap.temporary_directory() as folder:
            words = ["--stdin", "x", "--listen", f"127.0.0.1:{free_ports(1, width=2)[0]}"]
            for own, *more in (os.fsdecode(name),), ("hill", "--neighbours", "t"):
                place = tempfile.mkdtemp(dir=folder)
                run_program("qres", "swarm", "init", own, "--nodes", "3", "-q", *more,
                            cwd=place, check=True)
                os.rename(f"{place}/{own}/node-01.join", f"{place}/a.join")
                words += ["--join", f"{place}/a.join"]
            with recorder(*words) as it:
                values = read_metrics(it.ask("/metrics").body.decode())
                json.loads(it.ask("/api/status").body.decode())
        assert {labels for metric, labels in values if metric == "qres_round"} == {
            f'swarm="{each}"' for each in expected}, values


def tells_who_may_ask() -> None:
    with recorder() as it:
        local = f"127.0.0.1:{it.port}"
        for headers, status in (
                ({"Host": local}, 200), ({"Host": "localhost"}, 200),
                ({"Host": "[::1]:80"}, 200), ({"Host": "site.example"}, 403),
                ({"Host": "127.0.0.1.site.example"}, 403), ({"Host": ""}, 403),
                ({"Host": local, "Origin": f"http://{local}"}, 200),
                ({"Host": local, "Origin": "http://site.example"}, 403),
                ({"Host": local, "Origin": "null"}, 403)):
            answer = it.ask("/health", headers=headers)
            assert answer.status == status, (headers, answer.body)
            assert "access-control-allow-origin" not in answer.headers


def wants_its_token() -> None:
    with tap.temporary_directory() as folder:
        token = Path(folder) / "token"
        token.write_text("0123456789abcdef0123\n")
        token.chmod(0o600)
        with recorder("--stdin", "x", "--token-file", str(token)) as it:
            for said, status in (
                    ("", 401), ("Bearer 0123456789abcdef0123", 200),
                    ("Bearer 0123456789abcdef012", 401),
                    ("Bearer 0123456789abcdef01230", 401),
                    ("Bearer 0123456789abcdef01230123456789abcdef0123", 401),
                    ("Bearer ", 401), ("0123456789abcdef0123", 401)):
                answer = it.ask("/health", headers={"Authorization": said})
                assert answer.status == status, (said, answer.body)


def says_that_its_port_is_taken() -> None:
    for family, place in (socket.AF_INET, "127.0.0.1"), (socket.AF_INET6, "::1"):
        with socket.socket(family) as other:
            try:
                other.bind((place, 0))
            except OSError:
                continue  # a machine without IPv6
            other.listen()
            port = other.getsockname()[1]
            name = f"{place}:{port}" if family == socket.AF_INET else f"[{place}]:{port}"
            with tap.temporary_directory() as folder:
                done = run_program("qresd", "--state", folder, "--stdin", "x", "--http",
                                   name, input="")
            assert done.returncode == 3 and \
                f"cannot serve HTTP on {name}: Address already in use" in done.stderr, done


def takes_rows_for_posted_streams_only() -> None:
    """Other columns in the stream of a program would make text of its lines."""
    path = SAMPLES.replace("{name}", "x")
    with recorder() as it:
        it.process.write(ROWS)
        it.wait_for("/api/status",
                    lambda said: said["streams"][0]["rows_safe"] == 200)
        answer = it.ask(path, "POST", b"time,a\n2026-12-20T10:00:00Z,1\n",
                        {"Content-Type": "text/csv"})
        check_answer("POST", SAMPLES, answer)
        assert answer.status == 409, answer.body
        wrong = it.ask(path + "?from=gestern").json()
        assert wrong["message"].startswith("invalid from value 'gestern'"), wrong


def accepts_posts_as_compress_does() -> None:
    """A units row, a quoted line break, and CR after a body with LF."""
    path = SAMPLES.replace("{name}", "box")
    body = 'time|note|10m_wind\ns|-|m/s\n2026-12-20T10:00:00Z|"x y"|1\n'
    with recorder("--post", "box") as it:
        for each in body.replace(" ", "\n"), body.replace("\n", "\r"):
            answer = it.ask(path, "POST", each.encode(), {"Content-Type": "text/csv"})
            assert answer.json() == {"rows": 1, "safe": True}, answer.body
        assert it.ask(path).body == (
            b'time,note,10m_wind\n2026-12-20T10:00:00Z,"x\ny",1\n'
            b'2026-12-20T10:00:00Z,"x y",1\n')


def escapes_formulas_for_spreadsheets() -> None:
    """In names, tags and values, of daily files and of series."""
    formulas = ["=2*2", "+A1", "-1+1", "@SUM(1)", " =1", '"=1,"', "-1e", "-e1", "-inf"]
    cases = {
        **{text: "'" + text for text in formulas},
        **{text: text for text in ("-5", "+1.5e-3", "-.5", "-1,5", "a=b", "a;-5", "é")},
        "a;=1\t@b\n+c": "a;'=1\t'@b\n'+c",
        "\t=1": "\t'=1",
    }
    with recorder("--post", "x", "--post", "y", "--key", "y=id") as it:
        for stream in "xy":
            path = SAMPLES.replace("{name}", stream)
            rows = [{"time": f"2026-12-20T10:00:{i:02}Z", "id": "=2*2", "v": -1.5 - i,
                     "=HEAD()": text} for i, text in enumerate(cases)]
            it.ask(path, "POST", json.dumps(rows), {"Content-Type": "application/json"})
            for query, quote, texts in (("", "", cases), ("?form=csv", "", cases),
                                        ("?form=spreadsheet", "'", cases.values())):
                answer = it.ask(path + query)
                check_answer("GET", SAMPLES, answer)
                found = list(DictReader(io.StringIO(answer.text, newline="")))
                assert found == [
                    {"time": row["time"], "id": quote + "=2*2", "v": str(row["v"]),
                     quote + "=HEAD()": text}
                    for row, text in zip(rows, texts, strict=True)], answer.text


def refuses_to_start_open() -> None:
    with tap.temporary_directory() as folder:
        token = Path(folder) / "token"
        token.write_text("0123456789abcdef0123\n")
        token.chmod(0o644)
        short = Path(folder) / "short"
        short.write_text("0123456789\n")
        short.chmod(0o600)
        for words, code, wanted in (
                (("--http", "0.0.0.0:0"), 2, "a token-file is required"),
                (("--http", "[::]:0"), 2, "a token-file is required"),
                (("--http", "hut..:7380"), 2, "invalid http address"),
                (("--http", "65536"), 2, "invalid http address"),
                (("--post", "box"), 2, "--post also requires --http"),
                (("--http", "0", "--token-file", str(token)), 3, "chmod 600"),
                (("--http", "0", "--token-file", str(short)), 3, "at least 16 printable"),
                (("--http", "0", "--token-file", f"{folder}/none"), 3, "No such"),
                (("--http", "0", "--dashboard", folder), 3,
                 f"cannot read {folder}/index.html")):
            done = run_program("qresd", "--state", f"{folder}/state", "--stdin", "x",
                               *words, input="")
            assert done.returncode == code and wanted in done.stderr, (words, done)


CASES: tuple[Callable[[], None], ...] = (
    has_all_routes, says_what_is_documented,
    forecast_is_as_documented, estimates_are_as_documented, checks_are_as_documented,
    says_each_documented_status, tells_events, leaves_a_swarm_and_joins_it,
    tells_of_its_swarm, gives_its_pages, gives_no_other_files, lists_all_settings,
    holds_what_its_preset_says, refuses_what_its_preset_excludes,
    tells_of_a_disk_that_is_full, gives_rows_as_fast_as_they_are_taken,
    tells_that_a_day_is_damaged, is_there_after_it_read_its_settings,
    outlives_an_upgrade, answers_each_request_once, holds_few_bodies_at_a_time,
    refuses_a_crowd_for_now, bears_any_request, has_metrics, tells_who_may_ask,
    names_are_unique_utf8, swarm_labels_are_unique_utf8,
    wants_its_token, refuses_to_start_open, says_that_its_port_is_taken,
    takes_rows_for_posted_streams_only, accepts_posts_as_compress_does,
    escapes_formulas_for_spreadsheets)


if __name__ == "__main__":
    sys.exit(tap.run(CASES, NAMES, parallel=4))

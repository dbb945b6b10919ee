#!/usr/bin/env python3
"""test_access.py: the rights of tokens, and the log of deletions and refusals.

Usage: test_access.py BUILD [CASE...]. Prints TAP.
"""

import json
import os
import re
import signal
import sys
from urllib.parse import urlencode

from forward_peers import secret_file
from harness import main, named_library, run_program
from http_api import check_answer
from influx_recorder import T0, Influx, column

FULL, READ, ADD = (f"{name}-0123456789abcdef" for name in ("full", "read", "add"))
CHANGES = (
    "CREATE DATABASE short WITH DURATION 1d",
    "CREATE RETENTION POLICY week ON h DURATION 7d REPLICATION 1",
    "ALTER RETENTION POLICY week ON h DURATION 2d",
    "DROP RETENTION POLICY week ON h",
    "DELETE FROM m WHERE time < 5",
    "DROP SERIES FROM m WHERE d =~ /x;y/",
    "DROP MEASUREMENT m",
    "drop database h",
)


def start(node, *options, **environment):
    return Influx(
        node,
        *("--token-file", secret_file(node, "full", FULL)),
        *("--read-token-file", secret_file(node, "read", READ)),
        *options,
        **environment,
    )


def login(token, **headers):
    return {"Authorization": f"Bearer {token}", **headers}


def query(server, token, text, method="POST", **parameters):
    words = urlencode({"db": "h", "q": text, "p": token, **parameters})
    return server.ask(method, f"/query?{words}")


def write(server, token, text=f"m v=1 {T0}", **headers):
    return server.write(text, "/write?db=h&precision=s", login(token, **headers)).status


def logged(server, pattern):
    return re.findall(f"^qresd: {pattern}$", server.process.log, re.MULTILINE)


def recorded(server):
    answer = server.ask("GET", "/api/v1/changes", None, login(READ))
    check_answer("GET", "/api/v1/changes", answer)
    return [(each["by"], each["text"]) for each in answer.json()["changes"]]


def write_only_token_reaches_only_its_routes(node):
    path = secret_file(node, "add", ADD)
    server = start(node, "--write-token-file", path, "--post", "x")
    assert write(server, ADD) == 204
    assert server.write("n v=2", "/api/v2/write?bucket=b/p", login(ADD)).status == 204
    assert server.write("", "/api/v1/prom/write", login(ADD)).status == 204
    headers = login(ADD, **{"Content-Type": "application/json"})
    assert server.write('{"v":3}', "/api/v1/streams/x/samples", headers).status == 200
    assert [column(node, name, "v") for name in "mnx"] == [["1"], ["2"], ["3"]]
    routes = json.loads(server.ask("GET", "/api", None, login(FULL)).text)["routes"]
    for route in [*routes, "GET /"]:
        method, path = re.sub("{.*}", "x", route).split()
        is_open = re.search(
            "/(write|write_lp|query|ping|ready|health|token)$|POST.*samples", route
        )
        status = server.ask(method, path, None, login(ADD)).status
        assert status not in (401, 403) if is_open else status == 403, (route, status)
    server.stop()


def write_only_token_only_creates_databases(node):
    server = start(node, "--write-token-file", secret_file(node, "add", ADD))
    assert write(server, ADD) == 204
    for text in "CREATE DATABASE h", 'CREATE DATABASE "new"', "SHOW RETENTION POLICIES":
        response = query(server, ADD, text)
        assert response.status == 200 and "error" not in response.text, response.text
    for text in (
        *CHANGES,
        "SELECT * FROM m",
        "SELECT * INTO c FROM m",
        "SHOW SERIES",
        "SHOW CONTINUOUS QUERIES",
        "CREATE DATABASE other; DROP DATABASE h",
    ):
        for options in {}, {"method": "GET"}, {"names": "streams"}:
            response = query(server, ADD, text, **options)
            assert response.status == 403 and "write-only" in response.text, text
    (result,) = json.loads(query(server, ADD, "SHOW DATABASES").text)["results"]
    assert result["series"][0]["values"] == [["h"], ["new"]], result
    assert column(node, "m", "v") == ["1"]
    assert logged(server, "refused a request from 127.0.0.1 with HTTP status 403: .*")
    assert not logged(server, "statement .*")
    server.stop()


def write_only_token_requires_another_token(node):
    path = secret_file(node, "add", ADD)
    words = ("--http", "0", "--influx", "yes", "--write-token-file", path)
    for more, reason in ((), "requires token-file"), (("--token-file", path), "same"):
        assert node.end(node.start(*words, *more)) != 0
        assert reason in node.said, node.said


def valid_token_permits_any_host(node):
    server = start(node)
    host = {"Host": "influxdb:8086"}
    assert write(server, FULL, **host) == 204
    assert server.ask("GET", "/ping", None, login(READ, **host)).status == 204
    assert write(server, "wrong", **host) == 403
    assert write(server, FULL, Origin="http://other.example", **host) == 403
    server.stop()


def refused_writes_are_logged_sparingly(node):
    server = start(node)
    assert server.ask("GET", "/metrics").status == 401
    assert write(server, FULL, "m v=1\nbad") == 400
    assert not logged(server, "refused .*")
    assert {write(server, "mistyped") for _ in range(30)} == {401}
    assert write(server, READ) == 403
    assert server.write("", f"/write?precision=s?p={FULL}", login(FULL)).status == 400
    found = logged(server, r"refused a write from 127.0.0.1 with HTTP status (4..): .*")
    assert {*found} == {"400", "401", "403"} and len(found) < 10, found
    metrics = server.ask("GET", "/metrics", None, login(READ)).text
    assert "\nqres_http_writes_refused_total 32\n" in metrics
    server.stop()
    assert not re.search("mistyped|0123456", node.said), node.said


def changes_are_logged_with_their_client(node):
    server = start(node)
    assert write(server, FULL) == 204
    query(server, FULL, "CREATE DATABASE h; SELECT * FROM m")
    query(server, FULL, "DELETE\nWHERE d = $d", params='{"d":"a"}')
    query(server, FULL, f"DELETE WHERE d = '{READ}'")
    query(server, FULL, "DELETE WHERE v > 1; DROP DATABASE unreached")
    assert "error" not in query(server, FULL, "; ".join(CHANGES), "GET").text
    origin = r"statement from token-file at 127.0.0.1 \(HTTP\)"
    assert logged(server, origin + ".*?: (.*)") == [
        'DELETE WHERE d = $d with {"d":"a"}',
        "DELETE ...",
        "DELETE WHERE v > 1",
        *CHANGES,
    ], server.process.log
    assert logged(server, f"failed {origin} on database h: DELETE.*: fields not.*")
    lines = logged(server, "(.*statement from .*)")
    assert recorded(server) == [("token-file", line) for line in lines]
    server.stop()
    assert "0123456" not in node.said, node.said


def commands_reach_the_log_even_of_a_stopped_recorder(node):
    def drop(name):
        text = f'DROP MEASUREMENT "{name}"'
        done = run_program("qres", "query", "--state", node.state, "--influxql", text)
        assert done.returncode == 0, done.stderr

    line = rf'statement from qres query \(user ID {os.getuid()}, .*\): DROP \w+ "(.*)"'
    server = start(node)
    assert write(server, FULL) == 204
    drop("m")
    server.process.wait_for_log(line)
    server.stop()
    drop(FULL)
    drop("n")
    with (node.state / "run/.changes").open("a") as notes:
        notes.write("\na line of release 0.7")
    assert node.end(node.start("--trust-clock")) == 0
    server = start(node)
    server.process.wait_for_log(r"--trust-clock \(user ID")
    assert logged(server, line) == ["*" * len(FULL), "n"], server.process.log
    node.wait_for(lambda: len(recorded(server)) == 5)
    names, texts = zip(*recorded(server), strict=True)
    assert set(names) == {None} and texts[3] == "a line of release 0.7", texts
    dropped = [re.fullmatch(line, text)[1] for text in texts[:3]]
    assert dropped == ["m", "*" * len(FULL), "n"], texts
    server.stop()


def record_of_changes_is_bounded_and_backed_up(node):
    path = node.state / "changes/record"
    server = start(node)
    query(server, FULL, "DROP MEASUREMENT a")
    with path.open("ab") as file:
        file.write(b"\0\xff\n\t\t\n1\tno text\n2\tanna\t\xff\n3\tanna\ttrunca")
    assert recorded(server)[1:] == [("anna", "\ufffd")], recorded(server)
    query(server, FULL, "DROP MEASUREMENT b")
    assert len(recorded(server)) == 3 and b"trunca" not in path.read_bytes()
    for i in range(70):
        query(server, FULL, f"DELETE WHERE d = '{i:03900}'")
        assert path.stat().st_size <= 256 << 10
    kept = recorded(server)
    numbers = [int(text.split("'")[1]) for _, text in kept]
    assert len(kept) >= 32 and numbers == list(range(70))[-len(kept):], numbers
    node.crash(server.process)
    for command in ("backup", "restore"):
        done = run_program("qres", command, "--state", node.state, node.folder / "copy")
        assert done.returncode == 0, done.stderr
        node.state = node.folder / "restored"
    server = start(node)
    assert recorded(server) == kept
    server.stop()


def deletion_on_a_full_disk_is_logged_once(node):
    quota = node.folder / "quota"
    server = start(node, preload=named_library("disk_quota"),
                   QUOTA_FILE=str(quota), QUOTA_ROOT=f"{node.state.resolve()}/")
    assert write(server, FULL) == 204
    with quota.open("w") as file:
        file.truncate(sum(each.stat().st_size for each in node.state.rglob("*")
                          if each.is_file()))
    assert "error" not in query(server, FULL, "DROP MEASUREMENT m").text
    assert "series" not in query(server, FULL, "SELECT * FROM m").text
    (line,) = logged(server, "(statement from .*)")
    assert recorded(server) == [("token-file", line)]
    quota.unlink()
    server.stop()


def retention_settings_are_logged(node):
    path = node.folder / "qresd.ini"
    path.write_text("keep-days = 30\nkeep-hours-days = 90\n")
    server = start(node, "--config", str(path), "--keep-size", "1000000000")
    assert logged(server, r"applying keep-days = 30 \(.*qresd.ini:1\)")
    assert logged(server, r"applying keep-size = 1000000000 \(command line\)")
    path.write_text("\nkeep-days = 3\n")
    server.process.send_signal(signal.SIGHUP)
    server.process.wait_for_log(r"applying keep-days = 3 \(.*qresd.ini:2\)")
    assert logged(server, r"no longer applying (\S+) .*") == ["keep-hours-days"]
    server.stop()


def query_accepts_a_multipart_form(node):
    server = Influx(node)
    assert write(server, "") == 204
    form = (
        b'--Ab\r\nContent-Disposition: form-data; name="db"\r\n\r\nh\r\n'
        b"--Ab\r\ncontent-disposition: form-data; name=rp\r\n\r\n\r\n"
        b'--Ab\r\nContent-Disposition: form-data; filename="f"; name="q"\r\n'
        b"Content-Type: text/plain\r\n\r\nSELECT v+41%50\r\n\r\nFROM m\r\n--Ab--"
    )
    for boundary in '"Ab"', "Ab; charset=utf-8":
        headers = {"Content-Type": f"multipart/form-data; boundary={boundary}"}
        response = server.ask("POST", "/query?epoch=s", form, headers)
        assert f"[[{T0},42]]" in response.text, response.text
    for size in range(1, len(form)):
        assert server.ask("POST", "/query", form[:size], headers).status == 400, size
    server.stop()


def remote_write_recommends_snappy(node):
    server = Influx(node)
    for path, name in ("/api/v1/prom/write", "snappy"), ("/write", "gzip"):
        response = server.write("x", path, {"Content-Encoding": "zstd"})
        assert response.status == 415 and f"expected {name}" in response.text, path
    server.stop()


CASES = (
    write_only_token_reaches_only_its_routes,
    write_only_token_only_creates_databases,
    write_only_token_requires_another_token,
    valid_token_permits_any_host,
    refused_writes_are_logged_sparingly,
    changes_are_logged_with_their_client,
    commands_reach_the_log_even_of_a_stopped_recorder,
    record_of_changes_is_bounded_and_backed_up,
    deletion_on_a_full_disk_is_logged_once,
    retention_settings_are_logged,
    query_accepts_a_multipart_form,
    remote_write_recommends_snappy,
)

if __name__ == "__main__":
    os.environ.pop("SUDO_UID", None)
    sys.exit(main(CASES))

#!/usr/bin/env python3
"""test_tokens.py: the life of named tokens, their quotas, and local users.

Usage: test_tokens.py BUILD [CASE...]. Prints TAP.
"""

import hashlib
import http.client
import json
import os
import re
import signal
import socket
import subprocess
import sys
import time
from contextlib import closing, suppress

from forward_peers import Site, forward, secret_file
from harness import HANG_LIMIT_S, Node, compile_library, main, run_program, tap
from http_api import Listener
from influx_recorder import T0, column
from token_site import TokenSite, create, login, rows, token_command

# The interpreter's files may be closed to other users, so it imports first.
BECOME_STRANGER = """
import encodings.idna, http.client, json, os, socket, sys
os.setuid(65533)
port, requests = json.load(sys.stdin)
"""
ASK = """
for request in requests:
    link = http.client.HTTPConnection("127.0.0.1", port)
    link.request(*request)
    answer = link.getresponse()
    print(json.dumps([answer.status, answer.read().decode()]))
"""
SEND_AND_CLOSE = """
with socket.create_connection(("127.0.0.1", port)) as link:
    link.sendall(requests[0].encode())
"""


def listed(node):
    tokens = json.loads(token_command(node, "list", "--json").stdout)["tokens"]
    return {each.pop("name"): each for each in tokens}


def only_the_hash_is_stored(node):
    limits = "--database", "my db", "--stream", "Küche", "--max-series", "7"
    token = create(node, "anna@north", "write", *limits)
    assert re.fullmatch("qrt_[0-9a-f]{48}", token)
    stored = (node.state / "tokens").read_text()
    assert hashlib.sha256(token.encode()).hexdigest() in stored
    assert token[4:16] not in stored and node.state.stat().st_mode & 0o777 == 0o700
    assert (node.state / "tokens").stat().st_mode & 0o007 == 0
    rights = listed(node)["anna@north"]
    assert abs(rights.pop("created_ms") / 1000 - time.time()) < HANG_LIMIT_S
    assert rights == {
        "role": "write",
        "databases": ["my db"],
        "streams": ["Küche"],
        "max_series": 7,
    }
    assert re.search(
        r"^anna@north  write    \S+  database=my db stream=Küche max-series=7$",
        token_command(node, "list").stdout,
        re.MULTILINE,
    )


def mistakes_change_nothing(node):
    token = create(node, "a", "read")
    for words, reason in (
        ("create a --role full", "exists"),
        ("create b", "requires --role"),
        ("create b --role admin", "operate"),
        ("create b --role read --max-series 5", "requires --role write"),
        ("create b --role read --stream x,y", "repeat the option"),
        ("create b --role read --stream x*", "without *"),
        ("create b --role read --stream x@db@autogen", "@DATABASE"),
        ("create b --role read --database=", "one name"),
        ("create token-file --role read", "reserved"),
        ("create a/b --role read", "letters"),
        ("revoke b", "no token is named b"),
        ("revoke a --stream x", "only create"),
        (f"revoke {token}", "not the token itself"),
        ("delete a", "revoke NAME"),
    ):
        done = token_command(node, *words.split())
        assert done.returncode in (2, 3) and not done.stdout, (words, done)
        assert reason in done.stderr and token not in done.stderr, (words, done)
    done = token_command(node, "create", "b", "--role=read", f"--state={node.folder}")
    assert done.returncode == 3 and not (node.folder / "tokens").exists(), done
    assert list(listed(node)) == ["a"] and listed(node)["a"]["role"] == "read"


def is_reset(connection):
    with suppress(ConnectionResetError):
        return connection.recv(1) == b""
    return True


def revocation_ends_open_connections(node):
    site = TokenSite(node)
    token, other = create(node, "lost", "full"), create(node, "kept", "read")
    listeners = [Listener(site, **login(each)) for each in (token, other)]
    link = http.client.HTTPConnection("127.0.0.1", site.port, HANG_LIMIT_S)
    link.request("GET", "/api/status", headers=login(token))
    assert link.getresponse().read()
    upload = socket.create_connection(("127.0.0.1", site.port), HANG_LIMIT_S)
    upload.sendall(
        f"POST /write HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer {token}\r\n"
        "Expect: 100-continue\r\nContent-Length: 5\r\n\r\n".encode()
    )
    assert b"100" in upload.recv(100)
    assert token_command(node, "revoke", "lost").returncode == 0
    assert is_reset(listeners[0].socket) and is_reset(upload)
    link.request("GET", "/api/status", headers=login(token))
    assert link.getresponse().status == 401
    # The same user without a token has every right, and still this one fails.
    assert site.put(token, "m v=1").status == 401
    assert site.query(None, "SHOW DATABASES", p=token).status == 401
    assert site.get(other, "/api/v1/token")["name"] == "kept"
    assert site.get("placeholder", "/api/v1/token")["name"] == "local-admin"
    assert site.get(create(node, "lost", "read"), "/api/v1/token")["role"] == "read"
    assert site.call(token, "GET /api/status").status == 401
    site.stop()
    assert token[4:16] not in node.said


def revocation_stops_a_download(node):
    site = TokenSite(node)
    token = create(node, "lost", "read")
    for n in range(8):
        text = "".join(f'm,n={n} s="{"x" * 60000}" {T0 + i}\n' for i in range(50))
        assert site.put(None, text).status == 204
    with closing(socket.socket()) as link:
        link.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        link.settimeout(HANG_LIMIT_S)
        link.connect(("127.0.0.1", site.port))
        link.sendall(
            "GET /api/v1/streams/m/samples HTTP/1.0\r\n"
            f"Authorization: Bearer {token}\r\n\r\n".encode()
        )
        size = len(link.recv(100))
        assert token_command(node, "revoke", "lost").returncode == 0
        with suppress(ConnectionResetError):
            while piece := link.recv(1 << 16):
                size += len(piece)
            raise AssertionError("the download ended without a reset")
        assert size < 10**6, size


def tokens_survive_a_kill_and_a_restore(node):
    site = TokenSite(node)
    kept, lost = create(node, "kept", "write"), create(node, "lost", "write")
    assert token_command(node, "revoke", "lost").returncode == 0
    assert site.put(kept, "m v=1").status == 204
    node.crash(site.process)
    backup = node.folder / "backup"
    assert run_program("qres", "backup", "--state", node.state, backup).returncode == 0
    (node.folder / "other").mkdir()
    with Node(node.folder / "other") as other:
        done = run_program("qres", "restore", "--state", other.state, backup)
        assert done.returncode == 0 and "revoked since" in done.stderr, done.stderr
        for each in node, other:
            site = TokenSite(each, "--token-always", "yes")
            found = [site.put(token, "m v=1").status for token in (kept, lost, None)]
            assert found == [204, 401, 401], found
            site.stop()


def last_revocation_opens_nothing(node):
    words = "--http", "0.0.0.0:0", "--influx", "yes"
    done = run_program("qresd", "--state", node.state, "--show", *words)
    assert done.returncode == 2 and "qres token create" in done.stderr, done
    create(node, "only", "full")
    assert token_command(node, "revoke", "only").returncode == 0
    assert run_program("qresd", "--state", node.state, "--show", *words).returncode == 0
    site = TokenSite(node, "--token-always", "yes")
    assert site.call(None, "GET /api/status").status == 401


def damage_costs_only_its_token(node):
    first = create(node, "a", "read", "--stream", "x")
    second = create(node, "b", "read")
    path = node.state / "tokens"
    path.write_text(path.read_text().replace(" stream=x", ""))
    site = TokenSite(node)
    assert site.call(first, "GET /api/status").status == 401
    assert "tokens" in site.get(second, "/health")["unprotected"]
    assert token_command(node, "list").returncode == 4
    done = run_program("qres", "check", "--state", node.state)
    assert done.returncode == 1 and "tokens" in done.stdout, done
    create(node, "a", "read")
    assert "unprotected" not in site.get(second, "/health")


def token_files_share_the_table(node):
    secret = "the-token-of-a-file"
    site = TokenSite(node, "--token-file", secret_file(node, "token", secret))
    named = create(node, "anna", "full")
    assert site.get(secret, "/api/v1/token")["name"] == "token-file"
    assert site.call(None, "GET /health").status == 401
    for words in {"p": named}, {"p": secret}:
        assert site.query(None, "SHOW DATABASES", **words).status == 200
    site.values(named, f"DELETE WHERE d = '{named}'")
    site.values(named, "DROP MEASUREMENT m")
    site.stop()
    assert re.search("statement from anna at .*: DROP MEASUREMENT m", node.said)
    assert named[4:16] not in node.said


def exposed_token_file_stops_no_recording(node):
    secret = "the-token-of-a-file"
    path = secret_file(node, "token", f"\ufeff{secret} \r")
    site = TokenSite(node, "--token-file", path)
    assert site.put(secret, "m v=1").status == 204
    site.stop()
    os.chmod(path, 0o644)
    site = TokenSite(node, "--token-file", path)
    assert site.put(secret, "m v=2").status == 204
    (problem,) = site.get(secret, "/api/status")["unprotected"]
    assert f"chmod 600 {path}" in problem["text"], problem


def invalid_token_file_stops_no_recording(node):
    full, add = "the-token-of-a-file", "the-token-of-a-device"
    options = (
        *("--token-file", secret_file(node, "full", full)),
        *("--write-token-file", secret_file(node, "add", add)),
    )
    reader = create(node, "reader", "read")
    TokenSite(node, *options).stop()
    for text, reason in ("", "invalid token"), (add, "the same as"):
        secret_file(node, "full", text)
        site = TokenSite(node, *options)
        assert site.put(add, "m v=1").status == 204
        assert site.get(add, "/api/v1/token")["role"] == "write"
        assert {site.put(each, "m v=1").status for each in (full, None, " ")} == {401}
        (problem,) = site.get(reader, "/api/status")["unprotected"]
        assert reason in problem["text"], problem
        site.stop()


def repair_leaves_a_file_to_start_with(node):
    token = create(node, "a", "full")
    TokenSite(node).stop()
    (node.state / "tokens").write_bytes(bytes(range(256)))
    done = run_program("qres", "check", "--state", node.state, "--repair")
    assert done.returncode == 0 and "qres token list" in done.stdout, done
    assert listed(node) == {}
    site = TokenSite(node, "--token-always", "yes")
    assert site.put(token, "m v=1").status == 401
    listener = Listener(site, **login(create(node, "a", "read")))
    (node.state / "tokens").unlink()
    assert is_reset(listener.socket)


# Quotas


def wide_rows_at_the_quota_create_no_streams(node):
    site = TokenSite(node, "--max-streams", "5")
    token = create(node, "north", "write", "--max-series", "2")
    text = "".join(f"m{i} a=1,b=2,c=3\n" for i in range(9))
    assert "dropped=9" in site.put(token, text).text
    assert site.get(None, "/api/v1/streams")["streams"] == []


def refused_rows_end_no_alert_of_a_shared_stream(node):
    site = TokenSite(node, "--max-streams", "2", "--rule", "warm: freezer:t > -15")
    token = create(node, "north", "write", "--database", "plant")
    assert site.put(None, "freezer t=5", "").status == 204
    assert "dropped=1" in site.put(token, "other v=1\nfreezer t=-30").text
    assert site.get(None, "/api/v1/alerts")["rules"][0]["state"] == "firing"


def quota_spares_other_writers(node):
    site = TokenSite(node, "--post", "x")
    north = create(node, "north", "write", "--max-series", "5")
    south = create(node, "south", "write")
    assert site.writer("north") == {
        "name": "north",
        "last_contact_ms": None,
        "address": None,
        "series": 0,
        "max_series": 5,
    }
    response = site.put(north, rows("m", 0, 8))
    assert response.status == 400 and "quota of 5 series" in response.text
    assert "dropped=3" in response.text
    assert site.put(north, rows("m", 0, 5)).status == 204
    assert site.put(north, "new v=1").status == 400
    assert not (node.state / "archive/new").exists()
    assert site.put(north, rows("m", 9, 10), "plant&history=yes").status == 403
    post = "POST /api/v1/streams/x/samples"
    headers = {"Content-Type": "application/json"}
    assert site.call(north, post, '{"v":1}', **headers).status == 400
    assert site.call(south, post, '{"v":1}', **headers).status == 200
    assert site.put(south, rows("m", 10, 30)).status == 204
    assert len(site.values(None, "SELECT v FROM m")) == 25
    found = site.writer("north")
    assert (found["series"], found["address"]) == (5, "127.0.0.1"), found
    assert abs(found["last_contact_ms"] / 1000 - time.time()) < HANG_LIMIT_S
    assert site.metric('qres_writer_series{token="south"}') == 21
    (problem,) = site.get(None, "/api/status")["unprotected"]
    assert problem["text"].startswith("north: this token has reached its quota")
    assert site.get(north, "/health")["unprotected"] == ["limit:quota"]
    site.values(None, "DROP MEASUREMENT m")
    node.wait_for(lambda: site.writer("north")["series"] == 0)
    assert site.put(north, rows("new", 0, 5)).status == 204


def limited_writer_reaches_only_its_streams(node):
    site = TokenSite(node)
    token = create(node, "w", "write", "--database", "plant", "--stream", "a b")
    assert site.put(None, "ab v=0 9").status == 204  # the parser remembers its stream
    response = site.put(token, "a\\ b v=1\nab v=2\na\\ b.text v=3")
    assert response.status == 400 and "dropped=2" in response.text, response.text
    assert site.put(token, "a\\ b v=4", "other").status == 403
    assert site.put(token, "a\\ b v=5 5", "").status == 204
    two = create(node, "two", "write", "--database", "plant", "--database", "spare")
    assert "add db=NAME" in site.put(two, "a\\ b v=6", "").text
    assert site.values(None, "SHOW DATABASES") == [["plant"]]
    assert [row[1] for row in site.values(None, "SELECT v FROM /.*/")] == [5, 1, 0]


def gateway_changes_its_token_without_loss(node):
    centre = Site(node, "centre").start()

    def replace_token(*limits):
        token_command(centre.node, "revoke", "north")
        token = create(centre.node, "north", "write", *limits)
        os.replace(secret_file(node, "new", token), node.folder / "login")

    def problems():
        return [each["cause"] for each in centre.status()["unprotected"]]

    replace_token("--max-series=3")
    login_file = "--forward-credentials-file", str(node.folder / "login")
    north = Site(node, "north", *forward(centre.url, *login_file)).start()
    north.put(rows("m", 0, 3))
    north.wait(sent=3)
    north.put(rows("m", 3, 5))
    north.wait(sent=3, problem="quota of 3 series")
    assert problems() == ["limit:quota north"]
    replace_token("--stream=other")
    assert problems() == []
    north.wait(sent=3, problem="does not cover the stream m")
    replace_token("--stream=m", "--max-series=3")
    north.wait(sent=5, rejected=0, kind="qresd")
    assert centre.status()["writers"][-1]["series"] == 2
    replace_token("--database=plant")
    north.put(rows("m", 5, 6))
    north.wait(sent=6, rejected=0)
    assert sorted(column(centre.node, "m", "n")) == list("01234")
    assert column(centre.node, "m@plant@autogen", "n") == ["5"]


def series_count_again_after_a_restart(node):
    token = create(node, "north", "write", "--max-series", "3")
    for _ in range(2):
        site = TokenSite(node)
        assert site.put(token, rows("m", 0, 3)).status == 204
        assert site.writer("north")["series"] == 3
        assert site.put(token, rows("m", 3, 4)).status == 400
        node.crash(site.process)


# Local users


def as_stranger(port, *requests, script=ASK):
    done = subprocess.run(
        [sys.executable, "-c", BECOME_STRANGER + script],
        input=json.dumps([port, requests]),
        stdout=subprocess.PIPE,
        text=True,
        check=True,
        timeout=HANG_LIMIT_S,
    )
    return [json.loads(line) for line in done.stdout.splitlines()]


def require_root():
    if os.geteuid() != 0:
        raise tap.Skip("requires root, to become another user")


def other_users_only_send_rows(node):
    require_root()
    site = TokenSite(node)
    reader = create(node, "grafana", "read")
    allowed = (
        ("GET", "/ping"),
        ("GET", "/health"),
        ("POST", "/query?q=CREATE+DATABASE+telegraf"),
        ("POST", "/write?db=telegraf&u=me&p=unchecked", "cpu v=1"),
        ("POST", "/api/v2/write?bucket=b", "cpu v=1", {"Authorization": "Token any"}),
        ("GET", "/query?db=telegraf&q=SELECT+*+FROM+cpu", None, login(reader)),
    )
    found = as_stranger(site.port, *allowed)
    assert [status for status, _ in found] == [204, 200, 200, 204, 204, 200], found
    refused = [
        ("POST", "/query?db=telegraf&q=" + text.replace(" ", "+"))
        for text in (
            "SELECT * FROM cpu",
            "SHOW DATABASES",
            "DROP DATABASE telegraf",
            "CREATE DATABASE telegraf WITH DURATION 1h",
        )
    ]
    refused += [("GET", path) for path in ("/", "/metrics", "/api/config")]
    for request, (status, text) in zip(refused, as_stranger(site.port, *refused)):
        role = "full" if re.search("DROP|WITH", request[1]) else "read"
        remedy = f"qres token create NAME --role {role} --state {node.state.resolve()}`"
        assert status == 401 and remedy in text, (request, text)
    assert len(site.values(None, "SELECT * FROM cpu", db="telegraf")) == 1
    assert site.writer("local-user")["series"] == 2


def closed_socket_is_not_roots(node):
    """The kernel reports user 0 for a socket that no process has any more."""
    require_root()
    site = TokenSite(node)
    request = "POST /write HTTP/1.0\r\nContent-Length: 5\r\n\r\nm v=1"
    site.process.send_signal(signal.SIGSTOP)
    as_stranger(site.port, request, script=SEND_AND_CLOSE)
    site.process.send_signal(signal.SIGCONT)
    node.wait_for(lambda: site.get(None, "/api/status")["writers"])
    (writer,) = site.get(None, "/api/status")["writers"]
    assert writer["name"] == "local-user"


def unknown_user_is_another_user(node):
    """As under a unit of systemd that does not permit netlink."""
    source = """
    #include <errno.h>
    #include <sys/socket.h>
    #include <sys/syscall.h>
    #include <unistd.h>
    int socket(int family, int type, int protocol) {
        if (family == AF_NETLINK) return errno = EAFNOSUPPORT, -1;
        return (int)syscall(SYS_socket, family, type, protocol);
    }"""
    site = TokenSite(node, preload=compile_library(source))
    assert site.put(None, "m v=1").status == 204
    assert site.query(None, "SELECT * FROM m").status == 401
    assert len(site.values(create(node, "me", "read"), "SELECT * FROM m")) == 1


CASES = (
    only_the_hash_is_stored,
    mistakes_change_nothing,
    revocation_ends_open_connections,
    revocation_stops_a_download,
    tokens_survive_a_kill_and_a_restore,
    last_revocation_opens_nothing,
    damage_costs_only_its_token,
    token_files_share_the_table,
    exposed_token_file_stops_no_recording,
    invalid_token_file_stops_no_recording,
    repair_leaves_a_file_to_start_with,
    wide_rows_at_the_quota_create_no_streams,
    refused_rows_end_no_alert_of_a_shared_stream,
    quota_spares_other_writers,
    limited_writer_reaches_only_its_streams,
    gateway_changes_its_token_without_loss,
    series_count_again_after_a_restart,
    other_users_only_send_rows,
    closed_socket_is_not_roots,
    unknown_user_is_another_user,
)

if __name__ == "__main__":
    sys.exit(main(CASES))

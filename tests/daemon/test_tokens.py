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
        assert done.returncode == 0, done.stderr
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
    first, second = create(node, "a", "read", "--stream", "x"), create(node, "b", "read")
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


# Quotas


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
    response = site.put(token, "a\\ b v=1\nab v=2\na\\ b.text v=3")
    assert response.status == 400 and "dropped=2" in response.text, response.text
    for database in "", "other":
        assert site.put(token, "a\\ b v=4", database).status == 403
    assert site.values(None, "SHOW DATABASES") == [["plant"]]
    assert [row[1] for row in site.values(None, "SELECT v FROM /.*/")] == [1]


def limited_gateway_forwards_to_its_database(node):
    centre = Site(node, "centre").start()
    token = create(centre.node, "north", "write", "--database=plant", "--max-series=3")
    login_file = "--forward-credentials-file", secret_file(node, "login", token)
    north = Site(node, "north", *forward(f"{centre.url}/write?db=plant", *login_file))
    north.start().put(rows("m", 0, 5))
    north.wait(rejected=2)
    assert column(centre.node, "m@plant@autogen", "site") == ["north"] * 3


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
    quota_spares_other_writers,
    limited_writer_reaches_only_its_streams,
    limited_gateway_forwards_to_its_database,
    other_users_only_send_rows,
    closed_socket_is_not_roots,
    unknown_user_is_another_user,
)

if __name__ == "__main__":
    sys.exit(main(CASES))

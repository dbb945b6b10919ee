#!/usr/bin/env python3
"""test_http_clients.py: the recorder's HTTP transport, as ordinary clients use it.

Usage: test_http_clients.py BUILD [CASE...]. Prints TAP.
"""

import gzip
import http.client
import json
import shutil
import socket
import subprocess
import sys
import tempfile
import time
from contextlib import ExitStack, contextmanager

from harness import BUILD, HANG_LIMIT_S, NAMES, Response, run_program, tap, wait_until
from http_api import Listener, recorder

PATH = "/api/v1/streams/x/samples"
CSV = {"Content-Type": "text/csv"}
GZIP = {**CSV, "Content-Encoding": "gzip"}
TOKEN = "0123456789abcdef0123"
BEARER = {"Authorization": f"Bearer {TOKEN}"}
HEADER = b"time,a\n"


def rows(count, start=0):
    return b"".join(
        b"2026-12-20T%02d:%02d:%02dZ,%d\n" % (i // 3600, i // 60 % 60, i % 60, i)
        for i in range(start, start + count)
    )


@contextmanager
def guarded(*words):
    with tempfile.NamedTemporaryFile("w") as token:
        print(TOKEN, file=token, flush=True)
        with recorder("--post", "x", "--token-file", token.name, *words) as it:
            yield it


def connect(it):
    return socket.create_connection(("127.0.0.1", it.port), HANG_LIMIT_S)


def head(method, path, headers):
    lines = "".join(f"{name}: {value}\r\n" for name, value in headers.items())
    return f"{method} {path} HTTP/1.1\r\nHost: localhost\r\n{lines}\r\n".encode()


def response(client):
    with http.client.HTTPResponse(client) as answer:
        answer.begin()
        return Response(answer)


def run_client(*words, body=b""):
    done = subprocess.run(
        words, input=body, capture_output=True, check=False, timeout=HANG_LIMIT_S
    )
    assert done.returncode == 0, done
    return done


def curl_writes():
    """With an HTTP/2 offer, in chunks from a pipe, and after 100 Continue."""
    with recorder("--post", "x") as it:
        curl = (
            "curl",
            "-q",
            "-sv",
            "--noproxy",
            "*",
            "--expect100-timeout",
            "600",
            "-H",
            "Content-Type: Text/CSV",
            f"http://127.0.0.1:{it.port}{PATH}",
        )
        for i, (words, expected) in enumerate(
            (
                (("--http2", "--data-binary", "@-"), [b"> Upgrade: h2c"]),
                (
                    ("-X", "POST", "-T", "-"),
                    [b"> Transfer-Encoding: chunked", b"< HTTP/1.1 100 Continue"],
                ),
                (("--http1.0", "--data-binary", "@-"), [b"< Connection: close"]),
            )
        ):
            done = run_client(*curl, *words, body=HEADER + rows(100, 100 * i))
            assert json.loads(done.stdout) == {"rows": 100, "safe": True}, done
            assert all(line in done.stderr for line in expected), done
        assert run_client(*curl, "--http2").stdout == HEADER + rows(300)


NODE = """
const request = require("node:http").request(process.argv[1], {method: "POST",
    headers: {"Content-Type": "text/csv", "Content-Encoding": "gzip"}},
    response => response.pipe(process.stdout));
process.stdin.pipe(require("node:zlib").createGzip({chunkSize: 512})).pipe(request);
"""


def node_streams_gzip():
    body = HEADER + rows(12000)  # more than the 256 KB of release 0.3
    with recorder("--post", "x") as it:
        done = run_client(
            "node", "-e", NODE, f"http://127.0.0.1:{it.port}{PATH}", body=body
        )
        assert json.loads(done.stdout) == {"rows": 12000, "safe": True}, done
        assert it.ask(PATH).body == body


def decodes_bodies():
    body = HEADER + rows(3)
    packed = gzip.compress(body)
    with recorder("--post", "x") as it:
        accepted = 0
        for data, encoding, code in (
            (packed, "GZip", None),
            (body, "identity", None),
            (gzip.compress(body[:12]) + gzip.compress(body[12:]), "gzip", None),
            (iter([bytes([byte]) for byte in packed]), "gzip", None),
            (packed[:-1], "gzip", "gzip"),
            (packed + packed[:12], "gzip", "gzip"),
            (packed[:-5] + b"\xff" + packed[-4:], "gzip", "gzip"),
            (packed + b"rest", "gzip", "gzip"),
            (body, "gzip", "gzip"),
            (packed, "br", "encoding"),
            (packed, "gzip, gzip", "encoding"),
        ):
            answer = it.ask(PATH, "POST", data, {**CSV, "Content-Encoding": encoding})
            assert (answer.status, answer.json().get("code")) == (
                {None: 200, "gzip": 400, "encoding": 415}[code],
                code,
            ), (data, answer.body)
            accepted += code is None
        assert sorted(it.ask(PATH).body.splitlines()) == sorted(
            (HEADER + rows(3) * accepted).splitlines()
        )


def limits_bodies():
    body = HEADER + rows(100)
    with recorder("--post", "x", "--max-body", str(len(body))) as it:
        for data, status in (body, 200), (body + b"\n", 413):
            for sent, headers in (
                (data, CSV),
                (iter([data]), CSV),
                (gzip.compress(data), GZIP),
                (gzip.compress(data, 0), GZIP),
            ):
                answer = it.ask(PATH, "POST", sent, headers)
                assert answer.status == status, answer.body
        # This client reads nothing until it has sent more than the buffers hold.
        answer = it.ask(PATH, "POST", bytes(20 << 20), CSV)
        assert answer.json()["code"] == "too-large", answer.body
        assert b"max-body" in answer.body, answer.body
        empty = iter([gzip.compress(b"") * 1000])
        assert it.ask(PATH, "POST", empty, GZIP).status == 413


def stops_a_gzip_bomb():
    """Before the client has finished, and without keeping the memory."""
    bomb = gzip.compress(bytes(17 << 20), 1)
    with recorder("--post", "x") as it, connect(it) as client:
        before = it.ask("/api/status").json()["process"]["anonymous_bytes"]
        client.sendall(
            head("POST", PATH, {**GZIP, "Content-Length": 10 * len(bomb)}) + bomb
        )
        answer = response(client)
        assert (answer.status, answer.headers["connection"]) == (413, "close"), (
            answer.body
        )
        after = it.ask("/api/status").json()["process"]["anonymous_bytes"]
        if b"__asan_init" not in (BUILD / "qresd").read_bytes():
            assert after < before + (1 << 20), (before, after)


def refuses_before_the_body():
    expect = {**CSV, "Expect": "100-Continue", "Content-Length": 4}
    with guarded() as it:
        for headers, status in (
            (BEARER, 100),
            ({}, 401),
            ({**BEARER, "Content-Length": 17 << 20}, 413),
            ({**BEARER, "Content-Encoding": "zstd"}, 415),
        ):
            with connect(it) as client:
                client.sendall(head("POST", PATH, expect | headers))
                assert client.recv(12) == b"HTTP/1.1 %d" % status, headers


def limits_the_head():
    with recorder("--post", "x") as it:
        for path, cookie, status in (
            ("/health", 16000, 200),
            ("/health", 16384, 431),
            ("/health", 200000, 431),
            ("/health?" + "a" * 8000, 1, 200),
            ("/health?" + "a" * 8192, 1, 414),
            ("/health?" + "a=1&" * 32, 1, 200),
            ("/health?" + "a=1&" * 33, 1, 414),
            ("//api/./v1/../%73tats", 1, 200),
        ):
            answer = it.ask(path, headers={"Cookie": "c" * cookie})
            assert answer.status == status, (path[:20], cookie, answer.body)
        it.ask(PATH, "POST", HEADER + rows(1), CSV)
        message = it.ask(PATH + "?from=a+b%2Bc%zz").json()["message"]
        assert "'a b+c%zz'" in message, message


def rejects_ambiguous_framing():
    start = head("POST", PATH, CSV)[:-2]
    with recorder("--post", "x") as it:
        for rest, status in (
            (b"Content-Length: 4\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n", 411),
            (b"Content-Length: 4\r\nContent-Length: 5\r\n\r\na\n1\n\n", 411),
            (b"Transfer-Encoding: gzip, chunked\r\n\r\n0\r\n\r\n", 411),
            (b"Transfer-Encoding : chunked\r\n\r\n0\r\n\r\n", 400),
            (b"Transfer-Encoding: chunked\r\n\r\n4\r\na\n1\n\r\nzz\r\n", 400),
            (b"Transfer-Encoding: chunked\r\n\r\n4\r\na\n1\n2\n0\r\n\r\n", 400),
            (b"Transfer-Encoding: chunked\r\n\r\n4\rXa\n1\n\r\n0\r\n\r\n", 400),
            (b"Transfer-Encoding: chunked\r\n\r\n4;x\ny\r\na\n1\n\r\n0\r\n\r\n", 400),
            (b"Content-Length: 4\r\n\rXa\n1\n", 400),
            (b"Host: site.example\r\n\r\n", 400),
        ):
            with connect(it) as client:
                client.sendall(start + rest)
                answer = response(client)
                assert answer.status == status, (rest, answer.body)
                assert answer.headers["connection"] == "close" and not client.recv(1), (
                    rest
                )
        with connect(it) as client:  # an incomplete body
            client.sendall(start + b"Content-Length: 9\r\n\r\na\n1\n")
            client.shutdown(socket.SHUT_WR)
            assert not client.recv(1)
        assert it.ask("/api/stats").json()["stats"]["rows_read"] == 0


def accepts_a_request_byte_by_byte():
    """With an empty header, a chunk extension and a trailer; then half-closes."""
    request = head(
        "POST", PATH, {"Empty": "", **CSV, "Transfer-Encoding": "Chunked "}
    ) + (b"2;x=y\r\na\n\r\n2\r\n1\n\r\n0\r\nOrigin: http://site.example\r\n\r\n")
    with recorder("--post", "x") as it, connect(it) as client:
        client.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        for byte in request:
            time.sleep(0.002)
            client.sendall(bytes([byte]))
        client.shutdown(socket.SHUT_WR)
        assert response(client).json() == {"rows": 1, "safe": True}


def accepts_bare_line_feeds_and_unescaped_utf8():
    """As a request that is written by hand in a sensor's firmware."""
    with recorder("--influx", "yes") as it, connect(it) as client:
        client.sendall("POST /write?db=Küche HTTP/1.1\nHost: localhost\n"
                       "Content-Length: 9\n\nm a=21.5\n".encode())
        assert response(client).status == 204
        query = "/query?db=K%C3%BCche&q=SELECT+a+AS+%22Tür%22+FROM+m"
        client.sendall(head("GET", query, {}))
        (series,) = response(client).json()["results"][0]["series"]
        assert (series["columns"][1], series["values"][0][1]) == ("Tür", 21.5), series


def finishes_a_batch_after_half_close():
    """As `nc -N` sends it. The recorder syncs this batch in three slices."""
    body = b"".join(b"m a=1 %d\n" % (1797760800 + i) for i in range(20001))
    with recorder("--influx", "yes") as it, connect(it) as client:
        client.sendall(
            head("POST", "/write?precision=s", {"Content-Length": len(body)}) + body
        )
        client.shutdown(socket.SHUT_WR)
        assert response(client).status == 204
        assert it.ask("/api/stats").json()["stats"]["rows_safe"] == 20001


def names_allowed_methods():
    with recorder("--post", "x") as it:
        for method, path, allowed in (
            ("PUT", "/health", "GET, HEAD"),
            ("PATCH", PATH, "GET, HEAD, POST"),
            ("DELETE", PATH, "GET, HEAD, POST"),
            ("GET", "/api/swarm/stop", "POST"),
        ):
            answer = it.ask(path, method, headers={"Content-Length": "0"})
            assert (answer.status, answer.headers["allow"]) == (405, allowed), method


def accepts_configured_hosts():
    local = socket.gethostname().split(".")[0] + ".local"
    with recorder("--post", "x", "--http-hosts", "qres.example.org, recorder") as it:
        for host, status in (
            (local, 200),
            ("QRES.example.org:443", 200),
            ("recorder", 200),
            ("example.org", 403),
        ):
            assert it.ask("/health", headers={"Host": host}).status == status, host
    for key, value in ("http-hosts", "http://a"), ("max-body", "2G"), ("max-rate", "0"):
        done = run_program("qresd", "--show", f"--{key}", value)
        assert done.returncode == 2 and f"invalid {key} value" in done.stderr, done


def ask_until(it, path, status, headers):
    """Pipelines requests, so that even a slow machine exceeds a rate."""
    end = time.monotonic() + HANG_LIMIT_S
    while True:
        with connect(it) as client, client.makefile("rb") as stream:
            client.sendall(
                head("GET", path, headers) * 99
                + head("GET", path, {**headers, "Connection": "close"})
            )
            answers = stream.read().split(b"HTTP/1.1 ")[1:]
        assert len(answers) == 100, answers
        if found := [each for each in answers if each.startswith(b"%d " % status)]:
            assert b"\r\nRetry-After: 1\r\n" in found[0], found[0]
            return json.loads(found[0].split(b"\r\n\r\n")[1])
        assert time.monotonic() < end, answers[-1]


def limits_rates_separately():
    with guarded("--max-rate", "2", "--influx", "yes") as it:
        assert "rejected" in ask_until(it, "/api", 429, {})["message"]
        assert "rejected" in ask_until(it, "/ping", 503, {})["error"]
        assert [it.ask("/api", headers=BEARER).status for _ in range(4)] == [200] * 4
        assert "max-rate" in ask_until(it, "/api", 429, BEARER)["message"]
        assert "max-rate" in ask_until(it, "/query", 503, BEARER)["error"]
        wait_until(lambda: it.ask("/api", headers=BEARER).status == 200, "admission")


def keeps_the_token_secret():
    with guarded("--influx", "yes") as it:
        for path, headers, status in (
            (f"/ping?u=me&p={TOKEN}", {}, 204),
            (f"/ping?p={TOKEN}x", {}, 401),
            (f"/api?p={TOKEN}", {}, 401),
            (f"{PATH}?p={TOKEN}", BEARER, 400),
            (f"/ping?p={TOKEN}&" + "a" * 9000, {}, 414),
        ):
            answer = it.ask(path, headers=headers)
            assert answer.status == status and TOKEN.encode() not in answer.body, (
                answer.body
            )
            if path.startswith("/ping") and answer.body:
                assert answer.json()["error"] == answer.json()["message"]
        assert TOKEN not in it.log


def closes_the_longest_idle_connection():
    with recorder("--post", "x") as it, ExitStack() as stack:
        clients = [stack.enter_context(connect(it)) for _ in range(330)]
        assert it.ask("/health").status == 200
        assert not clients[0].recv(1)
        clients[-1].sendall(head("GET", "/health", {}))
        assert response(clients[-1]).status == 200


def serves_many_writers():
    """256 requests are in progress at once, and a further one is told to retry."""
    with recorder("--post", "x") as it, ExitStack() as stack:
        clients = [stack.enter_context(connect(it)) for _ in range(256)]
        bodies = [HEADER + rows(1, i) for i in range(256)]
        for client, body in zip(clients, bodies):
            client.sendall(
                head(
                    "POST",
                    PATH,
                    {**CSV, "Content-Length": len(body), "Expect": "100-continue"},
                )
            )
        for client in clients:
            assert client.recv(100) == b"HTTP/1.1 100 Continue\r\n\r\n"
        assert it.ask("/health").status == 200
        answer = it.ask(PATH, "POST", bodies[0], CSV)
        assert (answer.status, answer.json()["code"]) == (503, "busy"), answer.body
        for client, body in zip(clients, bodies):
            client.sendall(body)
        for client in clients:
            assert response(client).json() == {"rows": 1, "safe": True}
        assert sorted(it.ask(PATH).body.splitlines()[1:]) == rows(256).splitlines()


def closes_a_stalled_request():
    with recorder("--post", "x") as it, connect(it) as first, connect(it) as second:
        first.sendall(b"GET /health HTTP/1.1\r\nHo")
        second.sendall(head("POST", PATH, {**CSV, "Content-Length": 9}) + b"a\n")
        assert not first.recv(1) and not second.recv(1)


WEBSOCKET = """
const socket = new WebSocket(process.argv[1], "events");
socket.onopen = () => { socket.send("x".repeat(100000)); socket.close(1000); };
socket.onclose = event => console.log(socket.protocol, event.code, event.wasClean);
"""


def speaks_websocket():
    with recorder("--post", "x") as it:
        listener = Listener(it)
        listener.socket.sendall(b"\x89\x82\0\0\0\0hi")  # a ping
        assert listener.stream.read(4) == b"\x8a\x02hi"
        listener.socket.sendall(b"\x88\x82\0\0\0\0\x03\xe8")  # a close frame
        assert listener.stream.read() == b"\x88\x02\x03\xe8"
        listener.close()
        listener = Listener(it, **{"Sec-WebSocket-Version": "8"})
        assert listener.status == 426
        listener.close()
        if b"experimental-websocket" in run_client("node", "--help").stdout:
            done = run_client(
                "node",
                "--experimental-websocket",
                "-e",
                WEBSOCKET,
                f"ws://127.0.0.1:{it.port}/api/v1/events",
            )
            assert done.stdout == b"events 1000 true\n", done


CASES = (
    closes_a_stalled_request,
    curl_writes,
    node_streams_gzip,
    decodes_bodies,
    limits_bodies,
    stops_a_gzip_bomb,
    refuses_before_the_body,
    limits_the_head,
    rejects_ambiguous_framing,
    accepts_a_request_byte_by_byte,
    accepts_bare_line_feeds_and_unescaped_utf8,
    names_allowed_methods,
    finishes_a_batch_after_half_close,
    accepts_configured_hosts,
    limits_rates_separately,
    keeps_the_token_secret,
    closes_the_longest_idle_connection,
    serves_many_writers,
    speaks_websocket,
)

if __name__ == "__main__":
    if not (shutil.which("curl") and shutil.which("node")):
        print("1..0 # SKIP requires curl and node")
        sys.exit(77)
    sys.exit(tap.run(CASES, NAMES, parallel=4))

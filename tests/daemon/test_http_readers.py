#!/usr/bin/env python3
"""test_http_readers.py: readers block neither writes, health checks nor each other.

Usage: test_http_readers.py BUILD [CASE...]. Prints TAP.
"""

import http.client
import os
import select
import signal
import socket
import sys
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

from harness import HANG_LIMIT_S, NAMES, NOON, Response, clock, tap, wait_until
from http_api import HttpRecorder, Listener

FULL = {"Authorization": "Bearer 0123456789abcdef-full"}
READ = {"Authorization": "Bearer 0123456789abcdef-read"}
EXPECT = {"Expect": "100-continue"}
CONTINUE = b"HTTP/1.1 100 Continue\r\n\r\n"
SAMPLES = "/api/v1/streams/m/samples?form=jsonl"
SELECT = "/query?q=SELECT+*+FROM+big"
ROW_COUNT = 3000  # of 4 KB each, which is more than the sockets hold


class Server(HttpRecorder):
    """A recorder with both tokens, and the connections that a case keeps open."""

    def __init__(self, folder: Path, *words: str, **variables: str) -> None:
        for name, header in (("full", FULL), ("read", READ)):
            (folder / name).touch(0o600)
            (folder / name).write_text(header["Authorization"].split()[1])
        tokens = ("--token-file", "full", "--read-token-file", "read")
        super().__init__(folder, "--influx", "yes", *tokens, *words, **variables)
        self.clients = ExitStack()

    def connect(self) -> socket.socket:
        client = self.clients.enter_context(socket.socket())
        client.settimeout(HANG_LIMIT_S)
        client.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 16384)
        client.connect(("127.0.0.1", self.port))
        return client

    def send(self, line: str, headers: dict[str, str], size: int = 0) -> socket.socket:
        client = self.connect()
        client.sendall(head(line, headers, size))
        return client

    def check_service(self) -> None:
        assert self.ask("/write", "POST", b"m v=1", FULL).status == 204
        for headers in (FULL, READ):
            paths = ("/health", "/ready", "/ping")
            found = [self.ask(path, headers=headers).status for path in paths]
            assert found == [200, 200, 204], found
        assert self.ask("/metrics", headers=FULL).status == 200
        assert self.ask("/api/status", headers=FULL).status == 200

    def store_big_table(self) -> None:
        text = "".join(f'big s="{"x" * 4000}" {i}\n' for i in range(ROW_COUNT))
        assert self.ask_while(503, "/write", "POST", text.encode(), FULL).status == 204
        assert self.ask_while(503, "/write", "POST", b"m v=1", FULL).status == 204

    def begin_download(self, path: str, headers: dict[str, str]) -> socket.socket:
        client = self.send(f"GET {path}", headers)
        assert client.recv(12, socket.MSG_PEEK) == b"HTTP/1.1 200"
        return client


@contextmanager
def server(*words: str, **variables: str) -> Iterator[Server]:
    with (tap.temporary_directory() as folder,
          Server(folder, *words, **variables) as it, it.clients):
        yield it
        it.stop()


def head(line: str, headers: dict[str, str], size: int = 0) -> bytes:
    fields = {"Host": "localhost", "Content-Length": str(size), **headers}
    lines = "".join(f"{name}: {value}\r\n" for name, value in fields.items())
    return f"{line} HTTP/1.1\r\n{lines}\r\n".encode()


def response(client: socket.socket) -> Response:
    with http.client.HTTPResponse(client) as answer:
        answer.begin()
        return Response(answer)


def is_complete(client: socket.socket) -> bool:
    with suppress(ConnectionResetError):
        return response(client).body.count(b"x" * 4000) == ROW_COUNT
    return False


def refuses_before_the_body() -> None:
    with server() as it:
        for line, headers, status in (
            ("POST /write", READ, 403),
            ("POST /api/v2/write", READ, 403),
            ("POST /api/v1/streams/m/samples", READ, 403),
            ("POST /api/v1/model", READ, 403),
            ("POST /write", {}, 401),
            ("POST /query", READ, 400),
            ("POST /none", READ, 404),
            ("PUT /write", READ, 405),
            ("GET /health", READ, 413),
        ):
            client = it.send(line, {**headers, **EXPECT}, 16 << 20)
            assert client.recv(12) == b"HTTP/1.1 %d" % status, line
        it.check_service()


def posted_queries_have_their_own_memory() -> None:
    size = 200_000
    with server("--max-body", "256K") as it:

        def add_query() -> bool:
            client = it.send("POST /query", {**READ, **EXPECT}, size)
            if client.recv(100) != CONTINUE:
                return True
            client.sendall(b"q" * (size - 4))
            return False

        wait_until(add_query, "the limit on the bodies of queries")
        text = b"m v=1\n#" + b"x" * 250_000
        assert it.ask("/write", "POST", text, FULL).status == 204
        form = {**FULL, "Content-Type": "application/x-www-form-urlencoded"}
        assert it.ask("/query", "POST", b"q=SHOW+MEASUREMENTS", form).status == 200


def trickled_bodies_end() -> None:
    """Bytes keep arriving, but the bodies would take days."""
    with server() as it:
        clients = [it.send("POST /write", FULL, 16 << 20),
                   it.send("POST /query", READ, 200_000)]
        clients[0].sendall(b"#" * (8 << 20))
        steady = it.send("POST /write", FULL, 1 << 20)
        sent = 0
        while clients:
            assert sent < 120_000, "a body has no deadline"
            steady.sendall(b"#" * 1000)
            sent += 1000
            for client in clients:
                with suppress(ConnectionError):
                    client.send(b"#")
            closed = select.select(clients, [], [], 0.5)[0]
            clients = [client for client in clients if client not in closed]
        steady.sendall(b"\nm v=1\n".rjust((1 << 20) - sent, b"#"))
        assert response(steady).status == 204


def websockets_leave_room() -> None:
    with server() as it:
        listeners = [Listener(it, **READ) for _ in range(256)]
        listeners.append(Listener(it, **FULL))
        for listener in listeners:
            it.clients.callback(listener.close)
        it.check_service()
        statuses = [listener.status for listener in listeners]
        assert statuses == [101] * 112 + [503] * 144 + [101], statuses
        assert it.ask("/api/status", headers=READ).status == 200


def slow_requests_leave_room() -> None:
    with server() as it:
        for line in ("POST /query", "GET /health", "GET /metrics") * 100:
            it.send(line, {**READ, **EXPECT}, 10).recv(100)
        it.check_service()


def read_rate_is_separate() -> None:
    with server("--max-rate", "5") as it:
        for path in ("/api", "/metrics", "/health"):
            client = it.connect()
            client.sendall(head(f"GET {path}", READ) * 50)
            client.shutdown(socket.SHUT_WR)
            answers = client.makefile("rb").read()
            assert answers.count(b"HTTP/1.1 ") == 50
            assert (b"max-rate" in answers) == (path != "/health"), path
        it.check_service()


def idle_connections_spare_a_writer() -> None:
    with server() as it:
        writer = it.connect()
        for _ in range(2):
            writer.sendall(head("POST /write", FULL, 5) + b"m v=1")
            assert response(writer).status == 204
            for i in range(350):
                it.connect().sendall(b"GET /hea"[: i % 2 * 8])
            it.check_service()


def writes_go_ahead_of_queued_reads() -> None:
    """The requests arrive together, while the recorder is stopped."""
    with server() as it:
        text = "".join(f"m{i} v=1\n" for i in range(100))
        assert it.ask_while(503, "/write", "POST", text.encode(), FULL).status == 204
        clients = [it.send("GET /health", READ) for _ in range(151)]
        assert all(response(client).status == 200 for client in clients)
        it.process.send_signal(signal.SIGSTOP)
        os.waitpid(it.process.pid, os.WUNTRACED)
        for client in clients[1:]:
            client.sendall(head("GET /metrics", READ))
        clients[0].sendall(head("POST /write", FULL, 3) + b"bad")
        it.process.send_signal(signal.SIGCONT)
        pages = [response(client).text for client in clients[1:]]
        assert response(clients[0]).status == 400
        name = "qres_influx_rejected_total"
        assert sum(f"\n{name} 1\n" in page for page in pages) > 10


def stalled_downloads_yield_a_process() -> None:
    with server("--max-query-seconds", "600") as it:
        it.store_big_table()
        export = SAMPLES.replace("/m/", "/big/")
        for path, other in ((export, "/query?q=SHOW+MEASUREMENTS"), (SELECT, SAMPLES)):
            # The newest would be displaced if it had no other token.
            downloads = [it.begin_download(path, each) for each in (READ, *[FULL] * 3)]
            assert it.ask(other, headers=FULL).status == 200
            assert [is_complete(each) for each in downloads] == [False, *[True] * 3]


def slow_downloads_finish_if_nobody_waits() -> None:
    with server("--max-query-seconds", "1") as it:
        it.store_big_table()
        export = SAMPLES.replace("/m/", "/big/")
        downloads = [it.begin_download(export, READ) for _ in range(4)]
        select.select([], [], [], 3)
        it.check_service()
        assert all(is_complete(each) for each in downloads)


def wait_for_a_process_is_limited() -> None:
    """Four processes hang while they open a daily file, which is a FIFO."""
    with server("--max-query-seconds", "1") as it:
        (it.state / "archive/m").mkdir(parents=True)
        os.mkfifo(it.state / "archive/m/2026-12-20.qres")
        for _ in range(4):
            it.send(f"GET {SAMPLES}", READ)
        wait_until(lambda: len(list_children(it)) >= 4, "the processes")
        answer = it.ask_while(200, "/query?q=SHOW+DATABASES", "GET", None, FULL)
        assert (answer.status, answer.json()["code"]) == (503, "busy"), answer.body


def list_children(it: Server) -> set[str]:
    pid = it.process.pid
    return set(Path(f"/proc/{pid}/task/{pid}/children").read_text().split())


def query_processes_are_reused() -> None:
    """Also after a pause, and while another token has its own process."""
    with server() as it:
        def run(text: str, status: int, headers: dict[str, str] = FULL) -> set[str]:
            assert it.ask(f"/query?q={text}", headers=headers).status == status
            return list_children(it)

        def outlasts_a_refresh() -> bool:
            before = run("SHOW+DATABASES", 200) & run("SHOW+DATABASES", 200, READ)
            time.sleep(1.5)
            return bool(before & run("SHOW", 400))

        wait_until(outlasts_a_refresh, "a reuse")
        assert it.ask("/write", "POST", b'm s="new"', FULL).status == 204
        assert b"new" in it.ask("/query?q=SELECT+s+FROM+m", headers=FULL).body


def idle_query_processes_exit() -> None:
    with server(QRES_CLOCK=clock(NOON, 60)) as it:
        assert it.ask("/query?q=SHOW+DATABASES", headers=FULL).status == 200
        wait_until(lambda: not list_children(it), "the exit of the idle process")


def http_1_0_needs_no_host() -> None:
    token = f"Authorization: {READ['Authorization']}\r\n"
    with server() as it:
        for version, headers, status in (
            ("1.0", token, 200),
            ("1.0", "", 401),
            ("1.0", token + "Host: other.example\r\n", 200),
            ("1.0", "Host: other.example\r\n", 403),
            ("1.0", token + "Origin: http://other.example\r\n", 403),
            ("1.1", token, 403),
        ):
            client = it.connect()
            client.sendall(f"GET /health HTTP/{version}\r\n{headers}\r\n".encode())
            assert response(client).status == status, (version, headers)


CASES = (
    trickled_bodies_end,
    stalled_downloads_yield_a_process,
    slow_downloads_finish_if_nobody_waits,
    wait_for_a_process_is_limited,
    query_processes_are_reused,
    idle_query_processes_exit,
    refuses_before_the_body,
    posted_queries_have_their_own_memory,
    websockets_leave_room,
    slow_requests_leave_room,
    read_rate_is_separate,
    idle_connections_spare_a_writer,
    writes_go_ahead_of_queued_reads,
    http_1_0_needs_no_host,
)

if __name__ == "__main__":
    sys.exit(tap.run(CASES, NAMES, parallel=3))

"""forward_peers.py: recorders and a scripted HTTP target, all on loopback."""

import gzip
import http.server
import json
import os
import signal
import subprocess
import sys
import threading
import time
from contextlib import suppress
from pathlib import Path
from urllib.parse import quote

from harness import Node, free_ports, wait_until
from influx_recorder import Influx, table

# A whole hour: InfluxDB keeps field types per shard, and shards end at midnight.
T0 = int(time.time()) // 3600 * 3600 - 86400
os.environ["no_proxy"] = "*"


def forward(url, *options):
    return "--forward", url, "--forward-interval", "50ms", *options


def secret_file(node, name="secret", text="a secret for this test"):
    path = node.folder / name
    path.write_text(text + "\n")
    path.chmod(0o600)
    return str(path)


def lines(first, end, head="m"):
    """Rows that are stamped on arrival never merge, so every duplicate shows."""
    return "".join(f"{head} n={i}i\n" for i in range(first, end))


def launch(node, server):
    with server.log.open("ab") as log:
        process = subprocess.Popen(server.command(), stdout=log, stderr=log)
    node.started.append(process)
    node.wait_for(server.is_listening)
    return process


def select(server, query):
    text = server.request("POST", "/query?db=plant&epoch=s&q=" + quote(query))
    return json.loads(text)["results"][0].get("series", [{}])[0].get("values")


class Site(Influx):
    """A recorder with its own directory and a constant port."""

    def __init__(self, parent, name, *options):
        (parent.folder / name).mkdir()
        self.node = Node(parent.folder / name)
        self.node.started = parent.started
        (self.port,) = free_ports(1)
        self.url = f"http://127.0.0.1:{self.port}"
        self.name, self.options = name, options

    def start(self, *options, **start):
        self.process = self.node.start(
            *("--http", str(self.port), "--influx", "yes", "--site", self.name),
            *self.options,
            *options,
            **start,
        )
        self.node.heard = ""
        self.hear("listening on")
        return self

    def hear(self, words):
        self.node.hear(self.process, words)

    def put(self, text):
        """Does not retry, because that could duplicate the rows at their origin."""
        response = self.ask("POST", "/write?precision=s", text.encode())
        assert response.status == 204 or "did not sync" in response.text, response.text

    def children(self):
        pid = self.process.pid
        return map(int, Path(f"/proc/{pid}/task/{pid}/children").read_text().split())

    def kill_children(self):
        for pid in self.children():
            with suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)

    def kill(self):
        """With its senders, which would otherwise save their cursors."""
        self.process.send_signal(signal.SIGSTOP)
        self.kill_children()
        self.node.crash(self.process)

    def status(self):
        return json.loads(self.ask("GET", "/api/status").text)

    def target(self, index=0):
        return self.status()["forward"]["targets"][index]

    def wait(self, index=0, problem="", **wanted):
        def find():
            target = self.target(index)
            has_problem = problem in str(target["problem"])
            return wanted.items() <= target.items() and has_problem and target

        return wait_until(find, lambda: (wanted, problem, self.target(index)))

    def rejected_text(self):
        return Path(self.target()["directory"], "rejected.lp").read_text()

    def table(self, stream="m", *options):
        return table(self.node, stream, *options)

    def numbers(self, *options, stream="m"):
        return sorted(int(row["n"]) for row in self.table(stream, *options))

    def expect(self, numbers, *options, stream="m"):
        """Waits for all of these rows, and requires each exactly once."""
        wanted = set(numbers)
        self.node.wait_for(lambda: wanted <= {*self.numbers(*options, stream=stream)})
        assert self.numbers(*options, stream=stream) == sorted(numbers)


class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        if self.headers["Content-Encoding"] == "gzip":
            body = gzip.decompress(body)
        self.server.requests.append((self.path, self.headers, time.monotonic()))
        status, text, headers = self.server.answer(body)
        if status == 204:
            self.server.lines += body.decode().splitlines()
        self.send_response(status)
        for name, value in {**headers, "Content-Length": len(text)}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(text)

    def do_GET(self):
        headers = self.server.pages.get((self.path, self.headers["Authorization"]), {})
        self.send_response(200 if headers else 404)
        for name, value in headers.items():
            self.send_header(name, value)
        self.end_headers()

    def log_message(self, *_):
        pass


ACCEPT = (204, b"", {})


class Mock(http.server.ThreadingHTTPServer):
    """`answer` maps a body to a status, a body and headers."""

    def __init__(self, answer=lambda _: ACCEPT, tls=None):
        super().__init__(("127.0.0.1", 0), Handler)
        self.answer, self.requests, self.lines = answer, [], []
        self.pages = {}  # the headers of GET responses, by path and credentials
        self.url = f"http{'s' if tls else ''}://127.0.0.1:{self.server_port}"
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True)
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def handle_error(self, *request):
        if not isinstance(sys.exception(), OSError):
            super().handle_error(*request)

#!/usr/bin/env python3
"""run_storm.py: the cost of many alerts at once, and the wait of another writer.

Usage: run_storm.py QRESD [SERIES...]. Linux only. Prints a Markdown table.
All series of one rule fire in one write and recover in the next, with an ntfy target
on loopback that fails or works. Meanwhile a second client writes one row at a time.
"""

import http.client
import socket
import subprocess
import sys
import tempfile
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

SETTLE_S = 1  # for the work that follows the response


def serve_ntfy(status: int) -> ThreadingHTTPServer:
    class Handler(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            self.rfile.read(int(self.headers["Content-Length"]))
            self.send_response(status)
            self.end_headers()

        def log_message(self, *_: object, **__: object) -> None:
            pass

    server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return server


def write(port: int, text: str) -> None:
    """Retries until the recorder listens and accepts the rows."""
    for _ in range(600):
        connection = http.client.HTTPConnection("127.0.0.1", port)
        try:
            connection.request("POST", "/write?db=home", text)
            status = connection.getresponse().status
        except ConnectionRefusedError:
            status = 503
        finally:
            connection.close()
        if status == 204:
            return
        if status != 503:
            break
        time.sleep(0.1)
    sys.exit(f"a write got status {status}")


def read_cpu_s(pid: int, thread: str = "*") -> float:
    return sum(int(path.read_text().split()[0])
               for path in Path(f"/proc/{pid}/task").glob(f"{thread}/schedstat")) / 1e9


def measure_storm(pid: int, port: int, text: str) -> tuple[float, float, float]:
    """The CPU time, and the other writer's longest wait by the clock and in CPU."""

    def storm() -> None:
        write(port, text)
        time.sleep(SETTLE_S)

    start_s, wait_s, busy_s = read_cpu_s(pid), 0.0, 0.0
    with ThreadPoolExecutor() as pool:
        future = pool.submit(storm)
        while not future.done():
            before_s, before_cpu_s = time.monotonic(), read_cpu_s(pid, str(pid))
            write(port, "other v=1")
            wait_s = max(wait_s, time.monotonic() - before_s)
            busy_s = max(busy_s, read_cpu_s(pid, str(pid)) - before_cpu_s)
            time.sleep(0.02)
        future.result()
    return read_cpu_s(pid) - start_s, wait_s, busy_s


def measure(program: str, count: int, status: int) -> str:
    ntfy = serve_ntfy(status)
    with socket.create_server(("127.0.0.1", 0)) as probe:
        port = probe.getsockname()[1]
    with tempfile.TemporaryDirectory() as state, subprocess.Popen(
            [program, "--state", state, "--http", str(port), "--influx", "yes",
             "--rule", "battery: k:b < 20",
             "--ntfy", f"http://127.0.0.1:{ntfy.server_port}/topic"],
            stderr=subprocess.DEVNULL) as recorder:
        try:
            write(port, "other v=1")
            firing, recovery = (
                measure_storm(recorder.pid, port,
                              "".join(f"k,d=d{i} b={value}\n" for i in range(count)))
                for value in (5, 90))
        finally:
            recorder.kill()
    ntfy.shutdown()
    figures = firing[0], recovery[0], *map(max, firing[1:], recovery[1:])
    return (f"| {count:,} | {'Works' if status == 200 else 'Fails'} | "
            + " | ".join(f"{each:.2f}" for each in figures) + " |")


def main() -> None:
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    print("| Series | ntfy | Firing, CPU s | Recovery, CPU s | Longest wait, s "
          "| Longest wait, CPU s |\n|--:|---|--:|--:|--:|--:|")
    for count in map(int, sys.argv[2:] or ("3000", "30000")):
        for status in 500, 200:
            print(measure(sys.argv[1], count, status), flush=True)


if __name__ == "__main__":
    main()

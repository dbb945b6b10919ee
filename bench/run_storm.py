#!/usr/bin/env python3
"""run_storm.py: the cost of many alerts at once, and the wait of another writer.

Usage: run_storm.py QRESD [SERIES...]. Linux only. Prints a Markdown table.
All series of one rule fire and then recover, with an ntfy target on loopback that
fails or works. Meanwhile a second client writes one row at a time. The storm starts
with a write, with the end of a rule's `for` or `no data`, or with that of a silence.
"""

import http.client
import socket
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

SETTLE_S = 2  # for the work that follows the last event
DELAY_S = 10  # of the timers, which must exceed the time of one write
RULES = {"Write": "k:b < 20", "`for`": f"k:b < 20 for {DELAY_S}s",
         "`no data`": f"k:b no data for {DELAY_S}s", "Silence": "k:b < 20"}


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


def write(port: int, text: str, path: str = "/write?db=home") -> None:
    """Retries until the recorder listens and accepts the rows."""
    for _ in range(600):
        connection = http.client.HTTPConnection("127.0.0.1", port)
        try:
            connection.request("POST", path, text)
            status = connection.getresponse().status
        except ConnectionRefusedError:
            status = 503
        finally:
            connection.close()
        if status in (200, 204):
            return
        if status != 503:
            break
        time.sleep(0.1)
    sys.exit(f"a write got status {status}")


def read_cpu_s(pid: int, thread: str = "*") -> float:
    return sum(int(path.read_text().split()[0])
               for path in Path(f"/proc/{pid}/task").glob(f"{thread}/schedstat")) / 1e9


def count_sent(log: Path) -> int:
    text = log.read_bytes()
    return text.count(b"is firing") - text.count(b"not sent")


def measure_storm(pid: int, port: int, text: str,
                  is_over: Callable[[], bool]) -> tuple[float, float, float]:
    """The CPU time, and the other writer's longest wait by the clock and in CPU."""

    def storm() -> None:
        write(port, text)
        while not is_over():
            time.sleep(0.5)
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


def measure(program: str, count: int, form: str, status: int) -> str:
    def rows(value: int) -> str:
        return "".join(f"k,d=d{i} b={value}\n" for i in range(count))

    ntfy = serve_ntfy(status)
    with socket.create_server(("127.0.0.1", 0)) as probe:
        port = probe.getsockname()[1]
    with (tempfile.TemporaryDirectory() as state,
          tempfile.NamedTemporaryFile() as output,
          subprocess.Popen(
              [program, "--state", state, "--http", str(port), "--influx", "yes",
               "--rule", f"battery: {RULES[form]}",
               "--ntfy", f"http://127.0.0.1:{ntfy.server_port}/topic"],
              stderr=output) as recorder):
        log = Path(output.name)
        try:
            write(port, "other v=1")
            if form == "Silence":
                write(port, "", f"/api/v1/silences?site=yes&for={DELAY_S}s")
            firing = measure_storm(recorder.pid, port, rows(5),
                                   lambda: count_sent(log) >= count)
            recovery = measure_storm(recorder.pid, port, rows(90), lambda: True)
        finally:
            recorder.kill()
    ntfy.shutdown()
    figures = firing[0], recovery[0], *map(max, firing[1:], recovery[1:])
    return (f"| {count:,} | {form} | {'Works' if status == 200 else 'Fails'} | "
            + " | ".join(f"{each:.2f}" for each in figures) + " |")


def main() -> None:
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    print("| Series | Start | ntfy | Firing, CPU s | Recovery, CPU s | Longest wait, s "
          "| Longest wait, CPU s |\n|--:|---|---|--:|--:|--:|--:|")
    for count in map(int, sys.argv[2:] or ("3000", "30000")):
        for form in RULES:
            for status in 500, 200:
                print(measure(sys.argv[1], count, form, status), flush=True)


if __name__ == "__main__":
    main()

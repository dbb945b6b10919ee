"""ingest_servers.py: starts, feeds and measures the servers of run_ingest.py.

Each server listens on loopback only, with usage reports and self-monitoring off.
"""

import ctypes
import http.client
import json
import os
import socket
import subprocess
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from itertools import islice
from pathlib import Path
from urllib.parse import quote

PATIENCE_S = 600
LIBC = ctypes.CDLL(None)
INFLUXDB_CONFIG = """\
reporting-enabled = false
bind-address = "127.0.0.1:{rpc_port}"
[meta]
dir = "{state}/meta"
[data]
dir = "{state}/data"
wal-dir = "{state}/wal"
cache-snapshot-write-cold-duration = "5s"
compact-full-write-cold-duration = "5s"
[monitor]
store-enabled = false
[http]
bind-address = "127.0.0.1:{port}"
log-enabled = false
"""


@dataclass
class Usage:
    cpu_s: float = 0  # with child processes
    rss: int = 0  # bytes, at the peak
    child_rss: int = 0
    pss: int = 0  # of all processes together, at the peak
    written: int = 0  # bytes


def free_port() -> int:
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return int(probe.getsockname()[1])


def wait_for(condition: Callable[[], bool]) -> None:
    end = time.monotonic() + PATIENCE_S
    while not condition():
        if time.monotonic() > end:
            raise TimeoutError(f"no progress within {PATIENCE_S} s")
        time.sleep(0.1)


def read_tree(pid: int, name: str) -> Iterator[str]:
    """A file in /proc for the process, and then for each living descendant."""
    with suppress(OSError):  # the process has ended
        yield Path(f"/proc/{pid}/{name}").read_text()
        for children in Path(f"/proc/{pid}/task").glob("*/children"):
            for child in children.read_text().split():
                yield from read_tree(int(child), name)


def size_in(text: str, key: str) -> int:
    return 1024 * int(text.split(key)[1].split()[0]) if key in text else 0


def tree_pss(pid: int, processes: int | None = None) -> int:
    # Between vfork and exec, a child shows the memory of its parent again.
    distinct = set(islice(read_tree(pid, "smaps_rollup"), processes))
    return sum(size_in(text, "Pss:") for text in distinct)


def tree_cpu_s(pid: int) -> float:
    """User and system time, with descendants. Ended ones count in steps of 10 ms."""
    total_s, clock = 0.0, ctypes.c_int()
    for text in read_tree(pid, "stat"):
        ended = sum(map(int, text.rsplit(")", 1)[1].split()[13:15]))
        total_s += ended / os.sysconf("SC_CLK_TCK")
        if LIBC.clock_getcpuclockid(int(text.split()[0]), ctypes.byref(clock)) == 0:
            with suppress(OSError):  # the process has ended
                total_s += time.clock_gettime(clock.value)
    return total_s


def sample_memory(pid: int, usage: Usage) -> None:
    """ru_maxrss is of no use: it starts at the size of this Python process."""
    peaks = [size_in(text, "VmHWM:") for text in read_tree(pid, "status")]
    usage.rss = max([usage.rss, *peaks[:1]])
    usage.child_rss = max([usage.child_rss, *peaks[1:]])
    usage.pss = max(usage.pss, tree_pss(pid))


@contextmanager
def measured(
    command: Sequence[str | Path], log: Path, usage: Usage | None = None
) -> Iterator["subprocess.Popen[bytes]"]:
    """Runs a command, and waits for its end after the block."""
    has_ended = threading.Event()
    with log.open("ab") as output:
        process = subprocess.Popen(command, stdout=output, stderr=output)

    def watch() -> None:
        while usage and not has_ended.wait(0.01):
            sample_memory(process.pid, usage)

    watcher = threading.Thread(target=watch)
    watcher.start()
    try:
        yield process
    except BaseException:
        process.kill()
        print(log.read_text(errors="replace")[-2000:])
        raise
    finally:
        _, status, resources = os.wait4(process.pid, 0)
        process.returncode = os.waitstatus_to_exitcode(status)
        has_ended.set()
        watcher.join()
    if usage:
        usage.cpu_s += resources.ru_utime + resources.ru_stime
        usage.written += 512 * resources.ru_oublock
    if process.returncode != 0:
        raise RuntimeError(
            f"{command[0]} exited with {process.returncode}: "
            + log.read_text(errors="replace")[-2000:]
        )


class Server:
    name = ""
    pid = 0
    refusals = 0
    options: tuple[str | Path, ...] = ()

    def __init__(self, directory: Path, build: Path) -> None:
        self.state = directory / "state"
        self.state.mkdir(parents=True)
        self.log = directory / "log"
        self.build = build
        self.port = free_port()

    def command(self) -> list[str | Path]:
        raise NotImplementedError

    def count_samples(self) -> int:
        path = "/query?db=bench&q=" + quote("SELECT count(*) FROM /.*/")
        return sum(
            count or 0
            for series in json.loads(self.request("GET", path))["results"][0]["series"]
            for count in series["values"][0][1:]
        )

    def settle(self) -> None:
        """Waits for background work that must precede a measurement."""

    def compact_online(self) -> None:
        """Compacts the stored data while the server runs."""

    def compact_offline(self, usage: Usage) -> None:
        """The same after it has stopped."""

    def request(self, method: str, path: str, body: bytes | None = None) -> bytes:
        """Retries as a client does."""
        end = time.monotonic() + PATIENCE_S
        while True:
            connection = http.client.HTTPConnection("127.0.0.1", self.port, PATIENCE_S)
            connection.request(method, path, body, {"Content-Type": "text/plain"})
            response = connection.getresponse()
            text = response.read()
            connection.close()
            if response.status in (200, 204):
                return text
            if response.status != 503 or time.monotonic() > end:
                raise RuntimeError(f"{self.name}: {path}: {response.status} {text!r}")
            self.refusals += 1
            time.sleep(0.1)

    def is_listening(self) -> bool:
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", self.port)) == 0

    @contextmanager
    def running(self, usage: Usage | None = None) -> Iterator[None]:
        with measured(self.command(), self.log, usage) as process:
            self.pid = process.pid
            wait_for(self.is_listening)
            yield
            if usage:
                sample_memory(process.pid, usage)
            process.terminate()

    def write(self, batches: Sequence[bytes], precision: str = "s") -> int:
        """Returns the rows that a client without retries would report as failed."""
        self.request("POST", "/query?q=CREATE+DATABASE+bench")
        failed = 0
        for batch in batches:
            before = self.refusals
            self.request("POST", f"/write?db=bench&precision={precision}", batch)
            failed += batch.count(b"\n") if self.refusals > before else 0
        return failed


class Qres(Server):
    name = "qresd"

    def command(self) -> list[str | Path]:
        return [
            self.build / "qresd",
            "--state",
            self.state,
            "--http",
            f"127.0.0.1:{self.port}",
            "--influx",
            "yes",
            *self.options,
        ]

    def settle(self) -> None:
        """The first hourly maintenance starts within 4 s of the recorder."""
        time.sleep(4.5)
        wait_for(lambda: "--tend" not in "".join(read_tree(self.pid, "cmdline")))

    def compact_offline(self, usage: Usage) -> None:
        with measured([*self.command(), "--tend"], self.log, usage):
            pass


class VictoriaMetrics(Server):
    name = "VictoriaMetrics"

    def command(self) -> list[str | Path]:
        return [
            "victoria-metrics",
            f"-storageDataPath={self.state}",
            f"-httpListenAddr=127.0.0.1:{self.port}",
            "-retentionPeriod=3",
            *self.options,
        ]

    def settle(self) -> None:
        self.request("GET", "/internal/force_flush")

    def is_merged(self) -> bool:
        lines = self.request("GET", "/metrics").decode().splitlines()
        return all(
            line.endswith(" 0")
            for line in lines
            if line.startswith(("vm_active_force_merges", "vm_active_merges"))
        )

    def compact_online(self) -> None:
        self.settle()
        self.request("GET", "/internal/force_merge")
        time.sleep(1)  # the merge starts in the background
        wait_for(self.is_merged)

    def count_samples(self) -> int:
        text = self.request("GET", "/api/v1/export?match[]=" + quote('{db="bench"}'))
        return sum(len(json.loads(line)["values"]) for line in text.splitlines())


class InfluxDB(Server):
    name = "InfluxDB"
    rpc_port = 0  # for backups

    def command(self) -> list[str | Path]:
        config = self.log.with_name("influxdb.conf")
        self.rpc_port = free_port()
        config.write_text(
            INFLUXDB_CONFIG.format(
                state=self.state, port=self.port, rpc_port=self.rpc_port
            )
        )
        return ["influxd", "run", "-config", config]

    def is_compacted(self) -> bool:
        """The logs are empty, and each shard is one file."""
        with suppress(FileNotFoundError):
            return not any(
                path.stat().st_size for path in self.state.rglob("*.wal")
            ) and all(
                len(list(shard.glob("*.tsm*"))) == 1
                for shard in self.state.glob("data/bench/autogen/*")
            )
        return False

    def compact_online(self) -> None:
        wait_for(self.is_compacted)

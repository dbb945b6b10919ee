"""ingest_servers.py: starts, feeds and measures the servers of run_ingest.py.

Each server listens on loopback only, with usage reports and self-monitoring off.
"""

import csv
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
from pathlib import Path
from urllib.parse import quote

PATIENCE_S = 600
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


def sample_memory(pid: int, usage: Usage, is_child: bool = False) -> None:
    """ru_maxrss is of no use: it starts at the size of this Python process."""
    with suppress(OSError, IndexError):  # the process has ended
        status = Path(f"/proc/{pid}/status").read_text()
        peak = 1024 * int(status.split("VmHWM:")[1].split()[0])
        if is_child:
            usage.child_rss = max(usage.child_rss, peak)
        else:
            usage.rss = max(usage.rss, peak)
        for children in Path(f"/proc/{pid}/task").glob("*/children"):
            for child in children.read_text().split():
                sample_memory(int(child), usage, True)


@contextmanager
def measured(
    command: Sequence[str | Path], log: Path, usage: Usage, is_child: bool = False
) -> Iterator["subprocess.Popen[bytes]"]:
    """Runs a command, and waits for its end after the block."""
    has_ended = threading.Event()
    with log.open("ab") as output:
        process = subprocess.Popen(command, stdout=output, stderr=output)

    def watch() -> None:
        while not has_ended.wait(0.01):
            sample_memory(process.pid, usage, is_child)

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
    usage.cpu_s += resources.ru_utime + resources.ru_stime
    if process.returncode != 0:
        raise RuntimeError(
            f"{command[0]} exited with {process.returncode}: "
            + log.read_text(errors="replace")[-2000:]
        )


class Server:
    name = ""
    pid = 0

    def __init__(self, directory: Path, build: Path) -> None:
        self.state = directory / "state"
        self.state.mkdir(parents=True)
        self.log = directory / "log"
        self.build = build
        self.port = free_port()

    def command(self) -> list[str | Path]:
        raise NotImplementedError

    def count_samples(self, measurements: list[str]) -> int:
        """What a query finds after a restart."""
        raise NotImplementedError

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
            time.sleep(0.1)

    def is_listening(self) -> bool:
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", self.port)) == 0

    @contextmanager
    def running(self, usage: Usage) -> Iterator[None]:
        with measured(self.command(), self.log, usage) as process:
            self.pid = process.pid
            wait_for(self.is_listening)
            yield
            sample_memory(process.pid, usage)
            process.terminate()

    def write(self, batches: list[bytes]) -> None:
        self.request("POST", "/query?q=CREATE+DATABASE+bench")
        for batch in batches:
            self.request("POST", "/write?db=bench&precision=s", batch)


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
        ]

    def compact_offline(self, usage: Usage) -> None:
        command = [*self.command(), "--tend", "--watch-days", "0"]
        with measured(command, self.log, usage, is_child=True):
            pass

    def check_sensors(self) -> float:
        usage = Usage()
        with measured([*self.command(), "--tend"], self.log, usage, is_child=True):
            pass
        return usage.cpu_s

    def count_samples(self, measurements: list[str]) -> int:
        count = 0
        for name in measurements:
            text = subprocess.run(
                [self.build / "qres", "query", "--state", self.state, name],
                capture_output=True,
                text=True,
                check=True,
            ).stdout
            # Each row also has its time and one tag.
            count += sum(
                len(row) - row.count("") - 2
                for row in csv.reader(text.splitlines()[1:])
            )
        return count


class VictoriaMetrics(Server):
    name = "VictoriaMetrics"

    def command(self) -> list[str | Path]:
        return [
            "victoria-metrics",
            f"-storageDataPath={self.state}",
            f"-httpListenAddr=127.0.0.1:{self.port}",
            "-retentionPeriod=3",
        ]

    def is_merged(self) -> bool:
        lines = self.request("GET", "/metrics").decode().splitlines()
        return all(
            line.endswith(" 0")
            for line in lines
            if line.startswith(("vm_active_force_merges", "vm_active_merges"))
        )

    def compact_online(self) -> None:
        self.request("GET", "/internal/force_flush")
        self.request("GET", "/internal/force_merge")
        time.sleep(1)  # the merge starts in the background
        wait_for(self.is_merged)

    def count_samples(self, measurements: list[str]) -> int:
        with self.running(Usage()):
            text = self.request(
                "GET", "/api/v1/export?match[]=" + quote('{db="bench"}')
            )
        return sum(len(json.loads(line)["values"]) for line in text.splitlines())


class InfluxDB(Server):
    name = "InfluxDB"

    def command(self) -> list[str | Path]:
        config = self.log.with_name("influxdb.conf")
        config.write_text(
            INFLUXDB_CONFIG.format(
                state=self.state, port=self.port, rpc_port=free_port()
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

    def count_samples(self, measurements: list[str]) -> int:
        with self.running(Usage()):
            text = self.request(
                "GET", "/query?db=bench&q=" + quote("SELECT count(*) FROM /.*/")
            )
        return sum(
            count or 0
            for series in json.loads(text)["results"][0]["series"]
            for count in series["values"][0][1:]
        )

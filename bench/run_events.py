#!/usr/bin/env python3
"""run_events.py: measures the disk and CPU cost of a swarm node's event log.

Usage: run_events.py BUILD [SECONDS] [ROUND]

Runs eight local nodes for SECONDS (default 600) with rounds of ROUND seconds (default
5). Half of them write an event log. Prints the log's growth per day, and the CPU time
per day with and without it.
"""

from __future__ import annotations

import os
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

DAY_S = 86400
NODES = 8
PORT = 17300


def processor_s(process: subprocess.Popen[str]) -> float:
    fields = Path(f"/proc/{process.pid}/stat").read_text().rsplit(")", 1)[1].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def start(build: Path, folder: Path, number: int, options: list[str]
          ) -> subprocess.Popen[str]:
    member = subprocess.Popen(
        [build / "qresd", "--state", "state", "--stdin", f"t{number}", "--join",
         f"fleet/node-{number:02}.join", "--listen", f"127.0.0.1:{PORT + number}",
         *options], cwd=folder, text=True, stdin=subprocess.PIPE,
        stderr=subprocess.DEVNULL)
    return member


def feed(members: list[subprocess.Popen[str]], seconds: int) -> None:
    """A sample a second."""
    for second in range(seconds):
        for index, member in enumerate(members):
            assert member.stdin is not None
            member.stdin.write(f"{20 + (second * (index + 7)) % 40 / 10:.1f}\n")
            member.stdin.flush()
        time.sleep(1)


def main() -> int:
    build = Path(sys.argv[1]).resolve()
    seconds = int(sys.argv[2]) if sys.argv[2:] else 600
    period = sys.argv[3] if sys.argv[3:] else "5"
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        subprocess.run([build / "qres", "swarm", "init", "fleet", "--nodes", str(NODES),
                        "--round", period, "--contacts", f"127.0.0.1:{PORT + 1}"],
                       cwd=folder, check=True, stdout=subprocess.DEVNULL)
        members = [start(build, folder, number, ["--record-events", f"{number}.events"]
                         if number % 2 == 0 else []) for number in range(1, NODES + 1)]
        try:
            feed(members, 70)  # until all are joined
            sizes = [path.stat().st_size for path in sorted(folder.glob("*.events"))]
            before = [processor_s(member) for member in members]
            feed(members, seconds)
            grown = [path.stat().st_size - size for path, size in
                     zip(sorted(folder.glob("*.events")), sizes)]
            used = [processor_s(member) - each for member, each in zip(members, before)]
        finally:
            for member in members:
                member.terminate()
            for member in members:
                member.communicate(timeout=60)
    print(f"event log: {statistics.mean(grown) * DAY_S / seconds / 1e6:.1f} MB per day")
    print(f"CPU time per day: {statistics.mean(used[1::2]) * DAY_S / seconds:.0f} s "
          f"with the log, {statistics.mean(used[::2]) * DAY_S / seconds:.0f} s without")
    return 0


if __name__ == "__main__":
    sys.exit(main())

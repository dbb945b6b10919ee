#!/usr/bin/env python3
"""test_monitoring.py: alerts and dashboard name what a recorder really measures.

Usage: test_monitoring.py BUILD. Prints TAP. The recorder has a stream and is a
member of a swarm of its own, on ports of this machine that the system chooses.
"""

from __future__ import annotations

import json
import os
import re
import subprocess
import sys
import time
import urllib.request
from collections.abc import Iterator
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))

import tap
from free_ports import free_ports

BUILD = Path(sys.argv[1]).resolve()
MONITORING = Path(__file__).resolve().parents[2] / "packaging/monitoring"
PATIENCE_S = 600  # on a machine that is busy


def measured() -> set[str]:
    """The names that /metrics explains, and those that follow from a histogram."""
    with tap.temporary_directory() as folder:
        port, target = free_ports(2)
        subprocess.run([BUILD / "qres", "swarm", "init", "hill", "--nodes", "2",
                        "--contacts", f"127.0.0.1:{port}"], cwd=folder, check=True,
                       capture_output=True)
        log = Path(folder, "log")
        recorder = subprocess.Popen(
            [BUILD / "qresd", "--state", "state", "--stdin", "oven", "--http", "0",
             "--forward", f"http://127.0.0.1:{target}",
             "--join", "hill/node-01.join", "--listen", f"127.0.0.1:{port}"],
            cwd=folder, stdin=subprocess.PIPE, stderr=log.open("w"),
            env=dict(os.environ, no_proxy="*"))
        try:
            end = time.monotonic() + PATIENCE_S
            while not (found := re.search(r"listening on (http://\S*)\n",
                                          log.read_text())):
                assert recorder.poll() is None, log.read_text()
                assert time.monotonic() < end, log.read_text()
                time.sleep(0.05)
            with urllib.request.urlopen(f"{found[1]}/metrics",
                                        timeout=PATIENCE_S) as answer:
                text = answer.read().decode()
        finally:
            recorder.terminate()
            recorder.wait()
    kinds = dict(re.findall(r"^# TYPE (\S+) (\S+)$", text, re.MULTILINE))
    return set(kinds) | {f"{name}_bucket" for name, kind in kinds.items()
                         if kind == "histogram"}


def expressions(value: Any) -> Iterator[str]:
    """Those of a dashboard, however deep."""
    if isinstance(value, dict):
        for key, inner in value.items():
            if key in ("expr", "query") and isinstance(inner, str):
                yield inner
            else:
                yield from expressions(inner)
    elif isinstance(value, list):
        for inner in value:
            yield from expressions(inner)


def named(text: str) -> set[str]:
    return set(re.findall(r"\b(?:qres|process)_\w+", text))


def main() -> None:
    known = measured()
    board = "\n".join(expressions(json.loads(
        (MONITORING / "dashboard.json").read_text())))
    alerts = (MONITORING / "alerts.yml").read_text()
    failed = False
    print("1..2")
    for number, (name, text) in enumerate((("dashboard", board), ("alerts", alerts)), 1):
        wrong = named(text) - known
        right = bool(named(text)) and not wrong
        failed |= not right
        print(f"{'ok' if right else 'not ok'} {number} - {name}", *sorted(wrong))
    sys.exit(failed)


main()

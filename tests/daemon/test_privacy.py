#!/usr/bin/env python3
"""test_privacy.py: a recorder keeps to its privacy budget, also when it is killed.

Usage: test_privacy.py BUILD. Prints TAP. The node is alone: its socket is of this
machine, on a port that was free a moment ago.
"""

from __future__ import annotations

import json
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))

from free_ports import free_ports

BUILD = Path(sys.argv[1]).resolve()
PATIENCE_S = 60  # on a machine that is busy


class Recorder:
    def __init__(self, folder: Path, *terms: str) -> None:
        self.folder = folder
        self.log = folder / "log"
        self.process = subprocess.Popen(
            [BUILD / "qresd", "--state", "state", "--stdin", "t", "--join",
             "fleet/node-01.join", "--listen", f"127.0.0.1:{free_ports(1)[0]}", *terms],
            text=True, cwd=folder, stdin=subprocess.PIPE, stderr=self.log.open("w"))
        assert self.process.stdin is not None
        with suppress(BrokenPipeError):  # one that refuses to start may be gone
            for i in range(1100):
                self.process.stdin.write(f"{20 + i * i % 37 / 10}\n")
            self.process.stdin.flush()

    def wait_for(self, what: Callable[[dict[str, Any]], bool]) -> dict[str, Any]:
        end = time.monotonic() + PATIENCE_S
        while True:
            done = subprocess.run(
                [BUILD / "qres", "node", "status", "--json", "--state", "state"],
                cwd=self.folder, capture_output=True, text=True, check=False)
            found = json.loads(done.stdout) if done.returncode == 0 else []
            privacy: dict[str, Any] = found[0]["node"]["privacy"] if found else {}
            if privacy and what(privacy):
                return privacy
            assert time.monotonic() < end, (done, self.log.read_text())
            time.sleep(0.1)

    def end(self, is_killed: bool = False) -> None:
        if is_killed:
            self.process.kill()
        else:
            self.process.terminate()
        self.process.wait(timeout=PATIENCE_S)


def release_outlives_a_kill(folder: Path) -> None:
    recorder = Recorder(folder, "--privacy", "8")
    first = recorder.wait_for(lambda privacy: privacy["speaks"])
    assert (first["releases"], first["releases_left"]) == (1, 3), first
    assert 3 < first["spent_epsilon"] < 4, first
    recorder.end(is_killed=True)
    budget = next(folder.glob("state/swarm/*/budget"))
    inode = budget.stat().st_ino
    recorder = Recorder(folder, "--privacy", "8")
    again = recorder.wait_for(lambda privacy: privacy["speaks"])
    assert again == first, again
    assert budget.stat().st_ino != inode, "published without writing the file again"
    recorder.end()


def spent_budget_is_silence(folder: Path) -> None:
    """What was told counts against less epsilon, too; a release ends with its days."""
    recorder = Recorder(folder, "--privacy", "3", "--privacy-days", "0.00001")
    privacy = recorder.wait_for(lambda privacy: not privacy["speaks"])
    assert (privacy["releases"], privacy["releases_left"]) == (1, 0), privacy
    end = time.monotonic() + PATIENCE_S
    while "budget is spent" not in recorder.log.read_text():  # it looks now and then
        assert time.monotonic() < end, recorder.log.read_text()
        time.sleep(0.1)
    recorder.end()


def budget_that_is_left_out_is_told(folder: Path) -> None:
    recorder = Recorder(folder)
    end = time.monotonic() + PATIENCE_S
    while "`privacy` is now off" not in recorder.log.read_text():
        assert time.monotonic() < end, recorder.log.read_text()
        time.sleep(0.1)
    recorder.end()


def terms_without_effect_are_refused(folder: Path) -> None:
    """Who gives them believes that the node is private."""
    join = ("--join", "fleet/node-01.join")
    for words, wanted in (((*join, "--privacy-days", "30"), "require --privacy"),
                          (("--privacy", "8"), "require a swarm"),
                          ((*join, "--privacy-delta", "1"), "invalid privacy-delta value")):
        done = subprocess.run(
            [BUILD / "qresd", "--state", "state", "--stdin", "t", *words], text=True,
            cwd=folder, capture_output=True, stdin=subprocess.DEVNULL, check=False)
        assert done.returncode == 2 and wanted in done.stderr, (words, done)


def damaged_budget_is_no_new_one(folder: Path) -> None:
    budget = next(folder.glob("state/swarm/*/budget"))
    budget.write_bytes(budget.read_bytes()[:-1])
    recorder = Recorder(folder, "--privacy", "8")
    assert recorder.process.wait(timeout=PATIENCE_S) == 3
    assert "is corrupt" in recorder.log.read_text()


def main() -> int:
    cases = (release_outlives_a_kill, spent_budget_is_silence,
             budget_that_is_left_out_is_told, terms_without_effect_are_refused,
             damaged_budget_is_no_new_one)
    print(f"1..{len(cases)}")
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        subprocess.run([BUILD / "qres", "swarm", "init", "fleet", "--nodes", "5", "-q"],
                       cwd=folder, check=True)
        for number, case in enumerate(cases, 1):
            case(folder)  # the next one needs what it leaves
            print(f"ok {number} - {case.__name__}", flush=True)
    return 0


if __name__ == "__main__":
    sys.exit(main())

"""replayed.py: logs of events that daemons left, done again by qres-sim.

Tests: test_member.py has the swarm.
"""

from __future__ import annotations

import json
import os
import subprocess
from pathlib import Path
from typing import Any, NamedTuple


class Seen(NamedTuple):
    """What `qres node status` said."""

    serial: int
    round: int
    model: str


def replay(program: Path, log: Path, **environment: str
           ) -> subprocess.CompletedProcess[str]:
    return subprocess.run([program, "replay", log, "--trust", "--json", "-"],
                          capture_output=True, text=True, check=False, timeout=300,
                          env={**os.environ, **environment})


def read(done: subprocess.CompletedProcess[str], code: int) -> dict[str, Any]:
    assert done.returncode == code, done
    return json.loads(done.stdout)  # type: ignore[no-any-return]


def check_models(build: Path, folder: Path, seen: set[Seen]) -> None:
    """Every model that a node showed while it lived comes again, also those of before
    it was killed."""
    again = set()
    for log in folder.glob("node*.events*"):
        for start in read(replay(build / "qres-sim", log), 0)["nodes"]:
            again |= {Seen(start["serial"], state["round"], state["model"])
                      for state in start["states"]}
    assert len(seen) > 20 and seen <= again, seen - again


def check_logs(build: Path, folder: Path) -> int:
    """Nodes do the same again. Returns how many logs there are."""
    logs = sorted(folder.glob("node*.events*"))
    for log in logs:
        found = read(replay(build / "qres-sim", log), 0)
        assert found["events"] > 0 and found["others"] == 0, log
    return len(logs)


def check_fault(build: Path, log: Path) -> None:
    """A core that merges wrongly in one round is found in this round."""
    states = read(replay(build / "qres-sim", log), 0)["nodes"][0]["states"]
    wrong = states[len(states) // 2]
    found = read(replay(build / "qres-sim_faulty", log,
                        FAULTY_ROUND=str(wrong["round"])), 1)
    first = next(state for start in found["nodes"] for state in start["states"]
                 if state["differs"])
    assert first["event"] == found["first"], found
    assert first["round"] == wrong["round"] and "model" in first["differs"], first
    assert first["model"] != wrong["model"], first


def check_damage(build: Path, log: Path) -> None:
    """What is cut or damaged is told, and the rest is replayed."""
    whole = log.read_bytes()
    events = read(replay(build / "qres-sim", log), 0)["events"]
    middle = len(whole) // 2
    other = log.with_name("half")
    other.write_bytes(whole[:middle])
    if replay(build / "qres-sim", other).returncode == 0:
        middle += 1  # nobody can see a cut between two records, of 6 bytes or more
    for name, content in (("cut", whole[:middle]), ("damaged", whole[:middle]
                          + bytes([whole[middle] ^ 1]) + whole[middle + 1:])):
        other = log.with_name(name)
        other.write_bytes(content)
        done = replay(build / "qres-sim", other)
        found = read(done, 4)
        assert 0 < found["events"] < events and found["others"] == 0, found
        assert found["left_out_bytes"] > 0, done
        assert "bytes at offset" in done.stderr, done
    empty = log.with_name("empty")
    empty.touch()
    assert replay(build / "qres-sim", empty).returncode == 4

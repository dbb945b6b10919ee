"""command_faults.py: fails or kills a qres command at each of its I/O calls in turn.

for run in sweep(prepared, "query", "--state", "state", ...):
    rows = read(run.root / "state")
    assert rows == after if run.status == 0 else rows in (before, after), run
"""

import errno
import shutil
from dataclasses import dataclass
from pathlib import Path

from harness import FaultyDisk, named_library, run_program, tap

KINDS = ("failure", "kill", "power cut")


@dataclass(frozen=True)
class Outcome:
    root: Path  # what the command left of the prepared directory
    fault: str
    status: int  # -9 after a kill
    output: str
    errors: str


def sweep(prepared, *words, stride=1, program="qres"):
    """Yields the outcome without a fault, and then that of each fault.

    Each run has its own copy of `prepared` as its working directory. The calls
    are writes, truncations, syncs, renames, links and removals. Each of KINDS
    hits every stride-th call, so a stride of 3 gives each call one fault. The
    power is also cut after every run that reports success.
    """
    with tap.temporary_directory() as scratch:
        root = scratch / "disk"

        def run(kind, number, name):
            shutil.rmtree(root, ignore_errors=True)
            shutil.copytree(prepared, root, ignore=shutil.ignore_patterns("run"))
            disk = FaultyDisk(named_library("disk_faults"), root)
            is_odd = number // stride % 2 == 1
            if kind == "failure":
                disk.plan(fail=number, error=errno.ENOSPC if is_odd else errno.EIO)
            else:
                disk.plan(crash=number)
            variables = disk.env() | {"DISK_REMOVALS": "1"}
            done = run_program(program, *words, cwd=root, env=variables)
            calls = disk.calls()
            if kind == "power cut" or done.returncode == 0:
                disk.cut_power(keep_names=is_odd)
            return calls, Outcome(root, name, done.returncode, done.stdout, done.stderr)

        calls, outcome = run("none", 0, "no fault")
        assert calls, outcome
        yield outcome
        for offset, kind in enumerate(KINDS):
            for number in range(1 + offset % stride, len(calls) + 1, stride):
                name = f"{kind} at call {number} ({calls[number - 1]})"
                outcome = run(kind, number, name)[1]
                assert outcome.status >= 0 or outcome.status == -9, outcome
                yield outcome

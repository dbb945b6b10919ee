"""trial_runs.py: a fixture that runs scripts under `qres swarm run`."""

from __future__ import annotations

import os
import subprocess
import sys
import textwrap
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

import swarm_package
from harness import BUILD, HANG_LIMIT_S, tap, wait_until

PACKAGE = swarm_package.prepare_import()
PRELUDE = """
import os, subprocess, sys, time
import numpy as np
import qres

member = int(os.environ.get("QRES_MEMBER", 0))

def await_file(name):
    while not os.path.exists(name):
        time.sleep(0.05)
"""


class Trial:
    """A working directory with the swarm `trial`."""

    def __init__(self, directory: Path) -> None:
        self.directory = directory
        self.process: subprocess.Popen[bytes] | None = None
        self.environment = {
            "PATH": f"{BUILD}:{os.environ['PATH']}", "PYTHONPATH": str(PACKAGE),
            "FLWR_TELEMETRY_ENABLED": "0", "FLWR_HOME": str(directory),
            **{name: value for name, value in os.environ.items()
               if "SAN_" in name
               or name in ("PYTHONPYCACHEPREFIX", "GCOV_ERROR_FILE")}}

    def call(self, *words: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(words, cwd=self.directory, env=self.environment,
                              capture_output=True, text=True, timeout=HANG_LIMIT_S)

    def create(self, members: int, *options: str) -> None:
        import numpy as np

        if not (self.directory / "initial.npz").exists():
            np.savez(self.directory / "initial.npz", w=np.zeros(4))
        done = self.call("qres", "swarm", "create", "trial", "--members", str(members),
                         "--model", "initial.npz", *options)
        assert done.returncode == 0, done.stderr
        (self.directory / "initial.npz").unlink()  # scripts must find the swarm's copy

    def script(self, text: str) -> list[str]:
        (self.directory / "train.py").write_text(PRELUDE + textwrap.dedent(text))
        return [sys.executable, "train.py"]

    def start(self, command: list[str], *options: str, stdout: int = 0) -> None:
        with (open(self.directory / "out", "w") as out,
              open(self.directory / "err", "w") as err):
            self.process = subprocess.Popen(
                ["qres", "swarm", "run", "trial", *options, "--", *command],
                cwd=self.directory, env=self.environment, stdout=stdout or out,
                stderr=err, start_new_session=True)

    def finish(self, status: int = 0) -> None:
        assert self.process.wait(HANG_LIMIT_S) == status, self.process.returncode
        assert not self.processes(), self.processes()

    def run(self, command: list[str], *options: str, status: int = 0) -> None:
        self.start(command, *options)
        self.finish(status)

    @property
    def lines(self) -> list[str]:
        return sorted((self.directory / "out").read_text().splitlines())

    @property
    def errors(self) -> str:
        return (self.directory / "err").read_text()

    def await_message(self, text: str) -> None:
        wait_until(lambda: text in self.errors or self.process.poll() is not None, text)
        assert text in self.errors, text

    def processes(self) -> dict[int, str]:
        """Returns the names of the processes that work in this directory."""
        found = {}
        for entry in Path("/proc").glob("[0-9]*"):
            with suppress(OSError):
                if (entry / "cwd").samefile(self.directory):
                    found[int(entry.name)] = (entry / "comm").read_text().strip()
        return found


@contextmanager
def temporary_trial() -> Iterator[Trial]:
    with tap.temporary_directory() as directory:
        trial = Trial(directory)
        try:
            yield trial
        except Exception:
            if trial.process:
                print(trial.lines[:20], trial.errors, file=sys.stderr)
            raise
        finally:
            if trial.process:
                trial.process.terminate()
                trial.process.wait()

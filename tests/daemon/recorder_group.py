"""recorder_group.py: numbered recorders in one directory, as members of a swarm."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path
from typing import Any, Self

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))

from preload_library import INSTANT_SYNC, NORMAL_PRIORITY, compile_library
from recorder_fixture import (
    HANG_LIMIT_S,
    Process,
    Recorder,
    preload_variables,
    read_statuses,
)


class RecorderGroup:
    """Leaving the `with` block stops all members, which must exit successfully."""

    def __init__(self, build: Path, directory: Path) -> None:
        self.build = build
        self.directory = directory
        self.environment = dict(os.environ)
        self.preloads = [compile_library(NORMAL_PRIORITY)]  # for the members only
        self.recorders: dict[int, Recorder] = {}
        self.members: dict[int, Process] = {}  # until they are stopped or killed

    def __enter__(self) -> Self:
        return self

    def __exit__(self, kind: object, *rest: object) -> None:
        try:
            if kind is None:
                self.stop_all()
        finally:
            for recorder in self.recorders.values():
                recorder.__exit__()

    def skip_syncs(self) -> None:
        """Keeps the pace of the members independent of the load on the disk."""
        self.preloads.append(compile_library(INSTANT_SYNC))

    def launch(
        self, number: int, state: str, *arguments: str, **options: Any
    ) -> Process:
        """Starts a member without waiting. `options` are those of Recorder.start."""
        recorder = Recorder(self.build, self.directory)
        recorder = self.recorders.setdefault(number, recorder)
        recorder.state = self.directory / state
        recorder.environment = self.environment | preload_variables(*self.preloads)
        self.members[number] = recorder.start(*arguments, **options)
        return self.members[number]

    def stop(self, number: int) -> None:
        self.members.pop(number).stop()

    def stop_all(self) -> None:
        for member in self.members.values():
            member.terminate()
        while self.members:
            member = self.members.popitem()[1]
            assert member.finish() == 0, member.log

    def kill(self, number: int) -> None:
        del self.members[number]
        self.recorders[number].kill()

    def log(self, number: int) -> str:
        """The log of a member since its last start."""
        return self.recorders[number].log

    def full_log(self, number: int) -> str:
        return "".join(process.log for process in self.recorders[number].started)

    def nodes(self, *states: str) -> dict[int, dict[str, Any]]:
        """The status of each swarm node with these state directories, by serial."""
        return {
            status["node"]["serial"]: status["node"]
            for state in states
            for status in read_statuses(self.directory / state)
            if "node" in status
        }

    def run(
        self, program: str | Path, *words: str, check: bool = False
    ) -> subprocess.CompletedProcess[str]:
        done = subprocess.run(
            [self.build / program, *words],
            cwd=self.directory,
            env=self.environment,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            encoding="utf-8",
            timeout=HANG_LIMIT_S,
        )
        assert done.returncode == 0 or not check, done
        return done

    def qres(self, *words: str) -> str:
        return self.run("qres", *words, check=True).stdout

"""preload_library.py: compiles libraries for LD_PRELOAD, each once per test."""

from __future__ import annotations

import subprocess
import tempfile
import threading
from functools import cache
from pathlib import Path

# QRES_CLOCK multiplies the duration of every sync by its speed. A member omits its
# update while the previous one is being synced, so another test's writes could silence
# a swarm with short rounds. Killing a process loses no unsynced data.
INSTANT_SYNC = """
int fsync(int fd) { return 0 * fd; }
int fdatasync(int fd) { return 0 * fd; }
int syncfs(int fd) { return 0 * fd; }
"""

# Maintenance lowers its own priority, and would starve on a loaded machine.
NORMAL_PRIORITY = """
int setpriority(int kind, unsigned who, int value) {
    return 0 * kind * (int)who * value;
}
"""

_lock = threading.Lock()
_directories: list[tempfile.TemporaryDirectory[str]] = []  # deleted at exit


@cache
def _compile(source: str) -> str:
    _directories.append(tempfile.TemporaryDirectory())
    library = f"{_directories[-1].name}/preload.so"
    command = ["cc", "-O1", "-D_GNU_SOURCE", "-shared", "-fPIC", "-xc", "-"]
    subprocess.run([*command, "-o", library], input=source.encode(), check=True)
    return library


def compile_library(source: str) -> str:
    """Returns the path of the library with this C source."""
    with _lock:
        return _compile(source)


def named_library(name: str) -> str:
    """Returns the path of the library with the source preload/NAME.c."""
    path = Path(__file__).parent / "preload" / f"{name}.c"
    return compile_library(path.read_text())

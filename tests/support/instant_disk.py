"""instant_disk.py: makes the syncs of a program return at once.

QRES_CLOCK multiplies the duration of every sync by its speed. A member omits its
update while the previous one is being synced, so another test's writes could silence
a swarm with short rounds. Killing a process loses no unsynced data.
"""

from __future__ import annotations

import os
import subprocess
from pathlib import Path

SOURCE = "".join(f"int {name}(int fd) {{ return 0 * fd; }}\n"
                 for name in ("fsync", "fdatasync"))


def instant_disk(directory: Path) -> dict[str, str]:
    """Builds the library in `directory`. Returns the variables that preload it."""
    library = directory / "instant_disk.so"
    subprocess.run(["cc", "-shared", "-fPIC", "-x", "c", "-", "-o", library],
                   input=SOURCE, text=True, check=True)
    return {"LD_PRELOAD": str(library),
            "ASAN_OPTIONS": os.environ.get("ASAN_OPTIONS", "")
            + ":verify_asan_link_order=0"}

"""swarm_package.py: the tree's qres.Swarm, without building the Python extension."""

from __future__ import annotations

import shutil
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]


def find_python() -> str:
    """Returns an interpreter that has NumPy, or skips the test."""
    for python in sys.executable, "/usr/bin/python3":
        if shutil.which(python) and subprocess.run(
                [python, "-c", "import numpy"], capture_output=True).returncode == 0:
            return python
    print("no Python with NumPy found; install python3-numpy")
    sys.exit(77)


def install(directory: Path, addition: str = "") -> None:
    """Creates the package `qres` in `directory`; `addition` runs on import."""
    package = directory / "qres"
    package.mkdir(parents=True)
    for module in "swarm_client", "projection", "weights", "errors":
        shutil.copy(ROOT / "bindings" / "python" / "qres" / f"{module}.py", package)
    (package / "__init__.py").write_text(
        "from .errors import *\n"
        "from .weights import load_weights, save_weights\n"
        f"from .swarm_client import Swarm, SwarmModel, SwarmPolicy\n{addition}")

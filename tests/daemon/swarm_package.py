"""swarm_package.py: the tree's qres.Swarm, without building the Python extension."""

from __future__ import annotations

import atexit
import importlib.util
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]


def find_python(module: str = "numpy") -> str:
    """Returns an interpreter that has the module, or skips the test."""
    for python in sys.executable, "/usr/bin/python3":
        if shutil.which(python) and subprocess.run(
                [python, "-c", f"import {module}"],
                capture_output=True).returncode == 0:
            return python
    print(f"no Python with {module} found; install python3-{module}")
    sys.exit(77)


def install(directory: Path, addition: str = "") -> None:
    """Creates the package `qres` in `directory`; `addition` runs on import."""
    package = directory / "qres"
    shutil.copytree(ROOT / "bindings" / "python" / "qres", package)
    (package / "__init__.py").write_text(
        "from .block_sums import ClassSums, class_sums\n"
        "from .errors import *\n"
        "from .flower_training import train_flower\n"
        "from .weights import load_weights, save_weights\n"
        f"from .swarm_client import Swarm, SwarmModel, SwarmPolicy\n{addition}")


def prepare_import(required: str = "numpy") -> Path:
    """Makes `qres` importable, and returns a directory that is removed on exit.

    Restarts the test with another interpreter if this one lacks `required`.
    """
    if importlib.util.find_spec(required) is None:
        python = find_python(required)
        os.execv(python, [python, "-B", *sys.argv])
    directory = Path(tempfile.mkdtemp())
    atexit.register(shutil.rmtree, directory)
    install(directory)
    sys.path.insert(0, str(directory))
    return directory


def raises(kind: type[Exception], message: str, call, *arguments, **keywords) -> None:
    import qres

    try:
        call(*arguments, **keywords)
    except kind as error:
        assert isinstance(error, qres.QresError) and message in str(error), error
    else:
        raise AssertionError(f"no {kind.__name__}: {message}")

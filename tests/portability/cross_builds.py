"""cross_builds.py: runs the CMake build with a cross compiler."""

import shutil
import subprocess
import sys
import tempfile
import traceback
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]


def run(*words, **options):
    """Returns the output of a command, which must succeed."""
    done = subprocess.run(list(map(str, words)), text=True, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, check=False, **options)
    assert done.returncode == 0, done.stdout[-20000:]
    return done.stdout


def build_tree(build, source=ROOT, **variables):
    """Builds the default targets. Searches are confined to BUILD/root."""
    variables = {"BUILD_TESTING": "OFF", "CMAKE_C_FLAGS": "-O0 -g0",
                 "QRES_JOIN_SOURCES": "ON", "CMAKE_FIND_ROOT_PATH": build / "root",
                 "CMAKE_FIND_ROOT_PATH_MODE_LIBRARY": "ONLY",
                 "CMAKE_FIND_ROOT_PATH_MODE_INCLUDE": "ONLY", **variables}
    run("cmake", "-S", source, "-B", build, "-G", "Ninja",
        *(f"-D{name}={value}" for name, value in variables.items()))
    run("cmake", "--build", build, "--", "--quiet", "-k", 0)


def run_cases(cases, tools):
    """Runs the cases named on the command line, or all, in empty directories."""
    for tool in ("cmake", "ninja", *tools):
        if shutil.which(tool) is None:
            print(f"{tool} not found")
            return 77
    failed = False
    for number, name in enumerate(sys.argv[1:] or cases, 1):
        with tempfile.TemporaryDirectory() as work:
            try:
                cases[name](Path(work))
                print(f"ok {number} - {name}", flush=True)
            except AssertionError:
                traceback.print_exc()
                print(f"not ok {number} - {name}", flush=True)
                failed = True
    return int(failed)

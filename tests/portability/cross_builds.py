"""cross_builds.py: runs the CMake build and setup.py with a cross compiler."""

import os
import re
import shutil
import subprocess
import sys
import sysconfig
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


def build_tree(build, **variables):
    """Builds the default targets. Searches are confined to BUILD/root."""
    variables = {"BUILD_TESTING": "OFF", "CMAKE_C_FLAGS": "-O0 -g0",
                 "CMAKE_FIND_ROOT_PATH": build / "root",
                 "CMAKE_FIND_ROOT_PATH_MODE_LIBRARY": "ONLY",
                 "CMAKE_FIND_ROOT_PATH_MODE_INCLUDE": "ONLY", **variables}
    run("cmake", "-S", ROOT, "-B", build, "-G", "Ninja",
        *(f"-D{name}={value}" for name, value in variables.items()))
    run("cmake", "--build", build, "--", "--quiet", "-k", 0)


def copy_python_headers(target):
    """This interpreter's headers, with the word size of any compiler."""
    headers = Path(sysconfig.get_path("include"))
    shutil.copytree(headers, target)
    # Debian's pyconfig.h only selects the file of an architecture.
    specific = Path(headers.parent, sysconfig.get_config_var("MULTIARCH") or "",
                    headers.name)
    text = ((specific if specific.is_dir() else headers) / "pyconfig.h").read_text()
    (target / "pyconfig.h").write_text(re.sub(
        r"(#define SIZEOF_(LONG|SIZE_T|VOID_P|UINTPTR_T)) \d+", r"\1 __SIZEOF_LONG__",
        text))


def build_extension(work, compiler, link_flags):
    """Builds qres._native in a copy of the tree and returns its path."""
    shutil.copytree(ROOT, work / "tree", ignore=shutil.ignore_patterns(
        ".*", "build", "build-*", "node_modules", "tests", "web"))
    copy_python_headers(work / "headers")
    log = run(sys.executable, "setup.py", "build_ext", "--build-lib", work / "lib",
              cwd=work / "tree/bindings/python",
              env=dict(os.environ, CC=str(compiler), CFLAGS=f"-I{work}/headers",
                       LDSHARED=f"{compiler} {link_flags}"))
    assert " -std=c11 " in log and "-Werror" not in log, log
    extension, = work.glob("lib/qres/_native*.so")
    return extension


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

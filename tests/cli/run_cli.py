#!/usr/bin/env python3
"""run_cli.py: runs the command-line tests beside it; each file is a case.

Usage: run_cli.py BUILD [--update] [[--except] NAME...]. A test is a sentence, a shell
script, and what must come of it to the byte: exit code, standard output and
standard error. It runs in an empty folder with `qres` on PATH, SAMPLES naming
samples/, and `make_samples` to make input. What better coding may change is
blurred: lines of the part `blur` are patterns whose matches become ~.
--update writes what came, for a person to read. CLI_IGNORED_LINES, which
tests/windows sets, maps cases to patterns of lines that are not compared.
"""

import difflib
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
from functools import partial

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parent.parent
sys.path.insert(0, str(ROOT / "tests/support"))
import tap

HANG_LIMIT_S = 1200  # per case, with sanitizers on a busy machine
IGNORED_LINES = json.loads(os.environ.get("CLI_IGNORED_LINES", "{}"))


def read_test(path):
    """The parts of a test file by name; "" is the sentence."""
    parts, name = {"": []}, ""
    for line in path.read_text().splitlines(keepends=True):
        if line.startswith("--- "):
            name = line[4:].strip()
            parts[name] = []
        else:
            parts[name].append(line)
    return {key: "".join(lines) for key, lines in parts.items()}


def run_script(script, build):
    with tap.temporary_directory() as folder:
        # The interpreter itself: a launcher before it may take longer.
        python = os.path.dirname(sys.executable)
        path = f"{build}:{HERE}:{python}:{os.environ['PATH']}"
        environment = dict(os.environ, PATH=path, LC_ALL="C",
                           SAMPLES=str(ROOT / "samples"))
        shell = subprocess.Popen(
            ["sh", "-c", script], cwd=folder, env=environment,
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
            stderr=subprocess.PIPE, start_new_session=True)
        try:
            out, err = shell.communicate(timeout=HANG_LIMIT_S)
        except subprocess.TimeoutExpired:  # with all that it has started
            os.killpg(shell.pid, signal.SIGKILL)
            out, err = shell.communicate()
    return {"exit": f"{shell.returncode}\n",
            "stdout": out.decode("utf-8", "backslashreplace"),
            "stderr": err.decode("utf-8", "backslashreplace")}


def blur(came, patterns):
    for pattern in patterns.splitlines():
        for part in ("stdout", "stderr"):
            came[part] = re.sub(pattern, "~", came[part])
    return came


def difference(wanted, came, ignored):
    def lines(text):
        return [line for line in text.splitlines(keepends=True)
                if not (ignored and re.search(ignored, line))]

    for part in ("exit", "stdout", "stderr"):
        yield from difflib.unified_diff(
            lines(wanted.get(part, "")), lines(came[part]),
            f"expected {part}", f"actual {part}")


def write_test(path, test, came):
    text = f"{test['']}--- script\n{test['script']}"
    if "blur" in test:
        text += f"--- blur\n{test['blur']}"
    for part in ("exit", "stdout", "stderr"):
        if came[part] or part == "exit":
            text += f"--- {part}\n{came[part]}"
            text += "" if text.endswith("\n") else "\n"
    path.write_text(text)


def run_test(path, build):
    test = read_test(path)
    came = blur(run_script(test["script"], build), test.get("blur", ""))
    if "--update" in sys.argv:
        write_test(path, test, came)
    elif text := "".join(difference(test, came, IGNORED_LINES.get(path.stem))):
        raise AssertionError("\n" + text)


def main():
    build = pathlib.Path(sys.argv[1]).resolve()
    if shutil.which("qres", path=str(build)) is None:
        raise SystemExit(f"no qres in {build}")
    cases = {path.stem: partial(run_test, path, build)
             for path in sorted(HERE.glob("*.test"))}
    names = [name for name in sys.argv[2:] if name != "--update"]
    if "--except" in names:
        names = [name for name in cases if name not in names]
    return tap.run(cases.items(), names, parallel=2)


sys.exit(main())

#!/usr/bin/env python3
"""run_previous.py: runs the tests of the previous release against a build.

Prints a TAP row for each command test, Python script and page of the manual.
README.md describes which differences fail.
"""

import argparse
import ast
import os
import pickle
import re
import shutil
import subprocess
import sys
import time
from contextlib import closing
from functools import partial
from pathlib import Path
from types import ModuleType

import accepted
import python_rules
from compare import MESSAGE, differences
from release_tree import RELEASE, ROOT, extract, skip
from wording import Wording, literals, phrases_of

HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(ROOT / "tests/support"))
import tap  # noqa: E402

RUN_INSTALLED = ROOT / "bindings/python/tests/run_installed.sh"
# The release's fixture requires the programs under test to list all their files here.
STATE_TABLE = "host/replica/backup/state_table.c"
LAG_LIMIT_S = 120  # for a recorder in the background to store a row
HANG_LIMIT_S = 1800
# The manual shows no exit codes. These examples fail in the release without showing
# a message.
EXIT_CODES = {"qres cat truncated.qres > recovered.csv": 4,
              "qres privacy plan --nodes 16 --coefficients 512 --masked --epsilon 4": 1}


def load_runner(path):
    """Imports a script without its last statement, which calls main()."""
    code, module = ast.parse(path.read_text()), ModuleType(path.stem)
    code.body.pop()
    module.__file__ = str(path)
    exec(compile(code, path, "exec"), vars(module))
    return module


def list_failures(command):
    """Runs a script that prints TAP, and returns a line for each failed case."""
    done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True,
                          errors="backslashreplace", timeout=HANG_LIMIT_S)
    cases = python_rules.read_results(done)
    failures = [f"{name} {line}" for name, lines in cases.items() for line in lines]
    if failures:
        tap.comment(done.stdout + done.stderr)
    return failures


class Release:
    """The extracted tests. Each case is a function that yields its differences."""

    def __init__(self, tree, build, venv, listed):
        self.tree, self.build, self.venv, self.listed = tree, build, venv, listed
        source = Path(re.search("(?m)^CMAKE_HOME_DIRECTORY:INTERNAL=(.*)",
                                (build / "CMakeCache.txt").read_text())[1])
        self.wording = Wording(phrases_of(literals(tree)), phrases_of(literals(source)))
        for name in "include", "bindings/python/qres":  # for the old programs to use
            shutil.rmtree(tree / name)
            (tree / name).symlink_to(source / name)

    def upgrade(self, case, script):
        """Returns the script with its listed edits, and the edits that matched."""
        matched = []
        for line in self.listed.get(case, []):
            if edit := accepted.EDIT.fullmatch(line):
                script, count = re.subn(edit[1], edit[2], script)
                matched += [line] if count else []
        return script, matched

    def cli(self):
        runner = load_runner(self.tree / "tests/cli/run_cli.py")
        return {path.stem: partial(self.run_command_test, runner, path)
                for path in sorted(runner.HERE.glob("*.test"))}

    def run_command_test(self, runner, path):
        test = runner.read_test(path)
        script, edits = self.upgrade(f"cli/{path.stem}", test["script"])
        yield from edits
        result = runner.blur(runner.run_script(script, self.build),
                             test.get("blur", ""))
        for part, text in result.items():
            for line in differences(test.get(part, "").split("\n"), text.split("\n"),
                                    script, self.wording):
                yield f"{part} {line}"

    def manual(self):
        runner = load_runner(self.tree / "tests/docs/test_documents.py")
        pages = {page: partial(self.run_page, runner, page) for page in runner.DOCUMENTS
                 if runner.FENCE.search((self.tree / page).read_text())}
        return {**pages, "python_blocks": self.run_python_blocks,
                "training_scripts": self.run_training_scripts}

    def run_python_blocks(self):
        self.require_wheel()
        return list_failures([RUN_INSTALLED, self.venv,
                              ROOT / "tests/docs/python_blocks.py", self.tree])

    def run_training_scripts(self):
        return list_failures([sys.executable, "-B",
                              self.tree / "tests/daemon/test_training_guide.py",
                              self.build])

    def run_page(self, runner, page):
        text = (self.tree / page).read_text()
        with (tap.temporary_directory() as directory,
              closing(runner.Runner(directory, self.build)) as shell):
            if "initial.npz" in text:
                shutil.copy(self.tree / "tests/fuzz/corpus/npz/seed-stored",
                            directory / "initial.npz")
            for fence in runner.FENCE.finditer(text):
                kind, block = fence.groups()
                number = text.count("\n", 0, fence.start(2)) + 1
                if kind == "c" and (problem := runner.check_c(shell, block)[0]):
                    tap.comment(problem)
                    yield f"line {number}: {problem.split(':')[0]} failed"
                elif kind.startswith("console"):
                    for command, shown in runner.split_commands(block):
                        for line in self.run_example(shell, command, shown):
                            yield f"line {number}: {line}"
                        number += command.count("\n") + 1 + len(shown)

    def run_example(self, shell, command, shown):
        if "2>&1 &" in command.replace("&&", ""):
            return differences(shown, shell.output(command), command, self.wording)
        may_lag = shell.background and command.startswith("qres query ")
        deadline = time.monotonic() + LAG_LIMIT_S
        while True:
            done = shell.run("sh", "-c", command)
            lines = done.stdout.decode("utf-8", "backslashreplace").splitlines()
            found = differences(shown, lines, command, self.wording)
            if (done.returncode != EXIT_CODES.get(command, 0)
                    and not any(map(MESSAGE.match, shown))):
                found.append(f"exit code {done.returncode}")
            if not (found and may_lag) or time.monotonic() > deadline:
                return found
            time.sleep(0.2)

    def require_wheel(self):
        if not (self.venv / "installed").exists():
            raise tap.Skip(f"no wheel is installed in {self.venv}; run python.wheel")

    def python(self):
        self.require_wheel()
        tests = self.tree / "bindings/python/tests"
        support = self.tree / "tests/support"
        cases = {}
        for path in sorted((*tests.glob("*.py"), *support.glob("*.py"))):
            name = path.stem.removeprefix("test_")
            script, edits = self.upgrade(f"python/{name}", path.read_text())
            path.write_text(python_rules.rewrite(script))
            if path.parent == tests and name != path.stem:
                cases[name] = partial(self.run_python_test, path, edits)
        (self.tree / "wording").write_bytes(pickle.dumps(self.wording))
        return cases

    def run_script(self, path, **variables):
        arguments = [self.tree, self.build / "qres"]
        return subprocess.run(
            [RUN_INSTALLED, self.venv, path,
             *(["100"] if path.stem == "test_frames" else arguments)],
            env=dict(os.environ, PREVIOUS_WORDING=self.tree / "wording", **variables),
            stdin=subprocess.DEVNULL, capture_output=True, errors="backslashreplace",
            timeout=HANG_LIMIT_S)

    def run_python_test(self, path, edits):
        done = self.run_script(path)
        cases = python_rules.read_results(done)
        # A case may expect a reworded Notice, but must not count an additional one.
        if any(cases.values()) and python_rules.NEW_NOTICE in done.stdout:
            again = python_rules.read_results(
                self.run_script(path, PREVIOUS_HIDE_NEW_NOTICES="1"))
            cases = {name: min(lines, again.get(name, lines), key=len)
                     for name, lines in cases.items()}
        if any(cases.values()):
            tap.comment(done.stderr)
        return edits + [f"{name} {line}"
                        for name, lines in cases.items() for line in lines]


def check_case(name, case, listed):
    if advice := accepted.advice(name, case(), listed):
        print(f"\n{advice}\n", end="")  # in full, and ready to be copied
        raise AssertionError(f"{name} differs from the release and the list; see above")


def parse_options():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path, help="a CMake build directory")
    parser.add_argument("part", nargs="?", choices=["cli", "python", "manual"])
    parser.add_argument("cases", nargs="*", default=[],
                        help="such as cat_rows, merging or README.md")
    parser.add_argument("--release", default=RELEASE, help="default: %(default)s")
    parser.add_argument("--venv", type=Path, help="default: BUILD/system-python")
    parser.add_argument("--accepted", type=Path,
                        help="default: accepted.txt, or none for another release")
    options = parser.parse_intermixed_args()
    if not all((options.build / name).exists() for name in ("qres", "CMakeCache.txt")):
        parser.error(f"{options.build} is not a build directory that contains qres")
    if options.release == RELEASE:
        options.accepted = options.accepted or HERE / "accepted.txt"
    return options


def main():
    options = parse_options()
    try:
        listed = accepted.read(options.accepted.read_text() if options.accepted else "")
    except (OSError, ValueError) as error:
        sys.exit(f"{options.accepted}: {error}")
    build = options.build.resolve()
    os.environ["QRES_LOCK_WAIT"] = "0"  # its tests hold a lock until a writer fails
    with tap.temporary_directory() as tree:
        extract(options.release, tree)
        if (tree / STATE_TABLE).exists():
            shutil.copy(ROOT / STATE_TABLE, tree / STATE_TABLE)
        venv = (options.venv or build / "system-python").resolve()
        release = Release(tree, build, venv, listed)
        parts = [options.part] if options.part else ["cli", "python", "manual"]
        try:
            cases = {f"{part}/{name}": case for part in parts
                     for name, case in getattr(release, part)().items()}
        except tap.Skip as reason:
            skip(reason)
        for name in listed:
            if name.split("/")[0] in parts:
                cases.setdefault(name, list)  # the entry of an unknown case is stale
        return tap.run([(name, partial(check_case, name, case, listed.get(name, [])))
                        for name, case in cases.items()],
                       [f"{options.part}/{name}" for name in options.cases], parallel=2)


if __name__ == "__main__":
    sys.exit(main())

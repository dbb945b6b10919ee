#!/usr/bin/env python3
"""test_cli.py: runs the cases of tests/cli with qres.exe under Wine.

Usage: test_cli.py WINDOWS_BUILD [--long | NAME...]. cli_exclusions.txt lists the cases
that do not apply. Without --long, only every fourth of the others runs.
"""

import fnmatch
import json
import subprocess
import sys
from pathlib import Path

import wine

HERE = Path(__file__).resolve().parent
CLI = HERE.parent / "cli"


def read_exclusions() -> tuple[list[str], dict[str, str]]:
    """Returns the cases that run, and the patterns of their ignored lines."""
    names = {path.stem for path in CLI.glob("*.test")}
    ignored = {}
    for line in (HERE / "cli_exclusions.txt").read_text().splitlines():
        if line and not line.startswith("#"):
            pattern, reason = line.split(maxsplit=1)
            matches = fnmatch.filter(names, pattern)
            assert matches, f"no case matches the exclusion {pattern}"
            if reason.startswith("/"):
                ignored[pattern] = reason[1 : reason.rindex("/ ")]
            else:
                names.difference_update(matches)
    return sorted(names), ignored


def main() -> int:
    build, *names = sys.argv[1:]
    cases, ignored = read_exclusions()
    if names in ([], ["--long"]):
        names = cases if names else cases[::4]
    with wine.session() as environment:
        qres = wine.install_command(Path(build, "qres.exe"), environment)
        return subprocess.call(
            [sys.executable, CLI / "run_cli.py", qres.parent, *names],
            env={**environment, "CLI_IGNORED_LINES": json.dumps(ignored)},
        )


sys.exit(main())

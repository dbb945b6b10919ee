#!/usr/bin/env python3
"""test_cli.py: runs the cases of tests/cli with qres.exe under Wine.

Usage: test_cli.py WINDOWS_BUILD [--long | NAME...]. cli_exclusions.txt lists the cases
that do not apply. Without --long, only every fourth of the others runs.
"""

import fnmatch
import subprocess
import sys
from pathlib import Path

import wine

HERE = Path(__file__).resolve().parent
CLI = HERE.parent / "cli"


def applicable_cases() -> list[str]:
    names = {path.stem for path in CLI.glob("*.test")}
    for line in (HERE / "cli_exclusions.txt").read_text().splitlines():
        if line and not line.startswith("#"):
            pattern, _, reason = line.partition(" ")
            excluded = fnmatch.filter(names, pattern)
            assert excluded and reason, f"exclusion without a case or reason: {line}"
            names.difference_update(excluded)
    return sorted(names)


def main() -> int:
    build, *names = sys.argv[1:]
    if names in ([], ["--long"]):
        names = applicable_cases()[:: 1 if names else 4]
    with wine.session() as environment:
        qres = wine.install_command(Path(build, "qres.exe"), environment)
        return subprocess.call([sys.executable, CLI / "run_cli.py", qres.parent, *names],
                               env=environment)


sys.exit(main())

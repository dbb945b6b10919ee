#!/usr/bin/env python3
"""test_locale.py: the same values and bytes in a locale with a decimal comma.

Usage: test_locale.py TREE QRES. Needs Debian's package locales. Prints TAP.
"""

import locale
import os
import subprocess
import sys
import tempfile
from pathlib import Path

import numpy as np
import qres

NAME = "de_DE.ISO-8859-1"
VALUES = np.random.default_rng(34).uniform(1, 9, 70000) * 1e-28


def use_package(folder):
    """Returns what must not depend on the locale, and what a callback saw."""
    marks = set()

    def progress(*_):
        marks.add(locale.localeconv()["decimal_point"])

    table = qres.open(folder / "a.csv", threads=3, progress=progress)
    qres.write(folder / "a.qres", {"b": VALUES}, level="fast", threads=3,
               progress=progress)
    return {"columns": table["b"].tobytes(),
            "Arrow": table.to_arrow()["b"].to_numpy().tobytes(),
            "written file": (folder / "a.qres").read_bytes()}, marks


def main():
    with tempfile.TemporaryDirectory() as scratch:
        folder = Path(scratch)
        if os.name == "posix":
            subprocess.run(["localedef", "-i", "de_DE", "-f", "ISO-8859-1",
                            folder / NAME], check=True)
        (folder / "a.csv").write_text("b\n" + "".join(f"{x:.4e}\n" for x in VALUES))
        wanted, _ = use_package(folder)
        os.environ["LOCPATH"] = scratch
        locale.setlocale(locale.LC_ALL, NAME if os.name == "posix" else "de-DE")
        found, marks = use_package(folder)
    results = {name: found[name] == wanted[name] for name in wanted}
    results["callbacks see the program's locale"] = marks == {","}
    for number, (name, holds) in enumerate(results.items(), 1):
        print(f"{'ok' if holds else 'not ok'} {number} - {name}")
    return not all(results.values())


if __name__ == "__main__":
    sys.exit(main())

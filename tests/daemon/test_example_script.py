#!/usr/bin/env python3
"""test_example_script.py: examples/python/run_swarm.sh, as ./demo runs it.

Usage: test_example_script.py BUILD [CASE...]. Prints TAP.
"""

from __future__ import annotations

import os
import re
import subprocess
import sys
import tempfile
from pathlib import Path
from xml.etree import ElementTree

import swarm_package
from harness import BUILD, NAMES, free_ports, tap

PYTHON = swarm_package.find_python()


def run_script(*arguments: str, **environment: str) -> str:
    return subprocess.check_output(
        [swarm_package.ROOT / "examples/python/run_swarm.sh", *arguments], text=True,
        env={**os.environ, "PATH": f"{BUILD}:{os.environ['PATH']}", "PYTHON": PYTHON,
             "BASE_PORT": str(free_ports(1, width=7)[0]), **environment})


def network_is_plotted() -> None:
    with tempfile.TemporaryDirectory() as directory:
        plot = Path(directory, "plot.svg")
        output = run_script(PLOT=str(plot))
        points = ElementTree.parse(plot).findall("{*}circle")
    assert "6 members trained 57,288 weights for 20 steps" in output, output
    together, alone = re.search(r"(\S+) % together, (\S+) % alone", output).groups()
    assert float(together) > float(alone) + 5, output
    x, y = ([float(point.get(name)) for point in points] for name in ("cx", "cy"))
    assert len(x) == 21 and x == sorted(set(x)) and y[-1] < y[0], (x, y)


def classifier_reports_each_member() -> None:
    output = run_script("classifier")
    assert re.findall(r"member (\d): alone", output) == list("123456"), output


if __name__ == "__main__":
    sys.exit(tap.run((network_is_plotted, classifier_reports_each_member), NAMES))

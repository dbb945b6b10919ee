#!/usr/bin/env python3
"""test_example_script.py: examples/python/train_network.py, as ./demo runs it.

Usage: test_example_script.py BUILD [CASE...]. Prints TAP.
"""

from __future__ import annotations

import re
import sys
from xml.etree import ElementTree

from harness import NAMES, ROOT, tap
from trial_runs import Trial, temporary_trial


def example(name: str) -> list[str]:
    return [sys.executable, "-B", str(ROOT / "examples" / "python" / name)]


def network_is_plotted(trial: Trial) -> None:
    trial.call(*example("train_network.py"), "initial.npz").check_returncode()
    trial.create(6)
    trial.start(example("train_network.py"))
    for step in 5, 10, 15:
        trial.await_message(f"step {step}:")
    trial.finish()
    output = trial.call(*example("plot_training.py"), "plot.svg", "out").stdout
    points = ElementTree.parse(trial.directory / "plot.svg").findall("{*}circle")
    assert "6 members trained 57,288 weights for 20 steps" in output, output
    together, alone = re.search(r"(\S+) % together, (\S+) % alone", output).groups()
    assert float(together) > float(alone) + 5, output
    x, y = ([float(point.get(name)) for point in points] for name in ("cx", "cy"))
    assert len(x) == 21 and x == sorted(set(x)) and y[-1] < y[0], (x, y)


if __name__ == "__main__":
    sys.exit(tap.run((network_is_plotted,), NAMES, fixture=temporary_trial))

#!/usr/bin/env python3
"""test_example_script.py: the README's training session, and the plot of its output.

Usage: test_example_script.py BUILD [CASE...]. Prints TAP. The accuracy and the hash
vary from run to run, and a member's bytes depend on how often it aggregates.
"""

from __future__ import annotations

import re
import shlex
import sys
from xml.etree import ElementTree

from harness import NAMES, ROOT, tap
from trial_runs import Trial, temporary_trial

RESULT = re.compile(r"(\[\d\] step \d+): alone (\S+)%, together (\S+)%, "
                    r"sent (\d+) bytes, (\d+) weights with hash (\w+)")
POINTS_MAX = 3  # between a shown accuracy and that of a run


def words_of(command: str) -> list[str]:
    python = shlex.join([sys.executable, "-B", f"{ROOT}/examples"])
    return shlex.split(command.replace("python examples", python))


def check_shown(shown: list[str], printed: list[str]) -> None:
    """Members print concurrently, so the order of the lines is not compared."""
    results = {found[1]: found for found in map(RESULT.fullmatch, printed) if found}
    for line in shown:
        if not (wanted := RESULT.fullmatch(line)):
            assert line == "..." or line in printed, line
            continue
        found = results[wanted[1]]
        assert all(abs(float(wanted[i]) - float(found[i])) <= POINTS_MAX
                   for i in (2, 3)), (line, found[0])
        assert 0.1 < int(found[4]) / int(wanted[4]) < 10, (line, found[0])
        assert found[5] == wanted[5], (line, found[0])
    assert len({found[6] for found in map(RESULT.fullmatch, shown) if found}) == 1


def readme_session_is_plotted(trial: Trial) -> None:
    block = re.search(r"(?s)```shell-session\n\$ (.*?)```",
                      (ROOT / "README.md").read_text())[1]
    *steps, (run, *shown) = map(str.splitlines, block.split("\n$ "))
    for command, *lines in steps:
        done = trial.call(*words_of(command))
        assert done.returncode == 0, done
        assert lines == ["..."] or lines == (done.stderr + done.stdout).splitlines()
    trial.start(words_of(run.removeprefix("qres swarm run trial -- ")))
    for step in 5, 10, 15:
        trial.await_message(f"step {step}:")
    trial.finish()
    check_shown(shown, trial.lines + trial.errors.splitlines())

    # The plot fails unless all members have one hash in each step.
    plot = words_of("python examples/python/plot_training.py plot.svg out")
    output = trial.call(*plot).stdout
    points = ElementTree.parse(trial.directory / "plot.svg").findall("{*}circle")
    assert "4 members trained 57,288 weights for 20 steps" in output, output
    together, alone = re.search(r"(\S+) % together, (\S+) % alone", output).groups()
    assert float(together) > float(alone) + 5, output
    x, y = ([float(point.get(name)) for point in points] for name in ("cx", "cy"))
    assert len(x) == 21 and x == sorted(set(x)) and y[-1] < y[0], (x, y)


if __name__ == "__main__":
    sys.exit(tap.run((readme_session_is_plotted,), NAMES, fixture=temporary_trial))

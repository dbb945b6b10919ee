#!/usr/bin/env python3
"""run_private_training.py: the accuracy of a user's model with masks and noise.

Usage: run_private_training.py PRIVATE_STEPS [--check | TABLE...]

PRIVATE_STEPS is the program built from bench/private_steps.c. Prints the tables
of bench/results/private_training.md. Requires NumPy and the dataset of
federated/activity.py, and exits with code 77 without them.

--check fails if the verdicts of `qres privacy plan` no longer describe the task.
"""

from __future__ import annotations

import argparse
import importlib.util
import os
import sys
from pathlib import Path


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.split("\n", 1)[0])
    parser.add_argument("program", type=Path)
    parser.add_argument("tables", nargs="*", metavar="TABLE")
    parser.add_argument("--check", action="store_true")
    options = parser.parse_args()
    if not options.program.is_file():
        parser.error(f"{options.program} not found; build the target private_steps")
    if importlib.util.find_spec("numpy") is None:
        print("SKIPPED: requires `pip install numpy`", file=sys.stderr)
        return 77
    os.environ["OMP_NUM_THREADS"] = "1"
    from federated import private

    if not set(options.tables) <= set(private.TABLES):
        parser.error(f"unknown table: expected {', '.join(private.TABLES)}")
    base = private.Setting(options.program.resolve())
    if options.check:
        return 0 if private.check(base) else 1
    for name in options.tables or private.TABLES:
        private.TABLES[name](base)
    return 0


if __name__ == "__main__":
    sys.exit(main())

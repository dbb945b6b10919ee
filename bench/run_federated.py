#!/usr/bin/env python3
"""run_federated.py: compares a vector swarm with Flower's FedAvg, and rules.

Usage: run_federated.py BUILD [--check]

Requires Linux and the Python packages scikit-learn and flwr; exits with code 77
without them. Runs for about 15 minutes and writes bench/results/federated.md.

--check writes nothing. It trains on the first seed over sockets, and fails if
the swarm misses an accuracy target there. That guards against regressions; the
report judges the targets on more seeds.
"""

from __future__ import annotations

import argparse
import importlib.util
import os
import sys
from pathlib import Path

PACKAGES = {"sklearn": "scikit-learn", "flwr": "flwr"}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.split("\n", 1)[0])
    parser.add_argument("build", type=Path)
    parser.add_argument("--check", action="store_true",
                        help="only check the targets, on one seed")
    options = parser.parse_args()
    build = options.build.resolve()
    for name in "qres", "qresd", "core/libqres.so":
        if not (build / name).is_file():
            parser.error(f"{build / name} not found; build the targets qres, "
                         "qresd and libqres_shared")
    missing = [package for module, package in PACKAGES.items()
               if importlib.util.find_spec(module) is None]
    if missing:
        print(f"SKIPPED: requires `pip install {' '.join(missing)}`",
              file=sys.stderr)
        return 77
    os.environ["OMP_NUM_THREADS"] = "1"
    from federated import report

    text, is_met = report.write(build, options.check)
    print(text)
    if not options.check:
        (Path(__file__).parent / "results" / "federated.md").write_text(text)
    return 0 if is_met else 1


if __name__ == "__main__":
    sys.exit(main())

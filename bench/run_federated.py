#!/usr/bin/env python3
"""run_federated.py: compares swarms with Flower's FedAvg.

Usage: run_federated.py BUILD [--check] [--large [--seeds N] [--cache DIR]]
       run_federated.py BUILD --defaults [TASK...] [--check] [--seeds N] [--cache DIR]
       run_federated.py BUILD --masked

Requires Linux and the Python packages scikit-learn and flwr; exits with code 77
without them. Runs for about 15 minutes and writes bench/results/federated.md.

--check writes nothing. It trains on the first seed over sockets, and fails if
the swarm misses an accuracy target there. That guards against regressions; a
full run judges the targets on more seeds.

--large trains a convolutional network through a projection instead, for about
30 minutes, and writes large_models.md and large_models.svg. It requires flwr,
matplotlib and the dataset of federated/activity.py. It
prints missed targets. With --check it starts no recorders, and fails only on the
regression limits of federated/large_report.py.

--defaults compares `qres swarm create` and `qres swarm run` with Flower and with
each member alone, for about 15 minutes per seed, and writes swarm_accuracy.md. It
requires flwr, torch, the datasets of federated/learning_tasks.py, iproute2, user
namespaces and /dev/net/tun, on Linux 6.2 or later. With task names, it only prints
the results. With --check it requires only the tasks' data and packages, and fails
unless the swarm beats every member alone and is within two points of FedAvg.

--masked compares `qres swarm create --masked` with Flower's SecAgg+, for about three
minutes, and writes masked_swarms.md. It requires flwr, Fashion-MNIST, iproute2 and
user namespaces.
"""

from __future__ import annotations

import argparse
import importlib.util
import os
import sys
import tempfile
from pathlib import Path

PACKAGES = {"sklearn": "scikit-learn", "flwr": "flwr"}
LARGE_PACKAGES = {"matplotlib": "matplotlib", "flwr": "flwr"}
RESULTS = Path(__file__).parent / "results"


def run_large(build: Path, options: argparse.Namespace) -> int:
    from federated import activity, large_report, large_runs

    data = activity.find_data()
    with tempfile.TemporaryDirectory() as scratch:
        runner = large_runs.Runner(build, data, options.cache or Path(scratch))
        if options.check:
            text, is_met = large_report.check(runner)
            print(text)
            return 0 if is_met else 1
        report = large_report.Report(runner, options.seeds)
        text = report.write()
        report.draw(RESULTS / "large_models.svg")
    print(text)
    (RESULTS / "large_models.md").write_text(text, encoding="utf-8")
    return 0


def run_defaults(build: Path, options: argparse.Namespace) -> int:
    from federated import comparison, comparison_report
    from federated.learning_tasks import WORKLOADS, Sources

    names = options.defaults or list(WORKLOADS)
    if unknown := set(names) - set(WORKLOADS):
        sys.exit(f"unknown task {min(unknown)}: expected one of "
                 f"{', '.join(WORKLOADS)}")
    sources = Sources(options.fashion_mnist, options.fortunes)
    for name in names:  # missing data must not end a run halfway
        WORKLOADS[name].load(sources, 0)
    with tempfile.TemporaryDirectory() as scratch:
        tasks = [comparison.Comparison(build, sources, options.cache or Path(scratch),
                                       name) for name in names]
        if options.check:
            return 0 if all(map(comparison_report.check, tasks)) else 1
        text = comparison_report.write(tasks, options.seeds)
    print(text)
    if not options.defaults:
        (RESULTS / "swarm_accuracy.md").write_text(text, encoding="utf-8")
    return 0


def run_masked(build: Path, options: argparse.Namespace) -> int:
    from federated import masked_cost
    from federated.learning_tasks import Sources

    text = masked_cost.write(build / "qres",
                             Sources(options.fashion_mnist, options.fortunes))
    print(text)
    (RESULTS / "masked_swarms.md").write_text(text, encoding="utf-8")
    return 0


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__.split("\n", 1)[0])
    parser.add_argument("build", type=Path)
    parser.add_argument("--check", action="store_true",
                        help="only check the targets, on one seed")
    mode = parser.add_mutually_exclusive_group()
    mode.add_argument("--large", action="store_true",
                      help="train a convolutional network on sensor data")
    mode.add_argument("--defaults", nargs="*", metavar="TASK",
                      help="measure the defaults of `qres swarm create`")
    mode.add_argument("--masked", action="store_true",
                      help="measure masked swarms beside Flower's SecAgg+")
    parser.add_argument("--fashion-mnist", type=Path, metavar="DIR",
                        default="/usr/share/datasets/fashion-mnist",
                        help="the files of Debian's dataset-fashion-mnist")
    parser.add_argument("--fortunes", type=Path, metavar="DIR",
                        default="/usr/share/games/fortunes",
                        help="the files of Debian's fortunes")
    parser.add_argument("--seeds", type=int, default=3, metavar="N",
                        help="seeds of --large and --defaults (default: 3)")
    parser.add_argument("--cache", type=Path, metavar="DIR",
                        help="keep and reuse their finished runs; "
                        "empty it after changing the code")
    options = parser.parse_args()
    if not 1 <= options.seeds <= 100:  # seed 100 is reserved for tuning
        parser.error(f"invalid --seeds value {options.seeds}: expected 1 to 100")
    if options.cache and not options.cache.is_dir():
        parser.error(f"{options.cache} is not a directory; create it first")
    if options.masked and options.check:
        parser.error("--masked has no --check; it prints missed targets")
    build = options.build.resolve()
    needs_library = options.defaults is None and not options.masked
    libraries = ["core/libqres.so"] if needs_library else []
    for name in "qres", "qresd", *libraries:
        if not (build / name).is_file():
            parser.error(f"{build / name} not found; build the targets qres, "
                         "qresd and libqres_shared")
    return options


def main() -> int:
    options = parse_options()
    build = options.build.resolve()
    packages = LARGE_PACKAGES if options.large else PACKAGES
    if options.defaults is not None:
        packages = {"numpy": "numpy"} if options.check else {"flwr": "flwr"}
        if not options.defaults or "lenet" in options.defaults:
            packages["torch"] = "torch"
    if options.masked:
        packages = {"flwr": "flwr"}
    missing = [package for module, package in packages.items()
               if importlib.util.find_spec(module) is None]
    if missing:
        print(f"SKIPPED: requires `pip install {' '.join(missing)}`",
              file=sys.stderr)
        return 77
    os.environ["OMP_NUM_THREADS"] = "1"
    if options.defaults is not None:
        return run_defaults(build, options)
    if options.masked:
        return run_masked(build, options)
    if options.large:
        return run_large(build, options)
    from federated import report

    text, is_met = report.write(build, options.check)
    print(text)
    if not options.check:
        (RESULTS / "federated.md").write_text(text)
    return 0 if is_met else 1


if __name__ == "__main__":
    sys.exit(main())

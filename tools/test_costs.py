#!/usr/bin/env python3
"""test_costs.py: records the costs of tests and builds, and checks their budgets.

tools/test_costs.txt has the costs, and tools/test_tiers.txt the budgets. Both are in
seconds of one reference machine; a fixed compilation converts from other machines.
"""

import argparse
import resource
import subprocess
import sys
import tempfile
from collections.abc import Iterable
from pathlib import Path
from typing import NamedTuple

from count_cases import CPU_TIME, read_tests

ROOT = Path(__file__).resolve().parents[1]
COSTS = ROOT / "tools/test_costs.txt"
HEADER = """\
# test_costs.txt: CPU and elapsed seconds of each test and build, after its group,
# label or tier. tools/test_costs.py --record writes this file, and replaces a row
# that is marked as an estimate.
"""
REFERENCE = ("reference", "compilation")
# These labels repeat the tests of other groups, and have one row for all of them.
REPEATS = ("long:sanitize", "long:coverage")
UNBUDGETED = ("-", "soak:", "bench:")
GROWTH_FACTOR, GROWTH_MIN_S = 1.5, 5


class Cost(NamedTuple):
    cpu_s: float
    elapsed_s: float
    note: str = ""


Key = tuple[str, str]  # the group, label or tier, and the test or build
Costs = dict[Key, Cost]


def read_rows(path: Path) -> list[list[str]]:
    lines = path.read_text().replace("\n ", " ").splitlines()
    return [line.split() for line in lines if line and not line.startswith("#")]


def read_costs() -> Costs:
    return {(group, name): Cost(float(cpu), float(elapsed), " ".join(note))
            for group, name, cpu, elapsed, *note in read_rows(COSTS)}


TIERS = read_rows(ROOT / "tools/test_tiers.txt")
BUDGETS = {tier: int(budget) for tier, budget, *_ in TIERS}
TIER_OF = {group: tier for tier, _, *groups in TIERS for group in (tier, *groups)}


def read_keys(build: Path) -> dict[str, Key]:
    """Returns the row that each test of a build counts towards."""
    return {name: (group, "all" if group.startswith(REPEATS) else name)
            for name, group, *_ in read_rows(build / "tests.txt")
            if not group.startswith(UNBUDGETED)}


def sum_tier(costs: Costs, tier: str) -> float:
    return sum(cost.cpu_s for key, cost in costs.items() if TIER_OF.get(key[0]) == tier)


def list_all_keys(build: Path) -> set[Key]:
    """Includes the sanitizer builds, which register other tests."""
    keys = set(read_keys(build).values())
    with tempfile.TemporaryDirectory() as other:
        for sanitizers in "address,undefined", "thread":
            subprocess.run(["cmake", "-S", str(ROOT), "-B", other, "-GNinja",
                            f"-DQRES_SANITIZE={sanitizers}"],
                           stdout=subprocess.DEVNULL, check=True)
            keys.update(read_keys(Path(other)).values())
    return keys


def check(build: Path) -> int:
    costs, keys = read_costs(), list_all_keys(build)
    faults = [f"{name} has no cost; run ./check {group} -R '^{name}$', and then "
              "tools/test_costs.py --record build/*/junit.xml"
              for group, name in sorted(keys - costs.keys())]
    groups = {group for group, _ in keys | costs.keys() - {REFERENCE}}
    faults += [f"{group} has no tier; add it to tools/test_tiers.txt"
               for group in sorted(groups - TIER_OF.keys())]
    for tier, budget in BUDGETS.items():
        total = sum_tier(costs, tier)
        print(f"{tier:8} {total:5.0f} of {budget:4} CPU seconds")
        if tier not in groups:
            faults.append(f"{tier} has no build cost; run ./check {tier} and record it")
        if total > budget:
            faults.append(f"{tier} exceeds its budget by {total - budget:.1f} s; make "
                          "tests cheaper, or move some to another tier or a new slot")
    print(*faults, f"costs: {len(faults)} faults", sep="\n")
    return 1 if faults else 0


def time_compilation() -> float:
    """A change of this source invalidates the row REFERENCE."""
    source = "".join(
        f"int f{n}(int *a, int s) {{ for (int i = 0; i < a[0]; i++)"
        f" s += a[i] > {n} ? a[i] / {n + 3} : s * a[i + {n}]; return s; }}\n"
        for n in range(50))
    before = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
    subprocess.run(["gcc", "-O2", "-S", "-xc", "-", "-o", "-"], input=source,
                   text=True, stdout=subprocess.DEVNULL, check=True)
    return float(sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]) - before)


def read_result(path: Path) -> Costs:
    """The passed tests of build/PRESET/NAME.xml, and the build if NAME is a tier."""
    build, tier = path.parent, path.stem if path.stem in BUDGETS else None
    keys = read_keys(build)
    costs: Costs = {}
    for test in read_tests(path):
        key = keys.get(test.name)
        # A tier may run the fixtures of another, and -R a part of a repeat.
        if key and test.status == "passed" and (
                TIER_OF.get(key[0]) == tier if tier else key[1] == test.name):
            cpu_s, elapsed_s, _ = costs.get(key, Cost(0, 0))
            costs[key] = Cost(cpu_s + test.cpu_seconds, elapsed_s + test.seconds)
    if tier:
        times = CPU_TIME.findall(Path(f"{build}.{tier}.log").read_text())
        costs[tier, f"build.{build.name}"] = Cost(sum(map(float, times)), 0)
    return costs


def measure(paths: Iterable[Path]) -> Costs:
    """Converts results to the reference machine. The newest result of a test counts."""
    scale = read_costs()[REFERENCE].cpu_s / min(time_compilation() for _ in range(5))
    print(f"this machine has {scale:.2f} times the speed of the reference machine")
    return {key: Cost(cost.cpu_s * scale, cost.elapsed_s * scale)
            for path in sorted(paths, key=lambda path: path.stat().st_mtime)
            for key, cost in read_result(path).items()}


def record(paths: list[Path]) -> None:
    costs = read_costs()
    for path in paths:  # tests that have moved to another group
        keys = read_keys(path.parent)
        groups = {group for group, _ in keys.values()}
        for group, name in list(costs):
            if group in groups and name in keys:
                cost = costs.pop((group, name))
                costs.setdefault(keys[name], cost)
    for key, cost in measure(paths).items():
        # A warm cache or an earlier build makes a build look cheaper than it is.
        costs[key] = max(cost, costs.get(key, cost)) if key[0] in BUDGETS else cost
    COSTS.write_text(HEADER + "".join(
        f"{group:22} {name:36} {cost.cpu_s:7.2f} {cost.elapsed_s:4.0f} {cost.note}"
        .rstrip() + "\n" for (group, name), cost in sorted(costs.items())))


def compare(paths: list[Path]) -> None:
    costs, measured = read_costs(), measure(paths)
    for tier, budget in BUDGETS.items():
        if total := sum_tier(measured, tier):
            print(f"{tier:8} {total:5.0f} CPU seconds; "
                  f"{sum_tier(costs, tier):.0f} are recorded, and {budget} allowed")
    for key, cost in measured.items():
        before_s = costs.get(key, Cost(0, 0)).cpu_s
        if cost.cpu_s > before_s * GROWTH_FACTOR + GROWTH_MIN_S:
            print(f"{key[1]} in {key[0]} took {cost.cpu_s:.0f} s instead of "
                  f"{before_s:.0f} s; if it grew, run tools/test_costs.py --record")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    actions = parser.add_mutually_exclusive_group(required=True)
    actions.add_argument("--check", type=Path, metavar="BUILD",
                         help="fail if a test has no cost or tier, or a tier exceeds "
                              "its budget; measures nothing")
    actions.add_argument("--record", type=Path, nargs="+", metavar="XML",
                         help="update the costs from these results of ./check")
    actions.add_argument("--compare", type=Path, nargs="+", metavar="XML",
                         help="print these results beside the recorded costs")
    arguments = parser.parse_args()
    try:
        if arguments.check:
            return check(arguments.check)
        if arguments.record:
            record(arguments.record)
        else:
            compare(arguments.compare)
    except FileNotFoundError as error:
        parser.error(f"{error.filename} is missing; run ./check first")
    return 0


if __name__ == "__main__":
    sys.exit(main())

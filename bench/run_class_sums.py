#!/usr/bin/env python3
"""run_class_sums.py: the accuracy of private class sums at epsilon 1 per block.

Prints the tables of bench/results/class_sums.md, and exits with code 1 if a mean is
below its floor. Requires NumPy, the datasets of fetch_data.py, and the targets
qres and private_steps in BUILD.
"""
import argparse
import json
import subprocess
import sys
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import numpy as np
import public_data
from federated import sum_trials as trials
from federated.activity import MEMBERS
from federated.private import print_header, print_row, summarise
from federated.sum_trials import Trial
from federated.timed_tasks import (
    Matrix,
    join,
    read_activity,
    read_gestures,
    read_spectra,
)
from federated.travel import DAY_MS, read_travel

# The largest size of a group. A limit of 9 divides 16 members into two of 8.
NO_MASKS, TWO_GROUPS, ONE_GROUP = 0, 9, 16
GROUPS = {NO_MASKS: "No masks", TWO_GROUPS: "Masks, two groups",
          ONE_GROUP: "Masks, one group"}

Floors = Iterator[tuple[str, Matrix, float]]  # name, accuracies and least mean


def plan_member_epsilon(build: Path, trial: Trial, group: int) -> float:
    command = [build / "qres", "privacy", "plan", "--json", "--nodes", MEMBERS,
               "--epsilon", trials.EPSILON, "--privacy-blocks", trial.blocks,
               "--coefficients", trials.sum_members(trial)[0, 0].size,
               *(("--group", group) if group else ())]
    # The exit code is 1 for a valid plan whose model is useless.
    plan = subprocess.run(list(map(str, command)), stdout=subprocess.PIPE, check=False)
    return float(json.loads(plan.stdout)["epsilon"])


def print_swarms(build: Path, rows: dict[str, Trial]) -> dict[tuple[str, int], Matrix]:
    print_header("Block", "Blocks per member", "N", *GROUPS.values())
    scores = {(name, group): trials.score_swarm(build, trial, group)
              for name, trial in rows.items() for group in GROUPS}
    for name, trial in rows.items():
        print_row(name, f"{trials.count_blocks(trial):.0f}", trial.blocks, *(
            f"{summarise(scores[name, group])} "
            f"({plan_member_epsilon(build, trial, group):.0f})" for group in GROUPS))
    return scores


def print_baselines(rows: dict[str, Trial]) -> None:
    print_header("Task", "Majority class", "Median member", "Best member",
                 "Pooled sums", "Pooled, best classifier", "One public person")
    for name, trial in rows.items():
        task, members = trial.task, trials.score_members(trial)
        pooled = [trials.score(task, sums.sum(axis=0))
                  for sums in trials.sum_members(trial)]
        public = [trials.score_alone(trial, each) for each in task.public]
        means = (100 * np.bincount(task.test.labels).max() / len(task.test.labels),
                 np.median(members, axis=1).mean(), members.max(axis=1).mean(),
                 np.mean(pooled), trials.score_alone(trial, join(task.members)))
        print_row(name, *(f"{mean:.1f}" for mean in means),
                  f"{min(public):.0f} to {max(public):.0f}")


def print_attacks(build: Path, trial: Trial) -> Floors:
    print_header("Attack", *GROUPS.values())
    for attack in trials.ATTACKS:
        scores = [trials.score_attack(build, trial, group, attack) for group in GROUPS]
        print_row(attack, *map(summarise, scores))
        yield attack, scores[0], 60


def run_activity(build: Path, directory: Path) -> Floors:
    task = read_activity(directory).whiten()
    trial, complete = Trial(task, 2560, 50), Trial(task, 2560, 100, task.classes)
    scores = print_swarms(build, {
        "2.56 s": trial, "10.24 s": Trial(task, 10_240, 20),
        "61.44 s": Trial(task, 61_440, 6), "Whole member": Trial(task, 10**12, 1),
        "2.56 s, all six classes": complete})
    yield "activity, 2.56 s", scores["2.56 s", NO_MASKS], 72
    yield "activity, 10.24 s", scores["10.24 s", TWO_GROUPS], 68
    print_baselines({"Activity": trial, "Activity, all six classes": complete})
    spectra = read_spectra(directory)
    members, public = ([trials.score_logistic(spectra, each, False) for each in people]
                       for people in (spectra.members, spectra.public))
    print(f"\nAll six classes and 204 features: best member {max(members):.1f}, "
          f"one public person {min(public):.0f} to {max(public):.0f}")
    yield from print_attacks(build, trial)
    halved = trials.score_swarm(build, replace(trial, blocks=trial.blocks // 2),
                                sums=trials.sum_members(trial) / 2)
    print(f"\nHalved sums, which cover a block's replacement: {summarise(halved)}")


def run_gestures(build: Path, directory: Path) -> Floors:
    trial = Trial(read_gestures(directory).whiten(), 5000, 24)
    yield "gestures", print_swarms(build, {"5 s": trial})["5 s", TWO_GROUPS], 61
    print_baselines({"Gestures": trial})


def run_travel(build: Path, directory: Path) -> Floors:
    task = read_travel(directory).whiten(0)
    trial = Trial(task, DAY_MS, 100, task.classes)
    print_swarms(build, {"One day": trial,
                         "One week": replace(trial, block_ms=7 * DAY_MS, blocks=25)})
    print_baselines({"Travel": trial})
    yield from ()


DATASETS = {"activity": (run_activity, "corpus/hapt"),
            "gestures": (run_gestures, "corpus/myo"),
            "travel": (run_travel, "corpus/geolife")}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path, metavar="BUILD")
    parser.add_argument("--tasks", nargs="+", choices=DATASETS, default=DATASETS)
    options = parser.parse_args()
    build = options.build.resolve()
    tasks = dict(DATASETS[name] for name in options.tasks)
    public_data.require(*tasks.values())
    for path in (build / "qres", build / "bench" / "private_steps"):
        if not path.exists():
            parser.error(f"{path} not found; see --help")
    misses = [f"{name}: {scores.mean():.1f} % is below the floor of {floor} %"
              for run, dataset in tasks.items()
              for name, scores, floor in run(build, public_data.ROOT / dataset)
              if scores.mean() < floor]
    for miss in misses:
        print(miss, file=sys.stderr)
    return 1 if misses else 0


if __name__ == "__main__":
    sys.exit(main())

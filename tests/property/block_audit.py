#!/usr/bin/env python3
"""block_audit.py: the privacy audit for recordings that differ in one block.

Usage: block_audit.py PRIVACY_AUDIT COUNT. Prints TAP. Spec: spec/privacy.md 9.

Both recordings pass through qres.class_sums. privacy_audit then clips and noises
each sum COUNT times, and derives a lower bound on epsilon from telling them apart.
"""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "daemon"))
sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))

import tap
from swarm_package import prepare_import

prepare_import()

import numpy as np  # noqa: E402
import qres  # noqa: E402

BLOCK, BLOCKS, WINDOW, TARGET = 16, 12, 4, 5


def sum_recording(has_target: bool, keeps_crossing: bool) -> np.ndarray:
    """The target block has outliers, which dominate every window that contains one."""
    times = np.arange(BLOCK * BLOCKS)
    readings = np.random.default_rng(3).normal(1, 0.1, (len(times), 3))
    is_target = times // BLOCK == TARGET
    readings[is_target] *= -1e6 if has_target else np.nan
    start = times[:1 - WINDOW]
    features = [readings[first:first + WINDOW].mean(axis=0) for first in start]
    end = start if keeps_crossing else start + WINDOW - 1
    return qres.class_sums(features, start % 2, start.astype("M8[s]"),
                           end.astype("M8[s]"), np.timedelta64(BLOCK, "s"),
                           classes=2).matrix


def find_refuted(mode: str, keeps_crossing: bool = False) -> list[bool]:
    """Returns, for each claimed epsilon, whether the audit measured a greater one."""
    sums = np.array([sum_recording(has, keeps_crossing) for has in (False, True)])
    lines = subprocess.run(
        [*sys.argv[1:3], mode, str(sums[0].size), str(BLOCKS)], check=True,
        input=np.rint(sums * 2**20).astype(np.int32).tobytes(),
        stdout=subprocess.PIPE).stdout.splitlines()
    results = [tuple(map(float, line.split())) for line in lines]
    print(f"# {mode}: claimed and measured epsilon per block: {results}")
    assert len(results) == 3, lines
    return [measured > claimed for claimed, measured in results]


def the_noise_hides_one_block() -> None:
    assert not any(find_refuted("alone") + find_refuted("shared"))


def half_the_noise_fails_the_audit() -> None:
    assert all(find_refuted("alone-halved") + find_refuted("shared-halved"))


def windows_that_cross_blocks_fail_the_audit() -> None:
    assert all(find_refuted("alone", True) + find_refuted("shared", True))


if __name__ == "__main__":
    sys.exit(tap.run([the_noise_hides_one_block, half_the_noise_fails_the_audit,
                      windows_that_cross_blocks_fail_the_audit], []))

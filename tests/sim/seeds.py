#!/usr/bin/env python3
"""seeds.py: scenarios hold whatever the seed.

Usage: seeds.py QRES-SIM SEEDS [SCENARIO [HOLD]]. Runs a scenario, or each that
there is, with seeds from 1 on; all of them must hold, or HOLD of them.
"""

import os
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor


def fails(simulator: str, scenario: str, seed: int) -> str:
    """What is wrong with a run, in a line; nothing if it holds."""
    done = subprocess.run(
        [simulator, "run", scenario, "--seed", str(seed), "--quiet"],
        stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True,
        check=False)
    if done.returncode == 0:
        return ""
    lines = done.stderr.splitlines() or [f"exit code {done.returncode}"]
    return f"seed {seed}: {lines[0]}"


def main() -> int:
    if len(sys.argv) < 3:
        print(__doc__, file=sys.stderr)
        return 2
    simulator, seeds = sys.argv[1], int(sys.argv[2])
    listed = subprocess.run([simulator, "list", "--quiet"], check=True,
                            stdout=subprocess.PIPE, text=True).stdout.split()
    scenarios = sys.argv[3:4] or listed
    hold = int(sys.argv[4]) if len(sys.argv) > 4 else seeds
    broken = 0
    with ThreadPoolExecutor(os.cpu_count()) as crew:
        for number, scenario in enumerate(scenarios, 1):
            faults = [fault for fault in crew.map(
                lambda seed, name=scenario: fails(simulator, name, seed),
                range(1, seeds + 1)) if fault]
            good = seeds - len(faults) >= hold
            broken += not good
            print(f"{'ok' if good else 'not ok'} {number} - {scenario}: "
                  f"{seeds - len(faults)} of {seeds} seeds pass", flush=True)
            for fault in faults:
                print("#", fault, flush=True)
    return 1 if broken else 0


if __name__ == "__main__":
    sys.exit(main())

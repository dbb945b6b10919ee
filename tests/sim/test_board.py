#!/usr/bin/env python3
"""test_board.py: qres_node behaves identically on a Cortex-M3 and the host.

Usage: test_board.py PROGRAM: runs board_member with the board in QEMU, and
compares its RAM use with bench/results/firmware-footprint.md.
"""

import os
import re
import sys
import tempfile

TOP = os.path.dirname(os.path.dirname(os.path.dirname(
    os.path.abspath(__file__))))
sys.path.insert(0, os.path.join(TOP, "tools"))

import platforms

ROOMS = ("base", "fix", "hash", "bits", "model", "gene", "mind", "trust",
         "swarm")
FIRMWARE = ("board_arm.c", "memory.c", "stack.c")
# The member's swarm has no more than that: MEMBER_* in board_fixture.h.
LIMITS = ("-DQRES_SMALL", "-DQRES_DIMENSION_MAX=8", "-DQRES_AUTHORS_MAX=32",
          "-DQRES_ASSEMBLY_SIZE=488", "-DQRES_BLAKE3_DEPTH_MAX=6",
          "-DQRES_PASSIVE_MAX=8", "-DQRES_WINDOW_LEAN")
PAGE = "bench/results/firmware-footprint.md"
STACK_MAX = 1280 # bytes, with signatures that are hashes


def build(target: platforms.Target, folder: str) -> str:
    """Core and the member for a board with 64 KB; returns the program."""
    os.makedirs(folder, exist_ok=True)
    output = os.path.join(folder, "board_fixture")
    sources = [path for path in platforms.core_sources()
               if os.path.basename(os.path.dirname(path)) in ROOMS]
    sources += [os.path.join(TOP, "firmware", name) for name in FIRMWARE]
    sources.append(os.path.join(TOP, "tests", "sim", "board_fixture.c"))
    flags = [re.sub(r"mps2\.ld$", "mps2-64k.ld", flag)
             for flag in target.flags if not flag.startswith("-O")]
    command = [target.compiler, "-std=c11", "-Os", *LIMITS, *flags,
               "-I" + os.path.join(TOP, "include"),
               "-I" + os.path.join(TOP, "tests", "conformance"), *sources,
               "-o", output, "-lgcc"]
    key = platforms.fingerprint(command, sources)
    if not platforms.made_before(output, key):
        platforms.run_command(command, "build for " + target.name)
        platforms.remember(output, key)
    return output


def main() -> int:
    target = next(row for row in platforms.targets()
                  if row.name.startswith("cortex-m3"))
    if target.missing():
        print("ok 1 - member # SKIP no " + target.missing())
        return 77
    folder = os.path.abspath(
        os.path.join(os.environ.get("QRES_BUILD", "build"), "firmware"))
    with tempfile.TemporaryDirectory() as here:
        text = platforms.run_command(
            [os.path.abspath(sys.argv[1]), *target.runner,
             build(target, folder)], "the swarm", cwd=here)
    print(text, end="")
    used = dict(line.split() for line in text.splitlines())
    with open(os.path.join(TOP, PAGE)) as file:
        is_written = f"| Total | {used['ram']} |" in file.read()
    rows = ((f"its RAM use matches {PAGE}", is_written),
            (f"its stack is below {STACK_MAX} bytes",
             int(used["stack"]) < STACK_MAX))
    for number, (name, good) in enumerate(rows, 1):
        print(f"{'ok' if good else 'not ok'} {number} - {name}")
    return 0 if all(good for _, good in rows) else 1


if __name__ == "__main__":
    sys.exit(main())

#!/usr/bin/env python3
"""uplink_footprint.py: measures qres_uplink.h on small CPUs.

    uplink_footprint.py          print the table as Markdown
    uplink_footprint.py check    check the limits and the documented table (TAP)

The table is published in bench/results/firmware-footprint.md; --write updates
it. Exit status: 0 on success, 1 on failure, 77 if a tool is missing.
"""

import argparse
import re
import struct
import sys
from dataclasses import dataclass
from pathlib import Path

from platforms import Failure
from uplink_targets import (
    FIRMWARE,
    SKIPPED,
    TOP,
    Avr,
    CortexM,
    Target,
    execute,
    weather_rows,
)

PAGE = TOP / "bench/results/firmware-footprint.md"
HEADER = (
    "| Uplink CPU | Flash: `QRES_UPLINK` / `qres_uplink_init` | Bounds | RAM "
    "| Stack | Instructions per value | Splitting: flash / RAM / stack |\n"
    "|---|---|---|---|---|---|---|\n"
)
SCHEMA = "10m+3 temp/100 hum/100 pressure/100 wind/100"
UNSPLIT = "QRES_UPLINK_SPLIT=0"
ROW_COUNT = 500
CPUS = {
    "Cortex-M0+": CortexM("cortex-m0plus"),
    "Cortex-M4": CortexM("cortex-m4"),
    "ATmega328P": Avr(),
}
LIMITS = {
    "Cortex-M0+": {"flash": 3500, "ram": 1000, "stack": 512, "split_flash": 400},
    "Cortex-M4": {"flash": 3500},
    "ATmega328P": {"flash": 6144},
}


@dataclass
class Footprint:
    flash: int
    flash_with_init: int
    bounds: int  # additional flash
    ram: int
    stack: int
    instructions: int  # 0: not counted
    split_flash: int  # these three are additional
    split_ram: int
    split_stack: int


def sizes(
    target: Target, sender: int, directory: Path, *defines: str
) -> tuple[int, int]:
    """Returns the flash and the static RAM of a linked image."""
    source, program = FIRMWARE / "footprint_uplink.c", directory / f"sender{sender}"
    target.build(source, program, f"SENDER={sender}", *defines)
    report = execute([target.compiler.replace("gcc", "size"), program])
    text, data, bss = map(int, report.splitlines()[1].split()[:3])
    return text + data, data + bss


def measure(target: Target, directory: Path) -> Footprint:
    empty, macro, init, bounded = (
        sizes(target, i, directory, UNSPLIT) for i in range(4)
    )
    values = [value for row in weather_rows()[:ROW_COUNT] for value in row]
    source = FIRMWARE / "measure_uplink.c"

    def run(schema: str, *defines: str) -> list[int]:
        program = target.build(
            source, directory / "measure", f'SCHEMA="{schema}"', *defines
        )
        output = target.run(program, struct.pack(f"<{len(values)}i", *values))
        return [int(word, 16) for word in output.split()]

    stack, instructions = run(SCHEMA, UNSPLIT)
    split_stack, _ = run(SCHEMA)
    split = sizes(target, 2, directory)
    return Footprint(
        flash=macro[0] - empty[0],
        flash_with_init=init[0] - empty[0],
        bounds=bounded[0] - init[0],
        ram=macro[1] - empty[1],
        stack=stack,
        instructions=-(-instructions // len(values)),
        split_flash=split[0] - init[0],
        split_ram=split[1] - init[1],
        split_stack=split_stack - stack,
    )


def table(footprints: dict[str, Footprint]) -> str:
    return HEADER + "".join(
        f"| {cpu} | {f.flash} / {f.flash_with_init} | {f.bounds} | {f.ram} | {f.stack} "
        f"| {f.instructions or 'not counted'} "
        f"| {f.split_flash} / {f.split_ram} / {f.split_stack} |\n"
        for cpu, f in footprints.items()
    )


def check(footprints: dict[str, Footprint]) -> int:
    rows = [
        (value <= limit, f"{cpu} {name}: {value}, limit {limit}")
        for cpu, limits in LIMITS.items()
        for name, limit in limits.items()
        for value in [getattr(footprints[cpu], name)]
    ]
    is_current = table(footprints) in PAGE.read_text("utf-8")
    rows.append(
        (is_current, "the documented table is current (update it with --write)")
    )
    print(f"1..{len(rows)}")
    for number, (is_good, text) in enumerate(rows, 1):
        print(f"{'ok' if is_good else 'not ok'} {number} - {text}")
    return int(not all(is_good for is_good, _ in rows))


def main() -> int:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    add = parser.add_argument
    add("--build", type=Path, default=TOP / "build/firmware")
    add("--require-all", action="store_true", help="fail if a tool is missing")
    add("--write", action="store_true", help="update the table in the documentation")
    add("command", nargs="?", default="table", choices=["table", "check"])
    options = parser.parse_args()
    if missing := [name for target in CPUS.values() for name in target.missing()]:
        print(
            f"uplink_footprint: {missing[0]} not found; "
            "run tools/install-packages firmware"
        )
        return 1 if options.require_all else SKIPPED
    footprints = {
        cpu: measure(target, options.build / f"uplink-{cpu}")
        for cpu, target in CPUS.items()
    }
    if options.write:
        old = re.escape(HEADER) + r"(\|.*\n)*"
        PAGE.write_text(
            re.sub(old, table(footprints), PAGE.read_text("utf-8")), "utf-8"
        )
    if options.command == "check":
        return check(footprints)
    print(table(footprints), end="")
    return 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except Failure as failure:
        sys.exit(str(failure))

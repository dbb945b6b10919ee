#!/usr/bin/env python3
"""test_uplink_warnings.py: qres_uplink.h compiles silently under strict flags.

Usage: test_uplink_warnings.py [--require-all] [--all]. Prints TAP. Each
compiler and standard gets one set of limits and calls; with --all, every set.
"""

import itertools
import sys
import tempfile
from functools import partial
from pathlib import Path

from uplink_cases import require, run_cases
from uplink_targets import Target, execute

C, CXX = ["c99", "c11"], ["c++98", "c++11", "c++14", "c++17", "c++20"]
COMPILERS = [
    ("gcc", [], C + CXX),
    ("clang-14", [], C + CXX),
    ("arm-none-eabi-gcc", ["-mcpu=cortex-m0plus", "-ffreestanding"], ["c99", "c++17"]),
    ("avr-gcc", ["-mmcu=atmega1284p"], ["c99", "c++98", "c++11"]),
]
LIMITS = [
    "",
    "COLUMNS=1 RING=10 ROOM=8",
    "COLUMNS=32 RING=30000 ROOM=255",
    "ROOM=242 PARITY=0",
]
CALLS = {
    "all calls": """
        qres_uplink up = QRES_UPLINK("60s+3 x", 15);
        int32_t row[QRES_UPLINK_COLUMNS] = {QRES_MISSING};
        uint8_t packet[QRES_UPLINK_ROOM], datagram[300];
        uint32_t bounds[QRES_UPLINK_COLUMNS] = {QRES_UNBOUNDED};
        char line[600];
        long run(uint16_t room) {
            uint16_t size;
            qres_uplink_add(&up, row);
            qres_uplink_hurry(&up);
            qres_uplink_hurry_beyond(&up, bounds);
            size = qres_uplink_poll(&up, packet, room);
            qres_uplink_wrap(datagram, "node", packet, size);
            qres_uplink_wrap_line(line, "node", packet, size);
            return qres_uplink_dropped(&up);
        }""",
    "a local sender": """
        uint16_t run(const int32_t *row, uint8_t *packet) {
        #if defined(__AVR__) && QRES_UPLINK_RING > 8000
            static /* too large for the stack */
        #endif
            qres_uplink up;
            qres_uplink_init(&up, "1s x=5", 0);
            qres_uplink_add(&up, row);
            return qres_uplink_poll(&up, packet, 11);
        }""",
    "one call": "void run(qres_uplink *up) { qres_uplink_hurry(up); }",
    "no calls": "",
}


def compiles(target, limits, calls):
    with tempfile.TemporaryDirectory() as directory:
        source = Path(directory, "user.cc" if "++" in target.flags[0] else "user.c")
        source.write_text(f"#include <qres_uplink.h>\n{calls}\n")
        defines = [f"QRES_UPLINK_{limit}" for limit in limits.split()]
        output = target.build(source, Path(directory, "user.o"), *defines)
        if "-ffreestanding" in target.flags:
            needed = execute(["arm-none-eabi-nm", "--undefined-only", output])
            assert not needed, f"the header needs a library: {needed}"


def cases():
    variants = list(itertools.product(CALLS, LIMITS, ["-Os", "-O2", "-O0", "-O3"]))
    builds = [(c, [f"-std={s}", *flags]) for c, flags, all_ in COMPILERS for s in all_]
    for index, (compiler, flags) in enumerate(builds):
        chosen = variants if "--all" in sys.argv else [variants[index * 13 % 48]]
        for calls, limits, level in chosen:
            target = Target(compiler, [*flags, level, "-c"])
            name = f"{compiler} {flags[0]} {level}, {calls}, {limits or 'defaults'}"
            yield name, partial(compiles, target, limits, CALLS[calls])
            if "--all" in sys.argv or index % 3 == 0:
                whole = partial(compiles, target, f"{limits} SPLIT=0", CALLS[calls])
                yield f"{name}, without splitting", whole


if __name__ == "__main__":
    require(*(Target(compiler, []) for compiler, _, _ in COMPILERS))
    sys.exit(run_cases(dict(cases())))

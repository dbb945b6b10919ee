#!/usr/bin/env python3
"""compare_verdicts.py: other processors take and refuse the same proofs.

Usage: compare_verdicts.py FOLDER [TARGET...]

Each row of the tests of proofs and forgeries, built below FOLDER with Debian's
libsodium for TARGET (aarch64-O2 armhf-O2 s390x-O2) and run there by an emulator.
The package comes from the mirrors that apt knows, and is unpacked, not installed.
Exit code 77: a tool or a mirror is missing.
"""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

TOP = Path(__file__).resolve().parents[2]
sys.path[:0] = str(TOP / "tools"), str(TOP / "tests/support")
import platforms
from debian_packages import Missing, unpack

DEBIAN = {"aarch64-O2": "arm64", "armhf-O2": "armhf", "s390x-O2": "s390x"}
TESTS = "proof_norm", "proof_forgeries"
ROOMS = ("swarm/proof", "swarm/crypto", "base/json", "base/io",
         "base/collections", "base/platform")


def run_target(folder: Path, name: str) -> None:
    target = next(each for each in platforms.targets() if each.name == name)
    missing = target.missing()
    if missing is not None:
        raise Missing(missing)
    sodium = unpack(folder / "sodium", ["libsodium-dev"], architecture=DEBIAN[name])
    (library,) = sodium.glob("lib/*/libsodium.a")
    command = [target.compiler, "-std=c11", *target.flags, "-ffunction-sections",
               "-D_POSIX_C_SOURCE=200809L", "-D_FILE_OFFSET_BITS=64",
               "-DQRES_CHECKED", f"-I{TOP}/include",
               f"-I{TOP}/host/base/os", f"-I{sodium}/include",
               *(f"-I{TOP}/host/{room}" for room in ROOMS)]
    sources = [path for room in ROOMS for path in sorted((TOP / "host" / room).glob("*.c"))
               if not path.stem.endswith("_windows")]
    sources.append(TOP / "host/base/os/secret_file.c")
    subprocess.run([*command, "-c", *platforms.core_sources(), *sources], cwd=folder,
                   check=True)
    for test in TESTS:
        program = folder / test
        subprocess.run(
            [*command, f"-I{TOP}/tests/support/plain", f"-I{TOP}/tests/support",
             f"-I{TOP}/tests/unit", f"{TOP}/tests/unit/test_{test}.c",
             *sorted(map(str, folder.glob("*.o"))), library, "-Wl,--gc-sections",
             "-pthread", "-lm", "-o", program], check=True)
        print(f"# {name} {test}", flush=True)
        subprocess.run([*target.runner, program], cwd=TOP, check=True)


def main() -> int:
    if len(sys.argv) < 2:
        print(__doc__, file=sys.stderr)
        return 2
    os.environ["LC_ALL"] = "C"
    for name in sys.argv[2:] or DEBIAN:
        try:
            run_target(Path(sys.argv[1]).resolve() / name, name)
        except Missing as missing:
            print(f"SKIPPED: {missing} is not there", file=sys.stderr)
            return 77
    return 0


if __name__ == "__main__":
    sys.exit(main())

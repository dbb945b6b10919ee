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
import shutil
import subprocess
import sys
from pathlib import Path

TOP = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(TOP / "tools"))
import platforms

DEBIAN = {"aarch64-O2": "arm64", "armhf-O2": "armhf", "s390x-O2": "s390x"}
TESTS = "proof_norm", "proof_forgeries"
ROOMS = ("swarm/proof", "swarm/crypto", "base/json", "base/io",
         "base/collections", "base/platform")


class Missing(Exception):
    pass


def fetch_sodium(folder: Path, architecture: str) -> Path:
    """Below the result are the headers and the library. Lists of packages are kept apart
    from those of the machine, which need not know the architecture."""
    root = folder / "sodium"
    if not list(root.glob("usr/lib/*/libsodium.a")):
        for name in "lists/partial", "cache/archives/partial":
            (folder / name).mkdir(parents=True, exist_ok=True)
        apt = ["apt-get", "-q", "-o", f"APT::Architecture={architecture}",
               "-o", f"APT::Architectures::={architecture}",
               "-o", f"Dir::State::lists={folder}/lists",
               "-o", f"Dir::Cache={folder}/cache", "-o", "APT::Sandbox::User="]
        for words in ["update"], ["download", "libsodium-dev"]:
            if subprocess.run([*apt, *words], cwd=folder, check=False).returncode != 0:
                raise Missing(f"libsodium-dev:{architecture}")
        (package,) = folder.glob("libsodium-dev_*.deb")
        subprocess.run(["dpkg-deb", "-x", package, root], check=True)
        for name in "lists", "cache":
            shutil.rmtree(folder / name)
    return root / "usr"


def run_target(folder: Path, name: str) -> None:
    target = next(each for each in platforms.targets() if each.name == name)
    missing = target.missing()
    if missing is not None or shutil.which("apt-get") is None:
        raise Missing(missing or "apt-get")
    folder.mkdir(parents=True, exist_ok=True)
    sodium = fetch_sodium(folder, DEBIAN[name])
    (library,) = sodium.glob("lib/*/libsodium.a")
    command = [target.compiler, "-std=c11", *target.flags, "-ffunction-sections",
               "-D_POSIX_C_SOURCE=200809L", "-D_FILE_OFFSET_BITS=64",
               "-DQRES_HAVE_SODIUM=1", "-DQRES_CHECKED", f"-I{TOP}/include",
               f"-I{sodium}/include", *(f"-I{TOP}/host/{room}" for room in ROOMS)]
    sources = [path for room in ROOMS for path in sorted((TOP / "host" / room).glob("*.c"))
               if not path.stem.endswith("_windows")]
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

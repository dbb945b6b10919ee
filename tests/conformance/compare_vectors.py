#!/usr/bin/env python3
"""compare_vectors.py: kernels of other processors against the portable form.

Usage: compare_vectors.py FOLDER [TARGET]

The tests that do so here, built for TARGET (aarch64-O2) below FOLDER and run
there by an emulator. Exit code 77: a tool is missing.
"""

import pathlib
import subprocess
import sys

TOP = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(TOP / "tools"))
import platforms

TESTS = ("test_lanes_vectors", "test_codec_narrow", "test_front_vectors",
         "test_hash_vectors", "test_lanes_curve", "test_model_squares",
         "test_transform_kernels", "test_transform_pipeline")
TEXT_TESTS = ("test_table_runs", "test_table_cells")
TEXT_SOURCES = ("base/collections/*.c", "text/number/*.c", "text/time/*.c",
                "text/csv/*.c", "text/shape/*.c", "text/codec/rewrite*.c")


def build_text_test(command: list[str], objects: list[str],
                    program: pathlib.Path) -> None:
    """Unused functions are dropped, because they need the rest of host/."""
    host = TOP / "host"
    folders = [TOP / "tests/support/plain", TOP / "tests/support",
               *host.glob("base/*"), *host.glob("text/*")]
    sources = [path for pattern in TEXT_SOURCES for path in host.glob(pattern)]
    subprocess.run(
        [*command, "-D_POSIX_C_SOURCE=200809L", "-ffunction-sections",
         "-Wl,--gc-sections", *(f"-I{folder}" for folder in folders),
         f"{TOP}/tests/unit/{program.name}.c", *sources, *objects, "-lm",
         "-o", program], check=True)


def main() -> int:
    if len(sys.argv) not in (2, 3):
        print(__doc__, file=sys.stderr)
        return 2
    name = sys.argv[2] if len(sys.argv) == 3 else "aarch64-O2"
    target = next(each for each in platforms.targets() if each.name == name)
    missing = target.missing()
    if missing is not None:
        print(f"SKIPPED: {missing} is not there", file=sys.stderr)
        return 77
    folder = pathlib.Path(sys.argv[1]).resolve() / name
    folder.mkdir(parents=True, exist_ok=True)
    command = [target.compiler, "-std=c11", *target.flags,
               f"-I{TOP}/include", "-DQRES_SLOW_BUILD"]
    subprocess.run([*command, "-c", *platforms.core_sources()], cwd=folder,
                   check=True)
    objects = sorted(map(str, folder.glob("*.o")))
    for test in TESTS:
        program = folder / test
        subprocess.run(
            [*command, f"-I{TOP}/tests/support/plain",
             f"-I{TOP}/tests/support", f"-I{TOP}/core/lanes",
             f"-I{TOP}/core/hash",
             f"{TOP}/tests/unit/{test}.c", f"{TOP}/tests/support/shapes.c",
             *objects, "-lm", "-o", program], check=True)
        subprocess.run([*target.runner, program], check=True)
    for test in TEXT_TESTS:
        build_text_test(command, objects, folder / test)
        subprocess.run([*target.runner, folder / test], check=True)
    return 0


if __name__ == "__main__":
    sys.exit(main())

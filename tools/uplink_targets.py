"""uplink_targets.py: builds and runs programs that use qres_uplink.h.

A program reads the file "input" (on a host, standard input) and prints text.
"""

import csv
import shutil
import subprocess
import tempfile
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

import platforms

TOP = Path(platforms.TOP)
FIRMWARE = TOP / "firmware"
SKIPPED = 77
STRICT = ["-Wall", "-Wextra", "-Wconversion", "-Wsign-conversion", "-Wshadow",
          "-Wcast-qual", "-Wundef", "-pedantic", "-Werror"]  # fmt: skip
AVR = ["-mmcu=atmega328p", "-std=c11", "-Os", "-ffreestanding", f"-I{FIRMWARE}",
       "-ffunction-sections", "-fdata-sections", "-Wl,--gc-sections"]  # fmt: skip
QEMU = ["qemu-system-arm", "-icount", "shift=6,sleep=off", "-nographic",
        "-monitor", "none", "-serial", "none", "-chardev", "file,id=out,path=output",
        "-semihosting-config", "enable=on,target=native,chardev=out"]  # fmt: skip


def execute(command: Sequence[str | Path], cwd: str | None = None) -> str:
    """Returns the output; the file "input" in `cwd` is the standard input."""
    with open(f"{cwd}/input" if cwd else "/dev/null", "rb") as source:
        done = subprocess.run(
            command, stdin=source, cwd=cwd, capture_output=True, text=True,
            timeout=platforms.TIME_LIMIT_S, check=False,
        )  # fmt: skip
    if done.returncode != 0:
        words = " ".join(map(str, command))
        raise platforms.Failure(
            f"{words}: exit status {done.returncode}\n{done.stderr}"
        )
    return done.stdout


@dataclass
class Target:
    """A compiler for this host."""

    compiler: str
    flags: list[str]

    def requirements(self) -> list[str]:
        return [self.compiler]

    def missing(self) -> list[str]:
        return [
            name
            for name in self.requirements()
            if not shutil.which(name) and not Path("/usr/include", name).is_file()
        ]

    def build(self, source: Path, program: Path, *defines: str) -> Path:
        program.parent.mkdir(parents=True, exist_ok=True)
        options = [*STRICT, f"-I{TOP}/include", *(f"-D{text}" for text in defines)]
        execute([self.compiler, *options, source, *self.flags, "-o", program])
        return program.resolve()

    def run(self, program: Path, data: bytes) -> str:
        with tempfile.TemporaryDirectory() as directory:
            Path(directory, "input").write_bytes(data)
            return self.start(program, directory)

    def start(self, program: Path, directory: str) -> str:
        return execute([program], directory)


class CortexM(Target):
    def __init__(self, cpu: str) -> None:
        is_m0 = cpu.startswith("cortex-m0")
        board = "microbit" if is_m0 else "mps2"
        names = ("board_arm.c", "memory.c", "stack.c", f"counter_{board}.c")
        flags = [f"-mcpu={cpu}", "-mthumb", "-std=c11", "-Os", *platforms.BARE]
        flags += [f"-T{board}.ld", *(str(FIRMWARE / name) for name in names), "-lgcc"]
        super().__init__("arm-none-eabi-gcc", flags)
        self.machine = "microbit" if is_m0 else "mps2-an386"

    def requirements(self) -> list[str]:
        return [self.compiler, QEMU[0]]

    def start(self, program: Path, directory: str) -> str:
        execute([*QEMU, "-M", self.machine, "-kernel", program], directory)
        return Path(directory, "output").read_text("ascii")


class Avr(Target):
    def __init__(self) -> None:
        super().__init__("avr-gcc", [*AVR, str(FIRMWARE / "board_avr.c")])

    def requirements(self) -> list[str]:
        return [self.compiler, "cc", "simavr/sim_avr.h"]

    def start(self, program: Path, directory: str) -> str:
        runner, image = Path(directory, "runner"), Path(directory, "image")
        execute(["cc", "-O1", FIRMWARE / "simavr_runner.c", "-o", runner, "-lsimavr"])
        execute(["avr-objcopy", "-O", "binary", program, image])
        return execute([runner, image], directory)


def weather_rows() -> list[list[int]]:
    """Temperature, humidity, pressure and wind speed of the sample, in 100ths."""
    names = ("T (degC)", "rh (%)", "p (mbar)", "wv (m/s)")
    with open(TOP / "samples/jena.csv", encoding="utf-8") as file:
        return [[round(100 * float(r[n])) for n in names] for r in csv.DictReader(file)]

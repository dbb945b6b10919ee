"""release_files.py: builds the files of a release; make_release.sh runs it."""

import argparse
import hashlib
import io
import os
import platform
import re
import shutil
import subprocess
import sys
import tarfile
import zipfile
from pathlib import Path

import recorder_libraries
from zig_toolchain import ZIG_HOME, make_toolchain

TREE = Path(__file__).resolve().parents[1]
PACKAGE = TREE / "bindings/python"
WORK = TREE / "build/dist"
VERSION = re.findall(r'(?m)^version = "(.*)"',
                     (PACKAGE / "pyproject.toml").read_text("utf-8"))[0]
WHEEL_SIZE_MAX = 5_000_000
RECORDER_WHEEL_SIZE_MAX = 7_000_000
GLIBC_MINOR = 28
NOTICES = "THIRD-PARTY-NOTICES.txt"
# With -O3 throughout, Zig's wheels exceed their limits. Only -Xclang overrides it.
SMALL_CODE = "-Ccmake.define.QRES_COLD_FLAGS=SHELL:-Xclang -Os"
FILE_TOOLS_ONLY = "-Ccmake.define.QRES_FILE_TOOLS_ONLY="

# The platform tag and Zig's target.
ZIG_WHEELS = {
    "linux-x86_64": (f"manylinux_2_{GLIBC_MINOR}_x86_64",
                     f"x86_64-linux-gnu.2.{GLIBC_MINOR}"),
    "linux-arm64": (f"manylinux_2_{GLIBC_MINOR}_aarch64",
                    f"aarch64-linux-gnu.2.{GLIBC_MINOR}"),
    "macos-x86_64": ("macosx_11_0_x86_64", "x86_64-macos.11.0"),
    "macos-arm64": ("macosx_11_0_arm64", "aarch64-macos.11.0"),
}
RECORDER_WHEELS = {"linux-recorder": "x86_64", "linux-recorder-arm64": "aarch64"}
TARGETS = ("sdist", *ZIG_WHEELS, *RECORDER_WHEELS, "windows", "static", "debian-amd64",
           "debian-arm64", "debian-armhf")
LICENCES = {
    "cffi (generated code in the wheels)":
        next(ZIG_HOME.parent.glob("cffi-*.dist-info/licenses/LICENSE")),
    "Zig's runtime library (Linux and macOS)": ZIG_HOME / "LICENSE",
    "musl (the static command)": ZIG_HOME / "lib/libc/musl/COPYRIGHT",
    "zlib (Windows and the static command)": Path("/usr/share/doc/zlib1g/copyright"),
    "The MinGW-w64 runtime (Windows)":
        Path("/usr/share/doc/mingw-w64-common/copyright"),
    **recorder_libraries.LICENCES,
}


def run(*words: object) -> str:
    """Returns the output of a command, and shows it only after a failure."""
    done = subprocess.run(list(map(str, words)), stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, errors="replace", check=False)
    if done.returncode != 0:
        sys.exit(f"{done.stdout[-4000:]}\nfailed: {' '.join(done.args)}")
    return done.stdout


def run_backend(output: Path, *options: str) -> None:
    run(sys.executable, "-m", "build", "--no-isolation", "-o", output, *options,
        PACKAGE)


def build_wheel(output: Path, target: str, tag: str, toolchain: Path,
                *options: str, size_max: int = WHEEL_SIZE_MAX) -> Path:
    run_backend(output, "--wheel", f"-Cbuild-dir={WORK / target}",
                f"-Cwheel.tags=cp39-abi3-{tag}", f"-Ccmake.toolchain-file={toolchain}",
                "-Cbuild.tool-args=--quiet",
                "-Ccmake.define.CMAKE_EXE_LINKER_FLAGS=-s",
                "-Ccmake.define.CMAKE_SHARED_LINKER_FLAGS=-s",
                f"-Ccmake.define.QRES_NOTICES={output / NOTICES}", *options)
    wheel = output / f"qres-{VERSION}-cp39-abi3-{tag}.whl"
    if (size := wheel.stat().st_size) > size_max:
        sys.exit(f"{wheel}: {size:,} bytes exceed the limit of {size_max:,}")
    if tag.startswith("manylinux"):
        report = run(sys.executable, "-m", "auditwheel", "show", wheel)
        found = re.search(r'platform\s+tag:\s+"(manylinux_2_(\d+)\w+)', report)
        if not found or int(found[2]) > int(tag.split("_")[2]):
            sys.exit(f"auditwheel rejects the tag {tag}: {report}")
        print(f"auditwheel: consistent with {found[1]}")
    return wheel


def build_recorder_wheel(output: Path, target: str) -> None:
    """pip prefers it to the other Linux wheel wherever its newer glibc is present."""
    cpu = RECORDER_WHEELS[target]
    minor, directory = recorder_libraries.GLIBC_MINOR, WORK / "zig" / target
    toolchain = make_toolchain(directory, f"{cpu}-linux-gnu.2.{minor}")
    recorder_libraries.add_libraries(directory, cpu)
    build_wheel(output, target, f"manylinux_2_{minor}_{cpu}", toolchain,
                "-Ccmake.define.QRES_TWO_NAMES=ON", SMALL_CODE,
                f"{FILE_TOOLS_ONLY}OFF", size_max=RECORDER_WHEEL_SIZE_MAX)


def read_licences(output: Path) -> dict[str, bytes]:
    return {path.name: path.read_bytes()
            for path in (TREE / "LICENSE", output / NOTICES)}


def build_windows(output: Path) -> None:
    wheel = build_wheel(output, "windows", "win_amd64", TREE / "cmake/mingw.cmake",
                        "-Ccmake.define.QRES_COLD_FLAGS=-Os")
    files = read_licences(output)
    with zipfile.ZipFile(wheel) as source:
        files["qres.exe"] = source.read(f"qres-{VERSION}.data/scripts/qres.exe")
    with zipfile.ZipFile(output / f"qres-{VERSION}-windows-x86_64.zip", "w") as archive:
        for name, data in files.items():
            archive.writestr(zipfile.ZipInfo(name), data, zipfile.ZIP_DEFLATED)


def build_static(output: Path) -> None:
    build = WORK / "static"
    toolchain = make_toolchain(WORK / "zig/static", "x86_64-linux-musl")
    run("cmake", "-S", PACKAGE, "-B", build, "-G", "Ninja", "--toolchain", toolchain,
        "-DCMAKE_BUILD_TYPE=Release", "-DQRES_FILE_TOOLS_ONLY=ON",
        f"-DPython_EXECUTABLE={sys.executable}")
    run("cmake", "--build", build, "--target", "qres")
    command = build / "tree/qres"
    stem = f"qres-{VERSION}-linux-x86_64"
    files = {"qres": command.read_bytes(), **read_licences(output)}
    with tarfile.open(output / f"{stem}.tar.gz", "w:gz") as archive:
        for name, data in files.items():
            entry = tarfile.TarInfo(f"{stem}/{name}")
            entry.size, entry.mtime = len(data), int(command.stat().st_mtime)
            entry.mode = 0o755 if name == "qres" else 0o644
            archive.addfile(entry, io.BytesIO(data))


def build_target(output: Path, target: str) -> None:
    if target in ZIG_WHEELS:
        tag, triple = ZIG_WHEELS[target]
        build_wheel(output, target, tag, make_toolchain(WORK / "zig" / target, triple),
                    SMALL_CODE, f"{FILE_TOOLS_ONLY}ON")
    elif target in RECORDER_WHEELS:
        build_recorder_wheel(output, target)
    elif target == "windows":
        build_windows(output)
    elif target == "static":
        build_static(output)
    elif target == "sdist":
        run_backend(output, "--sdist")
    else:
        run(TREE / "tools/install-packages", "debian")
        log = run(TREE / "packaging/make_packages.sh", output, target.split("-")[1])
        print(*re.findall(r"(?m)^digest .*", log), sep="\n")
        shutil.rmtree(output / "qres_uplink")  # its zip file remains


def write_checksums(output: Path) -> None:
    """Includes the files of earlier runs, so targets can be built separately."""
    lines = []
    for path in [output / NOTICES, *sorted(output.glob(f"*qres*{VERSION}*"))]:
        if path.is_file():
            data = path.read_bytes()
            lines.append(f"{hashlib.sha256(data).hexdigest()}  {path.name}\n")
            print(f"{len(data):>11,}  {path.name}")
    (output / "SHA256SUMS").write_text("".join(lines))


def main() -> None:
    parser = argparse.ArgumentParser(
        prog="make_release.sh", description="Builds the release files and checksums.")
    parser.add_argument("output", metavar="DIRECTORY", type=Path,
                        help="receives the files")
    parser.add_argument("targets", metavar="TARGET", nargs="*", default=TARGETS,
                        help=f"{', '.join(TARGETS)}, or the part of a name before its "
                        "hyphen (default: all)")
    options = parser.parse_args()
    targets: list[str] = []
    for name in options.targets:
        matches = [one for one in TARGETS if name in (one, one.split("-")[0])]
        if not matches:
            parser.error(f"unknown target '{name}'; expected {', '.join(TARGETS)}")
        targets += matches
    if platform.machine() != "x86_64":
        parser.error("the release is built on Debian 12 for x86-64")
    if os.geteuid() != 0 and any(one.startswith("debian") for one in targets):
        parser.error("the Debian packages require root; use sudo or name other targets")
    for name in "CC", "CFLAGS", "CPPFLAGS", "LDFLAGS":  # they suit only this machine
        os.environ.pop(name, None)
    output = options.output.resolve()
    output.mkdir(parents=True, exist_ok=True)
    (output / "SHA256SUMS").unlink(missing_ok=True)
    (output / NOTICES).write_text("\n".join(
        f"==== {title} ====\n\n{path.read_text('utf-8')}"
        for title, path in LICENCES.items()), "utf-8")
    for target in dict.fromkeys(targets):
        print(f"== {target}", flush=True)
        build_target(output, target)
    write_checksums(output)


if __name__ == "__main__":
    main()

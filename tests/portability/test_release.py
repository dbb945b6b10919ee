"""test_release.py: each way to install the Python package, and the release files.

Usage: test_release.py [CASE...]. The cases linux, training, arm64 and two_processors*
require root, and free_threaded requires micromamba. Release files are built as needed,
unless $QRES_RELEASE names a directory that has them.
"""

import gzip
import os
import re
import shlex
import shutil
import subprocess
import sys
from functools import partial
from pathlib import Path

from cross_builds import ROOT, run, run_cases

sys.path.insert(0, str(ROOT / "tests/support"))
sys.path.insert(0, str(ROOT / "tests/windows"))

import wine
from mixed_swarm import Installation, train

PACKAGE = ROOT / "bindings/python"
FIRST_USE = PACKAGE / "tests/first_use.py"
FIRST_TRAINING = PACKAGE / "tests/first_training.py"
LIBRARIES = re.findall(r"(?m)^(?:cffi|duckdb|numpy|pandas)==.*",
                       (PACKAGE / "tests/requirements.txt").read_text())
UNOPTIMISED = dict(os.environ, SKBUILD_CMAKE_BUILD_TYPE="None")


def install_and_use(work, *source, **options):
    python = work / "venv/bin/python"
    run(sys.executable, "-m", "venv", "--without-pip", work / "venv")
    run(sys.executable, "-m", "pip", "--python", python, "install", "--no-compile",
        *LIBRARIES, *source, **options)
    run(python, FIRST_USE, ROOT, cwd=work)
    return python


def check_handover(work, own):
    """A qres with only the file tools does not hide the commands of a complete one."""
    def qres(path, *words):
        done = subprocess.run(["qres", *words], env={"PATH": path}, cwd=work,
                              capture_output=True, text=True, check=False)
        return done.returncode, done.stdout

    (work / "full").mkdir()
    full = work / "full/qres"
    full.write_text('#!/bin/sh\necho "$1|$3"; exit 7\n')
    full.chmod(0o755)
    path = f"{own}:{own}::/absent:{full.parent}"
    for command in "swarm", "cert", "proof":
        assert qres(path, command, "init", "a b") == (7, f"{command}|a b\n")
    assert qres(path, "info", "absent.qres") == (3, "")
    assert qres(f"{own}:full", "swarm", "init", "a") == (5, "")
    shutil.copy(own / "qres", full)
    assert qres(path, "swarm", "init", "a") == (5, "")


def checkout(work):
    run(install_and_use(work, "./bindings/python", cwd=ROOT), FIRST_TRAINING)


def build_sdist(work):
    run(sys.executable, "-c", "import sys, scikit_build_core.build as backend; "
        "backend.build_sdist(sys.argv[1])", work, cwd=PACKAGE)
    return next(work.glob("*.tar.gz"))


def sdist(work):
    """As on a machine without the recorder's libraries."""
    environment = dict(UNOPTIMISED, CMAKE_ARGS="-DSODIUM_INCLUDE_DIR=OFF")
    python = install_and_use(work, build_sdist(work), env=environment)
    check_handover(work, python.parent)
    assert not python.with_name("qresd").exists()


def sdist_with_recorder(work):
    run(install_and_use(work, build_sdist(work), env=UNOPTIMISED), FIRST_TRAINING)


def git_url(work):
    install_and_use(work, f"git+{ROOT.as_uri()}#subdirectory=bindings/python",
                    env=UNOPTIMISED)


def editable(work):
    python = install_and_use(work, "-e", PACKAGE, env=UNOPTIMISED)
    found = run(python, "-c", "import qres; print(qres.__file__)", cwd=work)
    assert found == f"{PACKAGE}/qres/__init__.py\n", found


def free_threaded(work):
    """DuckDB has no wheel for this interpreter, so first_use.py cannot run."""
    python = work / "conda/bin/python"
    run("micromamba", "create", "-qy", "-p", work / "conda", "-c", "conda-forge",
        "--override-channels", "python-freethreading=3.14", "pip")
    run(python, "-m", "pip", "wheel", "--no-deps", "-w", work, PACKAGE, env=UNOPTIMISED)
    wheel, = work.glob("qres-*-cp314-cp314t-*.whl")
    run(python, "-m", "pip", "install", f"{wheel}[pandas]")
    run(python, PACKAGE / "tests/test_threads.py", ROOT, python.with_name("qres"))
    run(python, FIRST_TRAINING)


def release_file(work, target, pattern):
    """make_release.sh checks the size of a wheel and runs auditwheel."""
    directory = Path(os.environ.get("QRES_RELEASE", work / target)).resolve()
    if not directory.exists():
        run(ROOT / "packaging/make_release.sh", directory, target)
    path, = directory.glob(pattern)
    assert f"{path.name}: OK" in run("sha256sum", "-c", "SHA256SUMS", cwd=directory)
    return path


def use_in_minimal_root(work, wheel, script, *libraries):
    run(sys.executable, "-m", "pip", "download", "-d", work / "wheels", wheel,
        *libraries)
    run(ROOT / "tools/in-minimal-root",
        "apt-get update -q && apt-get install -qy --no-install-recommends python3-venv "
        "tzdata && ! command -v cc && ! command -v gcc && python3 -m venv /venv && "
        "/venv/bin/pip install --no-compile --no-index /srv/files/*.whl && "
        f"/venv/bin/python {shlex.quote(str(script.relative_to(ROOT)))} .",
        env=dict(os.environ, ROOT_FILES=work / "wheels"))


def linux(work):
    wheel = release_file(work, "linux-x86_64", "*manylinux_2_28_x86_64.whl")
    use_in_minimal_root(work, wheel, FIRST_USE, *LIBRARIES)


def training(work):
    wheel = release_file(work, "linux-recorder", "*manylinux_2_34_x86_64.whl")
    run(install_and_use(work, wheel).with_name("qresd"), "--version")
    use_in_minimal_root(work, wheel, FIRST_TRAINING)


def install_on_arm64(work, wheel, *libraries):
    """Debian's Python for ARM64 runs pip. Returns that environment and its emulator."""
    root, python = work / "root", work / "arm64/bin/python"
    run("debootstrap", "--download-only", "--variant=minbase", "--arch=arm64",
        "--include=python3", "bookworm", work / "debian",
        *os.environ.get("DEBIAN_MIRROR", "").split())
    for package in work.glob("debian/var/cache/apt/archives/*.deb"):
        if package.name.startswith(("lib", "python", "zlib")):
            run("dpkg-deb", "-x", package, root)
    run(sys.executable, "-m", "pip", "download", "--only-binary=:all:",
        *(f"--platform=manylinux_2_{minor}_aarch64" for minor in (17, 28, 34)),
        "--python-version=3.11", "-d", work / "wheels", "pip", wheel, *libraries)
    emulator = ["qemu-aarch64-static", "-L", root, "-cpu", "cortex-a53"]
    run(*emulator, root / "usr/bin/python3", "-m", "venv", "--without-pip",
        work / "arm64")
    run(*emulator, python, next(work.glob("wheels/pip-*")) / "pip", "install",
        "--no-compile", "--no-index", "--find-links", work / "wheels", wheel,
        *libraries)
    return python, emulator


def arm64(work):
    wheel = release_file(work, "linux-arm64", "*manylinux_2_28_aarch64.whl")
    python, emulator = install_on_arm64(work, wheel, *LIBRARIES)
    run(*emulator, python, FIRST_USE, ROOT, *emulator, python.with_name("qres"))


def two_processors(work, variants):
    """The ARM64 members have the processors of the Raspberry Pi 3, 4 and 5."""
    x86_wheel = release_file(work, "linux-recorder", "*_2_34_x86_64.whl")
    arm_wheel = release_file(work, "linux-recorder-arm64", "*_2_34_aarch64.whl")
    x86 = Installation(install_and_use(work, x86_wheel))
    python, emulator = install_on_arm64(work, arm_wheel)
    arms = [Installation(python, *emulator, *options) for options in (
        (), ("-cpu", "cortex-a72"), ("-cpu", "cortex-a76", "-p", "16384"))]
    for number, options in enumerate(variants):
        train(work / f"swarm-{number}", x86, arms, *options)


def static(work):
    """Runs in a root that contains no other file."""
    shutil.unpack_archive(release_file(work, "static", "*linux-x86_64.tar.gz"), work)
    root, = work.glob("qres-*")
    text = (ROOT / "samples/jena.csv").read_bytes()
    (root / "a.csv.gz").write_bytes(gzip.compress(text))
    qres = partial(run, "unshare", "--map-root-user", "--root", root, "/qres")
    qres("compress", "a.csv.gz", "-o", "a.qres", "--threads", 2, "--group", 500)
    qres("decompress", "a.qres", "-o", "b.csv")
    assert (root / "b.csv").read_bytes() == text


def windows(work):
    shutil.unpack_archive(release_file(work, "windows", "*windows-x86_64.zip"), work)
    original = Path(shutil.copy(ROOT / "samples/jena.csv", work))
    with wine.session() as environment:
        qres = partial(run, "wine", "qres.exe", cwd=work, env=environment)
        qres("compress", "jena.csv", "-o", "a.qres")
        qres("decompress", "a.qres", "-o", "b.csv")
    assert (work / "b.csv").read_bytes() == original.read_bytes()


def macos(cpu, work):
    wheel = release_file(work, f"macos-{cpu}", f"*macosx*{cpu}.whl")
    shutil.unpack_archive(wheel, work, "zip")
    module = work / "qres/_native.abi3.so"
    command, = work.glob("*.data/scripts/qres")
    assert ") external _PyInit__native" in run("llvm-nm-14", "-m", module)
    for path in module, work / "qres/qres.duckdb_extension", command:
        headers = run("llvm-objdump-14", "--macho", "-p", path)
        assert re.search(rf"MH_MAGIC_64 +{cpu.upper()} ", headers), headers
        assert "minos 11.0" in headers and (cpu != "arm64" or "SIGNATURE" in headers)
        libraries = re.findall(r"LC_LOAD_DYLIB\n.*\n +name (\S+)", headers)
        assert sorted(libraries) == ["/usr/lib/libSystem.B.dylib",
                                     "/usr/lib/libz.1.dylib"], libraries
        # Only the interpreter's symbols may be left to the loader.
        unresolved = {name.lstrip("_")[:2] for name in re.findall(
            r"\(undefined\) .*external (.*)", run("llvm-nm-14", "-m", path))
            if "(from lib" not in name}
        assert unresolved == ({"Py"} if path == module else set()), unresolved


def cpu_features(work):
    """The stand-in for the compiler's runtime agrees with it on every feature used."""
    features = {name for part in ("core", "host", "include")
                for path in (ROOT / part).rglob("*.[ch]")
                for name in re.findall(r'__builtin_cpu_supports\("[^"]+"\)',
                                       path.read_text())}
    (work / "a.c").write_text("#include <stdio.h>\nint main(void) {" + "".join(
        f'printf("%d", !!{call});' for call in sorted(features)) + "}")
    run("cc", "a.c", "-o", "runtime", cwd=work)
    run("cc", "a.c", ROOT / "packaging/cpu_model.c", "-o", "own", cwd=work)
    for cpu in "Nehalem", "SandyBridge", "Haswell":
        expected, found = (run("qemu-x86_64-static", "-cpu", cpu, work / name)
                           for name in ("runtime", "own"))
        assert found == expected and found.endswith("1") == (cpu == "Haswell"), found


CASES = {**{case.__name__: case for case in (
    checkout, sdist, sdist_with_recorder, git_url, editable, free_threaded, linux,
    training, arm64, static, windows, cpu_features)},
    "two_processors": partial(two_processors, variants=[[], ["--bits", "64"]]),
    "two_processors_masked": partial(two_processors,
                                     variants=[["--masked", "--group", "3"]]),
    **{f"macos-{cpu}": partial(macos, cpu) for cpu in ("arm64", "x86_64")}}
sys.exit(run_cases(CASES, ()))

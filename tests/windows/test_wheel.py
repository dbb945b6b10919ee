"""test_wheel.py: installs the wheel in a Windows Python and uses it under Wine.

Usage: test_wheel.py SOURCE WORK [--long [SCRIPT...]]. SOURCE is a Windows build
directory or a wheel. Python and its packages stay in WORK. --long adds the tests of
the Python package.
"""

import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

import wine

HERE = Path(__file__).resolve().parent
TREE = HERE.parents[1]
TESTS = TREE / "bindings/python/tests"
SOURCE, WORK = (Path(name).resolve() for name in sys.argv[1:3])
IS_LONG = "--long" in sys.argv
HOME = WORK / "python"
PIP = (sys.executable, "-m", "pip", "-q", "--disable-pip-version-check")
# Wine has no I/O counters, and its /proc/self is that of its server.
WINE = ("sh", "-c", 'QRES_UNIX_PID=$$ exec wine "$@"', "sh")
# The tests leave files open, and Wine then cannot delete their directory. Dask's
# scheduler spins until the clock repeats a value, which Wine's finer clock never does.
SITE_CUSTOMIZE = """import shutil, tempfile, time
time.time = lambda *_, precise=time.time: precise() * 64 // 1 / 64
tempfile.TemporaryDirectory._rmtree = staticmethod(
    lambda name, **_: shutil.rmtree(name, ignore_errors=True))
"""


def run(*words, **options):
    subprocess.run(words, check=True, stdin=subprocess.DEVNULL, **options)


def windows_path(path):
    return "Z:" + str(path).replace("/", "\\")


def install_python():
    names = ".+" if IS_LONG else "cffi|duckdb|numpy|pandas"
    packages = re.findall(rf"(?m)^(?:{names})==.*",
                          (TESTS / "requirements.txt").read_text())
    packages += ["colorama", "tzdata"]  # pip evaluates markers for this machine
    stamp = HOME / "installed.txt"
    if stamp.exists() and set(packages) <= set(stamp.read_text().splitlines()):
        return
    if shutil.which("micromamba") is None:
        print("micromamba not found; it is required to install Python for Windows")
        sys.exit(77)
    shutil.rmtree(HOME, ignore_errors=True)
    run("micromamba", "create", "-qy", "-p", HOME, "--platform", "win-64",
        "--override-channels", "-c", "conda-forge", "python=3.11")
    shutil.rmtree(HOME / "lib", ignore_errors=True)  # Wine would confuse it with Lib
    run(*PIP, "install", "--no-compile", "--platform=win_amd64", "--only-binary=:all:",
        "--python-version=3.11", "--target", HOME / "Lib/site-packages", *packages)
    run("x86_64-w64-mingw32-gcc", "-shared", HERE / "process_prng.c",
        "-o", HOME / "bcryptprimitives.dll")
    stamp.write_text("\n".join(packages))


def build_wheel(directory):
    run(*PIP, "wheel", "--no-deps", "--no-build-isolation", TESTS.parent,
        cwd=directory,
        env=dict(os.environ, SKBUILD_WHEEL_TAGS="cp39-abi3-win_amd64",
                 SKBUILD_CMAKE_TOOLCHAIN_FILE=TREE / "cmake/mingw.cmake",
                 SKBUILD_CMAKE_DEFINE=f"QRES_REUSE_BUILD={SOURCE}"))
    return next(Path(directory).glob("*.whl"))


def list_scripts():
    """Each script with its arguments, as in bindings/python/tests/CMakeLists.txt."""
    tree, command = windows_path(TREE), windows_path(HOME / "Scripts/qres.exe")
    scripts = {TESTS / "first_use.py": [tree]}
    if IS_LONG:
        scripts |= dict.fromkeys(sorted(TREE.glob("tests/compat/client_*.py")), [])
        scripts |= dict.fromkeys(sorted(TESTS.glob("test_*.py")), [tree, command])
        scripts[TESTS / "test_frames.py"] = ["100"]
    return {path: words for path, words in scripts.items()
            if path.stem in (sys.argv[4:] or [path.stem])}


def main():
    install_python()
    (HOME / "Lib/sitecustomize.py").write_text(SITE_CUSTOMIZE)
    failed = False
    with tempfile.TemporaryDirectory() as scratch, wine.session() as environment:
        wheel = SOURCE if SOURCE.is_file() else build_wheel(scratch)
        environment["WINEDLLOVERRIDES"] += ";ucrtbase=n,b"  # Wine's lacks functions
        for name in "TZ", "PYTHONDONTWRITEBYTECODE":
            environment.pop(name, None)
        environment |= {"PYTHONPYCACHEPREFIX": windows_path(WORK / "bytecode"),
                        "WINEPATH": windows_path(HOME / "Library/bin"),
                        "OPENBLAS_NUM_THREADS": "1"}
        run("wine", "winecfg", "-v", "win10", env=environment)

        def python(script, *words):
            # Only first_use.py names the encodings of its own text files.
            utf8 = {"PYTHONUTF8": str(int(script.stem != "first_use"))}
            return subprocess.run(
                [*WINE, HOME / "python.exe", windows_path(script), *words], input="",
                env=environment | utf8, cwd=scratch, stdout=subprocess.PIPE,
                stderr=subprocess.STDOUT, errors="replace", check=False)

        pip = next(HOME.glob("Lib/ensurepip/_bundled/pip-*.whl")) / "pip"
        done = python(pip, "install", "--no-index", "--no-deps", "--no-compile",
                      "--force-reinstall", windows_path(wheel))
        assert done.returncode == 0, done.stdout
        for script, words in list_scripts().items():
            done = python(script, *words)
            print(re.sub(r"(?m)^((?:not )?ok \d+ - )", rf"\1{script.stem}: ",
                         done.stdout))
            print(f"# {script.name}: exit code {done.returncode}", flush=True)
            failed |= done.returncode not in (0, 77)
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())

#!/usr/bin/env python3
"""test_shapes.py: the full build, the file tools, and missing libraries.

Usage: test_shapes.py CMAKE [CASE...]. These cases only configure. python.sdist
compiles and runs the file tools.
"""

import json
import re
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests/support"))

import tap  # noqa: E402

CMAKE, *NAMES = sys.argv[1:]
PACKAGE = ROOT / "bindings/python"
GUEST = ROOT / "tests/consumer/guest"
LIBRARIES = set(re.findall(r"(?m)^demo (\S+-dev)\b",
                           (ROOT / "tools/packages.txt").read_text())) - {"libc6-dev"}
# Hides all libraries.
BARE = ("-DCMAKE_FIND_ROOT_PATH=/absent", "-DCMAKE_FIND_ROOT_PATH_MODE_LIBRARY=ONLY",
        "-DCMAKE_FIND_ROOT_PATH_MODE_INCLUDE=ONLY")
ZLIB_ALONE = (*BARE, "-DZLIB_INCLUDE_DIR=/usr/include", "-DZLIB_LIBRARY=z")


def configure(work, source, *options):
    """Returns CMake's messages and the targets, which are None after an error."""
    api = work / "a build/.cmake/api/v1"
    (api / "query").mkdir(parents=True)
    (api / "query/codemodel-v2").touch()
    own = {ROOT: ["-DBUILD_TESTING=OFF"], GUEST: [f"-DQRES_TREE={ROOT}"], PACKAGE: []}
    done = subprocess.run(
        [CMAKE, "-S", source, "-B", work / "a build", "-GNinja", *own[source],
         *options], capture_output=True, text=True, check=False)
    if done.returncode != 0:
        return done.stderr, None
    (model,) = api.glob("reply/codemodel-*.json")
    targets = json.loads(model.read_text())["configurations"][0]["targets"]
    return done.stderr, {target["name"] for target in targets}


def programs_of(work, source, *options):
    log, targets = configure(work, source, *options)
    assert targets, log
    return targets & {"qres", "qresd", "qres-peers", "qres-sim"}


def refusal_of(work, source, *options):
    """Returns the packages and the options that the error names."""
    log, targets = configure(work, source, *options)
    assert targets is None and log.count("CMake Error") == 1, log
    return (set(re.findall(r"apt-get install (.*)", log)[0].split()),
            re.findall(r"-\S*QRES_FILE_TOOLS_ONLY=ON", log))


def full_build_has_all_programs(work):
    assert programs_of(work, ROOT) == {"qres", "qresd", "qres-peers", "qres-sim"}


def file_tools_need_only_zlib(work):
    assert programs_of(work, ROOT, *ZLIB_ALONE, "-DQRES_FILE_TOOLS_ONLY=ON") == {"qres"}


def error_names_all_packages(work):
    assert refusal_of(work, ROOT, *BARE) == (LIBRARIES, ["-DQRES_FILE_TOOLS_ONLY=ON"])


def error_names_only_missing_packages(work):
    packages, _ = refusal_of(work, ROOT, "-DCURL_INCLUDE_DIR=OFF", "-DXZ_LIBRARY=OFF")
    assert packages == {"libcurl4-openssl-dev", "liblzma-dev"}


def file_tools_require_zlib(work):
    refusal = refusal_of(work, ROOT, *BARE, "-DQRES_FILE_TOOLS_ONLY=ON")
    assert refusal == ({"zlib1g-dev"}, [])


def guest_has_the_core_without_any_library(work):
    log, targets = configure(work, GUEST, *BARE)
    assert targets and "libqres" in targets and "libqres_files" not in targets, log
    assert "no qres::files" in log and "zlib1g-dev" in log, log


def guest_has_the_file_library_with_zlib(work):
    log, targets = configure(work, GUEST, *ZLIB_ALONE)
    assert targets and "libqres_files_shared" in targets, log


def package_falls_back_to_the_file_tools(work):
    log, targets = configure(work, PACKAGE, *ZLIB_ALONE)
    assert targets and "qres" in targets and "qresd" not in targets, log
    assert "QRES_FILE_TOOLS_ONLY=OFF" in log, log


def package_does_not_lose_its_recorder(work):
    assert refusal_of(work, PACKAGE, "-DCURL_INCLUDE_DIR=OFF") == (
        {"libcurl4-openssl-dev"}, ["-Ccmake.define.QRES_FILE_TOOLS_ONLY=ON"])


CASES = (full_build_has_all_programs, file_tools_need_only_zlib,
         error_names_all_packages, error_names_only_missing_packages,
         file_tools_require_zlib, guest_has_the_core_without_any_library,
         guest_has_the_file_library_with_zlib, package_falls_back_to_the_file_tools,
         package_does_not_lose_its_recorder)
sys.exit(tap.run(CASES, NAMES, fixture=tap.temporary_directory))

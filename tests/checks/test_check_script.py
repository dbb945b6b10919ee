#!/usr/bin/env python3
"""test_check_script.py: ./check and its installer, in a project with one source file.

Usage: test_check_script.py [CASE...]. Prints TAP. The real package manager is never
on the PATH.
"""

import os
import shutil
import signal
import subprocess
import sys
from contextlib import contextmanager
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import tap
from recorder_fixture import wait_until

ROOT = Path(__file__).resolve().parents[2]
PROJECT = """
cmake_minimum_required(VERSION 3.20)
project(small C)
include(cmake/flags.cmake)
enable_testing()
include(cmake/test_groups.cmake)
message(STATUS "libabsent not found: no feature")
add_executable(warns warns.c)
target_link_libraries(warns qres_flags)
qres_test(warns GROUP main COMMAND warns)
foreach(name first second)
  qres_test(${name} LABELS bench:${name} COMMAND sh step.sh ${name})
endforeach()
set_tests_properties(second PROPERTIES DEPENDS first)
"""
STEP = """
echo $1 >>build/runs
echo ok 1 - a; echo ok 2 - b
[ ! -e build/$1.sh ] || . build/$1.sh
"""


class Project:
    def __init__(self, root):
        self.root, self.bin = root / "tree", root / "bin"
        for name in "cmake", "tools":
            shutil.copytree(ROOT / name, self.root / name)
        for name in "check", "CMakePresets.json":
            shutil.copy(ROOT / name, self.root)
        self.write("CMakeLists.txt", PROJECT)
        self.write("warns.c", "int main(void) { int unused; return 0; }\n")
        self.write("step.sh", STEP)
        self.bin.mkdir()
        for path in Path("/usr/bin").iterdir():
            if not path.name.startswith(("apt", "dpkg", "sudo", "systemctl")):
                (self.bin / path.name).symlink_to(path)
        for name in "cmake", "ctest", "ninja":
            self.add_program(name, f'exec "{shutil.which(name)}" "$@"')
        self.options = {"cwd": self.root, "env": {"PATH": str(self.bin)}, "text": True,
                        "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}

    def write(self, name, text):
        (self.root / name).parent.mkdir(exist_ok=True)
        (self.root / name).write_text(text)

    def add_program(self, name, text):
        (self.bin / name).unlink(missing_ok=True)
        (self.bin / name).write_text(f"#!/bin/sh\n{text}\n")
        (self.bin / name).chmod(0o755)

    def expect(self, command, status, *texts):
        done = subprocess.run(command.split(), check=False, **self.options)
        assert done.returncode == status, done.stdout
        assert all(text in done.stdout for text in texts), done.stdout

    def runs(self):
        """The tests that ran since the last call."""
        names = (self.root / "build/runs").read_text().split()
        self.write("build/runs", "")
        return names

    def imitate_debian(self, user):
        self.write("tools/packages.txt", "demo old|new\ndemo gone\ndemo plain\n")
        self.add_program("id", f"echo {user}")
        self.add_program("dpkg-query", '[ "$4" != dpkg ] || echo installed')
        self.add_program("apt-cache", "echo new; echo plain")
        self.add_program("apt-get", 'echo "apt-get $*"')


@contextmanager
def small_project():
    with tap.temporary_directory() as directory:
        yield Project(directory)


def warnings_fail_only_ci(project):
    project.expect("./check", 0, "would fail CI", "libabsent not found", "1 passed")
    project.expect("./check --require-all", 1, "the build failed")


def resumes_after_an_interruption(project):
    project.write("build/second.sh", "touch build/waits; sleep 600")
    with subprocess.Popen(["./check", "--bench"], start_new_session=True,
                          **project.options) as check:
        try:
            wait_until((project.root / "build/waits").exists, "the second test")
        finally:
            os.killpg(check.pid, signal.SIGKILL)
    assert project.runs() == ["first", "second"]
    project.write("build/second.sh", "")
    for expected in ["second"], ["first", "second"]:
        project.expect("./check --bench", 0, "cases: 4 passed, 0 failed")
        assert project.runs() == expected


def results_of_other_sources_count_only_on_request(project):
    project.write("build/second.sh", "echo not ok 3 - c")
    project.expect("./check --bench", 1, "4 passed, 1 failed")
    project.runs()
    project.write("build/second.sh", "")
    project.write("new.h", "")
    project.expect("./check --bench", 2, "the sources have changed")
    project.expect("./check bench:first", 0, "2 passed")
    project.expect("./check bench:firts", 2, "bench:first bench:second")
    assert project.runs() == ["first"]
    project.expect("./check --bench --resume", 0, "4 passed")
    assert project.runs() == ["second"]


def names_missing_programs_without_dpkg(project):
    project.expect("tools/install-packages --no-install demo", 0)
    (project.bin / "cmake").unlink()
    project.expect("tools/install-packages --no-install demo", 1, "programs: cmake;")
    project.expect("./check", 2, "the tests require cmake")


def installs_what_the_release_has(project):
    project.imitate_debian(user=0)
    project.expect("tools/install-packages demo", 0, "not installed: gone\n",
                   "--no-install-recommends new plain\n")


def names_the_command_without_sudo(project):
    project.imitate_debian(user=1000)
    project.expect("tools/install-packages demo", 0, "packages: old gone plain\n",
                   "as root, run: tools/install-packages demo\n")


CASES = (
    warnings_fail_only_ci,
    resumes_after_an_interruption,
    results_of_other_sources_count_only_on_request,
    names_missing_programs_without_dpkg,
    installs_what_the_release_has,
    names_the_command_without_sudo,
)
sys.exit(tap.run(CASES, sys.argv[1:], fixture=small_project))

#!/usr/bin/env python3
"""test_check_script.py: ./check, .ci/run, installer and costs, in a small project.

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
add_executable(warns warns.c)
target_link_libraries(warns qres_flags)
qres_test(warns GROUP main COMMAND warns)
foreach(name first second)
  qres_test(${name} LABELS bench:${name} COMMAND sh step.sh ${name})
endforeach()
set_tests_properties(second PROPERTIES DEPENDS first)
"""
GROUPS = """
qres_test(daemon.rules GROUP peers COMMAND sh step.sh rules)
qres_test(daemon.member GROUP peers COMMAND sh step.sh member)
qres_test(daemon.durability GROUP slow COMMAND sh step.sh durability)
qres_test(web.page GROUP web COMMAND sh step.sh page)
"""
TIERS = """\
quick 100 main
always 100 peers
slot-1 100 web
slot-2 100 slow
other 100 memory-files long:sanitize-recorder long:sanitize-swarm
    long:sanitize-shared
"""
COSTS = """\
reference compilation 0.2 0
other build.asan 1 0
memory-files warns 1 1
long:sanitize-recorder all 1 1
long:sanitize-shared all 1 1
long:sanitize-swarm all 1 1
"""
STEP = """
echo $1 >>build/runs
echo ok 1 - a; echo ok 2 - b
[ ! -e build/$1.sh ] || . build/$1.sh
"""


class Project:
    def __init__(self, root):
        self.root, self.bin = root / "tree", root / "bin"
        for name in ".ci", "cmake", "tools":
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
        environment = {"PATH": str(self.bin), "CCACHE_DIR": str(root / "cache")}
        self.options = {"cwd": self.root, "env": environment, "text": True,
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

    def add_tiers(self):
        self.write("CMakeLists.txt", PROJECT + GROUPS)
        self.write("warns.c", "int main(void) { return 0; }\n")
        self.write("tools/test_tiers.txt", TIERS)
        self.write("tools/test_costs.txt", COSTS)
        self.write(".ci/slot", "2\n")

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
    project.expect("./check", 0, "would fail CI", "1 passed")
    project.expect("./check --require-all", 1, "the build failed")


def a_pattern_builds_and_runs_only_its_tests(project):
    project.add_tiers()
    project.expect("./check -R rules -R ^web", 0, "4 passed")
    assert sorted(project.runs()) == ["page", "rules"]
    assert not (project.root / "build/dev/warns").exists()
    project.expect("./check -R warns", 0, "1 passed")
    project.expect("./check web -R rules", 2, 'no test matches "rules" in web')


def an_area_has_its_tests_of_every_group(project):
    project.add_tiers()
    project.write("CMakePresets.json", (ROOT / "CMakePresets.json").read_text().replace(
        "-fuse-ld=lld-14", ""))  # the group lint does not install it
    project.expect("./check recorder", 0, "4 passed")
    assert sorted(project.runs()) == ["durability", "rules"]


def ci_runs_the_committed_slot(project):
    project.add_tiers()
    project.expect(".ci/run", 0, "cases: 7 passed, 0 failed")
    assert sorted(project.runs()) == ["durability", "member", "rules"]
    project.write("build/page.sh", "echo not ok 3 - c")
    project.expect(".ci/run --slot 1", 1, "cases: 7 passed, 1 failed")
    project.expect(".ci/run --slot 3", 2, "unknown slot '3'")
    project.write("warns.c", "error")
    project.expect(".ci/run", 1, "cases: 6 passed, 1 failed")


def costs_must_be_recorded_and_within_budget(project):
    project.add_tiers()
    check = "tools/test_costs.py --check build/dev"
    project.expect(".ci/run --slot 1 2", 0)
    project.expect(check, 1, "daemon.rules has no cost", "quick has no build cost")
    results = " ".join(map(str, project.root.glob("build/*/*.xml")))
    project.expect(f"tools/test_costs.py --record {results}", 0)
    project.expect(check, 0, "other        5 of  100")
    project.write("tools/test_tiers.txt",
                  TIERS.replace("other 100", "other 4").replace("web", ""))
    project.expect(check, 1, "other exceeds its budget by 1.0 s", "web has no tier")


def a_long_tier_runs_only_its_labels(project):
    project.write("CMakeLists.txt", PROJECT + "".join(
        f"qres_test({name} LABELS long:{name} COMMAND sh step.sh {name})\n"
        for name in "abcd"))
    project.write("warns.c", "int main(void) { return 0; }\n")
    project.write("tools/test_tiers.txt",
                  "long-1 9 long:a\n  long:b\nlong-10 9 long:c\nrelease 9 long:d\n")
    for choice, expected in ("long-1", "ab"), ("--long", "abc"), ("--release", "d"):
        project.expect(f"./check {choice}", 0, " 0 failed")
        assert sorted(project.runs()) == list(expected)


def another_clone_compiles_nothing(project):
    project.expect("./check", 0)
    shutil.rmtree(project.root / "build")
    project.options["cwd"] = project.root.rename(project.root.with_name("other"))
    project.expect("./check --require-all", 1, "accepts no warnings")
    project.expect("ccache --print-stats", 0, "\ndirect_cache_hit\t1\n",
                   "\ncache_miss\t1\n")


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
    a_pattern_builds_and_runs_only_its_tests,
    an_area_has_its_tests_of_every_group,
    ci_runs_the_committed_slot,
    costs_must_be_recorded_and_within_budget,
    a_long_tier_runs_only_its_labels,
    another_clone_compiles_nothing,
    resumes_after_an_interruption,
    results_of_other_sources_count_only_on_request,
    names_missing_programs_without_dpkg,
    installs_what_the_release_has,
    names_the_command_without_sudo,
)
sys.exit(tap.run(CASES, sys.argv[1:], fixture=small_project))

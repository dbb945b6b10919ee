#!/usr/bin/env python3
"""test_counting.py: tools/count_cases.py on results written by hand.

One TAP row a rule. Each gives one JUnit file a build, and wants the sum.
"""

import subprocess
import sys
import tempfile
from pathlib import Path

TOOL = Path(__file__).resolve().parent.parent.parent / "tools/count_cases.py"


def test(name, status, output="", reason="SKIP_RETURN_CODE=77"):
    skipped = f'<skipped message="{reason}"/>' if status == "notrun" else ""
    return (f'<testcase name="{name}" time="1" status="{status}">{skipped}'
            f"<system-out>{output}</system-out></testcase>")


ROWS = [
    ("a test without rows is a case", [[test("a", "run")]], 0, (1, 0, 0)),
    ("rows are cases",
     [[test("a", "run", "1..2\nok 1 - x\nok 2 - y\n")]], 0, (2, 0, 0)),
    ("a failed row fails",
     [[test("a", "fail", "1..2\nok 1 - x\nnot ok 2 - y\n")]], 1, (1, 1, 0)),
    ("a crash loses the rows it did not reach",
     [[test("a", "fail", "1..3\nok 1 - x\n")]], 1, (1, 2, 0)),
    ("a failure after the last row is a case",
     [[test("a", "fail", "1..1\nok 1 - x\n")]], 1, (1, 1, 0)),
    ("a skipped row is neither",
     [[test("a", "run", "1..2\nok 1 - x # SKIP\nok 2 - y\n")]],
     0, (1, 0, 1)),
    ("a skipped test is neither",
     [[test("a", "notrun"), test("b", "run")]], 0, (1, 0, 1)),
    ("the same case in two builds is one",
     [[test("a", "run")], [test("a", "run")]], 0, (1, 0, 0)),
    ("one failure among builds is a failure",
     [[test("a", "run")], [test("a", "fail")]], 1, (0, 1, 0)),
    ("two rows of one name are two cases",
     [[test("a", "run", "1..2\nok 1 - x\nok 2 - x\n")]], 0, (2, 0, 0)),
    ("nothing ran is a failure", [[]], 1, (0, 0, 0)),
    ("a missing results file is a failure", [[test("a", "run")], None], 1, (1, 1, 0)),
    ("a missing program is a failure",
     [[test("a", "notrun", reason="Unable to find executable"), test("b", "run")]],
     1, (1, 1, 0)),
    ("a long failure prints one screen",
     [[test("a", "fail", "not ok 1 - x\n" + ("# " + "x" * 500 + "\n") * 5000)]],
     1, (0, 1, 0)),
    ("many failed rows print one screen",
     [[test("a", "fail", "1..5000\n")]], 1, (0, 5000, 0)),
]


STRICT = [
    ("a missing platform is a failure",
     [[test("matrix.a", "notrun"), test("b", "run")]], 1, (1, 1, 0)),
    ("a missing tool is a failure",
     [[test("daemon.a", "run", "1..2\nok 1 - x # SKIP\nok 2 - y\n")]],
     1, (1, 1, 0)),
    ("a row that does not apply is not",
     [[test("a", "run", "1..2\nok 1 - x # SKIP not applicable: root\nok 2 - y\n")]],
     0, (1, 0, 1)),
    ("a row that cmocka skips is not",
     [[test("a", "run", "1..2\nnot ok 1 # SKIP x\nok 2 - y\n")]], 0, (1, 0, 1)),
    ("a test that does not apply is not",
     [[test("a", "notrun", "1..0 # SKIP not applicable: root"), test("b", "run")]],
     0, (1, 0, 1)),
]
SCREEN_LINES, SCREEN_COLUMNS = 40, 200


def run(builds, *options):
    """Exit code and last line of the tool on these builds."""
    with tempfile.TemporaryDirectory() as folder:
        files = []
        for number, tests in enumerate(builds):
            files.append(Path(folder, f"build{number}", "junit.xml"))
            files[-1].parent.mkdir()
            if tests is not None:
                files[-1].write_text(f"<testsuite>{''.join(tests)}</testsuite>")
        done = subprocess.run([sys.executable, TOOL, *options, *files],
                              stdout=subprocess.PIPE, text=True)
    lines = done.stdout.splitlines()
    if len(lines) > SCREEN_LINES or max(map(len, lines)) > SCREEN_COLUMNS:
        return done.returncode, "more than one screen"
    return done.returncode, lines[-1]


def measures_descendants():
    """The CPU time of an orphan is counted, and a crash stays a failure."""
    spin = "while __import__('time').process_time() < 0.3: pass"
    script = ('orphan=$("$0" -c "$1" >&2 & echo $!)\n'
              "while kill -0 $orphan 2>/dev/null; do sleep 0.1; done; kill -9 $$")
    done = subprocess.run([sys.executable, TOOL.with_name("cpu_time.py"), "sh", "-c",
                           script, sys.executable, spin],
                          stdout=subprocess.PIPE, text=True)
    seconds = float(done.stdout.split("# CPU time: ")[1].split()[0])
    return done.returncode == 128 + 9 and seconds >= 0.25


def main():
    failures = 0
    print(f"1..{len(ROWS) + len(STRICT) + 1}")
    for number, row in enumerate(ROWS + STRICT, 1):
        name, builds, code, sums = row
        options = ["--require-all"] if row in STRICT else []
        wanted = code, "cases: %d passed, %d failed, %d skipped" % sums
        got = run(builds, *options)
        failures += got != wanted
        print(f"{'ok' if got == wanted else 'not ok'} {number} - {name}")
        if got != wanted:
            print(f"# got {got}")
    is_measured = measures_descendants()
    print(f"{'ok' if is_measured else 'not ok'} {number + 1} - CPU time of descendants")
    sys.exit(1 if failures or not is_measured else 0)


main()

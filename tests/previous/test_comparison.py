#!/usr/bin/env python3
"""test_comparison.py: which differences run_previous.py ignores and reports."""

import pickle
import shutil
import subprocess
import sys
from functools import partial
from unittest import TestCase

import accepted
import python_rules
from compare import differences
from run_previous import HERE, ROOT, Release, tap
from wording import Wording, literals, phrases_of

BOTH = ["reads 0 too high", "reads 0 too low", "0 rows", "is truncated"]
WORDING = Wording(phrases_of([*BOTH, "Event at row 0", "cannot parse"]),
                  phrases_of([*BOTH, "Alert at row 0", "failed to read", "new hint"]))
ERROR = "qres: a: cannot parse (QRES_E_DATA at byte 9)"
REPORT = '{\n  "bytes": 53,\n  "list": [\n    {"row": 1}\n  ],\n  "rows": 3\n}'
SUMMARY = "a.qres: 3 rows, 90 -> 30 bytes (ratio 3.00)"
INFO = "v  real  i64    3.989   349  format fixed(2); integer; error bound 5; lanes"
HELP = "Usage: qres cat\n  --rows N  some rows"

# The expected output, a part of it, and the replacement for that part.
IGNORED = {
    "version": ("qres 0.6.0", "6", "7"),
    "compressed size": (SUMMARY, "30 bytes (ratio 3", "9 bytes (ratio 10"),
    "column size": (INFO, " 3.989   349", "13.989  1349"),
    "encoding": (INFO, "lanes", "range coder"),
    "error text": (ERROR, "cannot parse", "failed to read"),
    "report text": ("Event at row 9", "Event", "Alert"),
    "new warning": ("1,2", "1,2", "qres: warning: late\n1,2"),
    "new hint": ("1,2", "1,2", "1,2\nnew hint"),
    "longer help": (HELP, "some rows", "a range\n  --all"),
    "JSON size": (REPORT, "53", "54"),
    "new JSON object": (REPORT, "3\n}", '3,\n  "more": {\n    "rows": 1\n  }\n}'),
    "new nested key": (REPORT, "1}", '1, "rows": 2}'),
    "omitted lines": ("a\n...\nb", "...", "1\n2"),
}
REPORTED = {
    "exit code": ("0", "0", "2"),
    "exit code before a message": ("2 qres: wrong", "2", "3"),
    "result code": (ERROR, "DATA", "IO"),
    "new error": ("1", "1", f"1\n{ERROR}"),
    "warning becomes an error": ("qres: late", "late", "late\nTry: qres --help"),
    "lost warning": ("qres: late\n1", "qres: late\n", ""),
    "row count": (SUMMARY, "3 rows", "2 rows"),
    "original size": ("a.csv: 3 rows, 90 bytes", "90", "91"),
    "column type": (INFO, "real", "text"),
    "error bound": (INFO, "bound 5", "bound 6"),
    "value in a new text": ("Event at row 9", "Event at row 9", "Alert at row 8"),
    "name in a new text": ("pump: Event at row 9", "pump: Event", "fan: Alert"),
    "another old text": ("B reads 2 too high", "high", "low"),
    "additional finding": ("1", "1", "1\nB reads 2 too high"),
    "cell like a size": ("1,20 bytes", "20", "21"),
    "cell like a message": ("1,Event at row 9", "Event", "Alert"),
    "row order": ("1,2\n3,4", "1,2\n3,4", "3,4\n1,2"),
    "line ending": ("1,2", "2", "2\r"),
    "column in JSON Lines": ('{"a": 1}', "}", ', "b": 2}'),
    "renamed JSON key": (REPORT, "bytes", "coded_bytes"),
    "type of a JSON size": (REPORT, "53", '"53"'),
    "JSON value": (REPORT, "1}", "2}"),
    "JSON element": (REPORT, "1}", '1},\n    {"row": 1}'),
    "lost option": (HELP, "--rows", "--range"),
}
PYTHON_TEST = """import unittest, warnings
class Notice(UserWarning): pass
def test_values():
    assert 1 + 1 == 3
    assert "pump" in "fan"
    assert "cannot parse" in ""
    with unittest.TestCase().assertRaisesRegex(KeyError, "x"): int("x")
def other_case(): raise OSError
def test_wording():
    assert "cannot parse" in "a: failed to read"
    assert (1, "Alert at row 9") == (1, "Event at row 9")
    with unittest.TestCase().assertRaisesRegex(ValueError, "other"): int("x")
def test_notices():
    warnings.simplefilter("error")
    warnings.warn("is truncated", Notice)
    with warnings.catch_warnings(record=True, action="always") as caught:
        warnings.warn("new hint", Notice)
    assert not caught
def test_raising():
    try: warnings.warn("is truncated", Notice)
    except Notice: pass
    else: raise AssertionError
    with unittest.TestCase().assertRaises(AssertionError): assert False
for case in test_values, other_case, test_wording, test_notices, test_raising:
    try: case(); print("ok 1 -", case.__name__)
    except Exception: print("not ok 1 -", case.__name__)
raise SystemExit(3)
"""


def compares(is_reported, expected, old, new, _):
    assert old in expected
    found = differences(expected.split("\n"), expected.replace(old, new).split("\n"),
                        "qres info --json", WORDING)
    assert bool(found) == is_reported, found


def phrases_come_from_literals(tree):
    (tree / "apps").mkdir()
    (tree / "apps/a.c").write_text('/* "a comment" */ f(\'"\', "%s at " "row %zu\\n");')
    assert phrases_of(literals(tree)) == {"at row", "row 0", "at row 0"}


def an_entry_accepts_only_its_differences(_):
    advice = partial(accepted.advice, "cli/a")
    found = ["exit 1 - 2", "stdout 1 + 17,\r "]
    with_gain = advice(found, []).replace("GAIN", "no lost rows")
    with_step = advice(found, []).replace("STEP", "pass --time")
    entry = with_gain.replace("STEP", "pass --time")
    for text in (with_gain, with_step, entry.replace("  upgrade: pass --time\n", ""),
                 entry.partition("\n  exit")[0]):
        TestCase().assertRaises(ValueError, accepted.read, text)
    listed = accepted.read(entry)["cli/a"]
    assert not advice(found, listed)
    assert not advice(found, [line.replace("17", "<number>") for line in listed])
    assert "add this" in advice([*found, "stdout 2 - 5"], listed)
    assert "add this" in advice(found * 2, listed)
    assert "no longer" in advice(found[:1], listed)
    assert advice(*(differences(["0"], list(x), "", WORDING) for x in ("012", "021")))


def the_committed_list_is_valid(_):
    accepted.read((HERE / "accepted.txt").read_text())


def python_cases_report_each_difference(tree):
    (tree / "bin").mkdir()
    (tree / "bin/python").symlink_to(sys.executable)
    (tree / "installed").touch()
    (tree / "wording").write_bytes(pickle.dumps(WORDING))
    (tree / "a.py").write_text(python_rules.rewrite(PYTHON_TEST))
    release = Release.__new__(Release)
    release.tree = release.build = release.venv = tree
    found = release.run_python_test(tree / "a.py", [])
    assert [line.split()[1] for line in found[:4]] == ["4", "5", "6", "7"], found
    assert found[0] == "test_values 4 assert 1 + 1 == 3 -> AssertionError 2"
    assert found[3].endswith("-> ValueError")
    assert found[4:] == ["other_case stopped -> OSError",
                         "script exit code 3 after 5 cases"], found


def a_shallow_clone_gets_advice(tree):
    if not shutil.which("git"):
        raise tap.Skip("git is not installed")
    subprocess.run(["git", "init", "-q", tree], check=True)
    shutil.copytree(HERE, tree / "tests/previous")
    (tree / "tests/support").symlink_to(ROOT / "tests/support")
    for name in ".git/shallow", "qres", "CMakeCache.txt":
        (tree / name).touch()
    done = subprocess.run([tree / "tests/previous/run_previous.py", tree],
                          capture_output=True)
    assert done.returncode == 77 and b"git fetch --unshallow" in done.stdout, done


sys.exit(tap.run([
    *((f"allows: {name}", partial(compares, False, *x)) for name, x in IGNORED.items()),
    *((f"finds: {name}", partial(compares, True, *x)) for name, x in REPORTED.items()),
    phrases_come_from_literals, an_entry_accepts_only_its_differences,
    the_committed_list_is_valid, python_cases_report_each_difference,
    a_shallow_clone_gets_advice,
], sys.argv[1:], fixture=tap.temporary_directory))

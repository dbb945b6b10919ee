#!/usr/bin/env python3
"""count_cases.py: counts the cases in the JUnit files that ctest wrote.

Usage: count_cases.py [--require-all] FILE... A case is a TAP row that a test
printed, or a test that printed none. A case that ran in several builds is one
case, failed if it failed in any, skipped if it ran in none. Rows that a test
announced and did not reach have failed. A missing file, and a test that failed
without a failed row, are failed cases of their own. With --require-all, a
skipped case fails, unless its reason begins with "not applicable".

Prints the ten tests with the most CPU time, an excerpt of each failure and the
sum. Exits with 1 if a case failed or none passed.
"""

import re
import sys
from collections import Counter
from dataclasses import dataclass
from pathlib import Path
from xml.etree import ElementTree

ROW = re.compile(r"^(ok|not ok) (\d+) ?(?:- )?(.*)$", re.MULTILINE)
PLAN = re.compile(r"^1\.\.(\d+)$", re.MULTILINE)
CPU_TIME = re.compile(r"^# CPU time: ([\d.]+) s$", re.MULTILINE)  # from cpu_time.py
INAPPLICABLE = "# SKIP not applicable"  # no package would make the case run
# The outcome of a case in several builds is the last of these.
OUTCOMES = ("skipped", "not applicable", "passed", "failed")
EXCERPT_LINES = 24
EXCERPT_COLUMNS = 160
EXCERPT_COUNT = 5  # further failed tests get one line each
SKIPPED_COUNT = 20


@dataclass
class Test:
    """One run of a CTest test."""

    directory: Path
    name: str
    status: str
    seconds: float
    output: str

    @property
    def cpu_seconds(self) -> float:
        return sum(float(seconds) for seconds in CPU_TIME.findall(self.output))


def read_tests(path: Path) -> list[Test]:
    if not path.is_file():
        return [Test(path.parent, path.name, "failed", 0,
                     f"{path} is missing: its tests did not run")]
    tests = []
    for test in ElementTree.parse(path).iter("testcase"):
        status = {"run": "passed", "fail": "failed"}.get(test.get("status", ""),
                                                         "skipped")
        output = test.findtext("system-out") or ""
        # CTest also lists as skipped a test whose program or fixture is missing.
        skip = test.find("skipped")
        if skip is not None and not skip.get("message", "").startswith("SKIP_"):
            status = "failed"
        elif status == "skipped" and INAPPLICABLE in output:
            status = "not applicable"
        tests.append(Test(path.parent, test.get("name", ""), status,
                          float(test.get("time", 0)), output))
    return tests


def rows_of(output: str) -> list[tuple[str, str]]:
    """Returns the name and outcome of each TAP row."""
    rows: list[tuple[str, str]] = []
    names = set()
    for verdict, number, text in ROW.findall(output):
        name, skip, reason = text.partition("# SKIP")
        outcome = "passed" if verdict == "ok" else "failed"
        if skip and not name:
            # cmocka prints the name in place of a reason. Its tests run no tools:
            # they are skipped without a CPU feature or IPv6.
            name, outcome = reason, "not applicable"
        elif skip:
            outcome = "not applicable" if INAPPLICABLE in text else "skipped"
        name = name.strip() or f"row {number}"
        if name in names:
            name += f" (row {number})"
        names.add(name)
        rows.append((name, outcome))
    planned = sum(int(count) for count in PLAN.findall(output))
    return rows + [(f"row {n + 1} was not reached", "failed")
                   for n in range(len(rows), planned)]


def cases_of(test: Test) -> list[tuple[str, str]]:
    """Returns the name and outcome of each case."""
    cases = [(f"{test.name}: {name}", outcome)
             for name, outcome in rows_of(test.output)]
    if not cases:
        return [(test.name, test.status)]
    if test.status != "passed" and all(o != test.status for _, o in cases):
        cases.append((f"{test.name} (as a whole)", test.status))
    return cases


def excerpt(output: str) -> list[str]:
    """Returns the lines around the first failed row, or the last lines."""
    lines = [line for line in output.splitlines() if line[:3] not in ("", "ok ")]
    first = next((n for n, line in enumerate(lines) if line.startswith("not ok")),
                 len(lines))
    start = max(0, min(first - EXCERPT_LINES // 4, len(lines) - EXCERPT_LINES))
    return [line[:EXCERPT_COLUMNS] for line in lines[start:start + EXCERPT_LINES]]


def print_failures(tests: list[Test]) -> None:
    """Saves the complete output of each failed test beside its JUnit file."""
    count = 0
    for test in tests:
        failed = [name for name, outcome in cases_of(test) if outcome == "failed"]
        if not failed:
            continue
        more = f" and {len(failed) - 1} more" if len(failed) > 1 else ""
        print(f"failed in {test.directory.name}: {failed[0][:EXCERPT_COLUMNS]}{more}")
        log = test.directory / "failures" / f"{test.name}.log"
        log.parent.mkdir(parents=True, exist_ok=True)
        log.write_text(test.output, encoding="utf-8")
        count += 1
        if count <= EXCERPT_COUNT:
            for line in excerpt(test.output):
                print(f"  | {line}")
        print(f"  complete output: {log}")


def main() -> int:
    requires_all = "--require-all" in sys.argv
    tests = [test for name in sys.argv[1:] if name != "--require-all"
             for test in read_tests(Path(name))]
    cases: dict[str, str] = {}
    for test in tests:
        for name, outcome in cases_of(test):
            cases[name] = max(cases.get(name, outcome), outcome, key=OUTCOMES.index)

    print(f"CPU time: {sum(test.cpu_seconds for test in tests):.0f} s; the most in:")
    for test in sorted(tests, key=lambda test: -test.cpu_seconds)[:10]:
        print(f"{test.cpu_seconds:8.0f} s  {test.name} "
              f"({test.directory.name}, {test.seconds:.0f} s elapsed)")
    print_failures(tests)
    skipped = sorted(((outcome, name) for name, outcome in cases.items()
                      if outcome in OUTCOMES[:2]), reverse=True)
    for outcome, name in skipped[:SKIPPED_COUNT]:
        is_required = requires_all and outcome == "skipped"
        print(f"{'required but skipped' if is_required else outcome}: {name}")
    if len(skipped) > SKIPPED_COUNT:
        print(f"and {len(skipped) - SKIPPED_COUNT} more skipped cases")

    count = Counter(cases.values())
    if requires_all:
        count["failed"] += count.pop("skipped", 0)
    print(f"cases: {count['passed']} passed, {count['failed']} failed, "
          f"{count['skipped'] + count['not applicable']} skipped")
    return 1 if count["failed"] or not count["passed"] else 0


if __name__ == "__main__":
    sys.exit(main())

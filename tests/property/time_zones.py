#!/usr/bin/env python3
"""time_zones.py: time zones convert as in Python's zoneinfo and the C library.

Usage: time_zones.py ZONE_OFFSETS [all]. Prints TAP. Without `all`, it compares only
zones with unusual rules.
"""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterable
from datetime import UTC, datetime, timedelta
from pathlib import Path
from zoneinfo import ZoneInfo, available_timezones

DATABASE = Path("/usr/share/zoneinfo")
ZONES = ["Europe/Berlin", "Europe/Dublin", "America/New_York", "America/Nuuk",
         "America/Santiago", "America/St_Johns", "Africa/Casablanca", "Asia/Jerusalem",
         "Asia/Kathmandu", "Australia/Lord_Howe", "Pacific/Apia", "Etc/GMT+5"]
YEARS = [1970, 1996, 2007, 2011, 2026, 2037, 2038, 2096]
EPOCH = datetime(1970, 1, 1, tzinfo=UTC)
DAY = 86400
JULY = 1782864000  # 2026


def convert(queries: Iterable[tuple[str, int]], **variables: str) -> list[str]:
    text = "".join(f"{name} {seconds}\n" for name, seconds in queries)
    return subprocess.run([sys.argv[1]], input=text, text=True, check=True,
                          capture_output=True,
                          env={**os.environ, "TZDIR": "", **variables}
                          ).stdout.splitlines()


def find_instants(offset: Callable[[int], int]) -> list[int]:
    """Weekly samples, and both sides of each change in UTC and in local time."""
    instants = []
    for year in YEARS:
        start = int(datetime(year, 1, 1, tzinfo=UTC).timestamp())
        for week in range(start, start + 366 * DAY, 7 * DAY):
            low, high = week, week + 7 * DAY
            instants.append(week)
            if offset(low) == offset(high):
                continue
            while high - low > 1:
                middle = (low + high) // 2
                low, high = ((middle, high) if offset(middle) == offset(low)
                             else (low, middle))
            instants += [edge + shift for edge in (low, high)
                         for shift in (0, offset(low), offset(high))]
    return instants


def compare_zone(name: str, path: Path, **variables: str) -> None:
    with path.open("rb") as file:
        zone = ZoneInfo.from_file(file)

    def offset(seconds: int) -> int:
        shift = datetime.fromtimestamp(seconds, zone).utcoffset()
        assert shift is not None
        return int(shift.total_seconds())

    instants = find_instants(offset)
    answers = convert(((name, each) for each in instants), **variables)
    for seconds, answer in zip(instants, answers, strict=True):
        local = EPOCH + timedelta(seconds=seconds)
        first, second = (int(local.replace(tzinfo=zone, fold=fold).timestamp())
                         for fold in (0, 1))
        expected = f"{offset(seconds)} {first} {max(first, second)}"
        assert answer == expected, (name, seconds, answer, expected)


def system_zones_match_python() -> None:
    for name in sorted(available_timezones()) if "all" in sys.argv else ZONES:
        if (DATABASE / name).exists():
            compare_zone(name, DATABASE / name)


def slim_and_version_1_files_match_python() -> None:
    zic = shutil.which("zic", path=os.defpath + ":/usr/sbin:/sbin")
    assert zic is not None, "zic is missing; install libc-bin"
    with tempfile.TemporaryDirectory() as directory:
        source = ("Rule R 1990 max - Sep Sun>=2 24:00 1:00 D\n"
                  "Rule R 1990 max - Apr lastSat 0:30 0 S\n"
                  "Zone Slim -3:30 R X%sT\n")
        subprocess.run([zic, "-b", "slim", "-d", directory, "-"], input=source,
                       text=True, check=True)
        fat = (DATABASE / "Europe/Berlin").read_bytes()
        Path(directory, "Old").write_bytes(b"TZif\0" + fat[5:fat.index(b"TZif", 4)])
        for name in ("Slim", "Old"):
            compare_zone(name, Path(directory, name), TZDIR=directory)


def rules_in_tz_match_the_c_library() -> None:
    for rule in ("AAA-1BBB,J59/0,J300/25", "AAA3BBB1:30,59,300/-2", "<+0545>-5:45",
                 "AAA-10BBB,M10.1.0,M4.5.3/3:15:30"):
        os.environ["TZ"] = rule
        time.tzset()
        instants = [each for each in find_instants(
            lambda seconds: time.localtime(seconds).tm_gmtoff) if each > 366 * DAY]
        answers = convert(("local", each) for each in instants)
        assert [int(answer.split()[0]) for answer in answers] == [
            time.localtime(each).tm_gmtoff for each in instants], rule


def names_are_checked() -> None:
    valid = {"UTC": 0, "+02:00": 7200, "-0330": -12600, "+05": 18000}
    answers = convert(((name, JULY) for name in valid), TZDIR="/nonexistent")
    assert [int(answer.split()[0]) for answer in answers] == list(valid.values())
    for value in ("Asia/Tokyo", ":Asia/Tokyo", str(DATABASE / "Asia/Tokyo")):
        assert convert([("local", JULY)], TZ=value)[0].startswith("32400 "), value
    invalid = ["", "Europe", "Europe/Berlim", "../zoneinfo/Asia/Tokyo", "+2", "+02:",
               str(DATABASE / "Asia/Tokyo"), "+02:60", "+19:00", "local"]
    answers = convert(((name, JULY) for name in invalid), TZ="Nowhere")
    for name, answer in zip(invalid, answers, strict=True):
        assert answer.startswith("error unknown time zone"), (name, answer)
    with tempfile.TemporaryDirectory() as directory:
        Path(directory, "Cut").write_bytes((DATABASE / "Asia/Tokyo").read_bytes()[:-1])
        assert "corrupt" in convert([("Cut", JULY)], TZDIR=directory)[0]


def main() -> None:
    cases = [system_zones_match_python, slim_and_version_1_files_match_python,
             names_are_checked, rules_in_tz_match_the_c_library]
    print(f"1..{len(cases)}")
    for number, case in enumerate(cases, 1):
        case()
        print(f"ok {number} - {case.__name__}", flush=True)


if __name__ == "__main__":
    main()

#!/usr/bin/env python3
"""test_spans.py: POST /api/v1/spans agrees with a second-by-second model.

Usage: test_spans.py BUILD [CASE...]. Prints TAP.
"""

from __future__ import annotations

import json
import math
import random
import sys
import time
from collections import Counter
from typing import Any
from urllib.parse import urlencode

from harness import NAMES, run_program, tap
from http_api import HttpRecorder, check_answer, recorder

PATH = "/api/v1/spans"
SEED = 87
START = 1706745600 - 3000  # the rows cross the end of a month
LENGTH = 6000
OPTIONS = ("--influx", "yes", "--post", "box")
FIELDS: dict[str, list[Any]] = {
    "power": [0.0, 0.0, 8.0, -2.5, 1200.25, "unavailable"],
    "open": [True, False],
    "mode": ["heat", "cool", "off"],
}


def write(it: HttpRecorder, lines: list[str]) -> None:
    assert it.ask("/write?precision=s", "POST", "\n".join(lines).encode()).status == 204


def ask(it: HttpRecorder, series: dict[str, str], *seconds: int) -> Any:
    """`seconds` are from, to, step and optionally hold."""
    names = ("from", "to", "step", "hold")
    times = {name: 1000 * value for name, value in zip(names, seconds, strict=False)}
    answer = it.ask(PATH, "POST", urlencode({**series, **times}).encode())
    check_answer("POST", PATH, answer)
    assert list(answer.json()) == ["series"], answer.body
    return answer.json()["series"][0]["spans"]


def held_values(rows: dict[int, Any], start: int, end: int, hold: int) -> list[Any]:
    """The value in each second of the range that has one."""
    values, last = [], None
    for second in range(START, end):
        last = second if second in rows else last
        if second >= start and last and (not hold or second < last + hold):
            values.append(rows[last])
    return values


def compare(it: HttpRecorder, series: dict[str, str], rows: dict[int, Any]) -> None:
    chance = random.Random(SEED)
    for step in (1, 7, 60, 3600):
        for hold in (0, 40):
            start = START + chance.randrange(-100, LENGTH // 2)
            end = start + chance.randrange(1, LENGTH)
            case = (SEED, series, start, end, step, hold)
            spans = ask(it, series, start, end, step, hold)
            values = held_values(rows, start, end, hold)
            states: Counter[Any] = Counter()
            for span in spans:
                states[span[4] if len(span) == 5 else "number"] += span[2] // 1000
            assert states == Counter(
                "number" if isinstance(one, float) else one for one in values), case
            assert sum(span[3] for span in spans) == sum(
                start <= second < end for second in rows), case
            assert len(spans) <= 4 * ((end - start) // step + 2), case
            if numbers := [one for one in values if isinstance(one, float)]:
                own = [span for span in spans if len(span) == 7]
                area = sum(span[2] * span[4] for span in own)
                assert math.isclose(area, 1000 * sum(numbers)), case
                assert min(span[5] for span in own) == min(numbers), case
                assert max(span[6] for span in own) == max(numbers), case


def totals_are_exact_at_every_step() -> None:
    """The rows arrive shuffled, and end up in the log, segments and daily files."""
    chance = random.Random(SEED)
    stored: dict[str, dict[int, Any]] = {field: {} for field in FIELDS}
    table: dict[int, Any] = {}
    seconds = chance.sample(range(START, START + LENGTH), 400)
    with tap.temporary_directory() as folder:
        for batch in (seconds[:200], seconds[200:]):
            with HttpRecorder(folder, *OPTIONS) as it:
                for field, choices in FIELDS.items():
                    rows = stored[field]
                    rows.update({second: chance.choice(choices) for second in batch})
                    write(it, [f"°C,id=a\\,b {field}={json.dumps(rows[t])} {t}\n"
                               f"°C,id=c {field}=5 {t + 1}" for t in batch])
                    series = {"stream": "°C", "field": field, "key": "id=a\\,b"}
                    compare(it, series, rows)
                table.update({second: chance.randrange(4) / 2 for second in batch})
                csv = "time,v\n" + "".join(
                    f"{time.strftime('%FT%TZ', time.gmtime(t))},{table[t]}\n"
                    for t in batch)
                it.ask("/api/v1/streams/box/samples", "POST", csv.encode(),
                       {"Content-Type": "text/csv"})
                compare(it, {"stream": "box", "field": "v"}, table)
                it.stop()
            run_program("qresd", "--state", it.state, *OPTIONS, "--http", "0", "--tend",
                        check=True)


def a_value_holds_until_now_or_until_it_is_unavailable() -> None:
    series = {"stream": "W", "field": "value"}
    now = int(time.time())
    with recorder(*OPTIONS) as it:
        assert ask(it, series, 0, 100, 1) == []
        write(it, ['W value="8" 10', 'W state="idle" 15', 'W state="unavailable" 20',
                   "W value=3i 30"])
        assert ask(it, series, 12, 30, 1) == [
            [12000, 20000, 8000, 0, 8, 8, 8], [20000, 30000, 10000, 1, "unavailable"]]
        [[start, end, _, *rest]] = ask(it, series, now - 60, now + 10**6, 1)
        assert [start, *rest] == [1000 * (now - 60), 0, 3, 3, 3]
        assert now <= end / 1000 <= time.time()


def many_long_texts_give_a_small_answer() -> None:
    with recorder(*OPTIONS) as it:
        write(it, [f'log text="{i:02}{"x" * 999}" {100 + i}' for i in range(100)])
        spans = ask(it, {"stream": "log", "field": "text"}, 100, 200, 100)
    assert [span[4] for span in spans[:8]] == [f"{i:02}{'x' * 253}" for i in range(8)]
    assert spans[8:] == [[108000, 200000, 92000, 92, None]]


def invalid_lines_are_named() -> None:
    limit = 9 * 10**12
    good = f"stream=m&field=v&from={-limit}&to={limit}&step={limit}&hold={limit}"
    with recorder(*OPTIONS) as it:
        write(it, ["m v=1e308 -5", "m v=-1e308 5"])
        found = it.ask(PATH, "POST", f"{good}\r\n{good}\r\n".encode()).json()["series"]
        assert [len(one["spans"]) for one in found] == [2, 2]
        for change in ("&step=0", "&hold=-1", f"&to={limit + 1}", f"&from={limit}",
                       "&from=soon", "&colour=red", "&key" * 40):
            answer = it.ask(PATH, "POST", f"{good}\n{good}{change}".encode())
            assert answer.status == 400 and "line 2" in answer.text, change
        for body in ("", "\0", "stream=m&field=v", f"{good}\n" * 1000):
            answer = it.ask(PATH, "POST", body.encode())
            assert answer.status == 400, body[:20]
            check_answer("POST", PATH, answer)


CASES = (
    totals_are_exact_at_every_step, a_value_holds_until_now_or_until_it_is_unavailable,
    many_long_texts_give_a_small_answer, invalid_lines_are_named)


if __name__ == "__main__":
    sys.exit(tap.run(CASES, NAMES))

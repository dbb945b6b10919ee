#!/usr/bin/env python3
"""test_webhooks.py: posted device messages, and the settings key, time and time-zone.

Usage: test_webhooks.py BUILD [CASE...]. Prints TAP.
"""

from __future__ import annotations

import json
import subprocess
import sys
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any
from zoneinfo import ZoneInfo

from harness import NAMES, Response, run_program, tap
from http_api import SAMPLES, HttpRecorder, check_answer, recorder

URL = SAMPLES.replace("{name}", "s")
JSON = "application/json"
LINES = "application/x-ndjson"
TEN = "2025-06-01T10:00:00Z"


def post(it: HttpRecorder, body: Any, kind: str = JSON, query: str = "") -> Response:
    text = body if isinstance(body, str) else json.dumps(body, indent=2)
    answer = it.ask(URL + query, "POST", text.encode(), {"Content-Type": kind})
    check_answer("POST", SAMPLES, answer)
    return answer


def store(it: HttpRecorder, count: int, body: Any, kind: str = JSON,
          query: str = "") -> None:
    answer = post(it, body, kind, query)
    assert answer.json() == {"rows": count, "safe": True}, answer.body


def read_rows(state: Path, *words: str) -> list[dict[str, Any]]:
    """Without nulls, and with `time` as a datetime."""
    result = run_program("qres", "query", "--state", state, "s", "--jsonl", *words,
                         check=True)
    rows = [json.loads(line) for line in result.stdout.splitlines()]
    return [{name: datetime.fromisoformat(value) if name == "time" else value
             for name, value in row.items() if value is not None} for row in rows]


def at(seconds: float) -> datetime:
    return datetime.fromisoformat(TEN) + timedelta(seconds=seconds)


def uplinks_survive_a_crash_and_retries_merge() -> None:
    def uplink(device: str, second: int, readings: dict[str, Any]) -> dict[str, Any]:
        return {"dr": 3, "time": f"2025-06-01T12:00:{second:02}.25+02:00",
                "deviceInfo": {"devEui": device}, "object": readings,
                "rxInfo": [{"rssi": -77}]}

    with tap.temporary_directory() as folder:
        with HttpRecorder(folder, "--post", "s", "--key", "s=deviceInfo.devEui") as it:
            store(it, 1, uplink("00b2", 9, {"depth": 21.5}), query="?event=up")
            store(it, 1, uplink("00b2", 9, {"depth": 21.5}),
                  "Application/JSON; charset=utf-8")
            store(it, 2, [uplink("0007", 1, {"open": True}),
                          uplink("0007", 2, {"code": "12"})], "application/vnd.x+json")
            it.kill()
        common = {"dr": 3, "rxInfo.0.rssi": -77}
        rows = read_rows(it.state)
    assert rows == [
        {"time": at(1.25), "deviceInfo.devEui": "0007", "object.open": True, **common},
        {"time": at(2.25), "deviceInfo.devEui": "0007", "object.code": "12", **common},
        {"time": at(9.25), "deviceInfo.devEui": "00b2", "object.depth": 21.5, **common},
    ], rows


def members_and_columns_may_change_without_a_key() -> None:
    with recorder("--post", "s") as it:
        store(it, 1, {"a": 1, "time": TEN})
        store(it, 1, {"a": 1, "time": TEN})
        store(it, 2, '{"ts":1748772001,"b":2}\n{"c":[3],"ts":1748772002}\n', LINES)
        store(it, 2, "time,d\n2025-06-01T10:00:03Z,4\ntime,e,f\n"
              "2025-06-01T10:00:04Z,5,6\n", "text/csv")
        store(it, 1, "cpu,host=h g=7i 1748772005000000000\n", "text/plain")
        rows = read_rows(it.state)
    assert rows == [
        {"time": at(0), "a": 1}, {"time": at(0), "a": 1}, {"time": at(1), "b": 2},
        {"time": at(2), "c.0": 3}, {"time": at(3), "d": 4},
        {"time": at(4), "e": 5, "f": 6},
        {"time": at(5), "measurement": "cpu", "host": "h", "g": 7}], rows


def tables_take_a_key_and_unset_clocks_lose_nothing() -> None:
    with recorder("--post", "s", "--key", "s=id") as it:
        store(it, 2, f'Messung;id;v\n{TEN};07;1,5\n{TEN};8;"2"\n', "text/csv")
        store(it, 1, f'{{"v":3,"id":9,"time":"{TEN}"}}', LINES)
        store(it, 2, "id,v\nx,4\nx,5\n", "text/csv")
        store(it, 2, [{"Time": "1970-01-01T00:00:12", "id": "x", "v": v}
                      for v in (6, 7)])
        rows = read_rows(it.state)
    assert rows[:3] == [{"time": at(0), "id": key, "v": v}
                        for key, v in (("07", 1.5), ("8", 2), ("9", 3))], rows
    assert [row["v"] for row in rows[3:]] == [4, 5, 6, 7], rows
    assert all(row["time"] > at(86400) for row in rows[3:]), rows
    assert rows[-1]["Time"] == "1970-01-01T00:00:12", rows


def refused_requests_store_nothing() -> None:
    with recorder("--post", "s", "--key", "s=id", "--max-series", "3") as it:
        store(it, 2, [{"id": 1, "v": 1}, {"id": 2, "v": 2}])
        for body, kind, code, reason in (
                ('[{"id":1,"v":9},{"id":1,"v":', JSON, "rows", "expected a value"),
                ('{"id":1,"v":9}\nnonsense\n', LINES, "rows", "at byte 16"),
                ("21.5", JSON, "rows", "JSON object"), ("[]", JSON, "rows", "no rows"),
                ("", JSON, "rows", "no rows"), ("", "text/plain", "rows", "no rows"),
                ("m v=9\nm v=\n", "text/plain", "rows", ""),
                ({"x" * 300: 9}, JSON, "limit", "255"),
                ([{"id": i, "v": 9} for i in (1, 3, 4)], JSON, "limit", "max-series"),
                ("id,v\n1,9\n3,9\n4,9\n", "text/csv", "limit", "max-series")):
            answer = post(it, body, kind)
            found = answer.status, answer.json()["code"]
            assert found == (400, code), (body, answer.body)
            assert reason in answer.json()["message"], answer.body
        for kind in ("application/jsonp", "application/x-www-form-urlencoded"):
            assert post(it, {"id": 1, "v": 9}, kind).status == 415
        for kind, body in ((JSON, b'{"id":1,"v":9}'), ("text/plain", b"m v=9")):
            for origin in ("http://other.example", "null"):
                answer = it.ask(URL, "POST", body,
                                {"Content-Type": kind, "Origin": origin})
                assert answer.status == 403, answer.body
        store(it, 3, [{"id": i, "v": i + 2} for i in (1, 2, 3)])
        rows = read_rows(it.state)
    assert [row["v"] for row in rows] == [1, 2, 3, 4, 5], rows


def local_times_cross_daylight_saving_changes() -> None:
    instants = [datetime(2025, month, day, tzinfo=UTC) + timedelta(minutes=20 * i)
                for month, day in ((3, 30), (10, 26)) for i in range(-2, 8)]
    messages = [{"ts": TEN, "id": 1, "v": i, "at": {"local": each.astimezone(
        ZoneInfo("Europe/Berlin")).strftime("%Y-%m-%d %H:%M:%S")}}
        for i, each in enumerate(instants)]
    with recorder("--post", "s", "--key", "s=id", "--time", "s=at.local",
                  "--time-zone", "s=Europe/Berlin") as it:
        store(it, len(messages), messages)
        rows = read_rows(it.state)
        config = it.ask("/api/config")
    assert [(row["time"], row["v"], row["ts"]) for row in rows] == [
        (each, i, TEN) for i, each in enumerate(instants)], rows
    check_answer("GET", "/api/config", config)
    assert config.json()["settings"]["streams"][0].items() >= {
        "key": "id", "time": "at.local", "time-zone": "Europe/Berlin"}.items()


def record(state: Path, text: str, *words: str) -> subprocess.CompletedProcess[str]:
    return run_program("qresd", "--state", state, *words, input=text)


def queries_know_the_zone_of_table_rows() -> None:
    text = "time,v\n2025-06-01 05:00:00,1\n2025-06-01 12:00:00,2\n"
    words = ("--stdin", "s", "--time-zone", "s=Asia/Tokyo")
    with tap.temporary_directory() as state:
        file = state / "archive/s/time-zone"
        assert record(state, text, *words, "--test").returncode == 0
        assert not file.exists()
        assert record(state, text, *words).returncode == 0
        assert file.read_text() == "Asia/Tokyo\n"
        rows = read_rows(state, "--from", "2025-05-31T19:00:00Z",
                         "--to", "2025-05-31T21:00:00Z")
        assert [row["v"] for row in rows] == [1], rows
        assert record(state, "", "--stdin", "s").returncode == 0
        assert not file.exists()


def settings_are_checked_and_shown() -> None:
    with tap.temporary_directory() as state:
        for words, reason in (
                ("--stdin s --time-zone s=Mars/Olympus", "unknown time zone 'Mars/"),
                ("--stdin s --key s=a,,b", 'invalid key value "a,,b"'),
                ("--stdin s --time s=", "time"),
                ("--stdin s --key s=a,t --time s=t", "is also in key"),
                ("--stdin s/a --key s/a=id", "key is not available"),
                ("--stdin s/a --time-zone s=UTC", "time-zone is not available")):
            result = record(state, "", *words.split())
            assert result.returncode == 2 and reason in result.stderr, result
        words = "--stdin s --key s=model,id --time s=at --time-zone s=+02:00"
        shown = record(state, "", *words.split(), "--show").stdout
        assert shown.endswith("key = model,id\ntime = at\ntime-zone = +02:00\n"), shown
        for name, count in (("at", 0), ("other", 1)):
            log = record(state, f'{{"id":1,"v":2,"{name}":"{TEN}"}}\n' * 12,
                         *words.split()).stderr
            assert log.count('valid timestamp in the field "at"') == count, log
        for name, count in (("id", 0), ("ID", 1)):
            log = record(state, f'{{"{name}":1,"v":2,"at":"{TEN}"}}\n' * 12,
                         *words.split()).stderr
            assert log.count('a field of the key "model,id"') == count, log


CASES = [uplinks_survive_a_crash_and_retries_merge,
         members_and_columns_may_change_without_a_key,
         tables_take_a_key_and_unset_clocks_lose_nothing,
         refused_requests_store_nothing, local_times_cross_daylight_saving_changes,
         queries_know_the_zone_of_table_rows, settings_are_checked_and_shown]


if __name__ == "__main__":
    sys.exit(tap.run(CASES, NAMES, parallel=4))

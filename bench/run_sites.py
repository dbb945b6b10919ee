#!/usr/bin/python3
"""run_sites.py: counts the messages that people receive at three industrial sites.

Prints the table of bench/results/sites.md, which describes the method and the data.
Exits with 77 if a dataset is missing.
"""

import argparse
import re
import sys
import tempfile
import time
from collections import Counter
from collections.abc import Iterator
from concurrent.futures import ProcessPoolExecutor
from itertools import repeat
from pathlib import Path
from statistics import median
from typing import NamedTuple

from home_data import DAY, HOUR, WEEK
from home_replay import Message, Phone
from site_data import SITES, Fault, Log, name_device

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "tests/support"))

from stepped_recorder import SteppedRecorder

GRACE_S = 2 * HOUR  # after a fault, for the next hourly check
RECENT_S = 12 * HOUR  # an alert can be due to a fault that long before
HEADER = ("Site", "Version", "Faults found", "Reported earlier", "Median delay",
          "False alerts per week", "Messages per day", "Most in a day")


class Alert(NamedTuple):
    time_s: int
    device: str
    is_named: bool  # in the text, and not only counted


def replay(build: Path, log: Log, check_hours: int) -> list[Message]:
    """The clock stands still until the recorder has delivered what is due."""
    waiting = list(log.list_lines())[::-1]
    times = range(min(log.rows), max(log.rows) + 1, log.batch_s)
    messages = []
    with (tempfile.TemporaryDirectory(dir="/dev/shm") as folder,
          Phone() as phone,
          SteppedRecorder(build, folder, times[0], check_hours) as recorder):
        recorder.start(*phone.options)
        for now_s in times:
            recorder.advance(now_s)
            body = ""
            while waiting and waiting[-1][0] <= now_s:
                body += waiting.pop()[1]
            if body:
                recorder.write(body)
            while phone.posts:
                messages.append(Message(now_s, phone.posts.pop(0)))
        recorder.stop()
    return messages


def list_alerts(message: Message) -> Iterator[Alert]:
    for part in message.list_alerts():
        device = name_device(part["series"])
        is_named = re.search(rf"\b{device}\b", message.text) is not None
        yield Alert(message.time_s, device, is_named)


def find_delay_s(fault: Fault, alerts: list[Alert]) -> int | None:
    return next((alert.time_s - fault.start_s for alert in alerts
                 if alert.is_named and fault.device in ("", alert.device)
                 and fault.start_s <= alert.time_s <= fault.end_s + GRACE_S), None)


def is_false(alert: Alert, log: Log) -> bool:
    return not log.is_impaired(alert.device, alert.time_s - RECENT_S, alert.time_s)


def format_time(time_s: int) -> str:
    return time.strftime("%F %R", time.gmtime(time_s))


def print_details(log: Log, messages: list[Message], alerts: list[Alert]) -> None:
    for message in messages:
        false = [own.device for own in list_alerts(message) if is_false(own, log)]
        print(format_time(message.time_s), *(["FALSE:", *false] if false else []),
              message.post["title"], "\n  ",
              message.post["message"].replace("\n", "\n   "), file=sys.stderr)
    for fault in log.list_faults():
        if find_delay_s(fault, alerts) is None:
            print("MISSED:", fault.device, format_time(fault.start_s), "to",
                  format_time(fault.end_s), file=sys.stderr)


def measure(args: argparse.Namespace, site: str) -> list[object]:
    delays_s: list[int | None] = []
    daily: Counter[int] = Counter()
    early_count = false_count = span_s = 0
    logs = SITES[site]()
    with ProcessPoolExecutor() as pool:
        replays = list(pool.map(replay, repeat(args.build), logs,
                                repeat(args.check_hours)))
    for log, messages in zip(logs, replays):
        counted = [own for own in messages if own.time_s >= log.counted_s]
        alerts = [alert for message in counted for alert in list_alerts(message)]
        if args.verbose:
            print_details(log, messages, alerts)
        for fault in log.list_faults():
            delays_s.append(find_delay_s(fault, alerts))
            whole = fault._replace(start_s=log.find_onset_s(fault))
            early_count += (delays_s[-1] is None
                            and find_delay_s(whole, alerts) is not None)
        daily.update(message.time_s // DAY for message in counted)
        false_count += sum(is_false(alert, log) for alert in alerts)
        span_s += max(log.rows) - log.counted_s
    found = [delay_s for delay_s in delays_s if delay_s is not None]
    return [site, args.label, f"{len(found)}/{len(delays_s)}", early_count,
            f"{median(found) / HOUR:.1f} h" if found else "-",
            f"{false_count * WEEK / span_s:.2f}",
            f"{daily.total() * DAY / span_s:.1f}", max(daily.values(), default=0)]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    add = parser.add_argument
    add("build", type=lambda text: Path(text).resolve())
    add("--sites", nargs="+", choices=SITES, default=list(SITES))
    add("--label", default="current", help="name of the build in the table")
    add("--check-hours", type=int, default=1, help="between runs of the hourly check")
    add("-v", "--verbose", action="store_true", help="list messages and missed faults")
    args = parser.parse_args()
    print("|", " | ".join(HEADER), "|\n" + "| --- " * len(HEADER) + "|")
    for site in args.sites:
        print("|", " | ".join(map(str, measure(args, site))), "|", flush=True)
    return 0


if __name__ == "__main__":
    sys.exit(main())

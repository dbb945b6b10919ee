#!/usr/bin/env python3
"""time_selection.py: rows by time, against what Python makes of the times.

Usage: time_selection.py QRES [TABLES [SEED]]. Random tables, their times
written in many ways, in one column or two, with zones or without, with gaps,
in any order, in several groups; `cat --from --to` must print the rows that a
person would pick.
"""

import datetime
import random
import subprocess
import sys
import tempfile
import zoneinfo

DATES = ["%Y-%m-%d", "%d.%m.%Y", "%m/%d/%Y", "%d/%m/%Y", "%Y/%m/%d",
         "%Y%m%d", "%d-%b-%Y", "%d.%m.%y", "%m/%d/%y", "%b %d %Y"]
CLOCKS = ["%H:%M:%S", "%H:%M", "%I:%M:%S %p", "%I:%M %p"]
EPOCHS = {"s": 1, "ms": 1000, "us": 10**6, "ns": 10**9}
ZONES = ["Europe/Berlin", "America/New_York", "Australia/Adelaide", "UTC",
         "Asia/Kolkata"]
SPRING = datetime.datetime(2025, 3, 29, 20, tzinfo=datetime.timezone.utc)
AUTUMN = datetime.datetime(2025, 10, 25, 20, tzinfo=datetime.timezone.utc)
LEAP = datetime.datetime(2024, 2, 28, 12, tzinfo=datetime.timezone.utc)
STEPS = [60, 600, 900, 3600, 7200]


def draw_times(draw):
    """Times of the rows in UTC; at least two days, so that orders differ."""
    step = draw.choice(STEPS)
    start = draw.choice([SPRING, AUTUMN, LEAP, AUTUMN
                         + datetime.timedelta(minutes=draw.randrange(400000))])
    start = start.replace(minute=0)
    count = draw.randrange(3 * 86400, 4 * 86400) // step
    times = [start + datetime.timedelta(seconds=step * i)
             for i in range(min(count, 5000))]
    if draw.random() < 0.3:
        hole = draw.randrange(len(times) // 2)
        del times[hole:hole + len(times) // 20]
    if draw.random() < 0.15:
        draw.shuffle(times)
    elif draw.random() < 0.1:
        times.reverse()
    return times


class Table:
    """A table and how its times are meant."""

    def __init__(self, draw):
        self.zone = zoneinfo.ZoneInfo(draw.choice(ZONES))
        times = draw_times(draw)
        kind = draw.choice(["one", "one", "two", "zone", "zone", "epoch"])
        self.has_zone = kind in ("zone", "epoch")
        if kind == "epoch":
            self.zone = datetime.timezone.utc
        self.times = [time.astimezone(self.zone) for time in times]
        date, clock = draw.choice(DATES), draw.choice(CLOCKS)
        join = "," if kind == "two" else draw.choice(" T") \
            if date[-1] in "dY" and "I" not in clock else " "
        self.form = date + join + clock
        unit = draw.choice(list(EPOCHS))
        if kind == "epoch":
            self.form = unit
            cells = [str(int(time.timestamp()) * EPOCHS[unit])
                     for time in times]
        elif kind == "zone":
            self.form = draw.choice(["%Y-%m-%dT%H:%M:%S%z",
                                     "%Y-%m-%d %H:%M:%S%z"])
            cells = [time.isoformat(sep=self.form[8]) for time in self.times]
        else:
            cells = [time.strftime(self.form) for time in self.times]
        if draw.random() < 0.3:
            cells = [cell.replace(":00+", ":00.0+") if i % 7 == 0 else cell
                     for i, cell in enumerate(cells)]
        extra = draw.random() < 0.3
        names = "date,clock" if kind == "two" else "time"
        head = ("made," if extra else "") + names + ",value"
        self.rows = [("2020-01-0%d," % (1 + i % 5) if extra else "")
                     + f"{cell},{i}" for i, cell in enumerate(cells)]
        self.text = "\n".join([head] + self.rows) + "\n"

    def pick(self, low, high):
        """The rows between two times; naive ones are of the row's clock."""
        def within(time):
            if low.tzinfo:  # within one zone, Python would compare wall clocks
                return low.timestamp() <= time.timestamp() < high.timestamp()
            return low <= time.replace(tzinfo=None) < high
        return [row for row, time in zip(self.rows, self.times)
                if within(time)]


def check(qres, draw, folder):
    table = Table(draw)
    with open(f"{folder}/t.csv", "w", encoding="ascii") as file:
        file.write(table.text)
    group = draw.choice(["200", "1000", "16384"])
    subprocess.run([qres, "compress", "-q", "-f", "--level", "0", "--group",
                    group, f"{folder}/t.csv"], check=True)
    low, high = sorted(draw.sample(table.times, 2), key=datetime.datetime.timestamp)
    if table.has_zone and draw.random() < 0.6:
        zone = draw.choice([datetime.timezone.utc, table.zone])
        low, high = low.astimezone(zone), high.astimezone(zone)
    else:
        low, high = sorted([low.replace(tzinfo=None),
                            high.replace(tzinfo=None)])
    command = [qres, "cat", f"{folder}/t.qres", "--from", low.isoformat(),
               "--to", high.isoformat()]
    result = subprocess.run(command, capture_output=True, text=True,
                            check=False)
    if result.stdout.splitlines()[1:] == table.pick(low, high) and \
            result.returncode == 0:
        return True
    print(f"# {table.form} in groups of {group}: {' '.join(command[3:])}: "
          f"{len(result.stdout.splitlines()) - 1} rows, not "
          f"{len(table.pick(low, high))}; {result.stderr}"
          f"# {table.rows[:2]} {table.rows[-1]}")
    return False


def main():
    count = int(sys.argv[2]) if len(sys.argv) > 2 else 60
    seed = int(sys.argv[3]) if len(sys.argv) > 3 else 1
    wrong = 0
    with tempfile.TemporaryDirectory() as folder:
        for i in range(seed, seed + count):
            if not check(sys.argv[1], random.Random(i), folder):
                print(f"# that was seed {i}")
                wrong += 1
    print("1..1")
    print(f"{'not ' if wrong else ''}ok 1 - {count} tables, {wrong} wrong")
    return wrong != 0


sys.exit(main())

#!/usr/bin/env python3
"""run_still.py: measures the detection of stuck sensors.

Usage: run_still.py QRES [--check]

Counts false alarms in the second half of each column, then injects faults there that
hold the value constant for 1, 3 and 7 days. The detector's constants were chosen on
the first half. Writes bench/results/still.md. --check fails if a target is missed.

Requires the datasets of fetch_data.py, and exits with code 77 without them.
"""

import array
import csv
import json
import math
import pathlib
import random
import subprocess
import sys
import tempfile

import figures

DAYS = (1, 3, 7)
FREEZES = 12  # of each length, a column
HOURS_A_YEAR = 8766
# Name, file, samples an hour, columns (none: all), and whether it has targets.
SETS = (
    ("pressure", "fleet/beijing_pressure_hpa.csv", 1, (), True),
    ("temperature", "fleet/beijing_temperature_c.csv", 1, (), True),
    ("PM2.5", "fleet/beijing_pm25_ug.csv", 1, (), True),
    ("ozone (often at its detection limit)",
     "fleet/beijing_ozone_ug.csv", 1, (), False),
    ("Jena: pressure, temperature, humidity, wind", "tables/jena_2016h1.csv",
     6, ("p (mbar)", "T (degC)", "rh (%)", "wv (m/s)"), True),
)


def columns(path, wanted):
    with open(path, encoding="latin-1") as source:
        head, *rows = csv.reader(source)
    for i, name in enumerate(head):
        if i and (name in wanted or not wanted):
            yield array.array("d", (float(row[i] or "nan") for row in rows))


class Qres:
    def __init__(self, command, folder):
        self.command, self.path = command, pathlib.Path(folder) / "a.raw"

    def run(self, series, *options):
        """What neuron says of series of one length."""
        mixed = array.array("d", bytes(8 * len(series) * len(series[0])))
        for i, samples in enumerate(series):
            mixed[i::len(series)] = samples
        self.path.write_bytes(mixed.tobytes())
        return subprocess.run(
            [self.command, "neuron", self.path, "--type", "f64le",
             "--channels", str(len(series)), "--json", *options],
            capture_output=True, text=True, check=True).stdout

    def alarms(self, samples):
        """How often one begins in the second half."""
        rows = ['"still": true' in line
                for line in self.run([samples]).splitlines()]
        return sum(now and not before for before, now in
                   zip(rows[len(rows) // 2 - 1:], rows[len(rows) // 2:]))

    def still(self, series):
        """Samples of each at which the alarm was on."""
        return [column["still"] for column in
                json.loads(self.run(series, "--summary"))]


def frozen(samples, start, count):
    """From a sample on it stays the same, but where there is none."""
    copy = samples[:]
    for i in range(start, start + count):
        if not math.isnan(copy[i]):
            copy[i] = samples[start]
    return copy


def plant(samples, count, rng):
    while True:
        start = rng.randrange(len(samples) // 2, len(samples) - count)
        if not math.isnan(samples[start]):
            return frozen(samples, start, count)


def measure(qres, path, pace, wanted):
    """Alarms, years, and the share of freezes that were found."""
    rng = random.Random(79)
    alarms, years, planted = 0, 0.0, 0
    found = [0] * len(DAYS)
    for samples in columns(path, wanted):
        alarms += qres.alarms(samples)
        years += len(samples) / 2 / pace / HOURS_A_YEAR
        planted += FREEZES
        copies = [plant(samples, 24 * days * pace, rng)
                  for days in DAYS for _ in range(FREEZES)]
        before, *behind = qres.still([samples, *copies])
        for i, count in enumerate(behind):
            found[i // FREEZES] += count > before
    return alarms, years, [100 * count / planted for count in found]


INTRODUCTION = f"""\
# Stuck-sensor detection

Written by `bench/run_still.py build/release/qres`.

This benchmark tests the stuck-sensor check of `qres neuron`, which examines one
sensor at a time. The first four rows use hourly readings from stations in Beijing.
Only the second half of each column is evaluated, because the detector's constants
were chosen on the first half.

- **device-years**, **false alarms**: the amount of unmodified data, and the number
  of alarms that it raised.
- **detected**: the percentage of injected faults that raised an alarm. A fault holds
  the value constant for 1, 3 or 7 days. Each column gets {FREEZES} of each length.

| quantity | device-years | false alarms | detected: 1 day | detected: 3 days | \
detected: 7 days |"""


def main():
    command, data = figures.arguments(__doc__)
    missed = False
    lines = [INTRODUCTION, "|---|---:|---:|---:|---:|---:|"]
    with tempfile.TemporaryDirectory() as folder:
        qres = Qres(command, folder)
        for name, path, pace, wanted, has_targets in SETS:
            alarms, years, found = measure(qres, pathlib.Path(data) / path,
                                           pace, wanted)
            lines.append(f"| {name} | {years:.1f} | {alarms} | "
                         + " | ".join(f"{share:.0f} %" for share in found)
                         + " |")
            missed |= alarms > years or has_targets and min(found[1:]) < 90
    text = "\n".join(lines) + "\n"
    figures.results("still.md").write_text(text)
    print(text)
    return 1 if missed and "--check" in sys.argv else 0


if __name__ == "__main__":
    sys.exit(main())

#!/usr/bin/env python3
"""home_assistant_scale.py: CPU time and memory of a large import of Home Assistant.

Usage: home_assistant_scale.py TREE QRES [YEARS]. 300 sensors have a million states, and
hourly statistics for YEARS (default 0). Only the counts and the memory are checked.
"""

import math
import os
import random
import resource
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from home_assistant_samples import Home

TREE, QRES = map(Path, sys.argv[1:3])
sys.path.insert(0, str(TREE / "tests/support"))
from recorder_fixture import Recorder  # noqa: E402

HOURS = int(float(sys.argv[3]) * 8760) if sys.argv[3:] else 0
SENSORS, STATES = 300, 3334
UNITS = ("°C", "%", "W", "kWh", "V", "A", "hPa", "lx", "ppm", "dBm", "m³", "L", "mm",
         "km/h", "µg/m³", "kW", "Wh", "MB", "ms", "Hz")
START = int(time.time()) // 3600 * 3600 - 241 * 3600


def build(path):
    home, chance = Home(path), random.Random(1)
    for i in range(SENSORS):
        name, unit = f"sensor.sensor_{i}", UNITS[i % len(UNITS)]
        is_meter = unit in ("kWh", "Wh", "m³", "L")

        def value(at, i=i, is_meter=is_meter):
            return (at / 7e3 + chance.random() / 100 if is_meter
                    else 20 + 5 * math.sin(at / 13751 + i) + chance.random())

        times = (START + 259 * n + chance.random() for n in range(STATES))
        home.add_states(name, ((at, f"{value(at):.2f}") for at in times),
                        unit_of_measurement=unit, friendly_name=f"Sensor {i}",
                        state_class="total" if is_meter else "measurement")
        hours = range(START - HOURS * 3600, START, 3600)
        home.add_statistics(name, unit, (
            (at, round(value(at), 2) if is_meter else value(at)) for at in hours),
            is_meter)
    home.connection.close()


def children_s():
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


with tempfile.TemporaryDirectory() as folder, Recorder(QRES.parent, folder) as recorder:
    build(f"{folder}/home.db")
    for run, share in ("first", 1), ("second", 0):
        recorder.start("--http", "0", "--influx", "yes")
        job = subprocess.Popen(
            [sys.executable, "-m", "qres", "import-home-assistant", f"{folder}/home.db",
             f"127.0.0.1:{recorder.port}"], stderr=subprocess.PIPE, text=True)
        log = job.stderr.read()
        _, status, usage = os.wait4(job.pid, 0)
        assert status == 0 and (f"imported {share * SENSORS * STATES} states and "
                                f"{share * SENSORS * HOURS} hourly") in log, log
        assert usage.ru_maxrss < 100 << 10, usage.ru_maxrss
        before = children_s()
        recorder.stop()
        print(f"{run} run: importer {usage.ru_utime + usage.ru_stime:.1f} s and "
              f"{usage.ru_maxrss >> 10} MiB, recorder {children_s() - before:.1f} s")

"""influxql_queries.py: the data and queries of test_influxql_reference.py."""

import csv
import itertools
import random
from datetime import datetime
from pathlib import Path

SAMPLES = Path(__file__).resolve().parents[2] / "samples"


def seconds(text):
    return int(datetime.fromisoformat(text + "+00:00").timestamp())


def between(start, end):
    """Grafana's $timeFilter."""
    return f"time >= {seconds(start)}000ms and time <= {seconds(end)}000ms"


# The data spans the end of a month and the start of summer time in Europe.
START = seconds("2025-03-27")
HOURS = between("2025-03-28T09:07:11", "2025-03-28T15:07:11")
GAP = between("2025-03-28T20:00", "2025-03-29T09:30")
DAYS = between("2025-03-27T05:17:03", "2025-04-02T11:00")
WHOLE = "time >= '2025-03-26T00:00:00Z' AND time < '2025-04-05T00:00:00Z'"
EMPTY = between("2019-01-01", "2019-01-02")
DEVICES = [
    "dev=a,room=hall",
    "dev=a-1,room=K\\ üche\\,2",
    "dev=b,room=hall",
    "dev=c",
]


def climate_lines():
    """Readings of the Jena station, on four clocks that never coincide."""
    with (SAMPLES / "jena.csv").open() as file:
        rows = list(csv.reader(file))[1:]
    chance = random.Random(45)
    energy = [0] * len(DEVICES)
    for minute, (number, tags) in itertools.product(range(9500), enumerate(DEVICES)):
        if 2770 < minute < 3100 + 40 * number or (number == 3 and minute % 7):
            continue
        row = rows[(minute + 900 * number) % len(rows)]
        energy[number] = (energy[number] + chance.randrange(50)) % 20000
        fields = f"t={row[2]},energy={energy[number]}i,noise={chance.gauss(0, 9)}"
        if minute % 3 and number != 2:
            fields += f",p={row[1]}"
        if minute % 11 == 0:
            state = chance.choice(["idle", "idle", "heat", 'a \\"b\\"'])
            fields += f',state="{state}",open={chance.choice("tf")}'
        yield f"climate,{tags} {fields} {1000 * (START + 60 * minute) + 7250 * number}"


def other_lines():
    chance = random.Random(46)
    for step in range(2 * 24 * 365):
        time_ms = 1000 * (seconds("2025-01-01") + 1800 * step)
        yield f"meter watts={chance.randrange(90000) / 10} {time_ms}"
    for step, host in itertools.product(range(900), range(3)):
        time_ms = 1000 * (START + 600 * step)
        idle = chance.uniform(0, 100)
        yield f"cpu,host=h{host} idle={idle},user={chance.uniform(0, 9)} {time_ms}"
        yield f"°C,entity_id=room.{host} value={idle:.1f} {time_ms + host}"
        yield f"wide,host=h{host} all={step}i,rare{step % 70}={idle} {time_ms + host}"


def late_lines():
    """Corrections, a retry, a new field and a new device."""
    for minute in (1990, 2000, 2001, 7300):
        yield f"climate,{DEVICES[0]} t={minute / 70} {1000 * (START + 60 * minute)}"
    yield from itertools.islice(climate_lines(), 6400, 6600)
    yield f"climate,{DEVICES[0]} volts=3.3 {1000 * (START + 60 * 2005)}"
    yield f"climate,dev=late t=-40.5,energy=7i {1000 * (START + 60 * 2010) + 1}"


def aggregates():
    names = "count sum mean min max first last spread median stddev"
    for name, field in itertools.product(names.split(), ("t", "energy")):
        select = f'SELECT {name}("{field}") FROM "autogen"."climate"'
        yield select
        yield f"{select} WHERE {DAYS} GROUP BY room"
        yield f"{select} WHERE {WHOLE} GROUP BY time(1h), * fill(none)"
        yield f"{select} WHERE {DAYS} GROUP BY time(1d) tz('Europe/Berlin')"
        yield f"{select} WHERE {EMPTY} GROUP BY time(1h) fill(0)"
        yield (
            f'{select} WHERE "dev"::tag =~ /^(a|c)$/ AND {HOURS} GROUP BY time(20m), '
            "\"dev\"::tag fill(null) ORDER BY time ASC tz('Europe/Berlin')"
        )
    calls = ("mean(t)", "count(p)", "max(energy)", "last(t) - min(p), sum(energy)")
    fills = ("null", "none", "previous", "linear", "0", "-1.5")
    for call, fill in itertools.product(calls, fills):
        select = f"SELECT {call} FROM climate WHERE {GAP}"
        yield f"{select} AND dev != 'b' GROUP BY time(25m), dev fill({fill})"
        yield f"{select} GROUP BY time(1h) fill({fill}) ORDER BY time DESC LIMIT 9"


def transformations():
    for call in (
        "derivative({})",
        "derivative({}, 1m)",
        "non_negative_derivative({}, 1s) * 8",
        "difference({})",
        "non_negative_difference({})",
        "moving_average({}, 3)",
        "cumulative_sum({})",
        "elapsed({}, 1s)",
        "abs(difference({}) / 2)",
    ):
        for inner in ("t", "energy"):
            select = f"SELECT {call.format(inner)} FROM climate WHERE {GAP}"
            yield f"{select} GROUP BY dev"
            yield f"{select} ORDER BY time DESC LIMIT 5 OFFSET 2"
        for inner in ("mean(t)", "last(energy)", "difference(max(energy))"):
            select = f"SELECT {call.format(inner)}"
            yield f"{select} FROM climate WHERE {GAP} GROUP BY time(1h), dev"
            yield f"{select}, sum(p) FROM climate WHERE {GAP} GROUP BY time(2h) fill(0)"


def time_zones():
    for zone, *days in (
        ("Europe/Berlin", "03-30", "10-26"),
        ("America/New_York", "03-09", "11-02"),
        ("Australia/Adelaide", "04-06", "10-05"),
        ("Asia/Kathmandu", "06-01"),
    ):
        intervals = ("30m", "1h", "2h", "6h", "1d", "1d, 6h", "1w")
        for day, interval in itertools.product(days, intervals):
            # With these intervals, InfluxDB fills a bucket that does not exist.
            fill = "none" if interval in ("2h", "1d, 6h") else "null"
            yield (
                "SELECT sum(watts), count(watts) FROM meter "
                f"WHERE time >= '2025-{day}' - 3d AND time < '2025-{day} 12:00:00' + 2d"
                f" GROUP BY time({interval}) fill({fill}) tz('{zone}')"
            )
        yield f"SELECT sum(t) FROM climate WHERE {WHOLE} GROUP BY time(1d) tz('{zone}')"
        yield (
            "SELECT integral(watts) / 3600000 FROM meter WHERE time < '2026-01-02' "
            f"GROUP BY time(1d) tz('{zone}')"
        )


def listed():
    text = Path(__file__).with_name("influxql_queries.txt").read_text()
    for line in text.replace("\n    ", " ").splitlines():
        if line and not line.startswith("#"):
            yield line.format(hours=HOURS, gap=GAP, days=DAYS, whole=WHOLE, empty=EMPTY)


def all_queries():
    return [*aggregates(), *transformations(), *time_zones(), *listed()]

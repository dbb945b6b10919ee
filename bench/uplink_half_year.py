"""uplink_half_year.py: sends half a year of weather with a schema from 19 days."""

import csv
import json
import math
import subprocess
from datetime import datetime, timedelta
from pathlib import Path

SAMPLE = Path(__file__).resolve().parents[1] / "samples/jena.csv"
NAMES = ("p_mbar", "T_degC", "rh", "wv_m_s")
PERIOD = timedelta(minutes=10)
STRUCT_SIZE = 8
CRC_SIZE = 2  # of an envelope, which LoRaWAN does not need
HEADER = ("Format", "Rows received", "Packets", "Airtime, s/day")
INTRODUCTION = """## Half a year at 11 bytes

The schemas are those of
`qres uplink plan samples/jena.csv --columns 1,2,5,12 --payload 11`, which sees 19 days
of winter. They carry all rows of `jena_2016h1`, in steps of 0.01, at SF10 and without
loss. Every received row has the right values and time.

"""

Row = list[float]


def airtime_s(size: int) -> float:
    """Semtech's formula at SF10 and 125 kHz, with LoRaWAN's 13 bytes."""
    return (20.25 + 5 * math.ceil((8 * (size + 13) + 4) / 40)) * 1024 / 125_000


def run(qres: Path, *words: str, text: str = "") -> tuple[str, str]:
    done = subprocess.run(
        [qres, "uplink", *words],
        input=text,
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode <= 1, done.stderr  # 1: rows were dropped
    return done.stdout, done.stderr


def plan(qres: Path, *options: str) -> str:
    words = "--columns", "1,2,5,12", "--payload", "11", "--json", *options
    return str(json.loads(run(qres, "plan", str(SAMPLE), *words)[0])["schema"])


def send(qres: Path, schema: str, rows: list[Row]) -> tuple[list[Row], list[int]]:
    """Returns the rows that arrive, and the sizes of the packets."""
    start = datetime.fromisoformat("2016-01-01T00:00:00Z")
    sampled = {f"{start + i * PERIOD:%FT%TZ}": row for i, row in enumerate(rows)}
    lines = [
        ["time", *NAMES],
        *([time, *map(str, row)] for time, row in sampled.items()),
    ]
    table = "".join(",".join(line) + "\n" for line in lines)
    packets, _ = run(
        qres, "send", "-", "--payload", "11", "--schema", schema, text=table
    )
    decoded, summary = run(qres, "decode", "--schema", schema, text=packets)
    cells = list(csv.reader(decoded.splitlines()[1:]))
    received = [[float(value) for value in values] for _, _, *values in cells]
    assert received == [sampled[line[0]] for line in cells], schema
    assert received == rows and "boots: 1\n" in summary, summary
    return received, [len(p.split()[2]) // 2 - CRC_SIZE for p in packets.splitlines()]


def measure(qres: Path, data: Path) -> list[list[str]]:
    """Returns the lines of the table."""
    with (data / "jena_2016h1.csv").open() as lines:
        rows = [
            [round(float(line[name]), 2) for name in NAMES]
            for line in csv.DictReader(lines)
        ]
    schema = plan(qres)
    timing = schema.split()[0]
    results = {
        f"Uplink, `{timing}`": send(qres, schema, rows),
        "The same with `--parity 0`": send(qres, plan(qres, "--parity", "0"), rows),
        f"Packed struct of {STRUCT_SIZE} bytes": (rows, [STRUCT_SIZE] * len(rows)),
    }
    days = len(rows) * PERIOD / timedelta(days=1)
    return [
        [
            name,
            f"{len(received):,}",
            f"{len(sizes):,}",
            f"{sum(map(airtime_s, sizes)) / days:.2f}",
        ]
        for name, (received, sizes) in results.items()
    ]

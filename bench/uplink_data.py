"""uplink_data.py: the five datasets of the uplink, split for training and testing.

Values are integers in the finest step of each file. The first third of a table
is for training, and the next 4,000 rows are for testing. Of the six motes, three
are for training and three for testing.
"""

import csv
from dataclasses import dataclass
from pathlib import Path

Table = list[list[int | None]]

TEST_ROWS = 4000
MOTE = {"temp": 100, "hum": 100, "par": 1, "volt": 100}
TABLES = {
    "jena": ("jena_2016h1", {"T_degC": 100, "rh": 100, "p_mbar": 100, "wv_m_s": 100}),
    "household": (
        "household",
        {
            "Global_active_power": 500,
            "Global_reactive_power": 500,
            "Voltage": 100,
            "Global_intensity": 5,
        },
    ),
    "airquality": (
        "airquality_uci",
        {"PT08_S1_CO": 1, "PT08_S2_NMHC": 1, "T": 10, "RH": 10},
    ),
    "daphnet": (
        "daphnet_acc",
        {"ankle_horiz_fwd": 1, "ankle_vert": 1, "ankle_horiz_lateral": 1},
    ),
}


@dataclass
class Dataset:
    name: str
    divisors: dict[str, int]  # by column
    training: Table
    test: Table


def read_motes(data: Path, numbers: tuple[int, ...]) -> Table:
    rows: Table = []
    for number in numbers:
        columns = [
            [
                round(float(cell) * divisor)
                for cell in (data / f"wsn_tmote/n{number}_{name}.csv")
                .read_text()
                .split()[1:]
            ]
            for name, divisor in MOTE.items()
        ]
        rows += [list(row) for row in zip(*columns, strict=True)]
    return rows


def read_table(data: Path, name: str) -> Dataset:
    file, divisors = TABLES[name]
    missing = "-200" if name == "airquality" else None
    with (data / f"{file}.csv").open() as lines:
        rows: Table = [
            [
                None if line[column] == missing else round(float(line[column]) * step)
                for column, step in divisors.items()
            ]
            for line in csv.DictReader(lines)
        ]
    third = len(rows) // 3
    return Dataset(name, divisors, rows[:third], rows[third:][:TEST_ROWS])


def load(data: Path) -> list[Dataset]:
    """Reads the datasets from the directory of the public benchmark data."""
    motes = read_motes(data, (5, 12, 18)), read_motes(data, (10, 14, 19))
    return [Dataset("tmote", MOTE, *motes)] + [read_table(data, n) for n in TABLES]

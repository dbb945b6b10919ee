"""silence_bounds.py: compares streams and uplinks with a deadband at practical bounds.

Part of run_stream.py. METHOD describes the measurement.
"""

import csv
import json
import subprocess
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from datetime import datetime
from pathlib import Path
from typing import NamedTuple

import numpy as np
from numpy.typing import NDArray

Values = NDArray[np.float64]  # rows by columns

ROWS_MAX = 16000
HEARTBEAT = 64
HEADER_SIZE = 13
CRC_SIZE = 2  # part of a text line, but not of a LoRaWAN payload
DECIMALS_MAX = 2
PERIOD_S = 60
UPLINK_WAIT = "--wait", HEARTBEAT - 1
RATIOS_MAX = {"stream": (1.12, 0.90), "uplink": (1.05, 1.35)}

METHOD = """## Practical bounds

A *deadband* sends the whole row when a value differs from the last one sent by more
than its bound. It uses one byte for the row number, and each column's narrowest integer
type. Its column gives frames / bytes; the columns after it are relative to those. Every
sender has a heartbeat of 64 rows and 13 header bytes per frame, as in LoRaWAN. No frame
is lost.

- **suppressed**: the rows that `qres stream` omits.
- **uplink**: `qres uplink send --bound`, without parity. The script checks that
  `decode` restores every row exactly, and that the newest delivered row is always
  within the bounds. The other senders keep only an approximate history.
- **stream**: `qres stream simulate`, which checks every decoded value.
- **one-way stream**: the same with `--one-way`. The script also checks the output of
  `send` and `receive`.
- **bare deadband**: a stricter baseline, with two bytes per value and no row number.

The figures cover the second half of up to 16,000 complete rows. The uplink's prior is
fitted to the first half, and the stream's to its first 256 rows. The stream's digest
interval and its rule for new weights were chosen on these tables; on their first
halves, its ratios are 1.14 / 0.95. Values are rounded to at most two decimals and sent
as integers, as by firmware. With floats, a stream narrows each bound by one step to
allow for rounding, and sends more.

**Neither format sends fewer frames than a deadband, and the ratios depend on the
setup.** The uplink delivers every digit of every row, in payloads of up to 51 bytes, so
finer values and wider bounds count against it. A smaller deadband message raises all
byte ratios: divide them by that of the bare deadband. Separate runs gave these means:

| change | uplink | stream |
|---|---|---|
| Up to three decimals | 1.09 / 1.38 | 1.10 / 0.82 |
| Half the bounds, rounded down | 1.01 / 1.09 | 1.09 / 0.86 |
| Twice the bounds | 1.19 / 1.85 | 1.12 / 0.91 |

The setup above gives:

"""


class Traffic(NamedTuple):
    frames: int
    payload: int

    @property
    def size(self) -> int:
        return self.payload + HEADER_SIZE * self.frames


@dataclass
class Table:
    """Values and bounds are integers in units of each column's last digit."""

    name: str
    bounds_text: str
    bounds: Values
    training: Values
    test: Values

    @property
    def option(self) -> str:
        return "--bound=" + ",".join(f"{bound:.0f}" for bound in self.bounds)

    def is_within(self, one: Values, other: Values) -> bool:
        return bool((abs(one - other) <= self.bounds).all())


def split(name: str, text: str, values: Values) -> Table:
    rows = values[~np.isnan(values).any(axis=1)][:ROWS_MAX].round(DECIMALS_MAX)
    scales = [
        next(10**n for n in range(DECIMALS_MAX + 1) if (each.round(n) == each).all())
        for each in rows.T
    ]
    bounds = (np.array(text.split(","), float) * scales).round()
    training, test = np.array_split((rows * scales).round(), 2)
    return Table(name, text.replace(",", ", "), bounds, training, test)


def read_csv(path: Path, columns: Iterable[int]) -> Values:
    return np.genfromtxt(path, delimiter=",", skip_header=1, usecols=list(columns))


def read_station(path: Path, index: int, names: str) -> Values:
    with np.load(path) as arrays:
        return np.array([arrays[name][:, index] for name in names.split()], float).T


def load(data: Path, corpus: Path) -> Iterator[Table]:
    rows = read_csv(data / "jena_2016h1.csv", (1, 4, 0))
    yield split("Jena: T, rh, p", "0.5,3,1", rows)
    rows = read_station(corpus / "stations/purpleair.npz", 0, "temp hum pres pma")
    yield split("PurpleAir, first station: temp, hum, pres, pma", "1,3,1,5", rows)
    rows = read_station(corpus / "stations/st_bernard.npz", 1, "ta ts rh")
    yield split("St Bernard, second station: ta, ts, rh", "0.5,1,3", rows)
    names = "temp", "hum", "volt", "par"
    rows = np.array([read_csv(data / f"wsn_tmote/n10_{n}.csv", [0]) for n in names]).T
    yield split("Mote 10: temp, hum, volt, par", "0.5,3,0.1,20", rows)
    rows = read_csv(corpus / "tables/air_handler.csv.xz", range(1, 9))
    yield split("air_handler", "0.1,0.1,5,0,1,1,5,5", rows)
    rows = read_csv(data / "household.csv", range(7))
    yield split("household", "0.1,0.1,2.3,0.4,2,2,2", rows)


def run(*words: object, stdin: str | None = None) -> str:
    command = [str(word) for word in words]
    return subprocess.check_output(command, input=stdin, text=True)


def write_csv(path: Path, values: Values) -> Path:
    with path.open("w") as file:
        writer = csv.writer(file)
        writer.writerow(f"v{index}" for index in range(values.shape[1]))
        writer.writerows(values.astype(int).tolist())
    return path


def decoded_values(text: str) -> Values:
    """Both decoders print two other columns first."""
    return np.array([line.split(",")[2:] for line in text.splitlines()[1:]], float)


def count_deadband_frames(table: Table) -> int:
    frames, last = 1, 0
    for index, row in enumerate(table.test):
        if index - last >= HEARTBEAT or not table.is_within(row, table.test[last]):
            frames, last = frames + 1, index
    return frames


def send_uplink(qres: str, table: Table, path: Path, schema: str) -> Traffic:
    words = "--schema", schema, "-q"
    sent = run(qres, "uplink", "send", path, *words, table.option, *UPLINK_WAIT)
    text = run(qres, "uplink", "decode", *words, stdin=sent)
    assert np.array_equal(decoded_values(text), table.test), table.name
    lines = [line.split() for line in sent.splitlines()]
    # A frame's second byte is the number of its first row, modulo 256.
    firsts = np.unwrap([int(line[2][2:4], 16) for line in lines], period=256)
    newest = np.append(firsts[1:], len(table.test)).astype(int) - 1
    times = np.array([datetime.fromisoformat(line[0]).timestamp() for line in lines])
    row_times = times[0] + PERIOD_S * np.arange(len(table.test))
    shown = newest[np.searchsorted(times, row_times, side="right") - 1]
    assert table.is_within(table.test[shown], table.test), table.name
    return Traffic(len(lines), sum(len(line[2]) // 2 - CRC_SIZE for line in lines))


@dataclass
class Result:
    table: Table
    suppressed: float
    senders: dict[str, Traffic]

    def ratios(self, sender: str) -> tuple[float, float]:
        own, base = self.senders[sender], self.senders["deadband"]
        return own.frames / base.frames, own.size / base.size


def measure(qres: str, table: Table, directory: Path) -> Result:
    path = write_csv(directory / "test.csv", table.test)
    words = path, "--view", "f64", table.option, "--heartbeat", HEARTBEAT
    stream = json.loads(run(qres, "stream", "simulate", *words, "--json"))
    assert stream["samples"]["unknown"] == stream["samples"]["provisional"] == 0
    one_way = json.loads(run(qres, "stream", "simulate", *words, "--json", "--one-way"))
    run(qres, "stream", "send", *words, "-f", "-o", directory / "frames")
    text = run(qres, "stream", "receive", directory / "frames", "-o", "-")
    assert table.is_within(decoded_values(text), table.test), table.name

    both = write_csv(directory / "all.csv", np.vstack([table.training, table.test]))
    link = f"--period={PERIOD_S}s", "--loss=0", "--trials=1", *UPLINK_WAIT
    plan = json.loads(run(qres, "uplink", "plan", both, table.option, *link, "--json"))
    frames, rows = count_deadband_frames(table), len(table.test)
    senders = {
        "deadband": Traffic(frames, frames * (1 + stream["own_width_bytes"] // rows)),
        "uplink": send_uplink(qres, table, path, plan["schema"]),
        "stream": Traffic(stream["frames"], stream["bytes"]),
        "one-way stream": Traffic(one_way["frames"], one_way["bytes"]),
        "bare deadband": Traffic(frames, frames * 2 * len(table.bounds)),
    }
    return Result(table, stream["silent_rows"] / rows, senders)


def mean_ratios(results: list[Result], sender: str) -> Values:
    return np.array(np.exp(np.log([one.ratios(sender) for one in results]).mean(0)))


def regressions(results: list[Result]) -> Iterator[str]:
    for sender, limits in RATIOS_MAX.items():
        if (mean_ratios(results, sender) > limits).any():
            yield f"{sender}: at most {limits} times the deadband's frames and bytes"


def report(results: list[Result]) -> Iterator[list[str]]:
    """The header row, a row for each table, and the means."""
    pair = "{:.2f} / {:.2f}".format
    base, *senders = results[0].senders
    yield ["table", "bounds", "rows", "suppressed", base, *senders]
    for one in results:
        yield [
            one.table.name,
            one.table.bounds_text,
            f"{len(one.table.test):,}",
            f"{100 * one.suppressed:.0f} %",
            f"{one.senders[base].frames:,} / {one.senders[base].size:,}",
            *(pair(*one.ratios(sender)) for sender in senders),
        ]
    means = [pair(*mean_ratios(results, sender)) for sender in senders]
    yield ["**geometric mean**", "", "", "", "", *means]

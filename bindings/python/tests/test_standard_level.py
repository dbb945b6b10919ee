#!/usr/bin/env python3
"""test_standard_level.py: the levels standard and archive for tables.

Usage: test_standard_level.py TREE QRES. One TAP row per test.
"""

import json
import subprocess
import sys
from pathlib import Path
from typing import Any

import numpy as np
import pandas as pd
import pyarrow as pa
import qres
from frame_checks import identical, read, rejected, run_module
from random_frames import make_frame

STORED = Path(sys.argv[1], "tests/compat/released/0.6/stored/files")
LEVELS = ("standard", "archive")


def format_of(path: Path) -> tuple[int, ...]:
    return tuple(path.read_bytes()[6:8])


def methods_of(path: Path) -> set[str]:
    """The page methods of all row groups, which `info` reads only from a pipe."""
    command = [sys.argv[2], "info", "--json", "-"]
    (info,) = json.loads(subprocess.check_output(command, input=path.read_bytes()))
    return {
        method
        for column in info["columns"]
        for method, count in column["pages"].items()
        if count
    }


def make_fleet(devices: int, readings: int) -> Any:
    """Devices that report at irregular times, in time order."""
    draw = np.random.default_rng(129)
    parts = [
        pd.DataFrame({
            "time": pd.to_datetime(
                1_750_000_000 + draw.integers(30, 90, readings).cumsum(), unit="s"
            ),
            "device": f"sensor-{index:02}",
            "temp_c": (draw.uniform(-10, 30) + draw.normal(0, 0.1, readings).cumsum())
            .round(1),
            "energy_wh": draw.integers(10**6) + draw.poisson(3, readings).cumsum(),
        })
        for index in range(devices)
    ]
    return pd.concat(parts).sort_values("time", kind="stable", ignore_index=True)


def test_standard_is_the_default(folder: Path) -> None:
    frame, default, named = make_fleet(3, 700), folder / "a.qres", folder / "b.qres"
    for rows in (frame, pa.Table.from_pandas(frame)):
        qres.write(default, rows)
        qres.write(named, rows, level="standard")
        assert default.read_bytes() == named.read_bytes()
        assert format_of(default) == (1, 5) and "pipeline" in methods_of(default)


def test_formats_of_the_levels(folder: Path) -> None:
    """Release 0.7 reads formats up to 1.4."""
    frame, path = make_fleet(3, 700), folder / "a.qres"
    for level in (*LEVELS, "quick", "best", "edge", "fast"):
        qres.write(path, frame, level=level)
        assert (format_of(path) > (1, 4)) == (level in LEVELS), level


def test_frames(folder: Path) -> None:
    one, three = folder / "a.qres", folder / "b.qres"
    for seed, rows in enumerate([0, 1, 2, 15, 16, 17, 255, 256, 5000, 65537]):
        frame = make_frame(np.random.default_rng(seed), rows, 4)
        for level in LEVELS:
            qres.write(one, frame, level=level, threads=1)
            qres.write(three, frame, level=level, threads=3)
            assert one.read_bytes() == three.read_bytes(), (rows, level)
            identical(read(one), frame)


def test_arrays_accept_the_level(_: Path) -> None:
    walks = np.random.default_rng(1).normal(size=(5000, 3)).cumsum(0).round(2)
    for dtype in ("i1", "i2", "i4", "i8", "f2", "f4", "f8", "c16", "M8[s]"):
        array = walks.astype(dtype)
        packed = qres.compress(array, level="standard")
        assert len(packed) < array.nbytes, dtype
        assert qres.decompress(packed).tobytes() == array.tobytes(), dtype


def test_error_bound(folder: Path) -> None:
    frame, path = make_fleet(3, 700), folder / "a.qres"
    for level in LEVELS:
        qres.write(path, frame, level=level, max_error={"temp_c": 0.5})
        found = read(path)
        assert 0 < (found["temp_c"] - frame["temp_c"]).abs().max() <= 0.5
        identical(found.drop(columns="temp_c"), frame.drop(columns="temp_c"))


def test_devices_in_time_order(folder: Path) -> None:
    """Time order costs the sequence of the devices, but their values stay small."""
    frame, path = make_fleet(20, 2500), folder / "a.qres"
    by_device = frame.sort_values("device", kind="stable", ignore_index=True)

    def size_of_values(rows: Any, level: str) -> int:
        qres.write(path, rows[["time", "device"]], level=level)
        without = path.stat().st_size
        qres.write(path, rows, level=level)
        identical(read(path), rows)
        return path.stat().st_size - without

    for level in LEVELS:
        sizes = [size_of_values(rows, level) for rows in (frame, by_device)]
        assert sizes[0] < 1.1 * sizes[1], (level, sizes)
        qres.write(path, frame, level=level)
        with qres.open(path) as table:  # without the column that orders its rows
            assert table["temp_c"].tolist() == frame["temp_c"].tolist()


def test_appends_keep_the_level(folder: Path) -> None:
    frame, default, named = make_fleet(3, 2000), folder / "a.qres", folder / "b.qres"
    for level in LEVELS:
        for path, given in ((default, None), (named, level)):
            qres.write(path, frame[:2000], level=level)
            for rows in (frame[2000:2001], frame[2001:4000], frame[4000:]):
                qres.append(path, rows, level=given)
        assert default.read_bytes() == named.read_bytes(), level
        identical(read(default), frame)


def test_appends_keep_format_1_4(folder: Path) -> None:
    frame, path = make_fleet(3, 2000), folder / "a.qres"
    qres.write(path, frame[:2000], level="quick")
    with rejected(folder, "does not support level standard"):
        qres.append(path, frame[2000:], level="standard")
    qres.append(path, frame[2000:4000], level="archive")
    qres.append(path, frame[4000:])
    assert format_of(path) == (1, 4) and "pipeline" not in methods_of(path)
    identical(read(path), frame)
    qres.merge(path, level="standard")
    assert format_of(path) == (1, 5)
    identical(read(path), frame)


def test_appends_to_a_released_default_file(folder: Path) -> None:
    path = folder / "a.qres"
    path.write_bytes((STORED / "station-archive.qres").read_bytes())
    before, frame = format_of(path), read(path)
    text = subprocess.check_output([sys.argv[2], "decompress", "-q", path, "-o", "-"])
    subprocess.run([sys.argv[2], "append", "-q", "--force", path, "-"], input=text,
                   check=True)
    assert format_of(path) == before and "pipeline" not in methods_of(path)
    identical(read(path), pd.concat([frame, frame], ignore_index=True))


def test_convert(folder: Path) -> None:
    frame = make_fleet(3, 700)[["temp_c", "energy_wh"]]
    frame.to_csv(folder / "a.csv", index=False)
    command = ["-m", "qres", "convert", "a.csv", "a.qres", "--level", "standard"]
    subprocess.run([sys.executable, *command], cwd=folder, check=True)
    assert format_of(folder / "a.qres") == (1, 5)
    identical(read(folder / "a.qres"), frame)


if __name__ == "__main__":
    sys.exit(run_module(globals()))

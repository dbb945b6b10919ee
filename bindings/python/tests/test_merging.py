#!/usr/bin/env python3
"""test_merging.py: qres.merge and add_columns, compared with pandas and Arrow.

Usage: test_merging.py TREE QRES [SEEDS].
"""

import os
import shutil
import subprocess
import sys
from decimal import Decimal
from pathlib import Path
from unittest import mock

import numpy as np
import pandas as pd
import polars as pl
import pyarrow as pa
import qres
from arrow_samples import random_table
from frame_checks import has_mode, identical, noticed, read, rejected, run_module, same
from random_frames import make_frame

SEEDS = range(int(sys.argv[3]) if sys.argv[3:] and sys.argv[3].isdigit() else 12)
FROZEN = Path(__file__).resolve().parent / "frozen/two-row-groups-0.3.qres"


def day(number, zone=None, **more):
    times = pd.date_range(f"2025-06-{number:02}", periods=24, freq="h", tz=zone)
    return pd.DataFrame({"time": times, "v": np.arange(24) + number / 4, **more})


def stack(*frames):
    return pd.concat(frames, ignore_index=True)


def test_every_type_survives(directory):
    os.chdir(directory)
    for seed in SEEDS:
        frame = make_frame(np.random.default_rng(seed), 40, 5)
        qres.write("a.qres", frame)
        qres.merge("a.qres", output="b.qres", replace=True)
        identical(read("b.qres"), read("a.qres"))
        before = read("a.qres")
        if any(before.index.get_level_values(i).dtype.kind == "m"
               for i in range(before.index.nlevels)):
            continue  # new rows require the index
        qres.append("a.qres", {"added": [1.5]}, add_columns=True, force=True)
        after = read("a.qres")
        assert after.shape == (41, 6) and after.iloc[-1, -1] == 1.5, seed
        assert after.index.names == before.index.names, seed
        table = random_table(seed)[0].slice(0, 300)
        qres.write("a.qres", table.append_column("number", [np.arange(len(table))]))
        shutil.copy("a.qres", "b.qres")
        qres.merge("a.qres")
        qres.merge("b.qres", "a.qres", unique=True)
        assert Path("a.qres").read_bytes() == Path("b.qres").read_bytes(), seed


def test_sorting_spills_to_disk(directory):
    os.chdir(directory)
    draw = np.random.default_rng(1)
    frame = pd.DataFrame({
        "time": draw.integers(-9000, 9000, 90000).astype("M8[M]").astype("M8[s]"),
        "v": draw.choice([0.5, 2.0, np.nan], 90000),
        "site": draw.choice(["", "north", None], 90000)})
    frame.loc[::1000, "time"] = pd.NaT
    qres.write("a.qres", frame[:70000], level="quick")
    qres.write("b.qres", frame[70000:].reset_index(drop=True), level="quick")
    with noticed("without a valid timestamp"):
        merged = qres.merge("a.qres", "b.qres", sort=True, unique=True,
                            delete_range=("2000-01-01", "2010-01-01"), memory_max=1)
    kept = frame[~frame.time.dt.year.between(2000, 2009)]
    expected = stack(kept.drop_duplicates().sort_values("time", kind="stable"))
    same(read("a.qres"), expected)
    assert (merged.deleted_rows, merged.duplicate_rows, merged.row_count) == (
        len(frame) - len(kept), len(kept) - len(expected), len(expected))


def test_replacing_keeps_the_index_and_zone(directory):
    os.chdir(directory)
    days = [day(i, "America/Denver").set_index("time") for i in (1, 2, 3)]
    qres.write("a.qres", pd.concat(days).asfreq("h"))
    qres.write("b.qres", -days[1].iloc[[0, 5, 23]])
    with rejected(directory, "no new row replaces"):
        qres.merge("a.qres", "b.qres", replace_range=True)
    period = days[1].index[0], days[2].index[0]
    assert qres.merge("a.qres", "b.qres", replace_range=period).deleted_rows == 24
    same(read("a.qres"), pd.concat([days[0], read("b.qres"), days[2]]))
    qres.merge("a.qres", delete_range=("2025-06-02", None))
    same(read("a.qres"), days[0])


def test_na_is_null_only_among_numbers(directory):
    os.chdir(directory)
    qres.write("a.qres", day(1, region="EU", code="x", level=1.5))
    new = day(2, region="NA", code=["1", "NA"] * 12, level="NA")
    new.to_csv("b.csv", index=False)
    shutil.copy("a.qres", "c.qres")
    with noticed("not their text"):
        qres.merge("a.qres", "b.csv")
    subprocess.run([sys.argv[2], "append", "-q", "c.qres", "b.csv"], check=True)
    for path in "a.qres", "c.qres":
        found = read(path).iloc[24:]
        assert found.region.tolist() == ["NA"] * 24 and found.level.isna().all()
        assert found.code.tolist() == ["1", "NA"] * 12


def test_types_widen_and_text_is_converted(directory):
    os.chdir(directory)
    qres.write("a.qres", day(1, n=np.int8(1), f=np.float32(0.1), id="x", note=np.nan))
    day(2, n=2.5, f=0.1, id="1.50", note="ok", w=1.5).to_csv("b.csv", index=False)
    with noticed("not their text"):
        assert qres.merge("a.qres", "b.csv").added_columns == 1
    found = read("a.qres")
    assert found.f.dtype == "f4" and found.n.tolist() == [1] * 24 + [2.5] * 24
    assert found.iloc[-1].tolist()[4:] == ["1.50", "ok", 1.5]


def test_no_value_is_lost(directory):
    os.chdir(directory)
    qres.write("a.qres", day(1, n=2**53 + 1))
    lines = "time,v\n" + "2025-06-02 00:00:00,1.5\n" * 600
    for last, words in (("2025-06-03 00:00:00,ERR\n", 'hold "ERR"'),
                        ("2025-06-03 00:00:00,1,2\n", "1 malformed row")):
        Path("b.csv").write_text(lines + last)
        with rejected(directory, words):
            qres.merge("a.qres", "b.csv")
    for frame, words in ((day(2, n=0.5), "9007199254740993"),
                         (day(2, "UTC"), "without a time zone")):
        qres.write("b.qres", frame)
        with rejected(directory, words):
            qres.merge("a.qres", "b.qres")


def test_long_decimals_are_not_rounded_silently(directory):
    os.chdir(directory)
    exact = ["0.12345678", "1234567890.12345678", "1000000000.00000001"]
    qres.write("a.qres", pd.DataFrame({"d": [Decimal(exact[0])], "f": 0.5}))
    for cell in exact[1:]:
        Path("b.csv").write_text(f"d,f\n{cell},{0.1 + 0.2}\n,{0.1:.18e}\n")
        with noticed("not their text"):
            qres.merge("a.qres", "b.csv")
    assert read("a.qres").d.dropna().tolist() == list(map(Decimal, exact))
    Path("b.csv").write_text("d,f\n1.5000000000000000000001,1.5\n")
    with rejected(directory, "cannot hold"):
        qres.merge("a.qres", "b.csv")
    Path("b.csv").write_text(f"d,f\n1.5,{exact[2]}\n")
    with rejected(directory, 'row 1 has more digits than the float column "f"'):
        qres.merge("a.qres", "b.csv")


def test_an_update_spills_to_disk(directory):
    os.chdir(directory)
    frame = stack(*(day(1, sensor=f"s{i}") for i in range(300)))
    qres.write("a.qres", frame)
    frame.loc[::3, "v"] = -1.0
    qres.write("b.qres", stack(frame[::3][::-1]))
    merged = qres.merge("a.qres", "b.qres", key="sensor", unique=True, memory_max=1)
    same(read("a.qres"), frame)
    assert (merged.deleted_rows, merged.time_column, merged.last_deleted) == (
        2400, "time", "2025-06-01T21:00:00")


def test_categories_are_united(directory):
    os.chdir(directory)
    qres.write("a.qres", pl.DataFrame({"s": ["b"]}, {"s": pl.Enum(["b", "a"])}))
    qres.append("a.qres", {"s": ["c"]})
    qres.write("b.qres", pd.DataFrame({"s": pd.Categorical(["d"], ["e", "d"])}))
    qres.merge("a.qres", "b.qres")
    assert read("a.qres").s.cat.categories.tolist() == list("baced")
    assert qres.scan_polars("a.qres").collect()["s"].to_list() == list("bcd")


def test_rounded_values_are_not_rounded_again(directory):
    os.chdir(directory)
    qres.write("a.qres", day(1, w=np.sin(np.arange(24))))
    qres.write("b.qres", day(2, w=np.cos(np.arange(24))), max_error={"w": 0.125})
    expected = stack(read("a.qres"), read("b.qres"))
    qres.merge("a.qres", "b.qres")
    same(read("a.qres"), expected)
    assert b"0.125" in subprocess.check_output([sys.argv[2], "info", "a.qres"])


def test_a_frame_of_release_0_3_is_repacked(directory):
    qres.merge(FROZEN, output=directory / "a.qres")
    identical(read(directory / "a.qres"), read(FROZEN))


def test_an_append_adds_columns(directory):
    os.chdir(directory)
    first = day(1, note=np.nan).set_index("time")
    second = day(2, note="ok", w=1.5).set_index("time")
    second.to_csv("b.csv")
    for append in (
            lambda: qres.append("a.qres", second, add_columns=True,
                                max_error={"w": 1e-30}),
            lambda: qres.append("a.qres", pa.table(second), add_columns=True),
            lambda: subprocess.check_call(
                [sys.argv[2], "append", "-q", "--add-columns", "a.qres", "b.csv"])):
        qres.write("a.qres", first)
        os.chmod("a.qres", 0o640)
        append()
        found = read("a.qres")
        same(found[["v", "w"]], pd.concat([first[["v"]], second[["v", "w"]]]))
        assert found.note.dropna().tolist() == ["ok"] * 24
        assert has_mode("a.qres", 0o640)
        assert sorted(os.listdir()) == ["a.qres", "b.csv"]
    with rejected(directory, "add_columns"):
        qres.append("a.qres", day(3, x=1))
    with rejected(directory, "cannot hold"):
        qres.append("a.qres", day(3, x=1, w=2**53 + 1), add_columns=True)


def test_an_append_adds_columns_to_a_text_table(directory):
    os.chdir(directory)
    day(1).to_csv("a.csv", index=False)
    qres.merge("a.csv", output="a.qres")
    with noticed("no longer restores"):
        qres.append("a.qres", day(2, **{"w, new": 1.5}), add_columns=True)
    expected = stack(day(1), day(2, **{"w, new": 1.5}))
    same(read("a.qres"), expected.astype({"time": "M8[ns]"}))


def test_retyping_keeps_the_bounds_of_all_appends(directory):
    os.chdir(directory)
    qres.write("a.qres", day(1, w=np.sin(np.arange(24)), note=np.nan),
               max_error={"w": 0.125})
    qres.append("a.qres", day(2, w=0.5))
    qres.append("a.qres", day(3, note="ok"))
    assert b"0.125" in subprocess.check_output([sys.argv[2], "info", "a.qres"])


def test_a_partial_correction_is_refused(directory):
    os.chdir(directory)
    qres.write("a.qres", day(1, w=1.5, x=2.5))
    qres.write("b.qres", day(1))
    with rejected(directory, 'b.qres: lacks the column "w"'):
        qres.merge("a.qres", "b.qres", replace_range=True)


def test_replacing_does_not_silently_take_whole_days(directory):
    os.chdir(directory)
    frame = stack(day(1), day(2))
    frame = frame.assign(time=frame.time.dt.normalize(), clock=frame.time.dt.time)
    qres.write("a.qres", frame)
    qres.write("b.qres", stack(frame[18:30]))
    assert qres.merge("a.qres", "b.qres", replace_range=True).deleted_rows == 12
    with rejected(directory, 'another "clock"'):
        qres.merge("a.qres", "b.qres", replace_range=True, time="time", output="c.qres")
    qres.write("b.qres", frame[:24])
    assert qres.merge("a.qres", "b.qres", replace_range=True).deleted_rows == 24
    same(read("a.qres"), frame)


def test_the_row_time_of_release_0_5_is_not_trusted_blindly(directory):
    os.chdir(directory)
    shutil.copyfile(FROZEN.with_name("date-and-clock-0.5.qres"), "a.qres")
    hour = (None, "2025-06-13 01:00")
    for _ in range(2):  # repacking keeps the doubt
        with rejected(directory, '"Date" or "Date, Time"'):
            qres.merge("a.qres", delete_range=hour)
        qres.merge("a.qres")
    assert qres.merge("a.qres", delete_range=hour, time="Date,Time").row_count == 23


def test_a_range_refers_to_the_clock_of_each_input(directory):
    os.chdir(directory)
    qres.write("a.qres", day(1, "+02:00"))
    qres.write("b.qres", day(1, "-05:00"))
    qres.merge("a.qres", "b.qres", delete_range=("2025-06-01 01:00", None))
    assert read("a.qres").v.tolist() == [0.25, 0.25]


def test_a_date_at_midnight_combines_with_a_clock(directory):
    os.chdir(directory)
    frame = stack(day(1, w=1.5), day(2, w=1.5))
    frame = frame.assign(time=frame.time.dt.normalize(), clock=frame.time.dt.time)
    qres.write("a.qres", frame)
    printed = subprocess.check_output([
        sys.argv[2], "cat", "a.qres", "--time", "time,clock", "--columns", "clock",
        "--from", f"{frame.time[24].date()} 22:00"])
    assert printed.split() == [b"clock", b"22:00:00", b"23:00:00"]
    frame.loc[18:29, "w"] = 2.5
    qres.write("b.qres", stack(frame[18:30]))
    merged = qres.merge("a.qres", "b.qres", replace_range=True, time="time,clock")
    assert merged.deleted_rows == 12
    same(read("a.qres"), frame)


def test_directories_and_urls_keep_their_keys(directory):
    os.chdir(directory)
    for top in ("", "memory://"):
        for i, keys in enumerate(("site=NA/n=1/on=2025-06-01", "site=NULL/n=2",
                                  "site=a%2Fb/n=3/at=2025-06-01 12%3A00%3A00.5"), 1):
            os.makedirs(f"h/{keys}", exist_ok=True)
            qres.write(f"{top}h/{keys}/p.qres", day(i))
        expected, target = read(f"{top}h"), f"{top}a.qres"
        assert expected.shape == (72, 6)
        for source in ("h", "h/**/*.qres"):
            qres.merge(top + source, output=target, replace=True)
            same(read(target), expected)
        assert qres.merge(target, f"{top}h", unique=True).duplicate_rows == 72
        qres.merge(target, delete_range=("2025-06-03", None))
        same(read(target), expected[:48])
        inside = {"output": f"{top}h/all.qres", "hive_partitioning": False}
        try:
            qres.merge(f"{top}h", **inside)
        except qres.UsageError as error:
            assert f"is in {top}{'/' if top else ''}h," in str(error), error
        else:
            raise AssertionError("the directory has its rows twice")
        assert qres.merge(f"{top}h", replace=True, **inside).column_count == 2


def test_a_url_is_not_overwritten_by_accident(directory):
    url = "memory://raced.qres"
    qres.write(url, day(1))
    with rejected(directory, "already exists"):
        qres.merge(FROZEN, output=url)
    assert qres.merge(url, delete_range=(None, "2026-01-01"), dry_run=True).deleted_rows
    same(read(url), day(1))
    with rejected(directory, "another writer"):
        qres.merge(url, progress=lambda *_: qres.write(url, day(2)[:5]))
    same(read(url), day(2)[:5])


def test_a_partition_key_is_not_an_index(directory):
    os.chdir(directory)
    os.makedirs("d/site=1")
    qres.write("d/site=1/a.qres", day(1))
    qres.write("fix.qres", day(1, site=1).assign(v=9.0)[:2])
    for target in "d/site=1/a.qres", "d":
        assert qres.merge(target, "fix.qres", update=True).deleted_rows == 2
    assert read("d").v.tolist()[:3] == [9.0, 9.0, 2.25]


def test_a_merge_excludes_appends_and_can_be_cancelled(directory):
    os.chdir(directory)
    qres.write("a.qres", day(1))
    with rejected(directory, "locked"), mock.patch.dict(os.environ, QRES_LOCK_WAIT="0"):
        qres.merge("a.qres", progress=lambda *_: qres.append("a.qres", day(2)))


if __name__ == "__main__":
    sys.exit(run_module(globals()))

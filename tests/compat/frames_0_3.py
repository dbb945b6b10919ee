"""frames_0_3.py: reads the data that the Python package of release 0.3 stored.

Usage: python frames_0_3.py. Prints TAP. The frames below are those that 0.3
wrote to released/0.3/stored/python; they must be read back unchanged.
"""

import importlib.util
import shutil
import sys
import tempfile
import traceback
from pathlib import Path

import numpy as np
import pandas as pd
import qres

STORED = Path(__file__).resolve().parent / "released/0.3/stored"
N = 1500
STEP = np.arange(N)
WALK = np.cumsum((STEP * STEP * 7 + STEP) % 11 - 5)  # no random generator: those change
CUBE = (WALK[:1200].reshape(20, 20, 3) / 8).astype("f4")
HOLE = STEP % 37 == 5
INTEGERS = ("i1", "i2", "i4", "i8", "u1", "u2", "u4", "u8")


def frames():
    ten = pd.date_range(
        "2025-03-28", periods=N, freq="10min", unit="ns"
    )  # a clock change
    words = np.array(["ok", "warn", "00123", 'say "hi", you', "grün"], object)[STEP % 5]
    return {
        "zones": pd.DataFrame(
            {
                "utc": ten.tz_localize("UTC"),
                "berlin": ten.tz_localize("UTC").tz_convert("Europe/Berlin"),
                "offset": ten.tz_localize("+05:30"),
                "plain": ten.as_unit("ms").where(~HOLE),
                "old": pd.date_range("1500-01-01", periods=N, freq="D", unit="us"),
                "took": pd.to_timedelta(np.abs(WALK), unit="s").as_unit("ns"),
                "v": WALK / 10,
            }
        ),
        "index": pd.DataFrame(
            {"temp": WALK / 100, "hum": (WALK % 90).astype("u1")},
            pd.Index(
                ten.tz_localize("UTC").tz_convert("America/New_York").tolist(),
                name="when",
            ).as_unit("ns"),
        ),
        "two-indexes": pd.DataFrame({"site": words, "n": STEP, "v": WALK}).set_index(
            ["site", "n"]
        ),
        "categories": pd.DataFrame(
            {
                "state": pd.Categorical(np.where(HOLE, None, words)),
                "code": pd.Categorical(STEP % 4),
                "word": words,
            }
        ),
        "types": pd.DataFrame(
            {
                **{t: WALK.astype(t) for t in INTEGERS},
                "f4": np.where(HOLE, np.nan, WALK / 7).astype("f4"),
                "f8": WALK / 7,
                "on": WALK > 0,
                "gaps": pd.Series(WALK * 2**40 + 1, dtype="Int64").mask(HOLE),
                "maybe": pd.Series(WALK > 0, dtype="boolean").mask(HOLE),
            }
        ),
        "names": pd.DataFrame(
            np.c_[WALK, STEP, -WALK, WALK], columns=["a", "a", 7, "T (°C)"]
        ),
    }


def same(a, b):
    pd.testing.assert_frame_equal(a, b, check_exact=True, check_freq=False)


def cases(work):
    """Name, modules that it needs, function."""
    stored, jena = STORED / "python", STORED / "files/jena.csv-3.qres"
    for name, frame in frames().items():

        def read(name=name, frame=frame):
            same(qres.open(stored / f"{name}.qres").to_pandas(), frame)

        def grow(name=name, frame=frame):
            shutil.copyfile(stored / f"{name}.qres", work / "grown.qres")
            qres.append(work / "grown.qres", frame, force=True)
            same(
                qres.open(work / "grown.qres").to_pandas(),
                pd.concat(
                    [frame, frame], ignore_index=isinstance(frame.index, pd.RangeIndex)
                ),
            )

        yield f"stored frame {name}", [], read
        yield f"stored frame {name} takes more rows", [], grow

    def bounded():
        back, was = qres.open(stored / "bounded.qres").to_pandas(), frames()["types"]
        assert np.abs(back["f8"] - was["f8"]).max() <= 0.05 and back["i8"].equals(
            was["i8"]
        )

    def array():
        back = qres.decompress((stored / "cube.qres").read_bytes())
        assert back.dtype == CUBE.dtype and np.array_equal(back, CUBE)

    def table():
        with qres.open(jena, threads=1) as t:
            assert t.shape == (len(t), 15) == (1200, 15) and "T (degC)" in t
            assert t.columns == t.names == [f.name for f in t.fields] == list(t)
            assert np.array_equal(
                t["T (degC)"], pd.read_csv(STORED / "sources/jena.csv")["T (degC)"]
            )
            day = t.read(
                ["Date Time", "p (mbar)"], start="2016-01-22", stop="2016-01-23"
            )
            assert len(day) == 144 and day.to_numpy()["Date Time"][0] == np.datetime64(
                "2016-01-22"
            )
            assert len(t.read("p (mbar)", rows=slice(10, 20))) == 10
        assert (
            len(qres.open(jena.read_bytes())) == 1200
            and len(qres.open([jena, jena])) == 2400
        )
        assert len(qres.open(STORED / "state/archive/home")) == 40
        assert (
            len(qres.open(STORED / "state/archive/cpu/2016-04-20.qres")) == 4404
        )  # with its tail

    def watch():
        watched = qres.watch(STORED / "files/stations.csv-3.qres")
        assert any(e.column == "Dongsi" for e in watched.events)
        said, low, high = watched.expect(
            "Dongsi", np.array(["2016-03-20T12:00"], "M8[ns]")
        )
        assert low[0] < said[0] < high[0]

    def arrow():
        got = qres.open(stored / "zones.qres").to_arrow()
        assert got.num_rows == N and got["v"].to_pylist() == list(WALK / 10)

    def polars():
        got = qres.open(stored / "polars.qres").to_polars()
        assert got["v"].to_list() == list(WALK / 10)
        assert got["berlin"].dt.epoch("s").to_list() == list(1743120000 + 600 * STEP)
        same(
            qres.open(stored / "polars.qres").to_pandas(),
            frames()["zones"][["berlin", "v"]],
        )

    def store(name):
        import zarr

        shutil.copytree(stored / name, work / name, copy_function=shutil.copyfile)
        for folder in [work / name, *(work / name).rglob("*")]:
            folder.chmod(0o700)
        found = zarr.open_array(
            work / name, mode="r+"
        )  # the codec is found by its entry point
        assert np.array_equal(found[:], CUBE)
        found[5:15] = 1
        assert np.array_equal(found[:5], CUBE[:5]) and (found[5:15] == 1).all()

    for case in (bounded, array, table, watch):
        yield case.__name__, [], case
    yield "arrow", ["pyarrow"], arrow
    yield "polars", ["polars"], polars
    for name in ("zarr2", "zarr3"):
        yield f"stored {name}", ["zarr"], lambda name=name: store(name)


def main():
    count = bad = 0
    with tempfile.TemporaryDirectory() as work:
        for count, (name, needs, case) in enumerate(cases(Path(work)), 1):
            if not all(importlib.util.find_spec(each) for each in needs):
                print(f"ok {count} - {name} # SKIP needs {', '.join(needs)}")
                continue
            try:
                case()
                print(f"ok {count} - {name}")
            except Exception:
                bad = 1
                print(
                    f"not ok {count} - {name}\n# "
                    + traceback.format_exc()[-900:].strip().replace("\n", "\n# ")
                )
    print(f"1..{count}")
    return bad


if __name__ == "__main__":
    sys.exit(main())

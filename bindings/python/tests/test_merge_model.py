#!/usr/bin/env python3
"""test_merge_model.py: deletions and corrections equal a pandas model, or are refused.

Usage: test_merge_model.py TREE QRES [SEEDS].
"""

import collections
import json
import os
import random
import subprocess
import sys
import warnings
from pathlib import Path

import pandas as pd
import qres
from frame_checks import run_module

SEEDS = range(int(sys.argv[3]) if sys.argv[3:] and sys.argv[3].isdigit() else 120)
ACTIONS = ("delete", "replace", "replace range", "update")
START = pd.Timestamp("2025-06-13")
HOUR = pd.Timedelta(hours=1)
# The UTC offsets of the rows, in hours. Clocks without an offset show +02:00.
STYLES = {"clock": [2], "split": [2], "+02": [2], "-05": [-5], "mixed": [1, 2],
          "s": [0], "ms": [0], "s and ms": [0]}


def make_rows(draw, hours, sensors, style, first_id):
    """The model knows each row's instant and the time that its clock showed."""
    rows = [(START + hour * HOUR, draw.choice(STYLES[style]), sensor)
            for hour in hours for sensor in sensors]
    model = pd.DataFrame(rows, columns=["utc", "offset", "sensor"])
    return model.assign(clock=model.utc + model.offset * HOUR, n=model.index + first_id)


def time_columns(model, style, is_typed):
    if style == "split":
        return {"Date": model.clock.dt.date, "Time": model.clock.dt.time}
    if style == "clock":
        return {"time": model.clock}
    if STYLES[style] == [0]:
        is_ms = model.n % 7 < {"s": 0, "ms": 7, "s and ms": len(model) % 5 + 1}[style]
        return {"time": model.utc.astype("M8[s]").astype("int64") * 1000 ** is_ms}
    texts = [f"{row.clock.isoformat()}{row.offset:+03}:00"
             for row in model.itertuples()]
    return {"time": pd.to_datetime(texts) if is_typed and style != "mixed" else texts}


def store(name, model, style, others, is_typed):
    dates = {"calibrated": START - 4000 * HOUR,
             "received": model.clock + (30 + model.n % 5) * HOUR,
             "expires": (model.clock + 900 * HOUR).dt.date}
    frame = pd.DataFrame({**{one: dates[one] for one in others[:1]},
                          **time_columns(model, style, is_typed),
                          "sensor": model.sensor, "n": model.n,
                          **{one: dates[one] for one in others[1:]}})
    if is_typed:
        qres.write(f"{name}.qres", frame)
    else:
        frame.to_csv(f"{name}.csv", index=False)
        qres.merge(f"{name}.csv", output=f"{name}.qres", replace=True)


def make_range(draw, style):
    """The bounds as text, and a function that selects their rows in a model."""
    start = START + draw.randrange(20) * HOUR
    stop = start + draw.randrange(1, 12) * HOUR
    if draw.random() < (0.9 if style in ("clock", "split") else 0.5):
        return ((str(start), str(stop)),
                lambda model: model.clock.between(start, stop, "left"))
    return ((f"{start + 2 * HOUR}+02:00", f"{stop + 2 * HOUR}+02:00"),
            lambda model: model.utc.between(start, stop, "left"))


def apply(action, old, new, select):
    """The expected rows, and those that are removed."""
    both = pd.concat([old, new], ignore_index=True)
    if action == "delete":
        return both[~select(both)], both[select(both)]
    if action == "update":
        groups = both.groupby(["utc", "sensor"], sort=False, as_index=False)
        kept = groups.last()
        return kept, old[~old.n.isin(kept.n)]
    is_gone = (select(old) if action == "replace range"
               else old.utc.between(new.utc.min(), new.utc.max()))
    kept = pd.concat([old[~is_gone], new]).sort_values("utc", kind="stable")
    return kept, old[is_gone]


def by_library(action, paths, bounds, **options):
    options |= {"delete": {"delete_range": bounds}, "update": {"key": ["sensor"]},
                "replace": {"replace_range": True},
                "replace range": {"replace_range": bounds}}[action]
    try:
        merged = qres.merge(*paths, **options)
    except (qres.UsageError, qres.DataError):
        return None
    return merged.deleted_rows, merged.time_column


def by_command(action, paths, bounds):
    words = [f"--{action.split()[0]}"]
    words += {"update": ["--key", "sensor"], "replace": []}.get(
        action, ["--from", bounds[0], "--to", bounds[1]])
    done = subprocess.run([sys.argv[2], "merge", "--json", *paths, *words],
                          capture_output=True, check=False)
    if done.returncode != 0:
        assert done.returncode in (2, 4), done
        return None
    report = json.loads(done.stdout)
    return report["deleted_rows"], report["time_column"]


def make_tables(draw, action):
    style = new_style = draw.choice(list(STYLES))
    if style != "split" and draw.random() < 0.35:
        # Nothing in the files tells a local clock from one that shows UTC.
        new_style = draw.choice([one for one in STYLES if one != "split" and not (
            "clock" in (one, style) and [0] in (STYLES[one], STYLES[style]))])
    others = draw.sample(["calibrated", "received", "expires"], draw.randrange(4))
    sensors = "abc"[:draw.randint(1, 3)]
    first = draw.randrange(26)
    hours = range(first, first + draw.randint(1, 8))
    old = make_rows(draw, range(30), sensors, style, 0)
    if action == "update":
        hours, sensors = draw.choices(range(33), k=len(hours)), draw.sample("abc", 2)
    new = make_rows(draw, hours, sensors, new_style, 1000)
    is_typed = draw.random() < 0.5
    store("a", old, style, others, is_typed)
    store("b", new, new_style, others, is_typed != (draw.random() < 0.3))
    return old, new, (style, new_style)


def check_seed(seed, action):
    """Returns whether the merge was accepted."""
    draw = random.Random(seed)
    old, new, styles = make_tables(draw, action)
    bounds, select = make_range(draw, styles[0])
    paths = ["a.qres", "b.qres"]
    if action == "delete" and draw.random() < 0.6:
        paths, new, styles = paths[:1], new[:0], styles[:1]
    before = Path("a.qres").read_bytes()
    foreseen = by_library(action, paths, bounds, dry_run=True)
    assert Path("a.qres").read_bytes() == before
    report = (by_command if seed % 3 == 0 else by_library)(action, paths, bounds)
    assert report == foreseen, (report, foreseen)
    if report is None:
        assert Path("a.qres").read_bytes() == before
        return False
    kept, gone = apply(action, old, new, select)
    assert report == (len(gone), "Date, Time" if "split" in styles else "time"), report
    with qres.open("a.qres") as table:
        assert table["n"].tolist() == kept.n.tolist(), styles
        middle = START + 15 * HOUR
        is_clock = "clock" in styles or "split" in styles
        later = table.read(["n"], start=str(middle) + ("" if is_clock else "Z"))
    times = kept.clock if is_clock else kept.utc
    assert later["n"].tolist() == kept.n[times >= middle].tolist(), styles
    return True


def test_removals_equal_the_model_or_are_refused(directory):
    os.chdir(directory)
    warnings.simplefilter("ignore", qres.Notice)
    accepted = collections.Counter()
    for seed in SEEDS:
        action = ACTIONS[seed % len(ACTIONS)]
        try:
            accepted[action] += check_seed(seed, action)
        except Exception:
            print(f"# seed {seed}: {action}")
            raise
    print(f"# accepted of {len(SEEDS) // len(ACTIONS)} each: {dict(accepted)}")
    assert min(accepted.values()) > len(SEEDS) / len(ACTIONS) / 2


if __name__ == "__main__":
    sys.exit(run_module(globals()))

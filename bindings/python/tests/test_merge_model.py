#!/usr/bin/env python3
"""test_merge_model.py: deletions and corrections equal a pandas model, or are refused.

Usage: test_merge_model.py TREE QRES [SEEDS].
"""

import collections
import errno
import io
import json
import os
import random
import shutil
import subprocess
import sys
import warnings
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pandas as pd
import qres
from frame_checks import posix_only, run_module

sys.path.insert(0, str(Path(sys.argv[1], "tests", "support")))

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
    options |= {"delete": {"delete_range": bounds, "replace": True},
                "update": {"key": ["sensor"]},
                "replace": {"replace_range": True},
                "replace range": {"replace_range": bounds}}[action]
    try:
        merged = qres.merge(*paths, **options)
    except (qres.UsageError, qres.DataError):
        return None
    return merged.deleted_rows, merged.time_column


def by_command(action, paths, bounds):
    words = [f"--{action.split()[0]}", *["--force"] * (action == "delete")]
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
        hours, sensors = draw.sample(range(33), len(hours)), draw.sample("abc", 2)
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


# ---- directories ------------------------------------------------------------

# The path of each row's file. Files of one sensor, or of one export, overlap in time.
LAYOUTS = {
    "days": lambda rows: rows.time.dt.strftime("%F"),
    "sites": lambda rows: "site=" + rows.site + rows.time.dt.strftime("/%F"),
    "calendar": lambda rows: "site=" + rows.site + rows.time.dt.strftime(
        "/year=%Y/month=%m/day=%-d/rows"),
    "sensors": lambda rows: "site=" + rows.site + "/" + rows.sensor,
    "directories": lambda rows: rows.sensor + rows.time.dt.strftime("/%F"),
    "exports": lambda rows: "export-" + (rows.n % 3).astype(str)}
DIRECTORY_ACTIONS = (*ACTIONS, "replace sensor", "unnamed sensor", "delete sensor",
                     "unique", "compact")
KINDS = ("text", "day first", "typed")
COLUMNS = ["time", "site", "sensor", "n"]
FIRST_DAY = pd.Timestamp("2025-06-29")


def as_list(rows):
    rows = rows.assign(time=rows.time.astype("M8[ns]").astype("int64"))
    return sorted(zip(*(rows[name].tolist() for name in COLUMNS)))


def tree():
    return {path: path.is_file() and path.read_bytes() for path in Path("d").rglob("*")}


def read_by_command():
    done = subprocess.run([sys.argv[2], "cat", "-q", "d"], capture_output=True,
                          text=True, check=False)
    if done.returncode != 0:
        raise qres.DataError(done.stderr)
    return pd.read_csv(io.StringIO(done.stdout), parse_dates=["time"])


def read_by_python():
    with qres.open("d") as table:
        return table.to_pandas()


READERS = (read_by_command, read_by_python,
           lambda: Archive.duckdb.sql("FROM read_qres('d')").df(),
           lambda: qres.scan_polars("d").collect().to_pandas(),
           lambda: qres.read_dask("d").compute(scheduler="synchronous"))


def read_each():
    """The rows of each reader, or None where it has failed because of a merge."""
    for reader in READERS:
        try:
            yield as_list(reader())
        except Exception as error:  # each framework has its own types
            if not any(words in str(error) for words in ("interrupted", "open")):
                raise
            yield None


def tables():
    return {path: content for path, content in tree().items()
            if path.suffix == ".qres"}


class Archive:
    """A directory `d`, its model, and the states to which it can be restored."""

    def __init__(self, draw, library):
        self.draw, self.library, self.next_n = draw, library, 0
        self.layout, self.kind = draw.choice(list(LAYOUTS)), draw.choice(KINDS)
        # With a step of a minute, the files have row groups that can be copied.
        self.step = pd.Timedelta(minutes=1 if draw.random() < 0.2 else 180)
        self.has_sites = self.layout not in ("days", "directories", "exports")
        self.rows = self.make_rows(0, 72, "ns" if self.has_sites else "n", "ab")
        self.history = []  # the rows and files before each change
        shutil.rmtree("d", ignore_errors=True)
        names = LAYOUTS[self.layout](self.rows)
        for name, rows in self.rows.groupby(names):
            self.store(f"d/{name}", rows.drop(columns=["site"] * self.has_sites))

    def make_rows(self, first, last, sites, sensors):
        times = pd.date_range(FIRST_DAY + first * HOUR, FIRST_DAY + last * HOUR,
                              freq=self.step, inclusive="left")
        rows = pd.MultiIndex.from_product([times, list(sites), list(sensors)]).to_frame(
            index=False, name=COLUMNS[:3])
        self.next_n += len(rows)
        return rows.assign(n=rows.index + self.next_n - len(rows))

    def store(self, stem, rows, is_new=False):
        Path(stem).parent.mkdir(parents=True, exist_ok=True)
        rows = rows.reset_index(drop=True)
        if self.kind == "typed" and not (is_new and self.draw.random() < 0.5):
            Path(f"{stem}.qres").unlink(missing_ok=True)
            for at in range(0, len(rows), 1500):
                qres.append(f"{stem}.qres", rows[at:at + 1500])
            return f"{stem}.qres"
        form = "%d/%m/%Y %H:%M" if self.kind == "day first" else "%F %T"
        rows.to_csv(f"{stem}.csv", index=False, date_format=form)
        if not is_new:
            # A day that is alone in its directory does not show its order of dates.
            hint = ["--time-format", form] * (self.layout == "calendar")
            subprocess.run([sys.argv[2], "compress", "-q", f"{stem}.csv", "--group",
                            "1500", *hint], check=True, capture_output=True)
            os.remove(f"{stem}.csv")
        return f"{stem}.csv"

    def plan(self, action):
        """The words of the command, the options of Python, and the expected rows."""
        draw, old = self.draw, self.rows
        first = draw.randrange(-2, 26) * 3
        last = first + draw.randint(1, 10) * 3
        start, stop = (FIRST_DAY + hour * HOUR for hour in (first, last))
        bounds = ["--from", str(start), "--to", str(stop)]
        in_range = old.time.between(start, stop, "left")
        if action == "delete":
            return (["--delete", *bounds], {"delete_range": (start, stop)},
                    old[~in_range])
        if action == "delete sensor":
            return (["--delete", "--where", "sensor=b", *bounds],
                    {"delete_range": (start, stop), "delete_where": {"sensor": "b"}},
                    old[~(in_range & (old.sensor == "b"))])
        if action == "compact":
            return ["--compact"], {"compact": True}, old
        sites = draw.choice(["n", "s", "ns", "sw"]) if self.has_sites else "n"
        new = self.make_rows(first, last, sites, "a" if "sensor" in action else "ab")
        if action == "unique":
            new = pd.concat([new[new.time > old.time.max()], old.sample(
                min(9, len(old)), random_state=draw.randrange(99))])
        elif action == "update":
            new = new.sample(min(9, len(new)), random_state=draw.randrange(99))
        path, both = self.store("new", new, is_new=True), pd.concat([old, new])
        if action == "unique":
            return [path, "--unique"], {"unique": True}, both.drop_duplicates()
        if action == "update":
            key = ["sensor"] + ["site"] * draw.randrange(2)
            return ([path, "--key", ",".join(key)], {"key": key},
                    both.drop_duplicates(COLUMNS[:3], keep="last"))
        if action != "replace range" and draw.random() < 0.6:
            in_range, bounds = old.time.between(new.time.min(), new.time.max()), []
        # Without the key, the other sensor must stay all the same.
        is_keyed = action == "replace sensor" or (
            action != "unnamed sensor" and draw.random() < 0.5)
        kept = old[~(in_range & old.site.isin(new.site) & old.sensor.isin(new.sensor))]
        return ([path, "--replace", *bounds, *["--key", "sensor"] * is_keyed],
                {"replace_range": (start, stop) if bounds else True,
                 "key": "sensor" if is_keyed else None},
                pd.concat([kept, new]))

    def command(self, *words, **fault):
        variables = None
        if fault:
            from faulty_disk import FaultyDisk
            disk = FaultyDisk(self.library, "d")
            disk.plan(**fault)
            variables = disk.env() | {"DISK_REMOVALS": "1"}
        return subprocess.run([sys.argv[2], "merge", "d", *words], env=variables,
                              capture_output=True, text=True, check=False)

    def read(self):
        """The rows on which all readers agree; None while a merge is unfinished."""
        first, *others = read_each()
        assert all(rows == first for rows in others)
        return first

    def change_beside_readers(self, words, options, expected):
        """Merges in Python, and returns the exit code that the command would give."""
        versions = None, as_list(self.rows), as_list(expected)
        with ThreadPoolExecutor(1) as pool:
            merging = pool.submit(
                qres.merge, "d", *words[:not words[0].startswith("-")], **options)
            while not merging.done():
                assert all(rows in versions for rows in read_each())
        if isinstance(merging.exception(), (qres.UsageError, qres.DataError)):
            return 2
        merging.result()
        return 0

    def change(self, action):
        """Returns what became of it."""
        draw, old_tree, old_tables = self.draw, tree(), tables()
        is_undo = action == "undo"
        words, options, expected = (
            (["--undo"], {"undo": True}, self.history[-1][0]) if is_undo else
            self.plan(action))
        assert self.command(*words, "--dry-run").returncode in (0, 2, 4)
        assert tree() == old_tree
        call = draw.randint(1, 12 if is_undo else 30)
        fault = draw.choice([None, {}, {"crash": call}, {"crash": call},
                             {"fail": call, "count": draw.choice([1, 99]),
                              "error": errno.ENOSPC}])
        # These readers open the table before the change, and read it afterwards.
        opened = qres.open("d"), qres.read_dask("d")
        status = (self.change_beside_readers(words, options, expected) if fault is None
                  else self.command(*words, **fault).returncode)
        if status == 0 and not is_undo:
            assert as_list(opened[0].to_pandas()) == as_list(self.rows) == as_list(
                opened[1].compute(scheduler="synchronous"))
        opened[0].close()
        rows = self.read()
        outcome = {0: "done", -9: "killed", 3: "failed"}.get(status, "refused")
        if outcome == "refused":  # it may remove the lock file of a killed merge
            assert not is_undo and action not in ("compact", "delete", "delete sensor")
            assert action == "unnamed sensor" or self.layout == "exports" or (
                self.layout in ("sensors", "directories") and not options.get("key"))
            assert tables() == old_tables
            # A fault may hit its clean-up, which the next merge then completes.
            assert fault or tree().items() <= old_tree.items()
        elif outcome == "failed" and rows is not None:
            assert tables() == old_tables
        if fault:
            assert rows in (None, as_list(self.rows), as_list(expected))
            self.command("--delete", "--to", "2000-01-01")
            rows = self.read()
        assert not list(Path("d").glob(".qres-undo/[jlw]*[!~]"))
        if outcome != "done" and tables() == old_tables:
            assert rows == as_list(self.rows)
            return outcome
        assert rows == as_list(expected)
        if is_undo:
            assert tables() == self.history.pop()[1]
        elif tables() != old_tables:
            self.history.append((self.rows, old_tables))
        assert len(qres.history("d")) == len(self.history)
        self.rows = expected
        return outcome


@posix_only("LD_PRELOAD")
def test_directories_equal_the_model_after_kills_full_disks_and_undo(directory):
    from faulty_disk import build_library
    os.chdir(directory)
    warnings.simplefilter("ignore", qres.Notice)
    library, outcomes = build_library(directory), collections.Counter()
    Archive.duckdb = qres.connect_duckdb()
    for seed in SEEDS[:len(SEEDS) // 6]:
        draw = random.Random(seed)
        archive = Archive(draw, library)
        for step in range(6):
            undoes = archive.history and draw.random() < 0.15 * step
            action = "undo" if undoes else draw.choice(DIRECTORY_ACTIONS)
            try:
                outcomes[archive.change(action)] += 1
            except Exception:
                print(f"# seed {seed}: {action}, {archive.layout}, {archive.kind}")
                raise
    print(f"# {dict(outcomes)}")
    assert min(outcomes["done"], 4 * outcomes["killed"], 8 * outcomes["failed"]) > (
        outcomes.total() / 4)


if __name__ == "__main__":
    sys.exit(run_module(globals()))

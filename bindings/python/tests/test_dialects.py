#!/usr/bin/env python3
"""test_dialects.py: daily files give the values of the uncut table, or their text.

Usage: test_dialects.py TREE QRES [SEEDS]. One TAP row a test.
"""

import csv
import io
import json
import random
import shutil
import subprocess
import sys
import warnings
from pathlib import Path
from typing import NamedTuple
from unittest import TestCase

import dask
import duckdb
import pandas as pd
import qres
from frame_checks import run_module

raises = TestCase().assertRaisesRegex
SEEDS = range(int(sys.argv[3]) if sys.argv[3:] and sys.argv[3].isdigit() else 20)
COLUMNS = ["time", "density", "temp"]
US, UK = "%m/%d/%Y %I:%M %p", "%d/%m/%Y %H:%M"
WAYS = ("one command", "nightly", "appends", "text")


class Dialect(NamedTuple):
    delimiter: str
    mark: str
    thousands: str
    dates: str

    def cells(self, row):
        return (row.time.strftime(self.dates),
                f"{row.density:,}".replace(",", self.thousands),
                "" if pd.isna(row.temp) else f"{row.temp:.1f}".replace(".", self.mark))


NUMBERS = [(";", ",", "."), (",", ".", ","), (",", ",", "."), ("\t", ",", "."),
           (";", ".", ",")]
DATES = [US, UK, "%m/%d/%Y %H:%M", "%d.%m.%Y %H:%M", "%m-%d-%y %H:%M", "%d/%m/%y %H:%M"]


def command(*arguments):
    done = subprocess.run([sys.argv[2], *map(str, arguments)], capture_output=True,
                          text=True, check=False)
    if done.returncode:
        raise qres.UsageError(done.stderr)
    return done.stdout


def write(path, *lines):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text("".join(f"{line}\n" for line in lines))
    return path


def write_day(path, day, dates):
    hours = pd.date_range(day, periods=24, freq="h")
    return write(path, "time,v", *(f"{one:{dates}},{one.hour}" for one in hours))


def column(path, name="v", **options):
    with warnings.catch_warnings():
        warnings.simplefilter("ignore", qres.Notice)  # that a column is text
        return list(qres.open(path, **options).to_pandas()[name])


def alone(path, name="v"):
    """As a copy of the file in another directory would be read."""
    return column(path.read_bytes(), name)


# ---- tables that are cut into days


def real_tables():
    samples = Path(sys.argv[1], "samples")
    jena = pd.read_csv(samples / "jena.csv", parse_dates=[0])
    stations = pd.read_csv(samples / "stations.csv", parse_dates=[0]).dropna()
    return [pd.DataFrame({"time": time, "density": density.round().astype(int),
                          "temp": temp.round(1)}) for time, density, temp in (
        (jena["Date Time"], jena["rho (g/m**3)"], jena["T (degC)"]),
        (stations["time"], 353000 / (273.15 + stations["Dongsi"]), stations["Shunyi"]))]


def cut(draw, table, dialect, directory):
    """Writes consecutive days, and returns their rows by the stem of the file."""
    days = list(table.groupby(table["time"].dt.date))
    first = draw.choice([i for i, (day, _) in enumerate(days[:-5]) if day.day <= 12])
    directory.mkdir(parents=True)
    parts = {}
    for number, (day, rows) in enumerate(days[first:first + draw.randint(3, 6)]):
        if number != 0 and draw.random() < 0.5:
            rows = rows.assign(temp=float("nan"))  # the sensor is off
        text = io.StringIO()
        csv.writer(text, delimiter=dialect.delimiter).writerows(
            [COLUMNS, *map(dialect.cells, rows.itertuples())])
        (directory / f"{day}.csv").write_text(text.getvalue(), newline="")
        parts[str(day)] = rows
    return parts


def store(way, parts, source, archive):
    """Returns the rows by the path that has them."""
    texts = {source / f"{stem}.csv": rows for stem, rows in parts.items()}
    if way == "text":
        return texts
    archive.mkdir(parents=True)
    if way == "one command":
        command("compress", "-qr", source, "-o", archive)
    if way == "appends":
        first, *later = texts
        command("compress", "-q", first, "-o", archive / "all.qres")
        for path in later:
            command("append", "-q", archive / "all.qres", path)
        return {archive / "all.qres": pd.concat(parts.values())}
    for path in texts if way == "nightly" else ():
        command("compress", "-q", path, "-o", archive / f"{path.stem}.qres")
    return {archive / f"{stem}.qres": rows for stem, rows in parts.items()}


def readers(paths):
    names = list(map(str, paths))
    connection = qres.connect_duckdb()
    return {
        "python": lambda: qres.open(names).to_pandas(),
        "duckdb": lambda: connection.sql(f"FROM read_qres({names})").df(),
        "polars": lambda: qres.scan_polars(names).collect().to_pandas(),
        "dask": lambda: qres.read_dask(names).compute(),
        "command": lambda: pd.DataFrame(map(json.loads, command(
            "cat", "-q", "--jsonl", "--filename", *names).splitlines())),
    }


def check_subset(stored, paths):
    """Every file has neighbours that decide its dialect."""
    wanted = pd.concat(stored[path] for path in paths)
    for name, read in readers(paths).items():
        frame = read()
        assert list(pd.to_datetime(frame["time"], format="ISO8601")) == list(
            wanted["time"]), name
        assert list(frame["density"]) == list(wanted["density"]), name
        assert list(frame["temp"].astype(float).fillna(-99)) == list(
            wanted["temp"].fillna(-99)), name
    start = wanted["time"].iloc[len(wanted) // 2]
    assert len(qres.open(paths).read(start=str(start)).to_pandas()) == sum(
        wanted["time"] >= start)


def check_copy(path, rows, dialect, is_decided):
    """Without its directory, a file has the right times or their text."""
    cells = [dialect.cells(row) for row in rows.itertuples()]
    times, densities = alone(path, "time"), alone(path, "density")
    if times != list(rows["time"]):
        assert not is_decided and times == [one[0] for one in cells]
        with raises(qres.QresError, "time_format"):
            qres.open(path.read_bytes()).read(start="2016-02-01").to_pandas()
    # Only a neighbour can show that 1.308 in a table with commas is not a fraction.
    if densities != list(rows["density"]) and path.suffix == ".qres":
        assert not is_decided and densities == [one[1] for one in cells]


def test_days_have_the_values_of_the_uncut_table(tmp_path):
    tables = real_tables()
    for seed in SEEDS:
        draw, way = random.Random(seed), WAYS[seed % len(WAYS)]
        stored = {}
        try:
            for number, site in enumerate(("north", "south")):
                dialect = Dialect(*NUMBERS[(seed + number) % len(NUMBERS)],
                                  draw.choice(DATES))
                source = tmp_path / f"{seed}" / "in" / site
                own = store(way, cut(draw, draw.choice(tables), dialect, source),
                            source, tmp_path / f"{seed}" / "archive" / site)
                for path, rows in own.items():
                    check_copy(path, rows, dialect, way in ("one command", "appends"))
                stored.update(own)
            for count in (1, draw.randint(2, len(stored))):
                check_subset(stored, sorted(draw.sample(list(stored), count)))
        except BaseException:
            print(f"# seed {seed}: {way}")
            raise


# ---- single cases


def test_open_numbers_are_text(tmp_path):
    for name, lines, text, real, integer in (
            ("a", ["time;v;w", "2025-06-01;1.100;"], "1.100", 1.1, 1100),
            ("b", ["time,v,w", '2025-06-01,"1,900",'], "1,900", 1.9, 1900)):
        path = write(tmp_path / name / "day.csv", *lines)
        command("compress", "-q", path)
        for one in (path, path.with_suffix(".qres")):
            assert column(one) == [text]
            assert column(one, column_types={"v": "real"}) == [real]
            assert column(one, column_types={"v": "integer"}) == [integer]
        for kind, value in (("real", real), ("integer", integer)):
            command("compress", "-qf", "--column-types", f"v={kind}", path)
            assert alone(path.with_suffix(".qres")) == [value]


def test_usual_numbers_need_no_neighbour(tmp_path):
    for lines, values in (
            (["n,v", "1,1.100"], [1.1]), (["n\tv", "1\t21.345"], [21.345]),
            (["n;v", "1;1,900"], [1.9]), (["n;v", "1;1.100", "2;0.900"], [1.1, 0.9]),
            (["n,v", "1,950", '2,"1,900"'], [950, 1900]),
            (["n,v,w", '1,"1,900",0.923'], [1900]), (['{"n":1,"v":1.100}'], [1.1])):
        assert alone(write(tmp_path / "a.csv", *lines)) == values, lines


def test_rare_thousands_are_the_same_in_a_file_and_in_its_days(tmp_path):
    lines = [f"{n},0.5" for n in range(2000)] + ['2000,"1,234"']
    write(tmp_path / "days" / "1.csv", "n,v", *lines[:-2])
    write(tmp_path / "days" / "2.csv", "n,v", *lines[-2:])
    for path in (write(tmp_path / "all.csv", "n,v", *lines), tmp_path / "days"):
        assert column(path) == [0.5] * 2000 + [1234], path


def test_two_marks_in_a_directory_decide_nothing(tmp_path):
    write(tmp_path / "1.tsv", "n\tv\tw", "1\t1.123\t20,5")
    path = write(tmp_path / "2.tsv", "n\tv\tw", "2\t1.100\t")
    assert column(path) == [1100]
    write(tmp_path / "3.tsv", "n\tv\tw", "3\t1.123\t20.5")
    assert column(path) == ["1.100"]


def archives(root, *files):
    """Yields the paths of the same files as text, and stored in two ways."""
    texts = [write(root / "in" / f"{i}.csv", *one) for i, one in enumerate(files)]
    yield texts
    command("compress", "-qr", root / "in", "-o", root / "once")
    yield sorted(root.glob("once/*"))
    (root / "nightly").mkdir()
    for path in texts:
        command("compress", "-q", path, "-o", root / "nightly" / f"{path.stem}.qres")
    yield sorted(root.glob("nightly/*"))


def test_points_in_other_columns_yield_to_the_directory(tmp_path):
    for number, (delimiter, other, cells) in enumerate((
            (";", "2.1", ["1.100", "950"]), (";", "08.30", ["1.100", "1.200"]),
            (";", "52.5200", ["1,100", "1,200"]), ("\t", "2.1", ["1.100", "950"]),
            ("\t", "2.1", ["1.100", "1.200"]))):
        header = delimiter.join(["n", "v", "t", "fw"])
        on, off = ([delimiter.join(["1", cell, t, other]) for cell in cells]
                   for t in ("20,5", ""))
        uncut = write(tmp_path / f"{number}" / "all.csv", header, *on, *off)
        assert alone(uncut) == cells * 2
        for name, days in (("a", (on, off)), ("b", (off, on))):
            for paths in archives(uncut.parent / name,
                                  *([header, *day] for day in days)):
                assert [column(path) for path in paths] == [cells] * 2, paths


def test_hundreds_beside_three_digits_are_open(tmp_path):
    for number, rest in enumerate(("\t1", "\t2.1", ";2.1", "|1")):
        for cell in ("1.100", "1.125"):
            path = write(tmp_path / f"{number}" / "1.csv", f"v{rest[0]}w",
                         cell + rest, "950" + rest)
            assert column(path) == [cell, "950"], rest
        write(path.with_name("2.csv"), f"v{rest[0]}w", "1.25" + rest)
        assert column(path) == [1.125, 950], rest


def test_gaps_between_files_prove_no_order(tmp_path):
    for name, days in (("monthly", ["01/05/2025", "02/05/2025", "03/05/2025"]),
                       ("yearly", ["14.03.26", "14.03.28", "14.03.29"])):
        times = [[f"{day} 09:00", f"{day} 10:00"] for day in days]
        for paths in archives(tmp_path / name, *(
                ["time,v", *(f"{time},1" for time in day)] for day in times)):
            assert [column(path, "time") for path in paths] == times, paths


def test_file_that_continues_in_another_order_is_open(tmp_path):
    for name, dates in (("same", UK), ("switched", "%m/%d/%Y %H:%M")):
        days = [pd.date_range(day, periods=4, freq="6h")
                for day in pd.date_range("2025-02-27", periods=4)]
        texts = [list(day.strftime(UK if day[0].month == 2 else dates))
                 for day in days]
        wanted = [list(day) if dates == UK or day[0].month == 2 else text
                  for day, text in zip(days, texts)]
        for paths in archives(tmp_path / name, *(
                ["time,v", *(f"{time},1" for time in day)] for day in texts)):
            assert [column(path, "time") for path in paths] == wanted, paths


def test_files_that_fit_only_in_another_order_are_open(tmp_path):
    for name, proven, others in (
            ("site", ["13/03", "14/03"], ["03/01", "03/02", "03/03", "03/04"]),
            ("excel", ["30/05", "31/05", "01/06", "03/06", "04/06"], ["6/2"])):
        paths = [write(tmp_path / name / f"{i}.csv", "time,v",
                       *(f"{day}/2025 {hour:02}:00,1" for hour in range(24)))
                 for i, day in enumerate(others + proven)]
        assert column(paths[0], "time")[0] == f"{others[0]}/2025 00:00", name


def test_usual_mark_is_refused_beside_a_directory_with_the_other(tmp_path):
    for first, second in ("06", "07"), ("07", "06"):
        root = tmp_path / first
        write(root / first / "a.tsv", "n\tv\tt", "1\t1.123\t20,5")
        write(root / second / "a.tsv", "n\tv\tt", "2\t1.100\t")
        with raises(qres.QresError, "an unclear mark"):
            column(root)
        write(root / second / "a.tsv", "n\tv\tt", "2\t1.25\t")
        assert sorted(column(root)) == [1.25, 1123]


def test_declared_type_has_one_reading_in_a_directory(tmp_path):
    write(tmp_path / "a.csv", "n;v;t", "1;1.100;20,5")
    write(tmp_path / "b.csv", "n;v;t;x", "2;1.100;;1")
    assert column(tmp_path, column_types={"v": "integer"}) == [1100, 1100]
    with raises(qres.QresError, "decimals in b.csv, but thousands"):
        column(tmp_path, column_types={"v": "real"})
    write(tmp_path / "a.csv", "n;v;t", "1;1.100;", "1;0.900;")
    with raises(qres.QresError, "thousands in b.csv, but decimals"):
        column(tmp_path, column_types={"v": "integer"})


def test_command_names_its_own_options(tmp_path):
    write(tmp_path / "a.csv", "time;v;t", "03/04/2025 09:00;1.100;20,5")
    write(tmp_path / "b.csv", "time;v;t;x", "03/04/2025 10:00;1.100;;1")
    said = subprocess.run([sys.argv[2], "cat", "--jsonl", tmp_path], text=True,
                          capture_output=True, check=True).stderr
    assert "choose one with --time-format" in said, said
    assert "as real, integer or time with --column-types" in said, said


def test_other_headers_and_directories_do_not_count(tmp_path):
    path = write_day(tmp_path / "a" / "1.csv", "2025-03-04", US)
    other = write_day(tmp_path / "b" / "1.csv", "2025-03-14", UK)
    write(tmp_path / "a" / "2.csv", "time,w", "14/03/2025 00:00,1")
    assert column(path, "time")[0] == "03/04/2025 12:00 AM"
    warnings.simplefilter("ignore", qres.Notice)
    with raises(qres.QresError, "time_format"):
        qres.open([path, other]).read(start="2025-03-05").to_pandas()
    for refused in (["cat", "--from", "2025-03-05"], ["watch"],
                    ["merge", "--sort", "-o", tmp_path / "sorted.qres"]):
        command("compress", "-qf", path)
        with raises(qres.QresError, "--time-format"):
            command(*refused, path.with_suffix(".qres"))


def test_day_that_excel_saved_again(tmp_path):
    for day, dates in (("07", "%F %T"), ("08", "6/8/2025 %H:%M"), ("09", "%F %T")):
        write_day(tmp_path / "in" / f"{day}.csv", f"2025-06-{day}", dates)
    hours = list(pd.date_range("2025-06-07", periods=72, freq="h"))
    assert column(tmp_path / "in", "time") == hours
    qres.convert(tmp_path / "in", tmp_path / "parquet", to="parquet")
    assert list(pd.read_parquet(tmp_path / "parquet")["time"]) == hours
    qres.convert(tmp_path / "in", tmp_path / "qres", to="qres")
    assert alone(tmp_path / "qres" / "08.qres", "time") == hours[24:48]


def test_merge_keeps_the_evidence_that_it_deletes(tmp_path):
    for day, cells in (("04", "1.100;"), ("14", "1.123;20,5")):
        path = write(tmp_path / "in" / f"{day}.csv", "time;v;w",
                     f"03/{day}/2025 09:10;{cells}")
        command("compress", "-q", path, "-o", path.with_suffix(".qres"))
    for path in (tmp_path / "in").glob("*.csv"):
        path.unlink()
    command("merge", "-q", tmp_path / "in", "--delete", "--from", "2025-03-10")
    assert column(tmp_path / "in", "time") == [pd.Timestamp("2025-03-04 09:10")]
    assert column(tmp_path / "in") == [1100]


def test_append_stores_what_the_directory_decided(tmp_path):
    target = tmp_path / "archive" / "a.qres"
    target.parent.mkdir()
    command("compress", "-q", write_day(tmp_path / "1.csv", "2025-03-04", US),
            "-o", target)
    write_day(target.parent / "b.csv", "2025-03-14", US)
    command("append", "-q", target, write_day(tmp_path / "2.csv", "2025-04-04", US))
    assert alone(target, "time")[::24] == [pd.Timestamp("2025-03-04"),
                                           pd.Timestamp("2025-04-04")]


def test_outputs_depend_on_neither_threads_nor_later_runs(tmp_path):
    for day in pd.date_range("2025-08-03", periods=12):
        write_day(tmp_path / "in" / f"{day:%F}.csv", day, US)
    outputs = []
    for threads in (1, 4):
        arguments = ["compress", "-r", "--json", "--max-error", "v=2", "--threads",
                     threads, tmp_path / "in", "-o", tmp_path / "out"]
        command(*arguments)
        outputs.append([one.read_bytes() for one in sorted(tmp_path.glob("out/*"))])
        assert all(one["up_to_date"] for one in json.loads(command(*arguments)))
        shutil.rmtree(tmp_path / "out")
    assert outputs[0] == outputs[1]
    assert column(outputs[0][0], "time")[0] == pd.Timestamp("2025-08-03")


def test_confined_duckdb_reads_no_neighbour(tmp_path):
    warnings.simplefilter("ignore", qres.Notice)
    path = write_day(tmp_path / "1.csv", "2025-03-04", US)
    write_day(tmp_path / "2.csv", "2025-03-14", US)
    if tuple(map(int, duckdb.__version__.split(".")[:2])) >= (1, 2):
        connection = qres.connect_duckdb()
        connection.sql(f"SET allowed_paths = ['{path}']")
        connection.sql("SET enable_external_access = false")
        assert connection.sql(f"FROM read_qres('{path}')").fetchall()[0] == (
            "03/04/2025 12:00 AM", 0)


if __name__ == "__main__":
    dask.config.set(scheduler="sync")
    sys.exit(run_module(globals()))

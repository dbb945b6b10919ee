"""shared_plans.py: a file means the same in a directory as when compressed alone.

Usage: shared_plans.py QRES DIRECTORIES [FIRST_SEED [FILES]]. The files of a directory
have few header rows, but their columns change in type, format and meaning.
"""

import json
import random
import subprocess
import sys
from datetime import UTC, datetime, timedelta
from functools import partial
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))

import tap

QRES = Path(sys.argv[1]).resolve()
ARGUMENTS = [int(word) for word in sys.argv[2:]]
COUNT, FIRST_SEED, FILE_COUNT = ARGUMENTS + [1, 1, 22][len(ARGUMENTS) :]

HEADERS = (["time", "temp", "power", "energy", "state"], ["ts", "a", "b", "c"])
TIMES = (
    "%Y-%m-%d %H:%M:%S",
    "%Y-%m-%dT%H:%M:%S+01:00",
    "%Y-%m-%dT%H:%M:%SZ",
    "%d/%m/%Y %H:%M",
    "%m/%d/%Y %H:%M",
    "%s",
)
NUMBERS = (
    lambda value: repr(value / 3),
    lambda value: f"{value:.2f}",
    lambda value: f"{value:.0f}",
    lambda value: f"{value:.3e}",
    lambda value: repr(value / 3 + 1.7e9),
    lambda value: f"{value / 3:.15f}" if value % 2 < 0.1 else "1e5",
    lambda value: f"0{value / 3!r}" if value % 2 < 0.05 else repr(value / 3),
    lambda value: f"{value:07.0f}",
    lambda value: f"{value:.1f} kW",
    lambda value: f"{value + 1.7e9:.0f}",
    lambda value: ("on", "off", "fault")[int(value) % 3],
    lambda value: f"id-{int(value * 100):x}",
    lambda value: "",
)
NULLS = ("", "NA", "-9999", "ERR", "null")
# Keys of `qres info` that depend on the encoding of pages.
SIZES = {"file", "bytes", "bits_per_sample", "pages", "forward_pages"}
SIZES |= {"refers_to", "coded_as"}


def make_rows(draw, width, count):
    """The columns are related, and most keep their usual format."""
    time_format = draw.choice(TIMES + 2 * TIMES[3:4])
    # Each file proves its order of day and month, or its neighbours would decide it.
    start = datetime(2025, 3, draw.choice((14, 20)), tzinfo=UTC)
    usual = [NUMBERS[i % 2] for i in range(width - 1)]
    formats = [draw.choice((form,) * 20 + NUMBERS) for form in usual]
    null, null_rate = draw.choice(NULLS), draw.choice((0, 0, 0, 0.05, 1))
    value = 500.0
    for row in range(count):
        value += draw.gauss(0, 2)
        cells = [form(abs(value) * (i + 1)) for i, form in enumerate(formats)]
        if draw.random() < null_rate:
            cells[0] = null
        yield [(start + timedelta(minutes=row)).strftime(time_format), *cells]


def make_file(draw):
    names = draw.choice(HEADERS[:1] + HEADERS)
    rows = list(make_rows(draw, len(names), draw.choice((0, 2) + (300,) * 12)))
    units = ["", *["degC"] * (len(names) - 1)]
    style = draw.randrange(10)
    if style == 0:
        objects = (dict(zip(names, row, strict=True)) for row in rows)
        return "".join(json.dumps(members) + "\n" for members in objects)
    if style == 1:
        rows = [[cell.replace(".", ",") for cell in row] for row in rows]
    lines = [names, *[units] * (style == 2), *rows]
    separator, ending = ";" if style == 1 else ",", "\r\n" if style == 3 else "\n"
    preamble = f"# serial {draw.randrange(99)}\n" * (style == 4)
    return preamble + "".join(separator.join(line) + ending for line in lines)


def run(directory, *words):
    done = subprocess.run(
        [QRES, *words], cwd=directory, capture_output=True, check=False
    )
    return done.returncode, done.stdout, done.stderr.decode().splitlines()


def drop_sizes(report):
    if isinstance(report, list):
        return [drop_sizes(item) for item in report]
    if isinstance(report, dict):
        return {k: drop_sizes(v) for k, v in report.items() if k not in SIZES}
    return report


def describe(directory):
    """The names, types, times and values of each file, and the readers' warnings."""
    files = sorted(path.name for path in directory.glob("*.qres"))
    code, report, warnings = run(directory, "info", "--json", *files)
    rows = {name: run(directory, "cat", "--jsonl", name) for name in files}
    return code, drop_sizes(json.loads(report)), warnings, rows


def contents(directory, pattern):
    return {path.name: path.read_bytes() for path in directory.glob(pattern)}


def compress_copy(directory, files, *commands):
    """Returns the highest exit code, and the messages other than reports."""
    directory.mkdir()
    for name, data in files.items():
        (directory / name).write_bytes(data)
    results = [run(directory, "compress", *words) for words in commands]
    lines = [line for result in results for line in result[2]]
    # The reason for a taken name depends on which command wrote the file.
    messages = [line for line in lines if line.startswith("qres:")]
    messages = [line.split()[1] if "E_EXISTS" in line else line for line in messages]
    return max(result[0] for result in results), messages


def check_directory(seed, root):
    draw = random.Random(seed)
    options = ["--level", "quick"] * (seed % 3 == 2) + ["--group", "256"] * (seed % 2)
    texts = {f"{i:03}.csv": make_file(draw).encode() for i in range(FILE_COUNT)}
    texts["003.bin"] = bytes(range(256))  # fails
    # A repeated file fails too, which another thread learns after compressing it.
    names = sorted([*texts, "002.csv", "006.csv"])

    alone = compress_copy(root / "alone", texts, *([*options, n] for n in names))
    for count in "1", "4":
        command = [*options, "--threads", count, *names]
        code, messages = compress_copy(root / count, texts, command)
        assert code == alone[0]
        assert messages == alone[1]
    assert contents(root / "1", "*.qres") == contents(root / "4", "*.qres")
    if "quick" not in options:
        shared = contents(root / "1", "*.qres") != contents(root / "alone", "*.qres")
        assert shared, "no file used a plan"
    assert describe(root / "1") == describe(root / "alone")
    assert run(root, "decompress", "-q", "-r", "1", "-o", "back")[0] == 0
    assert run(root, "decompress", "-q", "-r", "alone", "-o", "expected")[0] == 0
    assert contents(root / "back", "*") == contents(root / "expected", "*")
    assert set(contents(root / "back", "*").values()) <= set(texts.values())


SEEDS = range(FIRST_SEED, FIRST_SEED + COUNT)
CASES = [(f"seed {seed}", partial(check_directory, seed)) for seed in SEEDS]

sys.exit(tap.run(CASES, [], fixture=tap.temporary_directory))

"""report_sections.py: measures each section of the report and yields its paragraphs."""

import hashlib
import json
from collections import defaultdict
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from statistics import geometric_mean

import numpy as np

from . import bounded_codecs, lossless_rivals
from .corpus_files import Array, Source, read_arrays
from .round_trips import Commands, qres_size, raw_options, run_qres
from .size_tables import Case, format_cliffs, format_means, format_sizes, markdown

# The cyclers have ramps and plateaus; pmu and chem_plant have many short columns.
BOUNDED_TABLES = (
    "air_handler",
    "chem_plant",
    "cycler_hppc",
    "cycler_maccor",
    "mav_imu",
    "pmu",
    "pv_strings",
    "server_metrics",
    "water_loop",
)
FRACTIONS = ("1e-2", "1e-3", "1e-4")
RIVAL_MODULES = (
    "bounded_codecs",
    "column_views",
    "lossless_rivals",
    "openzl_search",
    "round_trips",
)
BOUNDS_METHOD = """\
Every codec receives a table's fractional columns that vary, with nulls filled, as
float64. Bounds are fractions of each column's range and are verified in float64. SZ3
uses the best of four algorithms and three layouts: separate columns, concatenated
columns and a matrix.

Speeds are geometric means by CPU time. QRES is timed as a command, including its start
and its verification of the output. SZ3 is one library call with its default algorithm
on the concatenated columns."""


@dataclass(frozen=True)
class Benchmark:
    commands: Commands
    cache: Path | None
    versions: str

    def cached(
        self, key: bytes, measure: Callable[[], dict[str, int]]
    ) -> dict[str, int]:
        """Reuses sizes until the data, a package or the measuring code changes."""
        if self.cache is None:
            return measure()
        digest = hashlib.sha256(self.versions.encode() + key)
        for module in RIVAL_MODULES:
            digest.update(Path(__file__).with_stem(module).read_bytes())
        path = self.cache / f"{digest.hexdigest()}.json"
        if not path.exists():
            self.cache.mkdir(parents=True, exist_ok=True)
            path.write_text(json.dumps(measure()))
        return dict(json.loads(path.read_text()))

    def tables(self, sources: list[Source], show_sizes: bool) -> Iterator[str]:
        yield f"## {sources[0].split.capitalize()} tables"
        cases = []
        for source in sources:
            content = source.read()
            sizes = {
                level: qres_size(source.name, command, content)
                for level, command in self.commands.items()
            }
            key = f"{source.sha256} {source.delimiter} {source.header_lines}".encode()
            rivals = self.cached(key, partial(lossless_rivals.table_sizes, source))
            cases.append(Case(source.name, sizes, rivals))
        yield format_means(cases)
        yield format_cliffs(cases)
        if show_sizes:
            yield format_sizes(cases, "default")

    def arrays(self, bits: int) -> Iterator[str]:
        yield f"## Arrays of float{bits}"
        yield "QRES and xz compress interleaved samples; the others compress columns."
        cases = []
        for name, arrays in read_arrays(bits):
            sizes = {
                level: sum(
                    qres_size(name, command + raw_options(one), one.tobytes())
                    for one in arrays
                )
                for level, command in self.commands.items()
            }
            key = b"".join(array.tobytes() for array in arrays)
            rivals = self.cached(key, partial(lossless_rivals.array_sizes, arrays))
            cases.append(Case(name, sizes, rivals))
        yield format_means(cases)
        yield format_sizes(cases, "level edge")

    def bounded_case(
        self, name: str, array: Array, bounds: Array
    ) -> tuple[Case, dict[str, float]]:
        """The sizes, and the CPU seconds of each writer."""
        sizes, seconds = {}, {"SZ3": bounded_codecs.sz3_seconds(array, bounds)}
        lossless = self.commands["default"] + raw_options(array)
        seconds["QRES lossless, default"] = run_qres(lossless, array.tobytes())[2]
        for level, command in self.commands.items():
            sizes[level], spent_s = bounded_codecs.run_bounded(command, array, bounds)
            seconds[f"QRES bounded, {level}"] = spent_s
        measure = partial(bounded_codecs.bounded_sizes, array, bounds)
        rivals = self.cached(array.tobytes() + bounds.tobytes(), measure)
        return Case(name, sizes, rivals), seconds

    def bounds(self, sources: list[Source]) -> Iterator[str]:
        yield "## Error bounds"
        yield BOUNDS_METHOD
        cases, speeds = [], defaultdict(list)
        for source in sources:
            array = bounded_codecs.read_measurements(source)
            for fraction in FRACTIONS:
                name = f"{source.name}, {fraction}"
                bounds = float(fraction) * np.ptp(array, axis=0)
                case, seconds = self.bounded_case(name, array, bounds)
                cases.append(case)
                for writer, spent_s in seconds.items():
                    speeds[writer].append(array.size / spent_s / 1e6)
        yield format_means(cases)
        yield markdown(
            ["writer", "million cells per second"],
            ([name, f"{geometric_mean(each):.1f}"] for name, each in speeds.items()),
        )
        yield format_sizes(cases, "default")

#!/usr/bin/env python3
"""run_peers.py: compares the ratio and speed of QRES and other codecs in one run.

CSV files go through the command, and frames and arrays through the installed Python
package. A complete run writes bench/results/peers.md, peers.svg and the table in
README.md; a subset is only printed. The exit code is 77 if data or a package is
missing. docs/concepts/benchmarks.md describes the method.

Example: run_peers.py build/release/qres --only csv frames --codecs 'standard|zstd'
"""

import argparse
import re
import shutil
import sys
import tempfile
from collections.abc import Iterable, Iterator
from importlib.metadata import version
from itertools import product
from pathlib import Path
from statistics import geometric_mean
from time import perf_counter
from typing import NamedTuple

import figures
import public_data

try:
    from peers import timed_codecs, workloads
    from peers.front_chart import draw_chart
    from peers.timed_codecs import Result
except ImportError as missing:
    print(f"SKIPPED: {missing}; see docs/concepts/benchmarks.md", file=sys.stderr)
    sys.exit(77)

HERE = Path(__file__).resolve().parent
PACKAGES = ("pandas", "pyarrow", "pcodec", "zstandard", "lz4", "blosc2", "vortex-data")
MAIN_LEVELS = ("QRES quick", "QRES standard", "QRES archive")
DEVICE_LEVELS = ("QRES edge", "QRES fast")
MEASURES = ("Ratio", "Write, MB/s", "Read, MB/s")


class Workload(NamedTuple):
    title: str
    rivals: tuple[str, ...]  # the codecs of the direct comparisons
    omitted: tuple[str, ...] = ("QRES best", *DEVICE_LEVELS)  # to shorten the run


WORKLOADS = {
    "csv": Workload("CSV files", ("zstd -3", "xz -6"), ()),
    "many": Workload("Directories of 20 CSV files", ("zstd -3",)),
    "large": Workload(
        "Large CSV files", ("zstd -3",), ("QRES best", *DEVICE_LEVELS, "xz -6")
    ),
    "parallel": Workload("Large CSV files, wall time on two threads", ("zstd -3 -T2",)),
    "frames": Workload("pandas frames", ("Parquet zstd",)),
    "float32": Workload("float32 arrays", ("pco 8", "zstd -3"), ("QRES best",)),
    "float64": Workload("float64 arrays", ("pco 8", "zstd -3")),
    "short": Workload("Columns of 1,000 float32 values", ("pco 8", "zstd -3")),
}
HEADLINE = ("csv", "many", "large", "frames", "float32")  # in the README
CHARTED = ("csv", "frames", "float32")
# These would crowd the chart.
UNCHARTED = (*DEVICE_LEVELS, "pco 12", "zstd -1")

Results = dict[str, dict[str, Result]]  # by codec and dataset


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    add = parser.add_argument
    add("qres", help="the qres command")
    add("--tables", type=Path, help="directory of your own .csv or .csv.xz files")
    add("--only", nargs="+", choices=WORKLOADS, help="workloads to measure")
    add("--codecs", default="", metavar="REGEX", help="codecs to measure")
    add("--sets", default="", metavar="REGEX", help="datasets to measure")
    add("--verbose", action="store_true", help="print the results of each dataset")
    options = parser.parse_args()
    options.is_complete = not (
        options.only or options.codecs or options.sets or options.tables
    )
    if options.tables and not options.tables.is_dir():
        parser.error(f"{options.tables}: not a directory")
    return options


def measure(
    workload: str, options: argparse.Namespace, scratch: Path
) -> Iterator[tuple[str, str, Result]]:
    """Runs all codecs on one dataset before the next, because speeds drift."""

    def chosen(dataset: str, codecs: Iterable[str]) -> list[str]:
        return [
            name
            for name in codecs
            if re.search(options.codecs, name)
            and re.search(options.sets, dataset)
            and name not in WORKLOADS[workload].omitted
        ]

    if workload == "frames":
        path = scratch / "frame"
        codecs = timed_codecs.frame_codecs(path)
        for dataset, text in workloads.real_csv(options.tables):
            frame = workloads.make_frame(dataset, text)
            for name in chosen(dataset, codecs):
                result = timed_codecs.measure_frame(
                    name, codecs[name], frame, len(text), path
                )
                yield name, dataset, result
        return
    if workload in ("csv", "many", "large", "parallel"):
        commands = timed_codecs.command_codecs(options.qres, workload)
        clock = perf_counter if workload == "parallel" else timed_codecs.children_time
        # Three datasets are too few to average out the noise of single runs.
        runs_min = 1 if workload == "csv" else 5
        for dataset, path in workloads.csv_inputs(workload, options.tables, scratch):
            for name in chosen(dataset, commands):
                result = timed_codecs.measure_files(
                    name, commands[name], path, clock, runs_min
                )
                yield name, dataset, result
        return
    codecs = timed_codecs.array_codecs(scratch)
    for dataset, arrays in (
        workloads.short_columns()
        if workload == "short"
        else workloads.whole_arrays(int(workload[-2:]))
    ):
        for name in chosen(dataset, codecs):
            yield name, dataset, timed_codecs.measure_arrays(name, codecs[name], arrays)


def means(results: Results) -> dict[str, Result]:
    return {
        name: Result(*map(geometric_mean, zip(*datasets.values())))
        for name, datasets in results.items()
    }


def cells(result: Result) -> list[str]:
    return [
        f"{result.ratio:.2f}",
        *(f"{speed:,.{int(speed < 10)}f}" for speed in result[1:]),
    ]


def table(header: list[str], rows: Iterable[list[str]], text_columns: int = 1) -> str:
    rule = ["---"] * text_columns + ["---:"] * (len(header) - text_columns)
    return "".join(f"| {' | '.join(line)} |\n" for line in (header, rule, *rows))


def section(title: str, header: list[str], rows: Iterable[list[str]]) -> str:
    return f"\n## {title}\n\n{table(header, rows)}"


def relative_rows(measured: dict[str, Results]) -> Iterator[list[str]]:
    for workload, results in measured.items():
        for level, rival in product(MAIN_LEVELS, WORKLOADS[workload].rivals):
            if level not in results or rival not in results:
                continue
            quotients = (
                [a / b for a, b in zip(ours, results[rival][dataset])]
                for dataset, ours in results[level].items()
            )
            yield [
                f"{WORKLOADS[workload].title}: {level} / {rival}",
                *(f"{geometric_mean(q):.2f} ({min(q):.2f})" for q in zip(*quotients)),
            ]


def count_datasets(results: Results) -> int:
    return max(map(len, results.values()))


def summarise(measured: dict[str, Results]) -> str:
    return "".join(
        section(
            f"{WORKLOADS[workload].title} (n = {count_datasets(results)})",
            ["Codec", *MEASURES],
            ([name, *cells(mean)] for name, mean in means(results).items()),
        )
        for workload, results in measured.items()
    ) + section(
        "Relative to other codecs: mean (worst dataset)",
        ["Above 1, QRES is better", "Ratio", "Write speed", "Read speed"],
        relative_rows(measured),
    )


def processor() -> str:
    """The CPU model as Linux reports it, and whether it has AVX2."""
    path = Path("/proc/cpuinfo")
    info = path.read_text() if path.exists() else ""
    return f"{figures.processor()}, {'with' if ' avx2 ' in info else 'without'} AVX2"


def write_page(measured: dict[str, Results]) -> None:
    page = (
        "# QRES and other compressors\n\n"
        "Written by `bench/readme_figures.sh` on\n"
        f"{processor()}. All round trips were verified.\n"
        "Unless stated otherwise, speeds are by CPU time on one thread. CSV speeds\n"
        "are those of whole commands, including start-up and file access.\n"
        "Figures are geometric means over n datasets. Ratios and speeds of frames\n"
        "refer to the size of their CSV files. `standard` is the default level for\n"
        "tables, and `archive` for arrays. `edge` and `fast` are for devices.\n"
        "[Benchmarks](../../docs/concepts/benchmarks.md) describes the method.\n\n"
        f"Versions: {', '.join(f'{name} {version(name)}' for name in PACKAGES)}.\n\n"
        "![Compression ratio against write and read speed](peers.svg)\n"
    ) + summarise(measured)
    for workload in (*HEADLINE, "float64", "parallel"):
        results = measured[workload]
        names = [*MAIN_LEVELS, *WORKLOADS[workload].rivals]
        page += section(
            f"{WORKLOADS[workload].title}: ratio / write / read",
            ["Dataset", *names],
            (
                [
                    dataset,
                    *(" / ".join(cells(results[name][dataset])) for name in names),
                ]
                for dataset in results["QRES standard"]
            ),
        )
    (HERE / "results/peers.md").write_text(page)


def write_headline(measured: dict[str, Results]) -> None:
    """Writes the chart, and the table in the README."""
    charted, rows = {}, []
    for workload in HEADLINE:
        title = WORKLOADS[workload].title
        if title.split()[0].istitle():
            title = title[0].lower() + title[1:]
        title = f"{count_datasets(measured[workload])} {title}"
        shown = {
            name: mean
            for name, mean in means(measured[workload]).items()
            if name not in UNCHARTED
        }
        if workload in CHARTED:
            charted[title] = shown
        names = [name for name in shown if name.startswith("QRES")]
        for index, name in enumerate([*names, *WORKLOADS[workload].rivals]):
            rows.append(["" if index else title, name, *cells(shown[name])])
    chart = draw_chart("Lossless compression of public sensor data", charted)
    (HERE / "results/peers.svg").write_text(chart)
    block = table(["Input", "Compressor", *MEASURES], rows, 2)
    block += f"\nGeometric means, by CPU time on one thread of {processor()}.\n"
    block += "The default level is `standard` for tables, and `archive` for arrays.\n"
    figures.write_readme("run_peers.py", block)


def main() -> int:
    options = parse_arguments()
    if not options.only:
        public_data.require("readme")
    absent = [f"the {one} command" for one in ("zstd", "xz") if not shutil.which(one)]
    if absent:
        print(f"SKIPPED: cannot find {', '.join(absent)}", file=sys.stderr)
        return 77
    measured: dict[str, Results] = {}
    with tempfile.TemporaryDirectory() as scratch:
        for workload in options.only or WORKLOADS:
            print(f"measuring: {WORKLOADS[workload].title}", file=sys.stderr)
            for name, dataset, result in measure(workload, options, Path(scratch)):
                measured.setdefault(workload, {}).setdefault(name, {})[dataset] = result
                if options.verbose:
                    print(
                        f"{dataset:18}{name:16}", " / ".join(cells(result)), flush=True
                    )
    print(summarise(measured), end="")
    if options.is_complete:
        write_page(measured)
        write_headline(measured)
    return 0


if __name__ == "__main__":
    sys.exit(main())

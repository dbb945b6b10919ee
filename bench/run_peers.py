#!/usr/bin/env python3
"""run_peers.py: compares the ratio and speed of QRES and other codecs in one run.

Arrays go through the installed Python package, and CSV files through the command.
A complete run writes bench/results/peers.md and peers.svg; a subset is only printed.
The exit code is 77 if data or a package is missing. docs/concepts/benchmarks.md
describes the method.

Example: run_peers.py build/release/qres --only float32 --codecs 'quick|pco 8|zstd -3'
"""

import argparse
import re
import shutil
import sys
import tempfile
from collections.abc import Iterable, Iterator
from importlib.metadata import version
from pathlib import Path
from statistics import geometric_mean

import figures

try:
    from peers import timed_codecs, workloads
    from peers.front_chart import draw_chart
    from peers.timed_codecs import Result
except ImportError as missing:
    print(f"SKIPPED: {missing}; see docs/concepts/benchmarks.md", file=sys.stderr)
    sys.exit(77)

HERE = Path(__file__).resolve().parent
PACKAGES = ("pcodec", "zstandard", "lz4", "blosc2", "vortex-data", "pyarrow")
WORKLOADS = {
    "float32": "float32 arrays",
    "float64": "float64 arrays",
    "short": "Columns of 1,000 float32 values",
    "csv": "Real CSV files",
    "large": "Large synthetic CSV file",
}

Results = dict[str, dict[str, Result]]  # by codec and dataset


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    add = parser.add_argument
    add("qres", help="the qres command")
    add(
        "data",
        nargs="?",
        type=Path,
        default=HERE.parents[1] / "shared/data",
        help="directory of the public datasets",
    )
    add("--corpus", type=Path, help="contains arrays/ and tables/ (DATA/../corpus)")
    add(
        "--tables", type=Path, help="directory of .csv or .csv.xz files (CORPUS/tables)"
    )
    add("--only", nargs="+", choices=WORKLOADS, help="workloads to measure")
    add("--codecs", default="", metavar="REGEX", help="codecs to measure")
    add("--sets", default="", metavar="REGEX", help="datasets to measure")
    add("--verbose", action="store_true", help="print the results of each dataset")
    options = parser.parse_args()
    options.corpus = options.corpus or options.data.parent / "corpus"
    options.tables = options.tables or options.corpus / "tables"
    return options


def measure(
    workload: str, options: argparse.Namespace, scratch: Path
) -> Iterator[tuple[str, str, Result]]:
    """Runs all codecs on one dataset before the next, because speeds drift."""

    def chosen(dataset: str, codecs: Iterable[str]) -> list[str]:
        return [
            name
            for name in codecs
            if re.search(options.codecs, name) and re.search(options.sets, dataset)
        ]

    if workload in ("csv", "large"):
        commands, path = (
            timed_codecs.command_codecs(options.qres),
            scratch / "table.csv",
        )
        for dataset, text in (
            workloads.real_csv(options.tables)
            if workload == "csv"
            else workloads.large_csv(options.data)
        ):
            path.write_bytes(text)
            for name in chosen(dataset, commands):
                yield (
                    name,
                    dataset,
                    timed_codecs.measure_file(name, commands[name], path),
                )
        return
    codecs = timed_codecs.array_codecs(scratch)
    for dataset, arrays in (
        workloads.short_columns(options.data, options.corpus)
        if workload == "short"
        else workloads.whole_arrays(options.data, options.corpus, int(workload[-2:]))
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


def section(title: str, header: list[str], rows: Iterable[list[str]]) -> str:
    lines = [header, ["---", *["---:"] * (len(header) - 1)], *rows]
    return f"\n## {title}\n\n" + "".join(f"| {' | '.join(line)} |\n" for line in lines)


def relative_rows(measured: dict[str, Results]) -> Iterator[list[str]]:
    for level in ("QRES quick", "QRES archive"):
        for rival in ("pco 8", "zstd -3"):
            for workload, results in measured.items():
                mean = means(results)
                if level in mean and rival in mean:
                    yield [
                        f"{level} / {rival}: {WORKLOADS[workload]}",
                        *(f"{a / b:.2f}" for a, b in zip(mean[level], mean[rival])),
                    ]


def summarise(measured: dict[str, Results]) -> str:
    return "".join(
        section(
            f"{WORKLOADS[workload]} (n = {max(map(len, results.values()))})",
            ["Codec", "Ratio", "Write, MB/s", "Read, MB/s"],
            ([name, *cells(mean)] for name, mean in means(results).items()),
        )
        for workload, results in measured.items()
    ) + section(
        "Relative to pco and zstd",
        ["Above 1, QRES is better", "Ratio", "Write speed", "Read speed"],
        relative_rows(measured),
    )


def processor() -> str:
    """The CPU model as Linux reports it, and whether it has AVX2."""
    path = Path("/proc/cpuinfo")
    info = path.read_text() if path.exists() else ""
    return f"{figures.processor()}, {'with' if ' avx2 ' in info else 'without'} AVX2"


def write_results(measured: dict[str, Results]) -> None:
    page = (
        "# QRES and other compressors\n\n"
        "Written by `bench/run_peers.py build/release/qres` on one thread of\n"
        f"{processor()}. All round trips were verified.\n"
        "Figures are geometric means over n datasets; `archive` is the default level.\n"
        "[Benchmarks](../../docs/concepts/benchmarks.md) describes the method.\n\n"
        f"Versions: {', '.join(f'{name} {version(name)}' for name in PACKAGES)}.\n\n"
        "![Compression ratio against write and read speed](peers.svg)\n"
    ) + summarise(measured)
    for workload in ("float32", "float64", "csv"):
        results = measured[workload]
        names = [
            name
            for name in ("QRES quick", "QRES archive", "pco 8", "zstd -3")
            if name in results
        ]
        page += section(
            f"{WORKLOADS[workload]}: ratio / write / read",
            ["Dataset", *names],
            (
                [
                    dataset,
                    *(" / ".join(cells(results[name][dataset])) for name in names),
                ]
                for dataset in results["zstd -3"]
            ),
        )
    (HERE / "results/peers.md").write_text(page)
    count = len(measured["float32"]["zstd -3"])
    front = {
        name.replace("archive", "default"): mean
        for name, mean in means(measured["float32"]).items()
    }
    (HERE / "results/peers.svg").write_text(
        draw_chart(
            f"Lossless compression of {count} float32 datasets",
            {name: (mean.write, mean.ratio) for name, mean in front.items()},
            {name: (mean.read, mean.ratio) for name, mean in front.items()},
        )
    )


def main() -> int:
    options = parse_arguments()
    absent = [
        str(path)
        for path in (options.data, options.corpus / "arrays", options.tables)
        if not path.is_dir()
    ]
    absent += [] if shutil.which("zstd") else ["the zstd command"]
    if absent:
        print(f"SKIPPED: cannot find {', '.join(absent)}", file=sys.stderr)
        return 77
    measured: dict[str, Results] = {}
    with tempfile.TemporaryDirectory() as scratch:
        for workload in options.only or WORKLOADS:
            print(f"measuring: {WORKLOADS[workload]}", file=sys.stderr)
            for name, dataset, result in measure(workload, options, Path(scratch)):
                measured.setdefault(workload, {}).setdefault(name, {})[dataset] = result
                if options.verbose:
                    print(
                        f"{dataset:18}{name:16}", " / ".join(cells(result)), flush=True
                    )
    print(summarise(measured), end="")
    if not (options.only or options.codecs or options.sets):
        write_results(measured)
    return 0


if __name__ == "__main__":
    sys.exit(main())

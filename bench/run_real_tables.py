#!/usr/bin/env python3
"""run_real_tables.py: compares QRES with OpenZL, pco, Vortex, Parquet, xz and SZ3.

Measures whole tables, arrays and error bounds, verifies all decoded data and prints a
Markdown report. real_tables/manifest.csv lists the tables.
The exit code is 77 if data or a Python package is missing.
"""

import argparse
import re
import shutil
import sys
import textwrap
from collections.abc import Iterator
from importlib import metadata
from pathlib import Path
from typing import NamedTuple

import figures
import public_data

HERE = Path(__file__).resolve().parent
SECTIONS = ("held-out", "tuning", "arrays", "bounds")
PACKAGES = (
    "openzl",
    "pcodec",
    "vortex-data",
    "pyarrow",
    "pysz",
    "zstandard",
    "numpy",
    "pandas",
)
SKIPPED = 77
METHOD = """\
# Real tables compared with other codecs

Written by `bench/run_real_tables.py QRES --write` on {processor}.
Packages: {versions}.

The [manifest](../real_tables/manifest.csv) lists the tables. A third of them, selected
by the SHA-256 of their names, are held out: they are not used to tune the codec.

QRES and `xz -9e` restore the CSV byte for byte. The other codecs restore only typed
values, which are also compared. Each uses its smallest representation of each column:
floats, decimals as scaled integers, timestamps and hexadecimal as integers, or strings.
Headers and remarks are added, compressed with zstd. Number formats, null markers and
the positions of remarks are not counted, which favours these codecs.

- **OpenZL**: 28 graphs per column at level 6, then the best four at level 19, without
  checksums. A graph is a chain (range packing; delta; two deltas; tokenize; tokenize,
  delta; delta, tokenize; tokenize, delta, tokenize) and a back end (FieldLZ, zstd,
  byte transposition or entropy coding).
- **pco**: level 12, with the best of automatic, consecutive and lookback deltas.
- **OpenZL and pco** store nulls as a mask, and strings with zstd or as dictionary codes
  and a zstd dictionary. No container or schema is counted.
- **Vortex**: one file with the compact options.
- **Parquet**: one file without statistics. The two best encodings of each column are
  tried uncompressed and with gzip, zstd 19 and Brotli 11.

Sizes are in bytes. Ratios divide a competitor's size by that of QRES, so above 1
favours QRES; **best** is the smallest competitor for each table. Summaries give
geometric means, with the number of QRES wins in parentheses. The default level for
tables is `standard`."""
README_LEAD = """\
On [{held_out.tables} tables kept out of tuning](bench/results/real_tables.md), the
smallest result of OpenZL, Pcodec, Vortex, Parquet and xz is on average
{held_out.lead:.2f} times as large as that of `standard`, which wins on
{held_out.wins}. For `archive`, the factor is {held_out_archive.lead:.2f}, with
{held_out_archive.wins} wins. For tuned Parquet alone, the factors are
{held_out.parquet:.2f} and {held_out_archive.parquet:.2f}. On {tuning.tables} tables
used in tuning, the smallest result is {tuning.lead:.2f} and {tuning_archive.lead:.2f}
times as large, with {tuning.wins} and {tuning_archive.wins} wins.
"""
README_WIDTH = 100


class Summary(NamedTuple):
    """One level's geometric means on a set of tables."""

    tables: int
    lead: float  # the smallest competitor's size, divided by that of QRES
    wins: int
    parquet: float  # the same ratio for Parquet


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    add = parser.add_argument
    add("qres", metavar="QRES", help="the qres command")
    add("--before", metavar="OLD_QRES", help="add the default level of another build")
    add("--cache", type=Path, metavar="DIR", help="reuse the competitors' sizes")
    add("--show-held-out", action="store_true", help="list each held-out table")
    add = parser.add_mutually_exclusive_group().add_argument
    add("--only", choices=SECTIONS, help="measure one section")
    add("--write", action="store_true", help="update real_tables.md and the README")
    options = parser.parse_args()
    for command in filter(None, (options.qres, options.before)):
        if not shutil.which(command):
            parser.error(f"{command}: not an executable file")
    return options


def report(options: argparse.Namespace, versions: str) -> Iterator[str]:
    # These modules import the competitors, which main() has to find first.
    from real_tables.corpus_files import list_tables
    from real_tables.report_sections import BOUNDED_TABLES, Benchmark

    commands = {"before": [options.before]} if options.before else {}
    commands["default"] = [options.qres]
    commands |= {
        f"level {one}": [options.qres, "--level", one]
        for one in ("archive", "edge", "best")
    }
    commands = {name: [*words, "--threads", "1"] for name, words in commands.items()}
    benchmark = Benchmark(commands, options.cache, versions)
    if not options.only:
        yield METHOD.format(processor=figures.processor(), versions=versions)
    for section in [options.only] if options.only else SECTIONS:
        if section == "arrays":
            yield from benchmark.arrays(32)
            continue
        wanted = [
            one
            for one in list_tables()
            if one.split == section
            or (section == "bounds" and one.name in BOUNDED_TABLES)
        ]
        if section == "bounds":
            yield from benchmark.bounds(wanted)
        else:
            show_sizes = section == "tuning" or options.show_held_out
            yield from benchmark.tables(wanted, show_sizes)


def find_summaries(page: str, level: str) -> list[Summary]:
    """Returns the summaries of the held-out and the tuning tables, in that order."""
    return [
        Summary(int(tables), float(lead), int(wins), float(parquet))
        for tables, lead, wins, parquet in re.findall(
            r"wins of (\d+).*Parquet \| xz \|\n(?:\|.*\n)+?"
            rf"\| {level} \| (\S+) \| (\d+) .*\| (\S+) \(\d+\) \|[^|]*\|\n",
            page,
        )
    ]


def format_lead(page: str) -> str:
    """Returns the README's paragraph on the default level and on `archive`."""
    held_out, tuning, *_ = find_summaries(page, "default")
    held_out_archive, tuning_archive, *_ = find_summaries(page, "level archive")
    text = README_LEAD.format(
        held_out=held_out,
        tuning=tuning,
        held_out_archive=held_out_archive,
        tuning_archive=tuning_archive,
    )
    return textwrap.fill(text, README_WIDTH) + "\n"


def main() -> int:
    options = parse_options()
    try:
        versions = ", ".join(f"{name} {metadata.version(name)}" for name in PACKAGES)
    except metadata.PackageNotFoundError as error:
        print(f"SKIPPED: {error.name} not found; run pip install {' '.join(PACKAGES)}")
        return SKIPPED
    public_data.require("corpus/arrays")
    if options.only != "arrays":
        public_data.require("corpus/tables", "corpus/more-tables")
    paragraphs = []
    for paragraph in report(options, versions):
        print(paragraph, end="\n\n", flush=True)
        paragraphs.append(paragraph)
    if options.write:
        page = "\n\n".join(paragraphs) + "\n"
        (HERE / "results/real_tables.md").write_text(page)
        figures.write_readme("run_real_tables.py", format_lead(page))
    return 0


if __name__ == "__main__":
    sys.exit(main())

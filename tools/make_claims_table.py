#!/usr/bin/env python3
"""make_claims_table.py: writes the compression table of docs/reference/claims.md.

Usage: make_claims_table.py [--check]

The measured ratios come from bench/results/summary.md, which bench/run_summary.py
writes. --check compares instead of writing, and exits with 1 on a difference.
"""

import re
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
PAGE = ROOT / "docs/reference/claims.md"
SUMMARY = ROOT / "bench/results/summary.md"
BLOCK = re.compile(r"(?s)(<!-- make_claims_table.py -->\n).*?(<!-- end -->)")
DEFAULT_LEVEL = "qres archive"  # columns of the summary
ZSTD = "zstd -19"
# For each dataset, the published ratio and the published gain over zstd.
PUBLISHED = {
    "SmoothSine": ("31.8", "15"),
    "Wafer": ("4.98", "1.4"),
    "ECG5000": ("4.98", "2.7"),
    "Jena": ("4.9", ""),
    "ItalyPower": ("4.6", ""),
    "ETTh1": ("2.8", ""),
}
HEADER = """\
| Dataset | Series | Published ratio | Rounded | Lossless \
| Published gain over zstd | Gain, rounded | Gain, lossless |
|---|---|---:|---:|---:|---:|---:|---:|
"""


def read_ratios(title: str) -> dict[str, dict[str, float]]:
    """The rows of the summary's table below `title`, by series and column."""
    table = SUMMARY.read_text().split(f"\n{title}\n\n")[1].split("\n\n")[0]
    (_, *columns), *rows = (re.split(r"  +", line) for line in table.splitlines())
    return {
        name: dict(zip(columns, map(float, cells), strict=False))
        for name, *cells in rows
    }


def make_table() -> str:
    rounded = read_ratios("Error bound 0.005, relative to float32")
    lossless = read_ratios("Lossless, relative to float32")
    lines = []
    for dataset, (ratio, gain) in PUBLISHED.items():
        for name, kind in ((f"{dataset} (proxy)", "synthetic"), (dataset, "real")):
            if name not in rounded:
                continue
            runs = (rounded[name], lossless[name])
            cells = [dataset, kind, ratio]
            cells += [f"{run[DEFAULT_LEVEL]:.2f}" for run in runs] + [gain]
            cells += [f"{run[DEFAULT_LEVEL] / run[ZSTD]:.2f}" for run in runs]
            lines.append(f"| {' | '.join(cells)} |\n")
    return HEADER + "".join(lines)


def main() -> None:
    old = PAGE.read_text()
    new, count = BLOCK.subn(lambda m: f"{m[1]}\n{make_table()}\n{m[2]}", old)
    if count != 1:
        sys.exit(f"{PAGE.name}: expected one pair of table markers, found {count}")
    if sys.argv[1:] != ["--check"]:
        PAGE.write_text(new)
    elif new != old:
        sys.exit(f"{PAGE.name} is out of date; run tools/make_claims_table.py")


main()
